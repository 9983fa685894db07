//! A counterexample in about ten lines: a line for each step, with its most important effect.

use quorate_system::system::{Action, Level, PropertyKind, StepKind};

use super::changes;
use super::lines::{Lines, visible};
use super::story::{commands, event_of, happening, standstill, when};
use crate::trace::{Ending, Join, Labels, Step, Trace};

/// The width of [`brief`].
const WIDTH: usize = 100;
/// Where the text of a step starts: after its number and the kind of its action.
const INDENT: usize = 17;

/// Formats a trace in short form, without its protocol's labels. [`story`](crate::trace::story) also shows every state
/// change.
pub fn brief(trace: &Trace) -> String {
    let mut text = brief_labelled(trace, &Labels::of(trace, &[]), WIDTH);
    if let Some(contrast) = &trace.contrast {
        text += &format!("{}\n", visible(contrast.to_string().lines().next().unwrap_or_default()));
    }
    text
}

/// The verdict, the evidence and the steps of a trace. What does not fit `width` columns is wrapped, and never cut off.
pub fn brief_labelled(trace: &Trace, labels: &Labels, width: usize) -> String {
    let mut lines = Lines::new(width);
    let (verdict, evidence) = labels.verdict(trace);
    lines.paragraph(0, "", &format!("{verdict} {}: {evidence}{}", when(trace), duration(trace, labels)));
    lines.finish() + &outline_labelled(trace, labels, width)
}

/// For how long the evidence of a deadlock or a liveness violation holds. That it holds once is no violation.
fn duration(trace: &Trace, labels: &Labels) -> &'static str {
    match (trace.kind, &trace.ending) {
        _ if labels.breakdown().is_some() => "",
        (PropertyKind::EventuallyAlways, Some(Ending::Loop { .. })) => ", again and again forever",
        (PropertyKind::NoDeadlock, _) | (_, Some(_)) => ", forever",
        _ => "",
    }
}

/// Like [`brief_labelled`], with only the steps and the ending.
pub fn outline_labelled(trace: &Trace, labels: &Labels, width: usize) -> String {
    let mut lines = Lines::new(width);
    let loop_from = match trace.ending {
        Some(Ending::Loop { from, .. }) => Some(from),
        Some(Ending::Stop { .. } | Ending::Trap) | None => None,
    };
    commands(labels).for_each(|command| lines.paragraph(INDENT, "       client", &command));
    labels.own_setting().iter().for_each(|setting| lines.paragraph(INDENT, "       with", setting));
    labels.start_notes().iter().for_each(|note| lines.paragraph(INDENT, "       start", note));
    changes::write_start(labels, &mut lines);
    write_steps(&trace.steps, 0, labels, loop_from, width, &mut lines);
    match &trace.ending {
        Some(Ending::Loop { from, .. }) => {
            lines.line(&format!("       steps {} to {} repeat forever", from + 1, trace.steps.len()));
        }
        Some(Ending::Stop { fairness, possible })
            if fairness.timers > Level::Nothing && possible.iter().any(|it| it.kind() == StepKind::Timeout) =>
        {
            lines.line("       from here the timers are set again forever, and nothing else changes");
        }
        Some(Ending::Stop { .. }) => lines.line("       no step has to happen from here"),
        Some(Ending::Trap) if labels.is_without_nodes() => lines.line("       from here the goal is unreachable"),
        Some(Ending::Trap) => lines.line("       from here the goal is unreachable without a fault"),
        None if trace.kind == PropertyKind::NoDeadlock => {
            lines.line(&format!("       {} from here", labels.after_deadlock()));
        }
        None => {}
    }
    if let Some(end) = labels.after_sequel() {
        let steps = [&trace.steps, labels.sequel()].concat();
        write_steps(&steps, trace.steps.len(), labels, None, width, &mut lines);
        lines.line(&format!("       from here {end}"));
    }
    standstill(trace, labels).iter().for_each(|(word, text)| lines.paragraph(INDENT, &format!("       {word}"), text));
    lines.finish()
}

/// The numbered steps of the run that these labels are for.
pub fn step_lines(labels: &Labels, width: usize) -> String {
    let mut lines = Lines::new(width);
    write_steps(labels.steps(), 0, labels, None, width, &mut lines);
    lines.finish()
}

