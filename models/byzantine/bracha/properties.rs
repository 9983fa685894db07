//! The properties of reliable broadcast, and the witnesses.

use quorate::Id;
use quorate::model::{Node, Property};
use quorate::system::{Evidence, FairClass, Fairness, Level};

use super::{Bracha, Member, Process, Value};

/// Messages of correct processes arrive. Liars may stay silent.
const HONEST: Fairness = Fairness::all(Level::Weak).with(FairClass::Choices, Level::Nothing);

/// All properties.
pub(super) fn all() -> Vec<Property<Bracha>> {
    vec![
        Property::always("agreement", "No two correct processes deliver different values")
            .by_nodes(delivered, |_, delivered| differ(delivered, "delivers")),
        Property::always("validity", "If the sender is correct, correct processes deliver only its value")
            .by_nodes(delivered, another_value),
        Property::always("one-ready", "No two correct processes are ready for different values (lemma 1)").by_nodes(
            |_: &Bracha, node| read(node, |me| me.ready.last().copied()),
            |_, ready| differ(ready, "is ready for"),
        ),
        Property::leads_to("totality", "Once a correct process has delivered, all correct processes deliver")
            .by_nodes(delivered, one_waits_in_vain)
            .under(HONEST),
        Property::eventually("termination", "If the sender is correct, all correct processes deliver")
            .by_nodes(delivered, one_waits)
            .under(HONEST),
        Property::sometimes("delivered", "All correct processes deliver").by_nodes(delivered, all_delivered),
        Property::sometimes("split", "Two correct processes have echoed different values").by_nodes(
            |_: &Bracha, node| read(node, |me| me.echoed.first().copied()),
            |_, echoed| differ(echoed, "echoes"),
        ),
        Property::sometimes("another", "A correct process delivers a different value from the one it echoed")
            .by_nodes(|_: &Bracha, node| read(node, another_than_echoed), another),
    ]
}

/// A reading of each correct process; `None` for liars.
type Reading<T> = Option<(Id, Option<T>)>;

fn read<T>(node: &Node<'_, Member>, of: impl Fn(&Process) -> Option<T>) -> Reading<T> {
    Some((node.id, of(node.state?.correct()?)))
}

fn delivered(_: &Bracha, node: &Node<'_, Member>) -> Reading<Value> {
    read(node, |me| me.delivered)
}

/// The processes that have a value, with that value.
fn known<T: Copy>(readings: &[Reading<T>]) -> impl Iterator<Item = (Id, T)> {
    readings.iter().flatten().filter_map(|(id, value)| Some((*id, (*value)?)))
}

/// The first correct process that has none.
fn without<T>(readings: &[Reading<T>]) -> Option<Id> {
    readings.iter().flatten().find(|(_, value)| value.is_none()).map(|(id, _)| *id)
}

fn differ(readings: &[Reading<Value>], does: &str) -> Option<Evidence> {
    let (one, value) = known(readings).next()?;
    let (other, another) = known(readings).find(|(_, another)| *another != value)?;
    Some(Evidence::new(format!("{one:?} {does} {value}, and {other:?} {does} {another}")))
}

fn another_value(bracha: &Bracha, delivered: &[Reading<Value>]) -> Option<Evidence> {
    let (process, value) = known(delivered).find(|(_, value)| *value != Value::A)?;
    let property = || Evidence::new(format!("{process:?} delivers {value}, and the sender has sent {}", Value::A));
    (!bracha.params.sender_lies).then(property)
}

fn one_waits_in_vain(_: &Bracha, delivered: &[Reading<Value>]) -> Option<Evidence> {
    let (process, value) = known(delivered).next()?;
    let waits = without(delivered)?;
    Some(Evidence::new(format!("{process:?} has delivered {value}, and {waits:?} has not")))
}

fn one_waits(bracha: &Bracha, delivered: &[Reading<Value>]) -> Option<Evidence> {
    let waits = without(delivered).filter(|_| !bracha.params.sender_lies)?;
    Some(Evidence::new(format!("{waits:?} has not delivered")))
}

fn all_delivered(_: &Bracha, delivered: &[Reading<Value>]) -> Option<Evidence> {
    without(delivered).is_none().then(|| Evidence::new("all correct processes have delivered"))
}

fn another_than_echoed(me: &Process) -> Option<(Value, Value)> {
    Some((*me.echoed.first()?, me.delivered?)).filter(|(echoed, delivered)| echoed != delivered)
}

fn another(_: &Bracha, pairs: &[Reading<(Value, Value)>]) -> Option<Evidence> {
    let (process, (echoed, delivered)) = known(pairs).next()?;
    Some(Evidence::new(format!("{process:?} has echoed {echoed} and delivers {delivered}")))
}
