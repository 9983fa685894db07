//! The rules of algorithm 1. Where a rule counts votes, `lie` is a vote that all liars send in this step.

use quorate::Out;

use super::Deviation;
use super::message::{Block, Msg, Polka, Round};
use super::validator::{Commands, Step, Validator, ValidatorState};

impl Validator {
    /// The proposer of a round proposes its valid block, or a new one if it has none.
    pub(super) fn start_round(&self, me: &mut ValidatorState, round: Round, out: &mut Out<Commands>) {
        (me.round, me.step, me.is_round_over) = (round, Step::Propose, false);
        if self.params.proposer(round) != self.id {
            return;
        }
        let (block, valid_round) = match me.valid {
            Some(valid) if !self.breaks(Deviation::IgnoreValidBlock) => (valid.block, Some(valid.round)),
            _ => (if round.is_multiple_of(2) { Block::A } else { Block::B }, None),
        };
        self.broadcast(me, Msg::Proposal { round, block, valid_round }, out);
        self.on_proposal(me, round, block, valid_round, out);
    }

    /// Prevotes for a valid proposal, unless it has locked another block after the proposal's polka.
    pub(super) fn on_proposal(
        &self,
        me: &mut ValidatorState,
        round: Round,
        block: Block,
        valid_round: Option<Round>,
        out: &mut Out<Commands>,
    ) {
        if round != me.round || me.step != Step::Propose {
            return;
        }
        let overrides = |lock: Polka| {
            let is_recent = |round| round >= lock.round || self.breaks(Deviation::UnlockOnOlder);
            valid_round.is_some_and(is_recent) && !self.breaks(Deviation::NeverUnlock)
        };
        let is_free =
            me.locked.is_none_or(|lock| lock.block == block || overrides(lock)) || self.breaks(Deviation::IgnoreLock);
        self.prevote(me, (self.is_valid(block) && is_free).then_some(block), out);
    }

    /// Whether the polka that a lying proposer claims exists, with the prevotes of the liars.
    pub(super) fn is_proven(&self, me: &ValidatorState, polka: Polka) -> bool {
        let prevote = Msg::Prevote(polka.round, Some(polka.block));
        self.count(me, Some(prevote), &|vote| vote == prevote) >= self.params.quorum()
            || self.breaks(Deviation::TrustValidRound)
    }

    pub(super) fn prevote(&self, me: &mut ValidatorState, block: Option<Block>, out: &mut Out<Commands>) {
        me.step = Step::Prevote;
        self.broadcast(me, Msg::Prevote(me.round, block), out);
    }

    /// Precommits nil, or locks a block and precommits it.
    pub(super) fn precommit(&self, me: &mut ValidatorState, block: Option<Block>, out: &mut Out<Commands>) {
        me.locked = block.map(|block| Polka { round: me.round, block }).or(me.locked);
        me.step = Step::Precommit;
        self.broadcast(me, Msg::Precommit(me.round, block), out);
    }

    /// Applies the rules that wait for a number of messages.
    pub(super) fn count_votes(&self, me: &mut ValidatorState, lie: Option<Msg>, out: &mut Out<Commands>) {
        if me.step == Step::Done {
            return;
        }
        self.skip_rounds(me, lie, out);
        if me.step != Step::Propose {
            self.count_prevotes(me, lie, out);
        }
        self.count_precommits(me, lie, out);
    }

    /// Joins a later round in which f + 1 validators have sent messages, since one of them is correct.
    fn skip_rounds(&self, me: &mut ValidatorState, lie: Option<Msg>, out: &mut Out<Commands>) {
        let tolerated = self.params.validators - self.params.quorum();
        let needed = if self.breaks(Deviation::SkipOnOne) { 1 } else { tolerated + 1 };
        let senders = |round: Round| {
            let liars = if lie.and_then(Msg::round) == Some(round) { self.params.liars } else { 0 };
            me.ahead.iter().filter(|(other, _)| *other == round).count() + liars
        };
        if let Some(round) = (me.round + 1..self.params.rounds).find(|round| senders(*round) >= needed) {
            self.start_round(me, round, out);
        }
    }

    /// A polka makes its block the valid block. A validator that has not precommitted also locks and precommits it. A
    /// quorum for nil makes it precommit nil, and any other quorum starts the prevote timer.
    fn count_prevotes(&self, me: &mut ValidatorState, lie: Option<Msg>, out: &mut Out<Commands>) {
        let round = me.round;
        let quorum = self.params.quorum();
        let prevotes = |block| self.count(me, lie, &|vote| vote == Msg::Prevote(round, block));
        let needed = quorum - usize::from(self.breaks(Deviation::PrevoteQuorumSmall));
        let winner = Block::ALL.into_iter().find(|block| self.is_valid(*block) && prevotes(Some(*block)) >= needed);
        let total = self.count(me, lie, &|vote| matches!(vote, Msg::Prevote(of, _) if of == round));
        if let Some(block) = winner {
            if me.awaits_prevotes() {
                self.precommit(me, Some(block), out);
            }
            if self.proposes_later(me) && me.valid.is_none_or(|valid| valid.round < round) {
                me.valid = Some(Polka { round, block });
            }
        } else if me.awaits_prevotes() && prevotes(None) >= quorum {
            self.precommit(me, None, out);
        } else if me.awaits_prevotes() && total >= quorum && self.votes_start_timers(me) {
            me.step = Step::PrevoteWait;
        }
    }

    /// A quorum of precommits for a block decides it, also in a past round. Any other quorum in the current round
    /// starts the precommit timer.
    fn count_precommits(&self, me: &mut ValidatorState, lie: Option<Msg>, out: &mut Out<Commands>) {
        let quorum = self.params.quorum();
        let total = self.count(me, lie, &|vote| matches!(vote, Msg::Precommit(of, _) if of == me.round));
        me.is_round_over |= total >= quorum && self.votes_start_timers(me);

        let needed = quorum - usize::from(self.breaks(Deviation::PrecommitQuorumSmall));
        let precommits = |round, block| {
            let is_due = round == me.round && me.awaits_prevotes() && me.sent.contains(&Msg::Prevote(round, block));
            let unsent = usize::from(is_due && self.breaks(Deviation::CountOwnPrecommitEarly));
            self.count(me, lie, &|vote| vote == Msg::Precommit(round, block)) + unsent
        };
        let has_quorum = |block| (0..=me.round).any(|round| precommits(round, Some(block)) >= needed);
        if let Some(block) = Block::ALL.into_iter().find(|block| self.is_valid(*block) && has_quorum(*block)) {
            self.decide(me, block, out);
        }
    }

    /// Decides, stops the timers and relays the precommits.
    pub(super) fn decide(&self, me: &mut ValidatorState, block: Block, out: &mut Out<Commands>) {
        if me.decided.is_some() {
            return;
        }
        (me.decided, me.step) = (Some(block), Step::Done);
        me.is_round_over = self.breaks(Deviation::TimerAfterDecision);
        if !self.breaks(Deviation::KeepDecision) {
            self.broadcast(me, Msg::Commit(block), out);
        }
    }

    fn is_valid(&self, block: Block) -> bool {
        block != Block::Invalid || self.breaks(Deviation::NoValidation)
    }

    /// The number of matching votes, including its own and the lie.
    fn count(&self, me: &ValidatorState, lie: Option<Msg>, is_match: &dyn Fn(Msg) -> bool) -> usize {
        let correct = me.votes.iter().map(|(vote, _)| vote).chain(&me.sent).filter(|vote| is_match(**vote));
        correct.count() + if lie.is_some_and(is_match) { self.params.liars } else { 0 }
    }
}
