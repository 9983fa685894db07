//! A correct protocol. `check.sh` makes each of the common mistakes in it.

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, quorate::serde::Serialize)]
#[serde(crate = "quorate::serde")]
struct Term(u8);

quorate::protocol! {
    protocol Election;
    params { voters = 2 in 1..=4 }
    deviations { CountTwice breaks bounded }
    enum Msg { Vote(Term) }
    enum Timer { Wake }
    role leader: Leader { term: Term = Term(1), votes: BTreeSet<Id>, weight: u8 }
    role voter: [Voter; params.voters] { voted: bool }
    always bounded(leader, params) { leader.votes.len() <= params.voters }
}

impl Role for Leader {
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        if msg == Msg::Vote(self.term.clone()) || cx.has(Deviation::CountTwice) {
            self.votes.insert(cx.sender());
        }
    }
}

impl Role for Voter {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.set_timer(Timer::Wake);
    }

    fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
        self.voted = true;
        cx.send(cx.leader, Msg::Vote(Term(1)));
    }
}

quorate::main!(Election);
