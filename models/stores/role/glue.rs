//! Connects the ready-made stores with the types of one protocol. Only this file is compiled again for each protocol.
//!
//! A method of [`Calls`] only leaves its intent among the effects of the handler. When the handler has returned, [`handle`]
//! gives each intent to the client library, and puts the library's effects in its place.

use quorate::__private::stores::{Caveat, Input, Kindness, Mark, Roles, StoreConnection, StoreRoles};
use quorate::model::{Cause, Environment, Protocol};
use quorate::short::{Context, Member};
use quorate::{Envelope, Id};
use stateright::actor::Command;

use super::client::{Delivery, Library, Turn};
use super::links::{Description, Links};
use super::server::{self, ReadyMade};
use super::wire::{Alarm, Content, Effect, Intent, Kind, Outcome, Own, Packet, Request, Step};
use crate::actor::Action;

/// A protocol with ready-made stores. `protocol!` implements it.
#[allow(missing_docs)]
pub trait WithStores: Roles {
    fn links(&self) -> &Links;

    /// `None` for the state of a client.
    fn describe(state: &Self::State) -> Option<Description>;

    fn result(connection: u8, outcome: Outcome) -> Self::Msg;

    fn msg(packet: Packet) -> Self::Msg;

    fn timer(step: Step) -> Self::Timer;

    fn choice(step: Step) -> Self::Choice;

    fn packet(msg: &Self::Msg) -> Option<&Packet>;

    fn step_of_timer(timer: &Self::Timer) -> Option<&Step>;

    fn step_of_choice(choice: &Self::Choice) -> Option<&Step>;
}

/// What a handler can ask of a ready-made store.
///
/// A node has any number of *connections* to each store, which it numbers itself. Each has one call at a time, and its own
/// session: a transaction, an advisory lock, a `WATCH`, or a stream. The result of a call comes as a message such as
/// `Msg::Redis(connection, result)`, and so does each event of a stream.
pub trait Calls {
    /// Sends a request on connection 0.
    fn call(&mut self, store: Id, request: impl Into<Request>) {
        self.call_on(store, 0, request);
    }

    /// Sends a request. The check ends with an error if the connection still waits for a result.
    fn call_on(&mut self, store: Id, connection: u8, request: impl Into<Request>);

    /// Stops waiting for the call on this connection, as after a timeout. Its request may still take effect.
    ///
    /// With Redis, PostgreSQL and ZooKeeper the session stays, and the next call waits until the abandoned one has ended.
    /// Otherwise, and for a stream, the connection closes.
    fn abandon(&mut self, store: Id, connection: u8);

    /// Closes a connection, which ends its session. The next call with this number opens a new one.
    fn close(&mut self, store: Id, connection: u8);
}

impl<P: WithStores> Calls for Context<'_, P> {
    fn call_on(&mut self, store: Id, connection: u8, request: impl Into<Request>) {
        self.send(store, P::msg(Packet(Content::Intent(connection, Intent::Call(request.into().0)))));
    }

    fn abandon(&mut self, store: Id, connection: u8) {
        self.send(store, P::msg(Packet(Content::Intent(connection, Intent::Abandon))));
    }

    fn close(&mut self, store: Id, connection: u8) {
        self.send(store, P::msg(Packet(Content::Intent(connection, Intent::Close))));
    }
}

/// The stores of a protocol in this environment.
pub fn links<P: WithStores + Protocol>(protocol: &P, environment: &Environment) -> Links {
    let mut nodes = Vec::new();
    for (node, member) in protocol.roster().members().iter().enumerate() {
        nodes.push((member.role, P::describe(&protocol.initial_state(node.into()))));
    }
    Links::new(nodes, environment)
}

/// What of an input is for a store or for the client library.
fn own_part<P: WithStores>(input: &Input<P>, cx: &Context<'_, P>) -> Option<server::Cause> {
    match input {
        Input::Msg(msg) => Some(server::Cause::Packet(cx.sender(), P::packet(msg)?.0.clone())),
        Input::Timer(timer) => Some(server::Cause::Own(P::step_of_timer(timer)?.0.clone())),
        Input::Choice(choice) => Some(server::Cause::Own(P::step_of_choice(choice)?.0.clone())),
        Input::Start => Some(server::Cause::Start { is_restart: cx.is_restart() }),
        Input::Tick => None,
    }
}

/// One step of a store. `saved` wraps its disk.
pub fn serve<P: WithStores, T: ReadyMade>(
    store: &mut T,
    input: &Input<P>,
    cx: &mut Context<'_, P>,
    saved: fn(T) -> P::Saved,
) {
    let Some(cause) = own_part(input, cx) else {
        assert!(matches!(input, Input::Tick), "a store gets a message of the protocol; use `cx.call` for a request");
        return;
    };

    let server::Output { disk, effects } = store.step(cx.id(), server::Input(cause), cx.protocol().links());
    // This role has all that its plain model lacks.
    Kindness::take_noted();

    if let Some(disk) = disk {
        cx.out().save(saved(disk));
    }
    carry_out(effects, cx);
}