/// Writes the steps from the index `first` on.
fn write_steps(
    steps: &[Step],
    first: usize,
    labels: &Labels,
    loop_from: Option<usize>,
    width: usize,
    lines: &mut Lines,
) {
    if labels.is_without_nodes() {
        changes::write_steps(&steps[first..], first, labels, lines);
    } else {
        write_rows(&rows(steps, first, labels, loop_from, width), width, lines);
    }
}

/// One or several steps.
struct Row {
    /// The number and the kind.
    head: String,
    subject: String,
    note: String,
}

impl Row {
    /// The first column at which its note can start.
    fn end(&self) -> usize {
        INDENT + self.subject.chars().count() + 2
    }
}

/// Notes start in one column. A note that does not fit there moves left, or else to the next line.
fn write_rows(rows: &[Row], width: usize, lines: &mut Lines) {
    let noted = rows.iter().filter(|row| !row.note.is_empty());
    let column = noted.map(Row::end).filter(|end| *end <= width * 2 / 3).max().unwrap_or_default();
    for row in rows {
        let rightmost = width.saturating_sub(row.note.chars().count());
        if row.end() <= rightmost {
            let gap = " ".repeat(column.clamp(row.end(), rightmost) - row.end() + 2);
            lines.line(&format!("{:INDENT$}{}{gap}{}", row.head, row.subject, row.note));
            continue;
        }
        lines.paragraph(INDENT, &row.head, &row.subject);
        if !row.note.is_empty() {
            lines.paragraph(if (INDENT..=rightmost).contains(&column) { column } else { INDENT + 4 }, "", &row.note);
        }
    }
}

/// A row for each step from `first` on. Ticks share a row. So do steps with one note in which one message reaches
/// several nodes, or several nodes send the same to one, and [joined](Join) steps.
fn rows(steps: &[Step], mut first: usize, labels: &Labels, loop_from: Option<usize>, width: usize) -> Vec<Row> {
    let mut rows = Vec::new();
    while first < steps.len() {
        if let Some(row) = joined(steps, first, labels, width).filter(|_| Some(first + 1) != loop_from) {
            rows.push(row);
            first += 2;
            continue;
        }
        let shared = |next: usize| {
            steps
                .get(next)
                .filter(|_| Some(next) != loop_from)
                .filter(|step| step.action == Action::Tick || labels.note(next) == labels.note(first))
                .and_then(|next| shared(&steps[first].action, &next.action))
        };
        let common = shared(first + 1);
        let end = (first + 1..).find(|next| common.is_none() || shared(*next) != common).unwrap_or(steps.len());
        let number = if end - first == 1 { format!("{end}") } else { format!("{}-{end}", first + 1) };
        let forgers = labels.traits().get(first).and_then(|step| step.forgers.as_deref()).unwrap_or_default();
        let subject = match (common, &labels.action(&steps[first].action)) {
            (Some(Shared::Sender), Action::Deliver { from, message, .. }) => {
                format!("{from} -> {}: {message}", names(&steps[first..end], Action::place))
            }
            (Some(Shared::Receiver), Action::Deliver { to, message, .. }) => {
                let senders = names(&steps[first..end], |action| action.message().map(|(from, _, _)| from));
                format!("{senders} -> {to}: {message}")
            }
            (_, Action::Tick) => labels.ticks(end - 1, end - first),
            (_, action) if !forgers.is_empty() => format!("{} -> {}", forgers.join(", "), happening(action)),
            // The note says that a copy stays.
            (_, action @ Action::Duplicate { .. }) => action.subject(),
            (_, Action::TearSave { node, .. }) => format!("{node}, and saved data is lost"),
            (_, action) => happening(action),
        };
        let head = format!("{number:>5}  {} ", event_of(first, &steps[first].action, labels));
        rows.push(Row { head, subject: visible(&subject), note: visible(labels.note(end - 1)) });
        first = end;
    }
    rows
}

