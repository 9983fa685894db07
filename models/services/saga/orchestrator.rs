//! The orchestrator: the paper's saga execution component.

use std::collections::BTreeSet;

use quorate::Id;
use quorate::model::Gather;

use super::saved::{Phase, Saved};
use super::{Answer, Cx, Deviation, Msg, Orchestrator, Recovery, Role, Saga, Timer};

impl Orchestrator {
    /// Logs the phase before it sends any request.
    fn enter(&mut self, phase: Phase, cx: &mut Cx) {
        *self = Self { phase, asked: 0 };
        self.log(cx);
        self.ask(cx);
        if matches!(self.phase, Phase::Forward(_)) && cx.params.gives_up {
            cx.set_timer(Timer::GiveUp);
        } else {
            cx.cancel_timer(Timer::GiveUp);
        }
    }

    fn log(&self, cx: &mut Cx) {
        if matches!(self.phase, Phase::Backward(_)) && cx.has(Deviation::ForgetAbort) {
            return;
        }
        let mut logged = self.phase.clone();
        if let Phase::Forward(step @ 2..) = &mut logged
            && cx.has(Deviation::LogLate)
        {
            *step -= 1;
        }
        cx.save(Saved::Orchestrator(logged));
    }

    /// Sends the current request, unless the tries are used up.
    fn ask(&mut self, cx: &mut Cx) {
        match &self.phase {
            Phase::Forward(step) => cx.send(Id::from(*step), Msg::Do),
            Phase::Backward(left) => cx.send(Id::from(cx.next(left)), Msg::Undo),
            Phase::Done | Phase::Compensated => {
                cx.cancel_timer(Timer::Again);
                return self.release(cx);
            }
        }
        self.asked += 1;
        if self.asked < cx.params.tries && !cx.has(Deviation::AskOnce) {
            cx.set_timer(Timer::Again);
        } else {
            cx.cancel_timer(Timer::Again);
        }
    }

    /// Repeats what the service of a step may have lost in a crash. That is none of the `tries`.
    fn repeat_for(&self, step: usize, cx: &mut Cx) {
        match &self.phase {
            Phase::Forward(now) if *now == step => cx.reply(Msg::Do),
            Phase::Backward(left) if cx.next(left) == step => cx.reply(Msg::Undo),
            Phase::Done if cx.params.locks => cx.reply(Msg::Release),
            Phase::Forward(_) | Phase::Backward(_) | Phase::Done | Phase::Compensated => {}
        }
    }

    /// Releases the lock, if there is one.
    fn release(&self, cx: &mut Cx) {
        if cx.params.locks && self.phase == Phase::Done {
            cx.broadcast(cx.service, Msg::Release);
        }
    }

    /// The phase after the step `done`.
    fn proceed(done: usize, cx: &mut Cx) -> Phase {
        if cx.params.locks && cx.has(Deviation::ReleaseEarly) {
            cx.send(Id::from(done), Msg::Release);
        }
        if done == cx.params.steps { Phase::Done } else { Phase::Forward(done + 1) }
    }
}

impl Role for Orchestrator {
    /// Sections 4 and 5: after a crash the log says what is to be done. A step that has begun may have been done.
    fn on_start(&mut self, cx: &mut Cx) {
        let phase = match (cx.saved(), cx.params.recovery) {
            (Some(Saved::Orchestrator(Phase::Forward(step))), Recovery::Backward) => cx.abandon(*step),
            (Some(Saved::Orchestrator(phase)), _) => phase.clone(),
            (Some(Saved::Service(_)) | None, _) => self.phase.clone(),
        };
        self.enter(phase, cx);
    }

    /// Handles the reply to the current request. Other replies are stale.
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let step = usize::from(cx.sender());
        let answer = match msg {
            Msg::Answer(answer) => answer,
            Msg::Restarted if !cx.has(Deviation::AskOnce) => return self.repeat_for(step, cx),
            _ => return,
        };

        let phase = match (&self.phase, answer) {
            (Phase::Forward(now), Answer::Done) if *now == step => Self::proceed(step, cx),
            (Phase::Forward(now), Answer::Refused) if *now == step => backward((1..step).gather()),
            (Phase::Backward(left), Answer::Undone) if cx.next(left) == step => {
                backward(left.iter().copied().filter(|other| *other != step).gather())
            }
            (Phase::Forward(_) | Phase::Backward(_) | Phase::Done | Phase::Compensated, _) => return,
        };
        self.enter(phase, cx);
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        match (timer, &self.phase) {
            (Timer::Again, _) => self.ask(cx),
            // A saga that is not done is given up.
            (Timer::GiveUp, Phase::Forward(step)) => self.enter(cx.abandon(*step), cx),
            (Timer::GiveUp, Phase::Backward(_) | Phase::Done | Phase::Compensated) => {}
        }
    }
}

impl Saga {
    /// The step to compensate next. Section 2: Cj comes before the compensation of each earlier step.
    fn next(&self, left: &BTreeSet<usize>) -> usize {
        let next = if self.has(Deviation::FirstFirst) { left.first() } else { left.last() };
        *next.expect("something is left while a saga is compensated")
    }

    /// Compensates all steps, including the current one, which may have been executed.
    fn abandon(&self, begun: usize) -> Phase {
        let is_certain = self.has(Deviation::TrustAnswers);
        backward((1..=begun).filter(|step| *step < begun || !is_certain).gather())
    }
}

/// The phase in which these steps are left to compensate.
fn backward(left: BTreeSet<usize>) -> Phase {
    if left.is_empty() { Phase::Compensated } else { Phase::Backward(left) }
}
