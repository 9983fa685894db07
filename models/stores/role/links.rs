//! What the ready-made stores of a protocol, and their clients, know of the check.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use quorate::__private::stores::{Breadth, Caveat, CaveatKind, Certainty};
use quorate::Id;
use quorate::model::{Budget, Environment, Ids, NetworkKind};

use super::wire::{Call, Content, Kind, Stranded};
use crate::server::Note;
use crate::service::clients::{Client, Timeouts};
use crate::service::{Fate, Pauses, Setting};

/// The bound on late requests with which a check begins, unless the model states one.
const DEFAULT_LATE: u8 = 2;

type Fates = Arc<dyn Fn(&Setting, &Call) -> Fate + Send + Sync>;

/// What the role of a store states.
#[derive(Clone)]
pub struct Description {
    pub(super) kind: Kind,
    pub(super) client: Client,
    pub(super) late: Option<u8>,
    /// What its options leave out, each as a phrase.
    pub(super) omissions: Vec<String>,
    pub(super) fate: Fates,
}

/// One store in one check.
#[derive(Clone)]
pub(super) struct Link {
    pub(super) description: Description,
    pub(super) setting: Setting,
    /// How often a client repeats one call after a lost connection. A run has no more of those than faults, and further
    /// repeats could only be refused by a server that is down.
    pub(super) repeats_max: u8,
    pub(super) timeouts: Timeouts,
    pub(super) has_partitions: bool,
    /// Without a fault no connection closes, and no pool matters on a network without order. They are then left out,
    /// because fewer searches support them.
    pub(super) has_connections: bool,
}

/// What the steps of one search have reported.
#[derive(Default)]
struct Reported {
    caveats: BTreeSet<Caveat>,
    withholds_races: bool,
}

/// The stores of one instance of a protocol.
#[derive(Clone, Default)]
pub struct Links {
    /// Indexed by node. `None` for a client.
    links: Arc<[Option<Link>]>,
    reported: Arc<Mutex<Reported>>,
}

impl std::fmt::Debug for Links {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_list().entries(self.links.iter().flatten().map(|link| link.description.kind)).finish()
    }
}

fn count(budget: Budget) -> u8 {
    budget.bound().and_then(|bound| bound.try_into().ok()).unwrap_or(u8::MAX)
}

impl Links {
    /// `nodes` has the role of each node, and its description if it is a store.
    pub(super) fn new(nodes: Vec<(&str, Option<Description>)>, environment: &Environment) -> Self {
        let Environment { loss, duplicates, crashes, pauses, partitions, interpretation, .. } = environment;
        let ids = |is_wanted: &dyn Fn(&str, bool) -> bool| -> Ids {
            (0..nodes.len()).filter(|node| is_wanted(nodes[*node].0, nodes[*node].1.is_some())).map(Id::from).collect()
        };
        let targets = |budget: Budget, roles: &[String]| {
            ids(&|role, _| budget.allows_any() && (roles.is_empty() || roles.iter().any(|it| it == role)))
        };
        let crashing = targets(crashes.total, &crashes.of_roles);
        let ms = |ticks: Option<u32>| Some(ticks?.saturating_mul(environment.timing()?.tick_ms));

        let setting = Setting {
            clients: ids(&|_, is_store| !is_store),
            is_timed: environment.timing().is_some(),
            delay_ms: ms(environment.timing().and_then(|timing| timing.delay.at_most).map(u32::from)),
            may_crash: false,
            pauses: Pauses {
                count: count(pauses.total),
                nodes: targets(pauses.total, &pauses.of_roles),
                longest_ms: ms(pauses.longest),
            },
            late: interpretation.late.and_then(|late| late.try_into().ok()).unwrap_or(DEFAULT_LATE),
            has_all_races: interpretation.breadth != Breadth::First,
        };
        let has_faults =
            [loss.total, duplicates.total, crashes.total, partitions.total].into_iter().any(Budget::allows_any);

        let link = |id: Id, description: Description| {
            let may_crash = crashing.contains(id);
            let setting = Setting { may_crash, late: description.late.unwrap_or(setting.late), ..setting };
            let resets = [loss.total, partitions.total].into_iter().chain(may_crash.then_some(crashes.total));
            Link {
                setting,
                repeats_max: resets.map(count).fold(0, u8::saturating_add).min(description.client.retries),
                timeouts: match description.kind {
                    // A statement can wait for a lock.
                    Kind::Sql if description.client.timeout_ms.is_some() => Timeouts::Always,
                    _ => description.client.timeouts(setting.pauses.nodes.contains(id), &setting),
                },
                has_partitions: partitions.total.allows_any(),
                has_connections: has_faults
                    || environment.network != NetworkKind::Unordered
                    || description.kind == Kind::ZooKeeper,
                description,
            }
        };
        let links = nodes.into_iter().enumerate().map(|(node, (_, description))| Some(link(node.into(), description?)));
        Self { links: links.collect(), reported: Arc::default() }
    }

