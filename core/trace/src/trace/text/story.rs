//! The numbered story: what happened at which node and what it changed, for readers who do not know the model.

use std::fmt;

use indexmap::IndexMap;
use quorate_cluster::cluster::Instance;
use quorate_system::system::{Action, InFlight, NodeSnapshot, PropertyKind, Snapshot, StepKind, Value};

use super::changes::{self, difference};
use super::lines::Lines;
use crate::trace::{Change, Contrast, Ending, How, Kept, Labels, NoReturn, Part, Step, Trace};

/// Where the text of a step starts: after its number and the kind of its action.
const INDENT: usize = 16;
/// Further lines of ignored messages are only counted.
const IGNORED_LINES_MAX: usize = 4;
const OPTIONAL_LINES_MAX: usize = 3;

/// Formats a trace as numbered steps. Lines wrap at about a hundred columns and are never truncated.
pub fn story(trace: &Trace) -> String {
    story_labelled(trace, &Labels::default())
}

/// Like [`story`], with the protocol's own labels and notes. The full values stand below them.
pub fn story_labelled(trace: &Trace, labels: &Labels) -> String {
    let readable = labels.without_internals(trace);
    let trace = readable.as_ref().unwrap_or(trace);
    let mut lines = Lines::default();
    let (verdict, evidence) = labels.verdict(trace);
    lines.paragraph(0, "", &format!("{verdict} {}", when(trace)));
    if labels.refusal().is_none() {
        lines.paragraph(INDENT, "  property", &trace.claim);
    }
    lines.paragraph(INDENT, "  checked", &labels.setting(&trace.instance));
    commands(labels).for_each(|command| lines.paragraph(INDENT, "  client", &command));
    if let Some(Ending::Loop { fairness, .. } | Ending::Stop { fairness, .. }) = &trace.ending
        && !labels.is_without_nodes()
    {
        lines.paragraph(INDENT, "  fairness", &fairness.to_string());
    }
    lines.gap();
    start(&trace.start, labels, &mut lines);
    write_steps(trace, labels, outcome, &mut lines);
    lines.gap();
    write_end(trace, labels, &mut lines);
    if let Some(end) = labels.after_sequel() {
        for (step, ix) in labels.sequel_in_full().iter().zip(trace.steps.len()..) {
            write_step(ix, step, labels, outcome(step), &mut lines);
        }
        lines.paragraph(0, "", &format!("From here {end}."));
    }
    lines.paragraph(0, "", &format!("{verdict}: {evidence}"));
    standstill(trace, labels).iter().for_each(|(word, text)| lines.paragraph(INDENT, &format!("  {word}"), text));
    write_analysis(trace, labels, &mut lines);
    lines.finish()
}

/// The start and the numbered steps of a run that belongs to no property, such as that of a log.
pub fn story_of_steps(instance: &Instance, labels: &Labels) -> String {
    let mut lines = Lines::default();
    lines.paragraph(0, "", &format!("a run of {}", labels.setting(instance)));
    lines.gap();

    let (first, steps) = labels.run_in_full();
    start(&first, labels, &mut lines);
    for (ix, step) in steps.iter().enumerate() {
        write_step(ix, step, labels, outcome(step), &mut lines);
    }
    lines.finish()
}

/// Like [`story`], with only the actions and the ending.
pub fn outline(trace: &Trace) -> String {
    let mut lines = Lines::default();
    write_steps(trace, &Labels::default(), |_| Vec::new(), &mut lines);
    write_end(trace, &Labels::default(), &mut lines);
    lines.finish()
}

fn write_steps(trace: &Trace, labels: &Labels, outcome: impl Fn(&Step) -> Vec<String>, lines: &mut Lines) {
    for (ix, step) in trace.steps.iter().enumerate() {
        if matches!(trace.ending, Some(Ending::Loop { from, .. }) if from == ix) {
            lines.paragraph(0, "", "------ these steps repeat forever:");
        }
        write_step(ix, step, labels, outcome(step), lines);
    }
}

