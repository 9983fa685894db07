//! Random clients that ask several servers, and abandon the calls that they no longer need.
//!
//! It is a dynamic protocol whose calls have the form of the Python library. A client has one or two phases. In each it
//! calls the servers, and continues after some answers or at a timer. The smaller role becomes the centre, so callers are
//! hubs in some protocols and leaves in others.

use std::sync::{Arc, LazyLock};
use std::time::Duration;

use quorate_core::cluster::{DynamicEntry, Instance};
use quorate_core::dynamic::{Description, DynamicProtocol, Effect, Event, Handlers, Outcome, Term};
use quorate_core::model::{Budget, Delay, Environment, InFlightAtCrash, NetworkKind, ParamValue, Time, Timing};
use serde_json::json;

use super::Subject;
use super::dice::Dice;

/// The kinds of property. Each has so many, and each of those is about another class of states.
const KINDS: [(&str, u64); 4] =
    [("sometimes", 24), ("no-deadlock", 6), ("eventually-always", 6), ("always-possible", 2)];

/// The notice of a closed connection. All nodes ignore it.
const CLOSED: &str = "closed";

static ENTRY: LazyLock<DynamicEntry> = LazyLock::new(|| DynamicEntry::new("quorums", Arc::new(AllQuorums)).unwrap());

/// With `reuses_tags`, each call takes the lowest free tag. Otherwise each phase has its own.
pub fn subject(seed: u64, reuses_tags: bool) -> Subject {
    let params = [("seed", ParamValue::Count(seed as usize)), ("reuses", ParamValue::Flag(reuses_tags))];
    let instance = Instance {
        protocol: "quorums".to_owned(),
        params: params.into_iter().map(|(name, value)| (name.to_owned(), value)).collect(),
        deviations: Vec::new(),
        environment: environment(seed),
    };

    Subject { entry: &*ENTRY, instance, properties: classes().map(|class| class.name).collect() }
}

fn environment(seed: u64) -> Environment {
    let mut dice = Dice::of(&[seed, 1]);
    let mut environment = Environment { network: NetworkKind::Unordered, ..Environment::default() };

    environment.loss.total = Budget::AtMost(dice.pick(&[0, 1]));
    environment.crashes.total = Budget::AtMost(dice.pick(&[0, 1]));
    environment.crashes.restart = dice.percent(50);
    environment.crashes.in_flight = dice.pick(&[InFlightAtCrash::Kept, InFlightAtCrash::Kept, InFlightAtCrash::Lost]);
    environment.crashes.of_roles.extend([dice.pick(&["client", "server"]).to_owned()]);
    if dice.percent(35) {
        let delay = Delay { at_least: 0, at_most: Some(dice.pick(&[0, 1])) };
        environment.time = Time::Timed(Timing { tick_ms: 1, delay, ..Timing::default() });
    }

    environment
}

/// A property that finds something in the states whose digest leaves this remainder.
struct StateClass {
    name: String,
    kind: &'static str,
    remainder: u64,
    divisor: u64,
}

fn classes() -> impl Iterator<Item = StateClass> {
    KINDS.into_iter().flat_map(|(kind, divisor)| {
        (0..divisor).map(move |remainder| StateClass { name: format!("{kind}-{remainder}"), kind, remainder, divisor })
    })
}

struct AllQuorums;

impl DynamicProtocol for AllQuorums {
    fn instance(&self, params: &[(&str, ParamValue)], _: &[&str]) -> Result<Arc<dyn Handlers>, String> {
        let seed =
            params.iter().find_map(|(_, value)| if let ParamValue::Count(seed) = value { Some(*seed) } else { None });
        let reuses_tags = params.contains(&("reuses", ParamValue::Flag(true)));

        Ok(Arc::new(Quorums::new(seed.unwrap_or(0) as u64, reuses_tags)))
    }
}

struct Quorums {
    seed: u64,
    description: Description,
    classes: Vec<StateClass>,
    /// The servers come first.
    server_count: usize,
    node_count: usize,
    /// A client calls the first so many servers.
    asked_count: usize,
    phase_count: i64,
    reuses_tags: bool,
    has_timers: bool,
    /// Whether a server may answer later.
    holds_calls: bool,
    /// Whether the first server differs from the others once it has changed.
    is_skewed: bool,
}