    /// `None` unless the node is a store.
    pub(super) fn of(&self, node: Id) -> Option<&Link> {
        self.links.get(usize::from(node))?.as_ref()
    }

    pub(super) fn has_ensemble(&self) -> bool {
        self.links.iter().flatten().any(|link| link.description.kind == Kind::ZooKeeper)
    }

    pub(super) fn default_late(&self) -> Option<u32> {
        let unstated = self.links.iter().flatten().find(|link| link.description.late.is_none());
        unstated.map(|link| link.setting.late.into())
    }

    /// What a message to a store becomes when its connection closes, or when the notice overtakes it.
    pub(super) fn stranded(link: &Link, content: &Content) -> Option<Content> {
        let (stranded, call) = match content {
            Content::Closed => return Some(Content::PassesLate),
            Content::Stranded(Stranded::Dropped, call) => (Stranded::Late, call),
            Content::Stranded(Stranded::Late, call) => (Stranded::Dropped, call),
            Content::Call(_, call) => match (link.description.fate)(&link.setting, call) {
                Fate::Lost => return None,
                Fate::Late => (Stranded::Dropped, call),
                Fate::Kept => (Stranded::Kept, call),
                Fate::Last => (Stranded::Last, call),
            },
            _ => return None,
        };
        Some(Content::Stranded(stranded, call.clone()))
    }

    fn reported(&self) -> MutexGuard<'_, Reported> {
        self.reported.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Keeps a note of a step with this store for the verdict.
    pub(super) fn report(&self, link: &Link, note: &Note) {
        let default_bound = |text: String| Caveat::default_bound(text).with_certainty(Certainty::Raised);
        let caveat = match *note {
            Note::Event { .. } | Note::Remark(_) => return,
            Note::WithholdsRaces => return self.reported().withholds_races = true,
            Note::PassesLate => {
                let late = link.setting.late;
                let bound = format!("a client leaves more than {late} late requests or lost sessions at a store");
                match link.description.late {
                    Some(_) => Caveat::raised(CaveatKind::BoundReached, bound),
                    None => default_bound(format!(
                        "{bound}. The model sets no such bound: to accept this one, add `.late({late})`"
                    )),
                }
            }
            Note::DefaultBound(text) => default_bound(text.to_owned()),
            Note::NotExplored(text) => Caveat::raised(CaveatKind::NotExplored, text),
            Note::FixedOrder(text) => Caveat::raised(CaveatKind::FixedOrder, text),
        };
        self.reported().caveats.insert(caveat);
    }

    pub(super) fn caveats(&self) -> Vec<Caveat> {
        let stated = self.links.iter().flatten().flat_map(|link| &link.description.omissions);
        let mut caveats = self.reported().caveats.clone();
        caveats.extend(stated.map(|text| Caveat::new(CaveatKind::NotExplored, text)));
        caveats.into_iter().collect()
    }

    pub(super) fn withholds_races(&self) -> bool {
        self.reported().withholds_races
    }
}
