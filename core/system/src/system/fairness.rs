//! Which runs count against a liveness property?
//!
//! Only the fair ones. For example, a client's request is in flight, and the server's timer fires again and again and
//! changes the server each time. Consider "eventually the client has an answer":
//!
//! | deliveries | the run stops, without the delivery | the timer fires forever, without the delivery |
//! |---|---|---|
//! | `none` | a counterexample, unless timers are fair | a counterexample |
//! | `progress` | unfair | a counterexample |
//! | `weak`, `strong` | unfair | unfair |
//!
//! # Rules
//!
//! Fairness is declared for each [`FairClass`] of steps and applies to each *instance* in it: one message in flight,
//! one timer of one node, one open choice, one node that is down. Fairness of a whole class would be too weak: "some
//! message is delivered infinitely often" can starve the one that matters. No-ops are not steps, so an instance is
//! *enabled* only in states that it would change.
//!
//! For an infinite run and an instance `i`:
//!
//! | level | assumption |
//! |---|---|
//! | [`Nothing`](Level::Nothing) | none: the run may stop while `i` is enabled |
//! | [`Progress`](Level::Progress) | the run does not stop while `i` is enabled, but may take other steps forever, unless these are [idle](super::IdleSteps::is_idle) |
//! | [`Weak`](Level::Weak) | also, if `i` is eventually always enabled, it is taken infinitely often |
//! | [`Strong`](Level::Strong) | also, if `i` is enabled infinitely often, it is taken infinitely often |
//!
//! A timer that is set again starts over, so below `Strong` it must fire only if it is eventually left alone. `Strong`
//! is the assumption that even a timer which is set again or cancelled forever fires at times.
//!
//! Faults have no class and are never required to happen. A bounded fault cannot be part of a cycle, because its budget
//! only decreases. An unlimited fault can repeat forever.
//!
//! In TLA+ terms, with `v` the state, `Weak` is `WF_v(i)` and `Strong` is `SF_v(i)` for each `i`, and a run that stops
//! stutters.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::StepKind;

/// A class of steps that share a fairness level.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FairClass {
    /// Messages reach their receivers. An instance is a message: sender, receiver and payload.
    Deliveries,
    /// Timers fire, and time passes. An instance is a timer of a node.
    Timers,
    /// Open choices are made. An instance is a choice of a node. There is no fairness among its options.
    Choices,
    /// Recovery from faults: nodes restart or resume, and partitions heal. An instance is a node or the network.
    Restarts,
}

impl FairClass {
    /// Every class, in order.
    pub const ALL: [Self; 4] = [Self::Deliveries, Self::Timers, Self::Choices, Self::Restarts];

    /// The keywords used in specs, in the order of [`ALL`](Self::ALL).
    pub const WORDS: [&'static str; Self::ALL.len()] =
        [Self::Deliveries.word(), Self::Timers.word(), Self::Choices.word(), Self::Restarts.word()];

    /// The keyword used in specs.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Deliveries => "deliveries",
            Self::Timers => "timers",
            Self::Choices => "choices",
            Self::Restarts => "restarts",
        }
    }

    /// The class of a kind of step. `None` for faults, which never have to happen.
    pub const fn of(kind: StepKind) -> Option<Self> {
        match kind {
            StepKind::Deliver => Some(Self::Deliveries),
            StepKind::Timeout | StepKind::Tick => Some(Self::Timers),
            StepKind::Choose => Some(Self::Choices),
            StepKind::Restart | StepKind::Resume | StepKind::Heal => Some(Self::Restarts),
            _ => None,
        }
    }
}

/// The strength of a fairness assumption. Each level implies the previous ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Level {
    /// The run may stop while such a step is enabled.
    #[serde(rename = "none")]
    Nothing,
    /// The run neither stops nor idles forever while such a step stays enabled.
    Progress,
    /// A step that stays enabled is eventually taken.
    Weak,
    /// A step that is enabled infinitely often is eventually taken.
    Strong,
}

impl Level {
    /// Every level with its keyword, weakest first.
    pub const WORDS: [(&'static str, Self); 4] =
        [("none", Self::Nothing), ("progress", Self::Progress), ("weak", Self::Weak), ("strong", Self::Strong)];

    /// The keyword used in specs.
    pub const fn word(self) -> &'static str {
        // The table has the order of the variants.
        Self::WORDS[self as usize].0
    }
}

/// The fairness level of each class. The default is weak fairness for all.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Fairness {
    /// The level for deliveries.
    pub deliveries: Level,
    /// The level for timers.
    pub timers: Level,
    /// The level for choices.
    pub choices: Level,
    /// The level for restarts.
    pub restarts: Level,
}

impl Default for Fairness {
    fn default() -> Self {
        Self::all(Level::Weak)
    }
}

impl Fairness {
    /// The same level for every class.
    pub const fn all(level: Level) -> Self {
        Self { deliveries: level, timers: level, choices: level, restarts: level }
    }

    /// Returns a copy with `class` set to `level`.
    #[must_use]
    pub const fn with(mut self, class: FairClass, level: Level) -> Self {
        match class {
            FairClass::Deliveries => self.deliveries = level,
            FairClass::Timers => self.timers = level,
            FairClass::Choices => self.choices = level,
            FairClass::Restarts => self.restarts = level,
        }
        self
    }

    /// The fairness of a run that ends in idle steps: each `progress` becomes `weak`.
    ///
    /// `progress` lets a run neglect an enabled step only while it makes other progress. Idle steps make none, so a
    /// step that stays enabled must be taken, which is weak fairness.
    pub fn while_idle(self) -> Self {
        self.with_level_replaced(Level::Progress, Level::Weak)
    }

