//! The short form of a protocol: [`protocol!`](crate::protocol), and what its handlers and conditions use.
//!
//! The macro has the declarations. It generates a [`Protocol`](crate::model::Protocol) and an ordinary stateright
//! actor. Handlers are plain Rust after it. [`handlers`] describes the generated `Role` and `Cx` that they use.
//!
//! ```
//! quorate::protocol! {
//!     /// A counter that loses updates.
//!     protocol Counter;
//!     params { clients = 2 in 1..=4 }
//!     enum Msg { Read, Number(usize), Write(usize), Written }
//!     role server: Server { number: usize }
//!     role client: [Client; params.clients] { added: bool }
//!     always no_lost_update(server, client) { client.iter().filter(|c| c.added).count() <= server.number }
//! }
//!
//! impl Role for Server {
//!     fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
//!         let Msg::Write(number) = msg else { return cx.reply(Msg::Number(self.number)) };
//!         self.number = number;
//!         cx.reply(Msg::Written);
//!     }
//! }
//!
//! impl Role for Client {
//!     fn on_start(&mut self, cx: &mut Cx) {
//!         cx.send(cx.server, Msg::Read);
//!     }
//!
//!     fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
//!         match msg {
//!             Msg::Number(number) => cx.reply(Msg::Write(number + 1)),
//!             _ => self.added = true,
//!         }
//!     }
//! }
//! # fn main() {}
//! ```
//!
//! # The parts of a declaration
//!
//! `protocol Name;` comes first, and `pub` before it makes the generated types public. Names become kebab case in specs
//! and on the command line, except those of roles and parameters. A doc comment becomes the description of its part.
//!
//! | part | meaning |
//! |---|---|
//! | `name "…";` `title "…";` `source "…";` `modelled "…";` `left_out "…";` | the [card](crate::model::ProtocolInfo) |
//! | `params { n = 3 in 1..=5, fenced = true, mode = Mode::Fast }` | the struct `Params`: numbers, flags, and enums of this declaration. `params Sizes { … }` gives it another name, and `Figure8 = "figure-8"` in an enum names an option. Defaults and bounds are constants |
//! | `deviations { NoSave breaks durable, Resend harmless }` | the enum `Deviation` |
//! | `enum …`, `struct …`, `type …` | data, with the traits that a state needs. `Msg`, `Timer` and `Choice` are the inputs of handlers, and must be declared here |
//! | `let quorum: usize = params.n / 2 + 1;` | a field of the protocol, for a value that depends on parameters |
//! | `require quorum <= params.n, "…";` | refuses an instance, with a format string |
//! | `role server: Server { saved term: u8, left: usize = params.n }` | a role with one node |
//! | `role client: [Client; params.n] { … }` | a role with several nodes |
//! | `role backup: Server;` | a role with the struct and the handlers of an earlier one |
//! | `history BTreeSet<Fact>;` | what [`Context::record`] adds to: any [`History`](crate::model::History), with `= first` unless it has a default |
//! | `calls Register;` | what [`Context::invoke`] and [`Context::complete`] add to: the [calls](crate::model::Operations) of a [`Sequential`](crate::model::Sequential) object |
//! | `network Fifo;` | the [network](crate::model::NetworkKind) that the protocol assumes |
//! | `timed { tick_ms = 1000, delay = 1 }` | the protocol assumes [timed mode](crate::model::Protocol::TIME): a message takes at most `delay` ticks, and clocks are perfect. A choice may stay open for any time, unless you add `choices = "at-once"` |
//! | `connect client, server => Msg::Closed;` | the nodes of two roles have [connections](crate::model::Protocol::closed), and get this notice when one closes. The network becomes `Fifo` |
//! | `symmetric client;` | roles whose nodes are interchangeable, for `--reduce symmetry`. Without this part, the faster searches try each role. Declared data gets its [`Rename`](crate::model::Rename) |
//! | `always name(server, client) { … }` | a property |
//! | `refines name(server) -> Commit { … }` | a [`Refinement`]: the body maps the nodes to an [`Abstract`] state |
//! | `assume name(server) { … }` | an [assumption](crate::model::Assumption) that a check can name |
//! | `given name(server) { … }` | an assumption that describes the real system. A check makes it [by default](crate::model::Protocol::GIVEN) |
//! | `labels { … }` | the table of [`labels!`](crate::labels) |
//! | `properties more();` | an expression for further [`Property`](crate::model::Property)s in the long form: a `Vec<Property<Name>>` |
//! | `impl { … }` | any other item of [`Protocol`](crate::model::Protocol). It replaces a generated one |
//!
//! The macro also defines `Role`, `Cx`, `State` and `Saved`, so a module has one protocol. If the protocol declares a
//! `State` or a `Saved` of its own, the generated one is `NodeState` or `NodeSaved`. The macro imports the
//! [`prelude`]. An enum without fields is `Copy`; give other data `#[derive(Copy)]` if you want that. Expressions can use `params`,
//! `deviations`, and the roles and `let`s before them. A role stands for its id, or for the slice of its ids.
//!
//! # Roles
//!
//! A role is a struct. A field starts with its default, or with the expression after `=`, which can also use the node's
//! `id` and its `index` in the role. A field that is `saved` survives a crash. When a handler changes one, the save
//! comes before its messages.
//!
//! [`impl Role`](handlers) has any of `on_start`, `on_msg`, `on_timer` and `on_choice`, which get a [`Context`], and `on_tick` for a
//! node that reads its clock in timed mode. A field that is a store [counts its times down](crate::model::CountDown)
//! without that.
//!
//! # Properties
//!
//! The kinds are `always`, `sometimes`, `always_step`, `no_deadlock`, `eventually`, `eventually_always`,
//! `always_possible` and `leads_to name(…) { request } => { answer }`. The body is true where all is well, or for
//! `sometimes` where the situation is reached. `under fairness` before it sets the
//! [fairness](crate::system::Fairness).
//!
//! The arguments say what the body reads: roles, `history`, `calls`, `in_flight`, `params` and `protocol`. A role is a
//! [`Seen`] node, or a slice of them. If the protocol has only `calls`, they are also its `history`. In `always_step` a node,
//! the history, the calls and the messages are each a [`Change`], and the body is evaluated for the steps that change one of them.
//! A role with several nodes is a slice of changes there: `server.iter().all(|n| n.after.term >= n.before.term)`.
//!
//! With `each` before a role, as in `leads_to served(each client) { client.waits } => { client.holds }`, the property is a
//! claim about each of its nodes. The body gets one node, and the evidence names it. `sometimes` and `refines` have no `each`.
//!
//! The evidence is the fields that the body names. For a sentence of your own, write `-> Option<Evidence>` before the
//! body, and return what a [long property](crate::model::Property) returns.
//!
//! A body is evaluated once for each value of the fields that it takes from nodes. The result of your own function or
//! method counts as a field, if it gets one node and otherwise only constants, `params` and `protocol`. A body reads whole
//! nodes if it compares two, or passes one together with a variable. So pass the fields instead.
//!
//! In `always_step` the body must also be plainly true when its fields do not change, as `n.after.term >= n.before.term`
//! is. Otherwise it reads whole nodes, to see every step. It is enough to start it with `n.after.term == n.before.term ||`.
//!
//! `in_flight`, or `history` together with a role, is evaluated
//! in every state, and the reduced search cannot decide it.
//!
//! # The same without the macro
//!
//! `protocol!` generates an `impl Actor` and an `impl Protocol`. This table translates between the two forms.
//!
//! | need | in `protocol!` | in `impl Protocol` |
//! |---|---|---|
//! | parameters | `params { ... }`, `require`, `let` | `type Params` from `params!`, and `new` |
//! | deviations | `deviations { ... }` | `type Deviation` from `deviations!` |
//! | nodes | `role`, and `impl Role` | `type Actor`, and `roster` |
//! | two roles with the same code | `role backup: Server;` after the role that defines `Server` | the same actor in `roster` |
//! | a save | a `saved` field | `out.save` in the actor. `on_start` gets the saved value |
//! | a history | `history`, and `cx.record` | `type History`, and `observe`, which derives facts from each step |
//! | calls of clients | `calls`, `cx.invoke` and `cx.complete` | `Operations` in the history, and `linearization` |
//! | properties | `always name(...) { ... }` | `properties`, with `by_nodes`, `by_history` or `by_world` |
//! | assumptions | `assume name(...) { ... }` | `assumptions` |
//! | symmetry | nothing; `symmetric` for `--reduce symmetry` | `symmetry` and `REDUCTIONS` |
//! | the network | `network Fifo;` | `network` |
//! | timed mode by default | `timed { tick_ms = 1000, delay = 1 }` | `TIME` |
//! | a node's clock | `on_tick` | `tick_clock` |
//! | connections | `connect client, store => Msg::Closed;` | `closed` |
//! | words for reports | `labels { ... }` | `labels!` |
//! | a budget of early timeouts | in `impl { ... }` | `AWAITED` |
//! | a timer that never has to fire | in `impl { ... }` | `is_fair` |
//! | resending without a timer | in `impl { ... }` | `RETRANSMISSION` |
//! | an assumption that enables a step, or bounds retries | in `impl { ... }` | `GUARDS`, `RETRY_BOUND` |
//! | a smaller history in proofs | outside the macro | [`history!`](crate::history), and `properties` with [`fields!`](crate::fields) |
//! | faults of disks with `try_save` or `sync` | only with your own actors | the trait `Disk`, and `storage_parts` |
//!
//! # Actors that exist already
//!
//! `role server: [MyActor; 3] = MyActor::new(index);` makes a role of any stateright actor. The expression can use
//! every role, the node's `id` and `index`, and `peers`, a `Vec` of the other ids of its role. All roles then have that
//! form and that type, and a condition reads each node with [`Seen::state`]. `params MyParams;` and
//! `deviations MyDeviation;` name types from [`params!`](crate::params) and [`deviations!`](crate::deviations).
//!
//! Messages and timers need `Ord`, as in an `ActorModel`. If a type of the actor lacks `Eq` or `Serialize`, all are shown
//! by their `Debug` text, and a message in `in_flight` dereferences to the actor's own. Symmetry, labels and the items of
//! `impl { ... }` that name these types need both traits.

