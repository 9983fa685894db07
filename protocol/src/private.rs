//! What quorate's own macros and crates call. Any version may change it.

/// For the code that `protocol!` generates.
pub mod macros {
    pub use quorate_cluster::adapted;
    pub use quorate_cluster::model::StepCondition;
    pub use quorate_system::system::{PropertyCard, PropertyKind};

    pub use crate::short::generated::*;
}

/// For the crate `quorate-stores`.
pub mod stores {
    pub use quorate_cluster::model::{FOREVER_MS, is_node_paused};
    pub use quorate_system::system::words::{Changes, serialize_store, serialize_text};

    pub use crate::short::generated::Roles;
}
