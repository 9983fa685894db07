//! What quorate's own macros, crates and tests call. Any version may change it.

pub mod testing;

/// For the code that the macros generate.
pub mod macros {
    pub use quorate_core::foreign::{Encoder, Room, Width};
    pub use quorate_protocol::__private::macros::*;

    #[cfg(not(feature = "commands"))]
    pub use crate::assertion::assert_spec;
    #[cfg(feature = "commands")]
    pub use crate::cli::assert::assert_spec;
}

/// For the binary `quorate`: its shipped specs and questions, and its commands `fork` and `conform`.
#[cfg(feature = "commands")]
pub mod binary {
    pub use quorate_core::cluster::find_entry;
    pub use quorate_macros::linked_crates;

    pub use crate::program::{AssumedAway, Chapter, Famous, LeftOut, Linked, Question, Spared, Story, Topic};
    pub use crate::project::{NewCrate, Origin, Workspace, write_models};
    pub use crate::subcommand::{Invocation, Subcommand};
    pub use crate::text::shell::command_line;
    pub use crate::text::visible::visible;
}

/// For the crate `quorate-tokio`.
pub mod tokio {
    pub use quorate_core::system::{Action, Caveat, PropertyKind, caveats};
}
