//! The law of defaults: what holds by default also holds under the widest value of each setting that quorate chose.
//!
//! The parameter `seed` draws the handlers, and `probe` selects the one state that the invariants rule out.

use quorate::cluster::{Entry, entry};
use serde_json::Value as Json;

use crate::{assert_has, run};

/// One of `count` options, for each seed and place.
fn draw(seed: usize, place: usize, count: usize) -> usize {
    let mixed = (seed as u64 * 31 + place as u64 + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    (mixed >> 40) as usize % count
}

mod short {
    use super::draw;

    quorate::protocol! {
        pub protocol Drawn;
        timed { tick_ms = 10, delay = 1 }
        params { seed = 0 in 0..=99, probe = 0 in 0..=8 }
        enum Msg { Put(usize), Get, Value(usize) }
        enum Timer { Expiry }
        type Choice = usize;
        role server: Server { value: usize, is_expired: bool }
        role client: Client { got: usize }

        always loud(server, client, params) { server.value * 3 + client.got != params.probe || server.is_expired }
        always late(server, client, params) { server.value * 3 + client.got != params.probe || !server.is_expired }
        always quiet(server, client, in_flight, params) {
            server.value * 3 + client.got != params.probe || !in_flight.is_empty()
        }
    }

    impl Role for Server {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.set_timer_ms(Timer::Expiry, 30..=30);
        }

        fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
            let seed = cx.params.seed;
            match msg {
                Msg::Put(value) if draw(seed, value, 3) == 0 || value == self.value + 1 => self.value = value,
                Msg::Get if self.is_expired => cx.reply(Msg::Value(draw(seed, 3, 3))),
                Msg::Get => cx.reply(Msg::Value(self.value)),
                Msg::Put(_) | Msg::Value(_) => {}
            }
        }

        fn on_timer(&mut self, _: Timer, _: &mut Cx) {
            self.is_expired = true;
        }
    }

    impl Role for Client {
        fn on_start(&mut self, cx: &mut Cx) {
            cx.send(cx.server, Msg::Put(1));
            cx.send(cx.server, Msg::Put(2));
            cx.choose([0]);
        }

        fn on_choice(&mut self, _: usize, cx: &mut Cx) {
            cx.send(cx.server, Msg::Get);
        }

        fn on_msg(&mut self, msg: Msg, _: &mut Cx) {
            if let Msg::Value(value) = msg {
                self.got = value;
            }
        }
    }
}

/// The macro saves before it sends, so only the long form has late saves.
mod long {
    use std::borrow::Cow;

    use quorate::model::{Deviations, NoDeviation, Node, Property, Protocol, ProtocolInfo, Roster};
    use quorate::system::Evidence;
    use quorate::{Actor, Id, Out};

    use super::draw;

    quorate::params! {
        /// The handlers, and the state that is ruled out.
        pub struct Params {
            /// Draws the order of the saves and the send.
            pub seed: usize = 0, in 0..=99;
            /// The stored and the received value.
            pub probe: usize = 0, in 0..=8;
        }
    }

    pub struct Saving(Params);

    #[derive(Clone, Debug)]
    pub struct Peer {
        seed: usize,
    }

    impl Actor for Peer {
        type Msg = usize;
        type State = usize;
        type Timer = ();
        type Random = ();
        type Storage = usize;

        fn on_start(&self, id: Id, storage: &Option<usize>, out: &mut Out<Self>) -> usize {
            if id == Id::from(1) && storage.is_none() {
                out.send(Id::from(0), 0);
            }
            storage.unwrap_or(0)
        }

        fn on_msg(&self, id: Id, state: &mut Cow<usize>, src: Id, value: usize, out: &mut Out<Self>) {
            if id == Id::from(1) {
                *state.to_mut() = value;
                return;
            }
            for place in 0..3 {
                let value = 1 + draw(self.seed, place, 2);
                if place == draw(self.seed, 3, 3) { out.send(src, value) } else { out.save(value) }
            }
        }
    }

    impl Protocol for Saving {
        const CARD: ProtocolInfo = ProtocolInfo { name: "saving", title: "", source: "", modelled: "", left_out: "" };

        type Params = Params;
        type Deviation = NoDeviation;
        type Actor = Peer;
        type History = ();

        fn new(params: Params, _: Deviations<NoDeviation>) -> Result<Self, String> {
            Ok(Self(params))
        }

        fn roster(&self) -> Roster<Peer> {
            let peer = Peer { seed: self.0.seed };
            Roster::new().role("server", [peer.clone()]).role("client", [peer])
        }

        fn history(&self) {}

        fn properties() -> Vec<Property<Self>> {
            let read = |_: &Self, node: &Node<'_, Peer>| [node.storage, node.state].map(|it| it.copied().unwrap_or(0));
            vec![Property::always("elsewhere", "The probed state is not reached").by_nodes(read, |own, nodes| {
                (nodes[0][0] * 3 + nodes[1][1] == own.0.probe).then(|| Evidence::new("the probed state"))
            })]
        }
    }
}

fn with_verdict(protocol: &dyn Entry, options: &str, verdict: &str) -> Vec<String> {
    let printed = run(protocol, &format!("check {} --keep-going --output json {options}", protocol.card().name));
    let report = serde_json::Deserializer::from_str(&printed).into_iter::<Json>().next().unwrap().expect(&printed);
    let properties = report["checks"][0]["properties"].as_array().expect(&printed);
    properties.iter().filter(|it| it["verdict"] == verdict).map(|it| it["name"].to_string()).collect()
}

/// `widest` replaces the `usual` options.
fn assert_law(protocol: &dyn Entry, usual: &str, widest: &str) {
    let mut violation_count = 0;
    for (seed, probe) in (0..4).flat_map(|seed| (0..9).map(move |probe| (seed, probe))) {
        let params = format!("-p seed={seed} -p probe={probe}");
        let holding = with_verdict(protocol, format!("{params} {usual}").trim(), "holds");
        let violated = with_verdict(protocol, &format!("{params} --search full {widest}"), "violated");

        violation_count += violated.len();
        assert_eq!(holding.iter().find(|name| violated.contains(name)), None, "{params} {widest}");
    }
    assert!(violation_count > 0);
}

#[test]
fn a_choice_may_be_made_at_any_time() {
    assert_law(entry::<short::Drawn>(), "", r#"--timing {mode="timed",choices="any-time"}"#);
}

#[test]
fn an_ignored_message_may_be_gone() {
    assert_law(entry::<short::Drawn>(), "--timing asynchronous", "--timing asynchronous --no-op consume");
}

#[test]
fn a_crash_may_come_before_a_late_save() {
    let [usual, widest] = ["--crashes 1,server", "--crashes 1,server,within_steps=saves"];
    assert_law(entry::<long::Saving>(), usual, widest);

    let timed = "--timing timed";
    assert_law(entry::<long::Saving>(), &format!("{usual} {timed}"), &format!("{widest} {timed}"));
}

#[test]
fn a_table_of_time_needs_no_mode() {
    assert_has(&run(entry::<short::Drawn>(), r#"check drawn --timing {choices="at-once"}"#), "choices made at once");
}
