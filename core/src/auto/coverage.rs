//! What must the user know about the proofs of the reductions, besides their verdicts?
//!
//! Take a reduction that *clears* the properties `a` and `b`, that is, proves that no run has a finding of them. If `a`
//! was never put to the test, the coverage has a caveat about `a`. If the verdict of `a` then comes from another search,
//! that caveat is dropped. The caveats about the whole model stay, because the proof of `b` rests on them too.

use std::hash::BuildHasher;

use quorate_proof::proof::Proof;
use quorate_system::system::caveats::{Caveat, Covering, Kind, Subject, merge};
use quorate_system::system::{Explain, PropertySet, Withheld};
use rustc_hash::FxBuildHasher;

/// What the proofs of the reductions yield besides their verdicts.
#[derive(Clone, Debug, Default)]
pub(super) struct Coverage {
    /// The merged caveats of the proofs. `None` until there is a proof.
    pub(super) caveats: Option<Vec<Caveat>>,
    /// A hash of all calls of handlers and their results, from the first proof that has one.
    pub(super) fingerprint: Option<u64>,
    /// What the systems of the proofs have withheld, with the indices of the check.
    pub(super) withheld: Withheld,
    /// The names of the properties whose only proof rests on `reads_fact`, in a check that does not accept that. Their
    /// verdicts must be withdrawn.
    pub(super) unproved: Vec<String>,
}

impl Coverage {
    /// The coverage of a proof that has just cleared some properties of `system`.
    pub(super) fn of_proof(system: &dyn Explain, cleared: PropertySet, proof: &Proof, needs_fingerprint: bool) -> Self {
        let mut caveats = Vec::new();
        for ix in cleared.iter() {
            if let Some(reason) = system.internals().conditions.vacuity(ix) {
                let property = system.properties()[ix].name.clone();
                caveats.push(Caveat::about(Kind::NotTested, Subject::Vacuous { property, reason }));
            }
        }
        if proof.has_skipped_facts {
            caveats.push(Caveat::about(Kind::NamedFacts, Subject::Check));
        }
        if proof.has_tested_network {
            let premise = "the proofs assume that their conditions ignore the network; that was tested, and not proved";
            caveats.push(Caveat::new(Kind::UnreadNetwork, premise));
        }

        let fingerprint = needs_fingerprint.then(|| fingerprint_of_calls(system));

        // A proof covers every run, so what it has not used, no run uses.
        caveats.extend(system.internals().log.unused().into_iter().map(Caveat::from));
        caveats.extend(system.report_internals().notes.omissions(true));
        Self { caveats: Some(caveats), fingerprint, ..Self::default() }
    }

    /// Adds the coverage of another proof about the same runs.
    pub(super) fn add(&mut self, other: Self) {
        match (&mut self.caveats, other.caveats) {
            (Some(own), Some(other)) => merge(own, other, Covering::SameRuns),
            (own @ None, other) => *own = other,
            (Some(_), None) => {}
        }
        self.fingerprint = self.fingerprint.or(other.fingerprint);
        self.withheld = self.withheld.union(other.withheld);
        self.unproved.extend(other.unproved);
    }

    /// Drops each caveat that is about a single property, unless that property has one of these names.
    pub(super) fn restrict_to(&mut self, names: &[String]) {
        self.unproved.retain(|name| names.contains(name));
        if let Some(caveats) = &mut self.caveats {
            caveats.retain(|caveat| caveat.subject.property().is_none_or(|own| names.iter().any(|name| name == own)));
        }
    }
}

/// Hashes all calls of handlers that `system` has made, with their results. A sum does not depend on their order.
fn fingerprint_of_calls(system: &dyn Explain) -> u64 {
    let calls = system.internals().log.hashed_calls();
    calls.iter().map(|call| FxBuildHasher.hash_one(call)).fold(0, u64::wrapping_add)
}
