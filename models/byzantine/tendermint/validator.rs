//! A correct validator: its state, the messages that it keeps, and its timers.

use quorate::Id;
use serde::Serialize;

use super::start::Action;
use super::{Block, Cx, Deviation, Msg, Params, Polka, Role, Round, Timer};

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
pub struct Validator {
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

impl Validator {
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

impl Role for Validator {
    fn on_start(&mut self, cx: &mut Cx) {
        if let Some(saved) = cx.saved() {
            self.clone_from(saved);
        }
        let before = self.clone();
        if cx.saved().is_none() {
            cx.save(self.clone());
            self.start(cx);
        }
        self.finish(&before, None, &[], cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let before = self.clone();
        let mut lie = None;
        match (msg, msg.round()) {
            _ if self.step == Step::Done || self.is_past(msg, &cx.params) => return,
            (_, Some(round)) if round > self.round && cx.params.safety_only => return,
            (_, Some(round)) if round > self.round => insert(&mut self.ahead, (round, cx.sender())),
            (Msg::Proposal { round, block, valid_round }, _) => self.on_proposal(round, block, valid_round, cx),
            (Msg::Prevote(..) | Msg::Precommit(..), _) => {
                if cx.params.safety_only && self.can_use(msg, cx) {
                    self.votes.retain(|(vote, _)| *vote == msg);
                    lie = (!cx.params.silent).then_some(msg);
                }
                insert(&mut self.votes, (msg, cx.sender()));
            }
            (Msg::RoundOver(round), _) => self.is_round_over |= round == self.round,
            (Msg::Commit(block), _) => self.decide(block, cx),
        }
        self.finish(&before, lie, &before.timers(cx), cx);
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        let before = self.clone();
        match timer {
            Timer::Propose => self.prevote(None, cx),
            Timer::Prevote => self.precommit(None, cx),
            Timer::Precommit => {
                self.broadcast(Msg::RoundOver(self.round), cx);
                self.start_round(self.round + 1, cx);
            }
            Timer::Gossip => self.sent.iter().for_each(|msg| cx.broadcast(cx.correct_peers(cx.id()), *msg)),
        }
        let mut running = before.timers(cx);
        running.retain(|other| *other != timer);
        self.finish(&before, None, &running, cx);
    }

    fn on_choice(&mut self, lie: Msg, cx: &mut Cx) {
        let before = self.clone();
        if let Msg::Proposal { round, block, valid_round } = lie
            && valid_round.is_none_or(|round| self.is_proven(Polka { round, block }, cx))
        {
            self.on_proposal(round, block, valid_round, cx);
        }
        self.finish(&before, Some(lie), &before.timers(cx), cx);
    }
}

impl Validator {
    pub(super) fn broadcast(&mut self, msg: Msg, cx: &mut Cx) {
        let is_for_termination =
            matches!(msg, Msg::Prevote(_, None) | Msg::Precommit(_, None) | Msg::RoundOver(_) | Msg::Commit(_));
        if !(is_for_termination && cx.params.safety_only) {
            insert(&mut self.sent, msg);
            cx.broadcast(cx.correct_peers(cx.id()), msg);
        }
    }

    /// Whether a quorum of votes would start a timer in this round.
    pub(super) fn votes_start_timers(&self, cx: &Cx) -> bool {
        self.round < cx.params.last_round() && !cx.params.safety_only
    }

    /// Whether it proposes in a later round. Otherwise it has no use for a valid block.
    pub(super) fn proposes_later(&self, cx: &Cx) -> bool {
        (self.round + 1..cx.params.rounds).any(|round| cx.params.proposer(round) == cx.id())
    }

    fn awaits_lying_proposer(&self, cx: &Cx) -> bool {
        self.step == Step::Propose && cx.params.has_lying_proposer(self.round)
    }

    /// Whether a rule can use this vote now.
    fn can_use(&self, vote: Msg, cx: &Cx) -> bool {
        let lacks_polka = self.valid.is_none_or(|valid| valid.round < self.round) && self.proposes_later(cx);
        match vote {
            _ if self.step == Step::Done => false,
            Msg::Prevote(round, block) if round < self.round => block.is_some() && self.awaits_lying_proposer(cx),
            Msg::Prevote(_, block) => {
                self.awaits_prevotes() || self.step == Step::Precommit && block.is_some() && lacks_polka
            }
            Msg::Precommit(_, Some(_)) => self.decided.is_none(),
            Msg::Precommit(round, None) => round == self.round && !self.is_round_over && self.votes_start_timers(cx),
            Msg::Proposal { .. } | Msg::RoundOver(_) | Msg::Commit(_) => false,
        }
    }

