//! The search along a scenario against a plain one, on the protocols of the generators.
//!
//! A scenario has a few steps of a random run, sometimes in the wrong order. The plain search compares them with snapshots,
//! and tries both matching and not matching each line. Snapshots do not show sends, or events that change nothing, so for
//! those lines the oracle is the search for a run that explains a log.

use std::collections::BTreeMap;

use quorate_core::auto::Searches;
use quorate_core::engine::{Attempt, Decisions, Ended, Limits, Path, Paths, Settings, Silent, StopReason, Verdict};
use quorate_core::logs::{self, Log, Mapping, Model, Scenario};
use quorate_core::model::{NoOpDelivery, Reductions};
use quorate_core::settle::{Question, answer};
use quorate_core::system::{Action, Explain, PropertySet, ShowsIn, Snapshot, Successors, Word};
use quorate_core::trace::{Bounds, Replay, Trace, replay};
use quorate_test_support::effort::{case_count, first_seed, floor};
use serde_json::{Value as Json, json};

use super::case::{Case, Tally};
use super::generators::{Dice, Family, Subject};

const FAMILIES: [Family; 5] = [Family::Peers, Family::Clients, Family::HarshClients, Family::Tables, Family::Stallers];
const DRAWS_PER_CASE: usize = 12;
/// The steps of a run, and the percentage of them that a scenario has. A detailed one rules out more runs.
const SKETCH: (usize, u64) = (10, 50);
const DETAILED: (usize, u64) = (24, 100);
/// The scenarios that are drawn for a case without and with a violation of safety.
const SCENARIOS: [usize; 2] = [3, 16];

type State = Box<[Word]>;

/// The numbers and flags in the state of a node, by their paths.
type Fields = BTreeMap<String, Json>;

/// A line about one node. The event `state` is no step.
struct Line {
    node: String,
    event: &'static str,
    before: Fields,
    state: Fields,
}

impl Line {
    fn json(&self) -> Json {
        let mut line = json!({ "node": self.node, "event": self.event });
        for (key, fields) in [("before", &self.before), ("state", &self.state)] {
            if !fields.is_empty() {
                line[key] = json!(fields);
            }
        }
        line
    }
}

/// The states of a case as plain data.
struct Plain<'a> {
    system: &'a dyn Explain,
    /// By state and node.
    fields: BTreeMap<State, BTreeMap<String, Fields>>,
}

impl<'a> Plain<'a> {
    fn of(system: &'a dyn Explain, states: impl Iterator<Item = &'a State>) -> Self {
        Self { system, fields: states.map(|state| (state.clone(), fields_of(&system.snapshot(state)))).collect() }
    }

    fn has(&self, state: &State, node: &str, wanted: &Fields) -> bool {
        wanted.iter().all(|(path, value)| self.fields[state][node].get(path) == Some(value))
    }

    fn is_state_of(&self, line: &Line, state: &State) -> bool {
        line.event == "state" && self.has(state, &line.node, &line.state)
    }

    fn is_step_of(&self, line: &Line, before: &State, index: usize, after: &State) -> bool {
        self.has(before, &line.node, &line.before)
            && self.has(after, &line.node, &line.state)
            && event_of(&self.system.action(before, index)) == Some((line.node.as_str(), line.event))
    }

