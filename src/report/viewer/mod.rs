//! The page that shows a run: its data, its diagram and its files.
//!
//! [`RunView`] has the data of a run, and [`html()`] embeds it in an offline page. The explorer serves the same page.
//!
//! | file | contains |
//! |---|---|
//! | `run_view` | the data of a run |
//! | `findings` | violations, witnesses and linearizations |
//! | `diagram`, `svg` | the space-time diagram, on a grid and as a file |
//! | `options` | enabled and disabled actions |
//! | `calls` | the calls of clients |
//! | `words` | descriptions of steps |
//! | `assets` | scripts and styles |
//! | `html` | the offline page |

mod assets;
mod calls;
mod diagram;
mod findings;
mod html;
mod options;
mod run_view;
mod svg;
mod words;

pub use assets::{ASSETS, Asset, import_map, served, sha256_base64};
pub use calls::Call;
pub use diagram::{Arrow, Band, Diagram, Event, Flag, Span};
pub use findings::{Found, OrderTold, PropertyTold};
#[cfg(feature = "commands")]
pub(crate) use html::PAGE_DATA_TAG;
pub use html::{CheckLine, Export, Offline, OfflineRun, html};
pub(crate) use html::{Explanation, Page, PageCheck, PageRun};
pub(crate) use options::labelled_options;
pub use options::{Impossible, Options, Possible, options};
pub use run_view::{ChangeView, ContrastView, Goal, RunView, StateView, StepView, TELLING_VERSION};
pub use svg::svg;

pub use crate::compat::former::viewer::*;
