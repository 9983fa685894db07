//! A protocol may give its own types the names of generated ones.

use quorate::cluster::entry;

use crate::{assert_has, run};

quorate::protocol! {
    pub protocol Names;
    enum Msg { Lead }
    enum State { Follower, Leader }
    struct Saved { term: u8 }
    role member: [Member; 2] { state: State = State::Follower, saved disk: Saved = Saved { term: 0 } }
    symmetric member;
    always one_leader(member) { member.iter().any(|it| it.state == State::Follower) }
}

impl Role for Member {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.broadcast(cx.peers(), Msg::Lead);
    }

    fn on_msg(&mut self, _: Msg, _: &mut Cx) {
        self.state = State::Leader;
        self.disk.term += 1;
    }
}

#[test]
fn state_and_saved_may_be_types_of_the_user() {
    assert_has(&run(entry::<Names>(), "check names"), "one-leader is violated after 2 steps");
}
