//! A loyal general: how it receives, relays and decides.

use std::collections::BTreeMap;

use quorate::Id;
use quorate::model::Gather;
use serde::Serialize;

use super::{COMMANDER, Cx, Deviation, Msg, OralMessages, Order, Orders, Path, Resend, Role, Timer};

/// A loyal general's state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct General {
    /// The orders received on each path; after the decision, only those that it has relayed.
    pub told: BTreeMap<Path, Orders>,
    /// Its decision.
    pub decided: Option<Order>,
    /// Whether it received different orders.
    pub was_lied_to: bool,
}

/// The commander. It gets no messages.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(untagged)]
pub enum Commander {
    /// It follows the algorithm.
    Loyal(General),
    /// It lies. Its messages are choices of their receivers.
    Traitor,
}

impl Role for Commander {
    fn on_start(&mut self, cx: &mut Cx) {
        if let Self::Loyal(me) = self {
            me.on_start(cx);
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        if let Self::Loyal(me) = self {
            me.on_timer(timer, cx);
        }
    }
}

impl Role for General {
    /// Step 1: the commander sends its order to every lieutenant.
    fn on_start(&mut self, cx: &mut Cx) {
        if let Some(saved) = cx.saved() {
            self.clone_from(saved);
        }
        self.repeat(cx);
        self.listen(cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        if cx.next_path(cx.id(), self).as_ref() == Some(&msg.path) {
            self.be_told(msg.path, msg.orders, cx);
        }
    }

    fn on_timer(&mut self, _: Resend, cx: &mut Cx) {
        self.repeat(cx);
    }

    fn on_choice(&mut self, lie: Orders, cx: &mut Cx) {
        if let Some(path) = cx.next_path(cx.id(), self) {
            self.be_told(path, lie, cx);
        }
    }
}

impl General {
    /// A1: every message arrives. So a general repeats all that it has sent: a receiver that is not ready uses a later
    /// copy.
    fn repeat(&self, cx: &mut Cx) {
        if usize::from(cx.id()) == COMMANDER {
            Self::send(&Path::new(), Orders::from([Order::Attack]), cx);
        }
        for (path, orders) in &self.told {
            if cx.relays(path) {
                Self::send(path, orders.clone(), cx);
            }
        }
        if cx.params.resends {
            cx.set_timer(Resend);
        }
    }

    /// Appends itself to the path, and sends the orders to all generals that are not on it.
    fn send(path: &Path, orders: Orders, cx: &mut Cx) {
        let own: Path = path.iter().copied().chain([cx.id()]).collect();
        let others: Vec<Id> = (0..cx.params.generals).map(Id::from).filter(|general| !own.contains(general)).collect();
        cx.broadcast(&others, Msg { path: own, orders });
    }

    /// Offers the choice of a lie if the next message comes from a traitor.
    fn listen(&self, cx: &mut Cx) {
        if !cx.next_speaker(cx.id(), self).is_some_and(|speaker| cx.traitors.contains(&speaker)) {
            return cx.choose_for("is told", Vec::new());
        }
        let both = Orders::from([Order::Attack, Order::Retreat]);
        let mut lies = vec![Orders::new(), Orders::from([Order::Attack]), Orders::from([Order::Retreat])];
        lies.extend(cx.params.signed.then_some(both));
        cx.choose_for("is told", lies);
    }

    /// Steps 1 to 3 for one message: it keeps it, passes it on, and decides with the last one.
    fn be_told(&mut self, path: Path, said: Orders, cx: &mut Cx) {
        let orders = if cx.params.signed { cx.authentic(said) } else { cx.read(said) };
        self.was_lied_to |= self.told.values().any(|other| *other != orders);
        if cx.relays(&path) {
            Self::send(&path, orders.clone(), cx);
        }
        self.told.insert(path, orders);
        if cx.next_path(cx.id(), self).is_none() {
            self.decide(cx);
        }
        self.listen(cx);
        cx.save_before_sending(self.clone());
    }

