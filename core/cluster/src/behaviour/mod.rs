//! How can the cluster run any protocol, without being compiled again for each?
//!
//! A handler takes a state and an input, and returns a state and commands. [`Behaviour`] is that boundary with every
//! value of the protocol's own types replaced by a number: equal values of one [`Kind`] have equal numbers. The
//! [cluster](crate::cluster) knows nothing else of a protocol. For example:
//!
//! ```text
//! the protocol:   Count(0)  handles  Ping from node 0   ->  Count(1),  sends Pong to node 0
//! the behaviour:  state 0   handles  message 4          ->  state 1,   Send { to: 0, message: 5 }
//! ```
//!
//! Each job of a behaviour is a trait in its own file:
//!
//! | trait | answers |
//! |---|---|
//! | [`Handlers`] | What does a node do with an input? |
//! | `FaultEffects` | What does a fault do to a value? |
//! | `InputRules` | Which inputs are optional, stale or retransmitted? |
//! | `NumberedValues` | How are values ordered and renamed? |
//! | `Recording` | What does the history remember of a step? |
//! | `Evaluation` | Does a condition find something? |
//! | `Presentation` | How does a report show a step? |
//! | `Diagnostics` | Which code has not run, or looks wrong? |
//!
//! `typed` implements them for a `Protocol`, and is the only code that is generic over the protocol. A protocol costs as
//! much to compile as that code does, so keep out anything that can work on numbers. `dynamic` implements them for
//! protocols that are described at run time, and [`actors`] for a stateright `ActorModel`.

pub mod actors;
mod data;
mod dependencies;
mod diagnostics;
pub(crate) mod dynamic;
mod evaluation;
mod faults;
mod handlers;
mod input_rules;
mod labeller;
mod numbered;
mod outline;
mod presentation;
mod recording;
mod tagged_calls;
mod typed;
mod views;

use std::any::Any;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

pub(crate) use quorate_system::system::Mark;
use quorate_system::system::Value;
use stateright::actor::Id;

use self::data::Data;
pub use self::data::Kind;
pub use self::dependencies::HANDLERS_BEHAVE;
pub(crate) use self::diagnostics::Diagnostics;
pub(crate) use self::evaluation::{Evaluation, MessageReading};
pub(crate) use self::faults::FaultEffects;
pub use self::handlers::{Boot, Command, Handlers, Input, Reaction, Reason};
pub(crate) use self::input_rules::InputRules;
pub(crate) use self::numbered::NumberedValues;
use self::outline::Declaration;
pub use self::outline::{ConditionInfo, MemberInfo, Outline, Reads};
pub(crate) use self::presentation::{Declaring, Presentation};
pub(crate) use self::recording::{Draft, Drafts, Recording};
pub(crate) use self::tagged_calls::{AbandonedCalls, CallMessage, TaggedCalls};
pub(crate) use self::typed::Erase;
pub(crate) use self::views::LeafOptions;
pub(crate) use self::views::{NodeView, Pending, StepView, View, WorldView};
use crate::error::BuildError;
use crate::model::Environment;