/// One row for the step `first` and the next one. A request and its reply get it only if they fit on one line.
fn joined(steps: &[Step], first: usize, labels: &Labels, width: usize) -> Option<Row> {
    let join = (*labels.joins().get(first + 1)?)?;
    let delivery = labels.action(&steps.get(first + 1)?.action);
    let (_, receiver, message) = delivery.message()?;
    let row = |subject: &str, note: &str| Row {
        head: format!("{:>5}  {} ", format!("{}-{}", first + 1, first + 2), event_of(first + 1, &delivery, labels)),
        subject: visible(subject),
        note: visible(note),
    };
    let [earlier, later] = [first, first + 1].map(|ix| labels.note(ix));
    if join == Join::Sent {
        return earlier.is_empty().then(|| row(&happening(&delivery), later));
    }
    let subject = format!("{} => {message}", happening(&labels.action(&steps[first].action)));
    let both = match (earlier, later) {
        (_, "") => earlier.to_owned(),
        ("", _) => format!("{receiver}: {later}"),
        _ => format!("{earlier}; {receiver}: {later}"),
    };
    let notes = [both.as_str()].into_iter().chain(labels.is_minor(first + 1).then_some(earlier));
    notes.map(|note| row(&subject, note)).find(|row| row.end() + row.note.chars().count() <= width)
}

/// What two steps of one row have in common.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Shared {
    Sender,
    Receiver,
    Tick,
}

fn shared(one: &Action, other: &Action) -> Option<Shared> {
    match (one, other) {
        (Action::Deliver { from, to, message }, Action::Deliver { from: sender, to: receiver, message: content })
            if message == content =>
        {
            match (from == sender, to == receiver) {
                (true, false) => Some(Shared::Sender),
                (false, true) => Some(Shared::Receiver),
                (true, true) | (false, false) => None,
            }
        }
        (Action::Tick, Action::Tick) => Some(Shared::Tick),
        _ => None,
    }
}

fn names(steps: &[Step], name: impl Fn(&Action) -> Option<&str>) -> String {
    steps.iter().filter_map(|step| name(&step.action)).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::trace::script::{acquire, deliver, instance, lease};

    #[test]
    fn a_counterexample_has_a_line_for_each_step() {
        let system = lease();
        let trace = Trace::of(&system, &system.path(), &instance(), 0);
        insta::assert_snapshot!(brief(&trace), @r"
        one-holder is violated after 7 steps: client0 and client1 hold the lease, both with token 1
            1  deliver   client0 -> server: Acquire { ttl_ms: 500 }  last_token 0 -> 1
            2  LOST      server -> client1: Granted { token: 1, to: client0 }
            3  deliver   server -> client0: Granted { token: 1, to: client0 }  Waiting -> Holding(1)
            4  CRASH     server
            5  restart   server                                      holder client0 -> none
            6  deliver   client1 -> server: Acquire { ttl_ms: 500 }  holder none -> client1
            7  deliver   server -> client1: Granted { token: 1, to: client1 }  Waiting -> Holding(1)
        ");
    }

    #[test]
    fn deliveries_of_the_same_content_share_a_line() {
        let step = |from: &str, to: &str| Step {
            action: deliver(from, to, &acquire()),
            changes: Vec::new(),
            sent: Vec::new(),
            lost: Vec::new(),
        };
        let steps = [step("a", "b"), step("a", "c"), step("d", "c"), step("e", "c"), step("e", "c")];
        let ends = |steps: &[Step], loop_from| -> Vec<String> {
            let row = |row: &Row| format!("{}{}", row.head.trim_start(), row.subject.split(": ").next().unwrap());
            rows(steps, 0, &Labels::default(), loop_from, WIDTH).iter().map(row).collect()
        };
        assert_eq!(ends(&steps, None), ["1-2  deliver a -> b, c", "3-5  deliver d, e, e -> c"]);
        assert_eq!(ends(&steps[..2], Some(1)), ["1  deliver a -> b", "2  deliver a -> c"]);
    }

    #[test]
    fn a_narrow_terminal_loses_no_word() {
        let system = lease();
        let trace = Trace::of(&system, &system.path(), &instance(), 0);
        let [narrow, wide] = [48, WIDTH].map(|width| brief_labelled(&trace, &Labels::of(&trace, &[]), width));
        assert!(narrow.lines().all(|line| line.len() <= 48) && wide.lines().count() == 8, "{narrow}{wide}");
        assert!(narrow.split_whitespace().eq(wide.split_whitespace()), "{narrow}{wide}");
    }
}
