//! The page that shows a run: its data, its diagram and its files.
//!
//! [`RunView`] has the data of a run, and [`html()`] embeds it in an offline page. The explorer serves the same page.
//!
//! | file | contains |
//! |---|---|
//! | `run_view` | the data of a run |
//! | `nodes` | the lanes of a state, with their tasks and tables |
//! | `findings` | violations, witnesses and linearizations |
//! | `diagram`, `svg` | the space-time diagram, on a grid and as a file |
//! | `annotations` | what a picture adds to the diagram: key steps, logs, and the names of arrows |
//! | `options` | enabled and disabled actions |
//! | `calls` | the calls of clients |
//! | `sources` | the code of each step |
//! | `crates`, `rust` | the files of this program's crates, and the functions in them |
//! | `dispatch` | the function to which a handler in Rust passes its input |
//! | `words` | descriptions of steps |
//! | `assets` | embeds the explorer's scripts and styles |
//! | `html` | the offline page |

mod annotations;
mod assets;
mod calls;
mod crates;
mod diagram;
mod dispatch;
mod findings;
mod html;
mod nodes;
mod options;
mod run_view;
mod rust;
mod sources;
mod svg;
mod words;

pub(crate) use annotations::Counterexample;
pub(crate) use assets::served;
pub use assets::{ASSETS, import_map, sha256_base64};
pub use diagram::Diagram;
#[cfg(feature = "commands")]
pub(crate) use html::PAGE_DATA_TAG;
pub(crate) use html::{Explanation, Export, OfflineRun, Page, PageChange, PageCheck, PageLinks, PageRun, PageSummary};
#[cfg(feature = "explorer")]
pub(crate) use nodes::displayed;
pub(crate) use options::labelled_options;
pub use options::{Options, options};
pub(crate) use run_view::ContrastView;
pub use run_view::RunView;
pub(crate) use sources::Sources;
pub(crate) use svg::annotated_svg;
pub use svg::svg;
