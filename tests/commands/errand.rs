//! A small protocol for tests of verdicts: a client sends requests to a server and may give up.

use std::borrow::Cow;
use std::time::Duration;

use quorate::cluster::{Entry, entry};
use quorate::model::{Assumption, Condition, Deviations, Node, Property, Protocol, ProtocolInfo, Roster};
use quorate::system::Evidence;
use quorate::{Actor, Id, Out};
use serde::Serialize;

/// The catalogue of the tests about verdicts.
pub(crate) const CATALOGUE: &[&dyn Entry] = &[entry::<Errand>()];

quorate::params! {
    /// The number of requests, and which code panics.
    pub struct Params {
        /// How often the client asks.
        pub rounds: usize = 1, in 1..=4;
        /// Which code panics once the client is done.
        pub panics: Panics = Panics::Nothing;
    }
}

quorate::choice_param! {
    /// Which code panics once the client is done.
    pub enum Panics {
        /// None.
        Nothing = "nothing",
        /// The condition of `few-asked`.
        Claim = "claim",
        /// What `few-asked` reads of a node.
        Reading = "reading",
        /// The condition of `gets-done`.
        Witness = "witness",
        /// The condition of `done-stays`.
        Step = "step",
        /// The condition of `comes-to-an-end`.
        Liveness = "liveness",
        /// The condition of the assumption `patience`.
        Assumption = "assumption",
        /// The observer.
        History = "history",
    }
}

quorate::deviations! {
    /// Bugs in the server.
    pub enum Deviation {
        /// The server never answers.
        Silent = "silent" breaks "answered";
        /// The server counts the second request twice.
        Double = "double" breaks "few-asked";
    }
}

/// The protocol.
pub(crate) struct Errand {
    params: Params,
    deviations: Deviations<Deviation>,
}

/// A client or a server.
#[derive(Clone)]
pub(crate) enum Member {
    Client { rounds: usize },
    Server { deviations: Deviations<Deviation> },
}

/// The state of a member.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) enum State {
    Waits { answers: usize },
    Done,
    GaveUp,
    Server { asked: usize },
}

impl Actor for Member {
    type Msg = usize;
    type Timer = ();
    type State = State;
    type Storage = ();
    type Random = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> State {
        match self {
            Self::Client { .. } => {
                out.send(1.into(), 1);
                out.set_timer((), Duration::ZERO..Duration::ZERO);
                State::Waits { answers: 0 }
            }
            Self::Server { .. } => State::Server { asked: 0 },
        }
    }

    fn on_msg(&self, _: Id, state: &mut Cow<'_, State>, src: Id, round: usize, out: &mut Out<Self>) {
        match (self, state.as_ref()) {
            (Self::Server { deviations }, State::Server { asked }) => {
                let counted = if round == 2 && deviations.has(Deviation::Double) { 2 } else { 1 };
                *state.to_mut() = State::Server { asked: asked + counted };
                if !deviations.has(Deviation::Silent) {
                    out.send(src, round);
                }
            }
            (Self::Client { rounds }, State::Waits { .. }) => {
                if round < *rounds {
                    *state.to_mut() = State::Waits { answers: round };
                    out.send(src, round + 1);
                } else {
                    *state.to_mut() = State::Done;
                    out.cancel_timer(());
                }
            }
            _ => {}
        }
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<'_, State>, (): &(), _: &mut Out<Self>) {
        *state.to_mut() = State::GaveUp;
    }
}

impl Errand {
    fn check(&self, code: Panics, is_done: bool) {
        assert!(self.params.panics != code || !is_done, "the client is done");
    }
}

fn is_done(_: &Errand, node: &Node<'_, Member>) -> bool {
    node.state == Some(&State::Done)
}

fn is_waiting(_: &Errand, node: &Node<'_, Member>) -> bool {
    matches!(node.state, Some(State::Waits { .. }))
}

impl Protocol for Errand {
    const CARD: ProtocolInfo = ProtocolInfo {
        name: "errand",
        title: "An errand",
        source: "Made up for the tests.",
        modelled: "A client that asks and a server that answers.",
        left_out: "Answers.",
    };

    type Params = Params;
    type Deviation = Deviation;
    type Actor = Member;
    type History = ();

    fn new(params: Params, deviations: Deviations<Deviation>) -> Result<Self, String> {
        Ok(Self { params, deviations })
    }

    fn roster(&self) -> Roster<Member> {
        let server = Member::Server { deviations: self.deviations };
        Roster::new().role("client", [Member::Client { rounds: self.params.rounds }]).role("server", [server])
    }

    fn history(&self) {
        self.check(Panics::History, true);
    }

    fn properties() -> Vec<Property<Self>> {
        let asked = |protocol: &Self, node: &Node<'_, Member>| {
            protocol.check(Panics::Reading, is_done(protocol, node));
            match node.state {
                Some(State::Server { asked }) => (*asked, false),
                _ => (0, is_done(protocol, node)),
            }
        };
        vec![
            Property::always("few-asked", "The server is asked at most once a round.").by_nodes(
                asked,
                |protocol, read| {
                    protocol.check(Panics::Claim, read[0].1);
                    let asked = read[1].0;
                    (asked > protocol.params.rounds).then(|| Evidence::new(format!("it was asked {asked} times")))
                },
            ),
            Property::sometimes("gets-done", "The client gets all answers.").by_nodes(is_done, |protocol, done| {
                protocol.check(Panics::Witness, done[0]);
                done[0].then(|| Evidence::new("the client is done"))
            }),
            Property::always_step("done-stays", "A client that is done stays so.").by_nodes(
                is_done,
                |protocol, before, after| {
                    protocol.check(Panics::Step, after[0]);
                    (before[0] && !after[0]).then(|| Evidence::new("the client begins again"))
                },
            ),
            Property::no_deadlock("answered", "No client waits at the end.")
                .by_nodes(is_waiting, |_, waiting| waiting[0].then(|| Evidence::new("the client waits"))),
            Property::eventually("comes-to-an-end", "The client is done or gives up.").by_nodes(
                |protocol, node| (is_waiting(protocol, node), is_done(protocol, node)),
                |protocol, read| {
                    protocol.check(Panics::Liveness, read[0].1);
                    read[0].0.then(|| Evidence::new("the client waits"))
                },
            ),
        ]
    }

    const GUARDS: &'static [&'static str] = &["patience"];

    fn assumptions() -> Vec<Assumption<Self>> {
        let gave_up = Condition::by_nodes(
            |_: &Self, node| (node.state == Some(&State::GaveUp), node.state == Some(&State::Done)),
            |protocol, read| {
                protocol.check(Panics::Assumption, read[0].1);
                read[0].0.then(|| Evidence::new("the client gave up"))
            },
        );
        vec![Assumption::new("patience", "The client never gives up.", gave_up)]
    }
}
