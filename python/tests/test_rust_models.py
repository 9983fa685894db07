"""A pass in Rust has judged something, and does not depend on a hash map, the wall clock or the compiler's flags."""

from support import Case

LOCK = """
quorate::protocol! {
    protocol Model;
    params { asks: bool = true, audits: bool = false }
    enum Msg { Acquire, Granted }
    role lock: Lock { is_held: bool }
    role audit: Audit { is_told: bool }
    role worker: [Worker; 2] { works: bool }
    always one_at_a_time(worker) { worker.iter().filter(|it| it.works).count() <= 1 }
}
impl Role for Lock {
    fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
        if !std::mem::replace(&mut self.is_held, true) { cx.reply(Msg::Granted) }
        if cx.params.audits { cx.send(cx.audit, Msg::Granted) }
    }
}
impl Role for Audit {
    fn on_msg(&mut self, _: Msg, _: &mut Cx) { self.is_told = true }
}
impl Role for Worker {
    fn on_start(&mut self, cx: &mut Cx) {
        if cx.params.asks { cx.send(cx.lock, Msg::Acquire) }
    }
    fn on_msg(&mut self, _: Msg, _: &mut Cx) { self.works = true }
}
"""

REGISTER = """
quorate::protocol! {
    protocol Model;
    params { forgets: bool = false, overlaps: bool = false }
    enum Msg { Go }
    enum Op { Write(u8), Read }
    #[derive(Default)]
    struct Cell(u8);
    calls Cell;
    role client: Client { count: u8 }
    always linearizable(calls) { calls.is_linearizable(Cell::default()) }
}
impl Sequential for Cell {
    type Operation = Op;
    type Answer = u8;
    fn apply(&mut self, op: &Op) -> u8 {
        if let Op::Write(value) = op { self.0 = *value }
        self.0
    }
}
impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.invoke(Op::Write(1));
        if cx.params.overlaps { cx.invoke(Op::Read) }
        cx.send(cx.id(), Msg::Go);
    }
    fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
        self.count += 1;
        if self.count == 1 || !cx.params.forgets { cx.complete(1) }
        if self.count == 1 {
            cx.invoke(Op::Read);
            cx.send(cx.id(), Msg::Go);
        }
    }
}
"""

DESIGN = """
use quorate::checker::*;
use stateright::{Model, Property};
#[derive(Clone)]
struct Stuck;
impl Model for Stuck {
    type State = u8;
    type Action = ();
    fn init_states(&self) -> Vec<u8> { vec![0] }
    fn actions(&self, _: &u8, _: &mut Vec<()>) {}
    fn next_state(&self, state: &u8, (): ()) -> Option<u8> { Some(state + 1) }
    fn properties(&self) -> Vec<Property<Self>> { vec![Property::always("small", |_, state| *state < 2)] }
}
fn main() -> std::process::ExitCode { quorate::cli::main(&[&model_entry("stuck", |()| Stuck.quorate())]) }
"""

# In both, a client writes to the first server of a set, and only server 0 may get writes.
SET_IN_LET = """
quorate::protocol! {
    protocol Model;
    params { sorts: bool = false }
    enum Msg { Write }
    let servers: std::collections::HashSet<usize> = [0, 1].into();
    role server: [Server; 2] { is_written: bool }
    role client: Client {}
    always backup_gets_no_write(server) { !server[1].is_written }
}
impl Role for Server {
    fn on_msg(&mut self, _: Msg, _: &mut Cx) { self.is_written = true }
}
impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        let first = if cx.params.sorts { cx.servers.iter().min() } else { cx.servers.iter().next() };
        cx.send(cx.server[*first.unwrap()], Msg::Write);
    }
}
"""

