//! What the nodes have done in a search, and what the verdicts therefore omit.
//!
//! A journal is a set of facts about the distinct steps of a node, so it does not depend on the order of the search.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard, PoisonError, RwLock};

use quorate::__private::tokio::caveats::{self, Caveat};
use rustc_hash::FxHashSet;

use super::neighbours::{DEEP_INPUTS_MAX, YIELDS_MAX};
use super::sandbox::Facility;
use crate::program::Program;
use crate::task::Place;

/// The most places in a line.
const PLACES_MAX: usize = 3;

/// Something that a node has done in some step. Lines are in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fact {
    Uses(Facility),
    /// Several tasks of the program have run.
    SeveralTasks,
    /// A `select!` has drawn its first branch.
    Selects,
    /// A task waits for a timer.
    Sleeps,
    /// A delay has changed the result.
    ReadsClock,
    /// Tasks wait for several replies.
    SeveralCalls,
    /// A reply has not waited for a second one, whose value could have mattered.
    SecondReply,
    /// A request or an event could be ready together with another input.
    OtherInputs,
    /// Inputs that were ready together have shown a value each.
    HidesValue,
    /// It has so many inputs since its checkpoint that fewer plans are tried.
    LongPast,
    /// It has sent a request for which the store omits this.
    Store(&'static str),
    /// It has had an input after its boot.
    Waits,
    /// Its use of facilities could not be tested.
    NoSandbox,
    /// It waits for requests.
    Accepts,
    /// `run` has returned.
    Returns,
    /// `run` has not returned, and no input can wake a task.
    Stuck,
}

type Facts = BTreeMap<Fact, BTreeSet<Place>>;

pub(crate) struct Journal {
    node: String,
    facts: Mutex<Facts>,
    /// Hashes of the steps that have been inspected.
    steps: RwLock<FxHashSet<u64>>,
}

impl Journal {
    pub(super) fn new(node: &str) -> Self {
        Self { node: node.to_owned(), facts: Mutex::default(), steps: RwLock::default() }
    }

    /// Whether this is the first call with this hash of a step.
    pub(super) fn is_new(&self, step: u64) -> bool {
        let is_known = self.steps.read().unwrap_or_else(PoisonError::into_inner).contains(&step);
        !is_known && self.steps.write().unwrap_or_else(PoisonError::into_inner).insert(step)
    }

    pub(super) fn add(&self, fact: Fact, place: Option<Place>) {
        self.facts().entry(fact).or_default().extend(place);
    }

    fn facts(&self) -> MutexGuard<'_, Facts> {
        self.facts.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// What a search of the nodes with these journals omits. `is_complete` is whether it has seen all their steps.
pub(crate) fn omissions<'a, P: Program>(journals: impl Iterator<Item = &'a Journal>, is_complete: bool) -> Vec<Caveat> {
    let mut all = Facts::new();
    let mut endless = BTreeMap::<_, Vec<&str>>::new();
    for journal in journals {
        let facts = journal.facts().clone();
        if let Some(phrase) = end_of_run(&facts, is_complete) {
            endless.entry(phrase).or_default().push(&journal.node);
        }
        facts.into_iter().for_each(|(fact, places)| all.entry(fact).or_default().extend(places));
    }
    let line = |(fact, places): (&Fact, _)| Some(not_explored::<P>(*fact)? + &listed(places));
    let endless = endless.into_iter().map(|(phrase, nodes)| format!("`run` of {} {phrase}", nodes.join(", ")));
    let premises = all.keys().filter_map(|fact| premise::<P>(*fact)).map(str::to_owned);
    let not_explored = all.iter().filter_map(line).map(Caveat::unexplored);
    let notes = endless.chain(premises).map(|note| Caveat::new(caveats::Kind::Code, note));
    not_explored.chain(notes).collect()
}

fn not_explored<P: Program>(fact: Fact) -> Option<String> {
    let phrase = match fact {
        Fact::Uses(Facility::Threads) => "what a thread or a process does that the program starts",
        Fact::Uses(Facility::RandomNumbers) => "other random numbers than the program happened to get",
        Fact::Uses(Facility::Sockets) => "other results of a real socket that the program opens",
        Fact::SeveralTasks if P::RACES => {
            return Some(format!(
                "tasks that run in parallel on several threads: here a task yields only at its first `await` after \
                 waking, and at most {YIELDS_MAX} do in a step"
            ));
        }
        Fact::SeveralTasks => "other orders of ready tasks, because `RACES` is off, and tasks that run in parallel",
        Fact::Selects => "`select!` with over 8 branches, and branches that matter only in combination",
        Fact::Sleeps if !P::TIME_PASSES => "the passing of time: no `sleep` or `timeout` ends",
        Fact::Sleeps if !P::RACES => "timers that end late, or together with an input, because `RACES` is off",
        Fact::ReadsClock => "other lengths and combinations of delays, although the program depends on them",
        Fact::SeveralCalls if !P::RACES => "two replies that are ready together, because `RACES` is off",
        Fact::SecondReply => "two replies that are ready together, where that matters only later or if they differ",
        Fact::OtherInputs => "a request or an event that is ready together with another message or event",
        Fact::HidesValue => "a value that is shown and replaced in one step, when several inputs are ready together",
        Fact::LongPast if P::RACES || P::TIME_PASSES => {
            return Some(format!(
                "most races and delays after more than {DEEP_INPUTS_MAX} inputs of a node without a checkpoint"
            ));
        }
        Fact::Store(phrase) => phrase,
        _ => return None,
    };
    Some(phrase.to_owned())
}

/// What the verdicts assume, because nothing shows whether the program does it.
fn premise<P: Program>(fact: Fact) -> Option<&'static str> {
    match fact {
        Fact::Waits if P::TIME_PASSES => Some(
            "quorate cannot see reads of a clock. It assumes that the program reads neither `SystemTime` nor \
             `std::time::Instant`, and tries delays on tokio's clock in powers of two",
        ),
        Fact::Waits => Some("quorate cannot see reads of a clock. It assumes that the program reads none"),
        Fact::NoSandbox => Some(
            "on this system quorate cannot see threads, random numbers and blocking sockets. It assumes that the \
             program uses none",
        ),
        _ => None,
    }
}

/// A server is expected to run forever.
fn end_of_run(facts: &Facts, is_complete: bool) -> Option<&'static str> {
    let has = |fact| facts.contains_key(&fact);
    let never_ends = is_complete && !has(Fact::Returns);
    match has(Fact::Stuck) {
        true if never_ends => Some("never ends: it waits for something that no input provides, such as a thread"),
        true => Some("can wait forever for something that no input provides, such as a thread"),
        false => (never_ends && !has(Fact::Accepts)).then_some("never ends"),
    }
}

fn listed(places: &BTreeSet<Place>) -> String {
    let mut parts: Vec<String> = places.iter().take(PLACES_MAX).map(Place::to_string).collect();
    parts.extend((places.len() > PLACES_MAX).then(|| format!("{} more", places.len() - PLACES_MAX)));
    if parts.is_empty() { String::new() } else { format!(" ({})", parts.join(", ")) }
}
