//! What a specification says besides its initial states and its actions.

use std::fmt::{self, Debug};
use std::sync::Arc;

use quorate_cluster::debug_text::text_of;
use quorate_system::running::attempt;
use quorate_system::store::cast;
use quorate_system::system::{Level, PropertyKind};
use stateright::Model;

use super::actions::Action;
use super::code::{Code, DesignModel, ModelCode};
use super::properties::{Claim, Condition, OfState, Reason};
use super::truth::Truth;
use crate::foreign::cards::kind_of;
use crate::foreign::fingerprint::{Encoding, Fingerprint};
use crate::foreign::stage::{Stage, State};

pub(super) type Representative = Box<dyn Fn(&dyn Code, &dyn State) -> Arc<Stage> + Send + Sync>;
type FairnessOf = Box<dyn Fn(&dyn Action) -> Fair + Send + Sync>;

/// A stateright model, with the properties, the symmetry and the fairness that stateright cannot state.
///
/// ```
/// use quorate::checker::{Design, Fair};
/// use quorate::stateright::Model;
///
/// /// Two lamps, each of which can be switched on once.
/// struct Lamps;
///
/// impl Model for Lamps {
///     type State = [bool; 2];
///     type Action = usize;
///
///     fn init_states(&self) -> Vec<[bool; 2]> {
///         vec![[false; 2]]
///     }
///
///     fn actions(&self, is_on: &[bool; 2], lamps: &mut Vec<usize>) {
///         lamps.extend((0..2).filter(|lamp| !is_on[*lamp]));
///     }
///
///     fn next_state(&self, is_on: &[bool; 2], lamp: usize) -> Option<[bool; 2]> {
///         Some([is_on[0] || lamp == 0, is_on[1] || lamp == 1])
///     }
/// }
///
/// let design = Design::new(Lamps)
///     .always_step("stays on", |_, before, after| (0..2).all(|lamp| after[lamp] || !before[lamp]))
///     .for_each(0..2, |design, lamp| design.eventually("lit", move |_, is_on| is_on[lamp]))
///     .fair(|lamp| Fair::weak(lamp));
/// ```
///
/// The model's own properties come first. A name such as "stays on" becomes `stays-on` on the command line. A condition
/// may [say why it is false](Truth).
#[must_use = "a design checks nothing until it is given to `model_entry`"]
pub struct Design<M: Model> {
    model: M,
    encoding: Option<Encoding<M::State>>,
    declaration: Declaration,
}

/// What a design adds to the code of its model.
pub(super) struct Declaration {
    pub(super) claims: Vec<Claim>,
    pub(super) representative: Option<Representative>,
    pub(super) fairness: DeclaredFairness,
}

/// What liveness properties assume.
pub(super) enum DeclaredFairness {
    /// This level for each action on its own.
    OfEachAction(Level),
    ByClass(FairnessOf),
}

/// The fairness of an action, and the class of actions that share it. [`Design::fair`] has an example.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Fair {
    pub(super) level: Level,
    pub(super) class: String,
    /// What the model's function did instead of returning a value.
    pub(super) failure: Option<String>,
}

impl Fair {
    /// The action need never happen, as an action without `WF` or `SF` in TLA+.
    pub const NONE: Self = Self { level: Level::Nothing, class: String::new(), failure: None };

    /// A run does not stop while the action is enabled, but may take other actions forever. This is `WF(Next)`.
    pub const PROGRESS: Self = Self { level: Level::Progress, class: String::new(), failure: None };

    /// If some action of the class is enabled from some point on, one of them happens. This is `WF`.
    ///
    /// Actions are in one class if `class` has the same `Debug` text for them. They must all have the same level.
    pub fn weak(class: impl Debug) -> Self {
        Self { level: Level::Weak, class: text_of(&class), failure: None }
    }

    /// If some action of the class is enabled again and again, one of them happens. This is `SF`.
    pub fn strong(class: impl Debug) -> Self {
        Self { level: Level::Strong, class: text_of(&class), failure: None }
    }
}

impl<M: DesignModel> Design<M> {
    /// The model with its own properties. They assume only that a run does not stop while an action is enabled.
    pub fn new(model: M) -> Self {
        let own = model.properties();
        let fairness = DeclaredFairness::OfEachAction(Level::Progress);
        let declaration = Declaration { claims: Vec::new(), representative: None, fairness };
        let mut design = Self { model, encoding: None, declaration };
        for property in own {
            design = design.about_states(property.name, kind_of(&property.expectation), property.condition);
        }
        design
    }

