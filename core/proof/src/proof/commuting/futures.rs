//! What can a node still send, and can a message still change it?
//!
//! A *slot* is the state of a node without its inbox. The graph of a node has an edge for each step between slots that
//! some run may take. Every question here is about all slots that can be reached from one slot in that graph, and its
//! answer is a union of messages over them. Take the graph of a participant:
//!
//! ```text
//! idle --Prepare / sends Yes--> prepared --Commit / sends Ack--> committed --Commit / sends Ack--> committed
//! ```
//!
//! | question | answer | why |
//! |---|---|---|
//! | [`sends`](Futures::sends) from `idle` | `{Yes, Ack}` | all edges can follow |
//! | [`sends_to`](Futures::sends_to) the coordinator, with only `Prepare` from it | `{Yes}` | `Commit` does not come |
//! | [`replies`](Futures::replies) to `Commit` from `idle` | `None` | it changes the slot `prepared` |
//! | `replies` to `Commit` from `committed` | `{Ack}` | it changes no slot that can follow |
//! | `replies` to `Prepare` from `prepared` | `{}` | if the handler ignores it in both remaining slots |
//!
//! A node that may crash also has the edges of its crashes, and what follows them.
//!
//! The graphs grow while a *round*, one pass of the search, uses these answers. A further edge can enlarge a set or
//! turn it into `None`. So each set that is *given* to the round is recorded, and [`confirm`](Futures::confirm)
//! computes it again before the round counts. The answer `None` needs no record: it only keeps a message, and stays
//! true.
//!
//! `lacks(Guard::…)` is `true` only in a test, which switches that rule off to show that it is needed.

use std::ops::ControlFlow;

use quorate_search::engine::StopReason;
use quorate_system::components::{Arrival, Digraph, Tarjan};
use quorate_system::store::{Numbered, grown};
use rustc_hash::FxHashMap;

use super::graphs::{EventId, Graphs, Poll, SlotId};
use super::guards::Guard;
use crate::proof::bits::Bits;

/// The number of a set of messages. Equal sets have equal numbers, in all rounds.
pub(super) type SetId = u32;

/// The number of the empty set.
pub(super) const NO_MESSAGES: SetId = 0;

/// A question about all slots that can follow one.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct FutureQuestion {
    topic: Topic,
    /// Whether the edges of crashes are followed.
    may_crash: bool,
}

impl FutureQuestion {
    /// Returns the message whose replies the question asks for. `None` if it asks for all that the node sends.
    fn message(self) -> Option<EventId> {
        match self.topic {
            Topic::RepliesTo(message) => Some(message),
            Topic::Sends | Topic::SendsTo { .. } => None,
        }
    }
}

/// The set of messages that a question asks for.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Topic {
    /// The messages that the node may send.
    Sends,
    /// The messages that the node may send to a peer, if it gets only the messages in `inbox` from that peer.
    SendsTo { peer: u32, inbox: SetId },
    /// The messages with which the node may reply to this one. There is no such set if the message may change the node.
    RepliesTo(EventId),
}

/// How far one question has been answered for one slot.
#[derive(Clone, Copy)]
enum SlotAnswer {
    /// The running depth-first search has the slot at this place of its stack.
    Open(u32),
    /// The answer was a by-product of a search from another slot.
    Computed(SetId),
    /// The round depends on the answer, and [`Futures::given`] has it.
    Given(SetId),
}

/// The answers to one question.
type AnswersBySlot = FxHashMap<SlotId, SlotAnswer>;

/// An answer on which the round depends.
#[derive(Clone, Copy)]
struct GivenAnswer {
    slot: SlotId,
    question: FutureQuestion,
    set: SetId,
}

/// The two most frequent answers about the messages to one slot, as bits, which are faster than a map.
#[derive(Default)]
struct Fates {
    /// The messages that may change the node. That stays true as the graphs grow. They have no [`SlotAnswer`].
    live: Bits,
    /// The messages whose replies were given as [`NO_MESSAGES`]: the node ignores them forever.
    ignored: Bits,
}

/// The answers about the futures of all nodes.
pub(super) struct Futures {
    /// Indexed by [`SetId`].
    sets: Numbered<Bits>,
    /// Indexed by [`SetId`]: the messages of the set, ascending. `None` until they are needed.
    lists: Vec<Option<Box<[EventId]>>>,
    /// Every set that the current round has been given, in the order of asking.
    given: Vec<GivenAnswer>,
    /// Indexed by whether the node may crash, then by slot.
    fates: [Vec<Fates>; 2],
    /// The answers about replies. Indexed by message, then by whether the node may crash.
    reply_answers: Vec<[AnswersBySlot; 2]>,
    /// The answers to the other questions.
    send_answers: FxHashMap<FutureQuestion, AnswersBySlot>,
    /// The stacks of [`gather`](Self::gather), which keep their memory between calls.
    stacks: Tarjan<SlotVisit>,
    /// The number of all [`SlotAnswer`]s, for the estimate of memory.
    answer_count: usize,
}

