//! A flawed failover: each node decides on its own that the main node has failed.
//!
//! ```text
//! quorate check failover-on-suspicion --property one-primary
//! ```
//!
//! The shortest counterexample has 1 step. node1 suspects node0, which is still up, and takes over. Both now serve
//! clients.
//!
//! # What is wrong
//!
//! A common mistake: a node takes over as soon as it suspects the main node, so two nodes serve clients at the same
//! time.
//!
//! A suspected node may still be up, and then continues as well. Two nodes that suspect it at the same time both take
//! over. The scheme also leaves open whether a write is answered before or after it is copied: if before, it is lost
//! with the main node. And no protocol keeps the data of all nodes equal at all times, because a message takes time. In
//! `primary-backup` one monitor decides, epochs fence off a deposed primary, and the promise to clients is that no
//! answer is revoked.
//!
//! # The flawed scheme
//!
//! The main node copies its data to the others, so that all have the same data. If it fails, another node takes its
//! place and continues to serve clients.
//!
//! # What is modelled, and what is left out
//!
//! Nodes with data, the first of which is the main node; clients with one write each; the copy, which replaces the data
//! of the receiver; a node that takes over when it suspects that the main node has failed. Channels are in order. A
//! parameter says whether a write is answered first or copied first. The scheme has no rule for a node that restarts,
//! so none does.

use quorate::model::{Environment, Hints};
use quorate::short::Seen;

quorate::protocol! {
    /// Flawed failover: a node takes over on suspicion alone.
    pub protocol FailoverOnSuspicion;
    source "a common mistake; the correct protocol: Budhiraja, Marzullo, Schneider and Toueg, The Primary-Backup \
            Approach (1993)";
    modelled "the copy of the data to all nodes, before or after the answer; a node that takes over when it thinks \
              that the main node failed";
    left_out "nodes that restart, for which there is no rule";

    /// The nodes that take part, and what the scheme leaves open.
    params {
        /// Number of nodes.
        nodes = 3 in 2..=5,
        /// Number of clients, with one write each.
        clients = 1 in 1..=3,
        /// Whether a write is copied to all others before it is answered.
        copy_first = false,
    }

    /// The data: whose writes a node has.
    type Writes = BTreeSet<Id>;
    /// A message.
    enum Msg {
        /// Client to nodes: write this.
        Write,
        /// To the client: it is written.
        Written,
        /// Main node to the others: this is the data.
        Copy(Writes),
        /// To the main node: an acknowledgement.
        Copied(Writes),
    }
    /// The main node seems to have failed.
    struct Suspect;
    /// The only timer.
    type Timer = Suspect;
    /// A client has only one flag: whether its write is answered.
    type Client = bool;

    /// A node with a copy of the data.
    role node: [Node; params.nodes] {
        /// Whether it acts as the main node.
        is_main: bool = index == 0,
        /// Its data.
        data: Writes,
        /// The data that each other node has acknowledged.
        copied: BTreeMap<Id, Writes>,
    }
    role client: [Client; params.clients] from false;
    tagged;
    asymmetric;
    // Copies arrive in the order in which they were sent.
    network Fifo;

    /// A main node has every write that was answered.
    always no_lost_write(node, client) -> Option<Evidence> {
        main_nodes(node).find_map(|main| {
            let lost = client.iter().find(|it| ***it && !main.data.contains(&it.id()))?.id();
            Some(Evidence::new(format!("the write of {lost:?} was answered, and {:?} does not have it", main.id())))
        })
    }
    /// There is one main node.
    always one_primary(node) -> Option<Evidence> {
        let (one, other) = pairs(main_nodes(node)).next()?;
        Some(Evidence::new(format!("{:?} and {:?} both act as the main node", one.id(), other.id())))
    }
    /// All nodes always have the same data.
    always all_equal(node) -> Option<Evidence> {
        let (one, other) = pairs(node.iter().filter(|it| it.is_up())).find(|(one, other)| one.data != other.data)?;
        Some(Evidence::new(format!("{:?} and {:?} have different data", one.id(), other.id())))
    }
    /// Every write is answered.
    eventually_always answered(client) -> Option<Evidence> {
        let waits = client.iter().find(|it| it.is_up() && !***it)?.id();
        Some(Evidence::new(format!("the write of {waits:?} is not answered")))
    }
    /// Another node takes over from the main node.
    sometimes taken_over(node) -> Option<Evidence> { takeover(node) }
    /// A node takes over only when the main node is down.
    assume accurate_detection(node) -> Option<Evidence> { takeover(node).filter(|_| node[0].is_up()) }

    labels {
        message {
            Msg::Copy(writes) => "replicate the writes of {writes:?}",
            Msg::Copied(writes) => "has the writes of {writes:?}",
        }
        timer {
            Suspect => "suspects the main node",
        }
    }

    impl {
        const GUARDS: &'static [&'static str] = &["accurate-detection"];

        fn hints(_: &Self::Params, _: &Environment) -> Hints {
            Hints::default().violated_by_default("each node decides on its own that the main node has failed", None)
        }
    }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.broadcast(cx.node, Msg::Write);
    }

    fn on_msg(&mut self, msg: Msg, _: &mut Cx) {
        *self |= msg == Msg::Written;
    }
}

impl Role for Node {
    fn on_start(&mut self, cx: &mut Cx) {
        if !self.is_main {
            cx.set_timer(Suspect);
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Write => self.write(cx),
            Msg::Copied(data) if cx.params.copy_first => self.count_copy(data, cx),
            Msg::Copy(data) => {
                self.data.clone_from(&data);
                cx.reply(Msg::Copied(data));
            }
            Msg::Copied(_) | Msg::Written => {}
        }
    }

    /// The mistake: the main node seems to have failed, so this one takes over.
    fn on_timer(&mut self, _: Suspect, _: &mut Cx) {
        self.is_main = true;
    }
}

impl Node {
    /// The main node takes a write, and copies its data to all others.
    fn write(&mut self, cx: &mut Cx) {
        if !self.is_main || !self.data.insert(cx.sender()) {
            return;
        }
        cx.broadcast(cx.peers(), Msg::Copy(self.data.clone()));
        if !cx.params.copy_first {
            cx.reply(Msg::Written);
        }
    }

    /// Where a write is copied first, it is answered when all others have it.
    fn count_copy(&mut self, data: Writes, cx: &mut Cx) {
        let before = self.copied_everywhere(cx);
        self.copied.insert(cx.sender(), data);
        cx.broadcast(self.copied_everywhere(cx).difference(&before), Msg::Written);
    }

    /// The writes that all other nodes have acknowledged.
    fn copied_everywhere(&self, cx: &Cx) -> Writes {
        let mut writes = self.data.clone();
        for other in cx.peers() {
            writes.retain(|client| self.copied.get(&other).is_some_and(|data| data.contains(client)));
        }
        writes
    }
}

fn main_nodes(nodes: &[Seen<Node>]) -> impl Iterator<Item = &Seen<Node>> {
    nodes.iter().filter(|node| node.is_up() && node.is_main)
}

fn takeover(nodes: &[Seen<Node>]) -> Option<Evidence> {
    let successor = main_nodes(&nodes[1..]).next()?.id();
    Some(Evidence::new(format!("{successor:?} takes over")))
}
