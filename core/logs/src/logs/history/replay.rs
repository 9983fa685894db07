//! The calls before an unexplained one, as a protocol whose clients make them. The explorer shows its run.

use std::borrow::Cow;

use indexmap::IndexMap;
use quorate_cluster::cluster::{AnyCluster, AssumptionCard, BuildError, Entry, Instance, Roles, entry};
use quorate_cluster::model::{
    CallFact, Cause, DeviationCard, Deviations, Environment, Facts, NetworkKind, NoDeviation, Operations, ParamValue,
    Parameter, Params, Property, Protocol, ProtocolInfo, Reductions, Roster, Sequential, Step,
};
use quorate_search::engine::{Ending, Path};
use quorate_system::system::{Evidence, Explain, Linearization, Meaning, ObservableCard, PropertyCard, Successors};
use quorate_trace::trace::Code;
use serde::{Serialize, Serializer};
use stateright::actor::{Actor, Id, Out, model_timeout};

use super::calls::Call;
use super::object::{Effect, Value, Values};

const PROPERTY: &str = "linearizable";

/// A catalogue's entry for the last calls of a history that is not linearizable. They are not linearizable either.
#[derive(Clone, Debug)]
pub struct Replay {
    clients: Clients,
    /// The client of each event, in the order of time.
    turns: Vec<usize>,
}

impl Replay {
    /// `start` is the value before the calls.
    pub(super) fn new<'c>(calls: impl Iterator<Item = &'c Call>, start: Value, values: &Values) -> Self {
        let mut events = Vec::new();
        let text = |value| values.text(value).map(str::to_owned);
        for call in calls {
            let label = format!("{} (line {})", call.operation, call.invoked);
            let effect = match call.effect {
                Effect::Read(_) => Change::Read(values.describe(Values::NIL).to_owned()),
                Effect::Write(new) => Change::Write(text(new)),
                Effect::Swap(old, new) => Change::Swap(text(old), text(new)),
                Effect::Append(end) => Change::Append(text(end)),
            };
            events.push((call.span.0, &call.process, Event::Invoke(Operation { label: label.clone(), effect })));
            if let Some((time, answer)) = call.span.1.zip(call.answer.clone()) {
                events.push((time, &call.process, Event::Return { call: label, answer }));
            }
        }
        events.sort_unstable_by_key(|(time, ..)| *time);
        let mut scripts = IndexMap::<_, Vec<_>>::new();
        let mut turns = Vec::new();
        for (_, process, event) in events {
            let script = scripts.entry(process);
            turns.push(script.index());
            script.or_default().push(event);
        }
        let names = scripts.keys().map(|process| format!("process{process}")).collect();
        Self {
            clients: Clients { names, scripts: scripts.into_values().map(Client).collect(), start: Held(text(start)) },
            turns,
        }
    }

    /// The recorded run, as a code for an explorer whose catalogue has this entry.
    ///
    /// # Errors
    /// If the calls have more processes than a cluster can have.
    pub fn code(&self) -> Result<String, BuildError> {
        let protocol = Clients::CARD.name.to_owned();
        let environment = Environment::default();
        let instance = Instance { protocol, params: IndexMap::new(), deviations: Vec::new(), environment };
        let system = self.build(&instance)?;
        let mut path = Path { steps: Vec::new(), states: system.initial(), ending: Ending::Found };
        let mut left: Vec<usize> = self.clients.scripts.iter().map(|script| script.0.len()).collect();
        for &client in &self.turns {
            // Each client that has events left has one step.
            let step_ix = left[..client].iter().filter(|count| **count > 0).count();
            left[client] -= 1;
            let mut state = path.states[path.steps.len()].clone();
            let mut successors = Successors::default();
            system.successors(&state, &mut successors);
            successors.iter().nth(step_ix).expect("the client has a timer").apply(&mut state);
            path.steps.push(step_ix);
            path.states.push(state);
        }
        Ok(Code::of(&*system, &path, &instance, PROPERTY).text())
    }
}

impl Entry for Replay {
    fn card(&self) -> ProtocolInfo {
        Clients::CARD
    }

    fn parameters(&self) -> Vec<Parameter> {
        Vec::new()
    }

    fn deviations(&self) -> &'static [DeviationCard] {
        &[]
    }

    fn properties(&self) -> Vec<PropertyCard> {
        entry::<Clients>().properties()
    }

    fn assumptions(&self) -> Vec<AssumptionCard> {
        Vec::new()
    }

    fn observables(&self) -> Vec<ObservableCard> {
        Vec::new()
    }

    fn shape(&self, _: &Instance) -> Result<(NetworkKind, Roles), BuildError> {
        Ok((self.clients.network(), vec![("client", self.clients.scripts.len())]))
    }

    fn build_reduced(&self, instance: &Instance, reductions: Reductions) -> Result<Box<dyn Explain>, BuildError> {
        Ok(Box::new(AnyCluster::reduced(self.clients.clone(), &instance.environment, reductions)?))
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Change {
    /// With the word for no value.
    Read(String),
    Write(Option<String>),
    Swap(Option<String>, Option<String>),
    Append(Option<String>),
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Operation {
    label: String,
    effect: Change,
}

impl Serialize for Operation {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.label)
    }
}

