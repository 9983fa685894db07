//! The actor that drives a real node.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::Arc;

use quorate_system::running::{caught, is_restart, quietly};
use stateright::actor::{Actor, Id, Out, model_timeout};

use super::inputs::{Given, Input, Inputs};
use super::io::{Effect, Io, normalise};
use super::live::{self, Run};
use super::random::Draw;
use super::recording::{Recording, record};
use super::{Machine, Observed};

/// The key of the choice that supplies the next random number.
const NEXT_RANDOM: &str = "random";

/// A node of a real crate as the actor of a [`Protocol`](crate::model::Protocol).
///
/// A handler rebuilds the node from the inputs that lead to its state, and then gives it the next input.
#[derive(Clone, Debug, Default)]
pub struct RealNode<M>(pub M);

/// What a step does when it needs a random number that is not chosen yet.
#[derive(Clone, Copy, PartialEq, Eq)]
enum MissingDraw {
    /// It opens a choice, and runs again with the result.
    Wait,
    /// It continues with 0.
    Zero,
}

impl<M: Machine> RealNode<M> {
    /// The live node if there is one, or else a rebuilt one.
    fn resume(&self, me: Id, before: Option<&Inputs<M>>) -> Box<Run<M>> {
        let mut run = live::take(me.into()).filter(|_| before.is_some()).unwrap_or_else(|| {
            let inputs = before.map_or_else(Inputs::none, Inputs::clone);
            Box::new(Run { machine: self.0.clone(), me, node: None, io: Io::new(), inputs })
        });
        run.rebuild();
        run
    }

    /// Gives the node its next input, and observes it.
    fn advance(&self, me: Id, Run { node, io, inputs, .. }: &mut Run<M>, given: &Arc<Given<M>>) -> M::Seen {
        live::give(&self.0, me, node, inputs.push(Arc::clone(given)), io);
        self.0.see(node.as_ref().expect("the node has booted"))
    }

