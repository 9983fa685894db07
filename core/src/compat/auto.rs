//! The released result of [`Searches`].

use super::engine::Exploration;
use crate::auto::{Decided, Searches};
use crate::engine::{Decisions, Progress, Settings};
use crate::settle::{Question, answer};
use crate::system::{Explain, Vacuity};

/// The result of [`Searches`].
#[derive(Clone, Debug)]
pub struct Searched {
    exploration: Exploration,
    decided: Decided,
}

impl From<Exploration> for Searched {
    fn from(exploration: Exploration) -> Self {
        Self { decided: Decisions::from(&exploration).into(), exploration }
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
        self.decided.vacuity(property_ix)
    }

    /// Whether a proof of the reduced search rests on [`reads_fact`](crate::model::Protocol::reads_fact).
    pub fn has_skipped_facts(&self) -> bool {
        self.decided.has_skipped_facts()
    }

    /// If the searches were [`compared`](Searches::compared) and the reduced one has proved something: a hash of the
    /// calls of handlers that it made, and their results.
    pub fn fingerprint(&self) -> Option<u64> {
        self.decided.fingerprint()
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
        let decided = answer(&Question::new(*self, system, settings), progress)?.decided().clone();
        Ok(Searched { exploration: decided.decisions().into(), decided })
    }
}
