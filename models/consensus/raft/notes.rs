//! Notes on the steps of a counterexample.

use super::log::Log;
use super::state::{Role, ServerState};

/// The state of a server that does not start empty.
pub(super) fn start(me: &ServerState) -> Option<String> {
    let (term, log) = (me.durable.term, &me.durable.log);
    let role = if matches!(me.role, Role::Leader { .. }) { "leader" } else { "follower" };
    let role = if matches!(me.role, Role::Candidate { .. }) { "candidate" } else { role };
    let terms: Vec<_> = (1..=log.len()).filter_map(|index| Some(log.get(index)?.term)).collect();
    let parts = [
        Some(format!("{role} in term {term}")),
        me.durable.voted_for.map(|server| format!("voted for {server:?}")),
        (!log.is_empty()).then(|| format!("log of terms {terms:?}")),
        (me.commit > 0).then(|| format!("commit {}", me.commit)),
        me.config.or(log.latest_config()).map(|(_, config)| format!("members {config}")),
    ];
    (term > 0 || !log.is_empty()).then(|| parts.into_iter().flatten().collect::<Vec<_>>().join(", "))
}

/// Elections, changes of the log and commits. For other steps the default is as good.
pub(super) fn step(before: &ServerState, after: &ServerState) -> Option<String> {
    let (old, new, term) = (&before.durable.log, &after.durable.log, after.durable.term);
    let kept = (0..=old.len().min(new.len())).rfind(|index| old.prefix(*index) == new.prefix(*index))?;
    let leads = |me: &ServerState| matches!(me.role, Role::Leader { .. });
    let parts = [
        (!leads(before) && leads(after)).then(|| format!("becomes leader of term {term}")),
        (leads(before) && !leads(after)).then(|| "steps down".to_owned()),
        (matches!(after.role, Role::Candidate { .. }) && before.durable.term < term)
            .then(|| format!("campaigns in term {term}")),
        entries_after(old, kept).map(|entries| format!("erases {entries}")),
        entries_after(new, kept).map(|entries| format!("appends {entries}")),
        (before.commit < after.commit).then(|| format!("commits up to {}", after.commit)),
    ];
    parts.into_iter().flatten().reduce(|all, part| format!("{all}, {part}"))
}

fn entries_after(log: &Log, index: usize) -> Option<String> {
    match log.len() - index {
        0 => None,
        1 => Some(format!("entry {}", log.len())),
        _ => Some(format!("entries {}-{}", index + 1, log.len())),
    }
}
