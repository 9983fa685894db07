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
//! # `Role`
//!
//! Each call of a handler is one atomic step. `self` is the state of the node.
//!
//! | handler | runs | if you leave it out |
//! |---|---|---|
//! | `on_start(&mut self, cx: &mut Cx)` | at the start, and after each restart. The `saved` fields are already restored | nothing happens |
//! | `on_msg(&mut self, msg: Msg, cx: &mut Cx)` | when a message arrives | the node ignores all messages |
//! | `on_timer(&mut self, timer: Timer, cx: &mut Cx)` | when a timer fires | the check fails if a timer fires |
//! | `on_choice(&mut self, choice: Choice, cx: &mut Cx)` | with one of the options that the node passed to `cx.choose` | the check fails if the node has a choice |
//! | `on_tick(&mut self, protocol: &YourProtocol)` | in timed mode, when the node's clock ticks. It must not change `saved` fields | nothing happens |
//!
//! [`model::Role`](crate::model::Role) is a different trait. You need it only if you write a protocol without the macro.
//!
//! # `Cx`
//!
//! `Cx` is an alias of [`Context`] for your protocol. A handler does no I/O, and calls these methods instead:
//!
//! | to | use |
//! |---|---|
//! | send a message | [`send`](Context::send), [`reply`](Context::reply), [`broadcast`](Context::broadcast) |
//! | name a node | [`id`](Context::id), [`sender`](Context::sender), [`peers`](Context::peers), or a role, as in `cx.server` |
//! | use a timer | [`set_timer`](Context::set_timer), [`set_timer_ms`](Context::set_timer_ms), [`cancel_timer`](Context::cancel_timer) |
//! | let the search try several options | [`choose`](Context::choose), [`choose_for`](Context::choose_for) |
//! | record something for the properties | [`record`](Context::record), [`invoke`](Context::invoke), [`complete`](Context::complete) |
//! | read a parameter | `cx.params.clients` |
//! | test whether a deviation is on | `cx.has(Deviation::NoSave)` |
//! | call a method of your protocol | `cx.is_quorum(votes)` |

#[cfg(doc)]
use super::Context;