    /// The `safety` properties that a run violates which has all lines. `None` if there is no such run.
    fn violated_along(&self, lines: &[Line], safety: PropertySet) -> Option<PropertySet> {
        let of_states = safety.filter(|ix| self.system.properties()[ix].kind.shows_in() == ShowsIn::State);
        let mut violated: BTreeMap<(State, usize), PropertySet> = BTreeMap::new();
        let mut open = vec![(self.system.initial().remove(0), 0, PropertySet::EMPTY)];

        while let Some((state, matched, earlier)) = open.pop() {
            let known = violated.get(&(state.clone(), matched)).copied();
            let here = earlier.union(self.system.findings(&state, of_states)).union(known.unwrap_or_default());
            if violated.insert((state.clone(), matched), here) == Some(here) {
                continue;
            }

            if lines.get(matched).is_some_and(|line| self.is_state_of(line, &state)) {
                open.push((state.clone(), matched + 1, here));
            }
            for (index, after) in successors(self.system, &state).into_iter().enumerate() {
                let there = here.union(self.system.step_findings(&state, &after, safety));
                if lines.get(matched).is_some_and(|line| self.is_step_of(line, &state, index, &after)) {
                    open.push((after.clone(), matched + 1, there));
                }
                open.push((after, matched, there));
            }
        }

        let fitting = violated.into_iter().filter(|((_, matched), _)| *matched == lines.len());
        fitting.map(|(_, properties)| properties).reduce(PropertySet::union)
    }

    fn fits(&self, lines: &[Line], path: &Path) -> bool {
        let mut rest = lines.iter().peekable();
        for (at, state) in path.states.iter().enumerate() {
            rest.next_if(|line| at > 0 && self.is_step_of(line, &path.states[at - 1], path.steps[at - 1], state));
            while rest.next_if(|line| self.is_state_of(line, state)).is_some() {}
        }
        rest.next().is_none()
    }

    /// A line for a step, if that changes a field of its node.
    fn line_for(&self, (before, action, after): &(State, Action, State), dice: &mut Dice) -> Option<Line> {
        let (node, event) = event_of(action)?;
        let [before, state] = [before, after].map(|state| self.fields[state][node].clone());
        let changed = state.iter().find(|(path, value)| before.get(*path).is_some_and(|old| old != *value));
        let node = node.to_owned();

        match changed {
            _ if ["crash", "restart"].contains(&event) => Some(Line { node, event, before: Fields::new(), state }),
            Some(_) if dice.percent(50) => Some(Line { node, event, before, state }),
            Some((path, value)) => Some(Line {
                node,
                event: "state",
                before: Fields::new(),
                state: [(path.clone(), value.clone())].into(),
            }),
            None => None,
        }
    }
}

fn fields_of(snapshot: &Snapshot) -> BTreeMap<String, Fields> {
    let of_nodes = snapshot.nodes.iter().map(|node| {
        let mut fields = Fields::new();
        if let Some(state) = &node.state {
            collect_fields(&state.to_json(), "", &mut fields);
        }
        (node.name.clone(), fields)
    });
    of_nodes.collect()
}

fn collect_fields(json: &Json, prefix: &str, fields: &mut Fields) {
    for (key, member) in json.as_object().into_iter().flatten() {
        if member.is_number() || member.is_boolean() {
            fields.insert(format!("{prefix}{key}"), member.clone());
        }
        collect_fields(member, &format!("{prefix}{key}."), fields);
    }
}

/// The node that notices a step, and its event.
fn event_of(action: &Action) -> Option<(&str, &'static str)> {
    match action {
        Action::Deliver { to, .. } | Action::Duplicate { to, .. } | Action::Corrupt { to, .. } => Some((to, "receive")),
        Action::Timeout { node, .. } => Some((node, "timeout")),
        Action::Choose { node, .. } | Action::FailSave { node, .. } => Some((node, "choose")),
        Action::Restart { node } => Some((node, "restart")),
        Action::Crash { node }
        | Action::LoseSave { node }
        | Action::LoseSaves { node, .. }
        | Action::TearSave { node, .. }
        | Action::CrashWithin { node, .. } => Some((node, "crash")),
        _ => None,
    }
}

fn successors(system: &dyn Explain, state: &State) -> Vec<State> {
    let mut successors = Successors::default();
    system.successors(state, &mut successors);
    successors.iter().map(|successor| successor.after(state)).collect()
}

