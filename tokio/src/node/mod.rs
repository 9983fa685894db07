//! A node that runs a program.
//!
//! | file | contains |
//! |---|---|
//! | `host`, `seen` | the node as a machine; its state in the search |
//! | `variants`, `causes` | the results that a step can have; why they differ |
//! | `neighbours`, `together` | the plans that are tried; whether inputs that are ready together matter |
//! | `inspection`, `sandbox`, `journal` | what a step does that the search does not explore, and the lines on that |
//! | `past` | replays |
//! | `process`, `polls`, `draws` | one runtime; the order of its tasks; the random numbers of `select!` |

mod causes;
mod draws;
mod host;
mod inspection;
mod journal;
mod neighbours;
mod past;
mod polls;
mod process;
mod sandbox;
mod seen;
mod together;
mod variants;

pub(crate) use self::host::Host;
pub(crate) use self::journal::omissions;
