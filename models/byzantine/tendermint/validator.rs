//! A correct validator: its state, the messages that it keeps, and its timers.

use quorate::model::{Deviations, Role, WriteAhead};
use quorate::{Id, Out};
use serde::Serialize;
use stateright::actor::model_timeout;

use super::message::{Block, Msg, Polka, Round, Timer};
use super::start::Action;
use super::{Deviation, Params};

/// The commands that a role can issue. A validator saves its whole state, and receives lies as random choices.
pub type Commands = quorate::model::Commands<Msg, Timer, Msg, ValidatorState>;

/// A correct validator and its configuration.
#[derive(Clone, Debug)]
pub struct Validator {
    pub(super) id: Id,
    /// The other correct validators. Liars need no messages.
    pub(super) peers: Vec<Id>,
    pub(super) params: Params,
    pub(super) deviations: Deviations<Deviation>,
}

/// A validator's progress within a round.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub enum Step {
    /// It waits for the proposal.
    #[default]
    Propose,
    /// It has prevoted.
    Prevote,
    /// It has prevoted, and has a quorum of prevotes that do not agree.
    PrevoteWait,
    /// It has precommitted.
    Precommit,
    /// It has decided, and has left this height.
    Done,
}

/// A validator's state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
#[non_exhaustive]
pub struct ValidatorState {
    /// The current round.
    pub round: Round,
    /// Its progress in that round.
    pub step: Step,
    /// Whether it has seen a quorum of precommits of this round, which starts the precommit timer.
    pub is_round_over: bool,
    /// The polka for the last block that it precommitted.
    pub locked: Option<Polka>,
    /// The latest polka that it saw before its last turn to propose.
    pub valid: Option<Polka>,
    /// Its decision.
    pub decided: Option<Block>,
    /// Its own messages, sorted.
    pub sent: Vec<Msg>,
    /// The votes of other correct validators that a rule can still use, sorted.
    pub votes: Vec<(Msg, Id)>,
    /// The validators from which it has a message of a later round, sorted.
    pub ahead: Vec<(Round, Id)>,
}

impl ValidatorState {
    /// Whether it has prevoted and not yet precommitted.
    pub(super) fn awaits_prevotes(&self) -> bool {
        matches!(self.step, Step::Prevote | Step::PrevoteWait)
    }

    /// Whether no rule will ever use this message. An old prevote still matters if a liar may propose its block.
    pub(super) fn is_past(&self, msg: Msg, params: &Params) -> bool {
        match msg {
            _ if self.step == Step::Done && !self.is_round_over => true,
            Msg::Proposal { round, .. } => round < self.round || round == self.round && self.step != Step::Propose,
            Msg::Prevote(round, _) => {
                round < self.round && !(self.round..params.rounds).any(|later| params.has_lying_proposer(later))
            }
            Msg::Precommit(round, None) | Msg::RoundOver(round) => round < self.round,
            Msg::Precommit(_, Some(_)) | Msg::Commit(_) => false,
        }
    }
}

/// Inserts into a sorted list without duplicates.
fn insert<T: Ord>(list: &mut Vec<T>, item: T) {
    if let Err(ix) = list.binary_search(&item) {
        list.insert(ix, item);
    }
}

impl Validator {
    pub(super) fn breaks(&self, deviation: Deviation) -> bool {
        self.deviations.has(deviation)
    }

    pub(super) fn broadcast(&self, me: &mut ValidatorState, msg: Msg, out: &mut Out<Commands>) {
        let is_for_termination =
            matches!(msg, Msg::Prevote(_, None) | Msg::Precommit(_, None) | Msg::RoundOver(_) | Msg::Commit(_));
        if !(is_for_termination && self.params.safety_only) {
            insert(&mut me.sent, msg);
            out.broadcast(&self.peers, &msg);
        }
    }

    /// Whether a quorum of votes would start a timer in this round.
    pub(super) fn votes_start_timers(&self, me: &ValidatorState) -> bool {
        me.round < self.params.last_round() && !self.params.safety_only
    }

