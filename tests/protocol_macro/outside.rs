//! Types and constants from outside the macro. The checks for mistakes must accept all of these.

use quorate::cluster::entry;
use quorate::serde::Serialize;
use quorate::system::Value;

use crate::{assert_has, run};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct Term(u8);

/// It is skipped, so it needs no `Serialize`.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Cache;

type Children = Vec<Tree>;

/// The name of a type of the user, which no import of the macro may make ambiguous.
mod own {
    pub type History = std::collections::BTreeSet<super::Term>;
}
use own::*;

const LIMIT: usize = 3;

const fn nodes() -> usize {
    2
}

quorate::protocol! {
    pub protocol Outside;
    params { nodes = nodes() in 1..=LIMIT, spare = nodes() - 1 in 0..=LIMIT, last = { let nodes = 1; nodes + 1 } in 0..=3 }
    enum Msg { Vote(Term), Tree { root: Tree, rest: Option<Box<Self>> } }
    struct Tree { children: Children }
    struct Cached { term: Term, #[serde(skip)] cache: Cache }
    history History;
    role node: [Node; params.nodes] { saved terms: BTreeMap<Id, Term>, cached: Option<Cached> }
    always silent(node, history) { history.is_empty() || node.iter().all(|n| n.terms.is_empty()) }
}

impl Role for Node {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.broadcast(cx.peers(), Msg::Vote(Term(7)));
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let Msg::Vote(term) = msg else { return };
        self.terms.insert(cx.sender(), term);
        cx.record(term);
    }
}

#[test]
fn an_outside_type_is_shown_as_without_the_macro() {
    #[derive(Serialize)]
    enum Msg {
        Vote(Term),
    }

    assert_eq!(Value::of(&self::Msg::Vote(Term(7))), Value::of(&Msg::Vote(Term(7))));
    assert_has(&run(entry::<Outside>(), "check outside"), "silent is violated after 1 step");
}

/// The constants have the names of a parameter and of a role. One is imported.
#[allow(non_upper_case_globals)]
mod lower_case {
    use quorate::model::{Domain, Params as _};

    mod sizes {
        pub(super) const most: usize = 7;
    }
    use sizes::*;

    const nodes: usize = 5;

    quorate::protocol! {
        pub protocol LowerCase;
        params { nodes = 2 in 1..=3, most = 1 in 1..=3, spare = nodes.max(1) - 1 in 0..=most }
        enum Msg { Ping }
        role node: [Node; params.nodes] { seen: bool }
    }

    impl Role for Node {}

    #[test]
    fn a_default_uses_a_constant_that_is_named_like_a_parameter() {
        let spare = Params::schema().pop().unwrap();
        assert_eq!(spare.domain, Domain::Count { default: 4, bounds: 0..=7 });
    }
}
