//! The features of a cluster, which decide the reductions that apply to it.
//!
//! The patterns here name every field, so a new setting does not compile until it has a feature, or a reason to have none.

use quorate_system::system::Feature;

use super::rules::Points;
use super::steps::Steps;
use crate::behaviour::Reads;
use crate::model::{
    Clocks, Crashes, Environment, InFlightAcrossSides, InFlightAtCrash, Interpretation, Losses, NetworkKind,
    Partitions, Pauses, Time, Timing,
};

/// Some reductions keep a set of nodes in one number.
const NODES_MAX: usize = u64::BITS as usize;

pub(super) fn of(steps: &Steps) -> Vec<Feature> {
    let rules = steps.rules();
    let outline = steps.graphs().behaviour().outline();
    let assumed = &outline.conditions[outline.conditions.len() - outline.assumptions.len()..];
    let Environment {
        network,
        loss,
        duplicates,
        corruptions,
        crashes,
        lost_saves,
        torn_saves,
        failed_saves,
        power_failures,
        pauses,
        partitions,
        time,
        // The rules combine it with the breadth.
        orders_only_connections: _,
        // Each reduction chooses its own rule for ignored messages.
        no_op: _,
        // The rules know whether any timer is subject to this budget.
        timeouts: _,
        // The outline has the conditions of these names.
        assume: _,
        tested_assumptions: _,
        interpretation,
    } = rules.environment();
    // The reductions take the targets of faults, restarts and delays from the steps of the nodes.
    let Crashes { total: crashes, at_once, in_flight, of_roles: _, restart, within_steps: _ } = crashes;
    let Pauses { total: pauses, longest, resume, of_roles: _ } = pauses;
    let Partitions {
        total: partitions,
        heal,
        in_flight: across_sides,
        // These only select among the partitions.
        sides: _,
        of_roles: _,
        one_way: _,
        links: _,
        cut: _,
        longest: _,
    } = partitions;
    let Interpretation {
        // Only the full search is started with another value than the default.
        look_ahead: _,
        late: _,
        no_late_losses: _,
        edition: _,
        // The rules combine it with what a crash may do.
        breadth: _,
        interrupted_starts,
        // Only a design sets it, and that is no cluster.
        no_nodes: _,
        // It only selects among the conditions of a property.
        subject: _,
    } = interpretation;
    let clocks = match time {
        Time::Asynchronous => None,
        Time::Timed(Timing { clocks, tick_ms: _, delay: _, choices: _ }) => Some(*clocks),
    };

    let has = |feature: &Feature| match feature {
        Feature::Timed => clocks.is_some(),
        Feature::ImperfectClocks => clocks.is_some_and(|clocks| clocks != Clocks::Perfect),
        Feature::Fifo => *network == NetworkKind::Fifo,
        Feature::Duplicating => *network == NetworkKind::Duplicating,
        Feature::Connections => rules.has_connections(),
        Feature::ClosingConnections => rules.has_connections() && may_close_connections(rules.environment()),
        Feature::AwaitedTimeouts => rules.has_timeouts(),
        Feature::MixedOrder => match network {
            NetworkKind::Fifo => !rules.is_all_in_order(),
            NetworkKind::Unordered | NetworkKind::Duplicating => !outline.ordered.is_empty(),
        },
        Feature::Loss => loss.total.allows_any(),
        Feature::Duplicates => duplicates.total.allows_any(),
        Feature::Corruptions => corruptions.total.allows_any(),
        Feature::Crashes => crashes.allows_any(),
        Feature::UnlimitedCrashes => crashes.bound().is_none(),
        Feature::CrashesAtOnce => at_once.bound().is_some(),
        Feature::LossAtCrash => *in_flight == InFlightAtCrash::Lost || rules.crashes().loses_unheard,
        Feature::CrashesWithinSteps => rules.crashes().points != Points::None || *interrupted_starts != 0,
        Feature::CrashNotices => outline.has_crash_notices && crashes.allows_any() && !restart,
        Feature::DiskFaults => {
            [lost_saves, torn_saves, failed_saves, power_failures].iter().any(|fault| fault.total.allows_any())
        }
        Feature::Pauses => pauses.allows_any(),
        Feature::LongestPause => pauses.allows_any() && *resume && longest.is_some() && clocks.is_some(),
        Feature::EndlessPauses => pauses.allows_any() && (!resume || pauses.bound().is_none()),
        Feature::Partitions => partitions.allows_any(),
        Feature::EndlessPartitions => partitions.allows_any() && (!heal || partitions.bound().is_none()),
        Feature::NoticedPartitions => {
            let is_watched = clocks.is_some() || rules.has_connections() || rules.has_timeouts();
            partitions.allows_any() && (is_watched || *across_sides != InFlightAcrossSides::Kept)
        }
        Feature::Assumptions => !assumed.is_empty(),
        Feature::TimedNodeAssumptions => {
            clocks.is_some() && assumed.iter().any(|condition| condition.reads.has_nodes())
        }
        Feature::UndeclaredReads => outline.has_stateright_conditions,
        // The only assumption of such a model is its boundary.
        Feature::WorldAssumptions if outline.has_stateright_conditions => false,
        Feature::WorldAssumptions => {
            // The assumption about resends depends on which step loses a message.
            let restricts_losses =
                steps.judge().conditions().assume_enough_resends() && rules.environment().can_lose_messages();
            restricts_losses || assumed.iter().any(|condition| condition.reads == Reads::World)
        }
        Feature::RealNodes => steps.graphs().has_real_nodes(),
        Feature::ManyNodes => rules.node_count() > NODES_MAX,
        Feature::NoActors => rules.node_count() == 0,
    };
    Feature::ALL.iter().copied().filter(has).collect()
}

/// Without any fault, a connection is an ordinary channel.
fn may_close_connections(environment: &Environment) -> bool {
    let Environment { network, orders_only_connections, no_op, .. } = *environment;
    let calm = Environment { network, orders_only_connections, no_op, ..Environment::default() };
    Environment { timeouts: Losses::default(), ..environment.clone() } != calm
}
