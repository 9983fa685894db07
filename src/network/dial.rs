//! Opens the connections between all processes of a run.

use std::io::{self, Read, Write};
use std::net::{TcpListener, TcpStream, ToSocketAddrs};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use quorate_core::engine::build;
use serde::{Deserialize, Serialize};
use socket2::{SockRef, TcpKeepalive};

use super::error::ConnectError;
use super::handshake::{Secret, Side, read_array};
use super::mesh::{Mesh, name};

/// The time for one attempt to connect, and for each answer in a handshake.
const PATIENCE: Duration = Duration::from_secs(10);
const RETRY: Duration = Duration::from_millis(20);

/// The first message after the handshake.
#[derive(Debug, Serialize, Deserialize)]
struct Hello {
    build: String,
    from: usize,
    to: usize,
    /// The addresses of the processes from 1 on.
    workers: Vec<String>,
}

/// Connects one process to the others.
pub(crate) struct Dialer<'a> {
    pub(crate) secret: &'a Secret,
    /// How long to wait for each other process to start.
    pub(crate) wait: Duration,
    /// When the run ends, and with it all waiting.
    pub(crate) deadline: Option<Instant>,
    pub(crate) interrupted: &'a Arc<AtomicBool>,
    pub(crate) note: &'a mut dyn FnMut(&str),
}

