//! The log checker against the ordinary interface of a cluster.

use std::collections::BTreeSet;
use std::time::Duration;

use quorate::__private::testing::{Source, read_mapping};
use quorate::model::{Budget, Environment, NetworkKind, ParamValue, WithinSteps};
use quorate_core::cluster::Instance;
use quorate_core::logs;
use quorate_core::logs::{Log, Mapping, Model, Verdict};
use quorate_core::system::{Action, Explain, Successors, Word};
use quorate_core::trace::Bounds;
use quorate_models::CATALOGUE;
use serde_json::{Value as Json, json};

use super::Random;
use crate::library::manifest;

fn successors(system: &dyn Explain, state: &[Word]) -> Vec<Vec<Word>> {
    let mut out = Successors::default();
    system.successors(state, &mut out);
    let states = out.iter().map(|successor| {
        let mut next = state.to_vec();
        successor.apply(&mut next);
        next
    });
    states.collect()
}

/// A line for each message, timeout and choice of a random run. Faults and ticks have none.
fn random_log(system: &dyn Explain, random: &mut Random) -> Vec<Json> {
    let (mut state, mut lines) = (system.initial()[0].to_vec(), Vec::new());
    for _ in 0..25 {
        let mut next = successors(system, &state);
        if next.is_empty() {
            break;
        }
        let index = random.below(next.len());
        let action = system.action(&state, index);
        state = next.swap_remove(index);
        let mut line = match action {
            Action::Deliver { from, to, message }
            | Action::Duplicate { from, to, message }
            | Action::Corrupt { from, to, arrives: message, .. } => {
                json!({"node": to, "event": "receive", "from": from, "message": message})
            }
            Action::Timeout { node, timer } => json!({"node": node, "timer": timer}),
            Action::Choose { node, choice, .. } | Action::FailSave { node, choice } => {
                json!({"node": node, "choice": choice})
            }
            _ => continue,
        };
        let node = system.snapshot(&state).nodes.into_iter().find(|node| line["node"] == node.name).unwrap();
        line["state"] = json!(node.state);
        lines.push(line);
    }
    lines
}

/// The number of the line that is rejected.
fn rejected(model: &Model, log: &Log) -> Option<usize> {
    let outcome = logs::check(model, log, 200_000, &Bounds::NONE);
    assert!(!matches!(outcome.verdict, Verdict::Undecided(_)), "{:?} {:?}", outcome.verdict, outcome.mismatch);
    outcome.mismatch.map(|mismatch| mismatch.line)
}

