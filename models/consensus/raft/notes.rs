//! Notes on the steps of a counterexample.

use super::Raft;
use super::config::{Config, Members};
use super::log::Log;
use super::state::{Server, Status};

/// The state of a server that does not start empty.
pub(super) fn start(raft: &Raft, me: &Server) -> Option<String> {
    let term = me.durable.term;
    let log = &me.durable.log;
    let role = if matches!(me.role, Status::Leader { .. }) { "leader" } else { "follower" };
    let role = if matches!(me.role, Status::Candidate { .. }) { "candidate" } else { role };
    let everyone = Config::Simple(Members::first(raft.params.servers));
    let terms: Vec<_> = (1..=log.len()).filter_map(|index| Some(log.get(index)?.term)).collect();
    let parts = [
        Some(format!("{role} in term {term}")),
        me.durable.voted_for.map(|candidate| format!("voted for {candidate:?}")),
        (!log.is_empty()).then(|| format!("log of terms {terms:?}")),
        (me.commit > 0).then(|| format!("commit {}", me.commit)),
        Some(me.config(raft))
            .filter(|config| *config != everyone || log.latest_config().is_some())
            .map(|config| format!("members {config}")),
    ];
    (term > 0 || !log.is_empty()).then(|| parts.into_iter().flatten().collect::<Vec<_>>().join(", "))
}

/// Elections, changes of the log and commits. For other steps the default is as good.
pub(super) fn step(raft: &Raft, before: &Server, after: &Server) -> Option<String> {
    let old = &before.durable.log;
    let new = &after.durable.log;
    let term = after.durable.term;
    let kept = (0..=old.len().min(new.len())).rfind(|index| old.prefix(*index) == new.prefix(*index))?;
    let leads = |me: &Server| matches!(me.role, Status::Leader { .. });
    let parts = [
        (!leads(before) && leads(after)).then(|| format!("becomes leader of term {term}")),
        (leads(before) && !leads(after)).then(|| "steps down".to_owned()),
        (matches!(after.role, Status::Candidate { .. }) && before.durable.term < term)
            .then(|| format!("campaigns in term {term}")),
        entries_after(old, kept).map(|entries| format!("erases {entries}")),
        entries_after(new, kept).map(|entries| format!("appends {entries}")),
        (before.config(raft) != after.config(raft)).then(|| format!("members {}", after.config(raft))),
        (before.commit < after.commit).then(|| format!("commits up to {}", after.commit)),
    ];
    parts.into_iter().flatten().reduce(|all, part| format!("{all}, {part}"))
}

fn entries_after(log: &Log, index: usize) -> Option<String> {
    match log.len() - index {
        0 => None,
        1 => Some(format!("entry {} of term {}", log.len(), log.end().term)),
        _ => Some(format!("entries {}-{}", index + 1, log.len())),
    }
}
