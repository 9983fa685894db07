//! A program as a protocol.

use quorate::__private::tokio::{Action, Caveat, PropertyKind};
use quorate::Id;
use quorate::cluster::Entry;
use quorate::machine::RealNode;
use quorate::model::{
    self, Cause, Deviations, Environment, NetworkKind, ParamType, ParamValue, Parameter, Params, Protocol,
    ProtocolInfo, Roster, Step,
};
use quorate::system::{Evidence, Value};

use crate::actor::{Member, State, StateOf, Storage, StorageOf, StoreNode};
use crate::message::{Msg, Pick, Saved, Timer};
use crate::node::{Host, omissions};
use crate::program::{Nodes, Program, Property, ReplyOf, RequestOf};
use crate::service::Service;
use crate::task::{Connections, Setup};

/// The line of a program in the catalogue that `quorate::cli::main` takes.
pub const fn entry<P: Program>() -> &'static dyn Entry {
    quorate::cluster::entry::<Async<P>>()
}

const FAILURES: &str = "failures";

/// The parameters of a program, and the budget for calls that fail.
#[derive(Clone, Debug)]
struct WithFailures<T>(T, usize);

impl<T: Params> Params for WithFailures<T> {
    fn schema() -> Vec<Parameter> {
        let about = "How many calls of each node may end with an unknown outcome, between two crashes.";
        [T::schema(), vec![Parameter::new(FAILURES, about, usize::domain(0, Some(0..=8)))]].concat()
    }

    fn from_values(values: &[ParamValue]) -> Self {
        let (failures, own) = values.split_last().expect("there is a value for each parameter");
        Self(T::from_values(own), usize::from_value(failures))
    }
}

struct Async<P: Program> {
    params: P::Params,
    roles: Vec<(&'static str, usize)>,
    /// Indexed by node.
    hosts: Vec<Host<P>>,
    /// The initial states.
    stores: Vec<P::Service>,
    connections: Connections,
    failures: usize,
}

/// What properties read of a member: what a node shows and has saved, or the state of a store.
type Reading<P> = State<(<P as Program>::Shown, <P as Program>::Disk), <P as Program>::Service>;

impl<P: Program> Async<P> {
    /// The index of a member among the stores. `None` if it runs the program.
    fn store_ix(&self, id: Id) -> Option<usize> {
        usize::from(id).checked_sub(self.hosts.len())
    }

    fn read(&self, member: &model::Node<'_, Member<P>>) -> Reading<P> {
        let store_ix = self.store_ix(member.id);
        match (store_ix, member.storage) {
            (Some(_), Some(Storage::Store(store))) => State::Store(store.clone()),
            (Some(ix), _) => State::Store(self.stores[ix].clone()),
            (None, storage) => {
                let shown = if let Some(State::Node(seen)) = member.state { Some(&seen.view.shown) } else { None };
                let disk = if let Some(Storage::Node(saved)) = storage { Some(&saved.disk) } else { None };
                State::Node((shown.cloned().unwrap_or_default(), disk.cloned().unwrap_or_default()))
            }
        }
    }

    fn nodes<'a>(&'a self, readings: &'a [Reading<P>]) -> Nodes<'a, P> {
        let mut nodes = Nodes { params: &self.params, shown: Vec::new(), disks: Vec::new(), stores: Vec::new() };
        for reading in readings {
            match reading {
                State::Node((shown, disk)) => {
                    nodes.shown.push(shown.clone());
                    nodes.disks.push(disk);
                }
                State::Store(store) => nodes.stores.push(store),
            }
        }
        nodes
    }

    fn property(&Property { kind, name, about, condition }: &Property<P>) -> model::Property<Self> {
        let property = match kind {
            PropertyKind::Sometimes => model::Property::sometimes(name, about),
            PropertyKind::NoDeadlock => model::Property::no_deadlock(name, about),
            PropertyKind::Eventually => model::Property::eventually(name, about),
            _ => model::Property::always(name, about),
        };
        property.by_nodes(Self::read, move |protocol, all| condition(&protocol.nodes(all)).map(Evidence::new))
    }
}

impl<P: Program> Protocol for Async<P> {
    const CARD: ProtocolInfo = ProtocolInfo::new(P::NAME, P::NAME);
    type Params = WithFailures<P::Params>;
    type Deviation = P::Deviation;
    type Actor = Member<P>;
    type History = ();

    fn new(WithFailures(params, failures): Self::Params, deviations: Deviations<P::Deviation>) -> Result<Self, String> {
        if P::Params::schema().iter().any(|parameter| parameter.name == FAILURES) {
            return Err(format!("every async program has the parameter `{FAILURES}`: rename or remove yours"));
        }
        let roles = P::roles(&params);
        let mut names: Vec<&str> = P::Service::ROLE.into_iter().collect();
        let mut roster = Roster::new();
        for (role, count) in roles.iter().copied() {
            if names.contains(&role) {
                return Err(format!("two roles have the name `{role}`: rename one in `Program::roles`"));
            }
            names.push(role);
            roster = roster.role(role, vec![(); count]);
        }
        let stores = if P::Service::ROLE.is_some() { P::stores(&params) } else { Vec::new() };
        let node_count = roster.len();
        let store_count = stores.len();
        let connections = Connections::default();
        let host = |(me, member): (usize, &model::Member<()>)| {
            let role = member.role;
            let name = member.name.clone();
            let params = params.clone();
            let connections = connections.clone();
            Host::new(Setup { me, role, name, params, failures, deviations, node_count, store_count, connections })
        };
        let hosts = roster.members().iter().enumerate().map(host).collect();
        Ok(Self { params, roles, hosts, stores, connections, failures })
    }

