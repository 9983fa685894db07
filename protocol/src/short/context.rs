//! What a handler can read and do.

use std::borrow::Borrow;
use std::ops::{Deref, RangeInclusive};
use std::time::Duration;

use quorate_cluster::model::{
    CallFact, ChoiceKey, Commands, Datum, Disk, Refusal, SaveCompletion, SaveOutcome, WriteAhead,
};
use stateright::actor::{Command, Id, Out, model_timeout};

use super::with_calls::FromCall;

/// The roles of a protocol. [`protocol!`](crate::protocol) implements it.
#[doc(hidden)]
pub trait Roles: Clone + Send + Sync + 'static {
    type Msg: Datum + Ord;
    type Timer: Datum + Ord;
    type Choice: Datum + Ord;
    type State: Datum;
    type Saved: Datum;
    /// A fact of the protocol's history.
    type Fact;
    /// A fact that a handler records. It is `Fact`, unless the history also has calls.
    type OwnFact;

    fn fact(own: Self::OwnFact) -> Self::Fact;
    /// The ids of the role that has this node.
    fn role_of(&self, id: Id) -> &[Id];
    fn initial_state(&self, id: Id) -> Self::State;
    /// `None` if the role has no saved fields.
    fn saved_fields(state: &Self::State) -> Option<Self::Saved>;
    fn restore(state: &mut Self::State, saved: &Self::Saved);
    fn handle(state: &mut Self::State, input: Input<Self>, cx: &mut Context<'_, Self>);
}

/// A protocol whose handlers save by hand. [`protocol!`](crate::protocol) implements it for one with `storage`.
#[doc(hidden)]
#[diagnostic::on_unimplemented(
    message = "the protocol `{Self}` has no `storage`",
    label = "declare what its nodes save, as in `storage Record;`, or mark fields as `saved`"
)]
pub trait HasStorage {}

/// Why a handler runs.
#[doc(hidden)]
pub enum Input<P: Roles> {
    Start,
    Msg(P::Msg),
    Timer(P::Timer),
    Choice(P::Choice),
    Tick,
}

pub(super) type Effects<P> =
    Out<Commands<<P as Roles>::Msg, <P as Roles>::Timer, <P as Roles>::Choice, <P as Roles>::Saved>>;

/// What the node knows about a step beside its input.
pub(super) enum Origin<'a, P: Roles> {
    /// The node starts or restarts with this storage.
    Start(Option<&'a P::Saved>),
    /// A message comes from this node.
    Sender(Id),
    /// A timer, a choice or a tick.
    Local,
}

/// What a handler can read and do. [`protocol!`](crate::protocol) calls it `Cx`.
///
/// It dereferences to the protocol, so a handler reads `cx.params`, `cx.has(deviation)`, the ids of each role and each
/// `let` of the declaration, and calls the protocol's own methods.
#[doc(alias = "Cx")]
pub struct Context<'a, P: Roles> {
    protocol: &'a P,
    id: Id,
    origin: Origin<'a, P>,
    effects: Effects<P>,
    facts: Vec<P::Fact>,
    /// Whether this step has invoked a call that has not returned.
    has_new_call: bool,
}

impl<P: Roles> Deref for Context<'_, P> {
    type Target = P;

    fn deref(&self) -> &P {
        self.protocol
    }
}

impl<'a, P: Roles> Context<'a, P> {
    /// Runs a handler on `state`. If it changes saved fields, the save is its first effect.
    pub(super) fn run(
        protocol: &'a P,
        id: Id,
        origin: Origin<'a, P>,
        state: &mut P::State,
        input: Input<P>,
    ) -> (Effects<P>, Vec<P::Fact>) {
        let before = P::saved_fields(state);
        let mut cx = Self { protocol, id, origin, effects: Out::new(), facts: Vec::new(), has_new_call: false };
        P::handle(state, input, &mut cx);

        let Some(after) = P::saved_fields(state).filter(|after| Some(after) != before.as_ref()) else {
            return (cx.effects, cx.facts);
        };
        let mut effects = Out::new();
        effects.save(after);
        effects.append(&mut cx.effects);
        (effects, cx.facts)
    }

    /// The id of this node.
    pub fn id(&self) -> Id {
        self.id
    }

    /// Whether this `on_start` follows a crash. A model needs it to announce a restart, and not the first start too.
    pub fn is_restart(&self) -> bool {
        matches!(self.origin, Origin::Start(_)) && quorate_system::running::is_restart()
    }

