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
//! The manual has the reference of the declarations, in `docs/macro.md`.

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

    pub use quorate_cluster::model::{Ids, Sequential};
    pub use quorate_system::system::{Evidence, Fairness, Level};

    pub use crate::Id;
}

/// What the generated code uses.
pub(crate) mod generated {
    pub use super::calls::{ByResults, Incomparable, Taken, Visit, taken};
    pub use super::context::{HasStorage, Input, Roles};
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
