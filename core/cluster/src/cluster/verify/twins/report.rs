//! The report of two twins that behave differently: their inputs, and the difference.

use quorate_system::running;
use quorate_system::system::{Evidence, Value, difference};

use super::live::{LiveStep, Response, Taken, expected, first_difference, respond};
use super::minimise::Minimiser;
use super::possible::Cluster;
use crate::behaviour::{Command, Kind};
use crate::cluster::nodes::NodeGraphs;
use crate::debug_text::debug_value;
use crate::machine::{alive, live_fingerprint, live_inputs};

/// The most differences that are listed for one pair of values.
const DIFFERENCES_MAX: usize = 6;

/// A run of a live node.
struct Run {
    /// Since its boot.
    inputs: Vec<Value>,
    /// Before the last input.
    fingerprint: Option<String>,
    /// To the last input.
    response: Response,
}

impl Run {
    fn of(graphs: &NodeGraphs, path: &[LiveStep]) -> Self {
        let (last, earlier) = path.split_last().expect("a path has a step");
        let node = last.node();
        alive(|| {
            earlier.iter().for_each(|step| _ = respond(graphs, *step));
            let fingerprint = graphs.guarded(node, || live_fingerprint(node)).ok().flatten();
            let response = respond(graphs, *last);
            Self { inputs: live_inputs(node).unwrap_or_default(), fingerprint, response }
        })
    }
}

/// Describes a path of one node whose last step differs from that of the representative. `steps` are those of the search.
pub(super) fn describe(graphs: &NodeGraphs, steps: Taken, path: &[LiveStep]) -> String {
    let text = running::quietly(|| {
        let (paths, are_possible) = two_paths(graphs, steps, path);
        let last = *paths[0].last().expect("a path has a step");
        let name = graphs.name(last.node());
        let runs = paths.each_ref().map(|path| Run::of(graphs, path));
        let is_repeatable = paths.iter().zip(&runs).all(|(path, run)| Run::of(graphs, path).response == run.response);
        let differ = runs[0].response != runs[1].response && runs[0].inputs != runs[1].inputs;
        let Some(state) = last.source().filter(|_| is_repeatable && differ) else {
            let inputs = counted(&runs[0].inputs).join(", ");
            return format!("{name} is not deterministic: it gives different results for the inputs {inputs}");
        };
        let or_symmetry = if graphs.rules().group().is_some() { ", or the nodes are not symmetric" } else { "" };
        let mut text = format!(
            "the observation of {name} is incomplete{or_symmetry}: it is equal after two runs, which then differ"
        );
        for (label, lines) in input_rows(&runs).into_iter().chain(result_rows(graphs, state, &runs)) {
            let labels = std::iter::once(label).chain(std::iter::repeat(""));
            text.extend(labels.zip(lines).map(|(label, line)| format!("\n    {label:<10} {line}")));
        }
        text += match are_possible {
            [true, _] => "",
            [false, true] => {
                "\n  Run 2 occurs in the cluster. Run 1 was not found there, but the search used its result."
            }
            [false, false] => {
                "\n  The node can take each of these steps, but no run of the cluster with all of them was found."
            }
        };
        text + "\n  Add the state that distinguishes the runs to the observation."
    });
    Evidence::new(text).with_names(|id| graphs.name_of(id)).sentence
}

/// Two paths with the same last step, which has the representative's response only in the first. Also returns whether
/// each was found in a run of the cluster.
fn two_paths(graphs: &NodeGraphs, mut steps: Taken, path: &[LiveStep]) -> ([Vec<LiveStep>; 2], [bool; 2]) {
    let path = &path[path.iter().rposition(|step| step.source().is_none()).unwrap_or(0)..];
    let add = |steps: &mut Taken, path: &[LiveStep]| {
        for step in path {
            steps.entry(*step).or_insert_with(|| expected(graphs, *step).ok().map(|reaction| reaction.state));
        }
    };
    let node = path[0].node();
    let cluster = Cluster::new(graphs);
    let differs = |path: &[LiveStep]| first_difference(graphs, path).map(|at| at + 1);
    add(&mut steps, path);
    let short = Minimiser::new(steps.clone(), node).minimise(path, &differs);
    let possible = short.as_ref().and_then(|guide| cluster.as_ref()?.find(guide, &differs));
    let is_possible = possible.is_some();
    let other = possible.or(short).unwrap_or_else(|| path.to_vec());

    let last = [other[other.len() - 1]];
    let agrees = |path: &[LiveStep]| (path.ends_with(&last) && differs(path).is_none()).then_some(path.len());
    add(&mut steps, &other);
    let short = Minimiser::new(steps, node).minimise(&last, &agrees);
    let possible = short.as_ref().filter(|_| is_possible).and_then(|guide| cluster.as_ref()?.find(guide, &agrees));
    let are_possible = [possible.is_some(), is_possible];
    // A single step continues the run of the representative.
    ([possible.or(short).unwrap_or_else(|| last.to_vec()), other], are_possible)
}

