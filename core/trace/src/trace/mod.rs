//! Counterexamples and witnesses as plain data.
//!
//! A [`Trace`] is a path to a property's finding. For a lasso, its [`Ending`] says where the loop begins and why it is
//! fair. Steps are actions with plain values, independent of interned numbers and of the protocol's Rust types. So a
//! trace can be stored in a file, shown by any version of the tool, and replayed after the protocol has changed.
//!
//! [`story`] prints a trace. [`replay`] runs it again and reports where it diverges. [`minimise`] shortens it,
//! [`canonical`] gives equal bugs equal traces, and [`no_return`] and [`contrast`] locate the cause.
//!
//! | file | contains |
//! |---|---|
//! | `format` | the file format |
//! | `record` | from a path through a system to a trace |
//! | `endless` | validation of liveness counterexamples |
//! | `written` | values as they are read back from a file |
//! | `read` | the parser for trace files |
//! | `replay`, `lenient` | exact replay; replay with similar steps |
//! | `code`, `confirm` | a short code to paste; a test that confirms it |
//! | `causes` | dependencies between steps |
//! | `whole` | mapping a path of a reduced system to the full one |
//! | `labels/`, `own_captions` | short texts for messages, timers, choices and steps; those that the model has |
//! | `text/`, `setting` | the numbered story, in full and in about ten lines; the instance in one sentence |
//! | `analysis/` | minimisation, the canonical order, the point of no return, the contrast, the faults that a violation needs, the sequel of a trap, and runs with a fault |

mod analysis;
mod causes;
mod code;
mod confirm;
mod edition;
mod format;
mod labels;
mod lenient;
mod own_captions;
mod read;
mod record;
mod replay;
#[cfg(test)]
mod script;
mod setting;
mod text;
mod whole;
mod written;

pub use analysis::analyse::{NO_RETURN_STATES_MAX, analysed, analysed_after_search, analysed_within};
pub use analysis::bounds::Bounds;
pub use analysis::contrast::{contrast, contrast_of, contrast_within};
pub use analysis::injection::Injector;
pub use analysis::needs::Need;
pub use analysis::no_return::{no_return, no_return_within};
pub use analysis::order::canonical;
pub use analysis::passes::MINIMISING_WORK;
pub use analysis::sequel::with_sequel;
pub use analysis::shrink::minimise_for;
pub use analysis::shrink::{minimise, minimise_within};
pub use analysis::stuck::without_needless_faults;
pub use causes::{causes, causes_of};
pub use code::{Astray, Code, CodeError, PREFIX as CODE_PREFIX};
pub use confirm::{ConfirmError, confirm, test_source};
pub use edition::{instance_of_code, instance_of_finding, instance_of_trace};
pub use format::{Change, Contrast, FORMAT, NoReturn, Outcome, Part, Step, Trace, VERSION, as_written};
pub use labels::faults::needs_of;
pub use labels::starts::start_difference;
pub use labels::{Join, Labels, Moment, Phrase, StepTraits, calls as shown_calls, invalidating_step, shown_snapshot};
pub use lenient::{Detour, Lenient, lenient};
pub use quorate_search::endless::{Ending, How, Kept, blocked_at_end, breakdown, settled, settled_under};
pub use read::TraceError;
pub use record::steps;
pub use replay::{Replay, replay, retake};
pub use setting::{circumstances, setting, time};
pub use text::brief::{brief, brief_labelled, outline_labelled, step_lines};
pub use text::story::{event_of, outcome, outline, standstill, story, story_labelled, story_of_steps};
pub use whole::{in_whole, until_stuck};
pub use written::Written;
