//! Short texts for the messages, timers, choices and steps of one run.
//!
//! A protocol [may have its own](quorate_cluster::model::Protocol::message_label). Otherwise values are abbreviated, and each
//! step gets its most important effect as a note. Nothing is stored: an old trace gets the labels of today's protocol.
//!
//! | file | contains |
//! |---|---|
//! | `run` | the labels and notes of a run |
//! | `abbreviation` | values without what is constant in the run |
//! | `captions` | what the model says about its values, and actions in those words |
//! | `faults` | the test of needed faults, for those that a label declares too |
//! | `namesakes` | what distinguishes two messages with one label |
//! | `reads` | which changes the property of the run reads |
//! | `tester` | the histories of stateright's consistency testers |
//! | `shown`, `end` | states as readers see them; what the model declares about the end of a run |
//! | `waits` | the tasks that wait forever |
//! | `starts` | which of several initial states a run has |
//! | `restarts` | the timers that an event restarts forever |
//! | `effects`, `phrase` | the effects of a step in words, by importance |
//! | `records`, `clock` | what a step records in the history; the time, and what is left of each timer |
//! | `arrivals` | copies of messages, and messages that were overtaken |
//! | `joins` | steps that can share a row, such as a request and its reply |

mod abbreviation;
mod arrivals;
mod captions;
mod clock;
mod effects;
mod end;
pub(super) mod faults;
mod joins;
mod namesakes;
mod phrase;
mod reads;
mod records;
mod restarts;
mod run;
mod shown;
pub(super) mod starts;
mod tester;
mod waits;

pub use clock::Moment;
pub use joins::Join;
pub use phrase::Phrase;
pub use records::calls;
pub use run::{Labels, StepTraits};
pub use shown::shown_snapshot;
pub use tester::invalidating_step;