mod calls;
mod context;
mod countdown;
mod found;
#[doc(alias("Role", "on_start", "on_msg", "on_timer", "on_choice", "on_tick"))]
pub mod handlers;
mod member;
mod outside;
mod permuting;
mod refinement;
mod seen;
mod setup;
mod with_calls;

pub use context::Context;
pub use member::Member;
pub use refinement::{Abstract, Refinement};
pub use seen::{Change, Seen, pairs};
pub use setup::{NoChoice, NoTimer};

/// The names that [`protocol!`](crate::protocol) imports, unless its roles are actors.
pub mod prelude {
    pub use std::collections::{BTreeMap, BTreeSet, VecDeque};

    pub use quorate_core::model::{Ids, Sequential};
    pub use quorate_core::system::{Evidence, Fairness, Level};

    pub use crate::Id;
}

/// What the generated code uses.
pub(crate) mod generated {
    pub use super::calls::{ByResults, Incomparable, Taken, Visit, taken};
    pub use super::context::{Input, Roles};
    pub use super::countdown::{Field, Timeless};
    pub use super::found::Found;
    pub use super::member::{current, facts, tick};
    pub use super::outside::{Checked, OutsideTypes, Same, is_data, is_parameter};
    pub use super::permuting::{ByClone, ByPermute, ByRename, Permuting};
    pub use super::seen::{change, each_change, for_each, seen, subjects};
    pub use super::setup::{Initial, NextIds};
    pub use super::with_calls::{FactOrCall, WithCalls};

    /// Stands in for the messages of a protocol that declares none, so that only that mistake is reported.
    pub mod no_messages {
        /// No message.
        pub type Msg = ();
    }
}

/// Defines `main` with the whole command line, and `CATALOGUE` with these protocols, for
/// [`assert_spec!`](crate::assert_spec).
///
/// ```ignore
/// quorate::main!(Counter, lock::Lock);
/// ```
#[cfg(feature = "commands")]
#[macro_export]
macro_rules! main {
    ($($protocol:ty),+ $(,)?) => {
        /// The protocols of this program.
        pub const CATALOGUE: &[&dyn $crate::cluster::Entry] = &[$($crate::cluster::entry::<$protocol>()),+];

        fn main() -> ::std::process::ExitCode {
            $crate::cli::main(CATALOGUE)
        }
    };
}