    fn roster(&self) -> Roster<Member<P>> {
        let mut nodes = self.hosts.iter().map(|host| Member::Node(RealNode(host.clone())));
        let add = |roster: Roster<_>, &(role, count)| roster.role(role, nodes.by_ref().take(count));
        let roster = self.roles.iter().fold(Roster::new(), add);
        let stores = self.stores.iter().cloned().map(|initial| {
            Member::Store(StoreNode { initial, connections: self.connections.clone(), failures: self.failures })
        });
        match P::Service::ROLE {
            Some(role) => roster.role(role, stores),
            None => roster,
        }
    }

    fn accepts(environment: &Environment) -> Result<(), String> {
        let refusal = if environment.network == NetworkKind::Duplicating || environment.duplicates.total.allows_any() {
            "duplicates, because a second reply could answer a later call. Use the parameter `failures` and a retry"
        } else if environment.timing().is_some() {
            "timed mode, because each node has its own clock. Its timers already expire in order"
        } else if environment.lost_saves.total.allows_any() {
            "`lost_saves`, because a node saves which of its calls are from before a crash. Use `crashes`"
        } else if P::Service::HAS_SESSIONS
            && (environment.loss.total.allows_any() || environment.partitions.total.allows_any())
        {
            "loss or partitions with this store, because those would end its sessions. Use `-p failures=1`, which does"
        } else {
            return Ok(());
        };
        Err(format!("async programs do not support {refusal}"))
    }

    fn omissions(&self, is_complete: bool) -> Vec<Caveat> {
        omissions::<P>(self.hosts.iter().map(Host::journal), is_complete)
    }

    /// An async program has no ready-made roles.
    fn assumes_kind_stores(&self) -> bool {
        true
    }

    fn is_fault(action: &Action) -> bool {
        matches!(action, Action::Timeout { timer: Value::Variant { name, .. }, .. } if name == "Fail" || name == "Break")
    }

    fn is_fair(&self, timer: &Timer) -> bool {
        !matches!(timer, Timer::Break(_))
    }

    fn crash_notice(&self) -> Option<Msg<RequestOf<P>, ReplyOf<P>>> {
        P::Service::HAS_SESSIONS.then_some(Msg::Crashed(u16::MAX))
    }

    const HAS_TASKS: bool = true;

    /// Its inputs, its calls and its checkpoint only say where the tasks of a node are, and what their variables hold.
    fn are_equal_apart_from_tasks(&self, one: &StateOf<P>, other: &StateOf<P>) -> bool {
        match (one, other) {
            (State::Node(one), State::Node(other)) => one.view.shown == other.view.shown,
            (State::Store(one), State::Store(other)) => one.has_same_contents(other),
            _ => false,
        }
    }

    /// A member that has saved nothing has its initial contents.
    fn are_storages_equal_apart_from_tasks(
        &self,
        id: Id,
        one: Option<&StorageOf<P>>,
        other: Option<&StorageOf<P>>,
    ) -> bool {
        let initial = match self.store_ix(id) {
            Some(ix) => Storage::Store(self.stores[ix].clone()),
            None => Storage::Node(Saved::default()),
        };

        match (one.unwrap_or(&initial), other.unwrap_or(&initial)) {
            (Storage::Node(one), Storage::Node(other)) => one.disk == other.disk,
            (Storage::Store(one), Storage::Store(other)) => one.has_same_contents(other),
            _ => false,
        }
    }

    fn history(&self) {}

    fn properties() -> Vec<model::Property<Self>> {
        P::properties().iter().map(Self::property).collect()
    }

    fn message_label(&self, message: &Msg<RequestOf<P>, ReplyOf<P>>) -> Option<String> {
        Some(match message {
            Msg::Request(_, request) => P::Service::request_label(request),
            Msg::Reply(_, reply) => P::Service::reply_label(reply),
            Msg::Crashed(_) => "its old connections have closed".to_owned(),
        })
    }

    fn is_action(&self, timer: &Timer) -> bool {
        !matches!(timer, Timer::Time | Timer::Expire(_))
    }

    fn timer_label(&self, timer: &Timer) -> Option<String> {
        Some(match timer {
            Timer::Time => "its next timer expires".to_owned(),
            Timer::Fail(to, _) => format!("a call to {to:?} fails"),
            Timer::Event(name) => (*name).to_owned(),
            Timer::Expire(name) => format!("{name} expires"),
            Timer::Resume => "its tasks run".to_owned(),
            Timer::Break(link) => format!("the connection of session {} of {:?} breaks", link.number, link.node),
        })
    }

    fn choice_label(&self, pick: &Pick) -> Option<String> {
        Some(match pick {
            Pick::Branch(branch_ix) => format!("result {}", branch_ix + 1),
            Pick::OfStore { label, .. } => label.clone(),
        })
    }

    fn step_note(&self, step: &Step<'_, Member<P>>) -> Option<String> {
        let (Some(State::Node(before)), Some(State::Node(after))) = (step.before, step.after) else { return None };
        let cause = match step.cause {
            Cause::Choose(Pick::Branch(branch_ix)) => {
                // The state may be that of another node which looks the same.
                let mut hosts = self.hosts.get(usize::from(step.node)).into_iter().chain(&self.hosts);
                hosts.find_map(|host| host.cause(before, *branch_ix, &after.view.shown))
            }
            _ => None,
        };
        let shown = &after.view.shown;
        let shows = (before.view.shown != *shown).then(|| format!("shows {}", Value::of(shown)));
        // Of a large value, reports pick the part that has changed.
        if cause.is_none() && shows.as_ref().is_some_and(|shows| shows.len() > 40) {
            return None;
        }
        Some(cause.into_iter().chain(shows).filter(|part| !part.is_empty()).collect::<Vec<_>>().join("; "))
    }
}
