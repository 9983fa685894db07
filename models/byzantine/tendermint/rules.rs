//! The rules of algorithm 1. Where a rule counts votes, `lie` is a vote that all liars send in this step.

use super::{Block, Cx, Deviation, Msg, Polka, Round, Step, Tendermint, Validator};

impl Validator {
    /// The proposer of a round proposes its valid block, or a new one if it has none.
    pub(super) fn start_round(&mut self, round: Round, cx: &mut Cx) {
        (self.round, self.step, self.is_round_over) = (round, Step::Propose, false);
        if cx.params.proposer(round) != cx.id() {
            return;
        }
        let (block, valid_round) = match self.valid {
            Some(valid) if !cx.has(Deviation::IgnoreValidBlock) => (valid.block, Some(valid.round)),
            _ => (if round.is_multiple_of(2) { Block::A } else { Block::B }, None),
        };
        self.broadcast(Msg::Proposal { round, block, valid_round }, cx);
        self.on_proposal(round, block, valid_round, cx);
    }

    /// Prevotes for a valid proposal, unless it has locked another block after the proposal's polka.
    pub(super) fn on_proposal(&mut self, round: Round, block: Block, valid_round: Option<Round>, cx: &mut Cx) {
        if round != self.round || self.step != Step::Propose {
            return;
        }
        let overrides = |lock: Polka| {
            let is_recent = |round| round >= lock.round || cx.has(Deviation::UnlockOnOlder);
            valid_round.is_some_and(is_recent) && !cx.has(Deviation::NeverUnlock)
        };
        let is_free =
            self.locked.is_none_or(|lock| lock.block == block || overrides(lock)) || cx.has(Deviation::IgnoreLock);
        self.prevote((cx.is_valid(block) && is_free).then_some(block), cx);
    }

    /// Whether the polka that a lying proposer claims exists, with the prevotes of the liars.
    pub(super) fn is_proven(&self, polka: Polka, cx: &Cx) -> bool {
        let prevote = Msg::Prevote(polka.round, Some(polka.block));
        self.count(Some(prevote), &|vote| vote == prevote, cx) >= cx.params.quorum()
            || cx.has(Deviation::TrustValidRound)
    }

    pub(super) fn prevote(&mut self, block: Option<Block>, cx: &mut Cx) {
        self.step = Step::Prevote;
        self.broadcast(Msg::Prevote(self.round, block), cx);
    }

    /// Precommits nil, or locks a block and precommits it.
    pub(super) fn precommit(&mut self, block: Option<Block>, cx: &mut Cx) {
        self.locked = block.map(|block| Polka { round: self.round, block }).or(self.locked);
        self.step = Step::Precommit;
        self.broadcast(Msg::Precommit(self.round, block), cx);
    }

    /// Applies the rules that wait for a number of messages.
    pub(super) fn count_votes(&mut self, lie: Option<Msg>, cx: &mut Cx) {
        if self.step == Step::Done {
            return;
        }
        self.skip_rounds(lie, cx);
        if self.step != Step::Propose {
            self.count_prevotes(lie, cx);
        }
        self.count_precommits(lie, cx);
    }

    /// Joins a later round in which f + 1 validators have sent messages, since one of them is correct.
    fn skip_rounds(&mut self, lie: Option<Msg>, cx: &mut Cx) {
        let tolerated = cx.params.validators - cx.params.quorum();
        let needed = if cx.has(Deviation::SkipOnOne) { 1 } else { tolerated + 1 };
        let senders = |round: Round| {
            let liars = if lie.and_then(Msg::round) == Some(round) { cx.params.liars } else { 0 };
            self.ahead.iter().filter(|(other, _)| *other == round).count() + liars
        };
        if let Some(round) = (self.round + 1..cx.params.rounds).find(|round| senders(*round) >= needed) {
            self.start_round(round, cx);
        }
    }

    /// A polka makes its block the valid block. A validator that has not precommitted also locks and precommits it. A
    /// quorum for nil makes it precommit nil, and any other quorum starts the prevote timer.
    fn count_prevotes(&mut self, lie: Option<Msg>, cx: &mut Cx) {
        let round = self.round;
        let quorum = cx.params.quorum();
        let prevotes = |block| self.count(lie, &|vote| vote == Msg::Prevote(round, block), cx);
        let needed = quorum - usize::from(cx.has(Deviation::PrevoteQuorumSmall));
        let winner = Block::ALL.into_iter().find(|block| cx.is_valid(*block) && prevotes(Some(*block)) >= needed);
        let total = self.count(lie, &|vote| matches!(vote, Msg::Prevote(of, _) if of == round), cx);
        if let Some(block) = winner {
            if self.awaits_prevotes() {
                self.precommit(Some(block), cx);
            }
            if self.proposes_later(cx) && self.valid.is_none_or(|valid| valid.round < round) {
                self.valid = Some(Polka { round, block });
            }
        } else if self.awaits_prevotes() && prevotes(None) >= quorum {
            self.precommit(None, cx);
        } else if self.awaits_prevotes() && total >= quorum && self.votes_start_timers(cx) {
            self.step = Step::PrevoteWait;
        }
    }

    /// A quorum of precommits for a block decides it, also in a past round. Any other quorum in the current round
    /// starts the precommit timer.
    fn count_precommits(&mut self, lie: Option<Msg>, cx: &mut Cx) {
        let quorum = cx.params.quorum();
        let total = self.count(lie, &|vote| matches!(vote, Msg::Precommit(of, _) if of == self.round), cx);
        self.is_round_over |= total >= quorum && self.votes_start_timers(cx);

        let needed = quorum - usize::from(cx.has(Deviation::PrecommitQuorumSmall));
        let precommits = |round, block| {
            let is_due =
                round == self.round && self.awaits_prevotes() && self.sent.contains(&Msg::Prevote(round, block));
            let unsent = usize::from(is_due && cx.has(Deviation::CountOwnPrecommitEarly));
            self.count(lie, &|vote| vote == Msg::Precommit(round, block), cx) + unsent
        };
        let has_quorum = |block| (0..=self.round).any(|round| precommits(round, Some(block)) >= needed);
        if let Some(block) = Block::ALL.into_iter().find(|block| cx.is_valid(*block) && has_quorum(*block)) {
            self.decide(block, cx);
        }
    }

    /// Decides, stops the timers and relays the precommits.
    pub(super) fn decide(&mut self, block: Block, cx: &mut Cx) {
        if self.decided.is_some() {
            return;
        }
        (self.decided, self.step) = (Some(block), Step::Done);
        self.is_round_over = cx.has(Deviation::TimerAfterDecision);
        if !cx.has(Deviation::KeepDecision) {
            self.broadcast(Msg::Commit(block), cx);
        }
    }

    /// The number of matching votes, including its own and the lie.
    fn count(&self, lie: Option<Msg>, is_match: &dyn Fn(Msg) -> bool, cx: &Cx) -> usize {
        let correct = self.votes.iter().map(|(vote, _)| vote).chain(&self.sent).filter(|vote| is_match(**vote));
        correct.count() + if lie.is_some_and(is_match) { cx.params.liars } else { 0 }
    }
}

impl Tendermint {
    fn is_valid(&self, block: Block) -> bool {
        block != Block::Invalid || self.has(Deviation::NoValidation)
    }
}
