//! What may a crash do in this system, and what may it really do?
//!
//! A check and its protocol say what a crash may do. The [`Breadth`] of a system says how much of that is among its steps.
//! If neither says anything:
//!
//! | breadth | a crash comes within a step | messages to a node that is down |
//! |---|---|---|
//! | `First` | never | wait |
//! | `LateEffects` | before a save or a fact that follows another effect | wait |
//! | `All` | between any two effects | wait, or are lost |

use crate::behaviour::Outline;
use crate::model::{Breadth, Crashes, InFlightAtCrash, WithinSteps};

/// Before which saves and messages of a handler a crash may come. Each has the crashes of those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Points {
    None,
    /// Before a save that follows another effect.
    LateSaves,
    Saves,
    /// Also before each message.
    Messages,
}

/// What a crash may do in a system of one breadth.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct CrashRules {
    pub(crate) points: Points,
    /// Whether a fact is an effect of its own. Otherwise a handler has recorded all facts before its next save.
    pub(crate) separates_facts: bool,
    /// Whether a node may crash before it has sent the messages of its first start.
    pub(crate) loses_first_sends: bool,
    /// Whether no crash comes between a step's last save and the sends after it, even if a fact is between them.
    pub(crate) keeps_last_sends: bool,
    /// Whether each message to a node that is down may be lost.
    pub(crate) loses_unheard: bool,
}

impl CrashRules {
    pub(crate) const ATOMIC: Self = Self {
        points: Points::None,
        separates_facts: false,
        loses_first_sends: false,
        keeps_last_sends: false,
        loses_unheard: false,
    };

    pub(super) fn new(outline: &Outline, crashes: &Crashes, breadth: Breadth) -> Self {
        if !crashes.total.allows_any() {
            return Self::ATOMIC;
        }

        let is_first = breadth == Breadth::First;
        let has_all = breadth == Breadth::All;
        let points = match crashes.within_steps {
            WithinSteps::Never => Points::None,
            WithinSteps::Unstated | WithinSteps::LateSaves if is_first => Points::None,
            WithinSteps::Unstated if has_all && !outline.premises.has_reliable_links => Points::Messages,
            WithinSteps::Unstated | WithinSteps::LateSaves => Points::LateSaves,
            WithinSteps::Saves => Points::Saves,
            WithinSteps::Messages => Points::Messages,
        };
        let may_lose = match crashes.in_flight {
            InFlightAtCrash::Unstated => !outline.premises.has_reliable_links,
            InFlightAtCrash::Either => true,
            InFlightAtCrash::Kept | InFlightAtCrash::Lost => false,
        };

        Self {
            points,
            separates_facts: !is_first && matches!(crashes.within_steps, WithinSteps::Unstated | WithinSteps::Messages),
            loses_first_sends: has_all && points == Points::Messages,
            keeps_last_sends: outline.premises.has_reliable_links && crashes.within_steps == WithinSteps::Unstated,
            // Only a condition can tell what becomes of the messages to a node that stays down.
            loses_unheard: has_all && may_lose && (crashes.restart || outline.may_read_messages),
        }
    }
}
