//! Released items of [`explorer`](crate::explorer).

use std::io;
use std::net::TcpListener;
use std::sync::atomic::AtomicBool;

use super::check::{Check, requests};
use crate::cluster::Entry;
use crate::explorer::{Explorer, Offered};

/// The protocols and checks that the explorer offers.
#[derive(Clone)]
pub struct Contents<'c> {
    /// The protocols.
    pub catalogue: &'c [&'c dyn Entry],
    /// The checks that the home page lists.
    pub checks: Vec<Check>,
}

impl std::fmt::Debug for Contents<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Contents").field("checks", &self.checks.len()).finish_non_exhaustive()
    }
}

/// The former name of [`Contents`].
#[deprecated(note = "use `Contents`")]
pub type Shelf<'c> = Contents<'c>;

/// Serves the page on `listener`, which listens on the loopback interface, until `ended` is set.
///
/// # Errors
/// If the listener is not on the loopback interface, or cannot be used.
pub fn serve(listener: TcpListener, contents: &Contents<'_>, token: &str, ended: &AtomicBool) -> io::Result<()> {
    Server::new(contents).serve(listener, token, ended)
}

/// The explorer with its options.
#[derive(Clone, Copy, Debug)]
#[must_use]
pub struct Server<'c> {
    contents: &'c Contents<'c>,
    memory_bytes: Option<u64>,
}

impl<'c> Server<'c> {
    /// An explorer of these protocols and checks.
    pub fn new(contents: &'c Contents<'c>) -> Self {
        Self { contents, memory_bytes: None }
    }

    /// Limits the memory of searches, and of showing a run. The default is three quarters of the free memory.
    pub fn memory(self, memory_bytes: Option<u64>) -> Self {
        Self { memory_bytes, ..self }
    }

    /// Like [`serve`], with these options.
    ///
    /// # Errors
    /// As [`serve`].
    pub fn serve(self, listener: TcpListener, token: &str, ended: &AtomicBool) -> io::Result<()> {
        let offered = Offered { checks: requests(&self.contents.checks), ..Offered::of(self.contents.catalogue) };
        Explorer::new(&offered).memory(self.memory_bytes).serve(listener, token, ended)
    }
}