impl Futures {
    pub(super) fn new() -> Self {
        Self {
            sets: Numbered::from_iter([Bits::default()]),
            lists: Vec::new(),
            given: Vec::new(),
            fates: [Vec::new(), Vec::new()],
            reply_answers: Vec::new(),
            send_answers: FxHashMap::default(),
            stacks: Tarjan::default(),
            answer_count: 0,
        }
    }

    pub(super) fn set(&self, set: SetId) -> &Bits {
        &self.sets[set as usize]
    }

    /// Returns the message at an index of a set, in ascending order. `None` past its end.
    ///
    /// Unlike an iterator, this lets the caller ask further questions between two messages.
    #[inline]
    pub(super) fn member(&mut self, set: SetId, index: usize) -> Option<EventId> {
        let list = grown(&mut self.lists, set as usize, || None);
        let messages = list.get_or_insert_with(|| self.sets[set as usize].iter().collect());
        messages.get(index).copied()
    }

    fn set_id(&mut self, set: Bits) -> SetId {
        self.sets.insert_full(set).0 as SetId
    }

    /// Returns the messages that a node may send from this slot on, whatever it receives.
    pub(super) fn sends(&mut self, graphs: &mut Graphs<'_>, slot: SlotId, may_crash: bool) -> SetId {
        let set = self.ask(graphs, slot, FutureQuestion { topic: Topic::Sends, may_crash });
        set.expect("only a question about a message has no set")
    }

    /// Returns the messages that a node may send to a peer from this slot on, while that peer takes no step.
    ///
    /// Such a peer sends nothing more. So of its messages, the node can only receive those in `inbox`.
    pub(super) fn sends_to(
        &mut self,
        graphs: &mut Graphs<'_>,
        slot: SlotId,
        may_crash: bool,
        peer: usize,
        inbox: Bits,
    ) -> &Bits {
        let topic = Topic::SendsTo { peer: peer as u32, inbox: self.set_id(inbox) };
        let set = self.ask(graphs, slot, FutureQuestion { topic, may_crash });
        self.set(set.expect("only a question about a message has no set"))
    }

    /// Returns all replies that a message may cause, in this slot or a later one. [`NO_MESSAGES`] means that the node
    /// ignores it forever.
    ///
    /// Returns `None` if the message may do more than cause replies: change a slot, or add to the history.
    #[inline]
    pub(super) fn replies(
        &mut self,
        graphs: &mut Graphs<'_>,
        slot: SlotId,
        may_crash: bool,
        message: EventId,
    ) -> Option<SetId> {
        // After a crash and a restart, a node may react to a message that it ignores now.
        let may_crash = may_crash && !graphs.lacks(Guard::Revival);
        graphs.add_work(1);

        let fates = self.fates(slot, may_crash);
        if fates.live.contains(message) {
            return None;
        }
        if fates.ignored.contains(message) {
            return Some(NO_MESSAGES);
        }

        let replies = self.ask(graphs, slot, FutureQuestion { topic: Topic::RepliesTo(message), may_crash });
        if replies == Some(NO_MESSAGES) {
            self.fates(slot, may_crash).ignored.insert(message);
        }
        replies
    }

    /// Returns the messages for which [`replies`](Self::replies) has already said that the node ignores them forever.
    ///
    /// Those answers are recorded as given, so the caller can rely on them without asking again.
    #[inline]
    pub(super) fn ignored_forever(&mut self, graphs: &Graphs<'_>, slot: SlotId, may_crash: bool) -> &Bits {
        &self.fates(slot, may_crash && !graphs.lacks(Guard::Revival)).ignored
    }

    #[inline]
    fn fates(&mut self, slot: SlotId, may_crash: bool) -> &mut Fates {
        grown(&mut self.fates[usize::from(may_crash)], slot as usize, Fates::default)
    }

    /// Returns the cached answers to a question.
    #[inline]
    fn answers_to(&mut self, question: FutureQuestion) -> &mut AnswersBySlot {
        match question.topic {
            Topic::RepliesTo(message) => {
                let by_crash = grown(&mut self.reply_answers, message as usize, Default::default);
                &mut by_crash[usize::from(question.may_crash)]
            }
            Topic::Sends | Topic::SendsTo { .. } => self.send_answers.entry(question).or_default(),
        }
    }

