//! What a node can still send, and whether a message can still change it.

use std::ops::ControlFlow;

use rustc_hash::FxHashMap;

use super::graphs::{EventId, Graphs, SlotId};
use super::guards::Guard;
use crate::components::{Arrival, Digraph, Tarjan};
use crate::engine::StopReason;
use crate::proof::bits::Bits;
use crate::store::{Numbered, grown};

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

impl Question {
    fn message(self) -> Option<EventId> {
        if let About::Answers(message) = self.about { Some(message) } else { None }
    }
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
    sum: Bits,
}

/// A set of messages, or `None` if the message of the question may change the node.
type Answer = Option<SetId>;

/// What is known about a question in one slot.
#[derive(Clone, Copy)]
enum Entry {
    /// The current search has the slot at this place of its stack.
    Open(u32),
    Computed(SetId),
    /// The round depends on the answer.
    Given(SetId),
}

type Table = FxHashMap<SlotId, Entry>;

/// The two most frequent answers about the messages to a slot.
#[derive(Default)]
struct Fates {
    /// The messages that may change the node. That stays true as the graphs grow. They have no [`Entry`].
    live: Bits,
    /// Messages whose answer was given, and is [`NOTHING`].
    dropped: Bits,
}

pub(super) struct Futures {
    sets: Numbered<Bits>,
    /// By set: its messages. `None` until they are needed.
    lists: Vec<Option<Box<[EventId]>>>,
    /// The sets that were given as answers. An answer that keeps a message is safe, and stays true as the graphs grow.
    given: Vec<(SlotId, Question, SetId)>,
    /// By whether the node may crash, and by slot.
    fates: [Vec<Fates>; 2],
    /// By message, and by whether the node may crash.
    answers: Vec<[Table; 2]>,
    sends: FxHashMap<Question, Table>,
    /// The stacks of [`gather`](Self::gather), which keep their memory between calls.
    stacks: Tarjan<Visit>,
    entry_count: usize,
}

impl Futures {
    pub(super) fn new() -> Self {
        let (lists, given, fates, answers, sends, stacks) = Default::default();
        Self {
            sets: Numbered::from_iter([Bits::default()]),
            lists,
            given,
            fates,
            answers,
            sends,
            stacks,
            entry_count: 0,
        }
    }

    pub(super) fn set(&self, set: SetId) -> &Bits {
        &self.sets[set as usize]
    }

    /// The message of a set at this index, in ascending order.
    #[inline]
    pub(super) fn member(&mut self, set: SetId, index: usize) -> Option<EventId> {
        let list = grown(&mut self.lists, set as usize, || None);
        list.get_or_insert_with(|| self.sets[set as usize].iter().collect()).get(index).copied()
    }

    fn set_id(&mut self, set: Bits) -> SetId {
        self.sets.insert_full(set).0 as SetId
    }

    /// The messages that a node may send from this slot on.
    pub(super) fn sends(&mut self, graphs: &mut Graphs<'_>, slot: SlotId, may_crash: bool) -> SetId {
        let set = self.ask(graphs, slot, Question { about: About::Sends, may_crash });
        set.expect("only a question about a message has no set")
    }

    /// The messages that a node may send to a peer which stands still. `inbox` has the messages from that peer.
    pub(super) fn sends_to(
        &mut self,
        graphs: &mut Graphs<'_>,
        (slot, may_crash): (SlotId, bool),
        peer: usize,
        inbox: Bits,
    ) -> &Bits {
        let about = About::SendsTo(peer as u32, self.set_id(inbox));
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
    ) -> Answer {
        let may_crash = may_crash && !graphs.lacks(Guard::Revival);
        graphs.add_work(1);
        let fates = self.fates(slot, may_crash);
        if fates.live.contains(message) {
            return None;
        } else if fates.dropped.contains(message) {
            return Some(NOTHING);
        }
        let answer = self.ask(graphs, slot, Question { about: About::Answers(message), may_crash });
        self.fates(slot, may_crash).dropped.extend((answer == Some(NOTHING)).then_some(message));
        answer
    }

    /// Some messages whose [answer](Self::answers) is [`NOTHING`]. The round already depends on that.
    #[inline]
    pub(super) fn dropped(&mut self, graphs: &Graphs<'_>, (slot, may_crash): (SlotId, bool)) -> &Bits {
        &self.fates(slot, may_crash && !graphs.lacks(Guard::Revival)).dropped
    }

    #[inline]
    fn fates(&mut self, slot: SlotId, may_crash: bool) -> &mut Fates {
        grown(&mut self.fates[usize::from(may_crash)], slot as usize, Fates::default)
    }

    #[inline]
    fn table(&mut self, question: Question) -> &mut Table {
        match question.about {
            About::Answers(message) => {
                &mut grown(&mut self.answers, message as usize, Default::default)[usize::from(question.may_crash)]
            }
            About::Sends | About::SendsTo(..) => self.sends.entry(question).or_default(),
        }
    }

    fn ask(&mut self, graphs: &mut Graphs<'_>, slot: SlotId, question: Question) -> Answer {
        graphs.add_work(1);
        if let Some(Entry::Given(set)) = self.table(question).get(&slot) {
            return Some(*set);
        }
        let set = self.give(graphs, slot, question)?;
        self.given.push((slot, question, set));
        Some(set)
    }

