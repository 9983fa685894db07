//! A client: section 4.1.

use std::collections::BTreeSet;

use quorate::Id;

use super::{Client, Cx, Deviation, Lie, Msg, Role};

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        Self::listen(cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        if let Msg::Reply(place) = msg {
            self.hear(place, Some(cx.sender()), cx);
        }
    }

    fn on_choice(&mut self, lie: Lie, cx: &mut Cx) {
        if let Lie::Reply(place) = lie {
            self.hear(place, None, cx);
            Self::listen(cx);
        }
    }
}

impl Client {
    /// Accepts a result on f + 1 equal replies, since one of them is from a correct replica. A `src` of `None` stands
    /// for all liars.
    fn hear(&mut self, place: usize, src: Option<Id>, cx: &Cx) {
        if self.accepted.is_some() {
            return;
        }
        self.answers.extend(src.map(|src| (place, src)));
        let correct = self.answers.iter().filter(|(other, _)| *other == place).count();
        let count = correct + if src.is_none() { cx.active_liars.len() } else { 0 };
        let needed = if cx.has(Deviation::AcceptOneAnswer) { 1 } else { cx.params.tolerated + 1 };
        if count >= needed {
            *self = Self { answers: BTreeSet::new(), accepted: Some(place) };
        }
    }

    fn listen(cx: &mut Cx) {
        cx.choose_for("is told", cx.client_lies.clone());
    }
}