    /// The protocol, for a reference to it that is kept while the handler uses `cx`.
    pub fn protocol(&self) -> &'a P {
        self.protocol
    }

    /// stateright's [`Out`] with the commands of this step so far, for code that is shared with other actors.
    pub fn out(&mut self) -> &mut Effects<P> {
        &mut self.effects
    }

    /// The position of this node in its role, from 0.
    pub fn index(&self) -> usize {
        self.protocol.role_of(self.id).iter().take_while(|id| **id != self.id).count()
    }

    /// The other nodes of this role.
    pub fn peers(&self) -> Vec<Id> {
        self.protocol.role_of(self.id).iter().copied().filter(|id| *id != self.id).collect()
    }

    /// The sender of the message that is being handled.
    ///
    /// # Panics
    /// Outside `on_msg`.
    #[track_caller]
    pub fn sender(&self) -> Id {
        let Origin::Sender(sender) = self.origin else { panic!("only `on_msg` has a sender") };
        sender
    }

    /// Makes `store` the sender, for the handler to which the client of a ready-made store passes a result.
    #[doc(hidden)]
    pub fn set_sender(&mut self, store: Id) {
        self.origin = Origin::Sender(store);
    }

    /// Sends a message.
    pub fn send(&mut self, to: Id, msg: P::Msg) {
        self.effects.send(to, msg);
    }

    /// Sends a message to the [sender](Self::sender).
    ///
    /// # Panics
    /// Outside `on_msg`.
    #[track_caller]
    pub fn reply(&mut self, msg: P::Msg) {
        self.send(self.sender(), msg);
    }

    /// Sends a message to each of these nodes, such as `cx.acceptor` or `cx.peers()`.
    #[allow(clippy::needless_pass_by_value, reason = "callers build the message in place")]
    pub fn broadcast(&mut self, to: impl IntoIterator<Item: Borrow<Id>>, msg: P::Msg) {
        to.into_iter().for_each(|to| self.send(*to.borrow(), msg.clone()));
    }

    /// Sets a timer that may fire at any moment. It replaces an equal one.
    pub fn set_timer(&mut self, timer: P::Timer) {
        self.effects.set_timer(timer, model_timeout());
    }

    /// Sets a timer that fires after so many milliseconds, in timed mode. Otherwise it may fire at any moment.
    ///
    /// # Panics
    /// If the range is empty, or ends at 0.
    #[track_caller]
    pub fn set_timer_ms(&mut self, timer: P::Timer, after_ms: RangeInclusive<u64>) {
        assert!(!after_ms.is_empty() && *after_ms.end() > 0, "a timer cannot fire after {after_ms:?} ms");
        let (earliest, latest) = after_ms.into_inner();
        self.effects.set_timer(timer, Duration::from_millis(earliest)..Duration::from_millis(latest));
    }

    /// Sets the timer that ends a [session](quorate_cluster::cluster#sessions) of `client`. The range ends at the session's timeout.
    #[doc(hidden)]
    pub fn set_session_timer(&mut self, timer: P::Timer, after_ms: RangeInclusive<u64>, client: Id) {
        self.set_timer_ms(timer, after_ms);
        self.effects.remove_random(ChoiceKey::EndsSession(client.into()).text());
    }

    /// Cancels a timer, if it is set.
    pub fn cancel_timer(&mut self, timer: P::Timer) {
        self.effects.cancel_timer(timer);
    }

    /// Opens a choice. In a later step `on_choice` gets one of the options, and the search tries each. It replaces the
    /// node's open choice, so no options close it.
    ///
    /// # Panics
    /// If this handler has opened the choice already, and this call has options too: the first ones would be lost.
    #[track_caller]
    pub fn choose(&mut self, options: impl IntoIterator<Item = P::Choice>) {
        self.choose_for("", options);
    }

    /// Like [`choose`](Self::choose). A node can have one open choice for each key.
    #[track_caller]
    pub fn choose_for(&mut self, key: &str, options: impl IntoIterator<Item = P::Choice>) {
        let options: Vec<P::Choice> = options.into_iter().collect();
        let mut earlier = self.effects.iter().filter_map(|effect| match effect {
            Command::ChooseRandom(other, earlier) if other == key => Some(earlier),
            _ => None,
        });
        let would_lose_options = !options.is_empty() && earlier.next_back().is_some_and(|last| !last.is_empty());
        assert!(
            !would_lose_options,
            "a second `choose` would replace the first: pass all options at once, or use `choose_for`"
        );
        self.effects.choose_random(key, options);
    }

    /// Makes what was saved in the [part](crate::model::StoragePart) with this name survive a power failure, like `fsync`.
    pub fn sync(&mut self, part: &str) {
        self.effects.sync(part);
    }

    /// Like [`sync`](Self::sync), but before every message of this step, including those already sent.
    pub fn sync_before_sending(&mut self, part: &str) {
        let mut before = Vec::from_iter(std::mem::take(&mut self.effects));
        let first_message = before.iter().position(|effect| matches!(effect, Command::Send(..)));
        let after = before.split_off(first_message.unwrap_or(before.len()));

        self.effects = before.into_iter().collect();
        self.effects.sync(part);
        self.effects.append(&mut after.into_iter().collect::<Effects<P>>());
    }

    /// Records a fact in the history, for properties. Handlers cannot read it.
    ///
    /// It is an effect like a save or a send, so a crash can come before it and after it.
    pub fn record(&mut self, fact: P::OwnFact) {
        self.add_fact(ChoiceKey::Fact, P::fact(fact));
    }

    fn add_fact(&mut self, mark: ChoiceKey<'_>, fact: P::Fact) {
        self.effects.remove_random(mark.text());
        self.facts.push(fact);
    }
}

