//! What quorate's own macros and crates call. Any version may change it.

/// For the code that `protocol!` generates.
pub mod macros {
    pub use quorate_cluster::adapted;
    pub use quorate_cluster::model::{StepCondition, StoreRoles};
    pub use quorate_system::system::{PropertyCard, PropertyKind};

    pub use crate::short::generated::*;
}

/// For the crate `quorate-stores`.
pub mod stores {
    pub use quorate_cluster::model::{
        Breadth, FOREVER_MS, Kindness, Matters, StoreConnection, StoreRoles, is_node_paused,
    };
    pub use quorate_system::system::caveats::{Certainty, Kind as CaveatKind};
    pub use quorate_system::system::words::{Changes, serialize_store, serialize_text};
    pub use quorate_system::system::{Caveat, Mark};

    pub use crate::short::generated::{Input, Roles};
}