/// A label and its lines.
type Row = (&'static str, Vec<String>);

/// The inputs of both runs. Those at the start and the end that they share are listed once.
fn input_rows(runs: &[Run; 2]) -> Vec<Row> {
    let (start, [one, other], end) = split_common(&runs[0].inputs, &runs[1].inputs);
    let own = |inputs: &[Value]| if inputs.is_empty() { vec!["nothing".to_owned()] } else { counted(inputs) };
    vec![("both", counted(start)), ("run 1", own(one)), ("run 2", own(other)), ("then both", counted(end))]
}

/// The common start of two lists, what differs, and their common end. An equal last item counts as the end.
fn split_common<'a, T: PartialEq>(one: &'a [T], other: &'a [T]) -> (&'a [T], [&'a [T]; 2], &'a [T]) {
    let last = usize::from(!one.is_empty() && one.last() == other.last());
    let start = one[..one.len() - last].iter().zip(&other[..other.len() - last]).take_while(|(a, b)| a == b).count();
    let end = one[start..].iter().rev().zip(other[start..].iter().rev()).take_while(|(a, b)| a == b).count();
    (&one[..start], [one, other].map(|list| &list[start..list.len() - end]), &one[one.len() - end..])
}

fn counted(inputs: &[Value]) -> Vec<String> {
    let text = |same: &[Value]| match same.len() {
        1 => same[0].to_string(),
        count => format!("{} ({count} times)", same[0]),
    };
    inputs.chunk_by(PartialEq::eq).map(text).collect()
}

/// Something that a handler did: words, a value, and more words.
#[derive(PartialEq)]
struct Effect(String, Option<Value>, String);

/// What differs between the last steps of two runs, which start in `state`.
fn result_rows(graphs: &NodeGraphs, state: u32, runs: &[Run; 2]) -> Vec<Row> {
    let effects = runs.each_ref().map(|run| effects(graphs, &run.response));
    let (_, [one, other], _) = split_common(&effects[0], &effects[1]);
    let is_alike = |(one, other): (&Effect, &Effect)| (&one.0, &one.2) == (&other.0, &other.2);
    let mut lines = Vec::new();
    if one.len() == other.len() && one.iter().zip(other).all(is_alike) {
        for (Effect(verb, one, object), Effect(_, other, _)) in one.iter().zip(other) {
            let values = one.as_ref().zip(other.as_ref());
            lines.extend(values.iter().flat_map(|(one, other)| compared(&format!("{verb}{object}"), one, other)));
        }
    } else {
        for (number, effects) in [(1, one), (2, other)] {
            lines.extend(effects.iter().map(|Effect(verb, value, object)| {
                let value = value.as_ref().map(|value| format!(" {value}")).unwrap_or_default();
                format!("run {number} {verb}{value}{object}")
            }));
        }
    }
    if let [Ok(one), Ok(other)] = runs.each_ref().map(|run| &run.response) {
        let seen = |state| graphs.behaviour().value(Kind::State, state);
        lines.extend(compared("observes", &seen(one.state), &seen(other.state)));
        if lines.is_empty() {
            let changed = if one.state == state { 2 } else { 1 };
            lines.push(format!("run {changed} sets other timers, or changes state that `Serialize` omits"));
        }
    }
    let hidden = runs[0].fingerprint.as_ref().zip(runs[1].fingerprint.as_ref());
    let hidden = hidden.map(|(one, other)| compared("fingerprint", &debug_value(one), &debug_value(other)));
    vec![("result", lines), ("before it", hidden.unwrap_or_default())]
}

fn effects(graphs: &NodeGraphs, response: &Response) -> Vec<Effect> {
    let plain = |words: String| Effect(words, None, String::new());
    let reaction = match response {
        Ok(reaction) => reaction,
        Err(panic) => return vec![plain(format!("panics: {panic}"))],
    };
    let value = |kind, number: &u32| Some(graphs.behaviour().value(kind, *number));
    let effect = |command: &Command| match command {
        Command::Send { to, message } => {
            Some(Effect("sends".to_owned(), value(Kind::Message, message), format!(" to Id({to})")))
        }
        Command::Save(disk) => Some(Effect("saves".to_owned(), value(Kind::Storage, disk), String::new())),
        Command::Choose { option_count: count @ 2.., .. } => Some(plain(format!("draws one of {count} numbers"))),
        Command::Choose { .. }
        | Command::SetTimer { .. }
        | Command::Await { .. }
        | Command::EndsSession { .. }
        | Command::CancelTimer(_)
        | Command::Sync(_)
        | Command::Cut
        | Command::Invoke
        | Command::Record => None,
    };
    reaction.commands.iter().filter_map(effect).collect()
}

/// A line for each part in which the values of the two runs differ.
fn compared(what: &str, one: &Value, other: &Value) -> Vec<String> {
    let text = |value: &Option<Value>| value.as_ref().map_or_else(|| "nothing".to_owned(), Value::to_string);
    let differences = difference(one, other);
    let lines = differences.iter().take(DIFFERENCES_MAX).map(|found| {
        let place = format!("{what} {}", found.path);
        format!("{}: {} in run 1, {} in run 2", place.trim_end(), text(&found.before), text(&found.after))
    });
    let more = differences.len().saturating_sub(DIFFERENCES_MAX);
    lines.chain((more > 0).then(|| format!("{what}: {more} more differences"))).collect()
}