    /// Returns a copy in which each `strong` is `weak`. It assumes less, so every run that was fair stays fair.
    pub fn at_most_weak(self) -> Self {
        self.with_level_replaced(Level::Strong, Level::Weak)
    }

    /// Returns a copy in which the classes at the level `old` have the level `new`.
    fn with_level_replaced(self, old: Level, new: Level) -> Self {
        let mut replaced = self;
        for class in self.classes_at(old) {
            replaced = replaced.with(class, new);
        }
        replaced
    }

    /// The classes that have exactly this level, in order.
    fn classes_at(self, level: Level) -> impl Iterator<Item = FairClass> {
        FairClass::ALL.into_iter().filter(move |class| self.of(*class) == level)
    }

    /// The level of a class.
    pub const fn of(self, class: FairClass) -> Level {
        match class {
            FairClass::Deliveries => self.deliveries,
            FairClass::Timers => self.timers,
            FairClass::Choices => self.choices,
            FairClass::Restarts => self.restarts,
        }
    }

    /// The level for a kind of step: that of its class, and none for a fault.
    ///
    /// If timers are weakly fair, ticks are strongly fair. That excludes infinite runs in which time could pass again
    /// and again, but never does.
    pub const fn of_kind(self, kind: StepKind) -> Level {
        if matches!(kind, StepKind::Tick) && matches!(self.timers, Level::Weak) {
            return Level::Strong;
        }

        match FairClass::of(kind) {
            Some(class) => self.of(class),
            None => Level::Nothing,
        }
    }
}

/// The classes by level, the strongest last: `weak: deliveries, timers, choices; strong: restarts`.
impl fmt::Display for Fairness {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut groups = Vec::new();
        for (word, level) in Level::WORDS {
            let classes: Vec<&str> = self.classes_at(level).map(FairClass::word).collect();
            if !classes.is_empty() {
                groups.push(format!("{word}: {}", classes.join(", ")));
            }
        }
        f.write_str(&groups.join("; "))
    }
}

/// Optional levels, by class, that override the fairness a property declares.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FairnessOverride([Option<Level>; FairClass::ALL.len()]);

impl FairnessOverride {
    /// The same level for every class.
    pub const fn all(level: Level) -> Self {
        Self([Some(level); FairClass::ALL.len()])
    }

    /// Overrides the level of a class.
    pub fn set(&mut self, class: FairClass, level: Level) {
        self.0[class as usize] = Some(level);
    }

    /// The overrides that turn the `declared` fairness into the `used` one.
    pub fn between(declared: Fairness, used: Fairness) -> Self {
        let differing = FairClass::ALL.into_iter().filter(|class| declared.of(*class) != used.of(*class));
        differing.map(|class| (class, used.of(class))).collect()
    }

    /// The classes that it overrides, each with its level.
    pub fn levels(self) -> impl Iterator<Item = (FairClass, Level)> {
        FairClass::ALL.into_iter().filter_map(move |class| Some((class, self.0[class as usize]?)))
    }

    /// Applies the overrides to `declared`. A class without one keeps its declared level.
    pub fn over(self, declared: Fairness) -> Fairness {
        let mut fairness = declared;
        for class in FairClass::ALL {
            if let Some(level) = self.0[class as usize] {
                fairness = fairness.with(class, level);
            }
        }
        fairness
    }
}

impl FromIterator<(FairClass, Level)> for FairnessOverride {
    fn from_iter<Levels: IntoIterator<Item = (FairClass, Level)>>(levels: Levels) -> Self {
        let mut overrides = Self::default();
        levels.into_iter().for_each(|(class, level)| overrides.set(class, level));
        overrides
    }
}

/// The unit of fairness. Two steps of one system have the same instance exactly if they belong to the same message,
/// timer, choice or node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct FairInstance {
    /// The [basic](StepKind::basic) kind of step.
    pub kind: StepKind,
    /// The node that takes the step.
    pub node: u32,
    /// Which of the node's messages, timers or choices.
    pub number: u32,
}

/// What the transitions of a state do not show about its timers.
#[derive(Clone, Debug, Default)]
pub struct TimerClaims {
    /// Pairs of the index of a transition, and a running timer that this transition sets again.
    pub renewed: Vec<(usize, FairInstance)>,
    /// The timers that an event can set again forever without leaving the state. Such an event is no transition.
    pub postponed: Vec<FairInstance>,
    /// The timers that wait for an answer. One that stays set must fire, whatever is left of the budget.
    pub deadlines: Vec<FairInstance>,
}

/// A reusable buffer for the instances that are enabled in a state.
#[derive(Clone, Debug, Default)]
pub struct FairInstances {
    /// The instance of each transition, in the order of
    /// [`TransitionSystem::successors`](super::TransitionSystem::successors). A step that is a fault or
    /// optional takes its instance, but does not enable it.
    pub taken_by: Vec<FairInstance>,
    /// Instances that are enabled but have no transition, because they leave the explored state space.
    pub ruled_out: Vec<FairInstance>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn display_groups_classes_by_level() {
        assert_eq!(Fairness::default().to_string(), "weak: deliveries, timers, choices, restarts");
        let mixed = Fairness::all(Level::Strong).with(FairClass::Restarts, Level::Nothing);
        assert_eq!(mixed.to_string(), "none: restarts; strong: deliveries, timers, choices");
        assert_eq!(mixed.of_kind(StepKind::Crash), Level::Nothing);
    }

    #[test]
    fn an_override_changes_what_it_names() {
        let mut change = FairnessOverride::default();
        assert_eq!(change.over(Fairness::default()), Fairness::default());
        change.set(FairClass::Timers, Level::Strong);
        assert_eq!(change.over(Fairness::default()), Fairness::default().with(FairClass::Timers, Level::Strong));
    }
}
