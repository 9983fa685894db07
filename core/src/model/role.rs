//! Roles: each is a struct with handlers on its own state, and [`roles!`](crate::roles) makes one actor of them.

use std::borrow::Cow;
use std::fmt::Debug;
use std::hash::Hash;
use std::marker::PhantomData;

use stateright::actor::{Actor, Id, Out};

/// What the roles of a protocol have in common: messages, timers, random choices and storage, in the order of
/// stateright's [`Command`](stateright::actor::Command).
///
/// A protocol defines this alias once, next to its messages. Handlers write to an `Out<Commands>`, so a role does not
/// depend on the other roles or on the combined actor.
///
/// ```
/// # #[derive(Clone, Debug, PartialEq, Eq, Hash)]
/// # pub enum Msg { Ping }
/// # #[derive(Clone, Debug, PartialEq, Eq, Hash)]
/// # pub struct Retry;
/// pub type Commands = quorate::model::Commands<Msg, Retry>;
/// ```
///
/// It implements `Actor`, as a no-op, only because `Out` requires that.
pub struct Commands<Msg, Timer = (), Random = (), Storage = ()>(PhantomData<(Msg, Timer, Random, Storage)>);

impl<Msg, Timer, Random, Storage> Actor for Commands<Msg, Timer, Random, Storage>
where
    Msg: Clone + Debug + Eq + Hash,
    Timer: Clone + Debug + Eq + Hash,
    Random: Clone + Debug + Ord + Hash,
    Storage: Clone + Debug + PartialEq + Hash,
{
    type Msg = Msg;
    type Timer = Timer;
    type State = ();
    type Storage = Storage;
    type Random = Random;

    fn on_start(&self, _: Id, _: &Option<Storage>, _: &mut Out<Self>) {}
}

/// One role of a protocol: the handlers of an [`Actor`], on the state of this role alone.
///
/// If you use `protocol!`, this is not your `Role`. The macro generates its own, which `quorate::short::handlers` describes.
///
/// A handler changes its state in place. A state that is equal afterwards counts as unchanged. Events without a handler
/// are ignored. See [`roles!`](crate::roles) for an example.
#[allow(unused_variables, reason = "the defaults ignore their arguments")]
pub trait Role {
    /// Messages, timers, random choices and storage: the same [`Commands`] for all roles of a protocol.
    type Commands: Actor;
    /// The volatile state; `()` if the role remembers nothing.
    type State;

    /// Called at the start and after a crash. `saved` is the last saved value, if any.
    fn on_start(
        &self,
        id: Id,
        saved: Option<&<Self::Commands as Actor>::Storage>,
        out: &mut Out<Self::Commands>,
    ) -> Self::State;

    /// Receives a message.
    fn on_msg(
        &self,
        id: Id,
        state: &mut Self::State,
        src: Id,
        msg: <Self::Commands as Actor>::Msg,
        out: &mut Out<Self::Commands>,
    ) {
    }

    /// A timer has fired.
    fn on_timeout(
        &self,
        id: Id,
        state: &mut Self::State,
        timer: &<Self::Commands as Actor>::Timer,
        out: &mut Out<Self::Commands>,
    ) {
    }

    /// A random choice is made.
    fn on_random(
        &self,
        id: Id,
        state: &mut Self::State,
        random: &<Self::Commands as Actor>::Random,
        out: &mut Out<Self::Commands>,
    ) {
    }
}

