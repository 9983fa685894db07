//! The laws of a replicated log on a model, without the kit's driver; and goals that only some states must reach.
//!
//! The first of two servers leads in term 1, and commits a request once the second has it. The second can then take
//! over, or give up.

use std::borrow::Cow;

use quorate::__private::testing::Session;
use quorate::stateright::actor::model_timeout;
use quorate::{Actor, Id, Out};
use quorate_core::cluster::{Entry as CatalogueEntry, entry};
use quorate_core::exit::Exit;
use quorate_core::machine::log::laws::{self, Logs};
use quorate_core::machine::log::{Entry, Fact, Past, Status};
use quorate_core::model::{Condition, Deviations, Facts, Node, Property, Protocol, ProtocolInfo, Roster, Step};
use quorate_core::system::Evidence;

use crate::peers::plain::NoParams;

quorate::deviations! {
    /// Mistakes of the servers.
    enum Mistake {
        /// The second server takes over in the same term.
        SameTerm = "same-term" breaks "election-safety";
        /// The second server stores another request.
        Garbles = "garbles" breaks "log-matching";
        /// The second server acknowledges the request without storing it.
        Forgets = "forgets" breaks "leader-completeness";
        /// The first server applies the request before it is committed.
        AppliesEarly = "applies-early" breaks "applied-in-order";
        /// The second server ignores the request.
        Ignores = "ignores" breaks "takes-over";
    }
}

const CATALOGUE: &[&dyn CatalogueEntry] = &[entry::<Two>()];
/// The term of a server that has given up.
const LAST_TERM: u64 = 9;

#[derive(Clone)]
struct Two(Deviations<Mistake>);

fn request(data: &str) -> Vec<Entry> {
    vec![Entry::from((1, data.to_owned()))]
}

impl Actor for Two {
    type Msg = ();
    /// Whether it takes over.
    type Timer = bool;
    type State = Status;
    type Storage = ();
    type Random = ();

    fn on_start(&self, me: Id, _: &Option<()>, out: &mut Out<Self>) -> Status {
        if me == Id::from(1) {
            out.set_timer(false, model_timeout());
            return Status::new(1, false, Vec::new(), 0, Vec::new());
        }
        out.send(Id::from(1), ());
        Status::new(1, true, request("a"), 0, Vec::from_iter(self.0.has(Mistake::AppliesEarly).then(|| "a".to_owned())))
    }

    fn on_msg(&self, me: Id, state: &mut Cow<'_, Status>, from: Id, (): (), out: &mut Out<Self>) {
        if me == Id::from(0) {
            state.to_mut().committed = 1;
        } else if state.term == 1 && !self.0.has(Mistake::Ignores) {
            if !self.0.has(Mistake::Forgets) {
                state.to_mut().log = request(if self.0.has(Mistake::Garbles) { "b" } else { "a" });
            }
            out.send(from, ());
            out.set_timer(true, model_timeout());
        }
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<'_, Status>, takes_over: &bool, out: &mut Out<Self>) {
        let next_term = if self.0.has(Mistake::SameTerm) { 1 } else { 2 };
        (state.to_mut().term, state.to_mut().leads) = (if *takes_over { next_term } else { LAST_TERM }, *takes_over);
        out.cancel_timer(!takes_over);
    }
}

impl Logs for Two {
    fn status(state: &Status) -> Status {
        state.clone()
    }
}

impl Protocol for Two {
    const CARD: ProtocolInfo = ProtocolInfo::new("two", "Two servers");
    type Params = NoParams;
    type Deviation = Mistake;
    type Actor = Self;
    type History = Past;

    fn new(_: NoParams, mistakes: Deviations<Mistake>) -> Result<Self, String> {
        Ok(Self(mistakes))
    }

    fn roster(&self) -> Roster<Self> {
        Roster::new().role("server", vec![self.clone(); 2])
    }

    fn history(&self) -> Past {
        Past::default()
    }

    fn observe(&self, step: &Step<'_, Self>, facts: &mut Facts<Fact>) {
        facts.extend(laws::facts::<Self>(step));
    }

    fn properties() -> Vec<Property<Self>> {
        let role = |_: &Self, node: &Node<'_, Self>| node.state.map_or((0, false), |state| (state.term, state.leads));
        let takes_over = |name| {
            Property::always_possible(name, "The second server can take over")
                .by_nodes(role, |_, roles| (!roles[1].1).then(|| Evidence::new("it follows")))
        };
        let still_tries =
            Condition::by_nodes(role, |_, roles| (roles[1].0 < LAST_TERM).then(|| Evidence::new("it tries")));
        let mut properties = laws::properties();
        properties.extend([takes_over("takes-over").when(still_tries), takes_over("always-takes-over")]);
        properties
    }
}

#[track_caller]
fn assert_run(command: &str, exit: Exit, part: &str) {
    let folder = tempfile::tempdir().unwrap();
    let session = Session { folder: folder.path().to_owned(), ..Session::new(CATALOGUE) };
    let (mut out, mut err) = (Vec::new(), Vec::new());
    let actual = session.run(command.split(' '), &mut out, &mut err);
    let text = String::from_utf8([out, err].concat()).unwrap().split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(actual == exit && text.contains(part), "{command}: {actual:?}\n{text}");
}

#[test]
fn each_mistake_breaks_its_law_in_both_searches() {
    for (mistake, law) in [
        ("same-term", "election-safety"),
        ("garbles", "log-matching"),
        ("forgets", "leader-completeness"),
        ("applies-early", "applied-in-order"),
    ] {
        for search in ["full", "reduced"] {
            let command = format!("check two --property {law} --search {search}");
            assert_run(&command, Exit::Expected, &format!("{law} always holds"));
            assert_run(&format!("{command} --deviation {mistake}"), Exit::Differs, &format!("{law} always violated"));
        }
    }
}

#[test]
fn a_goal_need_not_be_reachable_from_an_exempt_state() {
    for network in ["unordered", "fifo"] {
        let check = format!("check two --network {network} --property");
        assert_run(&format!("{check} always-takes-over"), Exit::Differs, "violated in 1 step");
        assert_run(&format!("{check} takes-over"), Exit::Expected, "always-possible holds");
        assert_run(&format!("{check} takes-over --deviation ignores"), Exit::Differs, "at the start");
        assert_run(&format!("{check} takes-over --loss 1"), Exit::Differs, "violated in 1 step");
    }
    let simulate = "simulate two --seed 1 --threads 1 --walks 50 --property";
    assert_run(&format!("{simulate} always-takes-over"), Exit::Differs, "it follows");
    assert_run(&format!("{simulate} takes-over"), Exit::Expected, "takes-over");
}
