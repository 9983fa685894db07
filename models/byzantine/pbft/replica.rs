//! A correct replica: its state, and message dispatch.

use std::collections::{BTreeMap, BTreeSet};

use quorate::Id;
use serde::Serialize;

use super::{Certificate, Cx, Deviation, Lie, Msg, Pbft, Proof, Request, Role, Seq, Timer, View};

/// A replica's state. All of it is on disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Replica {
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

impl Replica {
    /// The view that it wants to be in.
    pub fn goal(&self) -> View {
        self.changing.unwrap_or(self.view)
    }
}

impl Role for Replica {
    fn on_start(&mut self, cx: &mut Cx) {
        if cx.params.resends {
            cx.set_timer(Timer::Resend);
        }
        match cx.saved() {
            Some(saved) => self.clone_from(saved),
            None => self.start(cx),
        }
        self.end_of_step(None, cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let before = self.clone();
        self.receive(cx.sender(), msg, cx);
        self.save(&before, cx);
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        match timer {
            Timer::Resend => self.say_again(cx),
            Timer::ViewChange => {
                let before = self.clone();
                self.time_out(cx);
                self.save(&before, cx);
            }
        }
    }

    fn on_choice(&mut self, lie: Lie, cx: &mut Cx) {
        let before = self.clone();
        self.be_told(&lie, cx);
        self.save(&before, cx);
    }
}

impl Replica {
    /// Whether it accepts messages of this view. Section 4.4: it accepts none during a view change.
    pub(super) fn hears(&self, view: View, cx: &Cx) -> bool {
        self.view == view && (self.changing.is_none() || cx.has(Deviation::NoStopOldView))
    }

    /// The first start: view 0, whose primary has the requests of all clients.
    fn start(&mut self, cx: &mut Cx) {
        self.propose(cx);
        if cx.params.timed_out {
            self.begin_view_change(1, cx);
        }
    }

    /// Saves the state before any message is sent. Otherwise a restarted replica could contradict itself like a liar.
    fn save(&self, before: &Self, cx: &mut Cx) {
        if self != before && !cx.has(Deviation::Forget) {
            cx.save_before_sending(self.clone());
        }
    }

    /// Dispatches a message to its handler.
    fn receive(&mut self, src: Id, msg: Msg, cx: &mut Cx) {
        let timed = self.timed_view(cx);
        match msg {
            Msg::PrePrepare(told) => self.pre_prepare(src, told, cx),
            Msg::Prepare(told) => self.prepare(told, cx),
            Msg::Commit(told) => self.commit(told, cx),
            Msg::Checkpoint(state) => self.checkpoint(src, state, cx),
            Msg::ViewChange { view, proof } => self.view_change(view, proof, cx),
            Msg::NewView { view, proofs } => self.new_view(view, &proofs, cx),
            Msg::Stable(state) => self.advance(&state, cx),
            Msg::Reply(_) => {}
        }
        self.end_of_step(timed, cx);
    }

    /// Multicasts a message to all other replicas.
    pub(super) fn say(&mut self, msg: Msg, cx: &mut Cx) {
        cx.broadcast(cx.peers(), msg.clone());
        if cx.params.resends {
            self.said.insert(msg);
        }
    }

    /// Section 3: a sender repeats a message until it is received.
    fn say_again(&self, cx: &mut Cx) {
        self.said.iter().for_each(|msg| cx.broadcast(cx.peers(), msg.clone()));
        cx.set_timer(Timer::Resend);
    }

    /// Section 4.4: its timer runs out.
    fn time_out(&mut self, cx: &mut Cx) {
        self.begin_view_change(self.goal() + 1, cx);
        self.end_of_step(None, cx);
    }

    /// Dispatches a lie to its handler.
    fn be_told(&mut self, lie: &Lie, cx: &mut Cx) {
        let timed = self.timed_view(cx);
        match lie {
            Lie::PrePrepare(seq, request) => {
                let told = Certificate { seq: *seq, view: self.view, request: *request };
                if let Some(primary) = cx.lying_primary(self.view) {
                    self.pre_prepare(primary, told, cx);
                }
            }
            Lie::Prepare(seq) => self.prepared(*seq, cx.lying_backups(self.view), cx),
            Lie::Commit(seq) => self.committed_local(*seq, cx.active_liars.len(), cx),
            Lie::Checkpoint(seq) => self.stable(*seq, cx.active_liars.len(), cx),
            Lie::ViewChange(claim) => self.told_view_change(*claim, cx),
            Lie::NewView(claim, signers) => self.told_new_view(*claim, signers, cx),
            Lie::Reply(_) => {}
        }
        self.end_of_step(timed, cx);
    }

    /// The view for which its timer runs.
    fn timed_view(&self, cx: &Cx) -> Option<View> {
        self.waits(cx).then(|| self.goal())
    }

    /// Section 4.4: a timer runs while a request waits to be executed. Only another view than the `timed` one starts it
    /// again, or useless messages could put it off forever. Also offers the choice of the next lie.
    fn end_of_step(&self, timed: Option<View>, cx: &mut Cx) {
        match self.timed_view(cx) {
            None => cx.cancel_timer(Timer::ViewChange),
            view if view != timed => cx.set_timer(Timer::ViewChange),
            Some(_) => {}
        }
        cx.choose_for("is told", cx.replica_lies.clone());
    }

    /// Whether its timer runs. In the last view there is nothing to change to.
    pub(super) fn waits(&self, cx: &Cx) -> bool {
        self.executed.len() < cx.params.numbers && self.goal() + 1 < cx.params.views
    }
}

impl Pbft {
    /// Section 4: the primary of a view is chosen by its number, round robin.
    pub(super) fn primary_of(&self, view: View) -> Id {
        Id::from(view % self.params.replicas)
    }

    /// The primary of a view, if it lies.
    pub(super) fn lying_primary(&self, view: View) -> Option<Id> {
        self.active_liars.get(&self.primary_of(view)).copied()
    }

    /// How many backups of a view lie.
    pub(super) fn lying_backups(&self, view: View) -> usize {
        self.active_liars.len() - usize::from(self.lying_primary(view).is_some())
    }
}
