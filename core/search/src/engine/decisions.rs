//! The result of all searches of one check.

use std::fmt;
use std::sync::Arc;

use quorate_system::system::caveats::Kind;
use quorate_system::system::{Explain, PropertyKind, PropertySet, ShowsIn};
use serde::{Deserialize, Serialize};

use super::exploration::{Effort, Ended, Finding, Statistics, StopReason, Subtotals, Verdict};
use super::method::Method;

/// One search that has ended.
#[derive(Clone)]
pub struct SearchRun {
    /// Its kind, which is never [`Method::Auto`]. The [second search](Explain::second_search) is a full one.
    pub method: Method,
    /// How it ended.
    pub ended: Ended,
    /// The properties that it gives the verdict for. It lacks those that its system does not
    /// [preserve](quorate_system::system::Merging::preserves), and those that it leaves to another search.
    pub answers: PropertySet,
    /// Why liveness checking or the verification of a reduction did not finish after a complete search.
    pub graph_cut: Option<StopReason>,
    /// The liveness properties whose proofs had ended before that cut.
    pub proved_before_cut: PropertySet,
    /// Why it proves nothing: a reduction or an observation [was unsound](quorate_system::system::Confirmation::confirm), or
    /// there is no initial state. Its findings are then only those that live nodes confirm.
    pub unsound: Option<String>,
    /// Whether it has charged a timeout to the budget that [may be free](quorate_system::system::Shortcuts).
    pub has_presumed_answer: bool,
    /// Whether it may have charged a timeout to the budget whose timer can stay set on a fair loop.
    pub may_starve: bool,
    /// The properties whose goal a run can miss forever, while the spent budget keeps a deadline from firing.
    pub starved: PropertySet,
    /// Its counts.
    pub statistics: Statistics,
    /// Its counts of the kinds of step that `statistics` does not distinguish.
    pub subtotals: Subtotals,
    /// The resources that it used.
    pub effort: Effort,
    /// The system that its paths belong to, unless that is the one which the caller has passed.
    pub system: Option<Arc<dyn Explain>>,
}

impl SearchRun {
    /// A sound search that answers for these properties.
    pub fn new(method: Method, ended: Ended, answers: PropertySet, statistics: Statistics) -> Self {
        let (subtotals, effort) = Default::default();
        Self {
            method,
            ended,
            answers,
            graph_cut: None,
            proved_before_cut: PropertySet::EMPTY,
            unsound: None,
            has_presumed_answer: false,
            may_starve: false,
            starved: PropertySet::EMPTY,
            statistics,
            subtotals,
            effort,
            system: None,
        }
    }
}

impl fmt::Debug for SearchRun {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { method, ended, answers, statistics, .. } = self;
        f.debug_tuple("SearchRun").field(method).field(ended).field(answers).field(statistics).finish_non_exhaustive()
    }
}

/// The bounds that have cut runs of a check, and the properties that this leaves undecided.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cuts {
    bounds: Vec<String>,
    open: PropertySet,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    resolution_ms: Option<u32>,
    /// The properties that are proved without the bounds.
    #[serde(default, skip_serializing_if = "is_empty")]
    exempt: PropertySet,
}

fn is_empty(properties: &PropertySet) -> bool {
    properties.is_empty()
}

impl Cuts {
    /// The shortest tick that was searched, if the model can see times in between.
    pub fn resolution_ms(&self) -> Option<u32> {
        self.resolution_ms
    }

    pub fn set_resolution(&mut self, tick_ms: u32) {
        self.resolution_ms = Some(tick_ms);
    }

    /// Adds a bound, as a phrase that names its setting, and what it leaves undecided.
    pub fn add(&mut self, bound: impl Into<String>, open: PropertySet) {
        self.bounds.push(bound.into());
        self.open = self.open.union(open);
    }

    pub fn exempt(&mut self, properties: PropertySet) {
        self.exempt = self.exempt.union(properties);
    }

    /// Whether a property is proved also for the runs beyond the bounds.
    pub fn is_exempt(&self, property_ix: usize) -> bool {
        self.exempt.contains(property_ix)
    }

    /// Adds the cuts of another answer on which the verdicts of these `properties` rest too.
    pub fn cover(&mut self, other: &Self, properties: PropertySet) {
        for bound in &other.bounds {
            if !self.bounds.contains(bound) {
                self.bounds.push(bound.clone());
            }
        }
        if !other.is_empty() {
            self.exempt = self.exempt.without(properties.without(other.exempt));
        }
        self.open = self.open.union(other.open.intersection(properties));
        self.resolution_ms = self.resolution_ms.max(other.resolution_ms);
    }