fn write_step(ix: usize, step: &Step, labels: &Labels, outcome: Vec<String>, lines: &mut Lines) {
    if labels.is_without_nodes() {
        return changes::write_steps(std::slice::from_ref(step), ix, labels, lines);
    }

    let label = format!("{:>3}  {}", ix + 1, event_of(ix, &step.action, labels));
    let whole = labels.in_full(&step.action);
    let full = if whole == Action::Tick { labels.ticks(ix, 1) } else { happening(&whole) };
    let labelled = happening(&labels.action(&step.action));
    let is_own = labels.is_own(&step.action);
    let is_labelled = is_own || matches!(step.action, Action::Timeout { timer: Value::None, .. });
    let note = labels.own_note(ix).map(|note| format!("  [{note}]")).unwrap_or_default();
    lines.paragraph(INDENT, &label, &format!("{}{note}", if is_labelled { &labelled } else { &full }));
    let adds_values = is_own && full != labelled;
    let full = whole.message().map_or(full, |(.., message)| message.to_string());
    for line in adds_values.then(|| format!("in full: {full}")).into_iter().chain(outcome) {
        lines.paragraph(INDENT + 2, "", &line);
    }
}

/// The command of each client that is a program.
pub(super) fn commands(labels: &Labels) -> impl Iterator<Item = String> {
    labels.lanes().iter().filter_map(|lane| Some(format!("{}: {}", lane.name, lane.command.as_ref()?)))
}

/// For a run that never reaches its goal: the timers that never fire, the ignored messages, what the goal has read, and
/// where tasks wait. Each text has a word before it.
pub fn standstill(trace: &Trace, labels: &Labels) -> Vec<(&'static str, String)> {
    // The evidence of a finite run has its values.
    let read = labels.finding().filter(|_| trace.ending.is_some()).into_iter().flat_map(|grounds| &grounds.read);
    let read: Vec<String> = read.map(|(name, value)| format!("{name} = {value}")).collect();
    let places = labels.waits().iter().map(|(node, task)| {
        let who =
            if task.awaits.is_empty() { node.clone() } else { format!("{node} (for {})", task.awaits.join(", ")) };
        (format!("in {} at {}:{}: {}", task.name, task.file, task.line, task.text), who)
    });
    let waits = grouped(places).into_iter().map(|(place, nodes)| ("waiting", format!("{} {place}", nodes.join(", "))));
    let blocked =
        labels.blocked().iter().map(|it| ("blocked", format!("{}, by the assumption {}", it.step, it.assumption)));
    let values = (!read.is_empty()).then(|| ("values", read.join(", ")));
    let ignored = ignored_lines(labels).into_iter().map(|line| ("ignored", line));
    let restarted = labels.restarted_timers().map(|line| ("timer", line));
    let optional = labels.optional_steps().iter().take(OPTIONAL_LINES_MAX);
    let optional = optional.map(|action| ("possible", format!("{}, which need not happen", labels.text(action))));
    let used_up = labels.used_up_actions().iter();
    let used_up =
        used_up.map(|(node, action)| ("limit", format!("{node}: {action} could run, but has used up its `times`")));
    restarted.chain(ignored).chain(values).chain(waits).chain(blocked).chain(optional).chain(used_up).collect()
}

/// A line for each ignored message and its receiver, with all its senders.
fn ignored_lines(labels: &Labels) -> Vec<String> {
    let arrivals = labels.ignored().into_iter().map(|InFlight { from, to, message }| {
        (format!("{to}: {} arrives, and changes nothing", labels.message_to(to, message)), from.as_str())
    });
    let groups = grouped(arrivals);

    let shown = groups.iter().take(IGNORED_LINES_MAX);
    let mut lines = Vec::from_iter(shown.map(|(arrival, senders)| format!("{} -> {arrival}", senders.join(", "))));
    let older_count: usize = groups.values().skip(IGNORED_LINES_MAX).map(Vec::len).sum();
    if older_count > 0 {
        lines.push(format!("and {older_count} more from earlier steps"));
    }
    lines
}

fn write_end(trace: &Trace, labels: &Labels, lines: &mut Lines) {
    if trace.kind == PropertyKind::NoDeadlock {
        let (initial, rest) = labels.after_deadlock().split_at(1);
        lines.paragraph(0, "", &format!("{}{rest} from here.", initial.to_uppercase()));
    }
    if let Some(ending) = &trace.ending {
        write_ending(ending, trace.steps.len(), labels, lines);
    }
}

