//! The declarations of a protocol, for the states of its cluster.

use quorate_system::refusal::Breakdown;
use quorate_system::running::{caught, quietly};
use quorate_system::system::{
    Action, BlockedStep, Caveat, Declarations, Evidence, Grounds, Handler, Lane, Reach, Rejections, ShownNode,
    ValuesOf, Word,
};

use super::blocked::blocked;
use super::caveats::{raised_in, reach};
use super::explain::{action, label_of_step};
use super::nodes::Life;
use super::stepping::Stepper;
use super::steps::{Step, Steps};
use crate::behaviour::{Declaring, Input, Kind, Reason};

impl Declarations for Steps {
    fn lanes(&self) -> Vec<Lane> {
        let lane = |node| Lane { name: self.graphs().name(node).to_owned(), ..Lane::default() };
        declaring(self).map_or_else(|| (0..self.rules().node_count()).map(lane).collect(), Declaring::lanes)
    }

    fn setting(&self) -> Option<String> {
        declaring(self)?.setting()
    }

    fn has_internals(&self) -> bool {
        declaring(self).is_some_and(Declaring::has_internals)
    }

    fn has_former_options(&self) -> bool {
        declaring(self).is_some_and(Declaring::has_former_options)
    }

    fn role(&self, node: usize) -> &str {
        self.graphs().behaviour().outline().members[node].role
    }

    fn fields(&self, node: usize) -> &[String] {
        declaring(self).map_or(&[], |declaring| declaring.fields(node))
    }

    fn name_for_readers(&self, node: usize, name: &str) -> Option<&str> {
        declaring(self)?.name_for_readers(node, name)
    }

    fn token_words(&self, tag: &str) -> Option<&str> {
        declaring(self)?.token_words(tag)
    }

    fn node(&self, state: &[Word], node: usize) -> Option<ShownNode> {
        shown(self, node, Kind::State, self.words().state(node, state[node]).actor_state()?)
    }

    fn lane_label(&self, state: &[Word], node: usize) -> Option<String> {
        let own = self.words().state(node, state[node]).actor_state()?;
        // A label that panics must not cost the run.
        let label = quietly(|| caught(|| self.graphs().behaviour().lane_label(node, own))).ok()??;
        Some(Evidence::new(label).with_names(|id| self.graphs().name_of(id)).sentence)
    }

    fn disk(&self, state: &[Word], node: usize) -> Option<ShownNode> {
        shown(self, node, Kind::Storage, self.words().state(node, state[node]).storage?)
    }

    fn panic(&self, state: &[Word], node: usize) -> Option<&str> {
        let Life::Failed(how) = self.words().state(node, state[node]).life else { return None };
        match self.graphs().lists().whole_failure(how).breakdown.as_ref()? {
            Breakdown::Panic(message) => Some(message),
            Breakdown::Refusal(_) => None,
        }
    }

    fn label(&self, state: &[Word], index: usize) -> Option<String> {
        label_of_step(self, state, self.nth_step(state, index))
    }

    fn blocked(&self, states: &[Box<[Word]>], looks_ahead: bool) -> Vec<BlockedStep> {
        blocked(self, states, looks_ahead)
    }

    fn grounds(&self, before: Option<&[Word]>, state: &[Word], property_ix: usize) -> Option<Grounds> {
        let declaring = declaring(self)?;
        if property_ix >= self.graphs().behaviour().outline().properties.len() {
            return failure(self, before, state);
        }
        let world = |state| self.words().world(state);
        declaring.grounds(property_ix, before.map(world).as_ref(), &world(state))
    }

    fn rejections(&self, property_ix: usize, source: ValuesOf) -> Option<Rejections> {
        let graphs = self.graphs();
        let declaring = declaring(self).filter(|_| property_ix < graphs.behaviour().outline().properties.len())?;
        let of_node = |node: usize| {
            let all = (0..graphs.state_count(node) as u32).filter_map(|state| graphs.state(node, state).actor_state());
            Vec::from_iter(std::collections::BTreeSet::from_iter(all))
        };
        declaring.rejections(property_ix, &Vec::from_iter((0..self.rules().node_count()).map(of_node)), source)
    }

