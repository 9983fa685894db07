//! The source files of the protocols, inside the binary. `fork` copies them, and the explorer shows their handlers.

use include_dir::Dir;

#[rustfmt::skip]
pub(crate) static FAMILIES: &[(&str, Dir<'_>)] = &[
    #[cfg(feature = "byzantine")] ("byzantine", include_dir::include_dir!("$CARGO_MANIFEST_DIR/byzantine")),
    #[cfg(feature = "chain")] ("chain", include_dir::include_dir!("$CARGO_MANIFEST_DIR/chain")),
    #[cfg(feature = "commit")] ("commit", include_dir::include_dir!("$CARGO_MANIFEST_DIR/commit")),
    #[cfg(feature = "consensus")] ("consensus", include_dir::include_dir!("$CARGO_MANIFEST_DIR/consensus")),
    #[cfg(feature = "gallery")] ("gallery", include_dir::include_dir!("$CARGO_MANIFEST_DIR/gallery")),
    #[cfg(feature = "gossip")] ("gossip", include_dir::include_dir!("$CARGO_MANIFEST_DIR/gossip")),
    #[cfg(feature = "locks")] ("locks", include_dir::include_dir!("$CARGO_MANIFEST_DIR/locks")),
    #[cfg(feature = "replication")] ("replication", include_dir::include_dir!("$CARGO_MANIFEST_DIR/replication")),
    #[cfg(feature = "services")] ("services", include_dir::include_dir!("$CARGO_MANIFEST_DIR/services")),
];

/// Each file, with its path from the folder of the library.
pub(crate) fn files() -> Vec<(String, &'static str)> {
    let mut files = Vec::new();
    let mut open: Vec<_> = FAMILIES.iter().map(|(family, folder)| (family, folder)).collect();
    while let Some((family, folder)) = open.pop() {
        open.extend(folder.dirs().map(|inner| (family, inner)));
        let with_path = |file: &'static include_dir::File<'_>| {
            Some((format!("{family}/{}", file.path().to_str()?), file.contents_utf8()?))
        };
        files.extend(folder.files().filter_map(with_path));
    }
    files
}
