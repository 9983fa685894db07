//! Actors, network, faults and time as a transition system.
//!
//! [`AnyCluster`] is a [`TransitionSystem`](quorate_system::system::TransitionSystem) made of a
//! [`Protocol`](crate::model::Protocol) and an [`Environment`](crate::model::Environment). This page defines its
//! semantics. The tests compare it with an independent implementation of the same rules, and against stateright's
//! `ActorModel` where the two agree.
//!
//! # States
//!
//! For each node, a state records whether it is up, its actor state, its storage, its timers and its open choices. It
//! also contains the messages in flight, the observer's history, the remaining fault budgets and the current partition.
//! Timed mode adds the clocks and the remaining ticks of timers, messages and pauses. Two states are the same if all of
//! these are equal by `Eq`. Hashes never decide equality.
//!
//! # Steps
//!
//! A handler runs atomically: its new state, saves, timers and sends take effect together, or not at all if the node
//! crashes first. The exception is a [crash within a step](#crashes-within-a-step). Such crashes, the losses that a crash
//! causes and late requests are steps only from some [`Breadth`](crate::model::Breadth) on.
//! **A transition that leaves the whole state unchanged is not a step.**
//!
//! | step | enabled when | effect |
//! |---|---|---|
//! | deliver | a message is in flight to a node that is up; on a FIFO network, the oldest of its channel | removes the message (a duplicating network keeps it) and runs `on_msg` |
//! | timeout | a timer is set and, in timed mode, old enough to fire | clears the timer and runs `on_timeout` |
//! | early-timeout | a timer waits for an answer that [can still come](#timeouts), and the budget is not spent | as timeout |
//! | choose | a choice is open | closes the choice and runs `on_random` with one of its options |
//! | restart | a node is down, and restarts are allowed | runs `on_start` with the node's storage |
//! | drop | a message is in flight (FIFO: the oldest of its channel), and the budget is not spent | removes it (on a duplicating network: all copies sent so far) |
//! | corrupt | as deliver, and the budget is not spent; once for each other payload of [`Protocol::corrupt`](crate::model::Protocol::corrupt) | as deliver, and `on_msg` gets the other payload; a receiver that ignores it has lost the message |
//! | duplicate | as deliver, and the budget is not spent; not on a duplicating network | runs `on_msg`, and the message stays in flight |
//! | crash | a node is up, and both `total` and `at_once` allow another crash | the node loses its state, timers and choices, and keeps its storage |
//! | lose-save | as crash, the node has saved since it started, and the budget is not spent | a crash that undoes one or more of the latest saves |
//! | tear-save | as lose-save | a crash; the storage holds what [`Protocol::tear`](crate::model::Protocol::tear) leaves of the last save |
//! | power-failure | as crash, the node has writes that are not synced, and the budget is not spent | a crash that [loses some of them](#failed-saves-and-power-failures) |
//! | fail-save | a save that can fail is open, and the budget is not spent | as choose, with an error |
//! | pause | a node is up, and the budget is not spent | the node takes no steps, and keeps its state |
//! | resume | a node is paused, and resuming is allowed | it continues |
//! | partition | there is no partition, and the budget is not spent | the network splits into sides |
//! | heal | there is a partition, and healing is allowed | the partition ends |
//! | tick | in timed mode, nothing is overdue | time passes: see below |
//! | drift | in timed mode, an imperfect clock is within its bound | a clock gains a tick, or will miss the next one |
//!
//! # No-op deliveries
//!
//! A delivery is a *no-op* if it leaves the node (state, storage, timers, choices) unchanged, sends nothing and records
//! no fact. On unordered and duplicating networks a no-op delivery is not a step. The message stays in flight, and a
//! later state may still react to it. This loses no node behaviour, because a message can be delayed forever anyway. It
//! avoids states that differ only in which useless messages were consumed.
//!
//! stateright does the same, except that it counts two more cases as changes: calling `to_mut` without changing the
//! state, and sending only to unknown ids.
//!
//! With `no_op = "consume"`, an unordered network can deliver and remove such a message, and a duplicating network
//! records that it has arrived. That step is [optional](quorate_system::system::Successor::optional). A FIFO network always
//! consumes the message, because it blocks later ones. Duplicating such a message is never a step and costs no budget.
//! Likewise, a timeout that only sets the same timer again is not a step.
//!
//! # Deadlocks and liveness
//!
//! They are defined on the states of `no_op = "consume"`, and other searches give the same verdicts. Each send arrives
//! once. On a duplicating network a message is *owed* from each send until it next arrives. Any other arrival is a
//! duplicate that needs no budget, and fairness applies to it only while the sender
//! [retransmits](crate::model::Retransmission) the message. A [deadlock](quorate_system::system::is_deadlock) is a state from
//! which no step but a fault can change the state or storage of a node, or the history. A change that waiting would
//! erase does not count: it is one of countdowns or of the readings of a clock. Neither does a change of tasks.
//!
//! Under weak fairness, a timer that is set again forever need not fire, even if the event that sets it changes nothing
//! else and so is no step.
//!
//! A step into a state that breaks an assumption is disabled. The [assumption about resends](crate::model::Protocol::RETRY_BOUND)
//! disables such a step only if it loses a message: a drop, or under `in_flight = "lost"` a crash, a partition or a send.
//! A crash or a partition that never ends loses nothing in this sense, and a send that is excluded counts as cut.
//! On a duplicating network its condition sees no message in flight.
//!
//! A step that a bound of the model cuts is still enabled: it
//! prevents a deadlock, and a run that neglects it is not fair. If an assumption disables what is overdue and nothing else
//! can happen, the run is cut too. A check then decides what the cuts leave open.
//!
//! # Crashes
//!
//! A node that is down has no state, so properties see only its storage. (In stateright they still see its memory.)
//! While it is down, each message to it can be dropped without a budget. The environment may instead say that they all
//! wait, or are all lost. `crashes.total` limits crashes over the whole run, and `at_once` limits the nodes that are down at the same
//! time. A node may crash more than once. Without restarts, a crash sends the protocol's `crash_notice`, if it has one, to
//! all other nodes. That is an ordinary message.
//!
//! The last save is the last step that changed a node's storage. With a budget of n lost saves, a save is at risk until
//! the node saves n more times or crashes. Each lost save costs one unit of the budget. Earlier storage is tracked only
//! if saves can be lost or torn.
//!
//! # Failed saves and power failures
//!
//! [`try_save`](crate::model::Disk::try_save) opens a choice with four options. Success is an ordinary choose step. The
//! others (failed, in doubt and not stored, in doubt and stored) are faults of the kind fail-save. Each costs one unit
//! of `failed_saves`, and the node stays up.
//!
//! A power failure is a crash that leaves each [part](crate::model::StoragePart) of the storage
//! with any value that the part has had since its last [sync](crate::model::Disk::sync), and changes at least one. It
//! costs a crash and one unit of `power_failures`. What it leaves is durable. So is what a lost or torn save
//! leaves. An ordinary crash syncs nothing.
//!
//! # Crashes within a step
//!
//! Saves, messages and facts take effect in the order the handler issued them. A crash keeps everything before one of the
//! saves or facts, or any subset of the messages sent after a save, in order for each receiver.
//! [`WithinSteps`](crate::model::WithinSteps) can allow fewer. The message, timer or choice that began the step is consumed.
//! The observer sees the partial step and then a crash. The node's state is unchanged until its last save is done.
//!
//! If the environment states `Saves` or `Messages`, a crash before the first effect takes the message with it, and the
//! observer sees only the crash. Like a no-op delivery, this is a step only where such a message is consumed.
//!
//! A crash within a first start gives another initial state if it prevents a save or a fact. If it only prevents a send,
//! that message can be dropped without a budget while its sender is down.
//!
//! # Pauses
//!
//! A paused node handles no messages, timers or choices. Messages to it wait and may be lost, and it may crash.
//! Properties see its state. Neither the node nor the observer notices the pause or its end.
//!
//! # Partitions
//!
//! A partition assigns the nodes to at most `partitions.sides` sides (two by default), in every possible way. If it
//! targets roles, all other nodes stay on one side. No message passes between sides. Depending on the environment, such
//! messages either wait for the heal, or are lost at the start of the partition and while it lasts. Waiting messages
//! may be dropped. A partition must heal before the next one starts.
//!
//! [`Partitions`](crate::model::Partitions) also has other shapes. With `one_way`, messages from one of two sides
//! to the other are cut. With `links`, any one to n links are cut that have an end in a targeted role: both directions
//! of each, or with `one_way` one direction. With `cut`, exactly the links that it names are cut. A node always
//! reaches itself. A partition that has lasted `longest_partition` ticks must heal before time passes, and a tick must
//! pass before the next one starts.
//!
//! # Connections
//!
//! Two nodes have a connection if [`Protocol::closed`](crate::model::Protocol::closed) gives them a *notice*. The
//! network must not be duplicating. A connection is open from the start, and each notice starts the next one.
//!
//! - A crash loses the messages on the node's connections to it. Each peer gets a notice, behind the messages that the
//!   node has sent. A peer that is down loses these messages instead.
//! - A drop *resets* the connection of its message, and a partition those of which it cuts a direction: the answers
//!   are lost, and each end that is up gets a notice.
//! - A notice can overtake the messages before it. Those of a [server](crate::model::Protocol::serves) are then lost. A
//!   request is *late* instead, if it does the same before and after the notice. It then keeps its order only with those of its connection, passes a partition,
//!   can be dropped without a budget, and its answer is discarded.
//! - A notice is delivered like a message, but passes a partition and is never dropped. Two in a row are one. A message
//!   that equals the notice is one. Across a partition it is overdue only in a [session](#sessions).
//! - What a node sends to a peer is discarded while a notice from that peer is on its way to the node. Otherwise it
//!   waits for a restart or a heal, whatever `in_flight` says.
//! - Messages on a connection are never corrupted, and a no-op delivery consumes them. They are duplicated only if a dynamic
//!   protocol declares that.
//! - On an unordered network, and between two nodes with a [pool](crate::model::Protocol::has_pool), messages overtake
//!   each other. None overtakes a notice.
//! - A dynamic protocol may declare that a server *refuses* requests. A
//!   client that sends to it while it is down gets another notice. If that arrives first, what the client has sent is
//!   lost; if the server restarts first, the notice is.
//! - It may also declare that a reset or a crash of the client *strands* the requests in flight. The protocol replaces
//!   each by a marked message or by none, and those stay before the server's notice. They too pass a partition, and are
//!   never dropped. The notice can overtake them, and the protocol then replaces them again.
//!
//! # Sessions
//!
//! A store may say that a timer ends the *session* of a client, as ZooKeeper does. The two exchange pings, which are not
//! modelled as messages. In timed mode with bounded delays, they limit the notices across a partition:
//!
//! - A notice whose delivery leaves such a timer set for its sender is overdue like any message.
//! - The client, unless it is paused, gets its notice before the timer fires. Its lead is a third of the timer's longest
//!   time, rounded up to ticks, less the longest delay.
//! - A request that the partition swallows postpones the notice, as in kazoo. For two thirds of that time the notice is not
//!   overdue, and the timer does not wait for it.
//!
//! # Timeouts
//!
//! In asynchronous time a timer may [wait for an answer](crate::model::Protocol::AWAITED) from some nodes, unless the
//! budget `timeouts` of its node is unlimited. Such a timer fires as an ordinary timeout in these states:
//!
//! - An awaited node is down, or the partition cuts a direction between the two.
//! - No sequence of *ordinary* steps ends the wait, by cancelling the timer, setting it again or making it an ordinary
//!   one. These are the deliveries, further copies, choices and ordinary timeouts that are not optional. Messages
//!   between the node and the awaited ones arrive first, unless one can arrive in every state ahead. If ordinary steps
//!   lead to more than 256 states, or one of them is cut, the answer counts as possible.
//!
//! In any other state it fires as an early timeout, which is a fault. The timer becomes an ordinary one when a message
//! between its node and an awaited one is dropped, an awaited node restarts, or a partition between the two heals.
//! Whatever the budget, a run on which it stays set forever is not weakly fair.
//!
//! Both the limit of 256 states and that fairness can discard runs. Where they do, a check searches again: without the
//! limit, or with timers that also fire for free on each weakly fair loop on which they stay set.
//!
//! # Repeated reads
//!
//! A message of a dynamic protocol may name a *slot*. Sending it removes the messages with that slot between the two
//! nodes, in both directions, even if it is lost itself. That is no fault. The Python library gives a read and its answer
//! one slot, so a retry replaces the attempt that its caller has given up.
//!
//! # Time
//!
//! By default time is *asynchronous*: a timer may fire at any moment, a message may be delayed forever, and the range
//! passed to `Out::set_timer` is ignored. This models unbounded pauses, delays and clock jumps. State any stronger
//! guarantee as an assumption.
//!
//! In *timed* mode, time passes in ticks and steps are instantaneous. A tick lasts
//! [`Timing::tick_ms`](crate::model::Timing::tick_ms), and timer ranges are rounded outwards to ticks. States contain
//! countdowns that stop at zero instead of absolute times, so the state space stays finite.
//!
//! - **Timers.** A timer fires within its range, bounds included, measured on its node's clock. With an empty range
//!   (stateright's `model_timeout()`) it may fire at any moment.
//! - **Messages** take between [`Delay::at_least`](crate::model::Delay::at_least) and `at_most` ticks of true time.
//!   Among equal messages the oldest is delivered or lost first, which loses no behaviour. With an upper bound, a no-op
//!   delivery consumes the message, and a duplicating network delivers each message at least once within its bounds: a
//!   delivery removes it, and a duplicate, which needs no budget, keeps it. The delay of a waiting message starts again
//!   when its receiver restarts or the partition heals.
//! - **A tick passes only when nothing is overdue**: no timer must fire, no message must arrive, no pause must end, and
//!   no choice is open where choices are made [at once](crate::model::Choosing::AtOnce). A disabled step is not
//!   overdue: a message to a node that is down, paused or cut off waits, and is overdue as soon as it can arrive; so
//!   are the timers of a paused node. Faults, other choices, restarts and heals of unbounded partitions are never
//!   overdue. After a bounded pause, a node handles its overdue events before it can be paused again.
//! - **Zeno runs.** If messages take no time or choices are made at once, a run may take infinitely many steps without
//!   a tick. The search then gives no verdicts, and reports the step at which this begins.
//! - **Clocks.** *Perfect* clocks follow true time. *Skewed* clocks are at most a given number of ticks ahead of true
//!   time, and so of each other, possibly from the start. Such a clock may gain ticks up to the bound. At a tick of
//!   true time it stays put if it is ahead, and advances otherwise. *Drifting* clocks gain or lose at most one tick in
//!   every `n`, so over `t` ticks they drift by at most `t / n + 1`. A clock drifts only while it is in use. Clocks
//!   keep running while their node is paused.
//! - **Reading a clock.** [`Protocol::tick_clock`](crate::model::Protocol::tick_clock) updates a node's state when its
//!   clock ticks, so the node can keep the readings that it needs.
//! - **Countdowns.** A tick of a node's clock also [counts down](crate::model::CountDown) the times in its state, and in
//!   every storage that a restart may find. That continues while the node is down. Otherwise a protocol sees time only
//!   through timers.
//!
//! # Unknown receivers
//!
//! The observer sees a message sent to an unknown id. The message is then discarded, and `check` prints a note.
//!
//! # Failing handlers
//!
//! Each distinct (node state, event) is computed once, by running its handler twice. (If steps are not cached, the
//! second run happens for one node state in eight.) A handler that panics or gives two results marks the node as
//! failed. This violates the built-in property [`HANDLERS_BEHAVE`] and produces a trace.
//!
//! A property whose code panics in a state is violated there, and the trace leads to it.
//!
//! # Reductions
//!
//! There are two optional [reductions](crate::model::Reductions). Their declarations are verified after the search,
//! on everything that it visited. If one is wrong, the search gives no verdicts.
//!
//! - **Symmetry.** States that differ only in the names of [interchangeable members](crate::model::Protocol::symmetry)
//!   are explored once, so the number of states is exactly the number of orbits. Counterexamples are runs of the
//!   unreduced cluster, with consistent names. State, step and `always_possible` properties are preserved. Properties
//!   that need fairness stay undecided.
//! - **Stale messages.** Messages that [can never have an effect](crate::model::Protocol::is_stale) are removed. This
//!   requires unordered delivery in which no-ops wait, asynchronous time, and no corruption. The same verdicts are
//!   preserved, except that properties which read the whole state stay undecided, because they may read the network.
//!
//! # Implementation
//!
//! A node's word stands for its state and its inbox. The protocol's own values are numbers too, so all of this is
//! compiled once, and not for each protocol: see `behaviour`. Each folder has one layer, a type with
//! private fields that holds the next lower one. Imports go down in this table.
//!
//! | module | contains |
//! |---|---|
//! | `of_protocol`, `entry`, `dynamic`, `lookup` | the cluster of a protocol type; a protocol's catalogue entry, and finding it |
//! | `any`, `system`, `missed` | the facade, which searches use; deadlocks and liveness when messages can be missed |
//! | `unlinked`, `star` | the cluster without its network; as a centre and leaves |
//! | `explain`, `measures`, `stepping`, `import`, `checkpoint`, `verify` | plain data; observables; single steps and copies of states, for logs; saved tables; checks after a search |
//! | `census` | why a search is large; unknown receivers, ignored messages and idle timers |
//! | `withheld` | which properties could notice the steps that a system lacks |
//! | `steps` | `Steps`: rows of moves, the transitions of states and batches, global steps, labels, fairness |
//! | `pruning` | `Pruner`: states without the calls that no node awaits |
//! | `judge` | `Judge`: conditions, their readings of nodes, and their caches |
//! | `orbits` | `Orbits`: images and representatives under symmetry |
//! | `words` | `Words`: inboxes, and pairs of a node's state and inbox |
//! | `nodes` | `NodeGraphs`: node states, messages, effects, histories and the journal. It runs the handlers |
//! | `rules` | `Rules`: the environment, decoded once |

mod actors;
mod any;
mod blocked;
mod caveats;
pub mod census;
mod checkpoint;
mod declarations;
mod dynamic;
mod entry;
mod explain;
mod features;
mod import;
mod internals;
mod judge;
mod lookup;
mod measures;
mod missed;
mod nodes;
mod of_protocol;
mod orbits;
mod pruning;
mod rules;
mod star;
mod stepping;
mod steps;
mod system;
mod unlinked;
mod verify;
mod withheld;
mod words;

pub use self::withheld::RELIABLE_LINKS;
pub use actors::real_form;
pub use any::AnyCluster;
pub use dynamic::DynamicEntry;
pub use entry::{AssumptionCard, CheckAdvice, CompiledCode, Editions, Entry, EntryInternals, Instance, Roles, entry};
pub use entry::{ClusterBuilder, places as deviation_places, values as parameter_values};
pub use import::Import;
pub use judge::{HANDLERS_BEHAVE, handlers_behave};
pub use lookup::{accepted_names, find_entry};
pub use stepping::{StepName, Surroundings, Transition, Trigger};
pub use verify::PassedOrbits;

pub use crate::error::BuildError;