    /// Adds an invariant: the condition is true in every state.
    pub fn always<T: Truth>(self, name: &str, condition: impl Fn(&M, &M::State) -> T + Send + Sync + 'static) -> Self {
        self.about_states(name, PropertyKind::Always, condition)
    }

    /// Adds a witness: the condition is true in some state.
    pub fn sometimes(self, name: &str, condition: impl Fn(&M, &M::State) -> bool + Send + Sync + 'static) -> Self {
        self.about_states(name, PropertyKind::Sometimes, condition)
    }

    /// Adds the property that `is_done` is true in every state in which no action changes anything.
    pub fn no_deadlock<T: Truth>(
        self,
        name: &str,
        is_done: impl Fn(&M, &M::State) -> T + Send + Sync + 'static,
    ) -> Self {
        self.about_states(name, PropertyKind::NoDeadlock, is_done)
    }

    /// Adds the property that every fair run reaches a state in which the goal is true.
    pub fn eventually<T: Truth>(self, name: &str, goal: impl Fn(&M, &M::State) -> T + Send + Sync + 'static) -> Self {
        self.about_states(name, PropertyKind::Eventually, goal)
    }

    /// Adds the property that in every fair run the goal is true from some point on.
    pub fn eventually_always<T: Truth>(
        self,
        name: &str,
        goal: impl Fn(&M, &M::State) -> T + Send + Sync + 'static,
    ) -> Self {
        self.about_states(name, PropertyKind::EventuallyAlways, goal)
    }

    /// Adds the property that some run leads from every state to one in which the goal is true.
    pub fn always_possible<T: Truth>(
        self,
        name: &str,
        goal: impl Fn(&M, &M::State) -> T + Send + Sync + 'static,
    ) -> Self {
        self.about_states(name, PropertyKind::AlwaysPossible, goal)
    }

    /// Adds a property of steps. The condition gets the states before and after each step that changes the state.
    pub fn always_step<T: Truth>(
        self,
        name: &str,
        condition: impl Fn(&M, &M::State, &M::State) -> T + Send + Sync + 'static,
    ) -> Self {
        let condition = Arc::new(move |code: &dyn Code, before: &dyn State, after: &dyn State| {
            condition(ModelCode::model_of(code), cast(before), cast(after))
        });
        let explained = Arc::clone(&condition);

        let holds =
            move |code: &dyn Code, before: &dyn State, after: &dyn State| condition(code, before, after).is_true();
        let reason =
            move |code: &dyn Code, before: &dyn State, after: &dyn State| explained(code, before, after).reason();
        self.with(name, PropertyKind::AlwaysStep, Condition::OfStep(Arc::new(holds)), Box::new(reason))
    }

    /// Adds the property that in every fair run, wherever the trigger is true, the goal is true then or later.
    pub fn leads_to<T: Truth>(
        self,
        name: &str,
        trigger: impl Fn(&M, &M::State) -> bool + Send + Sync + 'static,
        goal: impl Fn(&M, &M::State) -> T + Send + Sync + 'static,
    ) -> Self {
        let trigger: OfState = Arc::new(move |code, state| trigger(ModelCode::model_of(code), cast(state)));
        let (goal, reason) = with_reason(goal);
        self.with(name, PropertyKind::LeadsTo, Condition::LeadsTo { trigger, goal }, reason)
    }

    /// States properties for each member of a set. Those that `add` gives one name become one property, which holds if it
    /// holds for every member. A counterexample names the member. A `sometimes` property cannot be stated in this way.
    pub fn for_each<T: Debug>(mut self, members: impl IntoIterator<Item = T>, add: impl Fn(Self, T) -> Self) -> Self {
        for member in members {
            let name = text_of(&member);
            let first_added = self.declaration.claims.len();
            self = add(self, member);

            for claim in self.declaration.claims.iter_mut().skip(first_added) {
                claim.members.insert(0, name.clone());
            }
        }
        self
    }

