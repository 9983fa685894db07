//! A Byzantine member: it sends any message, except those with signatures that it cannot have.
//!
//! There is no cryptography. The [`Alphabet`] says which signatures a message contains, and the adversary can use a
//! signature only if it is its own, or if it has received it. This is the Dolev-Yao attacker with perfect signatures
//! and finitely many messages. A protocol without an adversary in its roster has only crash faults.

use std::collections::BTreeSet;

use serde::Serialize;
use stateright::actor::{Actor, Id, Out};

/// The messages that an adversary can send, and their signatures.
pub trait Alphabet {
    /// A message of the protocol.
    type Msg: Clone + PartialEq;
    /// A statement that can be signed.
    type Statement: Clone + Ord;

    /// Every message that an adversary can ever send, with its receiver. The list is finite and without duplicates.
    fn utterances(&self) -> Vec<Utterance<Self::Msg>>;

    /// The signed statements in a message, each with its signer; none for a message without signatures.
    fn signed(&self, message: &Self::Msg) -> Vec<(Id, Self::Statement)>;
}

/// A message and its receiver.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct Utterance<M> {
    /// The receiver.
    pub to: Id,
    /// The message.
    pub message: M,
}

/// The state of an adversary.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct Knowledge<S: Ord> {
    /// The signed statements of others that it has received, and can use.
    pub received: BTreeSet<(Id, S)>,
    /// How many more messages it may send; `None` means any number, which is finite only on a duplicating network.
    pub sends_left: Option<u8>,
}

/// The handlers of a Byzantine member. The actor of a protocol passes its events to them. The next message is a choice
/// with the key [`SAYS`](Self::SAYS). The member may also stay silent, or crash as others do.
#[derive(Clone, Debug)]
#[deprecated(note = "write the liar as a role, as the Byzantine protocols of `quorate-models` do")]
pub struct Adversary<A> {
    /// The messages that it can send.
    pub alphabet: A,
    /// The members whose keys it has, including itself. Members that collude share their keys.
    pub keys: BTreeSet<Id>,
    /// How many messages it may send in one run; `None` means any number.
    pub sends: Option<u8>,
}

impl<A: Alphabet> Adversary<A> {
    /// The key of its choice.
    pub const SAYS: &'static str = "says";

    /// Starts the adversary, and returns what it knows at first. Call it from [`Actor::on_start`].
    pub fn start<P>(&self, out: &mut Out<P>) -> Knowledge<A::Statement>
    where
        P: Actor<Msg = A::Msg, Random: From<Utterance<A::Msg>>>,
    {
        let knowledge = Knowledge { received: BTreeSet::new(), sends_left: self.sends };
        self.offer(&knowledge, out);
        knowledge
    }

    /// As [`Actor::on_msg`]: it stores the signatures of the message. `None` if all of them are known.
    pub fn hear<P>(
        &self,
        knowledge: &Knowledge<A::Statement>,
        message: &A::Msg,
        out: &mut Out<P>,
    ) -> Option<Knowledge<A::Statement>>
    where
        P: Actor<Msg = A::Msg, Random: From<Utterance<A::Msg>>>,
    {
        let mut learnt = knowledge.clone();
        let foreign = self.alphabet.signed(message).into_iter().filter(|(signer, _)| !self.keys.contains(signer));
        learnt.received.extend(foreign);
        let is_news = learnt != *knowledge;
        if is_news {
            self.offer(&learnt, out);
        }
        is_news.then_some(learnt)
    }

    /// As [`Actor::on_random`]: it sends the chosen message, and opens the next choice.
    pub fn say<P>(
        &self,
        knowledge: &Knowledge<A::Statement>,
        utterance: &Utterance<A::Msg>,
        out: &mut Out<P>,
    ) -> Knowledge<A::Statement>
    where
        P: Actor<Msg = A::Msg, Random: From<Utterance<A::Msg>>>,
    {
        out.send(utterance.to, utterance.message.clone());
        let sends_left = knowledge.sends_left.map(|left| left.saturating_sub(1));
        let after = Knowledge { sends_left, ..knowledge.clone() };
        self.offer(&after, out);
        after
    }

    /// Whether it can send this message: it has the key of each signature, or has received the signature.
    pub fn can_say(&self, knowledge: &Knowledge<A::Statement>, message: &A::Msg) -> bool {
        let signed = self.alphabet.signed(message);
        signed.iter().all(|statement| self.keys.contains(&statement.0) || knowledge.received.contains(statement))
    }

    /// Opens the choice among all messages that it can send.
    fn offer<P>(&self, knowledge: &Knowledge<A::Statement>, out: &mut Out<P>)
    where
        P: Actor<Msg = A::Msg, Random: From<Utterance<A::Msg>>>,
    {
        let mut sayable = self.alphabet.utterances();
        sayable.retain(|utterance| knowledge.sends_left != Some(0) && self.can_say(knowledge, &utterance.message));
        out.choose_random(Self::SAYS, sayable.into_iter().map(P::Random::from).collect());
    }
}