/// Describes after how many steps the finding occurs.
pub(in crate::trace) fn when(trace: &Trace) -> String {
    let counted = |count| if count == 1 { "1 step".to_owned() } else { format!("{count} steps") };
    match (&trace.ending, trace.steps.len()) {
        (Some(Ending::Loop { from: 0, .. }), count) => format!("by a loop of {} from the start", counted(count)),
        (Some(Ending::Loop { from, .. }), count) => {
            format!("by a loop of {} after {}", counted(count - from), counted(*from))
        }
        (Some(Ending::Stop { .. } | Ending::Trap) | None, 0) => "at the start".to_owned(),
        (Some(Ending::Stop { .. } | Ending::Trap) | None, count) => format!("after {}", counted(count)),
    }
}

/// How the run continues, and why fairness allows it.
fn write_ending(ending: &Ending, step_count: usize, labels: &Labels, lines: &mut Lines) {
    match ending {
        Ending::Loop { from, kept, .. } => {
            let again = format!("After step {step_count} the state is the same as before step {}.", from + 1);
            lines.paragraph(0, "", &format!("{again} The loop is fair:"));
            for Kept { level, what, how, .. } in kept {
                let how = match how {
                    How::Taken { step } => format!("happens in step {step}"),
                    How::Impossible { after: 0 } => "is not possible at the start".to_owned(),
                    How::Impossible { after } => format!("is not possible after step {after}"),
                };
                lines.paragraph(2, "  ", &format!("{what} ({}) {how}", level.word()));
            }
            if kept.is_empty() {
                lines.paragraph(2, "  ", "fairness requires no step that is possible on it");
            }
        }
        Ending::Stop { possible, .. } => {
            lines.paragraph(0, "", "No step has to happen from here.");
            for action in possible {
                let action = labels.action_of_design(action).unwrap_or_else(|| action.to_string());
                lines.paragraph(2, "  ", &format!("possible, but fairness does not require it: {action}"));
            }
        }
        Ending::Trap if labels.is_without_nodes() => lines.paragraph(0, "", "From here the goal is unreachable."),
        Ending::Trap => {
            lines.paragraph(0, "", "From here the goal is unreachable without a fault.");
        }
    }
}

/// When the violation becomes unavoidable, and how the run differs from one without the deviation, as far as that was
/// computed.
fn write_analysis(trace: &Trace, labels: &Labels, lines: &mut Lines) {
    if let Some(no_return) = trace.no_return {
        let sentence = match no_return {
            NoReturn::Step(0) => "The violation is unavoidable from the start.".to_owned(),
            NoReturn::Step(step) if step == trace.steps.len() => {
                "The violation is avoidable until the last step.".to_owned()
            }
            NoReturn::Step(step) => format!("After step {step} the violation is unavoidable."),
            NoReturn::Unknown(states) => {
                format!("The search for the point of no return stopped after {states} states.")
            }
        };
        lines.paragraph(0, "", &sentence);
    }
    // Only the labels know whether the deviation acts in the sequel.
    let in_sequel = labels.contrast_in_full().filter(|_| trace.contrast == Some(Contrast::Never));
    if let Some(contrast) = in_sequel.as_ref().or(trace.contrast.as_ref()) {
        let name = |action: &Action| labels.action_of_design(action).unwrap_or_else(|| action.to_string());
        let text = contrast_text(contrast, &name);
        let mut text_lines = text.lines();
        let first = text_lines.next().unwrap_or_default();
        lines.paragraph(0, "", &format!("{}{}", first[..1].to_uppercase(), &first[1..]));
        text_lines.for_each(|line| lines.paragraph(2, "", line.trim_start()));
    }
}

impl fmt::Display for Contrast {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&contrast_text(self, &Action::to_string))
    }
}

/// One sentence, with its details on further lines. `name` gives the text of an action.
fn contrast_text(contrast: &Contrast, name: &dyn Fn(&Action) -> String) -> String {
    let (sentence, details) = match contrast {
        Contrast::AtStart => ("the run starts in another state".to_owned(), Vec::new()),
        Contrast::Otherwise { step, there } => {
            (format!("the run diverges at step {step}: {}", name(&there.action)), outcome(there))
        }
        Contrast::NotPossible { step, action, nearest } => {
            let instead = nearest.iter().map(|nearest| format!("possible instead: {}", name(nearest)));
            (format!("step {step} is not possible: {}", name(action)), instead.collect())
        }
        Contrast::StillPossible { action } => (format!("the run could continue: {}", name(action)), Vec::new()),
        Contrast::Never => ("every step has the same effect".to_owned(), Vec::new()),
    };
    details.iter().fold(format!("without the deviation, {sentence}"), |text, line| text + "\n  " + line)
}

