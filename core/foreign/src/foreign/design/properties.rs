//! Which properties does the system of a design have, and what do they find in a state?
//!
//! A *claim* is one condition. A property has one claim, or one for each member of a set. "No client overdraws" is violated
//! where the claim of any client is false. "Each client is served" is not so simple, because clients may take turns at
//! waiting. So a run *watches* one member, and such a property has only the claim of that member there.
//!
//! Every other property has its claims in the runs that watch member 0, and none in the others.

use std::sync::Arc;

use quorate_cluster::cluster::{BuildError, handlers_behave};
use quorate_system::refusal::Breakdown;
use quorate_system::running::{attempt, quietly};
use quorate_system::system::{Evidence, Fairness, PropertyCard, PropertyKind, PropertySet, ShowsIn};

use super::code::{Code, is_final};
use crate::foreign::cards::cards;
use crate::foreign::presenter::short_text_of;
use crate::foreign::stage::{Exception, Stage, State};

pub(super) type OfState = Arc<dyn Fn(&dyn Code, &dyn State) -> bool + Send + Sync>;
type OfStep = Arc<dyn Fn(&dyn Code, &dyn State, &dyn State) -> bool + Send + Sync>;

/// Why a condition is false of a step. A condition of states reads only the second state.
pub(super) type Reason = Box<dyn Fn(&dyn Code, &dyn State, &dyn State) -> Option<String> + Send + Sync>;

/// The evidence against an invariant that gives no reason shows a state whose text is at most this long.
const SHOWN_BYTES_MAX: usize = 100;

pub(super) enum Condition {
    OfState(OfState),
    OfStep(OfStep),
    LeadsTo { trigger: OfState, goal: OfState },
}

pub(super) struct Claim {
    /// As its author has written it.
    pub(super) name: String,
    pub(super) kind: PropertyKind,
    /// The member of each set that it is stated for, outermost first.
    pub(super) members: Vec<String>,
    pub(super) condition: Condition,
    pub(super) reason: Reason,
}

/// The invariants and the step properties of a design, whichever of them a check selects.
///
/// They are also evaluated just outside the boundary, as TLC does outside a `CONSTRAINT`. Otherwise a boundary of three
/// items would hide that a queue for three accepts a fourth.
pub(super) struct Safety {
    of_states: Vec<OfState>,
    of_steps: Vec<OfStep>,
}

impl Safety {
    pub(super) fn of(claims: &[Claim]) -> Self {
        let mut safety = Self { of_states: Vec::new(), of_steps: Vec::new() };
        for claim in claims {
            match (&claim.condition, claim.kind) {
                (Condition::OfState(condition), PropertyKind::Always) => safety.of_states.push(Arc::clone(condition)),
                (Condition::OfStep(condition), _) => safety.of_steps.push(Arc::clone(condition)),
                _ => {}
            }
        }
        safety
    }

    /// The stage of a state outside the boundary, if that state or the step to it violates a condition. A panic does.
    pub(super) fn outside(&self, code: &dyn Code, before: Option<&dyn State>, state: &dyn State) -> Option<Arc<Stage>> {
        let holds = || {
            self.of_states.iter().all(|holds| holds(code, state))
                && before.is_none_or(|before| self.of_steps.iter().all(|holds| holds(code, before, state)))
        };
        (attempt(holds) != Ok(true)).then(|| state.to_stage(Some(Exception::Outside)))
    }
}

/// What a claim says about one state.
#[derive(Clone, Copy)]
struct Reading {
    /// Whether the state violates it, is its witness, or misses its goal.
    has_finding: bool,
    /// Whether the goal is due from here on. For every kind but `leads-to`, that is where it is missed.
    asks: bool,
}

impl Claim {
    fn read(&self, code: &dyn Code, state: &dyn State) -> Result<Reading, Breakdown> {
        attempt(|| self.read_or_panic(code, state))
    }

    #[inline]
    fn read_or_panic(&self, code: &dyn Code, state: &dyn State) -> Reading {
        match &self.condition {
            Condition::OfState(condition) => {
                let has_finding = condition(code, state) == self.kind.is_witness();
                Reading { has_finding, asks: has_finding }
            }
            Condition::LeadsTo { trigger, goal } => {
                Reading { has_finding: !goal(code, state), asks: trigger(code, state) }
            }
            Condition::OfStep(_) => Reading { has_finding: false, asks: false },
        }
    }

    /// Whether a step violates it.
    fn read_step(&self, code: &dyn Code, before: &dyn State, after: &dyn State) -> Result<bool, Breakdown> {
        let Condition::OfStep(condition) = &self.condition else { return Ok(false) };
        attempt(|| !condition(code, before, after))
    }