SET_IN_ACTOR = """
use std::borrow::Cow;
use quorate::checker::*;
use stateright::actor::{Actor, ActorModel, Id, Out};
struct Node(std::collections::HashSet<usize>);
impl Actor for Node {
    type Msg = ();
    type State = bool;
    type Storage = ();
    type Timer = ();
    type Random = ();
    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> bool {
        self.0.iter().FIRST().into_iter().for_each(|first| out.send(Id::from(*first), ()));
        false
    }
    fn on_msg(&self, _: Id, is_written: &mut Cow<bool>, _: Id, (): (), _: &mut Out<Self>) {
        *is_written.to_mut() = true;
    }
}
fn model() -> ActorModel<Node> {
    ActorModel::new((), ())
        .actors([Node([].into()), Node([].into()), Node([0, 1].into())])
        .property(stateright::Expectation::Always, "backup gets no write", |_, state| !*state.actor_states[1])
}
fn main() -> std::process::ExitCode { quorate::cli::main(&[&actor_entry("model", |()| model().quorate())]) }
"""

HASH_ORDER = "depends on the order of a hash map"


class RustModels(Case):
    def setUp(self) -> None:
        super().setUp()
        # The models are tiny, so optimising them would take longer than their searches.
        self.env |= {"RUSTFLAGS": "-Copt-level=0", "XDG_CACHE_HOME": str(self.folder / "cache")}

    def test_a_model_without_a_step_is_not_tested(self) -> None:
        self.write("model.rs", LOCK)
        for options in ("", "--search reduced", "--crashes 1"):
            with self.subTest(options):
                self.quorate(f"check model.rs -p asks=false {options}", 3, "not tested: the model takes no step")

        self.write("design.rs", DESIGN)
        self.quorate("check design.rs", 3, "small is not tested: the model takes no step")

    def test_a_role_that_acts_in_no_check_gets_a_warning(self) -> None:
        self.write("model.rs", LOCK)
        for search in ("full", "reduced"):
            with self.subTest(search):
                printed = self.quorate(f"check model.rs --search {search}", 0, "the role `audit` never acts")
                self.assertEqual(printed.count("never acts"), 1)
        self.quorate("check model.rs --deny never-ran", 3)

        checks = "[[check]]\nname = 'plain'\n[[check]]\nname = 'audited'\nparams.audits = true"
        self.write("spec.toml", f"protocol = 'model.rs'\n{checks}")
        self.quorate("check spec.toml --deny warnings", 0)

    def test_each_call_must_get_an_answer_of_its_own(self) -> None:
        self.write("model.rs", REGISTER)
        self.quorate("check model.rs --deny warnings", 0)
        self.quorate("check model.rs -p forgets=true", 3, "`Read` is invoked, and returns in no run")
        self.quorate("check model.rs -p overlaps=true", 2, "cannot tell which one returns")

    def test_the_order_of_a_hash_set_in_a_let_is_refused(self) -> None:
        self.write("model.rs", SET_IN_LET)
        self.quorate("check model.rs", 2, HASH_ORDER)
        self.quorate("check model.rs -p sorts=true", 0)

    def test_the_order_of_a_hash_set_in_an_actor_is_refused(self) -> None:
        self.write("model.rs", SET_IN_ACTOR.replace("FIRST", "next"))
        self.quorate("check model.rs", 2, HASH_ORDER)
        self.write("model.rs", SET_IN_ACTOR.replace("FIRST", "min"))
        self.quorate("check model.rs", 0)

    def test_a_read_of_the_wall_clock_is_refused_in_any_module(self) -> None:
        self.write("clock.rs", "pub fn is_late() -> bool { std::time::UNIX_EPOCH.elapsed().unwrap().is_zero() }")
        self.write("model.rs", f"mod clock;{LOCK}")
        self.quorate("check model.rs", 0)
        self.write("model.rs", f"mod clock;{LOCK}".replace("if !std::mem", "if clock::is_late() || !std::mem"))
        self.quorate("check model.rs", 2, "`is_late` in clock.rs reads the wall clock")

    def test_a_flag_that_turns_off_a_check_is_refused(self) -> None:
        self.write("model.rs", LOCK)
        for option in ("debug-assertions=off", "overflow-checks=no", "panic=abort"):
            with self.subTest(option):
                self.env["RUSTFLAGS"] = f"-C {option}"
                self.quorate("check model.rs", 2, f"RUSTFLAGS has `-C {option}`")

        del self.env["RUSTFLAGS"]
        self.quorate("new mine", 0)
        self.write("mine/.cargo/config.toml", "build.rustflags = ['-C', 'debug-assertions=n']")
        self.quorate("check --load mine model", 2, "config.toml has `-C debug-assertions=n`")
