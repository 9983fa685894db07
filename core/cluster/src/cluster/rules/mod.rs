//! The environment, decoded once: what faults may hit, the layout of a state, and the rules of inboxes and clocks.
//!
//! Nothing here changes during a search, and nothing runs protocol code.
//!
//! Take a server and two clients, with two lost messages and one crash of the server. [`Rules`] then has:
//!
//! | file | question | answer |
//! |---|---|---|
//! | `targets` | which nodes may a fault hit? | `crashing` is `[true, false, false]` |
//! | `faults` | where does a state keep its budgets? | after three nodes and the history: 2 losses in word 4, and 1 crash in word 5 |
//! | `crashes` | what may a crash do? | in the first system of a check, it comes between steps and loses no message |
//! | `inbox` | which messages can arrive next? | on an unordered network, each distinct one |
//! | `split`, `links` | which partitions are there? | none |
//! | `clock` | when can a timer fire? | without timed mode, at any moment |
//! | `group` | which nodes can change names? | with symmetry, the two clients |
//! | `edition` | which rules of an earlier version apply? | none, unless a stored file needs them |

mod clock;
mod crashes;
mod edition;
mod faults;
mod group;
mod inbox;
mod links;
mod split;
mod targets;

use hashbrown::HashSet;
use quorate_system::system::{Pruning, Word};
use rustc_hash::FxBuildHasher;

pub(crate) use self::clock::{Passing, Span, at_gain, at_loss, at_tick, shown};
pub(crate) use self::crashes::{CrashRules, Points};
pub(crate) use self::edition::{EditionRules, may_differ_from_next_edition};
pub(crate) use self::faults::{Cost, Layout, Within};
pub(crate) use self::group::{Group, IDENTITY, NODES_MAX, WORDS_MAX};
pub(crate) use self::inbox::{
    Channel, Flights, Inbox, InboxRules, Order, as_late, copy_count, is_late, is_late_in_order, left_of, message_of,
    most_copies, renumbered, with_message,
};
use self::split::Splits;
pub(crate) use self::split::WHOLE;
use self::targets::Targets;
use crate::behaviour::{Mark, Outline};
use crate::error::BuildError;
use crate::model::{Breadth, Choosing, Environment, LookAhead, NetworkKind, NoOpDelivery, Reductions, Topology};

/// By node: messages by their numbers in the behaviour.
pub(crate) type Messages = Vec<HashSet<u32, FxBuildHasher>>;

/// Which states a cluster merges. By default it merges none.
#[derive(Default)]
pub(crate) struct Merged {
    /// The groups of nodes that it treats as interchangeable.
    pub(crate) groups: Option<Vec<Vec<usize>>>,
    /// Whether it removes stale messages.
    pub(crate) drops_stale: bool,
    /// How its steps prune the calls that no node awaits, if they do.
    pub(crate) pruning: Option<Pruning>,
}

impl Merged {
    /// What these reductions merge, by the declarations of a protocol.
    ///
    /// # Errors
    /// If it lacks one of those.
    pub(crate) fn as_declared(outline: &Outline, reductions: Reductions) -> Result<Self, BuildError> {
        if reductions.stale_messages {
            check_supported(outline.reductions.stale_messages, "stale-messages")?;
        }

        let groups = if reductions.symmetry {
            check_supported(outline.reductions.symmetry, "symmetry")?;
            Some(
                outline
                    .groups
                    .clone()
                    .ok_or(BuildError::Unsupported("this instance declares no members interchangeable"))?,
            )
        } else {
            None
        };
        Ok(Self { groups, drops_stale: reductions.stale_messages, pruning: None })
    }
}

/// The rules of one cluster.
pub(crate) struct Rules {
    environment: Environment,
    edition: EditionRules,
    crashes: CrashRules,
    real_crashes: CrashRules,
    inbox: InboxRules,
    targets: Targets,
    splits: Splits,
    layout: Layout,
    group: Option<Group>,
    has_connections: bool,
    has_pools: bool,
    has_timeouts: bool,
    has_excess: bool,
    has_slots: bool,
    has_urgent_options: bool,
    drops_stale: bool,
    pruning: Option<Pruning>,
    tracked: Option<Messages>,
}

