//! Does a restarted client continue the session that it had before its crash?
//!
//! A real client of ZooKeeper gets a new session. A protocol in Rust names its sessions itself, and if it uses only the
//! id of the sender, the restarted client finds its old ephemeral nodes. The cause of a violation points that out.

use quorate_search::engine::Path;
use quorate_system::system::{Action, Labeller};
use rustc_hash::FxHashSet;

use crate::trace::Step;

/// The index of the first step in which a store serves a restarted client in its default session, and that client.
pub(super) fn kept_session(steps: &[Step], path: &Path, labeller: &dyn Labeller) -> Option<(usize, String)> {
    let mut restarted = FxHashSet::default();
    // A request from before the crash may arrive late, and rightly belongs to the old session.
    let mut sent_since = FxHashSet::default();

    for (step_ix, step) in steps.iter().enumerate() {
        match &step.action {
            Action::Restart { node } => _ = restarted.insert(node),
            Action::Deliver { from, to, message }
                if sent_since.contains(&(from, to, message))
                    && labeller.has_only_default_session(to, from, &path.states[step_ix + 1]) =>
            {
                return Some((step_ix, from.clone()));
            }
            _ => {}
        }
        let of_restarted = step.sent.iter().filter(|sent| restarted.contains(&sent.from));
        sent_since.extend(of_restarted.map(|sent| (&sent.from, &sent.to, &sent.message)));
    }
    None
}