    /// Computes an answer, and marks it as given.
    fn give(&mut self, graphs: &mut Graphs<'_>, slot: SlotId, question: Question) -> Answer {
        let mut table = std::mem::take(self.table(question));
        let count = table.len();
        let answer = self.gather(graphs, slot, question, &mut table);
        table.extend(answer.map(|set| (slot, Entry::Given(set))));
        self.entry_count += table.len() - count;
        *self.table(question) = table;
        answer
    }

    /// Whether the graphs still give each answer. If not, the round must end.
    ///
    /// # Errors
    /// If the search must end.
    pub(super) fn confirm(&mut self, graphs: &mut Graphs<'_>, poll: Poll<'_>) -> Result<bool, StopReason> {
        self.forget_sets();
        let mut are_right = true;
        // After a wrong answer, the questions about messages may still learn steps that the next round needs.
        for index in 0..self.given.len() {
            let (slot, question, set) = self.given[index];
            if are_right || matches!(question.about, About::Answers(_)) {
                are_right &= self.give(graphs, slot, question) == Some(set);
                poll(graphs)?;
            }
        }
        Ok(are_right)
    }

    /// Forgets the answers that may have changed.
    pub(super) fn reset(&mut self) {
        self.given.clear();
        self.forget_sets();
    }

    fn forget_sets(&mut self) {
        self.sends.clear();
        self.answers.iter_mut().flatten().for_each(Table::clear);
        self.fates.iter_mut().flatten().for_each(|fates| fates.dropped = Bits::default());
        self.entry_count = 0;
    }

    /// The union over all slots that follow.
    fn gather(&mut self, graphs: &mut Graphs<'_>, root: SlotId, question: Question, table: &mut Table) -> Answer {
        let barred = match question.about {
            About::SendsTo(peer, inbox) => graphs.messages_from(peer as usize).without(self.set(inbox)),
            About::Sends | About::Answers(_) => Bits::default(),
        };
        let mut stacks = std::mem::take(&mut self.stacks);
        let mut gathering = Gathering { futures: self, graphs, question, barred, table, last_set: NOTHING };
        let answer = match stacks.search(&mut gathering, root) {
            ControlFlow::Continue(()) => Some(gathering.last_set),
            ControlFlow::Break(open) => {
                // Each open slot leads to the one that the message changes.
                for slot in open {
                    table.remove(slot);
                    self.fates(*slot, question.may_crash).live.extend(question.message());
                }
                None
            }
        };
        self.stacks = stacks;
        answer
    }

    /// An estimate of the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        // Each of the two sets may have a bit for each message.
        let fates = self.fates.iter().map(Vec::len).sum::<usize>() * (size_of::<Fates>() + self.answers.len() / 4);
        fates + self.sets.len() * 112 + self.given.len() * 24 + self.entry_count * 32 + self.sends.len() * 64
    }
}

/// The search for one answer. All slots of a strongly connected component have the same one.
struct Gathering<'a, 'g> {
    futures: &'a mut Futures,
    graphs: &'a mut Graphs<'g>,
    question: Question,
    /// The messages that do not arrive.
    barred: Bits,
    table: &'a mut Table,
    /// The answer of the last slot that was closed. In the end that is the root.
    last_set: SetId,
}

impl Digraph for Gathering<'_, '_> {
    type Visit = Visit;

    #[inline]
    fn arrive(&mut self, slot: SlotId, place: u32, parent: Option<&mut Visit>) -> Arrival<Visit> {
        let question = self.question;
        self.graphs.add_work(2);
        if question.message().is_some_and(|message| self.futures.fates(slot, question.may_crash).live.contains(message))
        {
            return Arrival::Stop;
        }
        match self.table.get(&slot).copied() {
            Some(Entry::Computed(set) | Entry::Given(set)) => {
                match parent {
                    Some(parent) => parent.sum.unite(&self.futures.sets[set as usize]),
                    None => self.last_set = set,
                }
                Arrival::Closed
            }
            Some(Entry::Open(place)) => Arrival::Open(place),
            None => {
                let Some(sum) = own_answers(self.graphs, slot, question.about) else {
                    self.futures.fates(slot, question.may_crash).live.extend(question.message());
                    return Arrival::Stop;
                };
                self.table.insert(slot, Entry::Open(place));
                Arrival::New(Visit { slot, next_edge: 0, sum })
            }
        }
    }

    /// Takes the edges up to the next one that leaves the slot, and adds what they send.
    #[inline]
    fn next_target(&mut self, visit: &mut Visit) -> Option<SlotId> {
        for edge in &self.graphs.slot(visit.slot).edges[visit.next_edge..] {
            visit.next_edge += 1;
            if edge.is_crash && !self.question.may_crash || self.barred.contains(edge.event) {
                continue;
            }
            if self.question.message().is_none() {
                visit.sum.extend(edge.sends.iter().copied());
            }
            if edge.to != visit.slot {
                return Some(edge.to);
            }
        }
        None
    }

    #[inline]
    fn leave(&mut self, child: &Visit, parent: &mut Visit) {
        parent.sum.unite(&child.sum);
    }

    #[inline]
    fn close(&mut self, first: Visit, members: &[SlotId]) {
        let sum = match self.question.about {
            About::SendsTo(peer, _) => first.sum.intersection(self.graphs.messages_to(peer as usize)),
            About::Sends | About::Answers(_) => first.sum,
        };
        self.last_set = if sum.is_empty() { NOTHING } else { self.futures.set_id(sum) };
        self.table.extend(members.iter().map(|slot| (*slot, Entry::Computed(self.last_set))));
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
