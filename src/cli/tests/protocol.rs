//! A protocol of one page: nodes that count up to a limit, each for itself.

use std::borrow::Cow;
use std::time::Duration;

use quorate_core::cluster::{Entry, entry};
use quorate_core::model::{Deviations, Node, Property, Protocol, ProtocolInfo, Roster};
use quorate_core::system::Evidence;
use stateright::actor::{Actor, Id, Out};

/// The catalogue of the tests.
pub(crate) const CATALOGUE: &[&dyn Entry] = &[entry::<Counters>()];

crate::params! {
    /// How many count, and how far.
    pub(crate) struct Params {
        /// Nodes that count.
        pub nodes: usize = 2, in 1..=8;
        /// Where they stop.
        pub limit: usize = 3, in 1..=1_000;
    }
}

crate::deviations! {
    /// Bugs in a node.
    pub(crate) enum Deviation {
        /// It counts one too far.
        Overshoot = "overshoot" breaks "within-limit";
        /// Its handler does not return when it reaches the limit.
        Hang = "hang" harmless;
        /// A property does not return once a node has reached the limit.
        Freeze = "freeze" harmless;
        /// Both properties keep a megabyte for every count, where the search cannot see it.
        Hoard = "hoard" harmless;
    }
}

/// Creates the file `stuck` in the working directory, so that a test can wait for this point.
fn never_return() -> ! {
    std::fs::write("stuck", "").unwrap();
    loop {
        std::thread::park();
    }
}

struct Counters {
    params: Params,
    deviations: Deviations<Deviation>,
}

#[derive(Clone)]
struct Counter {
    limit: usize,
    deviations: Deviations<Deviation>,
}

impl Counter {
    fn wait(out: &mut Out<Self>) {
        out.set_timer((), Duration::ZERO..Duration::ZERO);
    }
}

impl Actor for Counter {
    type Msg = ();
    type Timer = ();
    type State = usize;
    type Storage = ();
    type Random = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> usize {
        Self::wait(out);
        0
    }

    fn on_timeout(&self, _: Id, count: &mut Cow<'_, usize>, (): &(), out: &mut Out<Self>) {
        *count.to_mut() += 1;
        let last = if self.deviations.has(Deviation::Overshoot) { self.limit + 1 } else { self.limit };
        if **count < last {
            Self::wait(out);
        }
        if self.deviations.has(Deviation::Hang) && **count == last {
            never_return();
        }
    }
}

impl Protocol for Counters {
    const CARD: ProtocolInfo = ProtocolInfo {
        name: "counters",
        title: "Counters",
        source: "Made up for the tests.",
        modelled: "Nodes that count.",
        left_out: "Messages.",
    };

    type Params = Params;
    type Deviation = Deviation;
    type Actor = Counter;
    type History = ();

    fn new(params: Params, deviations: Deviations<Deviation>) -> Result<Self, String> {
        Ok(Self { params, deviations })
    }

    fn roster(&self) -> Roster<Counter> {
        let counter = Counter { limit: self.params.limit, deviations: self.deviations };
        Roster::new().role("counter", vec![counter; self.params.nodes])
    }

    fn history(&self) {}

    fn properties() -> Vec<Property<Self>> {
        let count = |protocol: &Self, node: &Node<'_, Counter>| {
            let count = node.state.copied().unwrap_or_default();
            if protocol.deviations.has(Deviation::Freeze) && count == protocol.params.limit {
                never_return();
            }
            if protocol.deviations.has(Deviation::Hoard) {
                std::hint::black_box(vec![1_u8; 1 << 20].leak());
            }
            count
        };
        vec![
            Property::always("within-limit", "No node counts beyond the limit.").by_nodes(count, |protocol, counts| {
                let most = counts.iter().max().copied().unwrap_or_default();
                (most > protocol.params.limit).then(|| Evidence::new(format!("a node has counted to {most}")))
            }),
            Property::sometimes("all-done", "All nodes reach the limit.").by_nodes(count, |protocol, counts| {
                let all = counts.iter().all(|count| *count >= protocol.params.limit);
                all.then(|| Evidence::new("all nodes are done"))
            }),
        ]
    }
}