    /// Runs one step of the node. The caller updates the timers.
    fn step<'a>(
        &self,
        me: Id,
        before: Option<&'a Observed<M>>,
        given: Given<M>,
        missing_draw: MissingDraw,
        out: &mut Out<Self>,
    ) -> Cow<'a, Observed<M>> {
        let given = Arc::new(given);
        let earlier = before.map(|state| &state.inputs);
        live::keep_after(me.into(), self.resume(me, earlier), |run| {
            let seen = self.advance(me, run, &given);
            let Run { node, io, inputs, .. } = run;
            record(&|| {
                let actor = self.clone();
                let earlier = earlier.cloned();
                let mut effects = io.effects.clone();
                normalise(&mut effects);
                let step = RecordedStep { actor, me, earlier, given: Arc::clone(&given), seen: seen.clone(), effects };
                io.missing_draw().is_none().then(|| Box::new(step) as _)
            });
            if let (Some(draw), MissingDraw::Wait) = (io.missing_draw(), missing_draw) {
                // The node has used a number that was not chosen, so it is discarded with its effects.
                *node = None;
                let booting = || Observed { me, seen, timers: BTreeSet::new(), open: None, inputs: Inputs::none() };
                let given = inputs.pop();
                let options = self.options(me, inputs, &given, draw);
                return Cow::Owned(wait(before.map_or_else(booting, Observed::clone), given, options, out));
            }
            for effect in io.effects.drain(..) {
                match effect {
                    Effect::Send(to, message) => out.send(to, message),
                    Effect::Save(disk) => out.save(disk),
                }
            }
            match before {
                Some(before) if before.open.is_none() && before.seen == seen => Cow::Borrowed(before),
                Some(_) | None => {
                    Cow::Owned(Observed { me, timers: self.0.timers(&seen), seen, open: None, inputs: inputs.clone() })
                }
            }
        })
    }

    /// The results of the next draw of `given` that the search tries: all but those that the node rejects.
    ///
    /// A result is rejected if the step then takes one more draw, and ends as it would without that result, whatever the
    /// next one is. Trying it would repeat the same choice, up to the limit on draws.
    fn options(&self, me: Id, earlier: &Inputs<M>, given: &Given<M>, draw: Draw) -> Vec<u32> {
        let all = 0..draw.options;
        if !draw.may_be_rejected {
            return all.collect();
        }
        let outcome = |more: &[u32]| {
            let given = Arc::new(Given { input: given.input.clone(), draws: [&given.draws, more].concat() });
            let mut run = Run { machine: self.0.clone(), me, node: None, io: Io::new(), inputs: earlier.clone() };
            let attempt = || {
                run.rebuild();
                let seen = self.advance(me, &mut run, &given);
                let further_draws = run.io.random().used_count().checked_sub(given.draws.len())?;
                normalise(&mut run.io.effects);
                Some((seen, std::mem::take(&mut run.io.effects), further_draws))
            };
            quietly(|| caught(attempt)).ok().flatten()
        };
        let alone: Vec<_> = all.clone().map(|result| outcome(&[result])).collect();
        let is_rejected = |result: u32| {
            alone[result as usize].as_ref().is_some_and(|(.., further_draws)| *further_draws > 0)
                && all.clone().zip(&alone).all(|(next, alone)| alone.is_some() && outcome(&[result, next]) == *alone)
        };
        let accepted: Vec<u32> = all.clone().filter(|result| !is_rejected(*result)).collect();
        // A choice without options would silently end the run.
        if accepted.is_empty() { all.collect() } else { accepted }
    }

    fn handle(&self, me: Id, state: &mut Cow<'_, Observed<M>>, input: Input<M>, out: &mut Out<Self>) {
        let mut timers = Cow::Borrowed(&state.timers);
        if let Input::Timer(fired) = &input {
            timers.to_mut().remove(fired);
        }
        let given = Given { input, draws: Vec::new() };
        let next = match &state.open {
            None => self.step(me, Some(state), given, MissingDraw::Wait, out),
            // An actor cannot refuse an input, so the waiting step ends with zeros. Other runs choose its other numbers
            // first. The new input waits for a choice of its own, so that properties see the state between the two.
            Some(open) => {
                let ended = self.step(me, Some(state), open.clone(), MissingDraw::Zero, out);
                if matches!(&given.input, Input::Timer(fired) if !ended.timers.contains(fired)) {
                    out.remove_random(NEXT_RANDOM);
                    ended
                } else {
                    Cow::Owned(wait(ended.into_owned(), given, vec![0], out))
                }
            }
        };
        update_timers(&timers, &next.timers, out);
        if let Cow::Owned(next) = next
            && next != **state
        {
            *state = Cow::Owned(next);
        }
    }
}

/// A step that needed no further random number.
struct RecordedStep<M: Machine> {
    actor: RealNode<M>,
    me: Id,
    /// The inputs that lead to the state before it. `None` for a boot.
    earlier: Option<Inputs<M>>,
    given: Arc<Given<M>>,
    seen: M::Seen,
    /// [Normalised](normalise).
    effects: Vec<Effect<M::Msg, M::Disk>>,
}

impl<M: Machine> Recording for RecordedStep<M> {
    fn recurs(&self) -> bool {
        live::keep_after(self.me.into(), self.actor.resume(self.me, self.earlier.as_ref()), |run| {
            let seen = self.actor.advance(self.me, run, &self.given);
            normalise(&mut run.io.effects);
            let is_same = seen == self.seen && run.io.effects == self.effects && run.io.missing_draw().is_none();
            run.io.effects.clear();
            is_same
        })
    }
}

/// Makes `given` wait for a choice among `options`.
fn wait<M: Machine>(
    mut state: Observed<M>,
    given: Given<M>,
    options: Vec<u32>,
    out: &mut Out<RealNode<M>>,
) -> Observed<M> {
    out.choose_random(NEXT_RANDOM, options);
    if let Input::Timer(fired) = &given.input {
        state.timers.remove(fired);
    }
    Observed { open: Some(given), ..state }
}

