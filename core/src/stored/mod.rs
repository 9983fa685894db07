//! What the core needs to open the files of earlier releases. The crate `quorate` has the rest, in a module of this name.

mod protocol_names;

pub use protocol_names::{checkpoint_name, names_in_files, renamed_entry, stored_entry, upgrade_protocol_name};
