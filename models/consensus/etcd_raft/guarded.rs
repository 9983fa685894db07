//! The protocol of the catalogue, which has the *guards* against disruption: `pre_vote` and `check_quorum`.

use quorate::Id;
use quorate::model::{
    self, Assumption, Condition, Deviations, Environment, Facts, Hints, LogInvariant, ParamValue, Parameter, Property,
    Protocol, ProtocolInfo, Roster, Step, World,
};
use quorate::system::Evidence;

use super::Guards;
pub use super::deviation::Deviation;
pub use super::effects::{Effect, Fact, History};
use super::properties::{self, Etcd};
pub use super::state::{Msg, Role, Server, Timer};

/// The parameters: those of [`EtcdRaft`](super::EtcdRaft), and the guards.
#[derive(Clone, Debug)]
pub struct Params {
    sizes: super::Params,
    guards: Guards,
}

impl model::Params for Params {
    fn schema() -> Vec<Parameter> {
        [super::Params::schema(), Guards::schema()].concat()
    }

    fn from_values(values: &[ParamValue]) -> Self {
        let (sizes, guards) = values.split_at(super::Params::schema().len());
        Self { sizes: super::Params::from_values(sizes), guards: Guards::from_values(guards) }
    }
}

/// etcd's Raft with these parameters, guards and deviations.
#[derive(Clone, Debug)]
pub struct GuardedEtcdRaft {
    /// Indexed by id.
    pub(super) servers: Vec<Server>,
}

impl GuardedEtcdRaft {
    pub(super) fn with_guards(
        mut params: super::Params,
        guards: &Guards,
        deviations: Deviations<Deviation>,
    ) -> Result<Self, String> {
        if params.members > params.servers {
            return Err(format!("{} members are more than the {} servers", params.members, params.servers));
        }
        if params.members == 0 {
            params.members = params.servers;
        }
        let server = |ix| Server { id: Id::from(ix), params: params.clone(), guards: guards.clone(), deviations };
        Ok(Self { servers: (0..params.servers).map(server).collect() })
    }
}

impl Etcd for GuardedEtcdRaft {
    fn members(&self) -> usize {
        self.servers[0].params.members
    }

    fn elections(history: &History) -> &properties::History {
        &history.elections
    }
}

impl Protocol for GuardedEtcdRaft {
    const CARD: ProtocolInfo = ProtocolInfo {
        name: "etcd-raft",
        title: "Raft as etcd implements it",
        source: "https://github.com/etcd-io/raft at commit 195edd6: raft.go and tracker/progress.go",
        modelled: "bootstrap, elections, probing and pipelined replication, heartbeats, adding and removing one voter \
                   at a time, restarts, pre-votes, check-quorum with its lease",
        left_out: "snapshots, learners, joint configurations, reads, transfer of leadership, \
                   limits on the size and number of messages in flight, reports of unreachable peers, proposals of \
                   several entries, changes that change nothing, writes that complete after their step",
    };

    const LOG_INVARIANTS: &'static [LogInvariant] =
        &[LogInvariant::one_node("election-safety", "role", "Leader", "durable.term")];
    const RETRY_BOUND: Option<&'static str> = Some("enough-resends");

    type Params = Params;
    type Deviation = Deviation;
    type Actor = Server;
    type History = History;

    fn new(Params { sizes, guards }: Params, deviations: Deviations<Deviation>) -> Result<Self, String> {
        Self::with_guards(sizes, &guards, deviations)
    }

    fn roster(&self) -> Roster<Server> {
        Roster::new().role("server", self.servers.iter().cloned())
    }

    /// A real leader repeats its messages until they are answered. The model leaves those copies out.
    fn assumes_reliable_links(&self) -> bool {
        true
    }

    fn history(&self) -> History {
        History::default()
    }

    fn observe(&self, step: &Step<'_, Server>, facts: &mut Facts<Fact>) {
        facts.extend(properties::election(step).map(|(term, leader)| Fact::Elected(term, leader)));
        facts.extend(Effect::of(&self.servers[usize::from(step.node)], step).map(Fact::Acted));
    }

    fn properties() -> Vec<Property<Self>> {
        let about = "With `pre_vote` a server loses a round and keeps its term; with `check_quorum` a follower ignores \
                     a candidate, and a leader steps down";
        let acted = |raft: &Self, history: &History| history.all_acted(&raft.servers[0].guards);
        let mut all = properties::all();
        all.push(Property::sometimes("guards-act", about).by_history(acted));
        all
    }

    fn assumptions() -> Vec<Assumption<Self>> {
        let meaning = "A leader loses no message to itself, and after its `heartbeats` none that a follower needs";
        vec![Assumption::new("enough-resends", meaning, Condition::by_world(needs_heartbeat))]
    }