/// One step of any other node. `handler` is that of its role.
pub fn handle<P: WithStores>(
    library: &mut Library,
    input: Input<P>,
    cx: &mut Context<'_, P>,
    handler: &mut dyn FnMut(Input<P>, &mut Context<'_, P>),
) {
    let mut turn = Turn::new(library, cx.protocol().links());
    match own_part(&input, cx) {
        Some(server::Cause::Packet(store, content)) => turn.receive(store, content),
        Some(server::Cause::Own(Own::Client(store, line, alarm))) => turn.ring(store, line, alarm),
        Some(server::Cause::Own(Own::Order(names))) => turn.order_children(names),
        Some(server::Cause::Own(_)) => unreachable!("only a store has that step"),
        Some(server::Cause::Start { is_restart }) => {
            turn.library.ensembles.has_restarted = is_restart && turn.links.has_ensemble();
            handler(input, cx);
        }
        None => handler(input, cx),
    }
    pass_intents(&mut turn, cx);

    while let Some(Delivery { store, connection, result }) = turn.deliveries.pop_front() {
        cx.set_sender(store);
        handler(Input::Msg(P::result(connection, Outcome::of(turn.link(store).description.kind, result))), cx);
        pass_intents(&mut turn, cx);
    }
    carry_out(turn.finish(), cx);
}

/// Replaces the intents among the effects so far.
fn pass_intents<P: WithStores>(turn: &mut Turn<'_>, cx: &mut Context<'_, P>) {
    for command in std::mem::take(cx.out()) {
        if let Command::Send(store, msg) = &command
            && let Some(Packet(Content::Intent(connection, intent))) = P::packet(msg)
        {
            turn.obey(*store, *connection, intent.clone());
            carry_out(std::mem::take(&mut turn.effects), cx);
        } else {
            cx.out().append(&mut [command].into_iter().collect::<quorate::Out<Member<P>>>());
        }
    }
    carry_out(std::mem::take(&mut turn.effects), cx);
}

fn carry_out<P: WithStores>(effects: Vec<Effect>, cx: &mut Context<'_, P>) {
    for effect in effects {
        match effect {
            Effect::Send(to, content) => cx.send(to, P::msg(Packet(content))),
            Effect::Timer(own, None) | Effect::SessionTimer(own, None, _) => cx.cancel_timer(P::timer(Step(own))),
            Effect::Timer(own, Some(time)) | Effect::SessionTimer(own, Some(time), _) if *time.end() == 0 => {
                cx.set_timer(P::timer(Step(own)));
            }
            Effect::Timer(own, Some(time)) => cx.set_timer_ms(P::timer(Step(own)), time),
            Effect::SessionTimer(own, Some(time), client) => cx.set_session_timer(P::timer(Step(own)), time, client),
            Effect::Choose(key, options) => {
                cx.out().choose_random(key, options.into_iter().map(|own| P::choice(Step(own))).collect());
            }
        }
    }
}

impl<P: WithStores> StoreRoles<Member<P>> for Links {
    fn connection(&self, server: Id, client: Id) -> Option<StoreConnection<P::Msg>> {
        let link = self.of(server).filter(|link| link.has_connections && self.of(client).is_none())?;
        Some(StoreConnection {
            notice: P::msg(Packet(Content::Closed)),
            is_ordered: link.description.kind == Kind::ZooKeeper,
            stranded_max: usize::from(link.setting.late) + 1,
        })
    }

    fn stranded(&self, message: &Envelope<P::Msg>) -> Option<Vec<P::Msg>> {
        let Packet(content) = P::packet(&message.msg)?;
        let stranded = self.of(message.dst).and_then(|link| Self::stranded(link, content));
        Some(Vec::from_iter(stranded.map(|content| P::msg(Packet(content)))))
    }

    fn has_mark(&self, input: &Cause<'_, Member<P>>, mark: Mark) -> bool {
        match (input, mark) {
            (Cause::Deliver { msg, .. }, Mark::Stranded) => {
                matches!(P::packet(msg), Some(Packet(Content::Stranded(..) | Content::PassesLate)))
            }
            (Cause::Timeout(timer), Mark::Optional) => {
                matches!(P::step_of_timer(timer), Some(Step(Own::Detour(_) | Own::Client(.., Alarm::TimeOutEarly))))
            }
            (Cause::Timeout(timer), Mark::Action) => {
                matches!(P::step_of_timer(timer), Some(Step(Own::Detour(_) | Own::Server(Action::Take(_)))))
            }
            (Cause::Choose(choice), Mark::Urgent) => P::step_of_choice(choice).is_some(),
            _ => false,
        }
    }

    fn default_late(&self) -> Option<u32> {
        Self::default_late(self)
    }

    fn caveats(&self) -> Vec<Caveat> {
        Self::caveats(self)
    }

    fn withholds_races(&self) -> bool {
        Self::withholds_races(self)
    }
}
