//! Which steps of a counterexample should a reader look at first?
//!
//! A shortest counterexample needs all its steps, so causality selects nothing. These rules do, in this order:
//!
//! | key steps | in a lost update under a lease |
//! |---|---|
//! | the first effect of a deviation, the step that a late message has missed, the violating step, and faults | the second "ok" arrives |
//! | in a run that is stuck: an ignored message, and the change of its receiver before it | |
//! | each node's last timeout that leads to a key step | the lease expires |
//! | where two clients meet at a server in steps that matter: the last requests of each | both reads, and both writes |
//! | if the last step is with a server: the last request of another client there | the first write |
//! | each node's last change of what the property reads, and then the one before it | the first write, and the first "ok" |
//!
//! If many steps stand out, none does. So a rule is left out if more than four steps, or more than half of the run, would
//! then be key steps. Only a race may have five.

use std::collections::{BTreeMap, BTreeSet};

use quorate_core::trace::{Contrast, Ending, Labels, Outcome, Part, StepTraits};

use crate::report::viewer::diagram::Arrow;
use crate::report::viewer::run_view::{ContrastView, RunView};

/// A race usually takes a read and a write of each client.
const REQUESTS_MAX: usize = 2;
/// The most key steps, and the most in a run without a race.
const RACE_KEYS_MAX: usize = 2 * REQUESTS_MAX + 1;
const KEYS_MAX: usize = 4;
/// So many key steps are easy to follow in a run of any length.
const FEW: usize = 3;

/// The rows of the key steps. Empty unless the run is a counterexample. A late message had to arrive before `missed_row`.
pub(super) fn key_rows(run: &RunView, labels: &Labels, missed_row: Option<usize>) -> BTreeSet<usize> {
    if run.goal.as_ref().is_none_or(|goal| goal.outcome != Outcome::Violated) {
        return BTreeSet::new();
    }
    let steps = Vec::from_iter((1..=run.steps.len()).zip(labels.traits()));
    let read = Vec::from_iter(steps.iter().filter(|(_, step)| step.is_read).map(|(row, _)| *row));
    let contacts =
        Vec::from_iter(run.diagram.arrows.iter().filter_map(|arrow| Contact::of(arrow, run, labels.traits())));

    let mut keys = first_keys(run, labels, missed_row);
    let telling = BTreeSet::from_iter(keys.iter().copied().chain(last_of_each_lane(run, &read, 2)));
    let keys_max = (run.steps.len() / 2).clamp(FEW, KEYS_MAX);

    if run.is_stuck() {
        add_if_few(&mut keys, ignored_after_change(run, &steps), keys_max);
    } else {
        let past = causal_past(run, &telling);
        let timeouts = Vec::from_iter(past.into_iter().filter(|row| *row > 0 && run.steps[row - 1].kind == "timeout"));
        add_if_few(&mut keys, last_of_each_lane(run, &timeouts, 1), keys_max);
    }

    add_if_few(&mut keys, racing_requests(&contacts, &telling), RACE_KEYS_MAX);
    if !run.is_stuck() {
        add_if_few(&mut keys, Vec::from_iter(rival_request(&contacts, run.steps.len())), keys_max);
    }

    add_if_few(&mut keys, last_of_each_lane(run, &read, 1), keys_max);
    // A value may be wrong only beside the one before it, as a second charge is.
    add_if_few(&mut keys, last_of_each_lane(run, &read, 2), keys_max);
    keys
}

/// The rows of the first rule. Of many faults, it takes the first ones.
fn first_keys(run: &RunView, labels: &Labels, missed_row: Option<usize>) -> BTreeSet<usize> {
    let deviation = labels.contrast().and_then(|contrast| row_of_deviation(run, contrast));
    let last = (!run.is_stuck() || run.ending == Some(Ending::Trap)).then(|| labels.steps().len());
    let faults = (1..).zip(&run.steps).filter(|(_, step)| step.fault).map(|(row, _)| row);

    let mut keys = BTreeSet::new();
    for row in [deviation, missed_row, last].into_iter().flatten().chain(faults) {
        add_if_few(&mut keys, vec![row], KEYS_MAX);
    }
    keys
}