/// Writes the initial nodes and messages. Nodes in the same state share a line.
fn start(snapshot: &Snapshot, labels: &Labels, lines: &mut Lines) {
    if labels.is_without_nodes() {
        return snapshot.nodes.iter().for_each(|only| lines.paragraph(INDENT, "     start", &situation(only)));
    }

    let nodes = snapshot.nodes.iter().map(|node| (situation(node), node.name.as_str()));
    let mut label = "     start";
    for (situation, names) in grouped(nodes) {
        lines.paragraph(INDENT, label, &format!("{}: {situation}", names.join(", ")));
        label = "";
    }
    for line in messages("has sent", &snapshot.network) {
        lines.paragraph(INDENT, label, &line);
        label = "";
    }
}

fn situation(node: &NodeSnapshot) -> String {
    let mut parts = vec![node.state.as_ref().map_or("down".to_owned(), ToString::to_string)];
    if node.paused {
        parts.push("paused".to_owned());
    }
    match &node.storage {
        Some(storage) if node.state.as_ref() == Some(storage) => parts[0] += " (saved)",
        Some(storage) => parts.push(format!("saved {storage}")),
        None => {}
    }
    if !node.timers.is_empty() {
        let timers: Vec<_> = node.timers.iter().map(timer).collect();
        parts.push(format!("timers {}", timers.join(", ")));
    }
    parts.extend(node.choices.iter().map(|(key, options)| {
        let options: Vec<_> = options.iter().map(ToString::to_string).collect();
        format!("choice {key} among {}", options.join(", "))
    }));
    parts.join("; ")
}

/// A timer of type `()` is `none` in a trace.
fn timer(timer: &Value) -> String {
    if *timer == Value::None { "timer".to_owned() } else { timer.to_string() }
}

/// What happened, in a word. Faults are in capitals.
fn event(kind: StepKind) -> &'static str {
    match kind {
        StepKind::Deliver
        | StepKind::Timeout
        | StepKind::Choose
        | StepKind::Restart
        | StepKind::Resume
        | StepKind::Heal
        | StepKind::Tick => kind.word(),
        StepKind::Drop => "LOST",
        StepKind::Duplicate => "DUPLICATE",
        StepKind::Corrupt => "CORRUPT",
        StepKind::FailSave => "DISK",
        StepKind::EarlyTimeout => "TIMEOUT",
        StepKind::Crash | StepKind::LoseSave | StepKind::TearSave | StepKind::PowerFailure => "CRASH",
        StepKind::Pause => "PAUSE",
        StepKind::Partition => "PARTITION",
        StepKind::Drift => "DRIFT",
    }
}

/// The word before the step with this index.
pub fn event_of(step_ix: usize, action: &Action, labels: &Labels) -> &'static str {
    match (labels.kind(step_ix, action), labels.meaning(action)) {
        (StepKind::Timeout | StepKind::Choose, Some(meaning)) => meaning.word(),
        (kind, _) => event(kind),
    }
}

pub(in crate::trace) fn happening(action: &Action) -> String {
    match action {
        Action::Duplicate { .. } => format!("{} (and a copy stays in flight)", action.subject()),
        Action::Corrupt { from, to, message, arrives } => format!("{from} -> {to}: {message} arrives as {arrives}"),
        Action::LoseSave { node } => format!("{node}, and its last save is lost"),
        Action::LoseSaves { node, saves } => format!("{node}, and its last {saves} saves are lost"),
        Action::CrashWithin { node, step, .. } => {
            format!("{node}, before the end of this step: {step} {}", action.progress())
                .trim_end_matches(" ()")
                .to_owned()
        }
        Action::TearSave { node, storage } => format!("{node}, and its storage is left as {storage}"),
        Action::FailSave { node, choice } => {
            format!("a save of {node} returns an error: {choice}")
        }
        Action::Heal => "the partition heals".to_owned(),
        Action::Tick => "time passes".to_owned(),
        Action::Drift { node, ticks } if *ticks > 0 => format!("the clock of {node} gains a tick"),
        Action::Drift { node, .. } => format!("the clock of {node} will miss a tick"),
        Action::Deliver { .. }
        | Action::Timeout { .. }
        | Action::Choose { .. }
        | Action::Restart { .. }
        | Action::Resume { .. }
        | Action::Drop { .. }
        | Action::Crash { .. }
        | Action::Pause { .. }
        | Action::Partition { .. } => action.subject(),
    }
}