    /// Decides after the last message.
    fn decide(&mut self, cx: &Cx) {
        let is_complete = self.told.values().all(|orders| !orders.is_empty());
        if cx.has(Deviation::NoDefault) && !is_complete {
            return;
        }
        let commander = vec![Id::from(COMMANDER)];
        let own = self.told[&commander].first().copied().unwrap_or(Order::Retreat);
        let mut decided = if cx.params.signed { self.choice(cx) } else { self.value(&commander, cx) };
        if cx.has(Deviation::ObeyCommander) {
            decided = own;
        }
        self.decided = Some(decided);
        self.told.retain(|path, _| cx.relays(path));
    }

    /// Section 3, step 3: the majority of the order that the general received on this path and the orders that the
    /// others relayed from it. OM(0) uses the received order.
    fn value(&self, path: &Path, cx: &Cx) -> Order {
        let own = self.told[path].first().copied().unwrap_or(Order::Retreat);
        if path.len() > cx.params.rounds {
            return own;
        }
        let mut votes: Vec<Order> = cx.longer(cx.id(), path).iter().map(|longer| self.value(longer, cx)).collect();
        if !cx.has(Deviation::OwnNotCounted) {
            votes.push(own);
        }
        cx.majority(&votes, own)
    }

    /// Section 4, `choice`: the order, if there is one only.
    fn choice(&self, cx: &Cx) -> Order {
        let orders: Orders = self.told.values().flatten().copied().gather();
        let own = self.told.values().flatten().next().copied().unwrap_or(Order::Retreat);
        cx.majority(&orders.into_iter().collect::<Vec<_>>(), own)
    }
}

impl OralMessages {
    /// Step 2: the general acts as commander of the generals that are not on the path yet, as long as rounds remain.
    fn relays(&self, path: &Path) -> bool {
        path.len() <= self.params.rounds
    }

    /// The path of the next message that general `id` handles; `None` after the last.
    fn next_path(&self, id: Id, me: &General) -> Option<Path> {
        let mut paths = vec![vec![Id::from(COMMANDER)]];
        for _ in 0..=self.params.rounds {
            if let Some(next) = paths.iter().find(|path| !me.told.contains_key(*path)) {
                return me.decided.is_none().then(|| next.clone());
            }
            paths = paths.iter().flat_map(|path| self.longer(id, path)).collect();
        }
        None
    }

    /// The extensions of a path by one general that relays to `receiver`.
    fn longer(&self, receiver: Id, path: &Path) -> Vec<Path> {
        let passes_on = |general: &Id| *general != receiver && !path.contains(general);
        let through = |general: Id| path.iter().copied().chain([general]).collect();
        (0..self.params.generals).map(Id::from).filter(passes_on).map(through).collect()
    }

    /// The sender of the next message that general `id` handles.
    pub(super) fn next_speaker(&self, id: Id, me: &General) -> Option<Id> {
        self.next_path(id, me)?.pop()
    }

    /// Section 3, steps 1 and 3: a missing order counts as retreat.
    fn read(&self, said: Orders) -> Orders {
        if said.is_empty() && !self.has(Deviation::NoDefault) { Orders::from([Order::Retreat]) } else { said }
    }

    /// Section 4, A4: drops orders that the commander has not signed. A loyal commander signs one order, and a traitor
    /// any.
    fn authentic(&self, said: Orders) -> Orders {
        let is_signed = |order: &Order| *order == Order::Attack || self.traitors.contains(&Id::from(COMMANDER));
        said.into_iter().filter(|order| is_signed(order) || self.has(Deviation::AcceptUnsigned)).gather()
    }

    /// The majority order, or the default in a tie.
    fn majority(&self, votes: &[Order], own: Order) -> Order {
        let attacks = votes.iter().filter(|order| **order == Order::Attack).count();
        match attacks.cmp(&(votes.len() - attacks)) {
            std::cmp::Ordering::Greater => Order::Attack,
            std::cmp::Ordering::Equal if self.has(Deviation::TieOwn) => own,
            std::cmp::Ordering::Equal | std::cmp::Ordering::Less => Order::Retreat,
        }
    }
}
