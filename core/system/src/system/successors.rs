//! What are the transitions out of one state, and which steps were left out?
//!
//! A state is a vector of integers, its *words*. A step changes few of them, so a transition is stored as its *edits*:
//! the new word at each position that changes. A system adds the edits of a step one by one. They are *pending* until
//! it finishes the step or discards it.
//!
//! # Example
//!
//! In the state `[4, 7, 0]`:
//!
//! ```text
//! out.edit(0, 5); out.edit(1, 8); out.finish_if_edited(Deliver, true);   // successor 0 is [5, 8, 0]
//!                                 out.finish_if_edited(Deliver, true);   // no edit, so no transition
//! out.edit(0, 6);                 out.rule_out(Timeout);                 // beyond a bound, so no transition
//! out.edit(2, 1);                 out.finish_if_edited(Crash, true);     // successor 1 is [4, 7, 1]
//! ```
//!
//! Now `len()` is 2, `ruled_out(Timeout)` is 1, and `escapes()` is true.
//!
//! # What a run can rely on
//!
//! | a step is | if | fairness can require it | it keeps a goal possible |
//! |---|---|---|---|
//! | *onward* | it is none of the following | yes | yes |
//! | *voluntary* | it is optional, but a user is free to take it | no | yes |
//! | *optional* | the system marks it so, like the delivery of an ignored message | no | no |
//! | a *fault* | its [kind](StepKind::is_fault) says so | no | no |
//!
//! The onward and the voluntary steps are the *ways on*.
//!
//! # Steps without a transition
//!
//! A step that breaks an assumption is *assumed away*: it is not enabled. A step that passes a bound of the model is
//! *cut*: it is enabled, and leaves the explored state space. Both count as *ruled out*. Verdicts about deadlocks and
//! liveness depend on what was cut, so the buffer answers three questions:
//!
//! | method | is true if the cut steps include |
//! |---|---|
//! | [`escapes`](Successors::escapes) | an onward step |
//! | [`may_escape`](Successors::may_escape) | a way on |
//! | [`has_cut`](Successors::has_cut) | any step |

use super::{PropertySet, StepKind, Word};

/// The transitions out of one state. A reusable buffer: filled by
/// [`TransitionSystem::successors`](super::TransitionSystem::successors), read by searches.
#[derive(Debug)]
pub struct Successors {
    /// The properties for which visibility is tracked. [`clear`](Self::clear) keeps them.
    asked: PropertySet,
    /// `(position, new word)`: the edits of all successors one after the other, and then the pending ones.
    edits: Vec<(u32, Word)>,
    /// Indexed by successor. Their `edits_end` ascend strictly, because each has an edit.
    entries: Vec<SuccessorEntry>,
    /// Indexed like [`StepKind::BASIC`]: the number of steps that were assumed away or cut. `None` if all are 0, so that most
    /// states need not reset the array.
    ruled_out: Option<[u32; StepKind::BASIC.len()]>,
    /// One bit for each basic [`StepKind`]: whether a step of that kind is cut which is not optional.
    cut_kinds: u32,
    /// Whether a voluntary step is cut.
    has_voluntary_cut: bool,
    /// Whether any other optional step is cut.
    has_optional_cut: bool,
    /// Whether the system should keep the steps that break an assumption. [`clear`](Self::clear) keeps it.
    ignores_assumptions: bool,
    /// Whether a system that prunes should give the real states instead. [`clear`](Self::clear) keeps it.
    is_unpruned: bool,
    /// A lower bound on the states that follow without a fault. 0 unless computing a step has looked ahead.
    ahead_count: usize,
}

/// A finished successor, without its edits.
#[derive(Clone, Copy, Debug)]
struct SuccessorEntry {
    /// Where its edits end in [`Successors::edits`]. They start where those of the previous entry end.
    edits_end: u32,
    kind: StepKind,
    visible: bool,
    optional: bool,
    /// Implies `optional`.
    voluntary: bool,
}

/// One transition.
#[derive(Clone, Copy, Debug)]
pub struct Successor<'a> {
    /// The [basic](StepKind::basic) kind of the step. [`Successors::kind`] has the exact one.
    pub kind: StepKind,
    /// Whether the step may give a requested property a new finding. An invisible step changes nothing that those
    /// properties read.
    pub visible: bool,
    /// Whether fairness never requires the step although it is not a fault: it delivers a message that is ignored or
    /// may have been missed, it is an early timeout, or its timer is
    /// not fair. A run may end if only such steps are enabled. A run that takes one
    /// is fair to its instance.
    pub optional: bool,
    /// `(position, new word)`. Each position occurs at most once, and each edit changes its word.
    pub edits: &'a [(u32, Word)],
}

