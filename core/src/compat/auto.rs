//! The released result of [`Searches`].

use super::engine::Exploration;
use crate::auto::Searches;
use crate::engine::{Progress, Settings};
use crate::settle::{Question, answer};
use crate::system::caveats::{Caveat, Kind, Subject};
use crate::system::{Explain, Vacuity};

/// The result of [`Searches`].
#[derive(Clone, Debug)]
pub struct Searched {
    exploration: Exploration,
    /// Indexed by property.
    vacuities: Vec<Option<Vacuity>>,
    has_skipped_facts: bool,
    fingerprint: Option<u64>,
}

impl From<Exploration> for Searched {
    fn from(exploration: Exploration) -> Self {
        Self { exploration, vacuities: Vec::new(), has_skipped_facts: false, fingerprint: None }
    }
}

impl Searched {
    /// The verdicts. [`Exploration::deciding`] says which search decided a property, and to which system its path
    /// belongs.
    pub fn exploration(&self) -> &Exploration {
        &self.exploration
    }

    /// The verdicts alone.
    pub fn into_exploration(self) -> Exploration {
        self.exploration
    }

    /// What a property that holds by the reduced search had no occasion to judge.
    pub fn vacuity(&self, property_ix: usize) -> Option<Vacuity> {
        self.vacuities.get(property_ix).copied().flatten()
    }

    /// Whether a proof of the reduced search rests on [`reads_fact`](crate::model::Protocol::reads_fact).
    pub fn has_skipped_facts(&self) -> bool {
        self.has_skipped_facts
    }

    /// If the searches were [`compared`](Searches::compared) and the reduced one has proved something: a hash of the
    /// calls of handlers that it made, and their results.
    pub fn fingerprint(&self) -> Option<u64> {
        self.fingerprint
    }
}

impl Searches<'_> {
    /// Decides the properties of `system`, which the entry must have built for this instance and these reductions.
    ///
    /// A limit on states counts the maximal states of the reduced search, and the steps of walks.
    ///
    /// # Errors
    /// Says why the search does not apply.
    ///
    /// # Panics
    /// If the threads cannot be started.
    pub fn explore(
        &self,
        system: &dyn Explain,
        settings: &Settings,
        progress: &dyn Progress,
    ) -> Result<Searched, String> {
        #[allow(clippy::disallowed_methods, reason = "the caller asks for this search")]
        let answer = answer(&Question::new(*self, system, settings), progress)?;
        Ok(Searched {
            exploration: answer.decided().decisions().into(),
            vacuities: system.properties().iter().map(|card| vacuity_of(&card.name, answer.caveats())).collect(),
            has_skipped_facts: answer.caveats().iter().any(|caveat| caveat.kind == Kind::NamedFacts),
            fingerprint: answer.decided().fingerprint(),
        })
    }
}

/// Why the property with this name had nothing to judge, if a caveat says so.
fn vacuity_of(name: &str, caveats: &[Caveat]) -> Option<Vacuity> {
    caveats.iter().find_map(|caveat| match &caveat.subject {
        Subject::Vacuous { property, reason } if property == name => Some(*reason),
        _ => None,
    })
}