    /// Whether it proposes in a later round. Otherwise it has no use for a valid block.
    pub(super) fn proposes_later(&self, me: &ValidatorState) -> bool {
        (me.round + 1..self.params.rounds).any(|round| self.params.proposer(round) == self.id)
    }

    fn awaits_lying_proposer(&self, me: &ValidatorState) -> bool {
        me.step == Step::Propose && self.params.has_lying_proposer(me.round)
    }

    /// Whether a rule can use this vote now.
    fn can_use(&self, me: &ValidatorState, vote: Msg) -> bool {
        let lacks_polka = me.valid.is_none_or(|valid| valid.round < me.round) && self.proposes_later(me);
        match vote {
            _ if me.step == Step::Done => false,
            Msg::Prevote(round, block) if round < me.round => block.is_some() && self.awaits_lying_proposer(me),
            Msg::Prevote(_, block) => {
                me.awaits_prevotes() || me.step == Step::Precommit && block.is_some() && lacks_polka
            }
            Msg::Precommit(_, Some(_)) => me.decided.is_none(),
            Msg::Precommit(round, None) => round == me.round && !me.is_round_over && self.votes_start_timers(me),
            Msg::Proposal { .. } | Msg::RoundOver(_) | Msg::Commit(_) => false,
        }
    }

    /// The messages of liars that could trigger a rule.
    fn lies(&self, me: &ValidatorState) -> Vec<Msg> {
        let mut lies = Vec::new();
        if self.params.active_liars() == 0 || me.step == Step::Done {
            return lies;
        }
        let round = me.round;
        for block in Block::ALL {
            if self.awaits_lying_proposer(me) {
                let valid_rounds = (0..round).map(Some).chain([None]);
                lies.extend(valid_rounds.map(|valid_round| Msg::Proposal { round, block, valid_round }));
            }
            lies.push(Msg::Prevote(round, Some(block)));
            lies.extend((0..=round).map(|round| Msg::Precommit(round, Some(block))));
        }
        if !self.params.safety_only {
            lies.extend((round..self.params.rounds).map(|round| Msg::Prevote(round, None)));
            lies.push(Msg::Precommit(round, None));
        }
        lies
    }

    /// Begins round 0, and replays the actions that precede the start.
    fn start(&self, me: &mut ValidatorState, out: &mut Out<Commands>) {
        self.start_round(me, 0, out);
        for action in self.params.start.actions(self.id) {
            match *action {
                Action::Prevote(block) => self.prevote(me, block, out),
                Action::Precommit(block) => self.precommit(me, block, out),
                Action::NextRound => self.start_round(me, me.round + 1, out),
            }
            me.valid = me.locked;
        }
    }

    /// With `safety_only`, drops the votes after any progress, and after the last peer's vote has failed to complete
    /// a quorum. The votes of a quorum can arrive again, in the order of their senders.
    fn compact(&self, before: &ValidatorState, me: &mut ValidatorState) {
        let has_moved = (me.round, me.step, me.valid) != (before.round, before.step, before.valid);
        let has_failed = me.votes.last().is_some_and(|(vote, src)| {
            let awaits_proposal = matches!(vote, Msg::Prevote(..)) && me.step == Step::Propose;
            Some(src) == self.peers.last() && !awaits_proposal
        });
        if has_moved || has_failed {
            me.votes.clear();
        }
        // The properties read its precommits.
        let is_needed = |msg: &Msg| matches!(msg, Msg::Precommit(..)) || !me.is_past(*msg, &self.params);
        me.sent = me.sent.iter().copied().filter(is_needed).collect();
    }

