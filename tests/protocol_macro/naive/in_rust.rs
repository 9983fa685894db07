//! The tables as a protocol in Rust. Its parameters say which sight the properties rule out.

use quorate::cluster::{Entry, entry};

use super::tables::Tables;
use super::world::Sight;
use super::{Verdicts, verdicts_of};

macro_rules! drawn {
    ($module:ident, $link:ident, $($connection:tt)*) => {
        #[allow(dead_code, reason = "only one of the two has a notice")]
        mod $module {
            use crate::naive::tables::{CLIENT, Effect, Input, Link, Tables, code};

            quorate::protocol! {
                pub protocol Drawn;
                params { seed = 0 in 0..=1000000000, nodes = 0 in 0..=1000003, facts = 0 in 0..=1000 }
                enum Msg { Kind(usize), Closed }
                storage usize;

                role client: Peer { kept: usize, heard: usize }
                role server: Peer;
                role other: Peer;
                $($connection)*

                history Sum;
                #[derive(Default)]
                struct Sum { facts: usize }

                always nodes(client, server, other, params) { seen([client, server, other]) != params.nodes }
                always facts(history, params) { history.facts != params.facts }
                always both(client, server, other, history, params) {
                    (seen([client, server, other]), history.facts) != (params.nodes, params.facts)
                }
                no_deadlock stops(client, server, other, params) { seen([client, server, other]) != params.nodes }
                eventually_always stays(client, server, other, params) { seen([client, server, other]) != params.nodes }
            }

            fn seen(peers: [&Peer; 3]) -> usize {
                code(peers.map(|peer| [peer.kept, peer.heard]).as_flattened())
            }

            impl quorate::model::History for Sum {
                type Fact = usize;

                fn record(&mut self, number: &usize) {
                    self.facts += number;
                }
            }

            impl Role for Peer {
                fn on_start(&mut self, cx: &mut Cx) {
                    self.kept = cx.saved().copied().unwrap_or(0);
                    self.handle(Input::Start, cx);
                }

                fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
                    match msg {
                        Msg::Kind(kind) => self.handle(Input::Message(kind), cx),
                        Msg::Closed if cx.id() == CLIENT.into() => self.handle(Input::Closed, cx),
                        Msg::Closed => {}
                    }
                }
            }

            impl Peer {
                fn handle(&mut self, input: Input, cx: &mut Cx) {
                    let tables = Tables { seed: cx.params.seed, link: Link::$link };
                    self.heard = input.heard(self.heard);

                    for effect in tables.effects(cx.id().into(), input, self.kept != 0) {
                        match effect {
                            Effect::Save(number) => {
                                self.kept = number;
                                cx.save(number);
                            }
                            Effect::Send(kind) => cx.send(quorate::Id::from(tables.route(kind).1), Msg::Kind(kind)),
                            Effect::Record(number) => cx.record(number),
                        }
                    }
                }
            }
        }
    };
}

drawn!(apart, None,);
drawn!(connected, Ordered, connect client, server => Msg::Closed;);

/// The verdicts for each probe.
pub fn check(tables: Tables, probes: &[Sight], options: &str) -> Vec<Verdicts> {
    let protocol: &dyn Entry =
        if tables.is_connected() { entry::<connected::Drawn>() } else { entry::<apart::Drawn>() };
    let params = |probe: &Sight| format!("-p seed={} -p nodes={} -p facts={}", tables.seed, probe.nodes, probe.facts);
    probes.iter().flat_map(|probe| verdicts_of(protocol, &format!("{} {options}", params(probe)))).collect()
}
