//! Builds the earlier version of the user's Rust that `--against` names.
//!
//! A program compares its compiled protocols only with another executable. So `--against HEAD` becomes
//! `--against HEAD --against EXECUTABLE`, and `--against old.rs` becomes `--against EXECUTABLE`.

use super::builder::Builder;
use super::words::Words;
use crate::cli::base::{Checkout, is_revision};
use crate::cli::{Error, Session, Streams};
use crate::compile::Code;
use crate::text::visible::visible;

const AGAINST: &str = "--against";

/// The command with the executable of its base, if that is a revision, a file in Rust or a crate.
pub(super) fn with_built_base(
    session: &Session<'_>,
    code: &Code,
    against: &[String],
    words: Words,
    builder: &mut Builder<'_>,
    streams: &mut Streams<'_>,
) -> Result<Words, Error> {
    // With two words, the user has named an executable.
    let [word] = against else { return Ok(words) };
    let checkout = is_revision(session, word).then(|| Checkout::new(code.folder(), word).ok()).flatten();

    let Some(checkout) = checkout else {
        let Some(old) = Code::at(&session.folder.join(word)) else { return Ok(words) };
        let base = builder.build(&old, streams)?;
        return Ok(words.without(AGAINST, word).with(AGAINST, base.program.as_os_str()));
    };

    // The change may add the model, or repair it. The checks then run without a comparison, and the report says so.
    let old = checkout.path(code.path()).filter(|old| old.exists()).and_then(|old| Code::at(&old));
    let Some(old) = old else { return Ok(words) };
    let key = format!("{} at {word}", code.path().display());
    match old.build_without_cargo(&key, &mut builder.tools(streams)) {
        Ok(Some(base)) => Ok(words.with(AGAINST, base.program.as_os_str())),
        Ok(None) => Ok(words),
        Err(error) => {
            streams.note(&format!("{AGAINST} {}: {error}", visible(word)));
            Ok(words)
        }
    }
}