/// A call is a pair of a server and a tag.
#[derive(Default)]
struct Client {
    phase: i64,
    /// The last answer.
    value: i64,
    restarts: i64,
    awaited: Vec<Term>,
    abandoned: Vec<Term>,
}

impl Client {
    fn read(state: &Term) -> Self {
        Self {
            phase: number(&state["phase"]),
            value: number(&state["value"]),
            restarts: number(&state["~tasks"]["restarts"]),
            awaited: items(&state["awaited"]),
            abandoned: items(&state["~tasks"]["abandoned"]),
        }
    }

    fn write(self) -> Term {
        let mut tasks = Vec::from_iter((self.restarts > 0).then_some(("restarts", Term::Int(self.restarts))));
        tasks.extend((!self.abandoned.is_empty()).then(|| ("abandoned", Term::set(self.abandoned))));

        let fields =
            [("phase", Term::Int(self.phase)), ("value", Term::Int(self.value)), ("awaited", Term::set(self.awaited))];
        Term::record(fields.into_iter().chain((!tasks.is_empty()).then(|| ("~tasks", Term::record(tasks)))))
    }
}

impl Quorums {
    fn new(seed: u64, reuses_tags: bool) -> Self {
        let mut dice = Dice::of(&[seed]);
        let (client_count, server_count, asked_count) =
            dice.pick(&[(1, 2, 2), (1, 2, 2), (1, 3, 3), (2, 2, 2), (2, 2, 2), (2, 3, 2), (2, 3, 1), (2, 1, 1)]);

        let properties = classes().map(|it| json!({ "name": it.name, "kind": it.kind, "reads": ["phase", "value"] }));
        let connection = (seed % 4 == 3).then(|| json!({ "between": ["server", "client"], "notice": CLOSED }));
        let description = json!({
            "params": [{ "name": "seed", "default": 0, "max": i64::MAX }, { "name": "reuses", "default": false }],
            "roles": [{ "name": "server", "count": server_count }, { "name": "client", "count": client_count }],
            "connections": Vec::from_iter(connection),
            "counts_restarts": ["client"],
            "restarts_name_only_calls": !seed.is_multiple_of(3),
            "properties": Vec::from_iter(properties),
        });

        Self {
            seed,
            description: Description::from_json(&description.to_string()).unwrap(),
            classes: classes().collect(),
            server_count,
            node_count: server_count + client_count,
            asked_count,
            phase_count: dice.pick(&[1, 2]) + i64::from(reuses_tags),
            reuses_tags,
            has_timers: dice.percent(30),
            holds_calls: dice.percent(15),
            is_skewed: dice.percent(25),
        }
    }

    /// Abandons the open calls of a client, and makes those of its next phase, if it has one.
    fn next_phase(&self, mut client: Client) -> Outcome {
        client.abandoned.append(&mut client.awaited);
        client.phase += 1;
        if client.phase > self.phase_count {
            return Outcome::new(client.write(), vec![Effect::CancelTimer("timer".into())]);
        }

        let mut effects = Vec::from_iter(self.has_timers.then(set_timer));
        for server in 0..self.asked_count {
            let mut tag = if self.reuses_tags { 0 } else { client.phase };
            while client.abandoned.contains(&call(server, &Term::Int(tag))) {
                tag += 1;
            }

            client.awaited.push(call(server, &Term::Int(tag)));
            effects
                .push(Effect::Send(server, message("Ask", &Term::Int(tag), &Term::Int(client.restarts), client.value)));
        }

        Outcome::new(client.write(), effects)
    }

    fn on_answer(&self, mut client: Client, server: usize, answer: &Term) -> Outcome {
        let answered = call(server, &answer["await"]);
        if number(&answer["~id"]) != client.restarts {
            return Outcome::new(client.write(), Vec::new());
        }

        client.abandoned.retain(|other| *other != answered);
        if client.awaited.contains(&answered) {
            client.awaited.retain(|other| *other != answered);
            client.value = number(&answer["value"]);

            let mut dice = Dice::of(&[self.seed, 2, client.value as u64, client.awaited.len() as u64]);
            if client.awaited.is_empty() || dice.percent(70) {
                return self.next_phase(client);
            }
        }

        Outcome::new(client.write(), Vec::new())
    }

