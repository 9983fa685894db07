//! A scenario finds a bug that is too deep for the other searches: a new leader of Raft changes the membership before it
//! has committed an entry of its term. `python/tests/test_scenarios.py` has the options and the errors.

use quorate::cluster::entry;

use crate::{assert_has, run_with_spec};

/// A message carries the whole log. A change removes one server.
mod membership {
    quorate::protocol! {
        /// Raft with changes of one server.
        pub protocol Membership;

        params {
            /// The number of servers.
            servers = 4 in 3..=5,
            /// The last term.
            terms = 3 in 1..=4,
        }
        deviations {
            /// A leader does not wait for its first entry.
            NoSafeTerm breaks committed_survives,
        }

        struct Entry { term: usize, removes: Option<Id> }
        enum Msg {
            Ask { term: usize, last: (usize, usize) },
            Vote { term: usize },
            Append { term: usize, log: Vec<Entry> },
            Stored { term: usize, len: usize },
        }
        enum Timer { Election }
        enum Choice { Remove(Id) }
        enum Mode { Follower, Candidate(Ids), Leader(BTreeMap<Id, usize>) }
        enum Fact { Committed { term: usize, log: Vec<Entry> }, Elected { term: usize, who: Id, log: Vec<Entry> } }

        role server: [Server; params.servers] {
            saved term: usize,
            saved voted: Option<Id>,
            saved log: Vec<Entry>,
            commit: usize,
            mode: Mode = Mode::Follower,
        }
        history BTreeSet<Fact>;

        /// A later leader has every committed entry.
        always committed_survives(history) {
            history.iter().all(|a| history.iter().all(|b| match (a, b) {
                (Fact::Committed { term: t, log: done }, Fact::Elected { term, log, .. }) => term <= t || log.starts_with(done),
                _ => true,
            }))
        }
        /// A term has one leader.
        always one_leader(history) {
            history.iter().all(|a| history.iter().all(|b| match (a, b) {
                (Fact::Elected { term: t, who: x, .. }, Fact::Elected { term, who, .. }) => term != t || x == who,
                _ => true,
            }))
        }
        /// A change is committed.
        sometimes changed(history) {
            history.iter().any(|f| matches!(f, Fact::Committed { log, .. } if log.iter().any(|e| e.removes.is_some())))
        }
    }

    impl Server {
        fn members(&self, cx: &Cx) -> Vec<Id> {
            cx.server.iter().copied().filter(|id| !self.log.iter().any(|e| e.removes == Some(*id))).collect()
        }
        fn is_quorum(&self, ids: Ids, cx: &Cx) -> bool {
            let members = self.members(cx);
            2 * members.iter().filter(|id| ids.contains(**id)).count() > members.len()
        }
        fn last(&self) -> (usize, usize) {
            (self.log.last().map_or(0, |e| e.term), self.log.len())
        }
        fn see(&mut self, term: usize, cx: &mut Cx) {
            if term > self.term {
                self.term = term;
                self.voted = None;
                self.mode = Mode::Follower;
                cx.choose([]);
            }
        }
        fn append(&mut self, removes: Option<Id>, cx: &mut Cx) {
            self.log.push(Entry { term: self.term, removes });
            cx.broadcast(cx.peers(), Msg::Append { term: self.term, log: self.log.clone() });
        }
        /// One change for each leader, and none while another is open.
        fn offer_change(&self, cx: &mut Cx) {
            let open = self
                .log
                .iter()
                .enumerate()
                .any(|(i, e)| e.removes.is_some() && (i >= self.commit || e.term == self.term));
            let safe = self.commit > 0 && self.log[self.commit - 1].term == self.term;
            let members = self.members(cx);
            if !open && members.len() > 2 && (safe || cx.has(Deviation::NoSafeTerm)) {
                let me = cx.id();
                cx.choose(members.into_iter().filter(|id| *id != me).map(Choice::Remove));
            }
        }
    }

    impl Role for Server {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.set_timer(Timer::Election);
        }

        fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
            if self.term < cx.params.terms && self.members(cx).contains(&cx.id()) {
                self.see(self.term + 1, cx);
                self.voted = Some(cx.id());
                self.mode = Mode::Candidate([cx.id()].into_iter().collect());
                cx.broadcast(cx.peers(), Msg::Ask { term: self.term, last: self.last() });
                cx.set_timer(Timer::Election);
            }
        }

        fn on_choice(&mut self, Choice::Remove(id): Choice, cx: &mut Cx) {
            self.append(Some(id), cx);
        }

        fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
            let (Msg::Ask { term, .. } | Msg::Vote { term } | Msg::Append { term, .. } | Msg::Stored { term, .. }) =
                msg;
            self.see(term, cx);
            if term < self.term {
                return;
            }
            let from = cx.sender();
            let own_last = self.last();
            match (msg, &mut self.mode) {
                (Msg::Ask { last, .. }, _) if self.voted.is_none() && last >= own_last => {
                    self.voted = Some(from);
                    cx.reply(Msg::Vote { term });
                }
                (Msg::Vote { .. }, Mode::Candidate(votes)) => {
                    votes.insert(from);
                    let votes = *votes;
                    if self.is_quorum(votes, cx) {
                        self.mode = Mode::Leader(BTreeMap::new());
                        cx.record(Fact::Elected { term, who: cx.id(), log: self.log.clone() });
                        self.append(None, cx);
                        self.offer_change(cx);
                    }
                }
                (Msg::Append { log, .. }, _) => {
                    self.mode = Mode::Follower;
                    let len = log.len();
                    if !self.log.starts_with(&log) {
                        self.log = log;
                    }
                    cx.reply(Msg::Stored { term, len });
                }
                (Msg::Stored { len, .. }, Mode::Leader(stored)) if len > self.commit => {
                    let known = stored.entry(from).or_default();
                    *known = len.max(*known);
                    let have: Ids =
                        stored.iter().filter(|(_, n)| **n >= len).map(|(id, _)| *id).chain([cx.id()]).collect();
                    if self.is_quorum(have, cx) {
                        self.commit = len;
                        cx.record(Fact::Committed { term, log: self.log[..len].to_vec() });
                        self.offer_change(cx);
                    }
                }
                _ => {}
            }
        }
    }
}

const STORY: &str = r#"
{"node": "server0", "state": {"mode": "Leader", "term": 1}}
{"node": "server0", "choice": {"Remove": "server1"}}
{"node": "server1", "state": {"mode": "Leader", "term": 2}}
{"node": "server1", "choice": {"Remove": "server0"}}
{"node": "server1", "state": {"commit": 2}}
{"node": "server0", "state": {"mode": "Leader", "term": 3}}
"#;

fn check(keys: &str) -> String {
    let spec = format!("protocol = 'membership'\n[[check]]\nname = 'story'\n{keys}\nscenario = '''{STORY}'''\n");
    run_with_spec(entry::<membership::Membership>(), "check spec.toml --verbose --max-states 200000", &spec)
}

#[test]
fn six_lines_find_the_bug() {
    let printed = check("deviations = ['no-safe-term']\nexpect = { committed-survives = 'violated' }");
    assert_has(&printed, "committed-survives violated in");
}

#[test]
fn the_fix_has_such_runs_and_no_violation() {
    let printed = check("");
    assert_has(&printed, "nothing was found along the scenario, which proves nothing");
    assert!(!printed.contains("violated"), "{printed}");
}
