//! `quorate fork`: writes one protocol of the library into a folder, as a crate or as a file in Python.
//!
//! It is part of the binary and not of the library, because it has the library's sources inside it.

#[cfg(feature = "default")]
mod modules;
mod python;
#[cfg(feature = "default")]
mod rust;
mod short;
mod specs;

use std::io;
use std::path::PathBuf;

use clap::{CommandFactory, FromArgMatches, Parser};
use quorate::__private::binary::{Invocation, Subcommand};
use quorate::exit::Exit;

/// The subcommand `fork`.
pub(crate) const COMMAND: Subcommand = Subcommand::new(Args::command, run);

/// Copy a protocol of the library into a folder of its own, to change it
///
/// The folder is a crate with the protocol's source, the helpers that it uses, its spec, a test and a workflow for CI.
/// With `--short` the crate has only the core algorithm, in one file. With `--python` the folder has such a file in
/// Python, a spec and a workflow, and needs no compiler.
///
/// The spec in `specs` requires safety, progress and success, also in the instance of each known bug. The checks of the
/// original's deviations, limits, inner invariants and other witnesses are in `original`, and run only with `check original`.
#[derive(Parser)]
#[command(name = "fork")]
struct Args {
    /// Name of the protocol; `quorate list` shows all
    protocol: String,
    /// The folder to write, and the name of the crate [default: the name of the protocol]
    name: Option<PathBuf>,
    /// Write one file of Rust actors: for lease-lock, multi-paxos, paxos, raft, redis-lock, redlock, three-phase-commit,
    /// two-phase-commit, version-column, zab and zookeeper-lock
    #[arg(long, conflicts_with = "python")]
    short: bool,
    /// Write one file in Python: for etcd-lock, lease-lock, paxos, raft, redis-lock, redlock, three-phase-commit,
    /// two-phase-commit, version-column and zookeeper-lock
    #[arg(long)]
    python: bool,
    /// Where the crate or the workflow gets quorate: a folder, or a git URL with an optional `#REVISION` [default: the source of this program]
    #[arg(long, value_name = "FOLDER|URL")]
    quorate: Option<String>,
}

fn run(invocation: &mut Invocation<'_>) -> io::Result<Exit> {
    let args = Args::from_arg_matches(invocation.args).map_err(io::Error::other)?;
    let advice = match args.python {
        true => python::write(&args.protocol, args.name.as_deref(), args.quorate.as_deref(), invocation.folder)?,
        false if args.short => {
            short::write(&args.protocol, args.name.as_deref(), args.quorate.as_deref(), invocation.folder)?
        }
        #[cfg(feature = "default")]
        false => rust::write(&args.protocol, args.name, args.quorate.as_deref(), invocation.folder)?,
        #[cfg(not(feature = "default"))]
        false => {
            return Err(io::Error::other(
                "this program is built without the whole library: add `--short` or `--python`",
            ));
        }
    };
    write!(invocation.err, "{advice}")?;
    Ok(Exit::Expected)
}