fn update_timers<M: Machine>(set: &BTreeSet<M::Timer>, wanted: &BTreeSet<M::Timer>, out: &mut Out<RealNode<M>>) {
    // These sets have a timer or two, and `difference` takes longer to start than to look them up.
    set.iter().filter(|timer| !wanted.contains(timer)).for_each(|timer| out.cancel_timer(timer.clone()));
    wanted.iter().filter(|timer| !set.contains(timer)).for_each(|timer| out.set_timer(timer.clone(), model_timeout()));
}

impl<M: Machine> Actor for RealNode<M> {
    type Msg = M::Msg;
    type Timer = M::Timer;
    type State = Observed<M>;
    type Storage = M::Disk;
    type Random = u32;

    fn on_start(&self, me: Id, disk: &Option<M::Disk>, out: &mut Out<Self>) -> Observed<M> {
        // Under another checker, only the disk shows a restart.
        let input = if is_restart() || disk.is_some() { Input::Restart(disk.clone()) } else { Input::Boot };
        let boot = Given { input, draws: Vec::new() };
        let state = self.step(me, None, boot, MissingDraw::Wait, out).into_owned();
        update_timers(&BTreeSet::new(), &state.timers, out);
        state
    }

    fn on_msg(&self, me: Id, state: &mut Cow<'_, Observed<M>>, from: Id, message: M::Msg, out: &mut Out<Self>) {
        self.handle(me, state, Input::Message(from, message), out);
    }

    fn on_timeout(&self, me: Id, state: &mut Cow<'_, Observed<M>>, timer: &M::Timer, out: &mut Out<Self>) {
        self.handle(me, state, Input::Timer(timer.clone()), out);
    }

    fn on_random(&self, me: Id, state: &mut Cow<'_, Observed<M>>, number: &u32, out: &mut Out<Self>) {
        let mut given = state.open.clone().expect("only a waiting step opens a choice");
        given.draws.push(*number);
        let next = self.step(me, Some(state), given, MissingDraw::Wait, out).into_owned();
        update_timers(&state.timers, &next.timers, out);
        *state = Cow::Owned(next);
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use super::super::{IoOf, alive, recorded};
    use super::*;

    /// What a boot observes, what it saves, and whether it draws a number.
    type Boot = (u32, u32, bool);

    /// A node whose boot the test can change.
    #[derive(Clone)]
    struct Scripted(Arc<Mutex<Boot>>);

    impl Machine for Scripted {
        type Node = u32;
        type Msg = ();
        type Timer = ();
        type Disk = u32;
        type Seen = u32;

        fn boot(&self, _: Id, _: Option<&u32>, io: &mut IoOf<Self>) -> u32 {
            let (seen, saved, draws) = *self.0.lock().unwrap();
            io.save(saved);
            if draws {
                io.random().choose(2);
            }
            seen
        }

        fn receive(&self, _: &mut u32, _: Id, (): &(), _: &mut IoOf<Self>) {}

        fn fire(&self, _: &mut u32, (): &(), _: &mut IoOf<Self>) {}

        fn timers(&self, _: &u32) -> BTreeSet<()> {
            BTreeSet::new()
        }

        fn see(&self, node: &u32) -> u32 {
            *node
        }
    }

    #[test]
    fn a_recorded_step_recurs_only_with_the_same_observation_effects_and_draws() {
        let first = (1, 2, false);
        let script = Arc::new(Mutex::new(first));
        let node = RealNode(Scripted(Arc::clone(&script)));
        let recording = recorded(|| node.on_start(Id::from(0), &None, &mut Out::new())).1.unwrap();
        for boot in [first, (7, 2, false), (1, 7, false), (1, 2, true), first] {
            *script.lock().unwrap() = boot;
            assert_eq!(alive(|| recording.recurs()), boot == first, "{boot:?}");
        }
    }
}
