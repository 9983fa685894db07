//! The transitions out of one state, as edits of its words.

use super::{ActionKind, PropertySet, StepKind, Word};

/// The transitions out of one state. A reusable buffer: filled by
/// [`TransitionSystem::successors`](super::TransitionSystem::successors), read by searches.
#[derive(Debug)]
pub struct Successors {
    asked: PropertySet,
    /// `(position, new word)`, the edits of all successors one after the other.
    edits: Vec<(u32, Word)>,
    entries: Vec<Entry>,
    /// Number of steps ruled out, by kind. `None` if there are none.
    ruled_out: Option<[u32; ActionKind::ALL.len()]>,
    /// One bit for each kind: whether such a step leaves the explored state space.
    beyond: u32,
    /// Whether a [voluntary](Self::mark_voluntary) step does.
    may_go_beyond: bool,
    /// Whether any other optional step does.
    has_optional_cut: bool,
    ignores_assumptions: bool,
    /// A lower bound on the states that follow without a fault, if computing a step has looked ahead.
    ahead_count: usize,
}

#[derive(Clone, Copy, Debug)]
struct Entry {
    /// Where its edits end in `edits`; they start where the previous entry's end.
    end: u32,
    kind: StepKind,
    visible: bool,
    optional: bool,
    voluntary: bool,
}

/// One transition.
#[derive(Clone, Copy, Debug)]
pub struct Successor<'a> {
    /// The kind of step.
    pub kind: ActionKind,
    /// Whether the step may give a requested property a new finding. An invisible step changes nothing that those
    /// properties read.
    pub visible: bool,
    /// Whether fairness never requires the step although it is not a fault: it delivers a message that is ignored or
    /// may have been missed, it is an [early timeout](crate::cluster#timeouts), or its timer is
    /// [not fair](crate::model::Protocol::is_fair). A run may end if only such steps are enabled. A run that takes one
    /// is fair to its instance.
    pub optional: bool,
    /// `(position, new word)`. Each position occurs at most once, and each edit changes its word.
    pub edits: &'a [(u32, Word)],
}

