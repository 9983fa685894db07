//! An `ActorModel` with the searches of a cluster. Its oracle is the search with stateright's own rules.

use std::borrow::Cow;

use quorate::checker::*;
use quorate_core::cluster::Entry;
use serde_json::Value as Json;
use stateright::Expectation::{Always, Eventually, Sometimes};
use stateright::actor::{Actor, ActorModel, Id, Network, Out, model_peers, model_timeout};
use stateright::{Checker, Model, StateRecorder};

use super::election::{self, Msg, Server};
use super::failure;
use super::random::{self, Dice, RandomModel, RandomState};

const SEEDS: u64 = 60;

pub fn printed(entry: &dyn Entry, options: &str) -> String {
    let mut out = Vec::new();
    let mut err = Vec::new();
    quorate::cli::run(&[entry], format!("check model --threads 1 {options}").split_whitespace(), &mut out, &mut err);
    String::from_utf8([out, err].concat()).unwrap().split_whitespace().collect::<Vec<_>>().join(" ")
}

fn report(entry: &dyn Entry, options: &str) -> Json {
    let printed = printed(entry, &format!("--output json {options}"));
    let report: Json = serde_json::Deserializer::from_str(&printed).into_iter().next().unwrap().expect(&printed);
    report["checks"][0].clone()
}

/// Whether the property has a discovery. `None` if it is undecided.
pub fn is_found(entry: &dyn Entry, property: &str, options: &str) -> Option<bool> {
    match report(entry, &format!("--property {property} {options}"))["properties"][0]["verdict"].as_str()? {
        "violated" | "reachable" => Some(true),
        "holds" | "unreachable" => Some(false),
        _ => None,
    }
}

#[track_caller]
pub fn assert_has(printed: &str, text: &str) {
    assert!(printed.contains(text), "no `{text}` in {printed}");
}

/// A cluster does not keep the message that was delivered last.
fn without_last(state: &RandomState) -> RandomState {
    let mut state = state.clone();
    if let Network::UnorderedDuplicating(_, last) = &mut state.network {
        *last = None;
    }
    state
}

fn drawn(seed: u64) -> RandomModel {
    let mut model = random::model(seed);
    model.properties.truncate(1);
    let model = model
        .property(Always, "actors", |model, state| Dice::of((model.cfg, &state.actor_states)).below(5) > 0)
        .property(Always, "both", |model, state| Dice::of((model.cfg, &state.actor_states, state.history)).below(9) > 0)
        .property(Sometimes, "all", |model, state| Dice::of((model.cfg, without_last(state))).below(40) == 0)
        .property(Eventually, "moves", |_, state| *state.actor_states[0] > 0);
    match seed % 4 {
        0 => model.within_boundary(|_, state| state.network.len() <= 5),
        1 => model.within_boundary(|_, state| *state.actor_states[0] < 2),
        _ => model.within_boundary(|_, _| true),
    }
}

/// The invariants that a successor of these states violates outside the boundary.
fn violated_outside(model: &RandomModel, states: &[RandomState]) -> Vec<&'static str> {
    let successors = states.iter().flat_map(|state| model.next_states(state));
    let outside = Vec::from_iter(successors.filter(|next| !Model::within_boundary(model, next)));
    let invariants = model.properties.iter().filter(|it| it.expectation == Always);
    invariants.filter(|it| outside.iter().any(|state| !(it.condition)(model, state))).map(|it| it.name).collect()
}

