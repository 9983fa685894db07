//! Which properties could notice the steps that a system of this [breadth](crate::model::Breadth) lacks?
//!
//! Take a coordinator that saves its decision, and then sends it to two participants. A crash can keep either message
//! back. On an unordered network that gives no node a new state, because the message could as well be delayed forever. So
//! "all decisions agree" cannot notice it. "Every participant decides" can, because a delayed message must arrive in the end.
//!
//! | withheld | matters to |
//! |---|---|
//! | a crash before a late save | all properties |
//! | a crash before or after a late fact | those that read the history, and those that notice a lost message |
//! | a message that a crash loses or keeps back | deadlocks, liveness, and what reads the messages. All properties, if a delayed message holds up something else |
//! | late requests and lost answers; the order between nodes without a connection | all properties |
//! | the rarer races of a store, once a request could have noticed one | all properties |
//!
//! What matters to an assumption matters to all properties.

use quorate_system::system::caveats::{Caveat, Kind};
use quorate_system::system::{PropertySet, ShowsIn, Withheld};

use super::nodes::Pattern;
use super::rules::Points;
use super::steps::Steps;
use crate::behaviour::MessageReading;
use crate::model::{Breadth, Environment, InFlightAtCrash, Matters, NetworkKind, WithinSteps};

/// The premise of a protocol that [assumes reliable links](crate::model::Protocol::assumes_reliable_links).
pub const RELIABLE_LINKS: &str = "no crash loses a message";
const ONE_SESSION: &str = "a request of a session is served before its client's next connection, or never";

/// What the calls so far could have done differently with more steps.
pub(super) fn withheld(steps: &Steps) -> Withheld {
    let mut withheld = Withheld::default();
    if steps.rules().has_all_steps() {
        return withheld;
    }
    withheld.late_effects = noticing_late_effects(steps);

    let is_reordered = steps.rules().environment().orders_only_connections && steps.graphs().has_seen(Pattern::Send);
    let lacks_losses = lacks_losses(steps);
    if is_reordered || lacks_late_requests(steps) || lacks_losses && notices_delays(steps) {
        withheld.all = PropertySet::ALL;
    } else if lacks_losses {
        withheld.all = of_progress(steps).union(steps.judge().reading_messages(MessageReading::Reads));
        withheld.all_if_reading = steps.judge().reading_messages(MessageReading::NotYet);

        // The conditions of a stateright model get the network, and nothing shows whether they read it.
        if steps.graphs().behaviour().outline().has_stateright_conditions {
            withheld.all = PropertySet::ALL;
        }
    }

    let behaviour = steps.graphs().behaviour();
    if behaviour.outline().has_wider_stores && steps.rules().environment().interpretation.breadth == Breadth::First {
        // The requests that other processes have served are unknown here.
        withheld.all_if_reading = PropertySet::ALL;
        if behaviour.withholds_races() {
            withheld.late_effects = PropertySet::ALL;
        }
    }
    withheld
}

/// The environment with all steps, if that may have more than this one.
pub(super) fn widest_environment(steps: &Steps) -> Option<Environment> {
    let rules = steps.rules();
    let mut environment = rules.environment().clone();
    environment.interpretation.breadth = Breadth::All;

    let is_wider = rules.crashes() != rules.real_crashes()
        || environment.orders_only_connections
        || lacks_late_requests(steps)
        || steps.graphs().behaviour().outline().has_wider_stores;
    (is_wider && !rules.has_all_steps()).then_some(environment)
}

/// What the model's own statements leave out at every breadth.
pub(super) fn premises(steps: &Steps) -> impl Iterator<Item = Caveat> {
    let crashes = &steps.rules().environment().crashes;
    let is_left_to_model =
        crashes.in_flight == InFlightAtCrash::Unstated || crashes.within_steps == WithinSteps::Unstated;
    let has_reliable_links = steps.graphs().behaviour().outline().premises.has_reliable_links;

    let premises = [
        (crashes.total.allows_any() && is_left_to_model && has_reliable_links, RELIABLE_LINKS),
        (steps.words().has_session_request(), ONE_SESSION),
    ];
    premises.into_iter().filter(|(is_made, _)| *is_made).map(|(_, premise)| Caveat::new(Kind::Assumes, premise))
}

/// What the stores in the protocol's own roles leave out of this check.
pub(super) fn kindnesses(steps: &Steps) -> impl Iterator<Item = Caveat> {
    let behaviour = steps.graphs().behaviour();
    let matters_here = move |matters: &Matters| match matters {
        Matters::Always => true,
        Matters::WithClock => steps.rules().environment().timing().is_some(),
        Matters::WithLostConnections => {
            (0..behaviour.outline().members.len()).any(|it| steps.rules().may_close([it; 2]))
        }
    };
    behaviour.kindnesses().into_iter().filter(move |(matters, _)| matters_here(matters)).map(|(_, caveat)| caveat)
}

fn noticing_late_effects(steps: &Steps) -> PropertySet {
    let (own, real) = (steps.rules().crashes(), steps.rules().real_crashes());

    if own.points == Points::None && real.points != Points::None && steps.graphs().has_seen(Pattern::LateSave) {
        PropertySet::ALL
    } else if real.separates_facts && !own.separates_facts && steps.graphs().has_seen(Pattern::LateFact) {
        // The crash takes the message that began the step with it.
        let seeing_facts = steps.judge().conditions().seeing_facts();
        if notices_delays(steps) { PropertySet::ALL } else { seeing_facts.union(of_progress(steps)) }
    } else {
        PropertySet::EMPTY
    }
}

/// The deadlocks and the liveness properties.
fn of_progress(steps: &Steps) -> PropertySet {
    let cards = steps.judge().conditions().cards();
    PropertySet::of(cards.len(), |ix| matches!(cards[ix].kind.shows_in(), ShowsIn::Deadlock | ShowsIn::Graph))
}

/// Whether a real crash could lose a message, or keep it back, where none of this system does.
fn lacks_losses(steps: &Steps) -> bool {
    let (own, real) = (steps.rules().crashes(), steps.rules().real_crashes());
    let has_seen = |pattern| steps.graphs().has_seen(pattern);

    real.loses_unheard && has_seen(Pattern::SendToCrashing)
        || real.loses_first_sends && has_seen(Pattern::FirstSend)
        || real.points == Points::Messages && own.points != Points::Messages && has_seen(Pattern::SendFromCrashing)
}

/// Whether a message that is delayed forever holds up others, the clock, or a timeout that a lost one would make free.
fn notices_delays(steps: &Steps) -> bool {
    let environment = steps.rules().environment();
    environment.network == NetworkKind::Fifo || environment.bounds_delays() || steps.rules().has_timeouts()
}

/// Whether a fault can close a connection whose requests and answers have only the fates of the first system.
fn lacks_late_requests(steps: &Steps) -> bool {
    let mut connections = steps.graphs().behaviour().outline().plain_connections();
    connections.any(|&(one, other)| steps.rules().may_close([one, other]))
}