    /// Ends every step: applies the rules, drops used votes, saves the state and sets the timers. Those that are
    /// `running` start again only in a new round, or useless messages could put them off forever.
    fn finish(
        &self,
        before: &ValidatorState,
        me: &mut ValidatorState,
        lie: Option<Msg>,
        running: &[Timer],
        out: &mut Out<Commands>,
    ) {
        self.count_votes(me, lie, out);
        me.votes = me.votes.iter().copied().filter(|(vote, _)| self.can_use(me, *vote)).collect();
        me.ahead.retain(|(round, _)| *round > me.round && me.step != Step::Done);
        if self.params.safety_only {
            self.compact(before, me);
        }
        if me != before {
            let locked = me.locked.filter(|_| !self.breaks(Deviation::ForgetLock));
            out.save_before_sending(ValidatorState { locked, ..me.clone() });
        }

        let wanted = self.timers(me);
        for timer in [Timer::Propose, Timer::Prevote, Timer::Precommit, Timer::Gossip] {
            if !wanted.contains(&timer) {
                out.cancel_timer(timer);
            } else if !running.contains(&timer) || me.round != before.round {
                out.set_timer(timer, model_timeout());
            }
        }
        out.choose_random("lie", self.lies(me));
    }

    /// The timers that run in a state.
    fn timers(&self, me: &ValidatorState) -> Vec<Timer> {
        let is_eager = self.params.safety_only && me.step != Step::Done;
        let timers = [
            (Timer::Propose, me.step == Step::Propose),
            (Timer::Prevote, me.step == Step::PrevoteWait || is_eager && me.step == Step::Prevote),
            (Timer::Precommit, me.is_round_over || is_eager),
        ];
        let of_round = timers.into_iter().filter(|(_, is_set)| *is_set && me.round < self.params.last_round());
        of_round.map(|(timer, _)| timer).chain((!self.params.safety_only).then_some(Timer::Gossip)).collect()
    }
}

impl Role for Validator {
    type Commands = Commands;
    type State = ValidatorState;

    fn on_start(&self, _: Id, saved: Option<&ValidatorState>, out: &mut Out<Commands>) -> ValidatorState {
        let before = saved.cloned().unwrap_or_default();
        let mut me = before.clone();
        if saved.is_none() {
            out.save(me.clone());
            self.start(&mut me, out);
        }
        self.finish(&before, &mut me, None, &[], out);
        me
    }

    fn on_msg(&self, _: Id, me: &mut ValidatorState, src: Id, msg: Msg, out: &mut Out<Commands>) {
        let before = me.clone();
        let mut lie = None;
        match (msg, msg.round()) {
            _ if me.step == Step::Done || me.is_past(msg, &self.params) => return,
            (_, Some(round)) if round > me.round && self.params.safety_only => return,
            (_, Some(round)) if round > me.round => insert(&mut me.ahead, (round, src)),
            (Msg::Proposal { round, block, valid_round }, _) => self.on_proposal(me, round, block, valid_round, out),
            (Msg::Prevote(..) | Msg::Precommit(..), _) => {
                if self.params.safety_only && self.can_use(me, msg) {
                    me.votes.retain(|(vote, _)| *vote == msg);
                    lie = (!self.params.silent).then_some(msg);
                }
                insert(&mut me.votes, (msg, src));
            }
            (Msg::RoundOver(round), _) => me.is_round_over |= round == me.round,
            (Msg::Commit(block), _) => self.decide(me, block, out),
        }
        self.finish(&before, me, lie, &self.timers(&before), out);
    }

    fn on_timeout(&self, _: Id, me: &mut ValidatorState, timer: &Timer, out: &mut Out<Commands>) {
        let before = me.clone();
        match timer {
            Timer::Propose => self.prevote(me, None, out),
            Timer::Prevote => self.precommit(me, None, out),
            Timer::Precommit => {
                self.broadcast(me, Msg::RoundOver(me.round), out);
                self.start_round(me, me.round + 1, out);
            }
            Timer::Gossip => me.sent.iter().for_each(|msg| out.broadcast(&self.peers, msg)),
        }
        let mut running = self.timers(&before);
        running.retain(|other| other != timer);
        self.finish(&before, me, None, &running, out);
    }

    fn on_random(&self, _: Id, me: &mut ValidatorState, lie: &Msg, out: &mut Out<Commands>) {
        let before = me.clone();
        if let Msg::Proposal { round, block, valid_round } = *lie
            && valid_round.is_none_or(|round| self.is_proven(me, Polka { round, block }))
        {
            self.on_proposal(me, round, block, valid_round, out);
        }
        self.finish(&before, me, Some(*lie), &self.timers(&before), out);
    }
}
