//! Anti-entropy: every site repeatedly exchanges its data with every other site.
//!
//! # Source
//!
//! A. Demers et al., [*Epidemic Algorithms for Replicated Database Maintenance*](https://doi.org/10.1145/41840.41841)
//! (PODC 1987), sections 1.3 and 2.
//!
//! # Modelled
//!
//! Sites that write an item each and may delete it; exchanges by push, pull and both, message by message, with
//! duplicates and in any order ([`exchange`](super::exchange)); death certificates.
//!
//! Tutorials often claim that gossip tolerates any number of failed nodes. The real guarantee is weaker: an update
//! reaches all live sites if a site that has it stays up (assumption `informed-survives`). If the only informed site
//! crashes, `reliable` is violated one step later, in any topology.
//!
//! # Not modelled
//!
//! Timestamps of the items: each is written once and deleted once, by its own site. How sites pick partners: a fair
//! timer for each pair stands for any choice that never excludes a pair. Checksums and recent-update lists: they save
//! traffic and change no outcome. Expiry of death certificates: they are kept forever.

mod database;
mod properties;

use quorate::model::{Assumption, Deviations, Facts, NetworkKind, Property, Protocol, ProtocolInfo, Roster, Step};
use quorate::{Id, deviations, params};

pub use database::{Database, Entry, Items, Written};

use super::exchange::{Exchange, Replica, is_write, others};

params! {
    /// The sites, and how they exchange.
    pub struct Sizes {
        /// Number of sites.
        pub sites: usize = 3, in 2..=5;
        /// How many of them have an item.
        pub items: usize = 1, in 1..=5;
        /// Whether these items are deleted, too.
        pub deletes: bool = false;
        /// Which side sends its data in an exchange.
        pub exchange: Exchange = Exchange::Push;
    }
}

deviations! {
    /// Mistakes of a site.
    pub enum Deviation {
        /// Received data replaces the site's own, instead of being merged.
        Overwrite = "overwrite" breaks "converges";
        /// It exchanges with each other site once.
        ExchangeOnce = "exchange-once" breaks "converges";
        /// It exchanges with the next site and no other.
        FixedSuccessor = "fixed-successor" breaks "reliable";
        /// A deleted item is removed without a death certificate.
        DeleteWithoutCertificate = "delete-without-certificate" breaks "stays-deleted";
        /// A site applies a deletion that it receives, but keeps no certificate.
        DropCertificates = "drop-certificates" breaks "never-forgets";
    }
}

/// Anti-entropy among sites.
#[derive(Clone, Debug)]
pub struct AntiEntropy {
    sizes: Sizes,
    deviations: Deviations<Deviation>,
}

impl Protocol for AntiEntropy {
    const CARD: ProtocolInfo = ProtocolInfo {
        name: "anti-entropy",
        title: "Anti-entropy",
        source: "Demers et al., Epidemic Algorithms for Replicated Database Maintenance (1987), 1.3, 2, \
                 https://doi.org/10.1145/41840.41841",
        modelled: "Items that are written and deleted, death certificates, exchanges of all pairs by push, pull and \
                   both, messages that may arrive again and in any order",
        left_out: "Timestamps (an item is written once and deleted once), the choice of partners (a fair timer for \
                   each pair stands for any), checksums (they save traffic), expiry of certificates (they are kept \
                   forever)",
    };

    type Params = Sizes;
    type Deviation = Deviation;
    type Actor = Replica<Database>;
    type History = Written;

    fn new(sizes: Sizes, deviations: Deviations<Deviation>) -> Result<Self, String> {
        if sizes.items > sizes.sites {
            return Err(format!(
                "`items` is {}, but there are only {} sites, with one item each",
                sizes.items, sizes.sites
            ));
        }
        Ok(Self { sizes, deviations })
    }

    fn roster(&self) -> Roster<Replica<Database>> {
        let Sizes { sites, items, deletes, exchange } = self.sizes;
        let site = |ix: usize| Replica {
            replicated: Database { deviations: self.deviations },
            peers: match others(sites, ix) {
                all if !self.deviations.has(Deviation::FixedSuccessor) => all,
                _ => vec![Id::from((ix + 1) % sites)],
            },
            exchange,
            writes: if ix < items { 1 + u8::from(deletes) } else { 0 },
            durable: false,
            once: self.deviations.has(Deviation::ExchangeOnce),
        };
        Roster::new().role("site", (0..sites).map(site))
    }

    fn network(&self) -> NetworkKind {
        NetworkKind::Duplicating
    }

    fn history(&self) -> Written {
        Written::default()
    }

    fn observe(&self, step: &Step<'_, Replica<Database>>, facts: &mut Facts<Id>) {
        if is_write(step) {
            facts.push(step.node);
        }
    }

    fn properties() -> Vec<Property<Self>> {
        properties::all()
    }

    fn assumptions() -> Vec<Assumption<Self>> {
        vec![properties::informed_survives()]
    }

    quorate::labels! {
        message {
            message => "{message}",
        }
        timer {
            timer => "{timer}",
        }
    }
}
