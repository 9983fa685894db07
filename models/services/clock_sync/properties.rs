//! The properties: how wrong an estimate can be, and what the clock shows.

use quorate::model::{Node, Property};
use quorate::system::Evidence;

use super::estimate::{Estimate, Timestamps};
use super::member::{ClientState, Member, State, has_stopped};
use super::{ClockSync, Formula};

/// An exchange and what the client concludes.
type Concluded = (Timestamps, Estimate);

/// All properties.
pub(super) fn all() -> Vec<Property<ClockSync>> {
    vec![
        Property::always("within-bound", "The offset is off by at most half the delay")
            .by_nodes(with_clock, out_of_bound),
        Property::always(
            "delay",
            "The computed delay is the transit time of the messages, plus the server's processing time for Cristian",
        )
        .by_nodes(concluded, wrong_delay),
        Property::always("translation-invariant", "When both clocks are a tick ahead, the offset is the same")
            .by_nodes(concluded, changed_by_shift),
        Property::always_step("monotone", "The client's clock never goes backwards").by_nodes(shows, went_back),
        Property::eventually("synchronized", "The client eventually has an estimate of the offset")
            .by_nodes(concluded, |_, all| {
                the(all).is_none().then(|| Evidence::new("the client does not know the offset"))
            }),
        Property::sometimes("asymmetric", "The estimate is off: one direction takes longer than the other").by_nodes(
            with_clock,
            |it, all| {
                let (estimate, ahead) = estimate_and_offset(it, all)?;
                let error = error_eighths(estimate, ahead);
                (error > 0).then(|| Evidence::new(format!("the offset is off by {error} eighths of a tick")))
            },
        ),
        Property::sometimes("slowed", "The clock is ahead, and waits").by_nodes(shows, |_, shown| {
            let (shows, target) = shown.iter().flatten().next()?;
            (shows > target).then(|| Evidence::new(format!("the clock shows {shows} and should show {target} eighths")))
        }),
    ]
}

fn concluded(_: &ClockSync, node: &Node<'_, Member>) -> Option<Concluded> {
    match node.state? {
        State::Client(ClientState::Synchronized { at, estimate, .. }) => Some((*at, *estimate)),
        State::Client(ClientState::Asking { .. }) | State::Server { .. } => None,
    }
}

fn the(all: &[Option<Concluded>]) -> Option<Concluded> {
    all.iter().flatten().next().copied()
}

/// A node's estimate and its uncorrected clock, as far as it has them.
type Reading = (Option<Estimate>, Option<i32>);

fn with_clock(_: &ClockSync, node: &Node<'_, Member>) -> Reading {
    match node.state {
        Some(State::Client(ClientState::Synchronized { estimate, restarted_clock, .. })) => {
            (Some(*estimate), *restarted_clock)
        }
        Some(State::Server { clock, .. }) => (None, Some(*clock)),
        Some(State::Client(ClientState::Asking { .. })) | None => (None, None),
    }
}

/// The estimate, and how many ticks the server's clock is actually ahead. A restart of the client changes that.
fn estimate_and_offset(it: &ClockSync, all: &[Reading]) -> Option<(Estimate, i32)> {
    match *all {
        [(Some(estimate), None), _] => Some((estimate, it.ahead())),
        [(Some(estimate), Some(client)), (_, Some(server))] if !has_stopped(client) && !has_stopped(server) => {
            Some((estimate, server - client))
        }
        _ => None,
    }
}

/// By how much the estimate differs from how far the server's clock is ahead.
fn error_eighths(estimate: Estimate, ahead: i32) -> i32 {
    (estimate.offset_eighths - 8 * ahead).abs()
}

fn out_of_bound(it: &ClockSync, all: &[Reading]) -> Option<Evidence> {
    let (estimate, ahead) = estimate_and_offset(it, all)?;
    let error = error_eighths(estimate, ahead);
    let bound = 4 * estimate.delay;
    (error > bound).then(|| {
        Evidence::new(format!(
            "the server is {ahead} ticks ahead, and the estimate is off by {error} eighths of a tick, more than {bound}"
        ))
    })
}

fn wrong_delay(it: &ClockSync, all: &[Option<Concluded>]) -> Option<Evidence> {
    let (at, estimate) = the(all)?;
    let took = at.returned - at.asked;
    let delay = match it.params.formula {
        Formula::Ntp => took - (at.answered - at.received),
        Formula::Cristian => took,
    };
    (delay != estimate.delay)
        .then(|| Evidence::new(format!("the delay is {delay} ticks, but the client computes {}", estimate.delay)))
}

fn changed_by_shift(it: &ClockSync, all: &[Option<Concluded>]) -> Option<Evidence> {
    let (at, estimate) = the(all)?;
    let shifted = Estimate::new(at.shifted(1), it.params.formula, it.deviations);
    (shifted.offset_eighths != estimate.offset_eighths).then(|| {
        Evidence::new(format!(
            "the offset is {} eighths of a tick, and {} when both clocks are a tick ahead",
            estimate.offset_eighths, shifted.offset_eighths
        ))
    })
}

/// What the client's clock shows and what it should show, as far as it knows, in eighths of a tick.
fn shows(_: &ClockSync, node: &Node<'_, Member>) -> Option<(i32, i32)> {
    match node.state? {
        State::Client(ClientState::Asking { clock, .. }) => Some((8 * clock, 8 * clock)),
        State::Client(ClientState::Synchronized { shows_eighths, target_eighths, .. }) => {
            Some((*shows_eighths, *target_eighths))
        }
        State::Server { .. } => None,
    }
}

fn went_back(_: &ClockSync, before: &[Option<(i32, i32)>], after: &[Option<(i32, i32)>]) -> Option<Evidence> {
    let before = before.iter().flatten().next()?.0;
    let after = after.iter().flatten().next()?.0;
    (after < before).then(|| Evidence::new(format!("the clock showed {before} eighths of a tick, and then {after}")))
}
