//! `quorate fork`: writes a crate with the source of one protocol of the library.
//!
//! It is part of the binary and not of the library, because it has the library's sources inside it.

mod modules;

use std::io;
use std::path::PathBuf;

use clap::{CommandFactory, FromArgMatches, Parser};
use quorate::cli::{Invocation, Subcommand};
use quorate::exit::Exit;
use quorate::project::{NewCrate, Origin};
use quorate_models::CATALOGUE;

use self::modules::Copied;
use crate::SPECS;

/// The subcommand `fork`.
pub(crate) const COMMAND: Subcommand = Subcommand::new(Args::command, run);

/// Copy a protocol of the library into a crate of its own, to change it
///
/// The crate has the protocol's source, the helpers that it uses, its spec, a test and a workflow for CI.
#[derive(Parser)]
#[command(name = "fork")]
struct Args {
    /// Name of the protocol; `quorate list` shows all
    protocol: String,
    /// The folder to write, and the name of the crate [default: the name of the protocol]
    name: Option<PathBuf>,
    /// Where the crate gets quorate: a folder, or a git URL with an optional `#REVISION` [default: the source of this program]
    #[arg(long, value_name = "FOLDER|URL")]
    quorate: Option<String>,
}

fn run(invocation: &mut Invocation<'_>) -> io::Result<Exit> {
    let args = Args::from_arg_matches(invocation.args).map_err(io::Error::other)?;
    let workspace = quorate::project::Workspace::new(CATALOGUE, invocation.folder);
    let protocol = workspace.protocol(&args.protocol).map_err(io::Error::other)?.card().name;
    let origin = Origin::find(args.quorate.as_deref(), invocation.folder).map_err(io::Error::other)?;
    let new = NewCrate::new(&args.name.unwrap_or_else(|| protocol.into()), origin).map_err(io::Error::other)?;
    let copied =
        Copied::for_protocol(protocol).ok_or_else(|| io::Error::other(format!("`{protocol}` has no source here")))?;
    let source = copied.own_path();
    let advice = fill(new, protocol, copied).write(invocation.folder).map_err(io::Error::other)?;
    writeln!(
        invocation.err,
        "{advice}The protocol is in {source}. After a change, `check --update-lock` renews the counts in its spec."
    )?;
    Ok(Exit::Expected)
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
    let spec =
        ["", "gallery/"].iter().find_map(|folder| SPECS.get_file(format!("{folder}{protocol}.toml"))?.contents_utf8());
    new = new
        .dependency(r#"serde = { version = "1", features = ["derive"] }"#)
        .dependency(r#"stateright = "0.31""#)
        .file("src/main.rs", main)
        .file(format!("specs/{protocol}.toml"), spec.unwrap_or_default())
        .file("LICENSE", include_str!("../LICENSE"));
    if copied.uses_stores() {
        new = new.with_stores();
    }
    copied.into_files(protocol).into_iter().fold(new, |new, (path, text)| new.file(format!("src/{path}"), text))
}