    fn kept_failures(&self, state: &[Word]) -> Vec<String> {
        let Some(declaring) = declaring(self) else { return Vec::new() };

        let mut failures = Vec::new();
        for (node, word) in state[..self.rules().node_count()].iter().enumerate() {
            let own = self.words().state(node, *word).actor_state();
            for place in own.into_iter().flat_map(|own| declaring.kept_failures(own)) {
                failures.push(format!("{} at {place}", self.graphs().name(node)));
            }
        }
        failures
    }

    fn caveats(&self, is_complete: bool) -> Vec<Caveat> {
        declaring(self).map(|it| it.caveats(is_complete)).unwrap_or_default()
    }

    fn raised_in(&self, states: &[Box<[Word]>]) -> Vec<Caveat> {
        declaring(self).map(|declaring| raised_in(self, declaring, states)).unwrap_or_default()
    }

    fn reach(&self, caveats: &[Caveat], start: &[Box<[Word]>], may_continue: &dyn Fn(usize) -> bool) -> Vec<Reach> {
        match declaring(self) {
            Some(declaring) => reach(self, declaring, caveats, start, may_continue),
            None => vec![Reach::Unknown; caveats.len()],
        }
    }
}

/// The step with this index, as an earlier version of the model saved it.
pub(super) fn former_action(steps: &Steps, state: &[Word], index: usize) -> Option<Action> {
    let mut former = action(steps, state, index);
    let Some(declaring) = declaring(steps).filter(|it| it.has_former_options()) else {
        return former.without_added_fields().then_some(former);
    };
    let (Action::Choose { choice: option, .. } | Action::FailSave { choice: option, .. }) = &mut former else {
        return None;
    };
    let Step::OfNode(node, step) = steps.nth_step(state, index) else { return None };
    let (choice, place) = steps.graphs().lists().option(steps.words().state(node, state[node]), step.number)?;
    *option = declaring.former_option(Input::Option { options: choice.options, place })?;
    Some(former)
}

fn declaring(steps: &Steps) -> Option<&dyn Declaring> {
    steps.graphs().behaviour().declaring()
}

fn shown(steps: &Steps, node: usize, kind: Kind, number: u32) -> Option<ShownNode> {
    let shown = declaring(steps)?.shown(node, kind, number)?;
    Some(ShownNode { fields: shown.fields.with_names(&|id| steps.graphs().name_of(id)), ..shown })
}

/// The line at which a handler fails in the step to `state`, or at the start.
fn failure(steps: &Steps, before: Option<&[Word]>, state: &[Word]) -> Option<Grounds> {
    let node = (0..steps.rules().node_count()).find(|node| steps.words().state(*node, state[*node]).has_failed())?;
    // A refusal has its place, and its handler may block again.
    if let Life::Failed(how) = steps.words().state(node, state[node]).life
        && let Some(Breakdown::Refusal(refusal)) = &steps.graphs().lists().whole_failure(how).breakdown
    {
        let (file, line) = refusal.place()?;
        return Some(Grounds { line: Some(line), file: Some(file.to_owned()), ..Grounds::default() });
    }
    let earlier = steps.words().state(node, before.unwrap_or(state)[node]);
    let reason = match before {
        None => Reason::Start,
        Some(before) => {
            let step =
                Stepper::new(steps).node_steps(before, node, &|_| true).into_iter().find(|it| *it.after == *state)?;
            step.trigger.input.map_or(Reason::Restart(earlier.boot), Reason::Input)
        }
    };
    let Handler::Traced(excerpts) = steps.graphs().behaviour().handler(node, reason, earlier.view(), None)? else {
        return None;
    };
    let failed = excerpts.into_iter().find(|excerpt| !excerpt.fails.is_empty())?;
    Some(Grounds {
        line: Some(failed.fails[0]),
        file: Some(failed.file),
        is_typo: failed.is_typo,
        ..Grounds::default()
    })
}
