//! A service: one step of the saga and its compensation, each a transaction of its own.

use super::saved::{Saved, Service};
use super::{Answer, Cx, Deviation, Msg, Role};

impl Service {
    const ABLE: &'static str = "is able to";

    /// Handles the first request for the step. A compensated step is never executed.
    fn step(&mut self, cx: &mut Cx) {
        match self.answered {
            None => cx.choose_for(Self::ABLE, [true, false]),
            Some(Answer::Done) => self.answer(cx.has(Deviation::DoAgain), cx),
            Some(Answer::Refused) => self.answer(false, cx),
            Some(Answer::Undone) => self.answer(cx.has(Deviation::TakeLate), cx),
        }
    }

    /// Does the step if it may, and says whether it is done.
    fn answer(&mut self, may_do: bool, cx: &mut Cx) {
        if may_do {
            self.done += 1;
            self.answered = Some(Answer::Done);
        } else if self.answered.is_none() {
            self.answered = Some(Answer::Refused);
        }
        cx.save(Saved::Service(self.clone()));
        let answer = if self.answered == Some(Answer::Done) { Answer::Done } else { Answer::Refused };
        cx.send(cx.orchestrator, Msg::Answer(answer));
    }

    /// Undoes the step if it was executed, and records the compensation in either case.
    fn compensate(&mut self, cx: &mut Cx) {
        let has_effect = match self.answered {
            Some(Answer::Done) => true,
            None | Some(Answer::Refused) => cx.has(Deviation::UndoNothing),
            Some(Answer::Undone) => self.undone > 0 && cx.has(Deviation::UndoAgain),
        };
        if has_effect {
            self.undone += 1;
        }
        self.answered = Some(Answer::Undone);
        cx.choose_for(Self::ABLE, []);
        cx.save(Saved::Service(self.clone()));
        cx.reply(Msg::Answer(Answer::Undone));
    }

    /// Answers a read with the current state, unless the step is locked.
    fn read(&self, cx: &mut Cx) {
        let must_wait = cx.params.locks && self.is_in_effect() && !self.released;
        if !must_wait {
            cx.reply(Msg::Value(self.is_in_effect()));
        }
    }
}

impl Role for Service {
    fn on_start(&mut self, cx: &mut Cx) {
        if let Some(Saved::Service(saved)) = cx.saved() {
            self.clone_from(saved);
        }
        if cx.is_restart() && cx.params.reconnects {
            cx.send(cx.orchestrator, Msg::Restarted);
            if cx.index() == 0 {
                cx.broadcast(cx.reader, Msg::Restarted);
            }
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Do => self.step(cx),
            Msg::Undo => self.compensate(cx),
            Msg::Release if self.is_in_effect() && !self.released => {
                self.released = true;
                cx.save(Saved::Service(self.clone()));
            }
            Msg::Read => self.read(cx),
            Msg::Release | Msg::Answer(_) | Msg::Value(_) | Msg::Restarted => {}
        }
    }

    /// The step is tried: it is done, or refused. It was the orchestrator that asked for it.
    fn on_choice(&mut self, able: bool, cx: &mut Cx) {
        self.able = Some(able);
        self.answer(able, cx);
    }
}
