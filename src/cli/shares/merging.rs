//! Which command merges a folder of shares?
//!
//! It is their own. If the shares have run `check lock.py --grow`, then `report merge shares --output json` runs
//! `check lock.py --grow --output json`, with the files in the place of its searches.
//!
//! That command comes from a file, which must not decide what code runs or which files are written. So it may name only the
//! models of the project, and those that the user gives to `--load`.

use std::path::{Path, PathBuf};

use clap::{Parser, ValueEnum};

use super::arguments::{OF_MACHINE, OF_SHARE, level_options, with_options, without_options};
use crate::cli::args::{Cli, Command, FormatArg, MergeArgs, ReportCommand};
use crate::cli::models::{Named, targets};
use crate::cli::{Error, Session, Streams};
use crate::program::LIBRARY_PREFIX;
use crate::project::{find, models};
use crate::run::share::command_to_merge;
use crate::text::numbers::counted;
use crate::text::shell::{command_line, shell_word};

/// The arguments that take the place of a `report merge` of a folder. `None` for any other command. `words` are its own.
pub(in crate::cli) fn merging_command(
    session: &Session<'_>,
    cli: &Cli,
    words: &[String],
    streams: &mut Streams<'_>,
) -> Result<Option<Vec<String>>, Error> {
    let Some(Command::Report(ReportCommand::Merge(args))) = &cli.command else { return Ok(None) };
    // A pipe can be read only once.
    let mut files = args.files.clone();
    files.retain(|file| session.folder.join(file).is_file() && !file.starts_with("/dev/stdin"));
    let Some(stored) = command_to_merge(session.workspace(), &files)? else { return Ok(None) };

    let merging = without_options(&without_options(&stored.words, &OF_SHARE), &OF_MACHINE);
    let parsed = Cli::try_parse_from(["quorate"].into_iter().chain(merging.iter().map(String::as_str)));
    let Some(parsed) = parsed.ok().filter(has_shares) else {
        let line = command_line(merging.iter().map(String::as_str));
        return Err(Error::Usage(format!("cannot merge shares of `{line}`; use the program that has run them")));
    };

    // The files may be those of an earlier job. Standard error keeps the report equal to that of one run.
    let _ = writeln!(streams.err, "merging {} of: {}", counted(stored.share_count.into(), "share"), stored.line());
    require_consent(session, &parsed, &cli.load)?;
    refuse_foreign_options(&parsed, args, words)?;
    Ok(Some(with_options(merging, own_options(&parsed, args, words))))
}

/// Whether a command can be divided, and only searches.
fn has_shares(cli: &Cli) -> bool {
    match &cli.command {
        Some(Command::Check(args)) => !args.watch && !args.update_lock,
        Some(Command::Simulate(args)) => !args.share.job_from_stdin,
        command => matches!(command, Some(Command::Audit(_) | Command::Variants(_))),
    }
}

/// Refuses the options of the merge that the stored command lacks. Its own error would be about arguments that nobody typed.
fn refuse_foreign_options(stored: &Cli, args: &MergeArgs, words: &[String]) -> Result<(), Error> {
    let (name, has_report_options) = match &stored.command {
        Some(Command::Audit(_)) => ("`audit`", false),
        Some(Command::Variants(_)) => ("`variants`", false),
        Some(Command::Check(check)) if check.followup.grow.is_some() => ("`check --grow`", true),
        _ => return Ok(()),
    };
    let is_format = |output: &String| FormatArg::from_str(output, false).is_ok();

    let problem = if args.artifacts.is_some() {
        "writes no artifacts; remove --artifacts"
    } else if !has_report_options && !level_options(words).is_empty() {
        "has no warnings to deny or allow; remove --deny and --allow"
    } else if !has_report_options && (args.output.len() > 1 || !args.output.iter().all(is_format)) {
        "prints one report; use `--output text` or `--output json`, and redirect it for a file"
    } else {
        return Ok(());
    };
    Err(Error::Usage(format!("the merge of {name} {problem}")))
}

/// The files of the merge, and the options that say what it reports.
fn own_options(stored: &Cli, args: &MergeArgs, words: &[String]) -> Vec<String> {
    let of_traces = if matches!(stored.command, Some(Command::Simulate(_))) { "--trace-dir" } else { "--artifacts" };

    let mut options = Vec::from_iter(args.files.iter().map(|file| format!("--from-share={}", file.display())));
    options.extend(args.output.iter().map(|output| format!("--output={output}")));
    options.extend(args.artifacts.iter().map(|folder| format!("{of_traces}={}", folder.display())));
    options.extend(level_options(words));
    options
}

/// Refuses a stored command that names other code than the project's, or than what the user has `loaded`.
fn require_consent(session: &Session<'_>, stored: &Cli, loaded: &[String]) -> Result<(), Error> {
    let workspace = session.workspace();
    let real = |path: &Path| workspace.path(path).canonicalize().ok();

    let specs = find::project_specs(workspace);
    let of_project = specs.iter().flat_map(|spec| models::in_spec(workspace, spec)).map(|(_, model)| model);
    let allowed = Vec::from_iter(of_project.chain(loaded.iter().map(PathBuf::from)).filter_map(|path| real(&path)));

    let mut code = Vec::from_iter(Named::by(session, stored).models().iter().map(|model| model.path.clone()));
    code.extend(stored.load.iter().filter(|word| !word.starts_with(LIBRARY_PREFIX)).map(PathBuf::from));
    if let Some(Command::Check(args)) = &stored.command {
        code.extend(args.followup.against.iter().map(PathBuf::from));
    }

    // A spec elsewhere may belong to another crate, which would be built.
    let here = real(Path::new(".")).unwrap_or_default();
    let is_own = |path: &Path| path.starts_with(&here) || specs.iter().any(|it| real(it).is_some_and(|it| it == path));
    let named = targets(stored.command.as_ref()).words.into_iter().map(PathBuf::from);
    code.extend(named.filter(|path| real(path).is_some_and(|path| !is_own(&path))));

    let mut options = Vec::new();
    for path in code.iter().filter(|path| real(path).is_some_and(|path| !allowed.contains(&path))) {
        let option = format!("--load {}", shell_word(&path.to_string_lossy()));
        if !options.contains(&option) {
            options.push(option);
        }
    }
    if options.is_empty() {
        return Ok(());
    }
    let options = options.join(" ");
    Err(Error::Usage(format!(
        "these shares name code that is not in a spec of this project; to run it, add `{options}`"
    )))
}