/// A protocol's code with its types erased to numbers.
///
/// The jobs are supertraits, so a call through `dyn Behaviour` is one dynamic call. Handlers, observers and conditions
/// may panic, and the caller must catch that.
pub trait Behaviour:
    Handlers
    + FaultEffects
    + InputRules
    + NumberedValues
    + Recording
    + Evaluation
    + Presentation
    + Diagnostics
    + Send
    + Sync
{
    /// The untyped description of the instance: its nodes, its selected conditions and its connections.
    fn outline(&self) -> &Outline;

    /// The place of the outline. Only `Erased` writes it, before the behaviour is shared.
    fn outline_mut(&mut self) -> &mut Outline;

    /// Passes each declaration of the protocol to `add`. The outline is built from them.
    fn declare<'a>(&'a self, add: &mut dyn FnMut(Declaration<'a>));

    /// The values behind the numbers.
    fn data(&self) -> &Data;

    /// The behaviour for a downcast, if its type has methods of its own.
    fn as_any(&self) -> Option<&dyn Any> {
        None
    }

    /// Whether the code is described at run time. Its calls are then slow, and any members can be renamed.
    fn is_dynamic(&self) -> bool {
        false
    }

    /// Whether such code takes many calls at once, which makes each much faster.
    fn has_batches(&self) -> bool {
        false
    }
}

impl dyn Behaviour + '_ {
    /// What readers call a field, or a kind of message or timer, of a node. It is `name` unless the model declares another.
    pub(crate) fn name_for_readers(&self, node: usize, name: &str) -> String {
        let declared = self.declaring().and_then(|declaring| declaring.name_for_readers(node, name));
        declared.unwrap_or(name).to_owned()
    }

    /// The value as plain data. For a message, only the payload.
    pub fn value(&self, kind: Kind, number: u32) -> Value {
        self.data().datum(kind, number).plain()
    }

    /// The value's `Debug` text, or its label if it may belong to a library. For a message, only the payload.
    pub(crate) fn text(&self, kind: Kind, number: u32) -> String {
        match self.library_label(kind, number) {
            Some(label) => format!("`{label}`"),
            None => format!("{:?}", self.data().datum(kind, number)),
        }
    }

    /// The label of an input, if the model's values have parts that belong to a library. The author of the model has not
    /// written those parts, and would not recognise their `Debug` text. A list of options has the label of its first.
    fn library_label(&self, kind: Kind, number: u32) -> Option<String> {
        let input = match kind {
            Kind::Message => Input::Message(number),
            Kind::Timer => Input::Timer(number),
            Kind::Options => Input::Option { options: number, place: 0 },
            Kind::State | Kind::Storage | Kind::Facts | Kind::History => return None,
        };

        if self.declaring()?.has_internals() { self.caption(input).label } else { None }
    }

    /// Feeds the value to a hasher. The result depends on the value, and not on its number.
    pub(crate) fn hash(&self, kind: Kind, number: u32, mut hasher: &mut dyn Hasher) {
        // The datum of a message is only its payload.
        if kind == Kind::Message {
            let (from, to) = self.ends(number);
            (Id::from(from), Id::from(to)).hash(&mut hasher);
        }

        self.data().datum(kind, number).feed(hasher);
    }
}

/// An [erased](Erase) protocol that has no outline yet. It becomes a usable behaviour once its conditions are selected.
pub(crate) struct Erased(Box<dyn Behaviour>);

impl Erased {
    /// The behaviour with the named assumptions and properties. `None` selects all properties.
    ///
    /// # Errors
    /// If there is no assumption with one of the names.
    pub(crate) fn select(
        mut self,
        assumed: &[String],
        properties: Option<&[String]>,
    ) -> Result<Arc<dyn Behaviour>, BuildError> {
        *self.0.outline_mut() = self.outline([assumed, &[]], properties, 0)?;
        Ok(self.0.into())
    }

    /// Like [`select`](Self::select), with the assumptions and the subject of an environment.
    ///
    /// # Errors
    /// As [`select`](Self::select).
    pub(crate) fn select_for(
        mut self,
        environment: &Environment,
        properties: Option<&[String]>,
    ) -> Result<Arc<dyn Behaviour>, BuildError> {
        let subject = environment.interpretation.subject;
        *self.0.outline_mut() =
            self.outline([&environment.assume, &environment.tested_assumptions], properties, subject)?;
        Ok(self.0.into())
    }

    /// The behaviour without properties. It records a history only if an assumption may read it.
    ///
    /// # Errors
    /// As [`select`](Self::select).
    pub(crate) fn steps_only(mut self, assumed: &[String]) -> Result<Arc<dyn Behaviour>, BuildError> {
        *self.0.outline_mut() =
            Outline { skips_observer: assumed.is_empty(), ..self.outline([assumed, &[]], Some(&[]), 0)? };
        Ok(self.0.into())
    }

    /// Builds the outline from the declarations of the protocol, with only the named assumptions and properties.
    fn outline(
        &self,
        assumptions: [&[String]; 2],
        properties: Option<&[String]>,
        subject: usize,
    ) -> Result<Outline, BuildError> {
        let mut declarations = Vec::new();
        self.0.declare(&mut |declaration| declarations.push(declaration));

        Outline::new(&declarations, assumptions, properties, subject)
    }
}