    /// Whether no run was cut.
    pub fn is_empty(&self) -> bool {
        self.bounds.is_empty()
    }

    /// A phrase for each bound.
    pub fn bounds(&self) -> &[String] {
        &self.bounds
    }

    /// Whether the property has no finding within the bounds, and is undecided because of them.
    pub fn leaves_open(&self, property_ix: usize) -> bool {
        self.open.contains(property_ix)
    }
}

/// Why a search other than the full one has left properties undecided.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "result")]
pub enum Attempt {
    /// It does not apply to the system.
    Declined { search: Method, reason: String },
    /// It takes only the properties that `scope` describes, and these are not among them.
    OutOfScope { search: Method, scope: String, properties: Vec<String> },
    /// Something in the model has kept it from a verdict.
    GaveUp { search: Method, reason: String },
    /// It has findings for these properties that the real system does not confirm.
    Unconfirmed { search: Method, properties: Vec<String> },
    /// A limit has ended it. `states` are those of its last round.
    Unfinished { search: Method, states: u64, lacks_memory: bool },
    /// These properties hold if a declaration is right that was only tested. To `allow` its caveat accepts it.
    Unaccepted { allow: Vec<Kind>, properties: Vec<String> },
    /// The searches have found nothing for these properties, but they lack some runs. `reason` says which, and what to do.
    Unsearched { reason: String, properties: Vec<String> },
    /// A setting of the check has left only the full search.
    KeptOut { setting: String },
    /// The full search can continue from the checkpoints in this folder.
    Saved { folder: String },
    /// Walks have found nothing. Only `general_walks` of them evaluate deadlocks, liveness and the messages in flight.
    Walked { walks: u64, general_walks: u64 },
    /// No run was found that fits a scenario up to the line at this place.
    Unmatched { place: String, hint: String },
}

/// The searches of a check, and what they have found. Each property is decided by the first search that answers for it.
#[derive(Clone, Debug)]
pub struct Decisions {
    /// At least one.
    searches: Vec<SearchRun>,
    /// Indexed by property.
    findings: Vec<Option<Finding>>,
    cuts: Cuts,
    attempts: Vec<Attempt>,
    /// The properties whose runs are shown with more steps than were found.
    lengthened: PropertySet,
    /// The properties for each node of a role that have had something to judge for a further node.
    tested_further: PropertySet,
    /// The properties for which the first search lacks some runs or conditions, so that its levels show no lengths.
    beyond_first: PropertySet,
    shared_work: u64,
}

impl Decisions {
    /// The result of one search. `findings` is indexed by property.
    pub fn new(search: SearchRun, findings: Vec<Option<Finding>>) -> Self {
        Self {
            searches: vec![search],
            findings,
            attempts: Vec::new(),
            lengthened: PropertySet::EMPTY,
            tested_further: PropertySet::EMPTY,
            beyond_first: PropertySet::EMPTY,
            shared_work: 0,
            cuts: Cuts::default(),
        }
    }

    /// What the other searches have done for the undecided properties.
    pub fn attempts(&self) -> &[Attempt] {
        &self.attempts
    }

    /// What the user must allow to accept the proofs that rest on a tested declaration, and the properties of those.
    pub fn unaccepted(&self) -> Option<(&[Kind], &[String])> {
        self.attempts.iter().find_map(|attempt| match attempt {
            Attempt::Unaccepted { allow, properties } => Some((&allow[..], &properties[..])),
            _ => None,
        })
    }

    /// Why some properties are undecided although the searches have found nothing, if these lack some runs.
    pub fn unsearched(&self) -> Option<&str> {
        self.attempts.iter().find_map(|attempt| match attempt {
            Attempt::Unsearched { reason, .. } => Some(reason.as_str()),
            _ => None,
        })
    }

    /// The work that the other searches were given beside the full one, in steps of the full search.
    pub fn shared_work(&self) -> u64 {
        self.shared_work
    }

    pub fn set_shared_work(&mut self, work: u64) {
        self.shared_work = work;
    }

    /// Adds to the [`attempts`](Self::attempts).
    pub fn add_attempts(&mut self, attempts: Vec<Attempt>) {
        self.attempts.extend(attempts);
    }

