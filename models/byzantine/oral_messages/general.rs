//! A loyal general: how it receives, relays and decides.

use std::collections::{BTreeMap, BTreeSet};

use quorate::model::{Deviations, Gather, Role, WriteAhead};
use quorate::{Id, Out};
use serde::Serialize;
use stateright::actor::model_timeout;

use super::{COMMANDER, Commands, Deviation, Msg, Order, Orders, Path, Resend, Sizes};

/// A loyal general and its configuration.
#[derive(Clone, Debug)]
pub struct General {
    pub(super) id: Id,
    /// All generals.
    pub(super) generals: Vec<Id>,
    /// The traitors. The model uses them to generate lies; the algorithm does not know them.
    pub(super) traitors: BTreeSet<Id>,
    pub(super) sizes: Sizes,
    pub(super) deviations: Deviations<Deviation>,
}

/// A loyal general's state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct GeneralState {
    /// The orders received on each path; after the decision, only those that it has relayed.
    pub told: BTreeMap<Path, Orders>,
    /// Its decision.
    pub decided: Option<Order>,
    /// Whether it received different orders.
    pub was_lied_to: bool,
}

impl Role for General {
    type Commands = Commands;
    type State = GeneralState;

    /// Step 1: the commander sends its order to every lieutenant, and does what it orders.
    fn on_start(&self, _: Id, saved: Option<&GeneralState>, out: &mut Out<Commands>) -> GeneralState {
        let decided = (usize::from(self.id) == COMMANDER).then_some(Order::Attack);
        let me = saved.cloned().unwrap_or(GeneralState { decided, ..GeneralState::default() });
        self.repeat(&me, out);
        self.listen(&me, out);
        me
    }

    fn on_msg(&self, _: Id, me: &mut GeneralState, _: Id, msg: Msg, out: &mut Out<Commands>) {
        if self.next_path(me).as_ref() == Some(&msg.path) {
            self.be_told(me, msg.path, msg.orders, out);
        }
    }

    fn on_timeout(&self, _: Id, me: &mut GeneralState, Resend: &Resend, out: &mut Out<Commands>) {
        self.repeat(me, out);
    }

    fn on_random(&self, _: Id, me: &mut GeneralState, lie: &Orders, out: &mut Out<Commands>) {
        if let Some(path) = self.next_path(me) {
            self.be_told(me, path, lie.clone(), out);
        }
    }
}

impl General {
    fn breaks(&self, deviation: Deviation) -> bool {
        self.deviations.has(deviation)
    }

    /// A1: every message arrives. So a general repeats all that it has sent: a receiver that is not ready uses a later
    /// copy.
    fn repeat(&self, me: &GeneralState, out: &mut Out<Commands>) {
        if usize::from(self.id) == COMMANDER {
            self.send(&Path::new(), Orders::from([Order::Attack]), out);
        }
        for (path, orders) in me.told.iter().filter(|(path, _)| self.relays(path)) {
            self.send(path, orders.clone(), out);
        }
        if self.sizes.resends {
            out.set_timer(Resend, model_timeout());
        }
    }

    /// Step 2: the general acts as commander of the generals that are not on the path yet, as long as rounds remain.
    fn relays(&self, path: &Path) -> bool {
        path.len() <= self.sizes.rounds
    }

    /// Appends itself to the path, and sends the orders to all generals that are not on it.
    fn send(&self, path: &Path, orders: Orders, out: &mut Out<Commands>) {
        let own: Path = path.iter().copied().chain([self.id]).collect();
        let others: Vec<Id> = self.generals.iter().copied().filter(|general| !own.contains(general)).collect();
        out.broadcast(&others, &Msg { path: own, orders });
    }

    /// The path of the next message to handle; `None` after the last.
    fn next_path(&self, me: &GeneralState) -> Option<Path> {
        let mut paths = vec![vec![Id::from(COMMANDER)]];
        for _ in 0..=self.sizes.rounds {
            if let Some(next) = paths.iter().find(|path| !me.told.contains_key(*path)) {
                return Some(next.clone()).filter(|_| me.decided.is_none());
            }
            paths = paths.iter().flat_map(|path| self.longer(path)).collect();
        }
        None
    }

    /// The extensions of a path by one general that relays to this one.
    fn longer(&self, path: &Path) -> Vec<Path> {
        let passes_on = |general: &&Id| **general != self.id && !path.contains(general);
        let through = |general: &Id| path.iter().copied().chain([*general]).collect();
        self.generals.iter().filter(passes_on).map(through).collect()
    }