impl Rules {
    /// Decodes an environment for the protocol of `outline`. Settings that the searches could not honour are refused
    /// here, so the layers above need not test for them.
    ///
    /// # Errors
    /// If a fault targets an unknown role, faults conflict, or a reduction does not apply.
    pub(crate) fn new(
        outline: &Outline,
        environment: &Environment,
        merged: Merged,
        tracked: Option<Messages>,
    ) -> Result<Self, BuildError> {
        let edition = EditionRules::of(environment.interpretation.edition);
        let targets = Targets::new(outline, environment, edition)?;
        let layout = Layout::new(outline, environment, &targets, merged.pruning.is_some());
        let has_connections = !outline.connections.is_empty();
        let has_timeouts = targets.awaiting.contains(&true);
        check_needs(outline, environment, has_timeouts)?;

        if merged.drops_stale {
            check_stale(environment, has_connections, has_timeouts)?;
        }
        let group = merged.groups.map(|groups| Group::of_members(outline, groups, layout.word_count())).transpose()?;

        let inbox = InboxRules::new(environment, tracked.is_some(), has_connections)?;
        let splits = if !environment.partitions.cut.is_empty() && environment.partitions.total.allows_any() {
            Splits::only(links::named(&environment.partitions.cut, &outline.members, group.as_ref())?)
        } else {
            Splits::shaped(&targets.cut_off, &environment.partitions)?
        };

        Ok(Self {
            environment: environment.clone(),
            edition,
            crashes: CrashRules::new(outline, &environment.crashes, environment.interpretation.breadth),
            real_crashes: CrashRules::new(outline, &environment.crashes, Breadth::All),
            inbox,
            targets,
            splits,
            layout,
            group,
            has_connections,
            has_pools: !outline.pools.is_empty(),
            has_timeouts,
            has_excess: outline.marks.contains(&Mark::Excess),
            has_slots: outline.marks.contains(&Mark::Slot),
            has_urgent_options: outline.marks.contains(&Mark::Urgent),
            drops_stale: merged.drops_stale,
            pruning: merged.pruning,
            tracked,
        })
    }

    pub(crate) fn environment(&self) -> &Environment {
        &self.environment
    }

    /// The rules that depend on the edition.
    pub(crate) fn edition(&self) -> EditionRules {
        self.edition
    }

    pub(crate) fn inbox(&self) -> &InboxRules {
        &self.inbox
    }

    pub(crate) fn targets(&self) -> &Targets {
        &self.targets
    }

    pub(crate) fn splits(&self) -> &Splits {
        &self.splits
    }

    pub(crate) fn layout(&self) -> &Layout {
        &self.layout
    }

    /// The nodes have the first words of a state, so their number is the position of the history.
    pub(crate) fn node_count(&self) -> usize {
        self.layout.history()
    }

    /// Whether the [assumption about resends](crate::model::Protocol::RETRY_BOUND) sees no message in flight. It then
    /// excludes every loss while a node waits with no resend left, even if another message could end the wait.
    ///
    /// A duplicating network needs that, because a message in flight there may be the copy of one that has arrived.
    pub(crate) fn ignores_pending_resends(&self) -> bool {
        self.environment.interpretation.no_late_losses || self.inbox.keeps_delivered
    }

    /// How far a search looks for the answer that a timer waits for.
    pub(crate) fn look_ahead(&self) -> LookAhead {
        self.environment.interpretation.look_ahead
    }

    /// The links that are cut in a state.
    pub(crate) fn topology(&self, state: &[Word]) -> Topology {
        let split = self.layout.split_of(state);
        if split == WHOLE {
            return Topology::default();
        }
        let cut = links::pairs(self.node_count()).filter(|(from, to)| !self.splits.connects(split, *from, *to));
        Topology::without(cut.map(|(from, to)| (from.into(), to.into())))
    }

    /// What these rules merge.
    pub(crate) fn merged(&self) -> Merged {
        let groups = self.group.as_ref().map(|group| group.groups.clone());
        Merged { groups, drops_stale: self.drops_stale, pruning: self.pruning.clone() }
    }

    /// The permutations of members, under the symmetry reduction.
    pub(crate) fn group(&self) -> Option<&Group> {
        self.group.as_ref()
    }

    /// Whether stale messages are left out of inboxes.
    pub(crate) fn drops_stale(&self) -> bool {
        self.drops_stale
    }

    /// How steps prune abandoned calls, if they do.
    pub(crate) fn pruning(&self) -> Option<&Pruning> {
        self.pruning.as_ref()
    }

    /// In the [second search](super::missed): the messages that follow the rules of `no_op = "consume"`.
    pub(crate) fn tracked(&self) -> Option<&Messages> {
        self.tracked.as_ref()
    }

    /// Whether some messages keep their order on a channel.
    pub(crate) fn has_channels(&self) -> bool {
        self.inbox.has_channels
    }

    /// Whether all messages keep their order on their channels.
    pub(crate) fn is_all_in_order(&self) -> bool {
        self.environment.network == NetworkKind::Fifo && !self.has_pools && !self.orders_only_connections()
    }

    /// Whether the messages between nodes without a connection keep no order, although the network is FIFO.
    pub(crate) fn orders_only_connections(&self) -> bool {
        self.environment.orders_only_connections && self.has_all_steps()
    }

    /// Whether the system withholds no step.
    pub(crate) fn has_all_steps(&self) -> bool {
        self.environment.interpretation.breadth == Breadth::All
    }

    /// Whether a fault may close the connection between two nodes.
    pub(crate) fn may_close(&self, ends: [usize; 2]) -> bool {
        let is_hit = |node: &usize| self.targets.crashing[*node] || self.targets.lossy[*node];
        self.environment.partitions.total.allows_any() || ends.iter().any(is_hit)
    }

