//! The released result of a search. It has no field for its kind, and keeps further searches in a linked list.

use std::fmt;
use std::sync::Arc;

/// The former name of [`StopReason`], deprecated. It is not a type alias, so that `use Cut::*` still compiles.
pub use crate::engine::StopReason as Cut;
use crate::engine::{
    CheckpointError, Checkpoints, Decisions, Effort, Ended, Finding, Method, Progress, Resources, SearchRun, Settings,
    Statistics, StopReason, Verdict, decide_keeping,
};
use crate::settle::{Question, answer, answer_after};
use crate::system::{Explain, PropertyKind, PropertySet};

/// Marks the statistics of a commuting search, which has no levels and measures no time for its graph.
const COMMUTING_GRAPH_US: u64 = 1;
const DECOUPLED_GRAPH_US: u64 = 2;
const RESEND_GRAPH_US: u64 = 3;

impl Method {
    /// The first four methods with their keywords. The length is part of the type, so later methods are missing.
    pub const WORDS: [(&'static str, Self); 4] =
        [("auto", Self::Auto), ("full", Self::Full), ("reduced", Self::Reduced), ("walks", Self::Walks)];
}

/// Visits every reachable state of `system`, breadth first.
///
/// The verdicts are about the model. Its author must check, with witnesses, that it matches the real protocol.
/// As in `quorate check`, further searches recover the runs that the rules of a cluster discard, and a goal that is open
/// at a bound is undecided. The assumptions and the boundary of `system` count as part of the model.
///
/// # Panics
/// If the threads cannot be started.
pub fn explore(system: &dyn Explain, settings: &Settings, progress: &dyn Progress) -> Exploration {
    explore_with(system, settings, progress, None, Resources::default()).expect("only checkpoints and disks fail")
}

/// Like [`explore`], with checkpoints. They are written periodically, at a limit and on interruption, and can be
/// resumed.
///
/// The system must be unused: it has not produced any states yet.
///
/// # Errors
/// If the checkpoint is unreadable or belongs to another search, or if the target folder already has one. A failed
/// write, such as on a full disk, is reported as a note, and the search continues.
///
/// # Panics
/// If the threads cannot be started.
pub fn explore_keeping(
    system: &dyn Explain,
    settings: &Settings,
    progress: &dyn Progress,
    checkpoints: &Checkpoints,
) -> Result<Exploration, CheckpointError> {
    let search = || decide_keeping(system, settings, progress, checkpoints).map(Into::into);
    Ok(answer_after(&Question::of_system(system, settings), progress, search)?.decided().decisions().into())
}

/// Like [`explore_keeping`], with a disk and other processes.
///
/// # Errors
/// As [`explore_keeping`], and if the disk cannot be used.
#[doc(hidden)]
pub fn explore_with(
    system: &dyn Explain,
    settings: &Settings,
    progress: &dyn Progress,
    checkpoints: Option<&Checkpoints>,
    resources: Resources<'_>,
) -> Result<Exploration, String> {
    let question = Question::of_system(system, settings).with(checkpoints, resources);
    #[allow(clippy::disallowed_methods, reason = "the caller asks for this search")]
    let answer = answer(&question, progress)?;
    Ok(answer.decided().decisions().into())
}

/// The result of a search.
#[derive(Clone, Debug)]
pub struct Exploration {
    /// How it ended.
    pub ended: Ended,
    /// The shortest finding of each property, by index.
    pub findings: Vec<Option<Finding>>,
    /// Why [liveness checking](crate::system::ShowsIn::Graph) or the verification of a reduction did not finish after a complete
    /// search.
    pub graph_cut: Option<StopReason>,
    /// The properties left undecided because [the system does not preserve
    /// them](crate::system::TransitionSystem::preserves), or because a bound cuts runs before their goal.
    pub unpreserved: PropertySet,
    /// Another search, which decided properties that are in `unpreserved`. After a complete search, it is the second
    /// search for deadlocks and liveness. Otherwise it has another [`Method`], and may have a `future` itself. What it
    /// found is in `findings`.
    pub future: Option<FutureSearch>,
    /// Why the search proves nothing: a reduction or an observation [was
    /// unsound](crate::system::TransitionSystem::confirm), or there is no initial state. `findings` then has only those
    /// that live nodes confirm, and they need not be the shortest.
    pub refused: Option<String>,
    /// The counts.
    pub statistics: Statistics,
    /// The resources used.
    pub effort: Effort,
}

impl Exploration {
    /// The answer for a property of the given kind.
    pub fn verdict(&self, property_ix: usize, kind: PropertyKind) -> Verdict {
        Decisions::from(self).verdict(property_ix, kind)
    }

    /// The kind of this search.
    pub fn method(&self) -> Method {
        match self.statistics {
            _ if self.statistics.widths.is_empty() && self.statistics.graph_us == COMMUTING_GRAPH_US => {
                Method::Commuting
            }
            _ if self.statistics.widths.is_empty() && self.statistics.graph_us == DECOUPLED_GRAPH_US => {
                Method::Decoupled
            }
            _ if self.statistics.widths.is_empty() && self.statistics.graph_us == RESEND_GRAPH_US => Method::Resend,
            // Only the full search has levels, and walks store no states.
            Statistics { distinct: 1.., depth: 0, .. } if self.statistics.widths.is_empty() => Method::Reduced,
            Statistics { generated: 1.., depth: 0, .. } if self.statistics.widths.is_empty() => Method::Walks,
            _ => Method::Full,
        }
    }

    /// Whether it is a full search that has visited every reachable state.
    pub fn has_seen_all(&self) -> bool {
        self.ended == Ended::Complete && self.method() == Method::Full
    }

    /// The search that this one has left a property to, if there is one.
    pub fn deciding(&self, property_ix: usize) -> Option<&FutureSearch> {
        self.future
            .as_ref()
            .filter(|_| self.unpreserved.contains(property_ix))
            .map(|future| future.deciding(property_ix))
    }

    /// The kind of the search that is responsible for a property.
    pub fn method_of(&self, property_ix: usize) -> Method {
        self.deciding(property_ix).map_or(self, |search| &search.exploration).method()
    }

    /// Whether no path to a finding of the property is shorter than the one that was found.
    pub fn is_shortest(&self, property_ix: usize, kind: PropertyKind) -> bool {
        Decisions::from(self).is_shortest(property_ix, kind)
    }

    /// For a property that a limit left undecided: the number of steps from the start within which nothing was found.
    /// `None` if nothing is known.
    pub fn clear_steps(&self, property_ix: usize, kind: PropertyKind) -> Option<u32> {
        Decisions::from(self).clear_steps(property_ix, kind)
    }
}

/// Another search: of [another system](Explain::second_search) for deadlocks and liveness, or by another [`Method`].
#[derive(Clone)]
pub struct FutureSearch {
    /// How it ended, and its numbers.
    pub exploration: Box<Exploration>,
    /// The system that its paths belong to.
    pub system: Arc<dyn Explain>,
}

impl FutureSearch {
    /// This search, or the one that it has left a property to.
    pub fn deciding(&self, property_ix: usize) -> &Self {
        self.exploration.deciding(property_ix).unwrap_or(self)
    }
}

impl fmt::Debug for FutureSearch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("FutureSearch").field("exploration", &self.exploration).finish_non_exhaustive()
    }
}

