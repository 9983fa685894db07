//! How does a further search change the verdicts of the first one?
//!
//! An [`Inquiry`] holds the verdicts while they are tested. Suppose that the first search proves `agreement` and
//! `termination`, but has discarded runs that could violate `termination`. That property is then *doubted*:
//!
//! 1. [`Inquiry::search`] runs a *further search*, in an environment that has those runs.
//! 2. [`Inquiry::adopt`] takes the verdict of `termination` from there. `agreement` keeps its own, unless that
//!    search has violated it: a finding of any search is a real run.
//! 3. If no search has those runs, [`Inquiry::cut`] records the bound, and `termination` becomes undecided.
//!
//! A question may have a *start*, the steps with which all its runs begin. An *oversight* is a caveat that something
//! happens in no run, such as a line that never runs.

use quorate_cluster::model::{Environment, NoOpDelivery};
use quorate_search::engine::{Decisions, Settings, StopReason, StopWhen, Verdict};
use quorate_system::system::caveats::{Caveat, Kind};
use quorate_system::system::{Explain, PropertyKind, PropertySet, ShowsIn};

use super::further::{Further, Searcher};
use super::quota::Quota;
use super::verdicts::Environments;

const NEEDS_START: &str = "some runs can be searched only from the initial state";

/// The verdicts on a question, and what the further searches have added to them so far.
pub(super) struct Inquiry<'a> {
    pub(super) searcher: &'a Searcher<'a>,
    /// The system of the first search.
    pub(super) system: &'a dyn Explain,
    pub(super) decisions: &'a mut Decisions,
    /// The bounds that handlers have raised in any of the searches.
    pub(super) raised_bounds: Vec<Caveat>,
    /// The environment of the last adopted search that has seen all its states, or else of the question.
    pub(super) searched_environment: Environment,
    /// The number of states of the search in `searched_environment`.
    pub(super) searched_state_count: u64,
    /// The bounds that real runs reach, and what the further searches assume or leave out.
    pub(super) caveats: Vec<Caveat>,
    /// The properties that hold because they were proved without the assumptions.
    pub(super) proved_without_assumptions: PropertySet,
    /// The oversights of the last further search that has seen all states or has changed a verdict.
    pub(super) further_oversights: Option<Vec<Caveat>>,
    pub(super) environments: Environments,
}

impl<'a> Inquiry<'a> {
    /// Begins with the `decisions` and the caveats of the first search.
    pub(super) fn new(
        searcher: &'a Searcher<'a>,
        decisions: &'a mut Decisions,
        first_caveats: Vec<Caveat>,
        proved_without_assumptions: PropertySet,
    ) -> Self {
        Self {
            searcher,
            system: searcher.question.system,
            searched_environment: searcher.environment(),
            searched_state_count: decisions.statistics().distinct,
            decisions,
            raised_bounds: first_caveats.into_iter().filter(Caveat::is_raised_bound).collect(),
            caveats: Vec::new(),
            proved_without_assumptions,
            further_oversights: None,
            environments: Environments::default(),
        }
    }

    /// The properties whose present verdict is wanted.
    pub(super) fn with_verdict(&self, is_wanted: impl Fn(Verdict) -> bool) -> PropertySet {
        with_verdict(self.system, self.decisions, is_wanted)
    }

    /// The properties that a discarded run could still refute: those that hold or are unreachable. One that was proved
    /// without the assumptions is left out, because that proof has accounted for its own discarded runs.
    pub(super) fn proved(&self) -> PropertySet {
        self.with_verdict(|verdict| matches!(verdict, Verdict::Holds | Verdict::Unreachable))
            .without(self.proved_without_assumptions)
    }

    /// Searches the model in an environment with more runs, to test the verdicts of the `doubted` properties.
    ///
    /// Returns `None` if that search is impossible. After a start, the doubted proofs then become undecided, because
    /// the runs may exist although the other environment cannot take the start.
    pub(super) fn search(
        &mut self,
        environment: Environment,
        doubted: PropertySet,
        quota: Option<Quota>,
    ) -> Option<Further> {
        let settings = Settings { stop_when: self.stop_when(doubted), ..self.searcher.question.settings.clone() };
        // With deliveries that consume ignored messages, one search has all runs, and needs no second search.
        let environment = Environment { no_op: NoOpDelivery::Consume, ..environment };
        let further = self.searcher.search(environment, &settings, quota);

        if further.is_none() && self.searcher.question.start.is_some() {
            self.cut(bound(NEEDS_START), doubted.intersection(self.proved()));
        }
        further
    }

