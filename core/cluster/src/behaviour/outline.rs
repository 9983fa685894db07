//! What a protocol instance declares, without its types.

use quorate_system::system::{Mark, ObservableCard, PropertyCard, PropertyKind};
use stateright::actor::Id;

use crate::error::BuildError;
use crate::model::{Countdown, Reductions};

/// What a condition reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reads {
    History,
    Nodes,
    /// Only conditions on states read both.
    NodesAndHistory,
    World,
}

impl Reads {
    /// Whether the condition has a reading of each node.
    pub(crate) fn has_nodes(self) -> bool {
        matches!(self, Self::Nodes | Self::NodesAndHistory)
    }

    /// Whether it reads the history, and no messages.
    pub(crate) fn has_history(self) -> bool {
        matches!(self, Self::History | Self::NodesAndHistory)
    }
}

/// The description of a condition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ConditionInfo {
    pub(crate) reads: Reads,
    /// Whether it is about the two ends of a step, not about a state.
    pub(crate) of_steps: bool,
}

/// The untyped description of a protocol instance.
#[derive(Clone, Debug, Default)]
pub struct Outline {
    /// The name of the protocol.
    pub protocol: &'static str,
    /// By node.
    pub members: Vec<MemberInfo>,
    /// The properties.
    pub(crate) properties: Vec<PropertyCard>,
    /// By property: how many *subjects* it has. A property for each node of a role may have a condition for each.
    /// The outline has only one of these.
    pub(crate) subject_counts: Vec<usize>,
    /// The index of each property's `leads_to` trigger, if it has one.
    pub(crate) triggers: Vec<Option<usize>>,
    /// The names of the properties that do not [apply](crate::model::Protocol::applies) to the instance.
    pub(crate) inapplicable: Vec<String>,
    /// The names of the assumptions that are made.
    pub(crate) assumptions: Vec<&'static str>,
    /// The conditions of those that are [guards](crate::model::Protocol::GUARDS).
    pub(crate) guards: Vec<usize>,
    /// The name of the [assumption that resends suffice](crate::model::Protocol::RETRY_BOUND), if there is one.
    pub(crate) retry_bound: Option<&'static str>,
    /// The conditions of the properties; then the triggers; then those of the assumptions.
    pub(crate) conditions: Vec<ConditionInfo>,
    /// By condition: where the protocol declares it.
    pub(super) sources: Vec<Source>,
    /// The observables, and whether each counts steps and is not read at the end.
    pub(crate) observables: Vec<(ObservableCard, bool)>,
    /// The names of the parts of the storage.
    pub storage_parts: Vec<&'static str>,
    /// The pairs of nodes that have a connection, the lower id first.
    pub(crate) connections: Vec<(usize, usize)>,
    /// The connections with a server: each is that, and its client.
    pub(crate) servers: Vec<(usize, usize)>,
    /// The connections on which one end only answers: each is that end, and the other.
    pub(crate) answering: Vec<(usize, usize)>,
    /// The connections whose requests outlive them: each is the server, its client, and how many stay in flight.
    pub(crate) stranding: Vec<(usize, usize, usize)>,
    /// The connections to which the budget of duplicates applies.
    pub(crate) duplicating: Vec<(usize, usize)>,
    /// The connections that keep the order of their messages on any network.
    pub(crate) ordered: Vec<(usize, usize)>,
    /// The pairs of nodes whose messages keep no order, the lower id first.
    pub(crate) pools: Vec<(usize, usize)>,
    /// What the protocol assumes of its messages.
    pub(crate) premises: Premises,
    /// Whether a property, selected or not, or an assumption about states gets the messages in flight.
    pub(crate) may_read_messages: bool,
    /// Whether states may have the positions and the variables of tasks, which are no progress.
    pub(crate) has_tasks: bool,
    /// Whether timers may wait for answers.
    pub(crate) awaits_answers: bool,
    /// Whether the protocol has a [notice](crate::model::Protocol::crash_notice) of crashes.
    pub(crate) has_crash_notices: bool,
    /// The marks that a dynamic protocol uses.
    pub(crate) marks: Vec<Mark>,
    /// The nodes that learn the number of each restart.
    pub(crate) counting_restarts: Vec<usize>,
    /// Whether no number of a restart comes twice.
    pub(crate) counts_all_restarts: bool,
    /// Nodes, each with when its times are counted down. A node that is missing keeps none.
    pub(crate) countdowns: Vec<(usize, Countdown)>,
    /// The nodes that test a deadline at each request. Their times are also counted down if they can pause.
    pub(crate) expiring_on_access: Vec<usize>,
    /// The longest tick with which the clocks that nodes read show all their values, if the protocol declares it.
    pub(crate) exact_tick_ms: Option<u32>,
    /// The length of a tick that the code assumes, if it reads clocks.
    pub(crate) clock_tick_ms: Option<u32>,
    /// The tick at which those clocks stop.
    pub(crate) last_tick: u32,
    /// Shorter ticks, in descending order, with which those clocks show further values.
    pub(crate) finer_ticks_ms: Vec<u32>,
    /// Whether the protocol leaves the length of a tick to quorate.
    pub(crate) is_tick_inferred: bool,
    /// The bound on abandoned calls, if the protocol sets none.
    pub(crate) default_late: Option<u32>,
    /// The reductions that the protocol supports.
    pub(crate) reductions: Reductions,
    /// Groups of interchangeable members. They are a guess unless `reductions` has symmetry.
    pub(crate) groups: Option<Vec<Vec<usize>>>,
    /// Whether recording a fact is expected to fail, so that every search records from the start.
    pub(crate) has_fallible_history: bool,
    /// Whether the conditions see timers and choices, and the assumption is a boundary, which cuts runs.
    pub(crate) has_stateright_conditions: bool,
    /// Whether stores may have further races after the [first](crate::model::Breadth) search.
    pub(crate) has_wider_stores: bool,
    /// Whether the observer is off, so that the history stays the first one.
    pub(crate) skips_observer: bool,
}