#[test]
fn every_search_agrees_with_the_rules_of_stateright() {
    let mut decided = [0; 2];
    for seed in (0..SEEDS).filter(|seed| Model::within_boundary(&drawn(*seed), &drawn(*seed).init_states()[0])) {
        let (recorder, visited) = StateRecorder::new_with_accessor();
        let plain =
            drawn(seed).quorate().visitor(recorder).target_state_count(3_000).allow_incomplete().spawn_bfs().join();
        let entry = actor_entry("model", move |()| {
            let builder = drawn(seed).quorate().reads_actors(|state| *state);
            if seed % 5 < 2 { builder.reads_history() } else { builder }
        });
        if plain.state_count() >= 3_000 || printed(&entry, "--property true").contains("which no actor has") {
            continue;
        }

        // Stateright drops a state outside the boundary, whatever it violates.
        let violated_outside = violated_outside(plain.model(), &visited());
        for property in &violated_outside {
            assert_eq!(is_found(&entry, property, "--search full"), Some(true), "{seed} {property}");
            assert_ne!(
                is_found(&entry, property, "--search reduced --max-states 4000"),
                Some(false),
                "{seed} {property}"
            );
        }
        if !violated_outside.is_empty() {
            continue;
        }

        if !matches!(plain.model().init_network, Network::UnorderedDuplicating(..)) {
            let count = &report(&entry, "--property true")["statistics"]["distinct"];
            assert_eq!(*count, plain.unique_state_count(), "{seed}");
        }
        for property in ["actors", "both", "all", "moves"] {
            let expected = plain.discovery(property).is_some();
            for search in ["full", "reduced", "commuting"] {
                match is_found(&entry, property, &format!("--search {search} --max-states 4000")) {
                    // A cluster also has the runs in which an ignored message is gone.
                    Some(true) | None if property == "moves" => {}
                    None => assert_ne!(search, "full", "{seed} {property}"),
                    Some(found) => {
                        assert_eq!(found, expected, "{seed} {property} {search}");
                        decided[usize::from(found)] += usize::from(search != "full");
                    }
                }
            }
        }
    }
    assert!(decided.iter().all(|count| *count >= 10), "{decided:?}");
}

fn declared(model: ActorModel<Server>) -> QuorateBuilder<ActorModel<Server>> {
    model.quorate().reads_actors(|state| state.leads.then_some(state.term)).allow_declared_reads()
}

#[test]
fn a_proof_names_its_premise_and_takes_fault_budgets() {
    let entry = actor_entry("model", |()| declared(election::model(3).max_crashes(1)));
    let proof = printed(&entry, "--search reduced");
    assert_has(&proof, "one-leader always holds");
    assert_has(&proof, "read only what `reads_actors` returns");
    assert_has(&proof, "in every run; the declaration of what conditions read is tested, not proved");
    assert_eq!(is_found(&entry, "one-leader", "--search reduced --crashes 1 --lost-saves 1"), Some(true));
}

#[test]
fn the_manuals_chain_survives_the_crash_of_a_server_unless_a_save_is_lost() {
    let entry = actor_entry("model", |()| super::chain::checker(2));
    let crash = r#"--crashes {total=1,of=["server"]}"#;

    assert_eq!(is_found(&entry, "linearizable", crash), Some(false));
    assert_eq!(is_found(&entry, "linearizable", &format!("{crash} --lost-saves 1")), Some(true));
}

#[test]
fn equal_values_of_two_actors_pass_the_audit() {
    let entry = actor_entry("model", |()| election::model(2).quorate());
    assert_has(&printed(&entry, "--rerun-handlers"), "result: 1 property holds");
}

#[test]
fn a_deep_panic_of_a_condition_fails_the_check() {
    let model = election::model(5).property(Always, "calm", |_, state| {
        assert!(state.actor_states.iter().filter(|it| it.leads).count() < 2, "two leaders");
        true
    });
    assert_has(&failure(|| drop(declared(model).spawn_bfs().join())), "The model panicked: two leaders");
}

#[test]
fn no_reduction_proves_a_condition_that_reads_more() {
    // All but the first are true in every real state, so only made-up states show what they read.
    let entry = actor_entry("model", |()| {
        let model = election::model(2)
            .property(Always, "field", |_, state| state.actor_states[0].term <= state.actor_states[1].term + 1)
            .property(Always, "crashed", |_, state| state.crashed != [true; 2])
            .property(Always, "storage", |_, state| {
                !state.actor_states[0].leads
                    || state.actor_storages[0].is_none_or(|it| it == state.actor_states[0].term)
            })
            .property(Always, "network", |_, state| {
                let has = |msg| state.network.iter_deliverable().any(|it| *it.msg == msg);
                !has(Msg::Vote(2)) || has(Msg::Ask(2))
            });
        declared(model).reads_everything("one leader")
    });
    for property in ["field", "crashed", "storage", "network", "one-leader"] {
        assert_eq!(is_found(&entry, property, "--search reduced"), None, "{property}");
        assert_eq!(is_found(&entry, property, ""), Some(property == "field"), "{property}");
    }
}