    /// Declares that states which differ only in the names of interchangeable members count as one.
    ///
    /// `representative` must return the same state for all renamings of a state, such as the least of them. A check tests
    /// that, and that the actions and the properties treat the members alike. It is a test, and no proof. So a property
    /// holds only if a search without the symmetry agrees, unless the check has `--reduce symmetry`.
    pub fn symmetry(mut self, representative: impl Fn(&M, &M::State) -> M::State + Send + Sync + 'static) -> Self {
        let of_any =
            move |code: &dyn Code, state: &dyn State| Stage::at(representative(ModelCode::model_of(code), cast(state)));
        self.declaration.representative = Some(Box::new(of_any));
        self
    }

    /// Takes states with the same [fingerprint](Fingerprint) for equal, without comparing them. That is faster, and needs
    /// less memory. The report states the odds that two different states have the same one.
    pub fn fingerprints(self) -> Self
    where
        M::State: Fingerprint,
    {
        self.with_fingerprint(Some(Encoding::default()))
    }

    pub fn with_fingerprint(self, fingerprint: Option<Encoding<M::State>>) -> Self {
        Self { encoding: fingerprint, ..self }
    }

    /// Gives each action its fairness and its class.
    ///
    /// ```
    /// # use quorate::checker::Fair;
    /// # #[derive(Debug)]
    /// # enum Action { Copy { to: usize, entry: usize }, Commit, Crash }
    /// let fairness = |action: &Action| match action {
    ///     // One class for each receiver: each of them gets some entry.
    ///     Action::Copy { to, .. } => Fair::weak(("copy", to)),
    ///     Action::Commit => Fair::strong("commit"),
    ///     Action::Crash => Fair::NONE,
    /// };
    /// ```
    pub fn fair(mut self, fairness: impl Fn(&M::Action) -> Fair + Send + Sync + 'static) -> Self {
        self.declaration.fairness = DeclaredFairness::ByClass(Box::new(move |action| fairness(cast(action))));
        self
    }

    /// Gives each action on its own this level, which a check can replace.
    pub fn with_level(mut self, level: Level) -> Self {
        self.declaration.fairness = DeclaredFairness::OfEachAction(level);
        self
    }

    pub(super) fn into_parts(self) -> (Box<dyn Code>, Declaration) {
        (Box::new(ModelCode { model: Arc::new(self.model), encoding: self.encoding }), self.declaration)
    }

    fn about_states<T: Truth>(
        self,
        name: &str,
        kind: PropertyKind,
        condition: impl Fn(&M, &M::State) -> T + Send + Sync + 'static,
    ) -> Self {
        let (condition, reason) = with_reason(condition);
        self.with(name, kind, Condition::OfState(condition), reason)
    }

    fn with(mut self, name: &str, kind: PropertyKind, condition: Condition, reason: Reason) -> Self {
        self.declaration.claims.push(Claim { name: name.to_owned(), kind, members: Vec::new(), condition, reason });
        self
    }
}

/// Divides a condition into its truth, which searches need, and its reason, which reports need.
fn with_reason<M: DesignModel, T: Truth>(
    condition: impl Fn(&M, &M::State) -> T + Send + Sync + 'static,
) -> (OfState, Reason) {
    let condition =
        Arc::new(move |code: &dyn Code, state: &dyn State| condition(ModelCode::model_of(code), cast(state)));
    let explained = Arc::clone(&condition);

    let holds = move |code: &dyn Code, state: &dyn State| condition(code, state).is_true();
    let reason = move |code: &dyn Code, _: &dyn State, state: &dyn State| explained(code, state).reason();
    (Arc::new(holds), Box::new(reason))
}

impl<M: Model> Debug for Design<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names = Vec::from_iter(self.declaration.claims.iter().map(|claim| &claim.name));
        f.debug_struct("Design").field("properties", &names).finish_non_exhaustive()
    }
}

impl DeclaredFairness {
    /// The level that the cards of the properties have. The level of a class can only be lower.
    pub(super) fn level_max(&self) -> Level {
        match self {
            Self::OfEachAction(level) => *level,
            Self::ByClass(_) => Level::Strong,
        }
    }

    /// The class of an action, with the highest level that a check can give it.
    pub(super) fn of(&self, action: &dyn Action) -> Fair {
        match self {
            Self::OfEachAction(_) => Fair::strong(action),
            Self::ByClass(fairness) => attempt(|| fairness(action))
                .unwrap_or_else(|breakdown| Fair { failure: Some(breakdown.predicate().to_string()), ..Fair::NONE }),
        }
    }
}