impl Successor<'_> {
    /// Whether the step is neither a fault nor optional.
    #[inline]
    pub(crate) fn is_onward(self) -> bool {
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
    #[doc(hidden)]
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

impl Successors {
    /// An empty buffer that tracks visibility for `properties`.
    pub fn asking(properties: PropertySet) -> Self {
        Self {
            asked: properties,
            edits: Vec::new(),
            entries: Vec::new(),
            ruled_out: None,
            beyond: 0,
            may_go_beyond: false,
            has_optional_cut: false,
            ignores_assumptions: false,
            ahead_count: 0,
        }
    }

    /// An empty buffer that also gets the steps which assumptions block.
    pub(crate) fn ignoring_assumptions() -> Self {
        Self { ignores_assumptions: true, ..Self::default() }
    }

    pub(crate) fn ignores_assumptions(&self) -> bool {
        self.ignores_assumptions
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

    /// Removes all successors.
    #[inline]
    pub fn clear(&mut self) {
        self.edits.clear();
        self.entries.clear();
        self.ruled_out = None;
        self.beyond = 0;
        self.may_go_beyond = false;
        self.has_optional_cut = false;
        self.ahead_count = 0;
    }

    /// Notes that at least this many states follow without a fault.
    pub(crate) fn note_ahead(&mut self, count: usize) {
        self.ahead_count = self.ahead_count.max(count);
    }

    /// The most that was [noted](Self::note_ahead).
    pub(crate) fn ahead_count(&self) -> usize {
        self.ahead_count
    }

    /// Adds an edit to the pending successor, which [`finish_if_edited`](Self::finish_if_edited) completes. The
    /// position must not be edited yet, and the word must differ from the current one.
    #[inline]
    pub fn edit(&mut self, position: usize, word: Word) {
        self.edits.push((position as u32, word));
    }

    /// Completes the pending successor, unless it has no edits.
    ///
    /// Returns whether a successor was added.
    #[inline]
    pub fn finish_if_edited(&mut self, kind: ActionKind, visible: bool) -> bool {
        self.finish(kind.into(), visible)
    }

    /// Like [`finish_if_edited`](Self::finish_if_edited).
    #[inline]
    pub(crate) fn finish(&mut self, kind: StepKind, visible: bool) -> bool {
        let edited = !self.unfinished().is_empty();
        if edited {
            self.entries.push(Entry { end: self.edits.len() as u32, kind, visible, optional: false, voluntary: false });
        }
        edited
    }

    /// Marks a successor as [optional](Successor::optional).
    ///
    /// # Panics
    /// If `index` is out of range.
    pub fn mark_optional(&mut self, index: usize) {
        self.entries[index].optional = true;
    }

    /// Marks a successor as optional, and yet as a [way on](Self::ways_on): a user is free to take it.
    pub(crate) fn mark_voluntary(&mut self, index: usize) {
        self.mark_optional(index);
        self.entries[index].voluntary = true;
    }

    /// Like [`rule_out`](Self::rule_out), for a voluntary step.
    pub(crate) fn rule_out_voluntary(&mut self, kind: ActionKind) {
        self.assume_away(kind);
        self.may_go_beyond = true;
    }

    /// Like [`rule_out`](Self::rule_out), for a step on which no goal may depend.
    pub(crate) fn rule_out_optional(&mut self, kind: ActionKind) {
        self.assume_away(kind);
        self.has_optional_cut = true;
    }

    /// Cuts the run at the next tick, which is not counted as a step.
    pub(crate) fn cut_time(&mut self) {
        self.beyond |= 1 << ActionKind::Tick as u32;
    }

    /// Whether any step leaves the explored state space, even a fault.
    pub(crate) fn has_cut(&self) -> bool {
        self.beyond != 0 || self.may_go_beyond || self.has_optional_cut
    }

    /// The steps by which a goal stays possible, each with its index.
    pub(crate) fn ways_on(&self) -> impl Iterator<Item = (usize, Successor<'_>)> {
        self.iter().enumerate().filter(|(index, successor)| successor.is_onward() || self.entries[*index].voluntary)
    }

    /// Whether such a step leaves the explored state space.
    pub(crate) fn may_escape(&self) -> bool {
        self.may_go_beyond || self.escapes()
    }

    /// Where the edits of the last finished successor end.
    #[inline]
    fn finished(&self) -> usize {
        self.entries.last().map_or(0, |entry| entry.end as usize)
    }

    /// Discards the pending edits.
    #[inline]
    pub fn abandon(&mut self) {
        self.edits.truncate(self.finished());
    }

    /// The edits since the last finished successor.
    #[inline]
    pub fn unfinished(&self) -> &[(u32, Word)] {
        &self.edits[self.finished()..]
    }

    /// Discards the pending edits because they leave the explored state space. The step is still enabled, so the state
    /// is not terminal.
    pub fn rule_out(&mut self, kind: ActionKind) {
        self.assume_away(kind);
        self.beyond |= 1 << kind as u32;
    }

    /// Discards the pending edits, and counts the step as ruled out. It is not enabled, so it does not prevent a
    /// deadlock.
    pub fn assume_away(&mut self, kind: ActionKind) {
        self.abandon();
        self.ruled_out.get_or_insert_default()[kind as usize] += 1;
    }

    /// Whether a step of this kind leaves the explored state space.
    pub fn leads_beyond(&self, kind: ActionKind) -> bool {
        self.beyond >> kind as u32 & 1 == 1
    }

    /// Number of steps of this kind that violate an assumption or leave the explored state space.
    pub fn ruled_out(&self, kind: ActionKind) -> u32 {
        self.ruled_out.map_or(0, |ruled_out| ruled_out[kind as usize])
    }

    /// Number of steps ruled out, indexed by [`ActionKind`]. `None` if there are none.
    #[inline]
    pub fn all_ruled_out(&self) -> Option<&[u32; ActionKind::ALL.len()]> {
        self.ruled_out.as_ref()
    }

    /// Whether a step is enabled that is neither a fault nor optional, even one that leaves the explored state space.
    #[inline]
    pub fn goes_on(&self) -> bool {
        self.entries.iter().any(|entry| !entry.kind.is_fault() && !entry.optional) || self.escapes()
    }

    /// Whether a step that is no fault leaves the explored state space.
    #[inline]
    pub(crate) fn escapes(&self) -> bool {
        self.beyond != 0 && ActionKind::ALL.into_iter().any(|kind| !kind.is_fault() && self.leads_beyond(kind))
    }

    /// Number of successors.
    pub fn len(&self) -> usize {
        self.entries.len()
    }

    /// Whether there are none.
    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// Adds a successor that changes one word.
    #[inline]
    pub(crate) fn push(&mut self, position: usize, word: Word, kind: StepKind, visible: bool) {
        self.edit(position, word);
        self.entries.push(Entry { end: self.edits.len() as u32, kind, visible, optional: false, voluntary: false });
    }

    /// The edits of all successors, one after the other.
    #[inline]
    pub(crate) fn edits(&self) -> &[(u32, Word)] {
        &self.edits[..self.finished()]
    }

    /// The kind of one successor.
    ///
    /// # Panics
    /// If `index` is out of range.
    #[doc(hidden)]
    pub fn kind(&self, index: usize) -> StepKind {
        self.entries[index].kind
    }

    /// The kind of each successor.
    #[inline]
    pub(crate) fn kinds(&self) -> impl Iterator<Item = StepKind> {
        self.entries.iter().map(|entry| entry.kind)
    }

    /// The successors, in order.
    #[inline]
    pub fn iter(&self) -> impl Iterator<Item = Successor<'_>> {
        let mut start = 0;
        self.entries.iter().map(move |entry| {
            let edits = &self.edits[start..entry.end as usize];
            start = entry.end as usize;
            Successor { kind: entry.kind.action_kind(), visible: entry.visible, optional: entry.optional, edits }
        })
    }
}
