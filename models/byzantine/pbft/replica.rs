//! A correct replica: its state, and message dispatch.

use std::collections::{BTreeMap, BTreeSet};

use quorate::model::{Deviations, Role, WriteAhead};
use quorate::{Id, Out};
use serde::Serialize;
use stateright::actor::model_timeout;

use super::message::{Certificate, Lie, Msg, Proof, Request, Seq, Timer, View};
use super::{Deviation, Params};

/// The commands that a role can issue. A replica saves its whole state, and receives lies as random choices.
pub type Commands = quorate::model::Commands<Msg, Timer, Lie, ReplicaState>;

/// A correct replica and its configuration.
#[derive(Clone, Debug)]
pub struct Replica {
    pub(super) id: Id,
    /// The other replicas.
    pub(super) peers: Vec<Id>,
    /// The liars. The model uses them to generate lies; the protocol does not know them.
    pub(super) liars: BTreeSet<Id>,
    /// All lies that it may receive from them.
    pub(super) lies: Vec<Lie>,
    pub(super) params: Params,
    pub(super) deviations: Deviations<Deviation>,
}

/// A replica's state. All of it is on disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct ReplicaState {
    /// The view in which it takes part, or last did.
    ///
    /// Invariant: it never decreases.
    pub view: View,
    /// The view to which it changes, if it does; then it takes part in none.
    pub changing: Option<View>,
    /// What was accepted in this view, by sequence number.
    pub slots: BTreeMap<Seq, Slot>,
    /// All certificates that it has had, after its stable checkpoint.
    pub certificates: BTreeSet<Certificate>,
    /// The prepares that it knows, as long as they matter, its own included.
    pub prepares: BTreeSet<(Certificate, Id)>,
    /// The commits of others that it knows, as long as they matter.
    pub commits: BTreeSet<(Certificate, Id)>,
    /// What it knows to be committed, and the view in which it first was.
    pub committed: BTreeMap<(Seq, Request), View>,
    /// What it has executed, in this order; its length is the last sequence number.
    pub executed: Vec<Request>,
    /// The sequence number of its stable checkpoint: h.
    pub stable: Seq,
    /// The later checkpoints of others and itself.
    pub checkpoints: BTreeSet<(Vec<Request>, Id)>,
    /// The view changes of others that it knows, as long as they matter.
    pub view_changes: BTreeMap<(View, Id), Proof>,
    /// The messages that it has multicast in this view or for the next one, which it repeats; empty without `resends`.
    pub said: BTreeSet<Msg>,
}

/// The request that a replica has accepted under a sequence number, and its phase.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Slot {
    /// The request.
    pub request: Request,
    /// Its phase.
    pub phase: Phase,
}

/// The phase of a request in a view (section 4.2).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Phase {
    /// The pre-prepare is accepted.
    PrePrepared,
    /// There is a certificate.
    Prepared,
    /// It is committed-local.
    Committed,
}

impl ReplicaState {
    /// The view that it wants to be in.
    pub fn goal(&self) -> View {
        self.changing.unwrap_or(self.view)
    }
}

impl Replica {
    pub(super) fn breaks(&self, deviation: Deviation) -> bool {
        self.deviations.has(deviation)
    }

    /// Section 4: the primary of a view is chosen by its number, round robin.
    pub(super) fn primary_of(&self, view: View) -> Id {
        Id::from(view % self.params.replicas)
    }

    /// Whether it accepts messages of this view. Section 4.4: it accepts none during a view change.
    pub(super) fn hears(&self, me: &ReplicaState, view: View) -> bool {
        me.view == view && (me.changing.is_none() || self.breaks(Deviation::NoStopOldView))
    }

    /// The initial state: view 0, whose primary has the requests of all clients.
    fn start(&self, out: &mut Out<Commands>) -> ReplicaState {
        let mut me = ReplicaState::default();
        self.propose(&mut me, out);
        if self.params.timed_out {
            self.begin_view_change(&mut me, 1, out);
        }
        self.end_of_step(&me, None, out);
        me
    }

    /// Restarts with the saved state.
    fn come_back(&self, saved: &ReplicaState, out: &mut Out<Commands>) -> ReplicaState {
        self.end_of_step(saved, None, out);
        saved.clone()
    }

    /// Saves the state before any message is sent. Otherwise a restarted replica could contradict itself like a liar.
    fn save(&self, before: &ReplicaState, me: &ReplicaState, out: &mut Out<Commands>) {
        if me != before && !self.breaks(Deviation::Forget) {
            out.save_before_sending(me.clone());
        }
    }