    /// Answers a question for the round, and records a set as given the first time. Returns `None` if the message of
    /// the question may change the node.
    fn ask(&mut self, graphs: &mut Graphs<'_>, slot: SlotId, question: FutureQuestion) -> Option<SetId> {
        graphs.add_work(1);
        if let Some(SlotAnswer::Given(set)) = self.answers_to(question).get(&slot) {
            return Some(*set);
        }

        let set = self.compute_given(graphs, slot, question)?;
        self.given.push(GivenAnswer { slot, question, set });
        Some(set)
    }

    /// Computes an answer, and caches a set as [`SlotAnswer::Given`]. The caller must ensure that `given` has that set.
    fn compute_given(&mut self, graphs: &mut Graphs<'_>, slot: SlotId, question: FutureQuestion) -> Option<SetId> {
        // The search needs both the cache and `self`.
        let mut answers = std::mem::take(self.answers_to(question));
        let count_before = answers.len();

        let set = self.gather(graphs, slot, question, &mut answers);
        if let Some(set) = set {
            answers.insert(slot, SlotAnswer::Given(set));
        }

        self.answer_count += answers.len() - count_before;
        *self.answers_to(question) = answers;
        set
    }

    /// Computes each given answer again from the graphs as they are now. Returns whether all are unchanged. If not, the
    /// round must end.
    ///
    /// # Errors
    /// If the search must end.
    pub(super) fn confirm(&mut self, graphs: &mut Graphs<'_>, poll: Poll<'_>) -> Result<bool, StopReason> {
        self.clear_caches();

        let mut are_unchanged = true;
        for index in 0..self.given.len() {
            let GivenAnswer { slot, question, set } = self.given[index];

            // After a wrong answer, a question about replies is still worth asking: it may learn steps that the next
            // round needs.
            if are_unchanged || question.message().is_some() {
                are_unchanged &= self.compute_given(graphs, slot, question) == Some(set);
                poll(graphs)?;
            }
        }
        Ok(are_unchanged)
    }

    /// Prepares for a new round, which depends on no answer yet.
    pub(super) fn reset(&mut self) {
        self.given.clear();
        self.clear_caches();
    }

    /// Forgets the answers that a new edge can change. The live messages stay, because a new edge removes no path.
    fn clear_caches(&mut self) {
        self.send_answers.clear();
        for answers in self.reply_answers.iter_mut().flatten() {
            answers.clear();
        }
        for fates in self.fates.iter_mut().flatten() {
            fates.ignored = Bits::default();
        }
        self.answer_count = 0;
    }

    /// Returns the union that a question asks for, over all slots that `root` reaches. It also caches the answer for
    /// each of those slots in `answers`.
    ///
    /// Returns `None` as soon as the message of the question changes one of the slots.
    fn gather(
        &mut self,
        graphs: &mut Graphs<'_>,
        root: SlotId,
        question: FutureQuestion,
        answers: &mut AnswersBySlot,
    ) -> Option<SetId> {
        let barred = match question.topic {
            Topic::SendsTo { peer, inbox } => graphs.messages_from(peer as usize).without(self.set(inbox)),
            Topic::Sends | Topic::RepliesTo(_) => Bits::default(),
        };

        let mut stacks = std::mem::take(&mut self.stacks);
        let mut gathering = Gathering { futures: self, graphs, question, barred, answers, last_set: NO_MESSAGES };
        let set = match stacks.search(&mut gathering, root) {
            ControlFlow::Continue(()) => Some(gathering.last_set),
            ControlFlow::Break(open_slots) => {
                // Each open slot leads to the one that the message changes, so the message is live there too.
                for slot in open_slots {
                    answers.remove(slot);
                    self.mark_live(*slot, question);
                }
                None
            }
        };
        self.stacks = stacks;
        set
    }

    /// Records that the message of a question may change the node, in this slot or a later one.
    fn mark_live(&mut self, slot: SlotId, question: FutureQuestion) {
        if let Some(message) = question.message() {
            self.fates(slot, question.may_crash).live.insert(message);
        }
    }

    /// Estimates the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        // Each of the two sets of a `Fates` may have a bit for each message.
        let fate_count = self.fates.iter().map(Vec::len).sum::<usize>();
        let fates = fate_count * (size_of::<Fates>() + self.reply_answers.len() / 4);
        let answers = self.given.len() * 24 + self.answer_count * 32 + self.send_answers.len() * 64;
        fates + self.sets.len() * 112 + answers
    }
}