/// Steps of a random run. In every other case they are in reverse order.
fn drawn_steps(system: &dyn Explain, (length, percent): (usize, u64), dice: &mut Dice) -> Vec<(State, Action, State)> {
    let mut state = system.initial().remove(0);
    let mut steps = Vec::new();
    for _ in 0..length {
        let all = successors(system, &state);
        let Some(index) = (dice.next() as usize).checked_rem(all.len()) else { break };
        if dice.percent(percent) {
            steps.push((state.clone(), system.action(&state, index), all[index].clone()));
        }
        state = all[index].clone();
    }

    if dice.percent(50) {
        steps.reverse();
    }
    steps
}

/// Small cases in which an ignored message is gone, and no handler fails.
fn cases(count: u32) -> impl Iterator<Item = Case> {
    FAMILIES.into_iter().flat_map(move |family| {
        let all = (first_seed()..).take(case_count(count) as usize * DRAWS_PER_CASE).filter_map(move |seed| {
            let mut subject = family.draw(seed);
            subject.instance.environment.no_op = NoOpDelivery::Consume;
            Case::of(family, seed, subject, None)
        });
        let small = all.filter(|case| case.graph.is_some() && case.full.findings().last().is_some_and(Option::is_none));
        small.take(case_count(count) as usize)
    })
}

/// The result of a check with a scenario. `None` if no run of the instance fits.
#[expect(clippy::disallowed_methods, reason = "this test is about a single search")]
fn guided(case: &Case, properties: &[String], text: &str) -> Option<Decisions> {
    let Subject { entry, instance, .. } = &case.subject;
    let system = entry.build_for(properties, instance, Reductions::NONE).unwrap();
    let limits = Limits { states: Some(u64::MAX), ..Limits::default() };
    let settings = Settings { threads: 1, paths: Paths::All, limits, ..Settings::default() };

    let scenario = Scenario::new("story", 1, text);
    let question = Question::new(Searches::new(*entry, instance), &*system, &settings).guarding(PropertySet::ALL);
    match answer(&question.along(Some(&scenario)), &Silent) {
        Ok(answer) => match answer.decided().decisions().attempts() {
            // The plain search lacks these runs too.
            [Attempt::Unmatched { hint, .. }] => {
                assert!(hint.contains("`--assume") || hint.contains("`--timeouts`"), "{hint}\n{text}");
                None
            }
            _ => Some(answer.decided().decisions().clone()),
        },
        Err(error) => {
            assert!(error.to_string().contains("no run fits"), "{error}\n{text}");
            None
        }
    }
}

/// The properties that show in a state or a step, and those of them that are no witnesses.
fn at_once_and_safety(case: &Case) -> (PropertySet, PropertySet) {
    let cards = case.system.properties();
    let at_once = case.those(|ix| matches!(cards[ix].kind.shows_in(), ShowsIn::State | ShowsIn::Step));
    (at_once, at_once.filter(|ix| !cards[ix].kind.is_witness()))
}

fn compare(case: &Case, lines: &[Line], expected: Option<PropertySet>, tally: &mut Tally) {
    let cards = case.system.properties();
    let text = Vec::from_iter(lines.iter().map(|line| line.json().to_string())).join("\n");
    let (at_once, safety) = at_once_and_safety(case);

    let decisions = guided(case, &case.subject.properties, &text);
    assert_eq!(decisions.is_some(), expected.is_some(), "whether a run fits\n{text}");
    tally.add("impossible", expected.is_none());
    let Some((decisions, expected)) = decisions.zip(expected) else { return };

    assert_eq!(decisions.first().ended, Ended::Cut(StopReason::Reduced));
    assert_eq!(safety.filter(|ix| decisions.findings()[ix].is_some()), expected, "{text}");
    tally.add("violated", expected.iter().count());
    tally
        .add("only elsewhere", safety.without(expected).filter(|ix| case.full.findings()[ix].is_some()).iter().count());

    for (ix, card) in cards.iter().enumerate() {
        let Some(finding) = &decisions.findings()[ix] else {
            assert!(matches!(decisions.verdict(ix, card.kind), Verdict::Undecided(_)), "{} is proved", card.name);
            continue;
        };
        case.judge_one(ix, true).unwrap();

        let system = decisions.deciding(ix).system.as_deref().unwrap();
        let path = finding.path.as_ref().unwrap();
        let replayed = replay(&*case.system, &Trace::of(system, path, &case.subject.instance, ix), ix);
        assert!(matches!(replayed, Replay::Confirmed { .. }), "{}: {replayed}\n{text}", card.name);

        // Any other run may end before the last line.
        if !at_once.contains(ix) {
            assert!(Plain::of(system, path.states.iter()).fits(lines, path), "{}\n{text}", card.name);
            tally.add("stuck", true);
        }
    }
}