/// Runs `handler` on a copy of `state` and writes it back only if it differs, because stateright treats any write as a
/// change.
#[inline]
pub fn handle<A, C, S>(state: &mut Cow<'_, S>, out: &mut Out<A>, handler: impl FnOnce(&mut S, &mut Out<C>))
where
    A: Actor,
    C: Actor<Msg = A::Msg, Timer = A::Timer, Random = A::Random, Storage = A::Storage>,
    S: Clone + PartialEq,
{
    let mut next = S::clone(state);
    let mut commands = Out::new();
    handler(&mut next, &mut commands);
    out.append(&mut commands);
    if next != **state {
        *state = Cow::Owned(next);
    }
}

/// Makes one [`Actor`] of several [`Role`](crate::model::Role)s: an enum of the roles, and an enum of their states.
///
/// Both enums are emitted as written, with their documentation and derives. List the states in the order of the roles.
/// Each state variant holds its role's `State` in one named or unnamed field, or has no field if that type is `()`.
/// A role without a field, such as a node that stays silent, has no state and ignores every event.
///
/// A variant may also hold values that are no role, such as a server that several protocols share. A closure then makes
/// the role from references to them: `Store(Server, bool) => |server, syncs| Store::new(server, *syncs)`. The first
/// variant with a field must hold a role.
///
/// ```
/// use quorate::model::Role;
/// use quorate::serde::Serialize;
/// use quorate::{Id, Out};
///
/// #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
/// #[serde(crate = "quorate::serde")]
/// pub enum Msg {
///     Add(u32),
///     Added,
/// }
///
/// type Commands = quorate::model::Commands<Msg>;
///
/// #[derive(Clone)]
/// pub struct Client {
///     server: Id,
/// }
///
/// impl Role for Client {
///     type Commands = Commands;
///     type State = bool;
///
///     fn on_start(&self, _: Id, _: Option<&()>, out: &mut Out<Commands>) -> bool {
///         out.send(self.server, Msg::Add(1));
///         false
///     }
///
///     fn on_msg(&self, _: Id, is_done: &mut bool, _: Id, msg: Msg, _: &mut Out<Commands>) {
///         *is_done |= msg == Msg::Added;
///     }
/// }
///
/// #[derive(Clone)]
/// pub struct Server;
///
/// impl Role for Server {
///     type Commands = Commands;
///     type State = u32;
///
///     fn on_start(&self, _: Id, _: Option<&()>, _: &mut Out<Commands>) -> u32 {
///         0
///     }
///
///     fn on_msg(&self, _: Id, sum: &mut u32, src: Id, msg: Msg, out: &mut Out<Commands>) {
///         if let Msg::Add(number) = msg {
///             *sum += number;
///             out.send(src, Msg::Added);
///         }
///     }
/// }
///
/// quorate::roles! {
///     #[derive(Clone)]
///     pub enum Member {
///         Client(Client),
///         Server(Server),
///     }
///
///     #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
///     #[serde(crate = "quorate::serde")]
///     pub enum State {
///         Client { is_done: bool },
///         Server(u32),
///     }
/// }
///
/// let roster = quorate::model::Roster::new()
///     .role("server", [Member::Server(Server)])
///     .role("client", vec![Member::Client(Client { server: Id::from(0) }); 2]);
/// # drop(roster);
/// ```
#[macro_export]
macro_rules! roles {
    (
        $(#[$member_meta:meta])*
        $member_vis:vis enum $member:ident {
            $(
                $(#[$role_meta:meta])*
                $role:ident $(($($actor:ty),+))? $(=> |$($held:ident),+| $adapter:expr)?
            ),+ $(,)?
        }

        $(#[$state_meta:meta])*
        $state_vis:vis enum $state:ident {
            $(
                $(#[$own_meta:meta])*
                $own:ident $(($unnamed:ty))? $({ $(#[$field_meta:meta])* $field:ident: $named:ty $(,)? })?
            ),+ $(,)?
        }
    ) => {
        $(#[$member_meta])*
        $member_vis enum $member {
            $($(#[$role_meta])* $role $(($($actor),+))?),+
        }

        $(#[$state_meta])*
        $state_vis enum $state {
            $($(#[$own_meta])* $own $(($unnamed))? $({ $(#[$field_meta])* $field: $named })?),+
        }

        impl $crate::Actor for $member {
            type Msg = <$crate::roles!(@commands $($($($actor,)+)?)+) as $crate::Actor>::Msg;
            type Timer = <$crate::roles!(@commands $($($($actor,)+)?)+) as $crate::Actor>::Timer;
            type State = $state;
            type Storage = <$crate::roles!(@commands $($($($actor,)+)?)+) as $crate::Actor>::Storage;
            type Random = <$crate::roles!(@commands $($($($actor,)+)?)+) as $crate::Actor>::Random;

            /// The path of the role's type. The explorer finds the handlers by it.
            fn name(&self) -> ::std::string::String {
                match self {
                    $($crate::roles!(@member $member $role role [$($($actor),+)?] [$($($held),+)?]) => {
                        let role = $crate::roles!(@role role [$($($actor),+)?] [$($adapter)?]);
                        ::std::string::String::from(::std::any::type_name_of_val(role))
                    })+
                }
            }

            fn on_start(&self, id: $crate::Id, saved: &Option<Self::Storage>, out: &mut $crate::Out<Self>) -> $state {
                let mut commands = $crate::Out::new();
                let state = match self {
                    $($crate::roles!(@member $member $role role [$($($actor),+)?] [$($($held),+)?]) => {
                        let $crate::roles!(@own own $(($unnamed))? $({ $field })?) = $crate::roles!(
                            @call role [$($($actor),+)?] [$($adapter)?] on_start(id, saved.as_ref(), &mut commands)
                        );
                        $crate::roles!(@variant $state $own own $(($unnamed))? $({ $field })?)
                    })+
                };
                out.append(&mut commands);
                state
            }

            fn on_msg(
                &self,
                id: $crate::Id,
                state: &mut ::std::borrow::Cow<'_, $state>,
                src: $crate::Id,
                msg: Self::Msg,
                out: &mut $crate::Out<Self>,
            ) {
                $crate::model::handle(state, out, |state, out| match (self, state) {
                    $((
                        $crate::roles!(@member $member $role role [$($($actor),+)?] [$($($held),+)?]),
                        $crate::roles!(@variant $state $own own $(($unnamed))? $({ $field })?),
                    ) => {
                        $crate::roles!(@call role [$($($actor),+)?] [$($adapter)?] on_msg(
                            id, $crate::roles!(@borrowed own $(($unnamed))? $({ $field })?), src, msg, out
                        ));
                    })+
                    #[allow(unreachable_patterns, reason = "there may be one role")]
                    _ => unreachable!("a member has the state of its own role"),
                });
            }

            fn on_timeout(
                &self,
                id: $crate::Id,
                state: &mut ::std::borrow::Cow<'_, $state>,
                timer: &Self::Timer,
                out: &mut $crate::Out<Self>,
            ) {
                $crate::model::handle(state, out, |state, out| match (self, state) {
                    $((
                        $crate::roles!(@member $member $role role [$($($actor),+)?] [$($($held),+)?]),
                        $crate::roles!(@variant $state $own own $(($unnamed))? $({ $field })?),
                    ) => {
                        $crate::roles!(@call role [$($($actor),+)?] [$($adapter)?] on_timeout(
                            id, $crate::roles!(@borrowed own $(($unnamed))? $({ $field })?), timer, out
                        ));
                    })+
                    #[allow(unreachable_patterns, reason = "there may be one role")]
                    _ => unreachable!("a member has the state of its own role"),
                });
            }

            fn on_random(
                &self,
                id: $crate::Id,
                state: &mut ::std::borrow::Cow<'_, $state>,
                random: &Self::Random,
                out: &mut $crate::Out<Self>,
            ) {
                $crate::model::handle(state, out, |state, out| match (self, state) {
                    $((
                        $crate::roles!(@member $member $role role [$($($actor),+)?] [$($($held),+)?]),
                        $crate::roles!(@variant $state $own own $(($unnamed))? $({ $field })?),
                    ) => {
                        $crate::roles!(@call role [$($($actor),+)?] [$($adapter)?] on_random(
                            id, $crate::roles!(@borrowed own $(($unnamed))? $({ $field })?), random, out
                        ));
                    })+
                    #[allow(unreachable_patterns, reason = "there may be one role")]
                    _ => unreachable!("a member has the state of its own role"),
                });
            }
        }
    };

    // All roles share the commands of the first.
    (@commands $first:ty, $($other:ty,)*) => { <$first as $crate::model::Role>::Commands };

    // A member, as a pattern.
    (@member $member:ident $variant:ident $role:ident [] []) => { $member::$variant };
    (@member $member:ident $variant:ident $role:ident [$actor:ty] []) => { $member::$variant($role) };
    (@member $member:ident $variant:ident $role:ident $actors:tt [$($held:ident),+]) => { $member::$variant($($held),+) };

    // A reference to the role of a member that has matched.
    (@role $role:ident [] []) => { &() };
    (@role $role:ident [$actor:ty] []) => { $role };
    (@role $role:ident $actors:tt [$adapter:expr]) => { &$adapter };

    // The call of a handler, if the role has any.
    (@call $role:ident [] [] $handler:ident $arguments:tt) => { () };
    (@call $role:ident $actors:tt $adapter:tt $handler:ident($($argument:tt)*)) => {
        $crate::model::Role::$handler($crate::roles!(@role $role $actors $adapter), $($argument)*)
    };

    // A variant that holds a role's state, as a pattern or a value.
    (@variant $state:ident $variant:ident $own:ident) => { $state::$variant };
    (@variant $state:ident $variant:ident $own:ident ($unnamed:ty)) => { $state::$variant($own) };
    (@variant $state:ident $variant:ident $own:ident { $field:ident }) => { $state::$variant { $field: $own } };

    // The role's state, as a pattern or borrowed from the variant.
    (@own $own:ident) => { () };
    (@own $own:ident $held:tt) => { $own };
    (@borrowed $own:ident) => { &mut () };
    (@borrowed $own:ident $held:tt) => { $own };
}

#[cfg(test)]
mod tests {
    use serde::Serialize;
    use stateright::actor::{is_no_op, model_timeout};

    use super::*;

    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
    enum Msg {
        Read,
        Set(u32),
    }

    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
    struct Tick;

    type Commands = super::Commands<Msg, Tick, u32, u32>;

    /// Stores a number.
    #[derive(Clone, Debug)]
    struct Register;

    impl Role for Register {
        type Commands = Commands;
        type State = u32;

        fn on_start(&self, _: Id, saved: Option<&u32>, out: &mut Out<Commands>) -> u32 {
            out.set_timer(Tick, model_timeout());
            saved.copied().unwrap_or_default()
        }

        fn on_msg(&self, _: Id, number: &mut u32, _: Id, msg: Msg, out: &mut Out<Commands>) {
            if let Msg::Set(new) = msg {
                *number = new;
                if new > 9 {
                    out.save(new);
                    out.choose_random("next", vec![new]);
                }
            }
        }

        fn on_timeout(&self, _: Id, number: &mut u32, Tick: &Tick, _: &mut Out<Commands>) {
            *number += 1;
        }

        fn on_random(&self, _: Id, number: &mut u32, random: &u32, _: &mut Out<Commands>) {
            *number += random;
        }
    }

    /// A stateless role that forwards messages.
    #[derive(Clone, Debug)]
    struct Relay(Id);

    impl Role for Relay {
        type Commands = Commands;
        type State = ();

        fn on_start(&self, _: Id, _: Option<&u32>, _: &mut Out<Commands>) {}

        fn on_msg(&self, _: Id, (): &mut (), _: Id, msg: Msg, out: &mut Out<Commands>) {
            out.send(self.0, msg);
        }
    }

    crate::roles! {
        #[derive(Clone, Debug)]
        enum Member {
            Silent,
            Named(Register),
            Unnamed(Register),
            Relay(Relay),
            Sum(usize, usize) => |one, other| Relay(Id::from(one + other)),
        }

        #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
        enum State {
            Silent,
            Named { number: u32 },
            Unnamed(u32),
            Relay,
            Sum,
        }
    }

    const ID: usize = 0;

    fn receive(member: &Member, before: &State, msg: Msg) -> (Option<State>, Vec<String>) {
        let mut state = Cow::Borrowed(before);
        let mut out = Out::new();
        member.on_msg(ID.into(), &mut state, ID.into(), msg, &mut out);
        let is_idle = is_no_op::<Member>(&state, &out);
        let after = if let Cow::Owned(after) = state { Some(after) } else { None };
        let commands: Vec<String> = out.iter().map(|command| format!("{command:?}")).collect();
        assert_eq!(is_idle, after.is_none() && commands.is_empty());
        (after, commands)
    }

    #[test]
    fn a_state_that_stays_equal_is_no_change() {
        let member = Member::Unnamed(Register);
        let before = State::Unnamed(3);
        assert_eq!(receive(&member, &before, Msg::Read), (None, vec![]));
        assert_eq!(receive(&member, &before, Msg::Set(3)), (None, vec![]));
        assert_eq!(receive(&member, &before, Msg::Set(4)), (Some(State::Unnamed(4)), vec![]));
    }

    #[test]
    fn commands_of_a_role_are_those_of_the_member() {
        let (_, commands) = receive(&Member::Named(Register), &State::Named { number: 0 }, Msg::Set(10));
        assert_eq!(commands, ["Save(10)", "ChooseRandom(\"next\", [10])"]);
        let (after, commands) = receive(&Member::Relay(Relay(Id::from(7))), &State::Relay, Msg::Read);
        assert_eq!((after, commands), (None, vec!["Send(Id(7), Read)".to_owned()]));
        let mut out = Out::new();
        assert_eq!(Member::Unnamed(Register).on_start(ID.into(), &Some(5), &mut out), State::Unnamed(5));
        assert_eq!(out.len(), 1);
        assert_eq!(Member::Relay(Relay(ID.into())).on_start(ID.into(), &None, &mut Out::new()), State::Relay);
    }

    #[test]
    fn a_closure_makes_a_role_of_other_values() {
        assert_eq!(Member::Sum(3, 4).on_start(ID.into(), &None, &mut Out::new()), State::Sum);
        assert_eq!(receive(&Member::Sum(3, 4), &State::Sum, Msg::Read), (None, vec!["Send(Id(7), Read)".to_owned()]));
    }

    #[test]
    fn a_role_without_a_field_does_nothing() {
        let mut out = Out::new();
        assert_eq!((Member::Silent.on_start(ID.into(), &Some(5), &mut out), out.len()), (State::Silent, 0));
        assert_eq!(receive(&Member::Silent, &State::Silent, Msg::Set(10)), (None, vec![]));
    }

    #[test]
    fn each_event_reaches_its_handler() {
        let member = Member::Named(Register);
        let before = State::Named { number: 1 };
        let mut state = Cow::Borrowed(&before);
        member.on_timeout(ID.into(), &mut state, &Tick, &mut Out::new());
        assert_eq!(*state, State::Named { number: 2 });
        member.on_random(ID.into(), &mut state, &5, &mut Out::new());
        assert_eq!(*state, State::Named { number: 7 });
    }
}