    /// The sender of the next message to handle.
    pub(super) fn next_speaker(&self, me: &GeneralState) -> Option<Id> {
        self.next_path(me)?.pop()
    }

    /// Offers the choice of a lie if the next message comes from a traitor.
    fn listen(&self, me: &GeneralState, out: &mut Out<Commands>) {
        if !self.next_speaker(me).is_some_and(|speaker| self.traitors.contains(&speaker)) {
            return out.choose_random("is told", Vec::new());
        }
        let both = Orders::from([Order::Attack, Order::Retreat]);
        let mut lies = vec![Orders::new(), Orders::from([Order::Attack]), Orders::from([Order::Retreat])];
        lies.extend(self.sizes.signed.then_some(both));
        out.choose_random("is told", lies);
    }

    /// Steps 1 to 3 for one message: it keeps it, passes it on, and decides with the last one.
    fn be_told(&self, me: &mut GeneralState, path: Path, said: Orders, out: &mut Out<Commands>) {
        let orders = if self.sizes.signed { self.authentic(said) } else { self.read(said) };
        me.was_lied_to |= me.told.values().any(|other| *other != orders);
        if self.relays(&path) {
            self.send(&path, orders.clone(), out);
        }
        me.told.insert(path, orders);
        if self.next_path(me).is_none() {
            self.decide(me);
        }
        self.listen(me, out);
        out.save_before_sending(me.clone());
    }

    /// Section 3, steps 1 and 3: a missing order counts as retreat.
    fn read(&self, said: Orders) -> Orders {
        if said.is_empty() && !self.breaks(Deviation::NoDefault) { Orders::from([Order::Retreat]) } else { said }
    }

    /// Section 4, A4: drops orders that the commander has not signed. A loyal commander signs one order, and a traitor
    /// any.
    fn authentic(&self, said: Orders) -> Orders {
        let is_signed = |order: &Order| *order == Order::Attack || self.traitors.contains(&Id::from(COMMANDER));
        said.into_iter().filter(|order| is_signed(order) || self.breaks(Deviation::AcceptUnsigned)).gather()
    }

    /// Decides after the last message.
    fn decide(&self, me: &mut GeneralState) {
        let is_complete = me.told.values().all(|orders| !orders.is_empty());
        if self.breaks(Deviation::NoDefault) && !is_complete {
            return;
        }
        let commander = vec![Id::from(COMMANDER)];
        let own = me.told[&commander].first().copied().unwrap_or(Order::Retreat);
        let mut decided = if self.sizes.signed { self.choice(me) } else { self.value(me, &commander) };
        if self.breaks(Deviation::ObeyCommander) {
            decided = own;
        }
        me.decided = Some(decided);
        me.told.retain(|path, _| self.relays(path));
    }

    /// Section 3, step 3: the majority of the order that the general received on this path and the orders that the
    /// others relayed from it. OM(0) uses the received order.
    fn value(&self, me: &GeneralState, path: &Path) -> Order {
        let own = me.told[path].first().copied().unwrap_or(Order::Retreat);
        if path.len() > self.sizes.rounds {
            return own;
        }
        let mut votes: Vec<Order> = self.longer(path).iter().map(|longer| self.value(me, longer)).collect();
        if !self.breaks(Deviation::OwnNotCounted) {
            votes.push(own);
        }
        self.majority(&votes, own)
    }

    /// Section 4, `choice`: the order, if there is one only.
    fn choice(&self, me: &GeneralState) -> Order {
        let orders: Orders = me.told.values().flatten().copied().gather();
        let own = me.told.values().flatten().next().copied().unwrap_or(Order::Retreat);
        self.majority(&orders.into_iter().collect::<Vec<_>>(), own)
    }

    /// The majority order, or the default in a tie.
    fn majority(&self, votes: &[Order], own: Order) -> Order {
        let attacks = votes.iter().filter(|order| **order == Order::Attack).count();
        match attacks.cmp(&(votes.len() - attacks)) {
            std::cmp::Ordering::Greater => Order::Attack,
            std::cmp::Ordering::Equal if self.breaks(Deviation::TieOwn) => own,
            std::cmp::Ordering::Equal | std::cmp::Ordering::Less => Order::Retreat,
        }
    }
}
