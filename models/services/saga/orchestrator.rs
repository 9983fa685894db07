//! The orchestrator: the paper's saga execution component.

use std::collections::BTreeSet;

use quorate::model::{Deviations, Gather, Role};
use quorate::{Id, Out};
use serde::Serialize;
use stateright::actor::model_timeout;

use super::message::{Answer, Msg, Timer};
use super::saved::{Commands, Phase, Saved};
use super::{Deviation, Params, Recovery};

/// The orchestrator's state.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct OrchestratorState {
    /// Its progress.
    pub phase: Phase,
    /// How often it has sent the current request.
    pub asked: usize,
}

/// The orchestrator.
#[derive(Clone, Debug)]
pub struct Orchestrator {
    pub(super) params: Params,
    pub(super) deviations: Deviations<Deviation>,
}

impl Orchestrator {
    fn breaks(&self, deviation: Deviation) -> bool {
        self.deviations.has(deviation)
    }

    /// Logs the phase before it sends any request.
    fn enter(&self, phase: Phase, out: &mut Out<Commands>) -> OrchestratorState {
        self.log(&phase, out);
        let mut me = OrchestratorState { phase, asked: 0 };
        self.ask(&mut me, out);
        if matches!(me.phase, Phase::Forward(_)) && self.params.gives_up {
            out.set_timer(Timer::GiveUp, model_timeout());
        } else {
            out.cancel_timer(Timer::GiveUp);
        }
        me
    }

    fn log(&self, phase: &Phase, out: &mut Out<Commands>) {
        if matches!(phase, Phase::Backward(_)) && self.breaks(Deviation::ForgetAbort) {
            return;
        }
        let mut logged = phase.clone();
        if let Phase::Forward(step @ 2..) = &mut logged
            && self.breaks(Deviation::LogLate)
        {
            *step -= 1;
        }
        out.save(Saved::Orchestrator(logged));
    }

    /// Sends the current request, unless the tries are used up.
    fn ask(&self, me: &mut OrchestratorState, out: &mut Out<Commands>) {
        match &me.phase {
            Phase::Forward(step) => out.send(Id::from(*step), Msg::Do),
            Phase::Backward(left) => out.send(Id::from(self.next(left)), Msg::Undo),
            Phase::Done | Phase::Compensated => {
                out.cancel_timer(Timer::Again);
                return self.release(&me.phase, out);
            }
        }
        me.asked += 1;
        if me.asked < self.params.tries && !self.breaks(Deviation::AskOnce) {
            out.set_timer(Timer::Again, model_timeout());
        } else {
            out.cancel_timer(Timer::Again);
        }
    }

    /// Releases the lock, if there is one.
    fn release(&self, phase: &Phase, out: &mut Out<Commands>) {
        if self.params.locks && *phase == Phase::Done {
            (1..=self.params.steps).for_each(|step| out.send(Id::from(step), Msg::Release));
        }
    }

    /// Section 2: Cj comes before the one of each earlier step.
    fn next(&self, left: &BTreeSet<usize>) -> usize {
        let next = if self.breaks(Deviation::FirstFirst) { left.first() } else { left.last() };
        *next.expect("something is left while a saga is compensated")
    }

    /// Compensates all steps, including the current one, which may have been executed.
    fn abandon(&self, begun: usize) -> Phase {
        let is_certain = self.breaks(Deviation::TrustAnswers);
        Self::backward((1..=begun).filter(|step| *step < begun || !is_certain).gather())
    }

    fn backward(left: BTreeSet<usize>) -> Phase {
        if left.is_empty() { Phase::Compensated } else { Phase::Backward(left) }
    }

    fn proceed(&self, done: usize, out: &mut Out<Commands>) -> Phase {
        if self.params.locks && self.breaks(Deviation::ReleaseEarly) {
            out.send(Id::from(done), Msg::Release);
        }
        if done == self.params.steps { Phase::Done } else { Phase::Forward(done + 1) }
    }
}

impl Role for Orchestrator {
    type Commands = Commands;
    type State = OrchestratorState;

    /// Sections 4 and 5: after a crash the log says what is to be done. A step that has begun may have been done.
    fn on_start(&self, _: Id, saved: Option<&Saved>, out: &mut Out<Commands>) -> OrchestratorState {
        let phase = match (saved, self.params.recovery) {
            (Some(Saved::Orchestrator(Phase::Forward(step))), Recovery::Backward) => self.abandon(*step),
            (Some(Saved::Orchestrator(phase)), _) => phase.clone(),
            (Some(Saved::Service(_)) | None, _) => Phase::Forward(1),
        };
        self.enter(phase, out)
    }

    /// Handles the reply to the current request. Other replies are stale.
    fn on_msg(&self, _: Id, me: &mut OrchestratorState, src: Id, msg: Msg, out: &mut Out<Commands>) {
        let (step, Msg::Answer(answer)) = (usize::from(src), msg) else { return };
        let phase = match (&me.phase, answer) {
            (Phase::Forward(now), Answer::Done) if *now == step => self.proceed(step, out),
            (Phase::Forward(now), Answer::Refused) if *now == step => Self::backward((1..step).gather()),
            (Phase::Backward(left), Answer::Undone) if self.next(left) == step => {
                Self::backward(left.iter().copied().filter(|other| *other != step).gather())
            }
            (Phase::Forward(_) | Phase::Backward(_) | Phase::Done | Phase::Compensated, _) => return,
        };
        *me = self.enter(phase, out);
    }

    fn on_timeout(&self, _: Id, me: &mut OrchestratorState, timer: &Timer, out: &mut Out<Commands>) {
        match (timer, &me.phase) {
            (Timer::Again, _) => self.ask(me, out),
            // A saga that is not done is given up.
            (Timer::GiveUp, Phase::Forward(step)) => *me = self.enter(self.abandon(*step), out),
            (Timer::GiveUp, Phase::Backward(_) | Phase::Done | Phase::Compensated) => {}
        }
    }
}
