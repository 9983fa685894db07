//! Why an instance of a protocol cannot be built.

use quorate_system::nearest::nearest;

use crate::model::{Environment, ParamValue};

/// Why a protocol cannot be built with the given parameters, environment and reductions.
#[derive(Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum BuildError {
    /// The model's own code refuses the instance, with this sentence.
    #[error("{0}")]
    Refused(String),
    /// The model's own code panics.
    #[error("{activity} panicked: {panic}")]
    Panicked { activity: &'static str, panic: String },

    // Names and values.
    /// The protocol has no parameter, deviation or assumption of this name.
    #[error("there is no {noun} `{name}`")]
    Unknown { noun: &'static str, name: String, nearest: Option<String> },
    #[error("a fault targets unknown role `{name}`; the roles are {}", roles.join(", "))]
    UnknownRole { name: String, roles: Vec<&'static str> },
    #[error("there is no node `{name}`; {}", hint(nearest.as_deref(), nodes))]
    UnknownNode { name: String, nearest: Option<String>, nodes: Vec<String> },
    #[error("`{parameter}` is {domain}, not {value}")]
    OutOfDomain { parameter: &'static str, domain: String, value: ParamValue },

    // The environment.
    /// Settings break this rule, whatever the protocol is.
    #[error("{0}")]
    Invalid(&'static str),
    /// The settings are valid, but this protocol does not support them, for this reason.
    #[error("{0}")]
    Unsupported(&'static str),
    #[error("`{key}` must be at least 1")]
    Zero { key: &'static str },
    #[error("`{key}` needs timed mode")]
    NeedsTime { key: &'static str },
    #[error("{faults} need crashes: set a crash budget")]
    NeedsCrashes { faults: &'static str },
    #[error("this model reads the clock, so it needs timed mode with its own tick of {tick_ms} ms")]
    NeedsTick { tick_ms: u32 },
    #[error("the minimum delay ({at_least} ticks) exceeds the maximum ({at_most})")]
    EmptyDelay { at_least: u8, at_most: u8 },
    #[error("a partition needs at least 2 sides, not {sides}")]
    TooFewSides { sides: u8 },
    #[error("{node_count} nodes have too many partitions: restrict `partitions` to a role with `of`")]
    TooManyPartitions { node_count: usize },
    #[error("there are more than {max} ways to cut links: {advice}restrict `partitions` to a role with `of`")]
    TooManyCuts { max: usize, advice: &'static str },
    #[error("`{entry}` in `partitions.cut`: {mistake}")]
    Cut { entry: String, mistake: Box<Self> },
    #[error("assumption `{name}` does not hold at the start")]
    FalseAssumption { name: String },
    /// The check of real programs fixes their environment.
    #[error("programs have only the faults and the ticks of their check in {spec}")]
    FixedEnvironment { spec: String },

    // Reductions.
    #[error("this protocol does not support `{reduction}`")]
    UndeclaredReduction { reduction: &'static str },
    #[error("`stale-messages` cannot be used here: {obstacle}")]
    StaleMessages { obstacle: String },
    #[error("`symmetry` supports at most {max} members")]
    TooManyMembers { max: usize },
    #[error("groups of {} interchangeable members can be ordered in more than {max} ways", with_and(sizes))]
    TooManyOrders { sizes: Vec<usize>, max: usize },
    #[error("`{protocol}` declares no symmetry: add one with `Design::symmetry`")]
    NoSymmetry { protocol: &'static str },

    // A model without nodes.
    #[error("`{protocol}` is not made of actors, so it has no nodes whose steps could be logged")]
    LogsNeedNodes { protocol: String },
    #[error("`{protocol}` {}", Environment::WITHOUT_NODES)]
    FaultsNeedNodes { protocol: &'static str },
    #[error("`{protocol}` has no nodes, and so no stale messages")]
    StaleMessagesNeedNodes { protocol: &'static str },

    // Mistakes in the model.
    /// The declarations of the model break this rule.
    #[error("{0}")]
    Misdeclared(&'static str),
    #[error(
        "all instances must declare the same parameters, defaults, deviations, properties and assumptions{}",
        if *has_other_property_count { "; for each node of a role, declare one property with `each=nodes`" } else { "" }
    )]
    InstancesDiffer { has_other_property_count: bool },
    #[error(
        "the model has `{name}` only with some parameters or deviations. It must have the same properties with all: \
         keep the property, and make its condition true where it does not apply"
    )]
    OccasionalProperty { name: String },
    #[error("it has {count} properties; check at most {max}")]
    TooManyProperties { count: usize, max: usize },
    #[error("`{name}` is a `sometimes` property within `for_each`: state it once, outside")]
    WitnessForEach { name: String },
    #[error("`init_network` uses the id {id}, which no actor has: add an actor with that id")]
    UnknownActor { id: usize },
    #[error("`{protocol}` has no initial state within its boundary, so nothing can be checked")]
    NoInitialState { protocol: &'static str },
    /// One state has two different sets of successors.
    #[error("{0}")]
    Nondeterministic(Box<crate::model::Refusal>),
}

quorate_system::public_error!(BuildError);

impl BuildError {
    /// There is no `noun` of this name among the `known` ones.
    pub(crate) fn unknown<'a>(noun: &'static str, name: &str, known: impl Iterator<Item = &'a str>) -> Self {
        Self::Unknown { noun, name: name.to_owned(), nearest: nearest(name, known).map(str::to_owned) }
    }
}

fn hint(nearest: Option<&str>, nodes: &[String]) -> String {
    match nearest {
        Some(nearest) => format!("did you mean `{nearest}`?"),
        None => format!("the nodes are {}", nodes.join(", ")),
    }
}

fn with_and(sizes: &[usize]) -> String {
    Vec::from_iter(sizes.iter().map(usize::to_string)).join(" and ")
}
