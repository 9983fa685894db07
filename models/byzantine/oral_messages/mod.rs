//! The Byzantine generals: lieutenants obey one order of a commander, although some generals are traitors.
//!
//! **Source.** Leslie Lamport, Robert Shostak and Marshall Pease, [*The Byzantine Generals Problem*] (TOPLAS 4(3),
//! 1982): section 3, algorithm OM(m), for oral messages; section 4, algorithm SM(m), for signed ones, with m = 1.
//!
//! **Modelled.** Each message by itself, with the path on which an order has arrived: the commander, then the generals
//! that have relayed it. The absence of a message can be detected (A3): no message is one of the things that a general
//! can hear. A silent traitor thus counts as one that says to retreat, which is the default order.
//!
//! **How rounds are kept.** A general handles messages in the order of their paths, shorter ones first, one at a time.
//! The rounds are synchronous, so that it knows which path is next. The order within a round, and between generals,
//! makes no difference: what a general relays on a path depends on nothing else that it has heard.
//!
//! **Why every message arrives (A1).** A general repeats what it has sent. A copy that comes before its turn is
//! ignored, and so is one that gets lost; a later copy replaces it.
//!
//! **How traitors lie.** They act together. Where the next path ends with a traitor, the general has a
//! non-deterministic choice of what it hears. With signed messages a traitor can also present an order that the
//! commander has not signed, which the general detects; a commander that is a traitor shares its key with the others.
//!
//! # Not modelled
//!
//! - More than two orders, and a loyal commander that orders retreat. Attack is the harder case, since ties and silence
//!   count as retreat.
//! - The gaps between the sends of one relay. A loyal general completes them within the round (A1).
//! - The limit of one order from the commander in step 2(A) of SM(m). Here a lieutenant accepts and relays both if a
//!   traitor signs both, which only adds runs.
//! - Signed messages that are relayed more than once, where a traitor may hold back what it has heard. They need m > 1;
//!   [`dolev_strong`](super::dolev_strong) checks such chains.
//! - Missing communication paths (section 5). They need other algorithms; here all generals are connected.
//! - Crashes. The paper counts a general that fails as a traitor, here one that says nothing. A loyal general that
//!   crashes and restarts has all that it knew, and the others wait for it as long as the round takes.
//!
//! | file | what |
//! |---|---|
//! | `general` | a loyal general: what it hears, relays and decides |
//! | `properties` | the interactive consistency conditions |
//!
//! [*The Byzantine Generals Problem*]: https://lamport.azurewebsites.net/pubs/byz.pdf

mod general;
mod properties;

use std::collections::BTreeSet;
use std::fmt;

use quorate::model::{Deviations, Gather, NetworkKind, Property, Protocol, ProtocolInfo, Roster, WriteAhead};
use quorate::{Actor, Id, Out, deviations, params};
use serde::Serialize;

pub use general::{General, GeneralState};

params! {
    /// The numbers of generals and traitors.
    pub struct Sizes {
        /// Number of generals, the commander included: n.
        pub generals: usize = 4, in 2..=7;
        /// How often generals relay an order: m.
        pub rounds: usize = 1, in 0..=2;
        /// Number of traitors, a commander that lies included; the others are the last generals.
        pub traitors: usize = 1, in 0..=3;
        /// Whether the commander is one of them.
        pub commander_lies: bool = true;
        /// Whether messages are signed.
        pub signed: bool = false;
        /// Whether generals resend their messages. Only `decides` needs this, and it makes the liveness search much
        /// longer.
        pub resends: bool = true;
    }
}

deviations! {
    /// Mistakes of a loyal lieutenant.
    pub enum Deviation {
        /// It obeys the order that it received from the commander, without regard to the others.
        ObeyCommander = "obey-commander" breaks "ic1";
        /// It counts the orders that the others received, but not its own.
        OwnNotCounted = "own-not-counted" breaks "ic2";
        /// In a tie it obeys the order that it received itself, instead of the default.
        TieOwn = "tie-own" breaks "ic1";
        /// It waits for a missing order, instead of taking the default.
        NoDefault = "no-default" breaks "decides";
        /// It accepts an order that the commander has not signed.
        AcceptUnsigned = "accept-unsigned" breaks "ic2";
    }
}

/// An order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Order {
    /// What a loyal commander orders.
    Attack,
    /// The default if there is no order.
    Retreat,
}

impl fmt::Display for Order {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Attack => "attack",
            Self::Retreat => "retreat",
        })
    }
}

/// The orders in one message: one, none from a traitor that is silent, both from one that signs both.
pub type Orders = BTreeSet<Order>;