/// The effects of a step, one per line.
pub fn outcome(step: &Step) -> Vec<String> {
    let mut lines: Vec<String> = step.changes.iter().filter_map(|one| changed(one, &step.changes)).collect();
    lines.extend(messages("sends", &step.sent));
    lines.extend(messages("sent, and it is LOST:", &step.lost));
    if lines.is_empty() && !is_self_explanatory(&step.action) {
        lines.push("nothing else changes".to_owned());
    }
    lines
}

/// Whether the action fully describes its own effect.
fn is_self_explanatory(action: &Action) -> bool {
    match action {
        Action::Drop { .. }
        | Action::Resume { .. }
        | Action::Heal
        | Action::Tick
        | Action::Pause { .. }
        | Action::Partition { .. }
        | Action::Drift { .. } => true,
        Action::Deliver { .. }
        | Action::Timeout { .. }
        | Action::Choose { .. }
        | Action::FailSave { .. }
        | Action::Restart { .. }
        | Action::Duplicate { .. }
        | Action::Corrupt { .. }
        | Action::Crash { .. }
        | Action::LoseSave { .. }
        | Action::LoseSaves { .. }
        | Action::CrashWithin { .. }
        | Action::TearSave { .. } => false,
    }
}

/// Formats one change. A change to both state and storage is printed once.
fn changed(change: &Change, all: &[Change]) -> Option<String> {
    let alike = |part| all.contains(&Change { part, ..change.clone() });
    let node = change.node.as_deref().unwrap_or_default();
    let what = difference(change);
    let comes_or_goes = change.path.is_empty() && (change.before.is_none() || change.after.is_none());
    Some(match change.part {
        // Already implied by the added or removed state.
        Part::Up => return None,
        Part::State => match (&change.before, &change.after) {
            (None, Some(state)) if comes_or_goes => format!("{node} is up again as {state}"),
            (Some(state), None) if comes_or_goes => format!("{node} is down and has lost {state}"),
            _ if alike(Part::Storage) => format!("{node}: {what} (saved)"),
            _ => format!("{node}: {what}"),
        },
        Part::Storage if alike(Part::State) && !comes_or_goes => return None,
        Part::Storage => format!("{node} saves: {what}"),
        Part::Timers => match (&change.before, &change.after) {
            (Some(cleared), _) => format!("{node} timers: - {}", timer(cleared)),
            (_, set) => format!("{node} timers: + {}", set.iter().map(timer).collect::<String>()),
        },
        Part::Choices => format!("{node} choices: {what}"),
        Part::History => format!("history: {what}"),
    })
}

/// Formats messages, with one line for each sender and payload.
fn messages(verb: &str, messages: &[InFlight]) -> Vec<String> {
    let line = |one: &InFlight| format!("{} {verb} {} to ", one.from, one.message);
    let lines = grouped(messages.iter().map(|one| (line(one), one.to.as_str())));
    lines.into_iter().map(|(line, receivers)| line + &receivers.join(", ")).collect()
}

/// The members of each group, in the order in which the groups begin.
fn grouped<T>(pairs: impl Iterator<Item = (String, T)>) -> IndexMap<String, Vec<T>> {
    let mut groups: IndexMap<String, Vec<T>> = IndexMap::new();
    for (group, member) in pairs {
        groups.entry(group).or_default().push(member);
    }
    groups
}

#[cfg(test)]
mod tests {
    use quorate_system::system::Value;

    use super::*;
    use crate::trace::script::{acquire, deadlock, deliver, in_flight, instance, lease};

