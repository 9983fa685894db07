//! The gallery of mistakes: each documented run is real, and former names still work.
//!
//! The first release wrote the files that these tests open in `tests/released/library`.

use std::collections::BTreeSet;
use std::fs;

use quorate::__private::testing::protocol_page;
use quorate::model::Protocol;
use quorate::trace::confirm;
use quorate_core::cluster::find_entry;
use quorate_core::trace::{Code, Trace};
use quorate_models::{CATALOGUE, commit, consensus, gallery, gossip, locks, replication};
use quorate_test_support::{released, root};

use crate::binary::Empty;
use crate::catalogue::is_flawed;
use crate::library::manifest;

#[test]
fn each_module_starts_with_a_command_that_shows_its_mistake() {
    let empty = Empty::new("gallery-runs");
    for name in CATALOGUE.iter().filter(|entry| is_flawed(**entry)).map(|entry| entry.card().name) {
        let module = root().join("models/gallery").join(name.replace('-', "_"));
        let file = if module.is_dir() { module.join("mod.rs") } else { module.with_extension("rs") };
        let source = fs::read_to_string(file).unwrap();
        let (head, _) = source.split_once("//! # What is wrong").expect(name);
        let command = head.lines().find_map(|line| line.strip_prefix("//! quorate ")).expect(name);
        let args: Vec<&str> = command.split(' ').collect();
        assert_eq!(args[..3], ["check", name, "--property"]);
        let steps = head.split_once("The shortest counterexample has ").expect(name).1.split(' ').next().unwrap();
        let (_, out, err) = empty.run(&args);
        assert!(out.contains(&format!("{} is violated after {steps} step", args[3])), "{command}\n{out}{err}");
    }
}

#[test]
fn no_two_protocols_share_a_name_or_alias() {
    let mut names: BTreeSet<&str> = CATALOGUE.iter().map(|entry| entry.card().name).collect();
    for alias in CATALOGUE.iter().flat_map(|entry| entry.aliases()) {
        assert!(names.insert(alias), "{alias}");
    }
}

#[test]
#[allow(deprecated, reason = "the deprecated paths are under test")]
fn former_names_and_rust_paths_lead_to_the_same_protocols() {
    let former = [
        ("failover-article", replication::FailoverArticle::CARD),
        ("gossip-star", gossip::GossipStar::CARD),
        ("optimistic-article", locks::OptimisticArticle::CARD),
        ("paxos-accept-unconditional", consensus::PaxosAcceptUnconditional::CARD),
        ("paxos-decide-on-promise", consensus::PaxosDecideOnPromise::CARD),
        ("paxos-zookeeper", consensus::PaxosZookeeper::CARD),
        ("paxos-class", consensus::PaxosClass::CARD),
        ("paxos-block", consensus::PaxosBlock::CARD),
        ("paxos-random-id", consensus::PaxosRandomId::CARD),
        ("paxos-leader-vote", consensus::PaxosLeaderVote::CARD),
        ("raft-silence", consensus::RaftSilence::CARD),
        ("raft-no-terms", consensus::RaftNoTerms::CARD),
        ("raft-class", consensus::RaftClass::CARD),
        ("raft-fragments", consensus::RaftFragments::CARD),
        ("raft-block", consensus::RaftBlock::CARD),
        ("redis-setnx", locks::RedisSetnx::CARD),
        ("three-phase-article", commit::ThreePhaseArticle::CARD),
        ("two-phase-sequence", commit::TwoPhaseSequence::CARD),
        ("two-phase-class", commit::TwoPhaseClass::CARD),
        ("two-phase-block", commit::TwoPhaseBlock::CARD),
        ("two-phase-zookeeper", commit::TwoPhaseZookeeper::CARD),
        ("zab-no-sync", consensus::ZabNoSync::CARD),
        ("zookeeper-article", locks::ZookeeperArticle::CARD),
        ("raft-class", consensus::raft_class::RaftClass::CARD),
        ("zookeeper-article", locks::zookeeper::ZookeeperArticle::CARD),
    ];
    for (name, card) in former {
        assert_eq!(find_entry(CATALOGUE, name).expect(name).card().name, card.name);
    }
    let _: gallery::raft_leader_on_silence::ElectionTimeout = consensus::raft_silence::ElectionTimeout;
}

#[test]
fn commands_accept_an_alias_and_print_the_current_name() {
    let empty = Empty::new("gallery-commands");
    // A protocol takes precedence over a folder of the same name.
    fs::create_dir(empty.0.join("raft-silence")).unwrap();
    for (args, exit) in
        [(["check", "raft-silence"], 1), (["simulate", "raft-silence"], 1), (["show", "Raft_Silence"], 0)]
    {
        let (code, out, err) = empty.run(&args);
        assert!(code == Some(exit) && out.contains("raft-leader-on-silence"), "{args:?}: {out}{err}");
    }
}

#[test]
fn the_binary_contains_the_specs_of_the_gallery() {
    let (code, out, err) =
        Empty::new("gallery-specs").run(&["check", "--name", "two leaders, and no message delivered"]);
    assert!(code == Some(0) && out.contains("raft-leader-on-silence"), "{out}{err}");
}

#[test]
fn the_page_of_a_protocol_names_its_spec_in_the_gallery() {
    let entry = find_entry(CATALOGUE, "raft-no-terms").unwrap();
    let page = protocol_page(entry, &manifest(entry).checks);
    assert!(page.contains("`quorate check specs/gallery/raft-no-terms.toml`"), "{page}");
}

#[test]
fn a_released_trace_replays_although_name_and_evidence_have_changed() {
    let empty = Empty::new("gallery-trace");
    released::copy("library", &empty.0);
    let file = empty.0.join("trace.json");
    let trace = Trace::parse(&fs::read_to_string(&file).unwrap(), "trace.json").unwrap();
    let (code, out, err) = empty.run(&["replay", file.to_str().unwrap()]);
    assert!(code == Some(0) && !out.contains(&trace.evidence), "{out}{err}");
    confirm(CATALOGUE, &Code::of_trace(&trace, CATALOGUE).unwrap()).unwrap();
}

#[test]
fn a_released_spec_resumes_from_its_released_checkpoint() {
    let empty = Empty::new("gallery-checkpoint");
    released::copy("library", &empty.0);
    let resume = ["check", "spec.toml", "--resume", "."];
    // The checkpoint has 55 states, to depth 4. A search from the start would stop sooner.
    let (_, out, err) = empty.run(&[&resume[..], &["--max-depth", "2"]].concat());
    assert!(out.contains(" 55 states"), "{out}{err}");
    let (code, out, err) = empty.run(&resume);
    assert!(code == Some(0) && out.contains("5,929"), "{out}{err}");
}