    /// Dispatches a message to its handler.
    fn receive(&self, me: &mut ReplicaState, src: Id, msg: Msg, out: &mut Out<Commands>) {
        let timed = self.timed_view(me);
        match msg {
            Msg::PrePrepare(told) => self.pre_prepare(me, src, told, out),
            Msg::Prepare(told) => self.prepare(me, src, told, out),
            Msg::Commit(told) => self.commit(me, src, told, out),
            Msg::Checkpoint(state) => self.checkpoint(me, src, state, out),
            Msg::ViewChange { view, proof } => self.view_change(me, src, view, proof, out),
            Msg::NewView { view, proofs } => self.new_view(me, view, &proofs, out),
            Msg::Stable(state) => self.advance(me, &state, out),
            Msg::Reply(_) => {}
        }
        self.end_of_step(me, timed, out);
    }

    /// Multicasts a message to all other replicas.
    pub(super) fn say(&self, me: &mut ReplicaState, msg: Msg, out: &mut Out<Commands>) {
        out.broadcast(&self.peers, &msg);
        if self.params.resends {
            me.said.insert(msg);
        }
    }

    /// Section 3: a sender repeats a message until it is received.
    fn say_again(&self, me: &ReplicaState, out: &mut Out<Commands>) {
        me.said.iter().for_each(|msg| out.broadcast(&self.peers, msg));
        out.set_timer(Timer::Resend, model_timeout());
    }

    /// Section 4.4: its timer runs out.
    fn time_out(&self, me: &mut ReplicaState, out: &mut Out<Commands>) {
        self.begin_view_change(me, me.goal() + 1, out);
        self.end_of_step(me, None, out);
    }

    /// Dispatches a lie to its handler.
    fn be_told(&self, me: &mut ReplicaState, lie: &Lie, out: &mut Out<Commands>) {
        let timed = self.timed_view(me);
        match lie {
            Lie::PrePrepare(seq, request) => {
                let told = Certificate { seq: *seq, view: me.view, request: *request };
                if let Some(primary) = self.lying_primary(me.view) {
                    self.pre_prepare(me, primary, told, out);
                }
            }
            Lie::Prepare(seq) => self.prepared(me, *seq, self.lying_backups(me.view), out),
            Lie::Commit(seq) => self.committed_local(me, *seq, self.liars.len(), out),
            Lie::Checkpoint(seq) => self.stable(me, *seq, self.liars.len(), out),
            Lie::ViewChange(claim) => self.told_view_change(me, *claim, out),
            Lie::NewView(claim, signers) => self.told_new_view(me, *claim, signers, out),
            Lie::Reply(_) => {}
        }
        self.end_of_step(me, timed, out);
    }

    /// The primary of a view, if it lies.
    pub(super) fn lying_primary(&self, view: View) -> Option<Id> {
        self.liars.get(&self.primary_of(view)).copied()
    }

    /// How many backups of a view lie.
    pub(super) fn lying_backups(&self, view: View) -> usize {
        self.liars.len() - usize::from(self.lying_primary(view).is_some())
    }

    /// The view for which its timer runs.
    fn timed_view(&self, me: &ReplicaState) -> Option<View> {
        self.waits(me).then(|| me.goal())
    }

    /// Section 4.4: a timer runs while a request waits to be executed. Only another view than the `timed` one starts it
    /// again, or useless messages could put it off forever. Also offers the choice of the next lie.
    fn end_of_step(&self, me: &ReplicaState, timed: Option<View>, out: &mut Out<Commands>) {
        match self.timed_view(me) {
            None => out.cancel_timer(Timer::ViewChange),
            view if view != timed => out.set_timer(Timer::ViewChange, model_timeout()),
            Some(_) => {}
        }
        out.choose_random("is told", self.lies.clone());
    }

    /// Whether its timer runs. In the last view there is nothing to change to.
    pub(super) fn waits(&self, me: &ReplicaState) -> bool {
        me.executed.len() < self.params.numbers && me.goal() + 1 < self.params.views
    }
}

impl Role for Replica {
    type Commands = Commands;
    type State = ReplicaState;

    fn on_start(&self, _: Id, saved: Option<&ReplicaState>, out: &mut Out<Commands>) -> ReplicaState {
        if self.params.resends {
            out.set_timer(Timer::Resend, model_timeout());
        }
        match saved {
            Some(saved) => self.come_back(saved, out),
            None => self.start(out),
        }
    }

    fn on_msg(&self, _: Id, me: &mut ReplicaState, src: Id, msg: Msg, out: &mut Out<Commands>) {
        let before = me.clone();
        self.receive(me, src, msg, out);
        self.save(&before, me, out);
    }

    fn on_timeout(&self, _: Id, me: &mut ReplicaState, timer: &Timer, out: &mut Out<Commands>) {
        match timer {
            Timer::Resend => self.say_again(me, out),
            Timer::ViewChange => {
                let before = me.clone();
                self.time_out(me, out);
                self.save(&before, me, out);
            }
        }
    }

    fn on_random(&self, _: Id, me: &mut ReplicaState, lie: &Lie, out: &mut Out<Commands>) {
        let before = me.clone();
        self.be_told(me, lie, out);
        self.save(&before, me, out);
    }
}
