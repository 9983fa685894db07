//! `fork` without `--python`: a crate with the source of one protocol.

use std::io;
use std::path::{Path, PathBuf};

use quorate::__private::binary::{NewCrate, Origin, Workspace};
use quorate_models::CATALOGUE;

use super::modules::Copied;
use super::specs::{self, ForkSpecs};
use crate::SPECS;

/// Writes the crate into `folder`, which is relative to `base`. Returns what to print: the next commands.
pub(super) fn write(protocol: &str, folder: Option<PathBuf>, origin: Option<&str>, base: &Path) -> io::Result<String> {
    let protocol = Workspace::new(CATALOGUE, base).protocol(protocol).map_err(io::Error::other)?.card().name;
    let origin = Origin::find(origin, base).map_err(io::Error::other)?;
    let new = NewCrate::new(&folder.unwrap_or_else(|| protocol.into()), origin).map_err(io::Error::other)?;
    let copied =
        Copied::for_protocol(protocol).ok_or_else(|| io::Error::other(format!("`{protocol}` has no source here")))?;
    let source = copied.own_path();
    let advice = fill(new, protocol, copied).write(base).map_err(io::Error::other)?;
    let short = super::short::mention(protocol).unwrap_or_default();
    Ok(format!(
        "{advice}The protocol is in {source}, and its checks are in specs/{protocol}.toml.\n\
         After a change, `quorate check --against library` says what it has changed.\n{short}"
    ))
}

fn fill(mut new: NewCrate, protocol: &str, copied: Copied) -> NewCrate {
    let library = new.name().replace('-', "_");
    let main = format!(
        "use {library}::CATALOGUE;\n\n\
         fn main() -> std::process::ExitCode {{\n    \
             quorate::cli::main_with(CATALOGUE, quorate::cli::Program::default().catalogue_path(\"{library}::CATALOGUE\"))\n\
         }}\n\n\
         #[test]\n\
         fn the_protocol_meets_its_specs() {{\n    quorate::assert_spec!(\"specs\", CATALOGUE);\n}}\n"
    );
    let shipped = |folder: &str| SPECS.get_file(format!("{folder}{protocol}.toml"))?.contents_utf8();
    let required = match shipped("") {
        Some(spec) => {
            let ForkSpecs { required, original } = ForkSpecs::new(protocol, spec, include_str!("rust.toml"));
            new = new.file(specs::ORIGINAL, original);
            required
        }
        None => specs::of_flawed(shipped("gallery/").unwrap_or_default()),
    };
    new = new
        .dependency(r#"serde = { version = "1", features = ["derive"] }"#)
        .dependency(r#"stateright = "0.31""#)
        .file("src/main.rs", main)
        .file(format!("specs/{protocol}.toml"), required)
        .file("LICENSE", include_str!(concat!("../", env!("SHIPPED_FOLDER"), "/LICENSE")));
    if copied.uses_stores() {
        new = new.with_stores();
    }
    copied.into_files(protocol).into_iter().fold(new, |new, (path, text)| new.file(format!("src/{path}"), text))
}