    /// The sentence about a finding in a step, or about the failure of the condition. A state counts as a step to itself.
    fn evidence(&self, code: &dyn Code, [before, after]: [&dyn State; 2], failure: Option<&Breakdown>) -> Evidence {
        let of_member =
            if self.members.is_empty() { String::new() } else { format!(" for {}", self.members.join(", ")) };
        if let Some(failure) = failure {
            return Evidence::new(format!("the condition of `{}`{of_member} {}", self.name, failure.predicate()));
        }

        let sentence = match self.kind {
            PropertyKind::Sometimes => "the condition is true".to_owned(),
            PropertyKind::Always => format!("the condition{of_member} is false"),
            PropertyKind::AlwaysStep => format!("the condition{of_member} is false of the last step"),
            PropertyKind::NoDeadlock => format!("work remains{of_member}"),
            _ => format!("the goal{of_member} is false"),
        };
        if let Ok(Some(reason)) = quietly(|| attempt(|| (self.reason)(code, before, after))) {
            return Evidence::new(format!("{sentence}: {reason}"));
        }

        let is_invariant = self.kind == PropertyKind::Always;
        match is_invariant.then(|| short_text_of(after, SHOWN_BYTES_MAX)).flatten() {
            Some(state) => Evidence::new(format!("{sentence} in the state {state}")),
            None => Evidence::new(sentence),
        }
    }

    fn is_of_same_property(&self, other: &Self) -> bool {
        let are_for_members = !self.members.is_empty() && !other.members.is_empty();
        are_for_members && (&self.name, self.kind) == (&other.name, other.kind)
    }
}

/// What the properties say about one state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Valuation {
    pub(super) findings: PropertySet,
    pub(super) asks: PropertySet,
    /// The properties whose conditions panic.
    pub(super) panics: PropertySet,
}

/// A finding in words, and the failure of the model's code that it consists in.
pub(super) struct Finding {
    pub(super) evidence: Evidence,
    pub(super) breakdown: Option<Breakdown>,
}

/// The properties of one system. The built-in one is last, and has no claim.
pub(super) struct Properties {
    cards: Vec<PropertyCard>,
    /// Indexed like the cards, without the built-in one.
    claims: Vec<Vec<Claim>>,
}

/// Whether a property of this kind can fail for a set although it holds for each member.
fn needs_watching(kind: PropertyKind) -> bool {
    matches!(kind, PropertyKind::Eventually | PropertyKind::LeadsTo | PropertyKind::AlwaysPossible)
}

impl Properties {
    /// # Errors
    /// If there are too many, or a witness is stated for each member of a set.
    pub(super) fn new(all: Vec<Claim>, fairness: Fairness) -> Result<Self, BuildError> {
        let mut claims: Vec<Vec<Claim>> = Vec::new();
        for claim in all {
            if claim.kind.is_witness() && !claim.members.is_empty() {
                return Err(BuildError::WitnessForEach { name: claim.name });
            }
            match claims.iter_mut().find(|others| others[0].is_of_same_property(&claim)) {
                Some(others) => others.push(claim),
                None => claims.push(vec![claim]),
            }
        }

        let named = cards(claims.iter().map(|claims| (claims[0].name.as_str(), claims[0].kind)).collect())?;
        let cards =
            named.into_iter().map(|card| PropertyCard { fairness, ..card }).chain([handlers_behave()]).collect();
        Ok(Self { cards, claims })
    }

    /// Only the properties with these names, and the built-in one.
    pub(super) fn only(self, names: &[String]) -> Self {
        let named = self.cards.into_iter().zip(self.claims).filter(|(card, _)| names.contains(&card.name));
        let (mut cards, claims): (Vec<_>, Vec<_>) = named.unzip();
        cards.push(handlers_behave());
        Self { cards, claims }
    }

    pub(super) fn cards(&self) -> &[PropertyCard] {
        &self.cards
    }

    /// The cards without the built-in one.
    pub(super) fn own_cards(&self) -> &[PropertyCard] {
        &self.cards[..self.built_in_ix()]
    }

    pub(super) fn built_in_ix(&self) -> usize {
        self.claims.len()
    }

    pub(super) fn that_show_in(&self, place: ShowsIn) -> PropertySet {
        PropertySet::of(self.cards.len(), |ix| self.cards[ix].kind.shows_in() == place)
    }

    /// How many members need runs that watch them. At least 1.
    pub(super) fn watched_count(&self) -> usize {
        self.claims.iter().filter(|claims| needs_watching(claims[0].kind)).map(Vec::len).max().unwrap_or(1)
    }