#[test]
fn a_scenario_has_the_violations_of_the_runs_that_fit_it() {
    const COUNT: u32 = 40;
    let mut tally = Tally::default();
    for case in cases(COUNT) {
        let plain = Plain::of(&*case.system, case.graph.as_ref().unwrap().states.iter());
        let mut dice = Dice::of(&[case.seed, 300]);
        let (_, safety) = at_once_and_safety(&case);
        let is_unsafe = safety.iter().any(|ix| case.full.findings()[ix].is_some());

        // Most scenarios of a case have the same outcome, so only the first with each is compared.
        let mut outcomes = Vec::new();
        for draw in 0..SCENARIOS[usize::from(is_unsafe)] {
            let steps = drawn_steps(&*case.system, if draw == 0 { SKETCH } else { DETAILED }, &mut dice);
            let lines = Vec::from_iter(steps.iter().filter_map(|step| plain.line_for(step, &mut dice)));
            if lines.is_empty() {
                continue;
            }

            let expected = plain.violated_along(&lines, safety);
            if !outcomes.contains(&expected) {
                outcomes.push(expected);
                compare(&case, &lines, expected, &mut tally);
            }
        }
    }

    println!("{tally:?}");
    for what in ["impossible", "violated", "only elsewhere", "stuck"] {
        assert!(tally.of(what) >= floor(COUNT / 4), "too few of `{what}`");
    }
}

#[test]
fn a_run_fits_a_scenario_if_it_explains_the_same_log() {
    const COUNT: u32 = 40;
    let mut tally = Tally::default();
    for case in cases(COUNT) {
        // A log has unlimited timeouts, and pays for a fault that changes nothing.
        let Subject { entry, instance, .. } = &case.subject;
        let environment = &instance.environment;
        let budgets = [environment.timeouts.total, environment.duplicates.total, environment.corruptions.total];
        let Ok(model) = Model::new(*entry, instance, Mapping::default()) else { continue };

        let mut dice = Dice::of(&[case.seed, 301]);
        let mut lines = Vec::new();
        for (_, action, _) in drawn_steps(&*case.system, SKETCH, &mut dice) {
            let line = match &action {
                Action::Deliver { from, to, .. } => {
                    Some(json!({ "event": dice.pick(&["send", "receive", "message"]), "from": from, "to": to }))
                }
                other => event_of(other).map(|(node, event)| json!({ "node": node, "event": event })),
            };
            lines.extend(line.iter().flat_map(|line| vec![line.to_string(); dice.pick(&[1, 1, 2])]));
        }
        if lines.is_empty() || budgets.iter().any(|budget| budget.allows_any()) {
            continue;
        }

        let text = lines.join("\n");
        let verdict = logs::check(&model, &Log::parse(&model, &text).unwrap(), 20_000, &Bounds::NONE).verdict;
        if !matches!(verdict, logs::Verdict::Undecided(_)) {
            let is_accepted = verdict == logs::Verdict::Accepted;
            assert_eq!(guided(&case, &[], &text).is_some(), is_accepted, "{text}");
            tally.add(if is_accepted { "accepted" } else { "rejected" }, true);
        }
    }

    println!("{tally:?}");
    assert!(tally.of("accepted").min(tally.of("rejected")) >= floor(COUNT / 4));
}