#[test]
fn every_protocol_accepts_its_own_runs_and_rejects_a_wrong_state() {
    let mapping = read_mapping(Source::file("map", r#"complete = ["receive", "timeout", "choose"]"#)).unwrap();
    for entry in CATALOGUE {
        let (mut instance, mut random) = (manifest(*entry).checks.swap_remove(0).instance.to_instance(), Random(1));
        instance.environment.crashes.within_steps = WithinSteps::Never;
        let (name, model) = (&instance.protocol, Model::new(*entry, &instance, mapping.clone()).unwrap());
        read_mapping(Source::file(name, logs::template(&model))).unwrap();
        let system = entry.build(&instance).unwrap();
        for mut lines in [(); 3].map(|()| random_log(&*system, &mut random)).into_iter().filter(|log| !log.is_empty()) {
            let check = |lines: &[Json]| rejected(&model, &Log::from_json(&model, (0..).zip(lines.to_vec())).unwrap());
            assert_eq!(check(&lines).map(|line| lines[line].to_string()), None, "{name}");
            let wrong = random.below(lines.len());
            lines[wrong]["state"] = json!("no such state");
            assert_eq!(check(&lines), Some(wrong), "{name}");
        }
    }
}

/// After thousands of lines the search moves its states to new tables. Their timers, choices, saves and messages must
/// all arrive there.
#[test]
fn every_protocol_continues_its_run_after_many_lines_that_say_nothing() {
    let mapping = read_mapping(Source::file("map", r#"complete = ["receive", "timeout", "choose"]"#)).unwrap();
    for entry in CATALOGUE {
        let mut instance = manifest(*entry).checks.swap_remove(0).instance.to_instance();
        instance.environment.crashes.within_steps = WithinSteps::Never;
        let model = Model::new(*entry, &instance, mapping.clone()).unwrap();
        let mut lines = random_log(&*entry.build(&instance).unwrap(), &mut Random(3));
        let middle = lines.len() / 2;
        lines.splice(middle..middle, vec![json!({"state": {}}); 8_300]);
        assert_eq!(rejected(&model, &Log::from_json(&model, (0..).zip(lines)).unwrap()), None, "{}", instance.protocol);
    }
}

/// A node, its term and its role.
type Sighting = (usize, usize, &'static str);

/// Explores every state with every set of explained lines. The time of a line is its index.
fn brute_force(system: &dyn Explain, lines: &[Sighting], skew: usize) -> Option<usize> {
    let (mut open, mut seen) = (vec![(system.initial()[0].to_vec(), 0_u32)], BTreeSet::new());
    while let Some((state, done)) = open.pop() {
        if !seen.insert((state.clone(), done)) {
            continue;
        }
        let nodes = system.snapshot(&state).nodes;
        for (ix, (node, term, role)) in lines.iter().enumerate() {
            let is_free =
                (0..ix).all(|earlier| done >> earlier & 1 == 1 || lines[earlier].0 != *node && ix - earlier <= skew);
            let fits = |state: Json| state["durable"]["term"] == *term && state["role"].to_string().contains(role);
            if is_free && fits(json!(nodes[*node].state)) {
                open.push((state.clone(), done | 1 << ix));
            }
        }
        open.extend(successors(system, &state).into_iter().map(|next| (next, done)));
    }
    seen.iter().map(|(_, done)| done.trailing_ones() as usize).max().filter(|line| *line < lines.len())
}

#[test]
fn first_unexplained_line_agrees_with_brute_force() {
    let entry = *CATALOGUE.iter().find(|entry| entry.card().name == "raft").unwrap();
    let (mut random, mut results) = (Random(2), BTreeSet::new());
    for network in [NetworkKind::Unordered, NetworkKind::Duplicating, NetworkKind::Fifo] {
        let mut environment = Environment { network, ..Environment::default() };
        (environment.crashes.total, environment.loss.total) = (Budget::AtMost(1), Budget::AtMost(1));
        let params = [("servers", 2), ("terms", 1), ("requests", 0)];
        let params = params.map(|(name, count)| (name.to_owned(), ParamValue::Count(count))).into();
        let instance = Instance { protocol: "raft".to_owned(), params, deviations: Vec::new(), environment };
        let (system, model) =
            (entry.build(&instance).unwrap(), Model::new(entry, &instance, Mapping::default()).unwrap());
        for _ in 0..60 {
            let lines = [(); 4].map(|()| {
                let (term, role) = [(0, "Follower"), (1, "Follower"), (1, "Candidate"), (1, "Leader")][random.below(4)];
                (random.below(2), term, role)
            });
            let json = lines.iter().enumerate().map(|(ix, (node, term, role))| {
                (
                    ix,
                    json!({"time": ix, "node": format!("server{node}"), "state": {"durable.term": term, "role": role}}),
                )
            });
            let skew = random.below(3);
            let log = Log::from_json(&model, json).unwrap().with_skew(Duration::from_secs(skew as u64)).unwrap();
            let expected = brute_force(&*system, &lines, skew);
            assert_eq!(rejected(&model, &log), expected, "{network:?}, skew {skew}: {lines:?}");
            results.insert(expected);
        }
    }
    assert_eq!(results, [None, Some(1), Some(2), Some(3)].into());
}
