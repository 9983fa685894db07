//! The streams of the process, and its bond with the command that has started it.

use std::io::Write;

use anstream::AutoStream;

/// Standard output and standard error, for reports. What a model prints does not get into them.
///
/// Neither is locked, because a handler on another thread would wait for the lock forever.
#[cfg_attr(not(unix), expect(unused_variables, reason = "only Unix diverts the streams"))]
pub(in crate::cli) fn streams_of_process(shows_all_prints: bool, is_in_github: bool) -> [Box<dyn Write>; 2] {
    #[cfg(unix)]
    if crate::program::has_own_rust() {
        use crate::program::printing::diversion::{AfterModel, prepare};
        if let Ok([out, err]) = prepare(shows_all_prints, is_in_github) {
            let out = std::io::LineWriter::new(AfterModel(AutoStream::auto(out)));
            return [Box::new(out), Box::new(AfterModel(AutoStream::auto(err)))];
        }
    }
    [Box::new(AutoStream::auto(std::io::stdout())), Box::new(AutoStream::auto(std::io::stderr()))]
}

/// A command that runs. If the process ends before this is dropped, its supervisor reports an error.
pub(in crate::cli) struct Supervised(());

impl Supervised {
    pub(in crate::cli) fn begin() -> Self {
        #[cfg(unix)]
        crate::program::supervision::begin();
        Self(())
    }

    /// For a command that ends the process itself.
    pub(in crate::cli) fn finish() {
        #[cfg(unix)]
        crate::program::supervision::finish();
    }
}

impl Drop for Supervised {
    fn drop(&mut self) {
        Self::finish();
    }
}