/// The route of an order: the commander, then the generals that relayed it.
pub type Path = Vec<Id>;

/// An order that is given or passed on.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct Msg {
    /// Its route. The last general is the sender.
    pub path: Path,
    /// The orders.
    pub orders: Orders,
}

/// The commands that a role can issue. A choice is what a traitor says. A loyal general saves its whole state: one
/// that loses state counts as a traitor.
pub type Commands = quorate::model::Commands<Msg, Resend, Orders, GeneralState>;

quorate::roles! {
    /// A general.
    #[derive(Clone, Debug)]
    pub enum Member {
        /// It follows the algorithm.
        Loyal(General),
        /// It lies. Its messages are modelled as choices of their receivers.
        Traitor,
    }

    /// A general's state.
    #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
    #[serde(untagged)]
    pub enum State {
        /// The state of a loyal general.
        Loyal(GeneralState),
        /// A traitor has no state.
        Traitor,
    }
}

impl State {
    /// The state of a loyal general.
    pub fn loyal(&self) -> Option<&GeneralState> {
        match self {
            Self::Loyal(me) => Some(me),
            Self::Traitor => None,
        }
    }
}

/// The timer for resending messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct Resend;

/// The algorithms OM(m) and SM(1) with these parameters and deviations.
#[derive(Clone, Debug)]
pub struct OralMessages {
    sizes: Sizes,
    deviations: Deviations<Deviation>,
}

/// The commander's id.
const COMMANDER: usize = 0;

impl OralMessages {
    fn is_traitor(&self, id: Id) -> bool {
        let Sizes { generals, traitors, commander_lies, .. } = self.sizes;
        let lieutenants = generals + usize::from(commander_lies) - traitors;
        if usize::from(id) == COMMANDER { commander_lies } else { usize::from(id) >= lieutenants }
    }

    fn member(&self, id: Id) -> Member {
        if self.is_traitor(id) {
            return Member::Traitor;
        }
        let generals = Id::vec_from(0..self.sizes.generals);
        let traitors = generals.iter().copied().filter(|general| self.is_traitor(*general)).gather();
        Member::Loyal(General { id, generals, traitors, sizes: self.sizes.clone(), deviations: self.deviations })
    }
}

impl Protocol for OralMessages {
    const CARD: ProtocolInfo = ProtocolInfo {
        name: "oral-messages",
        title: "Byzantine generals",
        source: "Lamport, Shostak and Pease, The Byzantine Generals Problem (TOPLAS 1982), sections 3 and 4, \
                 https://lamport.azurewebsites.net/pubs/byz.pdf",
        modelled: "OM(m) for m up to 2, and SM(1), message by message; traitors that collude and send each general any \
                   order, or none",
        left_out: "More than two orders. The order of messages within a round, and between generals: no relay depends \
                   on it. SM(m) for m > 1. Missing communication paths.",
    };

    type Params = Sizes;
    type Deviation = Deviation;
    type Actor = Member;
    type History = ();

    fn new(sizes: Sizes, deviations: Deviations<Deviation>) -> Result<Self, String> {
        if sizes.commander_lies && sizes.traitors == 0 {
            return Err("`commander_lies` needs `traitors` to be at least 1".to_owned());
        }
        if sizes.traitors - usize::from(sizes.commander_lies) + 1 >= sizes.generals {
            return Err(format!("{} traitors leave no loyal lieutenant among {}", sizes.traitors, sizes.generals));
        }
        if sizes.signed && sizes.rounds > 1 {
            return Err("`signed` needs `rounds` to be at most 1".to_owned());
        }
        Ok(Self { sizes, deviations })
    }

    fn roster(&self) -> Roster<Member> {
        let (lieutenants, traitors): (Vec<Id>, Vec<Id>) =
            (1..self.sizes.generals).map(Id::from).partition(|id| !self.is_traitor(*id));
        Roster::new()
            .role("commander", [self.member(Id::from(COMMANDER))])
            .role("lieutenant", lieutenants.into_iter().map(|id| self.member(id)))
            .role("traitor", traitors.into_iter().map(|id| self.member(id)))
    }

    /// A message may come before its turn, and again.
    fn network(&self) -> NetworkKind {
        NetworkKind::Duplicating
    }

    fn history(&self) {}

    fn properties() -> Vec<Property<Self>> {
        properties::all()
    }

    quorate::labels! {
        message {
            Msg { path, orders } => "{orders:?} by way of {path:?}",
        }
        timer {
            Resend => "resends",
        }
        choice {
            orders => "a traitor says {orders:?}",
        }
    }
}