/// The value of the object.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Held(Option<String>);

impl Sequential for Held {
    type Operation = Operation;
    type Answer = String;

    fn apply(&mut self, operation: &Operation) -> String {
        match &operation.effect {
            Change::Read(nil) => return self.0.as_ref().unwrap_or(nil).clone(),
            Change::Swap(old, _) if *old != self.0 => return "fail".to_owned(),
            Change::Write(new) | Change::Swap(_, new) => self.0.clone_from(new),
            Change::Append(end) => end.iter().for_each(|end| self.0.get_or_insert_default().push_str(end)),
        }
        "ok".to_owned()
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
enum Event {
    Invoke(Operation),
    Return { call: String, answer: String },
}

/// Its events, each as a timer. Its state is how many have happened.
#[derive(Clone, Debug)]
struct Client(Vec<Event>);

impl Actor for Client {
    type Msg = ();
    type Timer = Event;
    type State = usize;
    type Storage = ();
    type Random = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> usize {
        out.set_timer(self.0[0].clone(), model_timeout());
        0
    }

    fn on_timeout(&self, _: Id, done: &mut Cow<'_, usize>, _: &Event, out: &mut Out<Self>) {
        *done.to_mut() += 1;
        self.0.get(**done).into_iter().for_each(|next| out.set_timer(next.clone(), model_timeout()));
    }
}

#[derive(Clone, Debug)]
struct NoParams;

impl Params for NoParams {
    fn schema() -> Vec<Parameter> {
        Vec::new()
    }

    fn from_values(_: &[ParamValue]) -> Self {
        Self
    }
}

#[derive(Clone, Debug)]
struct Clients {
    scripts: Vec<Client>,
    /// By client: its process in the history.
    names: Vec<String>,
    start: Held,
}

/// The calls so far, and the value before them.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Recorded {
    start: Option<String>,
    calls: Operations<Operation, String>,
}

impl quorate_cluster::model::History for Recorded {
    type Fact = CallFact<Operation, String>;

    fn record(&mut self, fact: &Self::Fact) {
        self.calls.record(fact);
    }
}

impl Protocol for Clients {
    const CARD: ProtocolInfo = ProtocolInfo::new("history", "The last calls of a recorded history");

    type Params = NoParams;
    type Deviation = NoDeviation;
    type Actor = Client;
    type History = Recorded;

    fn new(_: NoParams, _: Deviations<NoDeviation>) -> Result<Self, String> {
        Err("the calls come from a history".to_owned())
    }

    fn roster(&self) -> Roster<Client> {
        Roster::new().role("client", self.scripts.clone()).named(&self.names)
    }

    fn history(&self) -> Recorded {
        Recorded { start: self.start.0.clone(), calls: Operations::default() }
    }

    fn observe(&self, step: &Step<'_, Client>, facts: &mut Facts<CallFact<Operation, String>>) {
        let Cause::Timeout(event) = step.cause else { return };
        facts.push(match event.clone() {
            Event::Invoke(operation) => CallFact::Invoked(step.node, operation),
            Event::Return { answer, .. } => CallFact::Returned(step.node, answer),
        });
    }

    fn timer_meaning(&self, event: &Event) -> Option<Meaning> {
        Some(if matches!(event, Event::Invoke(_)) { Meaning::Invoke } else { Meaning::Return })
    }

    fn timer_label(&self, event: &Event) -> Option<String> {
        Some(match event {
            Event::Invoke(operation) => format!("calls {}", operation.label),
            Event::Return { call, answer } => format!("{call} returns {answer}"),
        })
    }

    /// The count of events says nothing to a reader.
    fn step_note(&self, _: &Step<'_, Client>) -> Option<String> {
        Some(String::new())
    }

    fn linearization(history: &Recorded) -> Option<Linearization> {
        Some(history.calls.linearization(Held(history.start.clone())))
    }

    fn properties() -> Vec<Property<Self>> {
        let unexplained = |clients: &Self, history: &Recorded| {
            let is_linearizable = history.calls.is_linearizable(clients.start.clone());
            (!is_linearizable).then(|| Evidence::new("no order of the calls explains their answers"))
        };
        vec![Property::always(PROPERTY, "The calls are linearizable").by_history(unexplained)]
    }
}