    #[test]
    fn story_shows_every_step_and_change() {
        let system = lease();
        let trace = Trace::of(&system, &system.path(), &instance(), 0);
        insta::assert_snapshot!(story(&trace), @r"
        one-holder is violated after 7 steps
          property      at any time at most one client holds the lease
          checked       lease with clients = 2; deviation forget-holder; unordered network; at most 1 lost message;
                          at most 1 crash

             start      client0, client1: Waiting
                        server: {holder: none, last_token: 0} (saved)
                        client0 has sent Acquire { ttl_ms: 500 } to server
                        client1 has sent Acquire { ttl_ms: 500 } to server
          1  deliver    client0 -> server: Acquire { ttl_ms: 500 }
                          server: holder none -> client0
                          server: last_token 0 -> 1 (saved)
                          server sends Granted { token: 1, to: client0 } to client0, client1
          2  LOST       server -> client1: Granted { token: 1, to: client0 }
          3  deliver    server -> client0: Granted { token: 1, to: client0 }
                          client0: Waiting -> Holding(1)
                          client0 timers: + Renew
                          history: + [0]: client0
          4  CRASH      server
                          server is down and has lost {holder: client0, last_token: 1}
          5  restart    server
                          server is up again as {holder: none, last_token: 1}
          6  deliver    client1 -> server: Acquire { ttl_ms: 500 }
                          server: holder none -> client1
                          server sends Granted { token: 1, to: client1 } to client0, client1
          7  deliver    server -> client1: Granted { token: 1, to: client1 }
                          client1: Waiting -> Holding(1)
                          client1 timers: + Renew
                          history: + [1]: client1

        one-holder is violated: client0 and client1 hold the lease, both with token 1
        ");
    }

    #[test]
    fn story_shows_choices_duplicates_and_deadlock() {
        let system = deadlock();
        let trace = Trace::of(&system, &system.path(), &instance(), 0);
        insta::assert_snapshot!(story(&trace), @r"
        somebody-wins is violated after 3 steps
          property      a game ends with a winner
          checked       lease with clients = 2; deviation forget-holder; unordered network; at most 1 lost message;
                          at most 1 crash

             start      coin: {side: none}; timers Flip
                        player: []
          1  timeout    coin: Flip
                          coin timers: - Flip
                          coin choices: + side: [1, 2]
          2  choose     coin: side = 2
                          coin: [side] none -> 2
                          coin saves: + 2
                          coin choices: - side: [1, 2]
                          coin sends 2 to player
          3  DUPLICATE  coin -> player: 2 (and a copy stays in flight)
                          player: + [0]: 2

        No step has to happen from here.
        somebody-wins is violated: player waits for a 1
        ");
    }

    #[test]
    fn the_story_is_the_same_after_the_file() {
        for system in [lease(), deadlock()] {
            let trace = Trace::of(&system, &system.path(), &instance(), 0);
            let read = Trace::parse(&trace.to_json(), "a.json").unwrap();
            assert_eq!(read, trace);
            assert_eq!(story(&read), story(&trace));
        }
    }

    #[test]
    fn long_payload_is_wrapped_without_loss() {
        let system = lease();
        let mut trace = Trace::of(&system, &system.path(), &instance(), 0);
        let words: Vec<String> = (0..80).map(|ix| format!("w{ix}")).collect();
        let long = Value::Seq(words.iter().cloned().map(Value::Text).collect());
        trace.steps[0].action =
            Action::Deliver { from: "client0".to_owned(), to: "server".to_owned(), message: long.clone() };
        trace.steps[0].changes[0].after = Some(long);
        let story = story(&trace);
        assert!(story.lines().all(|line| line.chars().count() <= 110));
        for word in words {
            let is_word = |text: &&str| text.trim_matches(|c: char| !c.is_alphanumeric()) == word;
            assert_eq!(story.split_whitespace().filter(is_word).count(), 2, "{word}");
        }
    }

    #[test]
    fn messages_lost_in_a_crash_are_marked() {
        let gone = in_flight("client0", "server", &acquire());
        let step = Step {
            action: Action::Crash { node: "server".to_owned() },
            changes: Vec::new(),
            sent: Vec::new(),
            lost: vec![gone],
        };
        assert_eq!(outcome(&step), ["client0 sent, and it is LOST: Acquire { ttl_ms: 500 } to server"]);
        let idle = Step { action: deliver("client0", "server", &acquire()), lost: Vec::new(), ..step };
        assert_eq!(outcome(&idle), ["nothing else changes"]);
    }
}