/// For a protocol with `storage`.
// Each method has the bound. On the block, the compiler would not print the message of `HasStorage`.
impl<'a, P: Roles> Context<'a, P> {
    /// What the node had saved when it crashed. `None` at the first start, and if it has saved nothing.
    ///
    /// # Panics
    /// Outside `on_start`.
    #[track_caller]
    pub fn saved(&self) -> Option<&'a P::Saved>
    where
        P: HasStorage,
    {
        let Origin::Start(saved) = self.origin else { panic!("only `on_start` can read the storage") };
        saved
    }

    /// Replaces what the node has saved. It takes effect after the messages that the handler has sent so far, and a crash
    /// may come between the two.
    pub fn save(&mut self, value: P::Saved)
    where
        P: HasStorage,
    {
        self.effects.save(value);
    }

    /// Saves before every message and fact of this step, including earlier ones. It replaces earlier saves of the step.
    pub fn save_before_sending(&mut self, value: P::Saved)
    where
        P: HasStorage,
    {
        self.effects.save_before_sending(value);
    }

    /// Starts a save that can fail. In a later step `on_choice` gets `event(completion)`, and must call
    /// [`finish_save`](Self::finish_save). Without a budget for `failed_saves`, the save succeeds.
    ///
    /// One such save runs at a time. A second call or a crash cancels it, and nothing is written.
    pub fn try_save(&mut self, value: P::Saved, event: impl Fn(SaveCompletion<P::Saved>) -> P::Choice)
    where
        P: HasStorage,
    {
        self.effects.try_save(value, event);
    }

    /// Ends a [`try_save`](Self::try_save): stores the value if the write took effect, and returns what the disk reports.
    pub fn finish_save(&mut self, completion: &SaveCompletion<P::Saved>) -> SaveOutcome
    where
        P: HasStorage,
    {
        completion.finish(&mut self.effects)
    }
}

/// For a protocol with `calls`.
impl<O, A, P: Roles<Fact: FromCall<Operation = O, Answer = A>>> Context<'_, P> {
    /// Records that this node begins a call. If its last call is open, it gives that one up.
    ///
    /// # Panics
    /// If the open call is of this step too. The calls are then meant to overlap, and the check ends with "cannot be
    /// checked".
    pub fn invoke(&mut self, operation: O) {
        if std::mem::replace(&mut self.has_new_call, true) {
            let reason = "a step invokes two calls, so `complete` cannot tell which one returns; give each of the \
                          calls that overlap a node of its own";
            Refusal::new(reason).by_mistake().raise();
        }
        self.add_fact(ChoiceKey::Invocation, FromCall::from_call(CallFact::Invoked(self.id, operation)));
    }

    /// Records that the open call of this node returns.
    pub fn complete(&mut self, answer: A) {
        self.has_new_call = false;
        self.add_fact(ChoiceKey::Fact, FromCall::from_call(CallFact::Returned(self.id, answer)));
    }
}
