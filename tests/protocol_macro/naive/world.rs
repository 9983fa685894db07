//! The naive interpreter: what can real nodes do with these tables? It shares no rule and no setting with the cluster.
//!
//! Each effect of a handler is a step of its own, and a node can crash between any two steps. While it is down, any message to it
//! may be lost. When a connection closes, the requests in flight may arrive at any later time, or never.

use std::collections::{BTreeSet, VecDeque};

use super::tables::{CLIENT, Effect, Input, Link, SERVER, Tables, code};

/// How many faults a run may have.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Faults {
    pub crashes: u8,
    pub losses: u8,
}

/// What properties see of a state: the code of its nodes, and the sum of its facts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Sight {
    pub nodes: usize,
    pub facts: usize,
}

/// The sights of all states in which no handler is running.
#[derive(Default)]
pub struct Reached {
    pub anywhere: BTreeSet<Sight>,
    /// Those of states in which nothing is left to do.
    pub at_rest: BTreeSet<Sight>,
}

#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Node {
    is_down: bool,
    saved: usize,
    heard: usize,
    /// What its running handler has yet to do.
    effects: VecDeque<Effect>,
}

/// The connection between the client and the server, with what is left of the closed ones.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Connection {
    requests: VecDeque<usize>,
    /// What is on its way to the client: answers, and the notice that the connection has closed.
    answers: VecDeque<Input>,
    /// The requests of the closed connection.
    late: VecDeque<usize>,
    /// Whether the server is handling one of those.
    serves_closed: bool,
}

#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct World {
    nodes: [Node; 3],
    /// The kinds of the messages in flight outside of the connection, sorted.
    messages: Vec<usize>,
    connection: Connection,
    facts: usize,
    faults: Faults,
}

/// Visits all states.
pub fn explore(tables: Tables, faults: Faults) -> Reached {
    let mut first = World { faults, ..World::default() };
    for node in 0..3 {
        first.begin(tables, node, Input::Start);

        // A run begins when each node has left its first trace on its disk or in the history.
        if let Some(Effect::Save(_) | Effect::Record(_)) = first.nodes[node].effects.front() {
            first.perform(tables, node);
        }
    }

    let mut reached = Reached::default();
    let mut seen = BTreeSet::from([first.clone()]);
    let mut open = vec![first];
    while let Some(world) = open.pop() {
        let steps = world.steps(tables);
        if world.nodes.iter().all(|node| node.effects.is_empty()) {
            reached.anywhere.insert(world.sight());
            reached.at_rest.extend(steps.is_empty().then(|| world.sight()));
        }
        open.extend(steps.into_iter().chain(world.after_faults(tables)).filter(|next| seen.insert(next.clone())));
    }
    reached
}

impl World {
    fn sight(&self) -> Sight {
        let of_node = |node: &Node| if node.is_down { [0, 0] } else { [node.saved, node.heard] };
        Sight { nodes: code(self.nodes.each_ref().map(of_node).as_flattened()), facts: self.facts }
    }

    fn with(&self, change: impl FnOnce(&mut Self)) -> Self {
        let mut next = self.clone();
        change(&mut next);
        next
    }

    fn is_ready(&self, node: usize) -> bool {
        !self.nodes[node].is_down && self.nodes[node].effects.is_empty()
    }

    /// The states after each step that needs no budget.
    fn steps(&self, tables: Tables) -> Vec<Self> {
        let mut next = Vec::new();
        for node in 0..3 {
            if self.nodes[node].is_down {
                next.push(self.with(|world| world.begin(tables, node, Input::Start)));
            } else if !self.is_ready(node) {
                next.push(self.with(|world| world.perform(tables, node)));
            }
        }

        for (place, &kind) in self.messages.iter().enumerate() {
            let receiver = tables.route(kind).1;
            let taken = self.with(|world| _ = world.messages.remove(place));
            if self.is_ready(receiver) {
                next.push(taken.with(|world| world.begin(tables, receiver, Input::Message(kind))));
            } else if self.nodes[receiver].is_down {
                next.push(taken);
            }
        }

        self.add_steps_of_connection(tables, &mut next);
        next
    }