    /// The claims of a property in the runs that watch this member.
    fn claims(&self, property_ix: usize, watched: usize) -> &[Claim] {
        let Some(claims) = self.claims.get(property_ix) else { return &[] };
        if needs_watching(claims[0].kind) {
            claims.get(watched..=watched).unwrap_or_default()
        } else if watched == 0 {
            claims
        } else {
            &[]
        }
    }

    /// Evaluates the `wanted` properties in a state.
    ///
    /// A condition that panics violates its property, unless that is a witness. It violates the built-in property too,
    /// because a goal that fails in one state may be reached in the next. But the condition of a deadlock is only about
    /// final states, and may panic elsewhere.
    pub(super) fn evaluate(&self, code: &dyn Code, stage: &Stage, watched: usize, wanted: PropertySet) -> Valuation {
        let mut valuation = Valuation::default();

        for (ix, card) in self.own_cards().iter().enumerate().filter(|(ix, _)| wanted.contains(*ix)) {
            // A failed step leaves the state as it was. The run ends there, with its goals as open as before.
            if stage.failure().is_some() && card.kind.shows_in() != ShowsIn::Graph {
                continue;
            }

            if card.kind.is_witness() && stage.is_outside() {
                continue;
            }

            for claim in self.claims(ix, watched) {
                let reading = claim.read(code, stage.state()).unwrap_or_else(|_| {
                    if card.kind != PropertyKind::NoDeadlock || is_final(code, stage.state()) {
                        valuation.panics = valuation.panics.with(ix);
                    }
                    Reading { has_finding: !card.kind.is_witness(), asks: true }
                });
                if reading.has_finding {
                    valuation.findings = valuation.findings.with(ix);
                }
                if reading.asks {
                    valuation.asks = valuation.asks.with(ix);
                }
            }
        }

        if stage.failure().is_some() || !valuation.panics.is_empty() {
            valuation.findings = valuation.findings.with(self.built_in_ix());
        }
        valuation
    }

    /// The findings that [`evaluate`](Self::evaluate) gives for member 0 and all properties, with less work. It passes a
    /// panic on.
    #[inline]
    pub(super) fn findings_or_panic(&self, code: &dyn Code, stage: &Stage) -> PropertySet {
        if stage.exception().is_some() {
            return self.evaluate(code, stage, 0, PropertySet::ALL).findings;
        }

        let mut findings = PropertySet::EMPTY;
        for ix in 0..self.claims.len() {
            for claim in self.claims(ix, 0) {
                if claim.read_or_panic(code, stage.state()).has_finding {
                    findings = findings.with(ix);
                }
            }
        }
        findings
    }

    /// The `open` properties that a step violates.
    pub(super) fn violated_by(&self, code: &dyn Code, step: [&Stage; 2], open: PropertySet) -> PropertySet {
        PropertySet::of(self.claims.len(), |ix| open.contains(ix) && self.violating_claim(code, step, ix).is_some())
    }

    fn violating_claim(&self, code: &dyn Code, step: [&Stage; 2], property_ix: usize) -> Option<&Claim> {
        if step[0].exception().is_some() || step[1].failure().is_some() {
            return None;
        }
        let [before, after] = step.map(Stage::state);
        self.claims(property_ix, 0).iter().find(|claim| claim.read_step(code, before, after).unwrap_or(true))
    }

    /// Describes what a property finds in a step, if it finds anything.
    pub(super) fn step_finding(&self, code: &dyn Code, step: [&Stage; 2], property_ix: usize) -> Option<Finding> {
        let claim = self.violating_claim(code, step, property_ix)?;
        let breakdown = claim.read_step(code, step[0].state(), step[1].state()).err();
        Some(Finding { evidence: claim.evidence(code, step.map(Stage::state), breakdown.as_ref()), breakdown })
    }

    /// Describes what a property finds in a state, if it finds anything.
    pub(super) fn finding(
        &self,
        code: &dyn Code,
        stage: &Stage,
        watched: usize,
        property_ix: usize,
    ) -> Option<Finding> {
        if !self.evaluate(code, stage, watched, PropertySet::ALL).findings.contains(property_ix) {
            return None;
        }
        if let Some(failure) = stage.failure() {
            return Some(Finding { evidence: failure.evidence(), breakdown: Some(failure.breakdown.clone()) });
        }

        let is_built_in = property_ix == self.built_in_ix();
        let causes = if is_built_in { 0..self.claims.len() } else { property_ix..property_ix + 1 };
        causes.flat_map(|ix| self.claims(ix, watched)).find_map(|claim| {
            let breakdown = match claim.read(code, stage.state()) {
                Err(breakdown) => Some(breakdown),
                Ok(reading) if reading.has_finding && !is_built_in => None,
                Ok(_) => return None,
            };
            Some(Finding { evidence: claim.evidence(code, [stage.state(); 2], breakdown.as_ref()), breakdown })
        })
    }
}
