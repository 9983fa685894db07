//! How is a design without nodes checked? It is any stateright model: one state, and actions that change it.
//!
//! Take a counter from 0 to 2 with the action `Add`, and the property "every client is served" for two clients. A state
//! of its system has two words:
//!
//! | word | is | here |
//! |--:|---|---|
//! | 0 | the number of a state of the model | one for each of 0, 1 and 2 |
//! | 1 | the *watched* member, which never changes in a run | 0 or 1 |
//!
//! A liveness property for each member of a set must hold for each on its own, so each member has its own copy of the
//! states. Without such a property the second word is always 0.
//!
//! A step is a choice of the one node `model`, because traces have no other place for it.
//!
//! | file | contains |
//! |---|---|
//! | `declaration` | what the author says: properties, symmetry and fairness |
//! | `truth` | what a condition may return |
//! | `properties` | the properties of one system, and their findings |
//! | `code`, `actions` | the calls of the model's own code. Only they and the declaration know its types |
//! | `machine` | the outcomes of those calls, which may panic |
//! | `derived` | the origin of a state, as a number |
//! | `graph`, `step_log` | how a search expands the states of any plain model; the steps that it has taken |
//! | `space` | that graph by the rules of stateright, for `.quorate()` |
//! | `expansion`, `recent` | that graph by the rules of a design; the successors whose representatives a thread knows |
//! | `system` | the transition system: numbered states and their steps |
//! | `explain` | those states and steps as data for reports |
//! | `census` | which fields of the state have many values, and which keep growing |
//! | `symmetry`, `flaws` | the test of the declared symmetry; the tests of determinism and of the fairness |
//! | `entry` | the line in a catalogue |

mod actions;
mod census;
mod code;
mod declaration;
mod derived;
mod entry;
mod expansion;
mod explain;
mod flaws;
mod graph;
mod machine;
mod properties;
mod recent;
mod report_cache;
mod space;
mod step_log;
mod symmetry;
mod system;
mod truth;

pub use self::code::DesignModel;
pub use self::declaration::{Design, Fair};
pub use self::entry::DesignEntry;
pub(super) use self::space::PlainSpace;
pub use self::truth::Truth;