    /// The messages of liars that could trigger a rule.
    fn lies(&self, cx: &Cx) -> Vec<Msg> {
        let mut lies = Vec::new();
        if cx.params.active_liars() == 0 || self.step == Step::Done {
            return lies;
        }
        let round = self.round;
        for block in Block::ALL {
            if self.awaits_lying_proposer(cx) {
                let valid_rounds = (0..round).map(Some).chain([None]);
                lies.extend(valid_rounds.map(|valid_round| Msg::Proposal { round, block, valid_round }));
            }
            lies.push(Msg::Prevote(round, Some(block)));
            lies.extend((0..=round).map(|round| Msg::Precommit(round, Some(block))));
        }
        if !cx.params.safety_only {
            lies.extend((round..cx.params.rounds).map(|round| Msg::Prevote(round, None)));
            lies.push(Msg::Precommit(round, None));
        }
        lies
    }

    /// Begins round 0, and replays the actions that precede the start.
    fn start(&mut self, cx: &mut Cx) {
        self.start_round(0, cx);
        for action in cx.params.start.actions(cx.id()) {
            match *action {
                Action::Prevote(block) => self.prevote(block, cx),
                Action::Precommit(block) => self.precommit(block, cx),
                Action::NextRound => self.start_round(self.round + 1, cx),
            }
            self.valid = self.locked;
        }
    }

    /// With `safety_only`, drops the votes after any progress, and after the last peer's vote has failed to complete
    /// a quorum. The votes of a quorum can arrive again, in the order of their senders.
    fn compact(&mut self, before: &Self, cx: &Cx) {
        let has_moved = (self.round, self.step, self.valid) != (before.round, before.step, before.valid);
        let has_failed = self.votes.last().is_some_and(|(vote, src)| {
            let awaits_proposal = matches!(vote, Msg::Prevote(..)) && self.step == Step::Propose;
            Some(src) == cx.correct_peers(cx.id()).last() && !awaits_proposal
        });
        if has_moved || has_failed {
            self.votes.clear();
        }
        // The properties read its precommits.
        let is_needed = |msg: &Msg| matches!(msg, Msg::Precommit(..)) || !self.is_past(*msg, &cx.params);
        self.sent = self.sent.iter().copied().filter(is_needed).collect();
    }

    /// Ends every step: applies the rules, drops used votes, saves the state and sets the timers. Those that are
    /// `running` start again only in a new round, or useless messages could put them off forever.
    fn finish(&mut self, before: &Self, lie: Option<Msg>, running: &[Timer], cx: &mut Cx) {
        self.count_votes(lie, cx);
        self.votes = self.votes.iter().copied().filter(|(vote, _)| self.can_use(*vote, cx)).collect();
        self.ahead.retain(|(round, _)| *round > self.round && self.step != Step::Done);
        if cx.params.safety_only {
            self.compact(before, cx);
        }
        if self != before {
            let locked = self.locked.filter(|_| !cx.has(Deviation::ForgetLock));
            cx.save_before_sending(Self { locked, ..self.clone() });
        }

        let wanted = self.timers(cx);
        for timer in [Timer::Propose, Timer::Prevote, Timer::Precommit, Timer::Gossip] {
            if !wanted.contains(&timer) {
                cx.cancel_timer(timer);
            } else if !running.contains(&timer) || self.round != before.round {
                cx.set_timer(timer);
            }
        }
        cx.choose_for("lie", self.lies(cx));
    }

    /// The timers that run in a state.
    fn timers(&self, cx: &Cx) -> Vec<Timer> {
        let is_eager = cx.params.safety_only && self.step != Step::Done;
        let timers = [
            (Timer::Propose, self.step == Step::Propose),
            (Timer::Prevote, self.step == Step::PrevoteWait || is_eager && self.step == Step::Prevote),
            (Timer::Precommit, self.is_round_over || is_eager),
        ];
        let of_round = timers.into_iter().filter(|(_, is_set)| *is_set && self.round < cx.params.last_round());
        of_round.map(|(timer, _)| timer).chain((!cx.params.safety_only).then_some(Timer::Gossip)).collect()
    }
}
