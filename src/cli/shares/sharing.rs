//! A command as one of its shares, or as their merge.
//!
//! Both begin by describing what they search: the code, and the checks. A share writes that into its file, and the merge
//! refuses each file that has another description than its own.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::Path;

use quorate_core::exit::Exit;
use sha2::{Digest, Sha256};

use super::arguments::{OF_MACHINE, with_levels_of, without_options};
use crate::cli::args::ShareArgs;
use crate::cli::base::Bases;
use crate::cli::{Error, Session, Streams};
use crate::project::files;
use crate::run::share::file::{Header, Provenance, Share};
use crate::run::share::{Expectation, MergedShares, code_of, ledger_of_shares, merge_expected_shares, spec_hashes};
use crate::run::{CodeOf, Division, InstanceCode, Ledger, digest_of, load_key};
use crate::spec::CheckRequest;
use crate::text::numbers::hex;

/// The part of a command that this process has.
pub(in crate::cli) enum Sharing {
    /// All of it, or a share that goes into its JSON report.
    Whole,
    Share(Box<Header>, Ledger),
    /// The merge of so many shares.
    Merge(usize, Ledger),
}

impl Sharing {
    /// `checks` are all that the command starts from, and `bases` are what it compares them with.
    ///
    /// # Errors
    /// If a share cannot write its file, or if a merge lacks a share.
    pub(in crate::cli) fn begin(
        session: &Session<'_>,
        args: &ShareArgs,
        checks: &[CheckRequest],
        bases: Option<&Bases>,
    ) -> Result<Self, Error> {
        if !args.has_ledger() {
            return Ok(Self::Whole);
        }
        let provenance = provenance(session, args, checks, &bases.map(Bases::identity).unwrap_or_default());
        let digest = hex(&Sha256::digest(String::from_iter(checks.iter().map(digest_of))));

        let Some((partition, folder)) = args.partition().zip(args.share_dir.as_deref()) else {
            let read = |expected: Expectation<'_>| ledger_of_shares(session.workspace(), &args.from_share, expected);
            let (ledger, count) = expecting(session, args, bases, (&provenance.code, &digest), read)?;
            return Ok(Self::Merge(count, ledger));
        };

        let path = folder.join(partition.file_name());
        files::prepare(&session.folder.join(&path)).map_err(|error| Error::File { verb: "write", path, error })?;
        let header = Header::new(partition, checks, digest, provenance);
        Ok(Self::Share(Box::new(header), Ledger::default()))
    }

    pub(in crate::cli) fn division(&self) -> Division<'_> {
        match self {
            Self::Whole => Division::Whole,
            Self::Share(header, ledger) => {
                let ix = usize::from(header.partition.number) - 1;
                Division::Share { ix, count: header.partition.count.into(), ledger }
            }
            Self::Merge(count, ledger) => Division::Merge { count: *count, ledger },
        }
    }

    /// Writes the file of a share whose command has ended with `exit`. Returns the exit code of the process.
    pub(in crate::cli) fn end(
        &self,
        session: &Session<'_>,
        exit: Exit,
        streams: &mut Streams<'_>,
    ) -> Result<Exit, Error> {
        let Self::Share(header, ledger) = self else { return Ok(exit) };
        let mut header = Header::clone(header);
        if let Some(provenance) = &mut header.provenance {
            provenance.instances = ledger.code();
        }

        write_share(session, &Share::new(header, ledger.take()), exit, streams)
    }
}

/// The walks in a folder of shares, which must have these checks and this digest.
///
/// # Errors
/// If a share is missing, or is of other code or other checks.
pub(in crate::cli) fn merge_walks(
    session: &Session<'_>,
    args: &ShareArgs,
    checks: &[CheckRequest],
    digest: &str,
) -> Result<MergedShares, Error> {
    let code = code_of(session.workspace(), checks, "");
    let read = |expected: Expectation<'_>| merge_expected_shares(session.workspace(), &args.from_share, expected);
    expecting(session, args, None, (&code, digest), read)
}

/// Reads shares with what the merge expects of them.
fn expecting<T>(
    session: &Session<'_>,
    args: &ShareArgs,
    bases: Option<&Bases>,
    (code, digest): (&str, &str),
    read: impl FnOnce(Expectation<'_>) -> T,
) -> T {
    // Many shares have the same instance, and each question may load the model.
    let revisions = RefCell::new(BTreeMap::new());
    let is_current = &|kept: &InstanceCode| {
        let mut revisions = revisions.borrow_mut();
        let key = load_key(kept.of, &kept.instance);
        *revisions.entry(key).or_insert_with(|| revision_here(session, bases, kept)) == kept.revision
    };
    read(Expectation { code, digest, is_current, with_own_levels: &|share| with_levels_of(&args.words, share) })
}

fn revision_here(session: &Session<'_>, bases: Option<&Bases>, kept: &InstanceCode) -> Option<String> {
    let protocol = &kept.instance.protocol;
    match kept.of {
        CodeOf::Checked => session.workspace().entry(protocol)?.revision(&kept.instance),
        CodeOf::Base => bases?.model(protocol)?.revision(&kept.instance),
    }
}

/// Writes a share into its folder, if it has one. Returns the exit code of the process, whose command has ended with `exit`.
///
/// The verdicts belong to the merge. A scheduler takes any other code than 0 for a reason to run the share again, and that is
/// right only if it has no file.
pub(in crate::cli) fn write_share(
    session: &Session<'_>,
    share: &Share,
    exit: Exit,
    streams: &mut Streams<'_>,
) -> Result<Exit, Error> {
    let Header { partition, provenance, .. } = &share.header;
    let Some(folder) = provenance.as_ref().and_then(|it| it.folder.as_deref()) else { return Ok(exit) };
    if session.is_interrupted() || exit == Exit::Interrupted {
        streams.note(&format!("share {partition} was interrupted, and has written no file; run it again"));
        return Ok(Exit::Interrupted);
    }

    let path = Path::join(folder, partition.file_name());
    session.workspace().write(&path, share.alone())?;
    let _ = writeln!(streams.err, "share {partition} is in {}; `report merge` gives the result", path.display());
    Ok(Exit::Expected)
}

/// The code and the command of a share with these checks.
pub(in crate::cli) fn provenance(
    session: &Session<'_>,
    args: &ShareArgs,
    checks: &[CheckRequest],
    base: &str,
) -> Provenance {
    Provenance {
        code: code_of(session.workspace(), checks, base),
        specs: spec_hashes(session.workspace(), checks),
        instances: Vec::new(),
        words: args.words.clone(),
        settings: without_options(&args.words, &OF_MACHINE),
        folder: args.share_dir.clone(),
    }
}