impl Successor<'_> {
    /// Whether the step is neither a fault nor optional, so that a run can rely on it.
    #[inline]
    pub fn is_onward(self) -> bool {
        !self.kind.is_fault() && !self.optional
    }

    /// Applies the edits, turning `state` into the successor.
    #[inline]
    pub fn apply(&self, state: &mut [Word]) {
        for &(position, word) in self.edits {
            state[position as usize] = word;
        }
    }

    /// The state that this step leads to from `state`.
    #[inline]
    pub fn after(&self, state: &[Word]) -> Box<[Word]> {
        let mut next = Box::from(state);
        self.apply(&mut next);
        next
    }
}

impl Default for Successors {
    fn default() -> Self {
        Self::asking(PropertySet::ALL)
    }
}

/// What a search asks of the system.
impl Successors {
    /// An empty buffer that tracks visibility for `properties`.
    pub fn asking(properties: PropertySet) -> Self {
        Self {
            asked: properties,
            edits: Vec::new(),
            entries: Vec::new(),
            ruled_out: None,
            cut_kinds: 0,
            has_voluntary_cut: false,
            has_optional_cut: false,
            ignores_assumptions: false,
            is_unpruned: false,
            ahead_count: 0,
        }
    }

    /// An empty buffer that also gets the steps which assumptions block.
    pub fn ignoring_assumptions() -> Self {
        Self { ignores_assumptions: true, ..Self::default() }
    }

    /// Whether the system should add the steps which assumptions block, like any others.
    pub fn ignores_assumptions(&self) -> bool {
        self.ignores_assumptions
    }

    /// An empty buffer that gets the real states, even from a system that [prunes](super::Pruning) them.
    pub fn unpruned() -> Self {
        Self { is_unpruned: true, ..Self::default() }
    }

    /// Whether the system should leave the abandoned calls in its states.
    pub fn is_unpruned(&self) -> bool {
        self.is_unpruned
    }

    /// The properties for which visibility is tracked.
    #[inline]
    pub fn asked(&self) -> PropertySet {
        self.asked
    }

    /// Sets the properties for which visibility is tracked.
    pub fn ask(&mut self, properties: PropertySet) {
        self.asked = properties;
    }
}

/// How a system adds transitions.
impl Successors {
    /// Removes all successors, and forgets the steps that were ruled out. What the buffer asks for stays.
    #[inline]
    pub fn clear(&mut self) {
        self.edits.clear();
        self.entries.clear();
        self.ruled_out = None;
        self.cut_kinds = 0;
        self.has_voluntary_cut = false;
        self.has_optional_cut = false;
        self.ahead_count = 0;
    }

    /// Adds an edit to the pending successor, which [`finish_if_edited`](Self::finish_if_edited) completes. The
    /// position must not be edited yet, and the word must differ from the current one.
    #[inline]
    pub fn edit(&mut self, position: usize, word: Word) {
        self.edits.push((position as u32, word));
    }

    /// The pending edits: those since the last finished successor.
    #[inline]
    pub fn unfinished(&self) -> &[(u32, Word)] {
        &self.edits[self.finished_edit_count()..]
    }

    /// Completes the pending successor, unless it has no edits: a step that changes nothing is no transition.
    ///
    /// Returns whether a successor was added.
    #[inline]
    pub fn finish_if_edited(&mut self, kind: StepKind, visible: bool) -> bool {
        let is_edited = !self.unfinished().is_empty();
        if is_edited {
            self.push_entry(kind, visible);
        }
        is_edited
    }

    /// Adds a successor that changes one word. The word must differ from the current one.
    #[inline]
    pub fn push(&mut self, position: usize, word: Word, kind: StepKind, visible: bool) {
        self.edit(position, word);
        self.push_entry(kind, visible);
    }

    /// Makes a successor of all pending edits.
    #[inline]
    fn push_entry(&mut self, kind: StepKind, visible: bool) {
        debug_assert!(!self.unfinished().is_empty(), "a transition changes its state");
        let edits_end = self.edits.len() as u32;
        self.entries.push(SuccessorEntry { edits_end, kind, visible, optional: false, voluntary: false });
    }

    /// The number of edits that belong to finished successors. The pending ones follow them.
    #[inline]
    fn finished_edit_count(&self) -> usize {
        self.entries.last().map_or(0, |entry| entry.edits_end as usize)
    }

    /// Marks a successor as [optional](Successor::optional).
    ///
    /// # Panics
    /// If `index` is out of range.
    pub fn mark_optional(&mut self, index: usize) {
        self.entries[index].optional = true;
    }

    /// Marks a successor as optional, and yet as a [way on](Self::ways_on): a user is free to take it.
    pub fn mark_voluntary(&mut self, index: usize) {
        self.mark_optional(index);
        self.entries[index].voluntary = true;
    }

    /// Notes that at least `count` states follow without a fault. A search with a lower limit can then give up at once.
    pub fn note_ahead(&mut self, count: usize) {
        self.ahead_count = self.ahead_count.max(count);
    }
}

/// How a system leaves out steps.
impl Successors {
    /// Discards the pending edits, and records nothing.
    #[inline]
    pub fn abandon(&mut self) {
        self.edits.truncate(self.finished_edit_count());
    }