#[test]
fn a_large_model_has_its_deep_discoveries_also_in_the_network() {
    let model = election::model(4)
        .property(Sometimes, "many votes", |_, state| {
            state.network.iter_deliverable().filter(|it| matches!(it.msg, Msg::Vote(_))).count() == 6
        })
        .property(Always, "one in all terms", |_, state| state.actor_states.iter().filter(|it| it.leads).count() < 2);
    let checker = declared(model).spawn_bfs().join();
    checker.assert_no_discovery("one leader");
    assert!(checker.assert_any_discovery("many votes").into_actions().len() >= checker.max_depth());
    assert_has(&failure(|| checker.assert_properties()), "Unexpected \"one in all terms\" counterexample");
}

/// Actor 0 pings each peer on a timer of its own, and keeps the answers as bits. It ignores those of `ignored`.
struct Pinger {
    ignored: Option<Id>,
}

impl Actor for Pinger {
    type Msg = ();
    type State = u32;
    type Timer = Id;
    type Random = ();
    type Storage = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> u32 {
        model_peers(0, 6).into_iter().filter(|_| id == 0.into()).for_each(|peer| out.set_timer(peer, model_timeout()));
        0
    }

    fn on_timeout(&self, _: Id, _: &mut Cow<'_, u32>, peer: &Id, out: &mut Out<Self>) {
        out.send(*peer, ());
    }

    fn on_msg(&self, _: Id, bits: &mut Cow<'_, u32>, src: Id, (): (), out: &mut Out<Self>) {
        if src == 0.into() {
            out.send(src, ());
        } else if Some(src) != self.ignored {
            *bits.to_mut() |= 1 << usize::from(src);
        }
    }
}

#[test]
fn symmetry_needs_no_trait_and_is_verified() {
    let entry = |ignored: Option<usize>| {
        actor_entry("model", move |()| {
            ActorModel::new((), ())
                .actors((0..6).map(|_| Pinger { ignored: ignored.map(Id::from) }))
                .property(Always, "even", |_, state| *state.actor_states[0] & 1 == 0)
                .property(Sometimes, "five", |_, state| state.actor_states[0].count_ones() == 5)
                .quorate()
                .reads_actors(|bits| *bits)
        })
    };
    // Each peer has three stages, which makes 243 states without symmetry.
    let count = report(&entry(None), "--search reduced --property even")["statistics"]["distinct"].as_u64().unwrap();
    assert!(count < 81, "{count}");
    assert_eq!(is_found(&entry(None), "five", "--search reduced"), Some(true));
    assert_eq!(is_found(&entry(Some(3)), "five", "--search reduced"), Some(false));
}

/// Counts to 3,000, which is beyond the test before a proof, and then sends a message.
struct Late;

impl Actor for Late {
    type Msg = ();
    type State = u32;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> u32 {
        out.set_timer((), model_timeout());
        0
    }

    fn on_timeout(&self, id: Id, count: &mut Cow<'_, u32>, (): &(), out: &mut Out<Self>) {
        *count.to_mut() += 1;
        if **count < 3_000 { out.set_timer((), model_timeout()) } else { out.send(id, ()) }
    }
}

#[test]
fn a_value_that_only_the_proof_reaches_refutes_the_declaration() {
    let entry = actor_entry("model", |()| {
        let model = ActorModel::new((), ()).actor(Late).property(Always, "silent", |_, state| state.network.len() == 0);
        model.quorate().reads_actors(|_| ())
    });
    assert_has(&printed(&entry, "--search reduced"), "something that the proof has left out");
    assert_eq!(is_found(&entry, "silent", "--search reduced"), None);
}

#[test]
fn a_goal_beyond_the_boundary_is_undecided() {
    let entry = actor_entry("model", |()| {
        (ActorModel::new((), ()).actor(Late).within_boundary(|(), state| *state.actor_states[0] < 5))
            .property(Eventually, "three", |_, state| *state.actor_states[0] == 3)
            .property(Eventually, "nine", |_, state| *state.actor_states[0] == 9)
            .quorate()
    });
    assert_eq!(["three", "nine"].map(|property| is_found(&entry, property, "")), [Some(false), None]);
}

