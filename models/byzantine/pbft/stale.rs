//! Messages that can never change the state of their receiver.

use quorate::Id;
use quorate::model::Node;
use quorate::stateright::actor::Envelope;

use super::{Certificate, Client, Deviation, Member, Msg, Participant, Pbft, Phase, Replica, State, View};

impl Pbft {
    /// Whether a message is stale. Liars ignore all messages, since their lies are choices of the receivers.
    pub(super) fn is_over(&self, node: &Node<'_, Member>, message: &Envelope<Msg>) -> bool {
        match (node.state, node.storage) {
            _ if self.liars.contains(&node.id) => true,
            (Some(State::Participant(Participant::Correct(me))), _) | (None, Some(me)) => {
                self.is_over_for_replica(me, node, message)
            }
            (Some(State::Client(me)), _) => is_over_for_client(me, message),
            (Some(State::Participant(Participant::Liar)) | None, _) => false,
        }
    }

    /// A replica never goes back to a view below the one that it asks for. It needs the prepares of such a view only as
    /// evidence against liars.
    fn is_over_for_replica(&self, me: &Replica, node: &Node<'_, Member>, message: &Envelope<Msg>) -> bool {
        let returns = self.has(Deviation::ReturnToOldView);
        let is_left = |view: View| view < me.goal() && !(returns && view > me.view);
        let is_done = |told: &Certificate, phase: Phase| {
            let slot = me.slots.get(&told.seq);
            let is_past = slot.is_some_and(|slot| slot.request != told.request || slot.phase > phase);
            told.seq <= me.stable || is_left(told.view) || told.view == me.view && is_past
        };
        let src = message.src;
        match &message.msg {
            Msg::PrePrepare(told) => {
                is_done(told, Phase::PrePrepared) || told.view == me.view && me.slots.contains_key(&told.seq)
            }
            Msg::Prepare(told) => {
                let needs_evidence = self.params.liars > 0 && !self.params.silent;
                !needs_evidence && (is_done(told, Phase::PrePrepared) || me.prepares.contains(&(*told, src)))
            }
            Msg::Commit(told) => is_done(told, Phase::Prepared) || me.commits.contains(&(*told, src)),
            Msg::Checkpoint(state) => state.len() <= me.stable || me.checkpoints.contains(&(state.clone(), src)),
            Msg::Stable(state) => state.len() <= me.stable,
            Msg::ViewChange { view, proof } => {
                let is_for_others = me.changing == Some(*view) && !self.judges(node.id, *view);
                let is_known = me.view_changes.get(&(*view, src)) == Some(proof);
                is_left(*view) || *view == me.view || (is_for_others || is_known) && !returns
            }
            Msg::NewView { view, .. } => is_left(*view) || *view == me.view,
            Msg::Reply(_) => true,
        }
    }

    /// Whether a replica looks at the view changes of others for a view: as its primary, or because the primary lies.
    pub(super) fn judges(&self, replica: Id, view: View) -> bool {
        self.primary_of(view) == replica || self.lying_primary(view).is_some()
    }
}

fn is_over_for_client(me: &Client, message: &Envelope<Msg>) -> bool {
    let is_known = |place: usize| me.accepted.is_some() || me.answers.contains(&(place, message.src));
    matches!(message.msg, Msg::Reply(place) if is_known(place))
}