    fn add_steps_of_connection(&self, tables: Tables, next: &mut Vec<Self>) {
        let serve = |world: &mut Self, kind, is_late| {
            world.connection.serves_closed = is_late;
            world.begin(tables, SERVER, Input::Message(kind));
        };
        let is_next = |place: usize| place == 0 || tables.link == Link::Pool;

        for (place, &kind) in self.connection.requests.iter().enumerate() {
            let taken = self.with(|world| _ = world.connection.requests.remove(place));
            next.extend(
                (self.is_ready(SERVER) && is_next(place)).then(|| taken.with(|world| serve(world, kind, false))),
            );
        }
        for (place, &kind) in self.connection.late.iter().enumerate().filter(|(place, _)| is_next(*place)) {
            let taken = self.with(|world| _ = world.connection.late.remove(place));
            next.extend(self.is_ready(SERVER).then(|| taken.with(|world| serve(world, kind, true))));
        }
        next.extend((!self.connection.late.is_empty()).then(|| self.with(|world| world.connection.late.clear())));

        // The client gets an answer, or the notice in the place of all answers before it.
        let notice_at = self.connection.answers.iter().position(|input| *input == Input::Closed);
        for (place, &input) in self.connection.answers.iter().enumerate() {
            let may_arrive = input == Input::Closed || is_next(place) && notice_at.is_none_or(|at| place < at);
            if self.is_ready(CLIENT) && may_arrive {
                next.push(self.with(|world| {
                    world.connection.answers.drain(if input == Input::Closed { 0 } else { place }..=place);
                    world.begin(tables, CLIENT, input);
                }));
            }
        }
    }

    /// The states after each crash and each loss.
    fn after_faults(&self, tables: Tables) -> Vec<Self> {
        let mut next = Vec::new();
        if let Some(crashes) = self.faults.crashes.checked_sub(1) {
            let paid = self.with(|world| world.faults.crashes = crashes);
            let up = (0..3).filter(|node| !self.nodes[*node].is_down);
            next.extend(up.map(|node| paid.with(|world| world.crash(tables, node))));
        }

        if let Some(losses) = self.faults.losses.checked_sub(1) {
            let paid = self.with(|world| world.faults.losses = losses);
            next.extend((0..self.messages.len()).map(|place| paid.with(|world| _ = world.messages.remove(place))));

            let Connection { requests, answers, .. } = &self.connection;
            let is_busy = !requests.is_empty() || answers.iter().any(|input| *input != Input::Closed);
            let reset = |world: &mut Self| {
                world.connection.answers.clear();
                world.connection.close();
            };
            next.extend(is_busy.then(|| paid.with(reset)));
        }
        next
    }

    fn begin(&mut self, tables: Tables, node: usize, input: Input) {
        let Node { saved, heard, .. } = self.nodes[node];
        let effects = tables.effects(node, input, saved != 0).into();
        self.nodes[node] = Node { is_down: false, saved, heard: input.heard(heard), effects };
    }

    fn perform(&mut self, tables: Tables, node: usize) {
        match self.nodes[node].effects.pop_front().unwrap() {
            Effect::Save(number) => self.nodes[node].saved = number,
            Effect::Record(number) => self.facts += number,
            Effect::Send(kind) => match tables.route(kind) {
                (CLIENT, SERVER) if tables.is_connected() => self.connection.request(kind),
                (SERVER, CLIENT) if tables.is_connected() => self.connection.answer(kind),
                _ => self.messages.insert(self.messages.partition_point(|other| *other < kind), kind),
            },
        }
    }

    fn crash(&mut self, tables: Tables, node: usize) {
        self.nodes[node] = Node { is_down: true, saved: self.nodes[node].saved, ..Node::default() };

        if tables.is_connected() && node == CLIENT {
            self.connection.close();
            self.connection.answers.clear();
        } else if tables.is_connected() && node == SERVER {
            self.connection.close();
            self.connection.late.clear();
        }
    }
}

impl Connection {
    /// Until the client has its notice, it sends on the closed connection.
    fn request(&mut self, kind: usize) {
        self.requests.extend((!self.answers.contains(&Input::Closed)).then_some(kind));
    }

    fn answer(&mut self, kind: usize) {
        self.answers.extend((!self.serves_closed).then_some(Input::Message(kind)));
    }

    fn close(&mut self) {
        self.late.extend(self.requests.drain(..));
        self.serves_closed = true;
        if !self.answers.contains(&Input::Closed) {
            self.answers.push_back(Input::Closed);
        }
    }
}