    /// Replaces the [`attempts`](Self::attempts).
    pub fn set_attempts(&mut self, attempts: Vec<Attempt>) {
        self.attempts = attempts;
    }

    /// Leaves the properties that a further search answers for to that search.
    pub fn add(&mut self, search: SearchRun) {
        self.searches.iter_mut().for_each(|earlier| earlier.answers = earlier.answers.without(search.answers));
        self.searches.push(search);
    }

    /// Like [`add`](Self::add), with the findings of the other searches.
    pub fn merge(&mut self, mut other: Self) {
        for search in other.searches {
            search.answers.iter().for_each(|ix| self.findings[ix] = other.findings[ix].take());
            self.add(search);
        }
    }

    /// Takes the verdicts of these properties from the searches of another system.
    pub fn adopt(&mut self, other: &Self, properties: PropertySet, system: &Arc<dyn Explain>) {
        for search in &other.searches {
            let own = properties.filter(|ix| std::ptr::eq(other.deciding(ix), search));
            if own.is_empty() {
                continue;
            }
            own.iter().for_each(|ix| self.findings[ix].clone_from(&other.findings[ix]));
            self.searches.iter_mut().for_each(|earlier| earlier.answers = earlier.answers.without(own));
            let system = search.system.clone().or_else(|| Some(Arc::clone(system)));
            self.searches.push(SearchRun { answers: search.answers.intersection(own), system, ..search.clone() });
        }
    }

    /// Whether the resend search has decided properties after a first search that has ended. That has then seen only the
    /// states up to a bound.
    pub fn has_proof_beyond_bound(&self) -> bool {
        self.first().ended == Ended::Complete && self.searches[1..].iter().any(|search| search.method == Method::Resend)
    }

    pub fn note_beyond_first(&mut self, properties: PropertySet) {
        self.beyond_first = self.beyond_first.union(properties);
    }

    pub fn note_tested_further(&mut self, properties: PropertySet) {
        self.tested_further = self.tested_further.union(properties);
    }

    /// Whether a property for each node of a role has had something to judge for another node than the first.
    pub fn is_tested_further(&self, property_ix: usize) -> bool {
        self.tested_further.contains(property_ix)
    }

    /// The runs that were cut.
    pub fn cuts(&self) -> &Cuts {
        &self.cuts
    }

    /// The runs that were cut, so that settling can add a bound.
    pub fn cuts_mut(&mut self) -> &mut Cuts {
        &mut self.cuts
    }

    /// Lets the properties that cuts leave undecided hold up to the bounds.
    pub fn accept_cuts(&mut self) {
        self.cuts.open = PropertySet::EMPTY;
    }

    /// All searches, beginning with the [first](Self::first).
    pub fn searches(&self) -> &[SearchRun] {
        &self.searches
    }

    /// The search that was asked for. For [`Method::Auto`] it is the full one.
    pub fn first(&self) -> &SearchRun {
        &self.searches[0]
    }

    /// The search that was asked for, so that later work can amend its record.
    pub fn first_mut(&mut self) -> &mut SearchRun {
        &mut self.searches[0]
    }

    /// The search that followed a complete one, for deadlocks and liveness.
    pub fn second(&self) -> Option<&SearchRun> {
        self.searches[1..].iter().find(|search| search.method == Method::Full)
    }

    /// Whether the full search was stopped, and other searches have verdicts. Its counts then only say how far it had come.
    pub fn is_overtaken(&self) -> bool {
        let has_other = self.searches[1..].iter().any(|search| search.method != Method::Full);
        self.first().method == Method::Full && self.first().ended == Ended::Stopped && has_other
    }

    /// The counts of the first search.
    pub fn statistics(&self) -> &Statistics {
        &self.first().statistics
    }

    /// Indexed by property.
    pub fn findings(&self) -> &[Option<Finding>] {
        &self.findings
    }

    /// The findings, indexed by property, so that a caller can replace their runs.
    pub fn findings_mut(&mut self) -> &mut [Option<Finding>] {
        &mut self.findings
    }

    /// Whether a full search has visited every reachable state.
    pub fn has_seen_all(&self) -> bool {
        self.first().ended == Ended::Complete && self.first().method == Method::Full
    }

    /// The search that answers for a property, or else the last one.
    pub fn deciding(&self, property_ix: usize) -> &SearchRun {
        let position = self.searches.iter().position(|search| search.answers.contains(property_ix));
        &self.searches[position.unwrap_or(self.searches.len() - 1)]
    }

