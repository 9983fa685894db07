//! A cluster of agents, and its properties.

use std::collections::BTreeSet;

use quorate::Id;
use quorate::machine::RealNode;
use quorate::model::{self, Cause, Deviations, Facts, Node, Property, Protocol, ProtocolInfo, Roster, Step};
use quorate::system::Evidence;
use serde::Serialize;

use super::INFO;
use super::api::Message;
use super::check::Member;
use super::wire::{Peer, Status, decode};
use crate::{Mistake, Params};

pub(crate) struct Swim {
    params: Params,
    mistakes: Deviations<Mistake>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub(crate) enum Fact {
    /// A member sent a message with this generation.
    Used(Id, u8),
    /// A member restarted with this generation. The history keeps it only if the generation was used before.
    Restarted(Id, u8),
    /// The first member told the second that it is down, although it lists it as alive.
    Expelled(Id, Id),
    /// The first member answered an identity of the second that it knows to be replaced.
    AnsweredOld(Id, Id),
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct History(BTreeSet<Fact>);

impl model::History for History {
    type Fact = Fact;

    fn record(&mut self, fact: &Fact) {
        if !matches!(*fact, Fact::Restarted(id, generation) if !self.0.contains(&Fact::Used(id, generation))) {
            self.0.insert(*fact);
        }
    }
}

impl Protocol for Swim {
    const CARD: ProtocolInfo = ProtocolInfo {
        source: "https://caio.co/de/foca/",
        left_out: "periodic gossip and announcements, custom broadcasts, and forgetting members that are down",
        ..INFO
    };
    type Params = Params;
    type Deviation = Mistake;
    type Actor = RealNode<Member>;
    type History = History;

    fn new(params: Params, mistakes: Deviations<Mistake>) -> Result<Self, String> {
        if params.probers > params.members {
            return Err("`probers` must be at most `members`".to_owned());
        }
        Ok(Self { params, mistakes })
    }

    fn roster(&self) -> Roster<Self::Actor> {
        let Self { params, mistakes } = self;
        let member =
            |ix| RealNode(Member { params: params.clone(), is_prober: ix < params.probers, mistakes: *mistakes });
        Roster::new().role("member", (0..params.members).map(member))
    }

    fn history(&self) -> History {
        History::default()
    }

    fn observe(&self, step: &Step<'_, Self::Actor>, facts: &mut Facts<Fact>) {
        let Some(after) = step.after else { return };
        if matches!(step.cause, Cause::Restart) {
            facts.push(Fact::Restarted(step.node, after.generation));
        }
        // `traffic-ends` needs every message to arrive, but fairness skips a delivery that has no effect. A fact counts
        // as an effect.
        if let Cause::Deliver { src, msg } = step.cause {
            facts.push(Fact::Used(src, decode(msg.bytes()).0.src.generation));
        }
        for sent in step.sent {
            let (header, _) = decode(sent.msg.bytes());
            facts.push(Fact::Used(step.node, header.src.generation));
            let Some(Peer { generation, status, .. }) = after.peer(&header.dst) else { continue };
            match (header.message, status) {
                (Message::TurnUndead, Status::Alive(_)) if generation == header.dst.generation => {
                    facts.push(Fact::Expelled(step.node, sent.dst));
                }
                (Message::Ack(_), _) if generation > header.dst.generation => {
                    facts.push(Fact::AnsweredOld(step.node, sent.dst));
                }
                _ => {}
            }
        }
    }

    fn properties() -> Vec<Property<Self>> {
        vec![
            never("fresh-identity", "A member restarts with an identity that it has not used", |fact| {
                let Fact::Restarted(id, generation) = fact else { return None };
                Some(format!("{id:?} restarts with generation {generation}, which it has used before"))
            }),
            never("refutation-counts", "A member that is listed as alive is not told that it is down", |fact| {
                let Fact::Expelled(by, id) = fact else { return None };
                Some(format!("{by:?} lists {id:?} as alive, and tells it that it is down"))
            }),
            never("old-identity-ignored", "A ping from a replaced identity is not acknowledged", |fact| {
                let Fact::AnsweredOld(by, id) = fact else { return None };
                Some(format!("{by:?} acknowledges a ping from a replaced identity of {id:?}"))
            }),
            Property::eventually_always("traffic-ends", "After the last probe, members stop sending").by_world(
                |_, world| world.in_flight.first().map(|sent| Evidence::new(format!("{:?} is in flight", sent.msg))),
            ),
            some_peer("refuted", "A member refutes a suspicion", |status| matches!(status, Status::Alive(1..))),
            some_peer("declared-down", "A member is declared down", |status| matches!(status, Status::Down(_))),
        ]
    }
}

/// An invariant: `describe` matches no fact of the history.
fn never(name: &str, about: &str, describe: fn(&Fact) -> Option<String>) -> Property<Swim> {
    Property::always(name, about)
        .by_history(move |_, History(facts): &History| facts.iter().find_map(describe).map(Evidence::new))
}

/// A witness: some member lists another one with such a status.
fn some_peer(name: &str, about: &str, wanted: fn(Status) -> bool) -> Property<Swim> {
    let read = move |_: &Swim, node: &Node<'_, RealNode<Member>>| {
        node.state?.peers.iter().copied().find(|peer| peer.id != node.id && wanted(peer.status))
    };
    Property::sometimes(name, about).by_nodes(read, |_, found| {
        found.iter().flatten().next().map(|peer| Evidence::new(format!("{:?} is {:?}", peer.id, peer.status)))
    })
}
