//! Writes the reports of a `check` that has no results, because a model does not load or a spec is wrong.

use std::path::{Path, PathBuf};
use std::time::Instant;

use quorate_core::exit::Exit;

use super::finish::{Report, print_failure};
use super::{Destination, Outputs};
use crate::account::unstarted;
use crate::cli::args::CheckArgs;
use crate::cli::models::Named;
use crate::cli::{Error, Session, Streams};
use crate::program;

/// Prints an error of `check`. If it is a mistake in a file, each report has it too, in the place of an earlier run's.
pub(in crate::cli) fn fail(
    session: &Session<'_>,
    args: &CheckArgs,
    named: &Named,
    error: &Error,
    streams: &mut Streams<'_>,
) -> Exit {
    fail_in_parts(session, args, named, error, program::folder_for_parts(), streams)
}

/// Like [`fail`], for any program of a command. See [`Outputs::parts`].
pub(in crate::cli) fn fail_in_parts(
    session: &Session<'_>,
    args: &CheckArgs,
    named: &Named,
    error: &Error,
    parts: Option<&Path>,
    streams: &mut Streams<'_>,
) -> Exit {
    let exit = streams.error(error);
    let checked = unstarted(error);
    if checked.is_empty() || args.followup.grow.is_some() || args.share.own.share_dir.is_some() {
        return exit;
    }
    let Ok((profile, mut inputs)) = args.selection().variables(session.variables.clone()).settings(session.workspace())
    else {
        return exit;
    };
    inputs.extend(named.files().cloned());
    inputs.extend(checked.iter().filter_map(|checked| Some(PathBuf::from(&checked.check.place.as_ref()?.0))));
    match Outputs::open(session, profile.outputs.as_deref().unwrap_or_default(), &[], &inputs) {
        Ok(mut outputs) => {
            outputs.parts = parts.map(Path::to_owned);
            // The terminal has the error already.
            outputs.texts.iter_mut().for_each(Destination::silence_stream);
            checked.iter().for_each(|checked| print_failure(session, checked, &mut outputs, streams));
            checked.iter().for_each(|checked| outputs.row(streams, checked));
            let artifacts = profile.artifacts.as_deref().map(Path::new);
            let report = Report { session, args, artifacts, local: None, started: Instant::now(), earlier_us: 0 };
            report.documents(checked, exit, &mut outputs, streams);
            outputs.errors.report(exit, streams)
        }
        Err(error) => exit.and(streams.error(&error)),
    }
}