#[test]
fn a_condition_gets_the_history_without_a_declaration() {
    // The history counts the votes that are sent. The author has declared only what is read of the actors.
    let entry = |also_declares_history: bool| {
        actor_entry("model", move |()| {
            let servers = election::model(3).actors;
            let builder = ActorModel::new((), 0_u8)
                .actors(servers)
                .record_msg_out(|_, count, sent| matches!(sent.msg, Msg::Vote(_)).then(|| (count + 1).min(4)))
                .property(Always, "few votes", |_, state| state.history < 4)
                .property(Always, "counts", |_, state| state.history <= 4)
                .quorate()
                .reads_actors(|state| state.leads);
            if also_declares_history { builder.reads_history() } else { builder }
        })
    };
    assert_eq!(is_found(&entry(false), "few-votes", "--search full"), Some(true));
    assert_eq!(is_found(&entry(false), "few-votes", "--search reduced"), Some(true));

    let work = |also_declares_history| {
        let report = report(&entry(also_declares_history), "--property counts --search reduced");
        assert_eq!(report["properties"][0]["verdict"], "holds");
        report["statistics"]["distinct"].clone()
    };
    assert_eq!(work(false), work(true));
}

/// It votes once: for itself at a timeout, or for the first that asks. It saves that vote only after it has sent it.
struct LateSaver {
    peers: Vec<Id>,
}

#[derive(Clone, Debug, Default, PartialEq, Hash)]
struct Votes {
    has_voted: bool,
    /// The voters for it, sorted.
    received: Vec<Id>,
}

impl Actor for LateSaver {
    type Msg = Msg;
    type State = Votes;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, _: Id, saved: &Option<()>, out: &mut Out<Self>) -> Votes {
        if saved.is_none() {
            out.set_timer((), model_timeout());
        }
        Votes { has_voted: saved.is_some(), received: Vec::new() }
    }

    fn on_timeout(&self, id: Id, votes: &mut Cow<'_, Votes>, (): &(), out: &mut Out<Self>) {
        if !votes.has_voted {
            *votes.to_mut() = Votes { has_voted: true, received: vec![id] };
            out.save(());
            out.broadcast(&self.peers, &Msg::Ask(1));
        }
    }

    fn on_msg(&self, _: Id, votes: &mut Cow<'_, Votes>, src: Id, msg: Msg, out: &mut Out<Self>) {
        if msg == Msg::Ask(1) && !votes.has_voted {
            votes.to_mut().has_voted = true;
            out.send(src, Msg::Vote(1));
            out.save(());
        } else if msg == Msg::Vote(1)
            && !votes.received.is_empty()
            && let Err(ix) = votes.received.binary_search(&src)
        {
            votes.to_mut().received.insert(ix, src);
        }
    }
}

fn late_savers<const COUNT: usize>() -> QuorateBuilder<ActorModel<LateSaver>> {
    ActorModel::new((), ())
        .actors((0..COUNT).map(|ix| LateSaver { peers: model_peers(ix, COUNT) }))
        .init_network(Network::new_unordered_nonduplicating([]))
        .max_crashes(1)
        .property(Always, "one leader", |_, state| {
            state.actor_states.iter().filter(|it| 2 * it.received.len() > COUNT).count() <= 1
        })
        .quorate()
        .reads_actors(|votes| 2 * votes.received.len() > COUNT)
}

#[test]
fn only_an_entry_has_crashes_within_a_handler() {
    // The full search alone has millions of states, so a reduction must give the proof.
    let checker = late_savers::<6>().threads(1).allow_declared_reads().spawn_bfs().join();
    checker.assert_properties();
    assert!(checker.unique_state_count() < 1_000_000, "{}", checker.unique_state_count());

    let entry = actor_entry("model", |()| late_savers::<3>());
    assert_eq!(is_found(&entry, "one-leader", ""), Some(true));
    assert_eq!(is_found(&entry, "one-leader", "--crashes 1,within_steps=never,in_flight=kept"), Some(false));
}

#[test]
fn a_scenario_guides_the_check_of_actors() {
    let entry = actor_entry("model", |()| election::model(3).quorate());
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, r#"{"event": "restart"}"#).unwrap();
    let options = format!("--scenario {} --crashes 1", file.path().display());

    assert_has(&printed(&entry, &format!("{options} --max-states 500")), "proves nothing");
    assert_eq!(is_found(&entry, "one-leader", &format!("{options} --lost-saves 1")), Some(true));
}