#[doc(hidden)]
impl From<&Decisions> for Exploration {
    fn from(decisions: &Decisions) -> Self {
        let all = PropertySet::of(decisions.findings().len(), |_| true);
        let cut = all.filter(|ix| decisions.cuts().leaves_open(ix) && decisions.findings()[ix].is_none());
        let link = |search: &SearchRun, future: Option<FutureSearch>| {
            let mut statistics = search.statistics.clone();
            if search.method == Method::Commuting {
                statistics.graph_us = COMMUTING_GRAPH_US;
            } else if search.method == Method::Decoupled {
                statistics.graph_us = DECOUPLED_GRAPH_US;
            } else if search.method == Method::Resend {
                statistics.graph_us = RESEND_GRAPH_US;
            }
            // `method` needs a count.
            statistics.distinct = statistics.distinct.max((search.method == Method::Reduced).into());
            statistics.generated = statistics.generated.max((search.method == Method::Walks).into());
            Self {
                ended: search.ended,
                findings: decisions.findings().to_vec(),
                graph_cut: search.graph_cut,
                unpreserved: all.without(search.answers).union(cut),
                future,
                refused: search.unsound.clone(),
                statistics,
                effort: search.effort,
            }
        };
        // Every search with a system of its own is in the list, also if it is the first.
        let future = decisions.searches().iter().rev().fold(None, |future, search| match &search.system {
            Some(system) => {
                Some(FutureSearch { exploration: Box::new(link(search, future)), system: Arc::clone(system) })
            }
            None => future,
        });
        let first = link(decisions.first(), future);
        if decisions.first().system.is_some() { Self { unpreserved: all, ..first } } else { first }
    }
}

#[doc(hidden)]
impl From<&Exploration> for Decisions {
    fn from(exploration: &Exploration) -> Self {
        let run = |link: &Exploration, system: Option<Arc<dyn Explain>>| SearchRun {
            method: link.method(),
            ended: link.ended,
            answers: PropertySet::of(link.findings.len(), |ix| !link.unpreserved.contains(ix)),
            graph_cut: link.graph_cut,
            proved_before_cut: PropertySet::EMPTY,
            unsound: link.refused.clone(),
            statistics: link.statistics.clone(),
            subtotals: Default::default(),
            effort: link.effort,
            has_presumed_answer: false,
            starved: PropertySet::EMPTY,
            system,
        };
        let list = std::iter::successors(exploration.future.as_ref(), |search| search.exploration.future.as_ref());
        let mut others = list.map(|search| run(&search.exploration, Some(Arc::clone(&search.system))));
        let mut first = run(exploration, None);
        if first.method != Method::Full
            && let Some(listed) = others.next()
        {
            first = SearchRun { answers: listed.answers, system: listed.system, ..first };
        }
        let mut decisions = Self::new(first, exploration.findings.clone());
        others.for_each(|search| decisions.add(search));
        decisions
    }
}