/// The row in which a deviation first acts. If it only leaves out a step, that is the last row of the node that owes it.
fn row_of_deviation(run: &RunView, contrast: &Contrast) -> Option<usize> {
    let Contrast::StillPossible { action } = contrast else { return ContrastView::of(contrast).row };
    let node = action.message().map(|(from, ..)| from).or(action.place())?;
    Some(run.steps.iter().rposition(|step| step.action.place() == Some(node))? + 1)
}

/// Some rows, and all that happen before them.
fn causal_past(run: &RunView, rows: &BTreeSet<usize>) -> BTreeSet<usize> {
    let mut past = rows.clone();
    for (ix, event) in run.diagram.events.iter().enumerate().rev() {
        if past.contains(&(ix + 1)) {
            past.extend(event.after.iter().copied());
        }
    }
    past
}

/// Adds the rows of one rule, unless more than `keys_max` would then stand out.
fn add_if_few(keys: &mut BTreeSet<usize>, rows: Vec<usize>, keys_max: usize) {
    let all = BTreeSet::from_iter(keys.iter().copied().chain(rows));
    if all.len() <= keys_max {
        *keys = all;
    }
}

/// Of some ascending rows, the last `count` in each lane.
fn last_of_each_lane(run: &RunView, rows: &[usize], count: usize) -> Vec<usize> {
    let mut by_lane: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    for row in rows.iter().rev() {
        by_lane.entry(run.diagram.events[row - 1].lane).or_default().push(*row);
    }
    by_lane.into_values().flat_map(|rows| rows.into_iter().take(count)).collect()
}

/// The last message that each node ignores, and its last change before that. A node that has never changed would have
/// ignored the message in any order, so it does not count.
fn ignored_after_change(run: &RunView, steps: &[(usize, &StepTraits)]) -> Vec<usize> {
    let ignored = Vec::from_iter(steps.iter().filter(|(_, step)| step.is_ignored).map(|(row, _)| *row));

    let mut rows = Vec::new();
    for row in last_of_each_lane(run, &ignored, 1) {
        let receiver = run.steps[row - 1].action.place();
        let change_ix = run.steps[..row].iter().rposition(|step| {
            step.changes.iter().any(|it| it.change.part == Part::State && it.change.node.as_deref() == receiver)
        });
        if let Some(change_ix) = change_ix {
            rows.extend([change_ix + 1, row]);
        }
    }
    rows
}

/// A request or a reply that arrives, between nodes of two roles.
struct Contact {
    row: usize,
    client: usize,
    server: usize,
    is_reply: bool,
}

impl Contact {
    fn of(arrow: &Arrow, run: &RunView, traits: &[StepTraits]) -> Option<Self> {
        let row = arrow.ends.filter(|_| matches!(arrow.kind, "deliver" | "duplicate" | "request"))?;
        let is_reply = traits.get(row - 1)?.is_reply;
        let [client, server] = if is_reply { [arrow.to, arrow.from] } else { [arrow.from, arrow.to] };

        let are_peers = run.node(0, client)["role"] == run.node(0, server)["role"];
        (!are_peers).then_some(Self { row, client, server, is_reply })
    }
}

/// If a row is a contact with a server: the last request of another client to that server before it.
fn rival_request(contacts: &[Contact], row: usize) -> Option<usize> {
    let own = contacts.iter().find(|it| it.row == row)?;
    let rivals = contacts.iter().filter(|it| it.server == own.server && it.client != own.client && !it.is_reply);
    rivals.map(|it| it.row).filter(|earlier| *earlier < row).max()
}

/// For each server that has key contacts with several clients: the last requests of each up to that contact.
fn racing_requests(contacts: &[Contact], keys: &BTreeSet<usize>) -> Vec<usize> {
    // By server, and then by client.
    let mut last_rows: BTreeMap<usize, BTreeMap<usize, usize>> = BTreeMap::new();
    for contact in contacts.iter().filter(|contact| keys.contains(&contact.row)) {
        last_rows.entry(contact.server).or_default().insert(contact.client, contact.row);
    }

    let mut rows = Vec::new();
    for (server, clients) in last_rows.into_iter().filter(|(_, clients)| clients.len() > 1) {
        for (client, last_row) in clients {
            let requests = contacts.iter().filter(|it| it.server == server && it.client == client && !it.is_reply);
            rows.extend(requests.map(|it| it.row).filter(|row| *row <= last_row).rev().take(REQUESTS_MAX));
        }
    }
    rows
}
