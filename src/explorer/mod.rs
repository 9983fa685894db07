//! The explorer: a web page that shows a run and lets the user try other schedules.
//!
//! [`serve`] serves the page and its API. Every request names its run by a [`Code`](crate::trace::Code), so an address
//! still works after a restart and in another browser. The server keeps only caches and background searches.
//!
//! It listens on the loopback interface, rejects other host names and origins, and starts a search only for a request
//! with the token that was printed with the address.
//!
//! | file | contains |
//! |---|---|
//! | `page/` | the scripts and styles, from `app.js` down. An offline report embeds them too |
//! | `http`, `response`, `semaphore` | connections and their limits |
//! | `guard` | access control |
//! | `routes` | the API |
//! | `revision` | whether the loaded code is still that on the disk |
//! | `contents`, `library` | the checks and protocols on the home page |
//! | `checks` | the check that a number means, also after an edit |
//! | `runs` | replaying a code, and forking a run |
//! | `comparison`, `settings` | the same schedule in another variant, or under other settings |
//! | `faults` | the same schedule with one more crash or lost message |
//! | `export` | a run in other formats |
//! | `searches` | background searches, from the start or from a step |
//! | `answers` | the question that a search answers, its run with a fault, and links to other checks |
//! | `machine` | the state machine of a node |

mod answers;
mod checks;
mod comparison;
mod contents;
mod export;
mod faults;
mod guard;
mod http;
mod library;
mod machine;
mod response;
mod revision;
mod routes;
mod runs;
mod searches;
mod semaphore;
mod settings;
mod steps;

use std::collections::hash_map::RandomState;
use std::hash::{BuildHasher, Hasher};
use std::net::{TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::{io, thread};

pub use contents::Offered;
use guard::Guard;
use http::{Connection, POLL};
use quorate_core::memory::Ceiling;
use revision::Revision;
use routes::Router;
use semaphore::Semaphore;

use crate::report::viewer::served;
use crate::run::Runner;

/// Open connections, each with a thread. Further ones wait in the listener's queue.
const CONNECTIONS_MAX: usize = 128;

/// An unguessable token: 128 bits from the random seeds of the standard library's hashers.
pub(crate) fn token() -> String {
    let word = || RandomState::new().build_hasher().finish();
    format!("{:016x}{:016x}", word(), word())
}

/// A listener, and a connection that it has accepted and no server has answered.
pub(crate) struct Port {
    listener: TcpListener,
    waiting: Option<TcpStream>,
}

impl Port {
    pub(crate) fn new(listener: TcpListener) -> Self {
        Self { listener, waiting: None }
    }
}

/// The explorer with its options.
#[derive(Clone, Copy, Debug)]
#[must_use]
pub struct Explorer<'c> {
    contents: &'c Offered<'c>,
    memory_bytes: Option<u64>,
    /// Why the models could not be loaded.
    error: Option<&'c str>,
}

impl<'c> Explorer<'c> {
    /// An explorer of these protocols and checks.
    pub fn new(contents: &'c Offered<'c>) -> Self {
        Self { contents, memory_bytes: None, error: None }
    }

    /// Limits the memory of searches, and of showing a run. The default is three quarters of the free memory.
    pub fn memory(self, memory_bytes: Option<u64>) -> Self {
        Self { memory_bytes, ..self }
    }

    /// Answers every request of the API with this error.
    #[cfg(feature = "commands")]
    pub(crate) fn failing(self, error: &'c str) -> Self {
        Self { error: Some(error), ..self }
    }

    /// Serves the page on `listener`, which listens on the loopback interface, until `ended` is set.
    pub fn serve(self, listener: TcpListener, token: &str, ended: &AtomicBool) -> io::Result<()> {
        self.serve_while(&mut Port::new(listener), token, ended, &|| true)
    }

    /// Serves until `ended` is set, or the code of the protocols is no longer current. Then another server can take over
    /// the port, and gets the request that has noticed the change.
    pub(crate) fn serve_while(
        self,
        Port { listener, waiting }: &mut Port,
        token: &str,
        ended: &AtomicBool,
        is_current: &(dyn Fn() -> bool + Sync),
    ) -> io::Result<()> {
        let address = listener.local_addr()?;
        if !address.ip().is_loopback() {
            return Err(io::Error::new(
                io::ErrorKind::InvalidInput,
                "the explorer serves on the loopback interface only",
            ));
        }
        listener.set_nonblocking(false)?;
        let (page, policy) = served();
        let memory_bytes = Runner::default().memory(self.memory_bytes).allowance().memory_bytes.unwrap_or(u64::MAX);
        let _ceiling = Ceiling::new(Some(memory_bytes));
        let revision = Revision { id: self::token(), error: self.error, is_current };
        let is_over = &AtomicBool::new(false);
        let guard = Guard::new(address.port(), token);
        let router = &Router::new(self.contents, memory_bytes, guard, page, is_over, revision);
        let connections = Semaphore::new(CONNECTIONS_MAX);
        thread::scope(|scope| {
            scope.spawn(|| {
                while !ended.load(Ordering::Relaxed) && !is_over.load(Ordering::Relaxed) && is_current() {
                    thread::park_timeout(POLL);
                }
                is_over.store(true, Ordering::Relaxed);
                // Wakes `accept`, which has no timeout.
                let _ = TcpStream::connect_timeout(&address, 10 * POLL);
            });
            loop {
                let permit = connections.acquire();
                let stream = waiting.take().map_or_else(|| listener.accept().map(|(stream, _)| stream), Ok);
                if ended.load(Ordering::Relaxed) || is_over.load(Ordering::Relaxed) || !is_current() {
                    is_over.store(true, Ordering::Relaxed);
                    *waiting = stream.ok();
                    break;
                }
                let accepted = stream.and_then(|stream| {
                    let mut connection = Connection::new(stream, &policy, is_over)?;
                    thread::Builder::new().spawn_scoped(scope, move || {
                        // An error means that the client has left.
                        let _ = router.handle(&mut connection, scope);
                        connection.close();
                        drop(permit);
                    })
                });
                if accepted.is_err() {
                    // The process may be out of files or threads until a connection closes.
                    thread::park_timeout(POLL);
                }
            }
        });
        Ok(())
    }
}
