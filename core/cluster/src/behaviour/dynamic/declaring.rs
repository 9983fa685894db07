//! What a dynamic protocol declares for reports.

use quorate_system::running::{attempt, quietly};
use quorate_system::system::{Caption, Caveat, Grounds, Lane, Rejections, ShownNode, Value, ValuesOf};

use super::Dynamic;
use super::counters::largest;
use super::failures::places_of_failures;
use super::samples::samples;
use crate::behaviour::{Declaring, Input, Kind, NodeView, Reason, View, WorldView};

impl Declaring for Dynamic {
    fn lanes(&self) -> Vec<Lane> {
        self.code.code.description().0.lanes()
    }

    fn setting(&self) -> Option<String> {
        self.code.code.description().0.setting.clone()
    }

    fn has_internals(&self) -> bool {
        self.code.code.has_internals()
    }

    fn has_former_options(&self) -> bool {
        self.code.code.has_former_options()
    }

    fn former_option(&self, option: Input) -> Option<Value> {
        self.code.code.former_option(self.payload(option)).map(|former| Value::of(&former))
    }

    fn counters(&self, node: usize, state: u32) -> Vec<(&str, i64)> {
        let role = self.code.code.description().0.node_roles().nth(node);
        let counters = role.into_iter().flat_map(|role| &role.counters);
        counters.filter_map(|(name, path)| Some((&**name, largest(self.get(Kind::State, state), path)?))).collect()
    }

    fn fields(&self, node: usize) -> &[String] {
        self.code.code.description().0.node_roles().nth(node).map_or(&[], |role| &role.fields)
    }

    fn name_for_readers(&self, node: usize, name: &str) -> Option<&str> {
        self.code.code.description().0.node_roles().nth(node)?.names.get(name).map(String::as_str)
    }

    fn token_words(&self, tag: &str) -> Option<&str> {
        self.code.code.description().0.node_roles().find_map(|role| role.tokens.get(tag)).map(String::as_str)
    }

    /// A timer or an option does not show its node, so each role is asked.
    fn captions(&self, input: Input) -> Vec<(usize, Caption)> {
        let can_handle = |node: &usize| match input {
            Input::Message(message) => usize::from(self.message(message).dst) == *node,
            Input::Timer(_) | Input::Option { .. } => true,
        };
        let first_of_role = |node: usize| self.members.iter().position(|(role, _)| *role == self.members[node].0);
        let sender = match input {
            Input::Message(message) => first_of_role(self.message(message).src.into()),
            Input::Timer(_) | Input::Option { .. } => None,
        };
        let nodes = (0..self.members.len()).filter(can_handle);
        let captions = nodes.map(|node| (node, self.code.caption(first_of_role(node), sender, self.payload(input))));
        captions.filter(|(_, caption)| *caption != Caption::default()).collect()
    }

    fn shown(&self, node: usize, kind: Kind, number: u32) -> Option<ShownNode> {
        self.code.show(node, self.get(kind, number))
    }

    fn grounds(&self, condition: usize, before: Option<&WorldView>, now: &WorldView) -> Option<Grounds> {
        attempt(|| self.reader(condition).grounds(&self.data, View::World(now), before.map(View::World))).ok()?
    }

    fn rejections(&self, condition: usize, states: &[Vec<u32>], source: ValuesOf) -> Option<Rejections> {
        let condition = Some(&self.reader(condition).condition).filter(|condition| !condition.linearizable)?;
        let values = || samples(condition, states, source, &self.data, &self.code);
        quietly(|| attempt(|| self.code.code.rejections(&condition.name, &values)))
            .unwrap_or_else(|_| Some(Rejections::unfinished()))
    }

    fn kept_failures(&self, state: u32) -> Vec<String> {
        places_of_failures(self.get(Kind::State, state))
    }

    fn raised(&self, node: usize, reason: Reason, before: NodeView) -> Vec<Caveat> {
        let outcome = quietly(|| attempt(|| self.outcome(node, reason, before))).ok().flatten();
        outcome.map(|outcome| outcome.caveats().cloned().collect()).unwrap_or_default()
    }

    fn caveats(&self, is_complete: bool) -> Vec<Caveat> {
        self.code.code.caveats(is_complete)
    }
}
