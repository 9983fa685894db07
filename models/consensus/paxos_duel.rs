//! The livelock of Paxos: two proposers outbid each other forever, and no value is chosen.
//!
//! One proposer completes phase 1. Before its proposal arrives, another completes phase 1 with a higher ballot. The
//! first is refused, and starts a still higher ballot, so the second is refused too. Every message arrives, and
//! agreement is never in danger. The cure is a distinguished proposer: in the end, only one retries.
//!
//! **Source.** Leslie Lamport, [*Paxos Made Simple*] (2001), section 2.4.
//!
//! **Modelled.** Ballots without a bound. Their numbers would make the states infinite, so the acceptors act as one node,
//! and each new ballot is the highest so far. A promise then only needs to name its proposer. With `leader`, each
//! proposer learns at some moment that the first one is distinguished. Until then they all compete.
//!
//! **Not modelled.** Quorums and learners, which the protocol `paxos` has; retransmission; the election itself, and a
//! new one after the leader has crashed.
//!
//! [*Paxos Made Simple*]: https://lamport.azurewebsites.net/pubs/paxos-simple.pdf

use quorate::Id;
use quorate::model::{Environment, Hints, NetworkKind};

quorate::protocol! {
    /// Duelling proposers: the livelock of Paxos.
    pub protocol PaxosDuel;
    source "Lamport, Paxos Made Simple (2001), section 2.4, https://lamport.azurewebsites.net/pubs/paxos-simple.pdf";
    modelled "proposers that retry without a bound, each time with the highest ballot so far; acceptors that act as one \
              node; a distinguished proposer that the others learn of eventually";
    left_out "quorums and learners, which `paxos` has; retransmission; how the distinguished proposer is elected";

    params {
        /// Number of proposers, each with a value of its own.
        proposers = 2 in 1..=4,
        /// Whether all eventually learn that the first proposer is distinguished, and leave the retries to it.
        leader = false,
    }

    /// Mistakes of a proposer.
    deviations {
        /// A proposer ignores the vote that the acceptors report.
        IgnoreAccepted breaks agreement,
    }

    /// A message. A value is the id of the proposer that has introduced it.
    enum Msg {
        /// Phase 1a, with a ballot above all earlier ones.
        Prepare,
        /// Phase 1b, with the value of the latest vote.
        Promise(Option<Id>),
        /// Phase 2a.
        Accept(Id),
        /// Phase 2b.
        Accepted(Id),
        /// A higher ballot has been promised.
        Refused,
    }

    /// The timer of a proposer.
    enum Timer {
        /// It learns that another proposer is distinguished.
        Elected,
    }

    /// All acceptors, as one node.
    role acceptors: Acceptors {
        /// The owner of the highest ballot.
        saved promised_to: Option<Id>,
        /// The value of the latest vote.
        saved chosen: Option<Id>,
    }
    /// A proposer.
    role proposer: [Proposer; params.proposers] {
        /// Whether it has begun its first ballot.
        saved has_started: bool,
        /// Whether it leaves the retries to the distinguished proposer.
        defers: bool,
        /// The value that was accepted in its ballot.
        decided: Option<Id>,
    }

    /// A value that a proposer has decided stays the chosen one.
    always agreement(acceptors, proposer) {
        proposer.iter().all(|it| it.decided.is_none() || it.decided == acceptors.chosen)
    }
    /// A value is chosen.
    eventually terminates(acceptors) -> Option<Evidence> {
        acceptors.chosen.is_none().then(|| Evidence::new("no value is chosen"))
    }
    /// A proposer learns that its ballot has succeeded.
    sometimes decided(proposer) { proposer.iter().any(|it| it.decided.is_some()) }

    labels {
        message {
            Msg::Prepare => "Prepare a higher ballot",
            Msg::Promise(None) => "Promise, no vote yet",
            Msg::Promise(Some(value)) => "Promise, voted for the value of {value:?}",
            Msg::Accept(value) => "Accept the value of {value:?}",
            Msg::Accepted(value) => "Accepted the value of {value:?}",
            Msg::Refused => "Refused: outbid",
        }
        timer {
            Timer::Elected => "learns of the distinguished proposer",
        }
    }

    impl {
        /// Its paper promises progress only if the messages between nodes arrive in the end.
        fn assumes_reliable_links(&self) -> bool {
            true
        }

        fn accepts(environment: &Environment) -> Result<(), String> {
            if environment.duplicates.total.allows_any() || environment.network == NetworkKind::Duplicating {
                return Err("ballots have no numbers here, so a copy would count as a new one: check `paxos`".to_owned());
            }
            Ok(())
        }

        fn hints(_: &Self::Params, _: &Environment) -> Hints {
            Hints::default().violated_by_default("no proposer is distinguished", Some("-p leader=true"))
        }
    }
}

impl Role for Acceptors {
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Prepare => {
                self.promised_to = Some(cx.sender());
                cx.reply(Msg::Promise(self.chosen));
            }
            Msg::Accept(value) if self.promised_to == Some(cx.sender()) => {
                self.chosen = Some(value);
                cx.reply(Msg::Accepted(value));
            }
            Msg::Accept(_) => cx.reply(Msg::Refused),
            Msg::Promise(_) | Msg::Accepted(_) | Msg::Refused => {}
        }
    }
}

impl Role for Proposer {
    fn on_start(&mut self, cx: &mut Cx) {
        // A second ballot beside one that is still in flight would need a number.
        if !self.has_started {
            self.has_started = true;
            cx.send(cx.acceptors, Msg::Prepare);
        }
        if cx.params.leader && cx.id() != cx.proposer[0] {
            cx.set_timer(Timer::Elected);
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Promise(vote) => {
                let value = vote.filter(|_| !cx.has(Deviation::IgnoreAccepted)).unwrap_or(cx.id());
                cx.reply(Msg::Accept(value));
            }
            Msg::Accepted(value) => self.decided = Some(value),
            Msg::Refused if !self.defers => cx.reply(Msg::Prepare),
            Msg::Refused | Msg::Prepare | Msg::Accept(_) => {}
        }
    }

    fn on_timer(&mut self, Timer::Elected: Timer, _: &mut Cx) {
        self.defers = true;
    }
}