/// What a protocol assumes of its messages when a node crashes.
#[derive(Clone, Copy, Debug, Default)]
pub struct Premises {
    /// They wait for a node that is down, and those of one step are sent together with its last save.
    pub(crate) has_reliable_links: bool,
    /// Some are [sent again](crate::model::Retransmission) until they have an effect.
    pub(crate) has_retransmission: bool,
}

/// A member, without its actor.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberInfo {
    pub role: &'static str,
    pub name: String,
}

/// A condition, by the index of its property or assumption among all that the protocol declares.
#[derive(Clone, Copy, Debug)]
pub(super) enum Source {
    Property(usize),
    Trigger(usize),
    Assumption(usize),
}

/// One thing that a protocol declares.
#[derive(Clone, Copy)]
pub enum Declaration<'a> {
    Protocol {
        name: &'static str,
        reductions: Reductions,
    },
    Member {
        role: &'static str,
        name: &'a str,
    },
    Property {
        card: &'a PropertyCard,
        condition: ConditionInfo,
        trigger: Option<ConditionInfo>,
    },
    /// The properties that follow are no new ones. Each is the next subject of the earlier one with its name.
    FurtherSubjects,
    Inapplicable(&'a str),
    Assumption {
        name: &'static str,
        about: &'a str,
        condition: ConditionInfo,
        is_guard: bool,
    },
    Observable {
        card: &'a ObservableCard,
        counts_steps: bool,
    },
    RetryBound(Option<&'static str>),
    StoragePart(&'static str),
    Connection(usize, usize),
    Pool(usize, usize),
    Countdown(usize, Countdown),
    Tasks,
    AwaitsAnswers,
    CrashNotices,
    CountsRestarts(usize),
    CountsAllRestarts,
    ExpiresOnAccess(usize),
    ExactTick(Option<u32>),
    Server {
        server: usize,
        client: usize,
    },
    Answers {
        server: usize,
        client: usize,
    },
    Premises(Premises),
    Strands {
        server: usize,
        client: usize,
        most: usize,
    },
    Duplicating(usize, usize),
    Ordered(usize, usize),
    Clock {
        tick_ms: u32,
        last_tick: u32,
    },
    FinerTicks(&'a [u32]),
    InferredTick(bool),
    DefaultLate(Option<u32>),
    Mark(Mark),
    Groups(&'a [Vec<Id>]),
    FallibleHistory,
    StaterightConditions,
    WiderStores,
}

impl Outline {
    /// The connections for which the protocol does not say itself what becomes of the requests in flight.
    pub(crate) fn plain_connections(&self) -> impl Iterator<Item = &(usize, usize)> {
        self.connections.iter().filter(|ends| {
            self.stranding.iter().all(|&(server, client, _)| **ends != (server.min(client), server.max(client)))
        })
    }

    /// Whether a node has deadlines in its state, even if this check does not count them down.
    pub(crate) fn keeps_deadlines(&self, node: usize) -> bool {
        self.expiring_on_access.contains(&node)
            || self.countdowns.iter().any(|(other, countdown)| *other == node && *countdown != Countdown::Never)
    }

    /// The outline with the named assumptions and properties. `None` selects all properties. Of a property with several
    /// subjects it has the one with the index `subject`, or else the last. The `tested` assumptions are further properties.
    ///
    /// # Errors
    /// If there is no assumption with one of the names.
    pub(super) fn new(
        declarations: &[Declaration<'_>],
        [assumed, tested]: [&[String]; 2],
        wanted: Option<&[String]>,
        subject: usize,
    ) -> Result<Self, BuildError> {
        let mut outline = Self::default();
        let mut properties = Vec::new();
        let mut first_subject_count = None;
        let mut assumptions = Vec::new();
        for declaration in declarations {
            match *declaration {
                Declaration::Protocol { name, reductions } => {
                    (outline.protocol, outline.reductions) = (name, reductions);
                }
                Declaration::Member { role, name } => outline.members.push(MemberInfo { role, name: name.to_owned() }),
                Declaration::Property { card, condition, trigger } => {
                    properties.push((properties.len(), card, condition, trigger));
                }
                Declaration::FurtherSubjects => first_subject_count = Some(properties.len()),
                Declaration::Inapplicable(name) => outline.inapplicable.push(name.to_owned()),
                Declaration::Assumption { name, about, condition, is_guard } => {
                    assumptions.push((name, about, condition, is_guard));
                }
                Declaration::Observable { card, counts_steps } => {
                    outline.observables.push((card.clone(), counts_steps));
                }
                Declaration::RetryBound(name) => outline.retry_bound = name,
                Declaration::StoragePart(name) => outline.storage_parts.push(name),
                Declaration::Connection(one, other) => outline.connections.push((one, other)),
                Declaration::Pool(one, other) => outline.pools.push((one, other)),
                Declaration::Countdown(node, countdown) => outline.countdowns.push((node, countdown)),
                Declaration::Tasks => outline.has_tasks = true,
                Declaration::AwaitsAnswers => outline.awaits_answers = true,
                Declaration::CrashNotices => outline.has_crash_notices = true,
                Declaration::CountsRestarts(node) => outline.counting_restarts.push(node),
                Declaration::CountsAllRestarts => outline.counts_all_restarts = true,
                Declaration::Server { server, client } => outline.servers.push((server, client)),
                Declaration::Answers { server, client } => outline.answering.push((server, client)),
                Declaration::Premises(premises) => outline.premises = premises,
                Declaration::Strands { server, client, most } => {
                    outline.stranding.extend((most > 0).then_some((server, client, most)));
                }
                Declaration::Duplicating(one, other) => outline.duplicating.push((one, other)),
                Declaration::Ordered(one, other) => outline.ordered.push((one, other)),
                Declaration::FinerTicks(ticks_ms) => outline.finer_ticks_ms = ticks_ms.to_vec(),
                Declaration::ExactTick(tick_ms) => outline.exact_tick_ms = tick_ms,
                Declaration::InferredTick(is_inferred) => outline.is_tick_inferred = is_inferred,
                Declaration::DefaultLate(late) => outline.default_late = late,
                Declaration::ExpiresOnAccess(node) => outline.expiring_on_access.push(node),
                Declaration::Clock { tick_ms, last_tick } => {
                    outline.clock_tick_ms = Some(tick_ms);
                    outline.last_tick = last_tick;
                }
                Declaration::Mark(mark) => outline.marks.push(mark),
                Declaration::FallibleHistory => outline.has_fallible_history = true,
                Declaration::StaterightConditions => outline.has_stateright_conditions = true,
                Declaration::WiderStores => outline.has_wider_stores = true,
                Declaration::Groups(groups) => {
                    let of_group = |group: &Vec<Id>| group.iter().map(|id| usize::from(*id)).collect();
                    outline.groups = Some(groups.iter().map(of_group).collect());
                }
            }
        }

        // Systems with different properties must have the same steps, so this precedes the selection.
        let of_properties = properties.iter().flat_map(|&(_, _, condition, trigger)| [Some(condition), trigger]);
        let of_states = assumptions.iter().filter(|(name, ..)| Some(*name) != outline.retry_bound).map(|it| it.2);
        outline.may_read_messages = of_properties.flatten().chain(of_states).any(|it| it.reads == Reads::World);

        let further = properties.split_off(first_subject_count.unwrap_or(properties.len()));
        properties.retain(|(_, card, ..)| wanted.is_none_or(|wanted| wanted.contains(&card.name)));
        for property in &mut properties {
            let card = property.1;
            let others = further.iter().filter(|(_, other, ..)| other.name == card.name);
            outline.subject_counts.push(1 + others.clone().count());
            *property = others.take(subject).last().copied().unwrap_or(*property);
        }

        for &(ix, card, condition, _) in &properties {
            outline.properties.push(card.clone());
            outline.add_condition(Source::Property(ix), condition);
        }
        let names = Vec::from_iter(assumptions.iter().map(|(name, ..)| *name));
        let unknown = |name: &str| BuildError::unknown("assumption", name, names.iter().copied());
        for name in tested.iter().filter(|name| wanted.is_none_or(|wanted| wanted.contains(name))) {
            let ix = assumptions.iter().position(|(known, ..)| known == name);
            let ix = ix.ok_or_else(|| unknown(name))?;
            let (name, about, condition, _) = assumptions[ix];
            outline.properties.push(PropertyCard::new(name, PropertyKind::Always, about));
            outline.subject_counts.push(1);
            outline.add_condition(Source::Assumption(ix), condition);
        }
        for (ix, _, _, trigger) in properties {
            let trigger = trigger.map(|condition| outline.add_condition(Source::Trigger(ix), condition));
            outline.triggers.push(trigger);
        }
        outline.triggers.resize(outline.properties.len(), None);
        for (ix, (name, _, condition, is_guard)) in assumptions.into_iter().enumerate() {
            if assumed.iter().any(|assumed| assumed == name) {
                outline.assumptions.push(name);
                let condition_ix = outline.add_condition(Source::Assumption(ix), condition);
                outline.guards.extend(is_guard.then_some(condition_ix));
            }
        }
        match assumed.iter().find(|name| !outline.assumptions.contains(&name.as_str())) {
            Some(name) => Err(unknown(name)),
            None => Ok(outline),
        }
    }

    /// The assumptions that are made and are no guards.
    pub(crate) fn plain_assumptions(&self) -> Vec<&'static str> {
        let conditions = self.conditions.len() - self.assumptions.len()..;
        conditions.zip(&self.assumptions).filter(|(ix, _)| !self.guards.contains(ix)).map(|(_, name)| *name).collect()
    }

    fn add_condition(&mut self, source: Source, condition: ConditionInfo) -> usize {
        self.sources.push(source);
        self.conditions.push(condition);
        self.conditions.len() - 1
    }
}