impl Dialer<'_> {
    /// Connects to the workers as their leader. `shares_memory` is whether its limit is for all of them together.
    pub(crate) fn lead(&mut self, workers: Vec<String>, shares_memory: bool) -> Result<Mesh, ConnectError> {
        let streams = self.call_all(Vec::new(), &workers)?;
        Mesh::new(streams, workers, Arc::default(), shares_memory)
    }

    /// Waits for a leader, and connects to its other workers.
    pub(crate) fn join(&mut self, listener: &TcpListener) -> Result<Mesh, ConnectError> {
        listener.set_nonblocking(true).map_err(ConnectError::Listener)?;
        let (Hello { from, to, workers, .. }, stream) = self.accept(listener, &|_| true)?;
        let mut callers: Vec<Option<TcpStream>> = (0..to).map(|_| None).collect();
        callers[from] = Some(stream);
        while callers.iter().any(Option::is_none) {
            let is_awaited =
                |hello: &Hello| hello.workers == workers && hello.to == to && callers[hello.from].is_none();
            let (hello, stream) = self.accept(listener, &is_awaited)?;
            callers[hello.from] = Some(stream);
        }
        let streams = self.call_all(callers, &workers)?;
        Mesh::new(streams, workers, Arc::clone(self.interrupted), false)
    }

    /// Adds a gap for this process, and a connection to each later one.
    fn call_all(
        &mut self,
        mut streams: Vec<Option<TcpStream>>,
        workers: &[String],
    ) -> Result<Vec<Option<TcpStream>>, ConnectError> {
        let from = streams.len();
        streams.push(None);
        for to in from + 1..=workers.len() {
            let stream = self.call(&Hello { build: build().to_owned(), from, to, workers: workers.to_vec() });
            streams.push(Some(stream.map_err(|cause| ConnectError::Unreachable { peer: name(workers, to), cause })?));
        }
        Ok(streams)
    }

    fn call(&mut self, hello: &Hello) -> io::Result<TcpStream> {
        let since = Instant::now();
        let mut is_noted = false;
        let mut stream = loop {
            match self.connect(&hello.workers[hello.to - 1]) {
                Ok(stream) => break stream,
                Err(error) if self.gives_up(since) => return Err(error),
                Err(error) if !std::mem::replace(&mut is_noted, true) => {
                    (self.note)(&format!("waiting for {}: {error}", name(&hello.workers, hello.to)));
                }
                Err(_) => pause(10 * RETRY),
            }
        };
        self.greet(&mut stream, Side::Caller)?;
        write_text(&mut stream, &serde_json::to_string(hello)?)?;
        let objection = read_text(&mut stream)?;
        if objection.is_empty() { Ok(stream) } else { Err(io::Error::other(objection)) }
    }

    /// Waits for a caller that belongs to the run. Others are turned away.
    fn accept(
        &mut self,
        listener: &TcpListener,
        is_awaited: &dyn Fn(&Hello) -> bool,
    ) -> Result<(Hello, TcpStream), ConnectError> {
        let since = Instant::now();
        while !self.gives_up(since) {
            let Ok((mut stream, address)) = listener.accept() else {
                pause(RETRY);
                continue;
            };
            match self.answer(&mut stream, is_awaited) {
                Ok(hello) => return Ok((hello, stream)),
                Err(error) => (self.note)(&format!("refused {address}: {error}")),
            }
        }
        Err(ConnectError::Timeout)
    }

    fn answer(&self, stream: &mut TcpStream, is_awaited: &dyn Fn(&Hello) -> bool) -> io::Result<Hello> {
        self.greet(stream, Side::Listener)?;
        let hello: Hello = serde_json::from_str(&read_text(stream)?)?;
        let objection = if hello.build != build() {
            "it runs another build of the program; copy the same executable to all machines"
        } else if hello.from >= hello.to || hello.to > hello.workers.len() || !is_awaited(&hello) {
            "it belongs to another run"
        } else {
            ""
        };
        write_text(stream, objection)?;
        if objection.is_empty() { Ok(hello) } else { Err(io::Error::other(objection)) }
    }

    fn greet(&self, stream: &mut TcpStream, side: Side) -> io::Result<()> {
        stream.set_nonblocking(false)?;
        stream.set_nodelay(true)?;
        // A caller may have to wait until a silent stranger has been turned away.
        stream.set_read_timeout(Some(self.timeout(if side == Side::Caller { 3 * PATIENCE } else { PATIENCE })))?;
        // A machine that loses power closes nothing. These settings notice it within a minute.
        let socket = SockRef::from(&*stream);
        socket.set_tcp_keepalive(&TcpKeepalive::new().with_time(PATIENCE).with_interval(PATIENCE / 2))?;
        #[cfg(target_os = "linux")]
        socket.set_tcp_user_timeout(Some(6 * PATIENCE))?;
        self.secret.shake_hands(stream, side).map_err(|error| match error.kind() {
            io::ErrorKind::WouldBlock | io::ErrorKind::TimedOut => io::Error::other("it does not answer"),
            io::ErrorKind::UnexpectedEof => io::Error::other("it closed the connection"),
            _ => error,
        })
    }

    fn gives_up(&self, since: Instant) -> bool {
        since.elapsed() > self.wait || self.is_late() || self.interrupted.load(Ordering::Relaxed)
    }

    /// Whether the deadline has passed.
    pub(crate) fn is_late(&self) -> bool {
        self.deadline.is_some_and(|deadline| Instant::now() >= deadline)
    }

    /// The usual timeout of a socket, or one that ends just after the deadline.
    fn timeout(&self, usual: Duration) -> Duration {
        self.deadline.map_or(usual, |deadline| usual.min(deadline.saturating_duration_since(Instant::now()) + RETRY))
    }

    fn connect(&self, address: &str) -> io::Result<TcpStream> {
        let mut outcome = Err(io::Error::other("the name has no address"));
        for address in address.to_socket_addrs()? {
            outcome = outcome.or_else(|_| TcpStream::connect_timeout(&address, self.timeout(PATIENCE)));
        }
        outcome
    }
}

#[allow(clippy::disallowed_methods, reason = "nothing signals that another machine has started")]
fn pause(time: Duration) {
    std::thread::sleep(time);
}

fn write_text(stream: &mut TcpStream, text: &str) -> io::Result<()> {
    let length = u16::try_from(text.len()).map_err(io::Error::other)?;
    stream.write_all(&[&length.to_le_bytes(), text.as_bytes()].concat())
}

fn read_text(stream: &mut TcpStream) -> io::Result<String> {
    let mut text = vec![0; usize::from(u16::from_le_bytes(read_array(stream)?))];
    stream.read_exact(&mut text)?;
    String::from_utf8(text).map_err(io::Error::other)
}