    /// The answer for a property of the given kind.
    pub fn verdict(&self, property_ix: usize, kind: PropertyKind) -> Verdict {
        let search = self.deciding(property_ix);
        let is_found = self.findings[property_ix].is_some();
        if !is_found
            && (self.first().unsound.is_some() || search.unsound.is_some() || self.cuts.leaves_open(property_ix))
        {
            return Verdict::Undecided(StopReason::Refused);
        }
        if !search.answers.contains(property_ix) {
            return Verdict::Undecided(search.graph_cut.unwrap_or(StopReason::Reduced));
        }

        let needs_graph = kind.shows_in() == ShowsIn::Graph && !search.proved_before_cut.contains(property_ix);
        match (is_found, search.ended, search.graph_cut.filter(|_| needs_graph)) {
            (true, _, _) if kind.is_witness() => Verdict::Reachable,
            (true, _, _) => Verdict::Violated,
            (false, Ended::Complete, Some(cut)) | (false, Ended::Cut(cut), _) => Verdict::Undecided(cut),
            (false, Ended::Complete, None) if kind.is_witness() => Verdict::Unreachable,
            (false, Ended::Complete, None) => Verdict::Holds,
            (false, Ended::Stopped, _) => Verdict::Undecided(StopReason::Stopped),
        }
    }

    /// The first search, if it is a sound full search and decides the property. Only its levels show lengths: also a
    /// second search may stop early, or track only some of the missed messages.
    fn breadth_first(&self, property_ix: usize) -> Option<&SearchRun> {
        let first = self.first();
        // A presumed answer may hide a free timeout, and with it runs of any length.
        let has_all_runs = first.method == Method::Full && first.unsound.is_none() && !first.has_presumed_answer;
        let is_alone = first.answers.without(self.beyond_first).contains(property_ix);
        (has_all_runs && is_alone).then_some(first)
    }

    /// Whether no path to a finding of the property is shorter than the one that was found.
    pub fn is_shortest(&self, property_ix: usize, kind: PropertyKind) -> bool {
        let Some((finding, search)) = self.findings[property_ix].as_ref().zip(self.breadth_first(property_ix)) else {
            return false;
        };
        // The levels before the last have every shorter run. But a nearer state may turn out to be a trap too.
        let is_inside = search.ended == Ended::Stopped
            && finding.depth <= search.statistics.depth
            && kind != PropertyKind::AlwaysPossible;
        let is_whole = search.ended == Ended::Complete && search.graph_cut.is_none();
        !self.lengthened.contains(property_ix) && (kind.shows_in() != ShowsIn::Graph || is_whole || is_inside)
    }

    /// Notes that the run of a property is shown with fewer faults and more steps.
    pub fn note_lengthened(&mut self, property_ix: usize) {
        self.lengthened = self.lengthened.with(property_ix);
    }

    /// Reports the limits on states and depth as a stop, for a search in which they only bound the work after a
    /// violation.
    pub fn call_limits_stops(&mut self) {
        let is_limit = |reason| matches!(reason, StopReason::States | StopReason::Depth);
        for search in &mut self.searches {
            if matches!(search.ended, Ended::Cut(reason) if is_limit(reason)) {
                search.ended = Ended::Stopped;
            }
            search.graph_cut =
                search.graph_cut.map(|reason| if is_limit(reason) { StopReason::Stopped } else { reason });
        }
    }

    /// Removes a finding or a proof that is none. No search then answers for its property.
    pub fn withdraw(&mut self, property_ix: usize) {
        self.findings[property_ix] = None;
        self.searches.iter_mut().for_each(|search| search.answers = search.answers.filter(|ix| ix != property_ix));
    }

    /// For a property that a limit left undecided: the number of steps from the start within which nothing was found.
    /// `None` if nothing is known.
    pub fn clear_steps(&self, property_ix: usize, kind: PropertyKind) -> Option<u32> {
        let search = self.breadth_first(property_ix)?;
        let is_cut = matches!((search.ended, search.graph_cut), (Ended::Cut(_), None));
        let steps = match kind.shows_in() {
            ShowsIn::State | ShowsIn::Step => search.statistics.depth,
            // The last level was not expanded, so it may contain deadlocks.
            ShowsIn::Deadlock => search.statistics.depth.saturating_sub(1),
            ShowsIn::Graph => 0,
        };
        (is_cut && self.findings[property_ix].is_none() && steps > 0).then_some(steps)
    }
}
