//! The names in an instance of a dynamic protocol.

use std::collections::BTreeMap;

use quorate_system::nearest::nearest;
use quorate_system::system::{
    FairClass, Fairness, Lane, LaneKind, Level, Mark, PropertyCard, PropertyKind, PropertySet,
};
use serde::Deserialize;

use super::error::{DescriptionError, JsonError};
use super::surroundings::{Connection, DefaultTiming, RolePair};
use super::{Term, name};
use crate::model::{Budget, Countdown, Defaults, DeviationCard, Domain, NetworkKind, ParamValue, Parameter, Time};

/// Symmetry stores the number of a node in a byte.
const NODES_MAX: usize = 255;

/// Parameters, deviations, roles and properties of an instance. `docs/model-protocol.md` and `src/external/README.md` have the keys.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Description(pub(crate) Declared);

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Declared {
    pub(crate) title: String,
    pub(crate) about: String,
    params: Vec<Param>,
    deviations: Vec<Deviation>,
    pub(crate) roles: Vec<Role>,
    /// The participants of a run, if they are not just the nodes.
    lanes: Vec<Lane>,
    /// The model's own faults and bounds, for headings.
    pub(crate) setting: Option<String>,
    pub(crate) network: NetworkKind,
    /// Whether the code depends on the network of the check.
    pub(crate) reads_network: bool,
    /// Whether it also depends on duplicates, and on timed mode.
    pub(crate) reads_setting: bool,
    /// Whether it also depends on the budget of pauses.
    pub(crate) reads_pauses: bool,
    /// The roles of servers whose clients depend on how often a fault can close their connections.
    pub(crate) reads_resets: Vec<String>,
    /// Whether its stores have further races after the [first](crate::model::Breadth) search.
    pub(crate) wider_stores: bool,
    /// Whether it depends on the [edition](crate::model::Edition).
    pub(crate) editions: bool,
    /// The marks that its timers, options and messages may have.
    pub(crate) marks: Vec<Mark>,
    timing: Option<DefaultTiming>,
    /// The default budget of early timeouts, if timers wait for answers.
    pub(crate) timeouts: Option<Budget>,
    /// The bound on abandoned calls, if the model's author has set none. It accepts a higher one.
    pub(crate) default_late: Option<u32>,
    connections: Vec<Connection>,
    pools: Vec<RolePair>,
    /// Whether it assumes that no crash loses a message.
    pub(crate) reliable_links: bool,
    /// The roles whose nodes learn the number of each restart.
    pub(crate) counts_restarts: Vec<String>,
    /// Whether no number of a restart comes twice, even with unlimited crashes.
    pub(crate) counts_all_restarts: bool,
    /// Whether that number only keeps the calls of a node apart from those before its restart.
    pub(crate) restarts_name_only_calls: bool,
    /// The default faults, as the table `faults` of a spec.
    pub(crate) faults: Option<serde_json::Value>,
    /// Phrases for the bounds that the model itself sets.
    pub(crate) not_explored: Vec<String>,
    /// What its parameters assume away, each with the options of a check that shows the failure.
    pub(crate) idealises: Vec<[String; 2]>,
    /// Code that treats symmetric nodes in an order. A symmetry that does not hold is reported with it.
    pub(crate) asymmetries: Vec<String>,
    pub(crate) properties: Vec<Condition>,
    pub(crate) assumptions: Vec<Condition>,
    /// The first history.
    pub(crate) history: Option<Term>,
    /// The first state of the sequential object.
    pub(crate) object: Option<Term>,
    /// The fields of disks that need a sync, in every role.
    pub(crate) buffered: Vec<String>,
    /// Whether a condition on steps decides itself if a step has changed what it reads.
    pub(crate) reports_reads: bool,
    /// Changes whenever the code does.
    pub(crate) revision: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
struct Param {
    name: String,
    #[serde(default)]
    about: String,
    default: ParamValue,
    min: Option<usize>,
    max: Option<usize>,
    #[serde(default)]
    options: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
struct Deviation {
    name: String,
    #[serde(default)]
    about: String,
    breaks: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Role {
    pub(crate) name: String,
    count: Option<usize>,
    #[serde(default)]
    pub(crate) symmetric: bool,
    /// Further fields of its disks that need a sync.
    #[serde(default)]
    pub(crate) buffered: Vec<String>,
    /// Which server it is, if it is a store.
    pub(crate) store: Option<String>,
    /// When the times in that store are counted down.
    #[serde(default)]
    pub(crate) countdown: Countdown,
    /// Whether that store tests the deadline of a key at each request.
    #[serde(default)]
    pub(crate) expires_on_access: bool,
    /// Whether a tick changes none of its own fields.
    #[serde(default)]
    pub(crate) ignores_ticks: bool,
    /// In the order of their declaration.
    #[serde(default)]
    pub(crate) fields: Vec<String>,
    /// What readers call its internal fields, messages and timers.
    #[serde(default)]
    pub(crate) names: BTreeMap<String, String>,
    /// The pairs that it hands out as opaque values, by their first member: the words before the second.
    #[serde(default)]
    pub(crate) tokens: BTreeMap<String, String>,
    /// The numbers in its internal fields that may grow forever, by their names for readers: the path to each.
    #[serde(default)]
    pub(crate) counters: BTreeMap<String, Vec<String>>,
}

/// A property, its trigger, or an assumption, with what it reads.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Condition {
    pub(crate) name: String,
    pub(crate) about: String,
    pub(crate) kind: Option<PropertyKind>,
    fairness: BTreeMap<FairClass, Level>,
    pub(crate) when: Option<Box<Condition>>,
    /// The fields of nodes. With `None` it does not even read which nodes are up.
    pub(crate) reads: Option<Vec<String>>,
    pub(crate) reads_disk: bool,
    pub(crate) reads_history: bool,
    pub(crate) reads_in_flight: bool,
    /// Whether it is the linearizability of the calls, which quorate evaluates.
    pub(crate) linearizable: bool,
    /// Whether it is an assumption that [disables steps](crate::model::Protocol::GUARDS).
    pub(crate) guard: bool,
    /// Whether it is an assumption that a check makes [by default](crate::model::Protocol::GIVEN).
    pub(crate) given: bool,
    /// If a property is stated for each node of a role, and is about the first: the same for each of the others.
    pub(crate) further_subjects: Vec<Condition>,
    /// Whether a property is stated for each node of a role that has none.
    pub(crate) lacks_subjects: bool,
}

impl Description {
    /// Reads a description.
    ///
    /// # Errors
    /// If a key is unknown, a name is invalid or used twice, or two parts contradict each other.
    pub fn from_json(text: &str) -> Result<Self, DescriptionError> {
        let mut declared: Declared = serde_json::from_str(text).map_err(|error| JsonError::new(&error))?;
        declared.check()?;
        declared.roles.retain(|role| role.count() > 0);
        declared.properties.iter_mut().for_each(Condition::name_parts);
        Ok(Self(declared))
    }

    /// The number of nodes.
    pub fn node_count(&self) -> usize {
        self.0.node_count()
    }
}

impl Role {
    pub(crate) fn count(&self) -> usize {
        self.count.unwrap_or(1)
    }

    fn members(&self) -> impl Iterator<Item = String> {
        (0..self.count()).map(|ix| if self.count() == 1 { self.name.clone() } else { format!("{}{ix}", self.name) })
    }
}

impl Condition {
    /// Gives its trigger and its further subjects the names that requests have for them.
    fn name_parts(&mut self) {
        self.when.iter_mut().for_each(|trigger| trigger.name = format!("{}:when", self.name));
        for (ix, further) in self.further_subjects.iter_mut().enumerate() {
            further.name = format!("{}:{}", self.name, ix + 1);
            further.name_parts();
        }
    }

    pub(crate) fn card(&self) -> PropertyCard {
        let fairness = self.fairness.iter().fold(Fairness::default(), |all, (class, level)| all.with(*class, *level));
        PropertyCard {
            fairness,
            ..PropertyCard::new(&self.name, self.kind.unwrap_or(PropertyKind::Always), &self.about)
        }
    }
}

impl Param {
    fn parameter(&self) -> Parameter {
        let domain = match &self.default {
            ParamValue::Flag(default) => Domain::Flag { default: *default },
            ParamValue::Count(default) => {
                Domain::Count { default: *default, bounds: self.min.unwrap_or(0)..=self.max.unwrap_or(*default) }
            }
            ParamValue::Choice(default) => {
                let options: Vec<_> = self.options.iter().map(|option| (name(option), "")).collect();
                Domain::Choice { default: name(default), options: options.leak() }
            }
        };
        Parameter::new(name(&self.name), &self.about, domain)
    }
}

impl Declared {
    fn node_count(&self) -> usize {
        self.roles.iter().fold(0, |count, role| role.count().saturating_add(count))
    }

    /// The role and the name of each node.
    pub(crate) fn members(&self) -> Vec<(&'static str, String)> {
        self.roles.iter().flat_map(|role| role.members().map(|member| (name(&role.name), member))).collect()
    }

    /// The declared lanes, and then one for each other node.
    pub(crate) fn lanes(&self) -> Vec<Lane> {
        let mut lanes = self.lanes.clone();
        for role in &self.roles {
            let kind = if role.store.is_some() { LaneKind::Store } else { LaneKind::Role };
            let others = role.members().filter(|name| self.lanes.iter().all(|lane| lane.name != *name));
            lanes.extend(others.map(|name| Lane { name, kind, store: role.store.clone(), command: None }));
        }
        lanes
    }

    pub(crate) fn defaults(&self) -> Defaults {
        let timing = self.timing.as_ref().and_then(|timing| timing.timing().ok());
        Defaults {
            time: timing.map_or(Time::Asynchronous, Time::Timed),
            timeouts: self.timeouts.unwrap_or_default(),
            given: self.assumptions.iter().filter(|it| it.given).map(|it| it.name.clone()).collect(),
            orders_only_connections: false,
        }
    }

    /// The notice of a connection between nodes of these roles, if they have one.
    pub(crate) fn notice(&self, one: &str, other: &str) -> Option<&Term> {
        self.connections.iter().find(|it| it.between.is(one, other)).map(|it| &it.notice)
    }

    pub(crate) fn serves(&self, server: &str, client: &str) -> bool {
        self.connections.iter().any(|it| it.between.is(server, client) && it.server.as_deref() == Some(server))
    }

    /// Whether a role only answers another one on their connection.
    pub(crate) fn answers(&self, server: &str, client: &str) -> bool {
        let connections = self.connections.iter().filter(|it| it.between.is(server, client));
        connections.filter_map(|it| it.server.as_deref().or(it.answering.as_deref())).any(|role| role == server)
    }

    pub(crate) fn stranded_max(&self, one: &str, other: &str) -> usize {
        self.connections.iter().find(|it| it.between.is(one, other)).map_or(0, |it| it.strands.into())
    }

    pub(crate) fn may_duplicate(&self, one: &str, other: &str) -> bool {
        self.connections.iter().any(|it| it.between.is(one, other) && it.duplicates)
    }

    pub(crate) fn keeps_order(&self, one: &str, other: &str) -> bool {
        self.connections.iter().any(|it| it.between.is(one, other) && it.ordered)
    }

    /// The length of a tick in milliseconds and the last tick, if nodes read their clocks.
    pub(crate) fn clock(&self) -> Option<(u32, u32)> {
        self.timing.as_ref().filter(|timing| timing.last_tick > 0).map(|timing| (timing.tick_ms, timing.last_tick))
    }

    /// Whether the model can describe itself again with this shorter tick.
    pub(crate) fn takes_tick(&self, ms: u32) -> bool {
        let divides =
            |timing: &DefaultTiming| timing.divisible && ms < timing.tick_ms && timing.tick_ms.is_multiple_of(ms);
        self.finer_ticks_ms().contains(&ms) || self.timing.as_ref().is_some_and(divides)
    }

    pub(crate) fn exact_tick_ms(&self) -> Option<u32> {
        self.timing.as_ref()?.exact_tick_ms
    }

    pub(crate) fn is_tick_inferred(&self) -> bool {
        self.timing.as_ref().is_some_and(|timing| timing.inferred || !timing.finer_ticks_ms.is_empty())
    }

    pub(crate) fn finer_ticks_ms(&self) -> &[u32] {
        self.timing.as_ref().map_or(&[], |timing| &timing.finer_ticks_ms)
    }

    pub(crate) fn has_pool(&self, one: &str, other: &str) -> bool {
        self.pools.iter().any(|pair| pair.is(one, other))
    }

    /// The role of each node.
    pub(crate) fn node_roles(&self) -> impl Iterator<Item = &Role> {
        self.roles.iter().flat_map(|role| std::iter::repeat_n(role, role.count()))
    }

    pub(crate) fn parameters(&self) -> Vec<Parameter> {
        self.params.iter().map(Param::parameter).collect()
    }

    pub(crate) fn deviation_cards(&self) -> Vec<DeviationCard> {
        let card = |it: &Deviation| DeviationCard {
            name: name(&it.name),
            about: name(&it.about),
            breaks: it.breaks.as_deref().map(name),
        };
        self.deviations.iter().map(card).collect()
    }

    /// What must be the same in all instances.
    ///
    /// A parameter at its default is not passed on, so a default that depends on another parameter would change silently.
    pub(crate) fn shared(&self) -> (Vec<&str>, Vec<&ParamValue>, Vec<Option<PropertyKind>>) {
        let conditions = || self.properties.iter().chain(&self.assumptions);
        let names = self.params.iter().map(|it| &*it.name).chain(self.deviations.iter().map(|it| &*it.name));
        let defaults = self.params.iter().map(|it| &it.default).collect();
        (names.chain(conditions().map(|it| &*it.name)).collect(), defaults, conditions().map(|it| it.kind).collect())
    }

    fn check(&self) -> Result<(), DescriptionError> {
        if !(1..=NODES_MAX).contains(&self.node_count()) {
            return Err(DescriptionError::NodeCount { count: self.node_count(), max: NODES_MAX });
        }
        if self.properties.len() >= PropertySet::CAPACITY {
            return Err(DescriptionError::TooManyProperties { max: PropertySet::CAPACITY - 1 });
        }
        let conditions = self.properties.iter().chain(&self.assumptions).map(|it| &*it.name);
        check_names("property or assumption", conditions.chain(["handlers-behave"]).collect())?;
        check_names("parameter", self.params.iter().map(|it| &*it.name).collect())?;
        check_names("deviation", self.deviations.iter().map(|it| &*it.name).collect())?;
        check_names("role", self.roles.iter().map(|it| &*it.name).collect())?;
        check_names("lane", self.lanes.iter().map(|it| &*it.name).collect())?;
        check_names("node", self.members().iter().map(|(_, name)| &**name).collect())?;
        self.timing.as_ref().map(DefaultTiming::timing).transpose()?;
        self.check_named_roles()?;
        for Connection { between, server, .. } in &self.connections {
            if let Some(server) = server.as_ref().filter(|it| (between.0[0] == **it) == (between.0[1] == **it)) {
                return Err(DescriptionError::ServerOutsideConnection { server: server.clone() });
            }
        }
        for Parameter { name, domain, .. } in self.parameters() {
            if !domain.contains(&domain.default_value()) {
                return Err(DescriptionError::DefaultOutOfDomain { parameter: name, domain: domain.to_string() });
            }
        }
        let properties = || self.properties.iter().map(|it| &*it.name).chain(["handlers-behave"]);
        for Deviation { name, breaks, .. } in &self.deviations {
            if let Some(unknown) = breaks.as_deref().filter(|broken| properties().all(|known| known != *broken)) {
                let nearest = nearest(unknown, properties()).map(str::to_owned);
                return Err(DescriptionError::UnknownProperty {
                    deviation: name.clone(),
                    name: unknown.to_owned(),
                    nearest,
                });
            }
        }
        for (conditions, are_properties) in [(&self.properties, true), (&self.assumptions, false)] {
            for condition in conditions {
                if let Some(mistake) = self.mistake(condition, are_properties) {
                    return Err(DescriptionError::Condition {
                        name: condition.name.clone(),
                        mistake: mistake.to_string(),
                    });
                }
            }
        }
        Ok(())
    }

    fn check_named_roles(&self) -> Result<(), DescriptionError> {
        let roles = || self.roles.iter().map(|it| &*it.name);
        let connected = self.connections.iter().flat_map(|it| &it.between.0).map(|role| ("connections", role));
        let pooled = self.pools.iter().flat_map(|it| &it.0).map(|role| ("pools", role));
        let mut named =
            connected.chain(pooled).chain(self.counts_restarts.iter().map(|role| ("counts_restarts", role)));
        let Some((key, unknown)) = named.find(|(_, role)| roles().all(|known| known != *role)) else { return Ok(()) };
        Err(DescriptionError::UnknownRole {
            key,
            name: unknown.clone(),
            nearest: nearest(unknown, roles()).map(str::to_owned),
        })
    }

    fn mistake(&self, condition: &Condition, is_property: bool) -> Option<&'static str> {
        let Condition { kind, when, reads, reads_disk, reads_history, reads_in_flight, linearizable, .. } = condition;
        let reads_any = reads.is_some() || *reads_history || *reads_in_flight;
        let mistakes = [
            (kind.is_some() != is_property, "a property needs a `kind`, and nothing else has one"),
            (
                when.is_some() && !matches!(kind, Some(PropertyKind::LeadsTo | PropertyKind::AlwaysStep)),
                "only `leads-to` and `always-step` have a `when`",
            ),
            (
                condition.further_subjects.iter().any(|it| it.kind != *kind || !it.further_subjects.is_empty()),
                "each of the `further_subjects` has the `kind` of its property, and no further subjects",
            ),
            (
                !condition.further_subjects.is_empty() && kind.is_none_or(PropertyKind::is_witness),
                "only a property other than `sometimes` has `further_subjects`",
            ),
            (*reads_disk && reads.is_none(), "`reads_disk` needs the fields in `reads`"),
            (*reads_history && self.history.is_none(), "it reads the history, and there is none"),
            (*linearizable && self.object.is_none(), "`linearizable` needs an `object`"),
            (
                *linearizable && (reads_any || *kind != Some(PropertyKind::Always)),
                "`linearizable` is for an `always` property that reads nothing else",
            ),
        ];
        let own = mistakes.into_iter().find(|(is_made, _)| *is_made).map(|(_, mistake)| mistake);
        let of_subjects = || condition.further_subjects.iter().find_map(|it| self.mistake(it, true));
        own.or_else(of_subjects).or_else(|| self.mistake(when.as_ref()?, false))
    }
}

fn check_names(noun: &'static str, mut names: Vec<&str>) -> Result<(), DescriptionError> {
    let is_word = |name: &str| {
        name.starts_with(char::is_alphanumeric) && name.chars().all(|c| c.is_alphanumeric() || "-_".contains(c))
    };
    if let Some(name) = names.iter().find(|name| !is_word(name)) {
        return Err(DescriptionError::InvalidName { noun, name: (*name).to_owned() });
    }
    names.sort_unstable();
    let twice = names.windows(2).find(|pair| pair[0] == pair[1]);
    twice.map_or(Ok(()), |pair| Err(DescriptionError::DuplicateName { noun, name: pair[0].to_owned() }))
}