    fn hints(params: &Self::Params, environment: &Environment) -> Hints {
        let sizes = &params.sizes;
        let has_rival = sizes.candidates > 1 || !sizes.bounded;
        let has_heartbeats = sizes.heartbeats > 0 || !sizes.bounded;
        let has_more_entries = sizes.elections > 1 || sizes.requests > 0 || sizes.changes > 0;
        Hints::default()
            .conditional(environment.has_faults(), &["catches-up"], "the latest term has a leader")
            .off_unless(has_rival || sizes.elections > 1, &["re-elected"], "-p candidates=2 -p elections=2")
            .off_unless(
                sizes.changes > 0 || !sizes.bounded,
                &["one-change-at-a-time", "change-applied"],
                "-p members=1 -p changes=2",
            )
            .off_unless(has_rival, &["election-safety"], "-p candidates=2 -p elections=2")
            .off_unless(
                has_rival || has_heartbeats || has_more_entries || environment.has_faults(),
                &["leader-completeness", "state-machine-safety"],
                "-p candidates=2 -p elections=2",
            )
            .off_unless(has_heartbeats || environment.has_faults(), &["commit-in-log"], "-p heartbeats=1")
            .progress_assumes_if(
                !environment.loss.total.allows_any(),
                &["catches-up"],
                "no message is lost",
                "quorate check etcd-raft --loss 1",
            )
    }

    quorate::labels! {
        message {
            Msg::Vote { term, index, log_term } => "MsgVote term {term}, log ends at {index} in term {log_term}",
            Msg::VoteResp { term, reject: false } => "MsgVoteResp term {term}, granted",
            Msg::VoteResp { term, reject: true } => "MsgVoteResp term {term}, rejected",
            Msg::App { term, index, entries, commit, .. } =>
                ("MsgApp term {term}, {} after {index}, commit {commit}", entries.len()),
            Msg::AppResp { term, index, reject: false, .. } => "MsgAppResp term {term}, up to {index}",
            Msg::AppResp { term, index, hint, .. } => "MsgAppResp term {term}, lacks {index}, hint {hint}",
            Msg::Heartbeat { term, commit } => "MsgHeartbeat term {term}, commit {commit}",
            Msg::HeartbeatResp { term } => "MsgHeartbeatResp term {term}",
            Msg::PreVote { term, index, log_term } => "MsgPreVote term {term}, log ends at {index} in term {log_term}",
            Msg::PreVoteResp { term, reject: false } => "MsgPreVoteResp term {term}, granted",
            Msg::PreVoteResp { term, reject: true } => "MsgPreVoteResp term {term}, rejected",
        }
        timer {
            Timer::Election => "election timeout",
            Timer::Beat => "sends heartbeats",
            Timer::Propose => "a client proposes an entry",
            Timer::Add(server) => "add the voter {server:?}",
            Timer::Remove(server) => "remove the voter {server:?}",
            Timer::Apply => "applies a change of membership",
            Timer::PreElection => "election timeout: asks for pre-votes",
            Timer::CheckQuorum => "checks its quorum",
            Timer::LeaseEnd => "the leader's lease expires",
        }
        action { Timer::Beat | Timer::Propose | Timer::Add(_) | Timer::Remove(_) | Timer::Apply | Timer::CheckQuorum }
    }
}

/// Only the reply to a heartbeat makes a leader repeat a probe, and etcd sends heartbeats without limit.
fn needs_heartbeat(raft: &GuardedEtcdRaft, world: &World<'_, GuardedEtcdRaft>) -> Option<Evidence> {
    let params = &raft.servers[0].params;
    // Without heartbeats a leader never sends an entry again.
    if params.bounded && params.heartbeats == 0 {
        return None;
    }
    let latest = world.nodes.iter().filter_map(|node| Some(node.storage?.term)).max()?;
    let leader = world.nodes.iter().find(|node| node.state.is_some_and(|it| it.leads() == Some(latest)))?;
    let Role::Leader { progress, heartbeats } = &leader.state?.role else { return None };
    let can_probe = |voter: Id| voter != leader.id && (!params.bounded || *heartbeats < params.heartbeats);
    let is_in_contact = |voter: Id| {
        world.in_flight.iter().any(|it| match it.msg {
            Msg::App { term, .. } | Msg::Heartbeat { term, .. } => term == latest && it.dst == voter,
            Msg::AppResp { term, .. } | Msg::HeartbeatResp { term } => term == latest && it.src == voter,
            _ => false,
        })
    };
    let last_index = leader.state?.durable.log.last_index();
    let mut behind = progress.iter().filter(|it| it.matched < last_index).map(|it| it.voter);
    let voter = behind.find(|it| !can_probe(*it) && !is_in_contact(*it))?;
    Some(Evidence::new(format!("{voter:?} would need one more heartbeat")))
}