    /// When a further search for the `doubted` properties may stop. The question's own rule applies, unless another
    /// property takes no finding: the search could then stop at a known or excused violation, before it has decided
    /// anything new.
    fn stop_when(&self, doubted: PropertySet) -> StopWhen {
        let cards = self.system.properties();
        let claims = PropertySet::of(cards.len(), |ix| !cards[ix].kind.is_witness());
        if claims.without(self.open_to_findings()).without(doubted).is_empty() {
            self.searcher.question.settings.stop_when
        } else {
            StopWhen::AllFound(doubted)
        }
    }

    /// The properties that take a finding from any further search. Those that have one do not. Neither does a property
    /// about progress that an earlier step may have excused, since the further search has the same stuck run.
    fn open_to_findings(&self) -> PropertySet {
        let cards = self.system.properties();
        let withdrawn =
            self.with_verdict(|it| matches!(it, Verdict::Undecided(StopReason::Refused | StopReason::Reduced)));
        let excused = withdrawn.union(self.proved_without_assumptions).filter(|ix| is_about_progress(cards[ix].kind));

        PropertySet::of(cards.len(), |ix| self.decisions.findings()[ix].is_none()).without(excused)
    }

    /// The properties for which a further search has a finding that the verdicts lack.
    pub(super) fn newly_found(&self, further: &Further) -> PropertySet {
        self.open_to_findings().filter(|ix| further.decisions.findings()[ix].is_some())
    }

    /// Takes the verdicts of `properties` from a further search where they differ, and returns the changed properties.
    /// An equal verdict keeps its first search, with the counts and the path of that search.
    pub(super) fn adopt_verdicts(&mut self, further: &Further, properties: PropertySet) -> PropertySet {
        let cards = self.system.properties();
        let changed = properties
            .filter(|ix| self.decisions.verdict(ix, cards[ix].kind) != further.decisions.verdict(ix, cards[ix].kind));

        self.decisions.adopt(&further.decisions, changed, &further.system);
        self.environments.push(changed, further.environment.clone());
        if !properties.intersection(self.proved()).is_empty() {
            self.searcher.keep_raised(further);
        }
        changed
    }

    /// Takes the verdicts of `properties` from a further search that has all runs of the earlier ones, and also what
    /// that search knows about the model: its other findings, the bounds that it has raised, and its oversights.
    pub(super) fn adopt(&mut self, further: &Further, properties: PropertySet) {
        let changed = self.adopt_verdicts(further, properties.union(self.newly_found(further)));

        if further.decisions.has_seen_all() {
            let omissions = further.system.report_internals().notes.omissions(true);
            self.raised_bounds.extend(omissions.into_iter().filter(Caveat::is_raised_bound));

            self.searched_environment = further.environment.clone();
            self.searched_state_count = further.decisions.statistics().distinct;

            let oversights =
                [further.system.internals().log.unused(), further.system.report_internals().survey.oversights(true)]
                    .concat();
            self.further_oversights = Some(oversights.into_iter().map(Caveat::from).collect());
        } else if !changed.is_empty() {
            // An unfinished search cannot tell that code is unused.
            self.further_oversights = Some(
                further.system.report_internals().survey.oversights(false).into_iter().map(Caveat::from).collect(),
            );
        }
    }

    /// Records that a bound has cut runs, and leaves the `open` properties undecided.
    pub(super) fn cut(&mut self, bound: Caveat, open: PropertySet) {
        self.decisions.cuts_mut().add(&bound.text, open);
        self.caveats.push(bound);
    }
}

/// The caveat that runs reach the bound which `phrase` describes.
pub(super) fn bound(phrase: impl Into<String>) -> Caveat {
    Caveat::new(Kind::BoundReached, phrase)
}

/// Whether a property of this kind is deadlock freedom or liveness. Only those are violated by a run that gets stuck.
pub(super) fn is_about_progress(kind: PropertyKind) -> bool {
    matches!(kind.shows_in(), ShowsIn::Deadlock | ShowsIn::Graph)
}

/// The properties of `system` whose verdict in `decisions` is wanted.
pub(super) fn with_verdict(
    system: &dyn Explain,
    decisions: &Decisions,
    is_wanted: impl Fn(Verdict) -> bool,
) -> PropertySet {
    let cards = system.properties();
    PropertySet::of(cards.len(), |ix| is_wanted(decisions.verdict(ix, cards[ix].kind)))
}
