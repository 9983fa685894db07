//! Execution of chosen commands, in slot order.

use super::{Ballot, Command, Cx, Deviation, Msg, MultiPaxos, Replica, Request, Slot, Status, Votes};

impl Replica {
    /// The leader executes the longest prefix of slots that a quorum has accepted in its ballot, replies to the clients
    /// and notifies the followers. Commands that it executed as a follower are accepted again in this ballot.
    pub(super) fn advance(&mut self, cx: &mut Cx) {
        let (Status::Leading { voters, .. }, Some(ballot)) = (&self.role, self.ballot()) else { return };
        let quorum = cx.quorum;
        let is_chosen = |slot: &Slot| voters.get(slot).is_some_and(|voters| voters.len() >= quorum);
        let Some(chosen) = (1..).take_while(is_chosen).last() else { return };
        let known = self.executed.len();
        let asked = self.asked().clone();
        self.execute(chosen, &asked, |_| true);
        let new: Vec<Command> = self.executed.iter().skip(known).copied().collect();
        for (slot, command) in (known + 1..).zip(new) {
            if let Command::Request(request) = command {
                self.reply(request, slot, cx);
            }
        }
        cx.broadcast(cx.peers(), Msg::Commit(chosen, ballot));
    }

    /// Handles a commit notice. The replica knows the chosen command only if it voted in that ballot: the notice
    /// carries no commands, and a vote in another ballot may be for a different one.
    pub(super) fn commit(&mut self, slot: Slot, ballot: Ballot, cx: &Cx) {
        let is_blind = cx.has(Deviation::CommitIndexBlind);
        let votes = self.durable.votes.clone();
        self.execute(slot, &votes, |voted_in| voted_in == ballot || is_blind);
    }

    /// Executes the accepted commands up to a slot. Stops at the first vote that is not known to be chosen.
    fn execute(&mut self, upto: Slot, votes: &Votes, is_known: impl Fn(Ballot) -> bool) {
        while self.executed.len() < upto {
            let vote = votes.get(&(self.executed.len() + 1));
            let Some(vote) = vote.filter(|vote| is_known(vote.ballot)) else { return };
            self.executed.push(vote.command);
        }
    }

    /// Replies to the request in a slot. A duplicate gets the result of its first execution.
    pub(super) fn reply(&self, request: Request, slot: Slot, cx: &mut Cx) {
        let answer = cx.effects(&self.executed[..slot]).filter(|ix| !self.is_after(request, *ix, cx)).count();
        cx.send(request.client, Msg::Reply { number: request.number, answer });
    }

    /// Whether the command at `ix` comes after the first execution of `request`.
    fn is_after(&self, request: Request, ix: usize, cx: &Cx) -> bool {
        let first = self.executed.iter().position(|command| *command == Command::Request(request));
        first.is_some_and(|first| ix > first) && !cx.has(Deviation::NoClientTable)
    }
}

impl MultiPaxos {
    /// The indices of the commands that change something: no no-op, no read, and no request that was executed before.
    ///
    /// A real replica detects repeated requests with a *client table*, which holds each client's last request. The
    /// model searches the executed commands instead.
    pub(super) fn effects(&self, executed: &[Command]) -> impl Iterator<Item = usize> {
        let has_effect = |ix: &usize| match executed[*ix] {
            Command::NoOp | Command::Request(Request { reads: true, .. }) => false,
            command @ Command::Request(_) => !executed[..*ix].contains(&command) || self.has(Deviation::NoClientTable),
        };
        (0..executed.len()).filter(has_effect)
    }
}
