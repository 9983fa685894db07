//! The trait `Role` and the type `Cx`, which [`protocol!`](crate::protocol) generates.
//!
//! The macro defines both in your own module, because they mention your `Msg`, `Timer` and `Choice`. You do not import
//! them. Write one `impl Role` for each role, with only the handlers that the role needs:
//!
//! ```
//! quorate::protocol! {
//!     protocol Approval;
//!     enum Msg { Request, Answer(bool) }
//!     enum Timer { GiveUp }
//!     enum Choice { Approve, Reject }
//!     role client: Client { is_approved: Option<bool> }
//!     role server: Server {}
//!     eventually decides(client) { client.is_approved.is_some() }
//! }
//!
//! impl Role for Client {
//!     fn on_start(&mut self, cx: &mut Cx) {
//!         cx.send(cx.server, Msg::Request);
//!         cx.set_timer(Timer::GiveUp);
//!     }
//!
//!     fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
//!         if let (Msg::Answer(is_approved), None) = (msg, self.is_approved) {
//!             self.is_approved = Some(is_approved);
//!             cx.cancel_timer(Timer::GiveUp);
//!         }
//!     }
//!
//!     fn on_timer(&mut self, _: Timer, _: &mut Cx) {
//!         self.is_approved = Some(false);
//!     }
//! }
//!
//! impl Role for Server {
//!     fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
//!         cx.choose([Choice::Approve, Choice::Reject]);
//!     }
//!
//!     fn on_choice(&mut self, choice: Choice, cx: &mut Cx) {
//!         cx.send(cx.client, Msg::Answer(choice == Choice::Approve));
//!     }
//! }
//! # fn main() {}
//! ```
//!
//! Each call of a handler is one step, and `self` is the state of the node. `Cx` is an alias of [`Context`] for your protocol.
//! The manual lists the handlers, in `docs/macro.md`.

#[cfg(doc)]
use super::Context;