    /// Discards the pending edits, and counts the step as ruled out. It is not enabled, so it does not prevent a
    /// deadlock.
    pub fn assume_away(&mut self, kind: StepKind) {
        self.abandon();
        self.ruled_out.get_or_insert_default()[kind.basic_ix()] += 1;
    }

    /// Discards the pending edits because they leave the explored state space. The step is still enabled, so the state
    /// is not terminal.
    #[inline]
    pub fn rule_out(&mut self, kind: StepKind) {
        self.assume_away(kind);
        self.cut_kinds |= 1 << kind.basic() as u32;
    }

    /// Discards the pending edits of a voluntary step that is cut. A run may stop before it, but a goal may lie behind
    /// it.
    pub fn rule_out_voluntary(&mut self, kind: StepKind) {
        self.assume_away(kind);
        self.has_voluntary_cut = true;
    }

    /// Discards the pending edits of an optional step that is cut. A run may stop before it, and no goal may depend on
    /// it.
    pub fn rule_out_optional(&mut self, kind: StepKind) {
        self.assume_away(kind);
        self.has_optional_cut = true;
    }

    /// Records that the next tick is cut, so that the state is not terminal. The tick is not counted as ruled out.
    pub fn cut_time(&mut self) {
        self.cut_kinds |= 1 << StepKind::Tick as u32;
    }
}

/// The transitions, as searches read them.
impl Successors {
    /// Number of successors.
    pub fn len(&self) -> usize {
        self.entries.len()
    }

    /// Whether there is no successor.
    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// The successors, in order.
    #[inline]
    pub fn iter(&self) -> impl Iterator<Item = Successor<'_>> {
        // The edits of each successor start where those of the one before end.
        let mut start = 0;
        self.entries.iter().map(move |entry| {
            let edits = &self.edits[start..entry.edits_end as usize];
            start = entry.edits_end as usize;
            Successor { kind: entry.kind.basic(), visible: entry.visible, optional: entry.optional, edits }
        })
    }

    /// The steps by which a goal stays possible, the onward and the voluntary ones. Each comes with its index among all
    /// successors.
    pub fn ways_on(&self) -> impl Iterator<Item = (usize, Successor<'_>)> {
        self.iter().enumerate().filter(|(index, successor)| successor.is_onward() || self.entries[*index].voluntary)
    }

    /// The edits of all successors, one after the other, without the pending ones.
    #[inline]
    pub fn edits(&self) -> &[(u32, Word)] {
        &self.edits[..self.finished_edit_count()]
    }

    /// The kind of one successor. It distinguishes more faults than [`Successor::kind`].
    ///
    /// # Panics
    /// If `index` is out of range.
    pub fn kind(&self, index: usize) -> StepKind {
        self.entries[index].kind
    }

    /// The [kind](Self::kind) of each successor, in order.
    #[inline]
    pub fn kinds(&self) -> impl Iterator<Item = StepKind> {
        self.entries.iter().map(|entry| entry.kind)
    }

    /// Whether a step is enabled that is neither a fault nor optional, even one that leaves the explored state space.
    #[inline]
    pub fn goes_on(&self) -> bool {
        self.entries.iter().any(|entry| !entry.kind.is_fault() && !entry.optional) || self.escapes()
    }

    /// A lower bound on the states that follow without a fault: the largest count that was [noted](Self::note_ahead).
    pub fn ahead_count(&self) -> usize {
        self.ahead_count
    }
}

/// The steps that were left out, as searches read them.
impl Successors {
    /// Number of steps of this basic kind that violate an assumption or leave the explored state space.
    pub fn ruled_out(&self, kind: StepKind) -> u32 {
        self.ruled_out.map_or(0, |ruled_out| ruled_out[kind.basic_ix()])
    }

    /// Number of steps ruled out, indexed like [`StepKind::BASIC`]. `None` if there are none.
    #[inline]
    pub fn all_ruled_out(&self) -> Option<&[u32; StepKind::BASIC.len()]> {
        self.ruled_out.as_ref()
    }

    /// Whether a step of this basic kind leaves the explored state space. Optional steps do not count.
    pub fn leads_beyond(&self, kind: StepKind) -> bool {
        self.cut_kinds >> kind.basic() as u32 & 1 == 1
    }

    /// Whether an onward step is cut. The state is then no deadlock, whatever its transitions are.
    #[inline]
    pub fn escapes(&self) -> bool {
        // Most states have no cut, and skip the loop.
        self.cut_kinds != 0 && StepKind::BASIC.into_iter().any(|kind| !kind.is_fault() && self.leads_beyond(kind))
    }

    /// Whether an onward or a voluntary step is cut. A goal may then be reachable outside the explored states.
    pub fn may_escape(&self) -> bool {
        self.has_voluntary_cut || self.escapes()
    }

    /// Whether any step is cut, even a fault. Some run then continues outside the explored states.
    pub(crate) fn has_cut(&self) -> bool {
        self.cut_kinds != 0 || self.has_voluntary_cut || self.has_optional_cut
    }
}
