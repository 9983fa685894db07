//! The properties: when the breaker opens, what goes through, what closes it.

use quorate::model::{Node, Property};
use quorate::system::Evidence;

use super::breaker::Breaker;
use super::{Caller, CircuitBreaker, Member, State};

/// All properties.
pub(super) fn all() -> Vec<Property<CircuitBreaker>> {
    vec![
        Property::always("opens", "The breaker is open after `threshold` consecutive failures")
            .by_nodes(caller, too_many),
        Property::always_step("no-call-while-open", "No call is made while the breaker is open")
            .by_nodes(caller, call_while_open),
        Property::always("one-probe", "A half-open breaker allows one probe at a time").by_nodes(caller, two_probes),
        Property::always_step("only-a-probe-closes", "The breaker closes only when a probe succeeds")
            .by_nodes(caller, closed_by_another),
        Property::eventually_always("recovers", "The breaker eventually stays closed if the service stays healthy")
            .by_nodes(caller, not_closed),
        Property::sometimes("opened", "The breaker is open").by_nodes(caller, |_: &CircuitBreaker, all| {
            let me = of(all).filter(|me| me.breaker == Breaker::Open)?;
            Some(Evidence::new(format!("the breaker is open, with {} calls in progress", me.calls.len())))
        }),
        Property::sometimes("probed", "A probe starts while calls from before the opening are in progress").by_nodes(
            caller,
            |_: &CircuitBreaker, all| {
                let me = of(all).filter(|me| me.breaker == Breaker::HalfOpen && me.probes() == 1)?;
                (me.calls.len() > 1).then(|| Evidence::new("a probe and another call are in progress"))
            },
        ),
    ]
}

fn caller(_: &CircuitBreaker, node: &Node<'_, Member>) -> Option<Caller> {
    if let State::Caller(me) = node.state? { Some(me.clone()) } else { None }
}

fn of(all: &[Option<Caller>]) -> Option<&Caller> {
    all.iter().flatten().next()
}

fn too_many(it: &CircuitBreaker, all: &[Option<Caller>]) -> Option<Evidence> {
    match of(all)?.breaker {
        Breaker::Closed { failures } if failures >= it.params.threshold => {
            Some(Evidence::new(format!("{failures} consecutive calls have failed, but the breaker is closed")))
        }
        Breaker::Closed { .. } | Breaker::Open | Breaker::HalfOpen => None,
    }
}

fn call_while_open(_: &CircuitBreaker, before: &[Option<Caller>], after: &[Option<Caller>]) -> Option<Evidence> {
    let before = of(before)?;
    let after = of(after)?;
    let number = after.calls.keys().find(|number| !before.calls.contains_key(number))?;
    (before.breaker == Breaker::Open).then(|| Evidence::new(format!("call {number} is made while the breaker is open")))
}

fn two_probes(_: &CircuitBreaker, all: &[Option<Caller>]) -> Option<Evidence> {
    let probes = of(all)?.probes();
    (probes > 1).then(|| Evidence::new(format!("{probes} probes are in progress")))
}

fn closed_by_another(_: &CircuitBreaker, before: &[Option<Caller>], after: &[Option<Caller>]) -> Option<Evidence> {
    let before = of(before)?;
    let after = of(after)?;
    let is_closed = |me: &Caller| matches!(me.breaker, Breaker::Closed { .. });
    let by_probe = before.calls.iter().any(|(number, call)| call.is_probe && !after.calls.contains_key(number));
    let is_wrong = !is_closed(before) && is_closed(after) && !by_probe;
    is_wrong.then(|| Evidence::new("the breaker closes on the reply to a call from before it opened"))
}

fn not_closed(_: &CircuitBreaker, all: &[Option<Caller>]) -> Option<Evidence> {
    let what = match of(all)?.breaker {
        Breaker::Closed { .. } => return None,
        Breaker::Open => "the breaker is open",
        Breaker::HalfOpen => "the breaker is half-open",
    };
    Some(Evidence::new(what))
}