    fn on_request(&self, node: usize, state: &Term, client: usize, request: &Term) -> Outcome {
        let before = number(&state["value"]);
        let is_odd = self.is_skewed && node == 0 && before > 0;
        let mut dice = Dice::of(&[self.seed, 3, before as u64, number(&request["value"]) as u64, is_odd.into()]);
        let after = dice.pick(&[0, 1, 1, 2]);

        let answer = message("Return", &request["await"], &request["~id"], before);
        if self.holds_calls && state["held"] == Term::Null && dice.percent(60) {
            return Outcome::new(server(after, Term::Tuple([Term::Node(client), answer].into())), vec![set_timer()]);
        }
        Outcome::new(server(after, state["held"].clone()), vec![Effect::Send(client, answer)])
    }
}

impl Handlers for Quorums {
    fn description(&self) -> &Description {
        &self.description
    }

    fn has_tagged_calls(&self) -> bool {
        true
    }

    fn start(&self, node: usize, disk: Option<&Term>) -> Result<Outcome, String> {
        self.restart(node, disk, 0)
    }

    fn restart(&self, node: usize, _: Option<&Term>, restarts: u32) -> Result<Outcome, String> {
        if node < self.server_count {
            return Ok(Outcome::new(server(0, Term::Null), Vec::new()));
        }
        Ok(self.next_phase(Client { restarts: restarts.into(), ..Client::default() }))
    }

    fn handle(&self, node: usize, state: &Term, event: &Event) -> Result<Outcome, String> {
        Ok(match (event, &state["held"][0]) {
            (Event::Message(_, sent), _) if *sent == Term::from(CLOSED) => Outcome::new(state.clone(), Vec::new()),
            (Event::Message(from, sent), _) if node < self.server_count => {
                self.on_request(node, state, *from, &sent["Ask"])
            }
            (Event::Message(from, sent), _) => self.on_answer(Client::read(state), *from, &sent["Return"]),
            (Event::Timer(_), Term::Node(client)) => Outcome::new(
                server(number(&state["value"]), Term::Null),
                vec![Effect::Send(*client, state["held"][1].clone())],
            ),
            (Event::Timer(_), _) => self.next_phase(Client::read(state)),
            _ => Outcome::new(state.clone(), Vec::new()),
        })
    }

    fn judge(&self, condition: &str, scene: &Term, _: Option<&Term>) -> Result<Option<String>, String> {
        // A sum does not depend on the order of the nodes.
        let mut digest = 0;
        for node in 0..self.node_count {
            let fields = &scene["nodes"][node]["fields"];
            digest += Dice::of(&[self.seed, 4, number(&fields["phase"]) as u64, number(&fields["value"]) as u64])
                .below(1 << 16);
        }

        let class = self.classes.iter().find(|class| class.name == condition).unwrap();
        Ok((digest % class.divisor == class.remainder).then(|| "found".to_owned()))
    }
}

/// The state of a server. `held` is `Null`, or a client with the answer that it will get.
fn server(value: i64, held: Term) -> Term {
    Term::record([("value", Term::Int(value)), ("held", held)])
}

fn message(name: &'static str, tag: &Term, restarts: &Term, value: i64) -> Term {
    let stamp = (number(restarts) > 0).then(|| ("~id", restarts.clone()));
    Term::record([(name, Term::record([("await", tag.clone()), ("value", Term::Int(value))].into_iter().chain(stamp)))])
}

fn call(server: usize, tag: &Term) -> Term {
    Term::Tuple([Term::Node(server), tag.clone()].into())
}

fn set_timer() -> Effect {
    Effect::SetTimer("timer".into(), Duration::from_millis(1)..Duration::from_millis(1))
}

fn number(term: &Term) -> i64 {
    if let Term::Int(number) = term { *number } else { 0 }
}

fn items(term: &Term) -> Vec<Term> {
    if let Term::Set { items, .. } = term { items.to_vec() } else { Vec::new() }
}
