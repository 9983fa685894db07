//! A client: it reads the head, prepares the new head, and installs it by compare-and-swap.

use std::collections::BTreeSet;

use quorate::model::Role;
use quorate::{Id, Out};
use serde::Serialize;
use stateright::actor::model_timeout;

use super::{Cell, Commands, Head, Msg, Timer};

/// What a client does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Operation {
    /// Takes the cell on top.
    Pop,
    /// Puts this cell on top.
    Push(Cell),
}

/// The phase of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Phase {
    /// Chooses what to do next, or is done.
    Idle,
    /// Waits for the head.
    Reading(Operation),
    /// Has read this head. A pop waits for what is below it, a push for its cell to be linked to it.
    Preparing(Operation, Head),
    /// Waits for the result of its swap.
    Swinging(Operation, Head),
}

/// A client.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct ClientState {
    /// The current phase.
    pub phase: Phase,
    /// The cells that it has.
    pub has: BTreeSet<Cell>,
    /// How many operations are left.
    pub left: usize,
    /// Whether its last swap was refused.
    pub refused: bool,
}

impl ClientState {
    /// The head that it has read.
    pub(super) fn read(&self) -> Option<Head> {
        match self.phase {
            Phase::Preparing(_, head) | Phase::Swinging(_, head) => Some(head),
            Phase::Idle | Phase::Reading(_) => None,
        }
    }
}

/// A client.
#[derive(Clone, Debug)]
pub struct Client {
    pub(super) memory: Id,
    /// The cells that it has at first.
    pub(super) own: BTreeSet<Cell>,
    pub(super) operations: usize,
}

impl Role for Client {
    type Commands = Commands;
    type State = ClientState;

    fn on_start(&self, _: Id, _: Option<&()>, out: &mut Out<Commands>) -> ClientState {
        let me = ClientState { phase: Phase::Idle, has: self.own.clone(), left: self.operations, refused: false };
        choose(&me, out);
        me
    }

    fn on_timeout(&self, _: Id, me: &mut ClientState, timer: &Timer, out: &mut Out<Commands>) {
        choices(me).filter(|other| other != timer).for_each(|other| out.cancel_timer(other));
        match *timer {
            Timer::Pop => self.read(me, Operation::Pop, out),
            Timer::Push(cell) => {
                me.has.remove(&cell);
                self.read(me, Operation::Push(cell), out);
            }
        }
    }

    fn on_msg(&self, _: Id, me: &mut ClientState, _: Id, msg: Msg, out: &mut Out<Commands>) {
        match (me.phase, msg) {
            (Phase::Reading(operation), Msg::Head(head)) => self.was_read(me, operation, head, out),
            (Phase::Preparing(Operation::Pop, head), Msg::Next(next)) => {
                self.swing(me, Operation::Pop, head, next, out);
            }
            (Phase::Preparing(Operation::Push(cell), head), Msg::Linked) => {
                self.swing(me, Operation::Push(cell), head, Some(cell), out);
            }
            // After a pop, the client owns the former top.
            (Phase::Swinging(Operation::Pop, head), Msg::Swung(true)) => {
                me.has.extend(head.cell);
                done(me, out);
            }
            (Phase::Swinging(Operation::Push(_), _), Msg::Swung(true)) => done(me, out),
            (Phase::Swinging(operation, _), Msg::Swung(false)) => {
                me.refused = true;
                self.read(me, operation, out);
            }
            _ => {}
        }
    }
}

impl Client {
    fn read(&self, me: &mut ClientState, operation: Operation, out: &mut Out<Commands>) {
        out.send(self.memory, Msg::ReadHead);
        me.phase = Phase::Reading(operation);
    }

    /// A pop reads the next cell, and a push links its cell to the top. An empty stack cannot be popped.
    fn was_read(&self, me: &mut ClientState, operation: Operation, head: Head, out: &mut Out<Commands>) {
        match (operation, head.cell) {
            (Operation::Pop, None) => return done(me, out),
            (Operation::Pop, Some(cell)) => out.send(self.memory, Msg::ReadNext(cell)),
            (Operation::Push(cell), next) => out.send(self.memory, Msg::Link { cell, next }),
        }
        me.phase = Phase::Preparing(operation, head);
    }

    fn swing(&self, me: &mut ClientState, operation: Operation, from: Head, to: Option<Cell>, out: &mut Out<Commands>) {
        out.send(self.memory, Msg::Swing { from, to });
        me.phase = Phase::Swinging(operation, from);
    }
}

/// Whichever timer fires first is what the client does next.
fn choose(me: &ClientState, out: &mut Out<Commands>) {
    if me.left > 0 {
        choices(me).for_each(|timer| out.set_timer(timer, model_timeout()));
    }
}

fn choices(me: &ClientState) -> impl Iterator<Item = Timer> {
    me.has.iter().map(|cell| Timer::Push(*cell)).chain([Timer::Pop])
}

fn done(me: &mut ClientState, out: &mut Out<Commands>) {
    (me.phase, me.left, me.refused) = (Phase::Idle, me.left - 1, false);
    choose(me, out);
}
