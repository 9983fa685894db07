//! What a node can still send, and whether a message can still change it.

use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashMap};

use super::bits::Bits;
use super::graphs::{EventId, Graphs, SlotId, Step};
use super::guards::Guard;
use crate::engine::StopReason;
use crate::reduced::Numbered;
use crate::system::Cause;

/// The number of a set of messages.
pub(super) type SetId = u32;

/// The set without messages.
pub(super) const NOTHING: SetId = 0;

/// Reports the work so far, and says whether the search must end.
pub(super) type Poll<'p> = &'p mut dyn FnMut(&Graphs<'_>) -> Result<(), StopReason>;

/// A question about all slots that can follow one.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Question {
    about: About,
    may_crash: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum About {
    /// The messages that the node may send.
    Sends,
    /// Those that it may send to a peer, if it gets only this set of messages from that peer.
    SendsTo(u32, SetId),
    /// The messages with which it may answer this one.
    Answers(EventId),
}

/// A slot on the path of a depth-first search.
struct Visit {
    slot: SlotId,
    next_edge: usize,
    /// Its place on the stack of open slots, and the lowest place that it reaches.
    place: usize,
    low: usize,
    sum: Bits,
}

/// An answer is a set of messages, or `None` if the message of the question may change the node.
pub(super) struct Futures {
    sets: Numbered<Bits>,
    /// The answers that were given.
    given: IndexMap<(SlotId, Question), Option<SetId>, FxBuildHasher>,
    /// These and the answers for the slots that follow.
    memo: FxHashMap<(SlotId, Question), Option<SetId>>,
    /// By slot: its place on the stack of the current search.
    places: FxHashMap<SlotId, usize>,
}

impl Futures {
    pub(super) fn new() -> Self {
        let (given, memo, places) = Default::default();
        Self { sets: Numbered::from_iter([Bits::default()]), given, memo, places }
    }

    pub(super) fn set(&self, set: SetId) -> &Bits {
        &self.sets[set as usize]
    }

    /// The messages that a node may send from this slot on.
    pub(super) fn sends(&mut self, graphs: &mut Graphs<'_>, slot: SlotId, may_crash: bool) -> &Bits {
        let set = self.ask(graphs, slot, Question { about: About::Sends, may_crash });
        self.set(set.expect("only a question about a message has no set"))
    }

    /// The messages that a node may send to a peer which stands still. `inbox` has the messages from that peer.
    pub(super) fn sends_to(
        &mut self,
        graphs: &mut Graphs<'_>,
        (slot, may_crash): (SlotId, bool),
        peer: usize,
        inbox: Bits,
    ) -> &Bits {
        let about = About::SendsTo(peer as u32, self.sets.insert_full(inbox).0 as SetId);
        let set = self.ask(graphs, slot, Question { about, may_crash });
        self.set(set.expect("only a question about a message has no set"))
    }

    /// What a message may be answered with from this slot on. `None` if it may do more than that.
    #[inline]
    pub(super) fn answers(
        &mut self,
        graphs: &mut Graphs<'_>,
        (slot, may_crash): (SlotId, bool),
        message: EventId,
    ) -> Option<SetId> {
        let may_crash = may_crash && !graphs.lacks(Guard::Revival);
        self.ask(graphs, slot, Question { about: About::Answers(message), may_crash })
    }

    #[inline]
    fn ask(&mut self, graphs: &mut Graphs<'_>, slot: SlotId, question: Question) -> Option<SetId> {
        graphs.add_work(1);
        if let Some(answer) = self.given.get(&(slot, question)) {
            return *answer;
        }
        let answer = self.gather(graphs, slot, question);
        self.given.insert((slot, question), answer);
        answer
    }

    /// Whether the graphs still give each answer. One that keeps a message is safe, and stays true as they grow.
    ///
    /// # Errors
    /// If the search must end.
    pub(super) fn confirm(&mut self, graphs: &mut Graphs<'_>, poll: Poll<'_>) -> Result<bool, StopReason> {
        self.memo.retain(|_, answer| answer.is_none());
        let mut are_right = true;
        // A wrong answer does not end this, because the others may learn steps that the next round needs.
        for index in 0..self.given.len() {
            let (&(slot, question), &answer) = self.given.get_index(index).expect("the index is below the length");
            are_right &= answer.is_none() || self.gather(graphs, slot, question) == answer;
            poll(graphs)?;
        }
        Ok(are_right)
    }

    /// Forgets the answers that may have changed.
    pub(super) fn reset(&mut self) {
        self.given.clear();
        self.memo.retain(|_, answer| answer.is_none());
    }

    /// The union over all slots that follow, by Tarjan's algorithm.
    fn gather(&mut self, graphs: &mut Graphs<'_>, root: SlotId, question: Question) -> Option<SetId> {
        let (mut path, mut open) = (Vec::<Visit>::new(), Vec::new());
        let mut next = Some(root);
        self.places.clear();
        loop {
            if let Some(slot) = next.take() {
                graphs.add_work(2);
                match (self.memo.get(&(slot, question)), self.places.get(&slot), path.last_mut()) {
                    (Some(answer), _, None) => return *answer,
                    (Some(Some(set)), _, Some(visit)) => visit.sum.unite(&self.sets[*set as usize]),
                    (Some(None), ..) => break,
                    (None, Some(place), Some(visit)) => visit.low = visit.low.min(*place),
                    (None, ..) => {
                        let place = open.len();
                        open.push(slot);
                        self.places.insert(slot, place);
                        let Some(sum) = own_answers(graphs, slot, question.about) else { break };
                        path.push(Visit { slot, next_edge: 0, place, low: place, sum });
                    }
                }
            }
            let visit = path.last_mut().expect("the root is on the path until it has its answer");
            if let Some(step) = graphs.slot(visit.slot).edges.get(visit.next_edge).map(|step| graphs.step(*step)) {
                visit.next_edge += 1;
                if self.allows(graphs, question, step) {
                    visit.sum.extend(step.sends.iter().copied().filter(|message| match question.about {
                        About::Sends => true,
                        About::SendsTo(peer, _) => graphs.event(*message).node == peer as usize,
                        About::Answers(_) => false,
                    }));
                    next = Some(step.to).filter(|to| *to != visit.slot);
                }
                continue;
            }
            let Visit { place, low, sum, .. } = path.pop().expect("it was just read");
            if let Some(parent) = path.last_mut() {
                parent.low = parent.low.min(low);
                parent.sum.unite(&sum);
            }
            if low == place {
                let set = Some(self.sets.insert_full(sum).0 as SetId);
                self.memo.extend(open.drain(place..).map(|slot| ((slot, question), set)));
                if path.is_empty() {
                    return set;
                }
            }
        }
        // Each open slot leads to the one that the message changes.
        self.memo.extend(open.into_iter().map(|slot| ((slot, question), None)));
        None
    }

    fn allows(&self, graphs: &Graphs<'_>, question: Question, step: &Step) -> bool {
        let event = graphs.event(step.event);
        match question.about {
            _ if event.cause == Cause::Crash => question.may_crash,
            About::SendsTo(peer, inbox) if event.sender == Some(peer as usize) => self.set(inbox).contains(step.event),
            About::Sends | About::SendsTo(..) | About::Answers(_) => true,
        }
    }

    /// An estimate of the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        self.sets.len() * 96 + self.given.len() * 56 + self.memo.capacity() * 32
    }
}

/// What the message of a question is answered with in this slot. `None` if it does more.
fn own_answers(graphs: &mut Graphs<'_>, slot: SlotId, about: About) -> Option<Bits> {
    let About::Answers(message) = about else { return Some(Bits::default()) };
    let Some(step) = graphs.compute(slot, message) else { return Some(Bits::default()) };
    graphs.step(step).is_answer().then_some(())?;
    // The search may drop the message, and never take this step. But in earlier states its answer is a threat.
    if !graphs.step(step).is_ignored() && !graphs.lacks(Guard::LearnedAnswers) {
        graphs.learn(step);
    }
    Some(graphs.step(step).sends.iter().copied().collect())
}
