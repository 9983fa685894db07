//! Does a run that resembles an incident violate a property?
//!
//! A *scenario* is a few lines of a log. A run *fits* it if it has these events and states in this order, with any steps
//! before, between and after them:
//!
//! ```text
//! {"node": "server0", "state": {"mode": "Leader", "term": 1}}
//! {"node": "server1", "state": {"mode": "Leader", "term": 2}}
//! {"node": "server0", "state": {"mode": "Leader", "term": 3}}
//! ```
//!
//! Say that each election takes 6 steps, and that 10 steps are possible in each state. A full search must then get to
//! depth 18. This search solves three problems of depth 6, because it continues from the runs that have reached a line.
//! It also keeps looking for other ways to each line, since only some of them may lead to the violation.
//!
//! A finding counts only on a run that fits all lines, but it may be anywhere on that run. The exception is a failure of
//! the model's code, which counts at once: it may be why no run fits. The search proves nothing, even if it ends.
//!
//! It runs on one thread, counts its work in steps, and has fixed seeds. So its result is the same on every machine.
//!
//! | file | contains |
//! |---|---|
//! | `source` | the text of a scenario, and its mistakes |
//! | `guide` | how a step of the model changes the position in the scenario |
//! | `frontier` | the points that a search has reached, and which it expands next |
//! | `run` | one run: continuing it at random, its findings, and shortening it |
//! | `search` | the division of the work, the limits and the result |
//! | `misfit` | the line that no run matches |

mod frontier;
mod guide;
mod misfit;
mod run;
mod search;
mod source;

pub use self::misfit::Misfit;
pub use self::search::search_along;
pub use self::source::Scenario;
pub use self::source::ScenarioError;