    pub(crate) fn has_connections(&self) -> bool {
        self.has_connections
    }

    /// Whether a timer may wait for an answer. What it costs then depends on the other nodes.
    pub(crate) fn has_timeouts(&self) -> bool {
        self.has_timeouts
    }

    /// Whether a search may give abandoned calls another tag. The environment must be one for which
    /// [`TaggedCalls`](crate::behaviour::TaggedCalls) makes its promises, with finitely many losses and crashes. An answer
    /// must also be able to arrive at once. Otherwise that search would pass a bound that cuts every real run.
    pub(crate) fn may_rename_calls(&self) -> bool {
        let environment = self.environment();

        environment.network == NetworkKind::Unordered
            && !environment.duplicates.total.allows_any()
            && !environment.corruptions.total.allows_any()
            && environment.loss.total.bound().is_some()
            && environment.crashes.total.bound().is_some()
            && environment.timing().is_none_or(|timing| timing.delay.at_least == 0)
    }

    /// Whether messages may be [beyond a bound](Mark::Excess).
    pub(crate) fn has_excess(&self) -> bool {
        self.has_excess
    }

    /// Whether messages can [replace](Mark::Slot) earlier ones.
    pub(crate) fn has_slots(&self) -> bool {
        self.has_slots
    }

    /// What a crash does in this system.
    pub(crate) fn crashes(&self) -> CrashRules {
        self.crashes
    }

    /// What a crash does in the system that has all steps.
    pub(crate) fn real_crashes(&self) -> CrashRules {
        self.real_crashes
    }

    /// Whether the node may crash within a step.
    pub(crate) fn may_interrupt(&self, node: usize) -> bool {
        self.crashes.points != Points::None && self.targets.crashing[node]
    }

    /// The ticks after which a paused node must resume. `None` if a pause can last forever.
    pub(crate) fn longest_pause(&self) -> Option<u32> {
        let pauses = &self.environment.pauses;
        pauses.longest.filter(|_| pauses.resume && self.environment.timing().is_some())
    }

    /// Whether a step can make another one necessary before time passes: messages that take no time, and choices that
    /// are made at once.
    pub(crate) fn has_urgent_steps(&self) -> bool {
        let Some(timing) = self.environment.timing() else { return false };
        self.has_urgent_options || timing.delay.at_most == Some(0) || timing.choices == Choosing::AtOnce
    }

    /// Whether some steps belong to no node: partitions, or ticks.
    pub(crate) fn has_global_steps(&self) -> bool {
        self.layout.split.is_some() || self.environment.timing().is_some()
    }
}

/// Refuses an environment that lacks something which the protocol's declarations need.
fn check_needs(outline: &Outline, environment: &Environment, has_timeouts: bool) -> Result<(), BuildError> {
    // A connection delivers each message at most once.
    if !outline.connections.is_empty() && environment.network == NetworkKind::Duplicating {
        return Err(BuildError::Unsupported(
            "this protocol has connections, which need the network `fifo` or `unordered`",
        ));
    }

    // A message with a slot replaces earlier ones. The reductions that keep the messages themselves know no slots, and
    // decline both timeouts and ticks.
    if outline.marks.contains(&Mark::Slot) && !has_timeouts && environment.timing().is_none() {
        return Err(BuildError::Unsupported("the mark `slot` needs timed mode, or a budget of timeouts"));
    }

    // The code converts ticks to times itself, so with another tick its clock and its timers would disagree.
    if let Some(ms) = outline.clock_tick_ms
        && environment.timing().is_none_or(|timing| timing.tick_ms != ms)
    {
        return Err(BuildError::NeedsTick { tick_ms: ms });
    }
    Ok(())
}

fn check_supported(is_declared: bool, reduction: &'static str) -> Result<(), BuildError> {
    if is_declared { Ok(()) } else { Err(BuildError::UndeclaredReduction { reduction }) }
}

/// A *stale* message is one that its receiver will ignore forever. Leaving it out is sound only if its sole effect is
/// to distinguish states, so this refuses each setting in which it has another.
fn check_stale(environment: &Environment, has_connections: bool, has_timeouts: bool) -> Result<(), BuildError> {
    let obstacle = if environment.network == NetworkKind::Fifo {
        "on a FIFO network a stale message blocks later ones"
    } else if has_connections {
        "a stale message blocks the notice of its connection"
    } else if has_timeouts {
        "the loss of a stale message lets a timer fire that waits for an answer"
    } else if environment.no_op == NoOpDelivery::Consume {
        "with `no_op = \"consume\"` delivering a stale message is a step"
    } else if environment.timing().is_some() {
        "in timed mode an overdue stale message blocks the clock"
    } else if environment.corruptions.total.allows_any() {
        "corruption can give a stale message another payload"
    } else {
        return Ok(());
    };
    Err(BuildError::StaleMessages { obstacle: obstacle.to_owned() })
}