/// A slot on the path of the depth-first search.
struct SlotVisit {
    slot: SlotId,
    /// The index of the first edge of the slot that has not been followed.
    next_edge: usize,
    /// The messages that were found in this slot and below it so far.
    messages: Bits,
}

/// The depth-first search for one answer, as Tarjan's algorithm sees it.
///
/// The slots of a strongly connected component reach the same slots, so they have the same answer. Each visit hands its
/// messages to its parent. So when a component closes, the visit of its first slot has the messages of all its members,
/// and of all components that they reach.
struct Gathering<'a, 'g> {
    futures: &'a mut Futures,
    graphs: &'a mut Graphs<'g>,
    question: FutureQuestion,
    /// The messages that cannot arrive. Their edges are not followed.
    barred: Bits,
    answers: &'a mut AnswersBySlot,
    /// The answer for the component that was closed last. In the end it is the answer for the root.
    last_set: SetId,
}

impl Digraph for Gathering<'_, '_> {
    type Visit = SlotVisit;

    /// Uses the cached answer for a slot, or opens the slot. Stops the search if the message of the question is live.
    #[inline]
    fn arrive(&mut self, slot: SlotId, place: u32, parent: Option<&mut SlotVisit>) -> Arrival<SlotVisit> {
        let question = self.question;
        self.graphs.add_work(2);
        if let Some(message) = question.message()
            && self.futures.fates(slot, question.may_crash).live.contains(message)
        {
            return Arrival::Stop;
        }

        match self.answers.get(&slot).copied() {
            Some(SlotAnswer::Computed(set) | SlotAnswer::Given(set)) => {
                match parent {
                    Some(parent) => parent.messages.unite(self.futures.set(set)),
                    None => self.last_set = set,
                }
                Arrival::Closed
            }
            Some(SlotAnswer::Open(place)) => Arrival::Open(place),
            None => {
                let Some(messages) = replies_in_slot(self.graphs, slot, question) else {
                    self.futures.mark_live(slot, question);
                    return Arrival::Stop;
                };
                self.answers.insert(slot, SlotAnswer::Open(place));
                Arrival::New(SlotVisit { slot, next_edge: 0, messages })
            }
        }
    }

    /// Follows the edges of a slot up to the next one that leaves it, and returns its target. If the question is about
    /// all that the node sends, the visit collects the messages of each such edge.
    #[inline]
    fn next_target(&mut self, visit: &mut SlotVisit) -> Option<SlotId> {
        for edge in &self.graphs.slot(visit.slot).edges[visit.next_edge..] {
            visit.next_edge += 1;
            let is_impossible = (edge.is_crash && !self.question.may_crash) || self.barred.contains(edge.event);
            if is_impossible {
                continue;
            }

            if self.question.message().is_none() {
                visit.messages.extend(edge.sends.iter().copied());
            }
            if edge.to != visit.slot {
                return Some(edge.to);
            }
        }
        None
    }

    /// Hands the messages of a slot to its parent, which reaches all that the slot reaches.
    #[inline]
    fn leave(&mut self, child: &SlotVisit, parent: &mut SlotVisit) {
        parent.messages.unite(&child.messages);
    }

    /// Caches the answer for all slots of a complete component.
    #[inline]
    fn close(&mut self, first: SlotVisit, members: &[SlotId]) {
        let messages = match self.question.topic {
            Topic::SendsTo { peer, .. } => first.messages.intersection(self.graphs.messages_to(peer as usize)),
            Topic::Sends | Topic::RepliesTo(_) => first.messages,
        };

        self.last_set = if messages.is_empty() { NO_MESSAGES } else { self.futures.set_id(messages) };
        self.answers.extend(members.iter().map(|slot| (*slot, SlotAnswer::Computed(self.last_set))));
    }
}

/// Returns the replies to the message of a question in exactly this slot, or `None` if the message does more there.
///
/// The set is empty if the question has no message, or if the node is down and receives nothing.
fn replies_in_slot(graphs: &mut Graphs<'_>, slot: SlotId, question: FutureQuestion) -> Option<Bits> {
    let Some(message) = question.message() else { return Some(Bits::default()) };
    let Some(step) = graphs.compute(slot, message) else { return Some(Bits::default()) };
    if !graphs.step(step).only_sends() {
        return None;
    }

    // The search may drop the message as dead, and then never takes this step. But a real run can take it, and answers
    // about earlier states must count its replies among what the node may send.
    if !graphs.step(step).is_ignored() && !graphs.lacks(Guard::LearnedAnswers) {
        graphs.learn(step);
    }
    Some(graphs.step(step).sends.iter().copied().collect())
}
