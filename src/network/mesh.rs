//! Timely's channels between all processes, behind an interface that any thread can use.
//!
//! Timely panics when a connection breaks, but a search must then write its checkpoint. So [`Socket`] keeps failures
//! from timely, and reports them to the mesh.

use std::collections::VecDeque;
use std::io::{self, Read, Write};
use std::net::{Shutdown, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::Thread;
use std::time::{Duration, Instant};

use parking_lot::{Condvar, Mutex, MutexGuard};
use quorate_core::engine::{Channel, Link, LinkEnd, LinkEndCause};
use quorate_core::running;
use timely_bytes::arc::Bytes;
use timely_communication::allocator::ProcessBuilder;
use timely_communication::allocator::zero_copy::bytes_slab::BytesRefill;
use timely_communication::allocator::zero_copy::initialize::initialize_networking_from_sockets;
use timely_communication::allocator::zero_copy::stream::Stream;
use timely_communication::{Allocator, Bytesable, Hooks};

use super::error::ConnectError;

/// The tag of a process's last message: a [`LinkEnd`] in JSON. Channels have the lower tags.
const FAREWELL: u8 = Channel::COUNT as u8;
/// The tag of a piece of a message, except the last.
const CONTINUED: u8 = FAREWELL + 1;
/// Timely's buffers grow to the largest packet, and never shrink. So a long message travels in pieces of this size.
const PIECE_BYTES: usize = 30 << 10;
/// The size of each of these buffers. Timely asks for a megabyte and has four for each peer, but only needs room for a packet.
const BUFFER_BYTES: usize = 64 << 10;
/// How often a lost connection or an interruption is looked for.
const POLL: Duration = Duration::from_millis(50);
/// A search that should end gives up a process that has been silent for this long.
const SILENCE: Duration = Duration::from_secs(10);
/// How long a process waits for its last messages to arrive.
const LINGER: Duration = Duration::from_secs(2);

/// The connections of one process. Dropping it ends the run for all.
pub(crate) struct Mesh {
    shared: Arc<Shared>,
    courier: Thread,
    link: Arc<dyn Link>,
}

/// What searches use of a [`Mesh`].
struct Endpoint {
    shared: Arc<Shared>,
    courier: Thread,
    shares_memory: bool,
}

struct Shared {
    process_ix: usize,
    workers: Vec<String>,
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Default)]
struct State {
    outgoing: Vec<(usize, Packet)>,
    /// By sender and channel.
    incoming: Vec<[VecDeque<Vec<u8>>; Channel::COUNT]>,
    /// The processes whose connections have closed.
    closed: Vec<usize>,
    /// The first failure anywhere, or the end of the run.
    ended: Option<LinkEnd>,
    is_claimed: bool,
    is_courier_gone: bool,
}

impl State {
    /// Ends the run, unless it has ended. Returns its first end.
    fn end(&mut self, cause: LinkEndCause, sentence: String) -> &LinkEnd {
        self.ended.get_or_insert(LinkEnd { cause, sentence })
    }
}

struct Packet {
    from: u8,
    tag: u8,
    data: Vec<u8>,
}

impl Bytesable for Packet {
    fn from_bytes(bytes: Bytes) -> Self {
        Self { from: bytes[0], tag: bytes[1], data: bytes[2..].to_vec() }
    }

    fn length_in_bytes(&self) -> usize {
        2 + self.data.len()
    }

    fn into_bytes<W: Write>(&self, writer: &mut W) {
        let written = writer.write_all(&[self.from, self.tag]).and_then(|()| writer.write_all(&self.data));
        written.expect("timely has made room");
    }
}

/// How messages for the user call a process.
pub(super) fn name(workers: &[String], process_ix: usize) -> String {
    process_ix.checked_sub(1).map_or_else(|| "the leader".to_owned(), |ix| format!("worker {}", workers[ix]))
}

impl Mesh {
    /// `streams` are indexed by process, with a gap for this one. Setting `leave` fails the run.
    pub(super) fn new(
        streams: Vec<Option<TcpStream>>,
        workers: Vec<String>,
        leave: Arc<AtomicBool>,
        shares_memory: bool,
    ) -> Result<Self, ConnectError> {
        streams.iter().flatten().try_for_each(|stream| stream.set_read_timeout(None)).map_err(ConnectError::Sockets)?;
        let process_ix = streams.iter().position(Option::is_none).expect("there is a gap");
        let state = Mutex::new(State { incoming: vec![Default::default(); streams.len()], ..State::default() });
        let shared = Arc::new(Shared { process_ix, workers, state, changed: Condvar::new() });
        let socket =
            |(peer, stream): (usize, Option<_>)| Some(Socket { stream: stream?, peer, shared: Arc::clone(&shared) });
        let sockets = streams.into_iter().enumerate().map(socket).collect();
        let refill = BytesRefill { logic: Arc::new(|_| Box::new(vec![0; BUFFER_BYTES])), limit: None };
        let hooks = Hooks { refill, ..Hooks::default() };
        let local = ProcessBuilder::new_typed_vector(1, hooks.refill.clone(), None);
        let (mut builders, threads) =
            initialize_networking_from_sockets(local, sockets, process_ix, 1, hooks).map_err(ConnectError::Sockets)?;
        // Joining these threads would wait for peers that may be gone.
        std::mem::forget(threads);
        let builder = builders.remove(0);
        let of_courier = Arc::clone(&shared);
        let courier = std::thread::spawn(move || {
            if let Err(panic) = running::caught(|| of_courier.carry(Allocator::Tcp(builder.build()), &leave)) {
                of_courier.fail_by_panic(&panic);
            }
            of_courier.lock().is_courier_gone = true;
            of_courier.changed.notify_all();
        });
        let courier = courier.thread().clone();
        let link = Arc::new(Endpoint { shared: Arc::clone(&shared), courier: courier.clone(), shares_memory });
        Ok(Self { shared, courier, link })
    }

    pub(crate) fn link(&self) -> &Arc<dyn Link> {
        &self.link
    }

    /// Fails the run because of this process, unless it has ended. Returns its first end.
    pub(crate) fn fail(&self, own: &LinkEnd) -> LinkEnd {
        let failure = format!("{} failed: {}", self.link.name(self.link.process_ix()), own.sentence);
        self.shared.lock().end(own.cause, failure).clone()
    }

    /// Fails the run because this process has panicked, and returns the failure.
    pub(crate) fn fail_by_panic(&self, message: &str) -> String {
        self.shared.fail_by_panic(message)
    }

    /// Whether a panic in some process has ended the run.
    pub(crate) fn has_panicked(&self) -> bool {
        self.shared.lock().ended.as_ref().is_some_and(|end| end.cause == LinkEndCause::Panicked)
    }
}

impl Shared {
    fn fail_by_panic(&self, message: &str) -> String {
        let failure = format!("{} panicked: {message}", name(&self.workers, self.process_ix));
        self.lock().end(LinkEndCause::Panicked, failure).sentence.clone()
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    fn wait_until(&self, is_ready: impl Fn(&State) -> bool) -> MutexGuard<'_, State> {
        let mut state = self.lock();
        self.changed.wait_while(&mut state, |state| !is_ready(state));
        state
    }

    /// Moves packets between the queues and timely, until the run ends.
    fn carry(&self, mut allocator: Allocator, leave: &AtomicBool) {
        let (mut senders, mut receiver) = allocator.allocate::<Packet>(0);
        let mut has_left = vec![false; senders.len()];
        let mut left_at = None;
        has_left[self.process_ix] = true;
        // By sender: the pieces of a message that have arrived.
        let mut pieces = vec![Vec::new(); senders.len()];
        loop {
            // What a peer sent before it closed is received below.
            let closed = self.lock().closed.first().copied();
            allocator.receive();
            allocator.events().borrow_mut().clear();
            while let Some(Packet { from, tag, data }) = receiver.recv() {
                pieces[usize::from(from)].push(data);
                if tag == CONTINUED {
                    continue;
                }

                let data = std::mem::take(&mut pieces[usize::from(from)]).concat();
                let mut state = self.lock();
                has_left[usize::from(from)] |= tag == FAREWELL;
                match tag {
                    FAREWELL => {
                        let end = serde_json::from_slice(&data).expect("the peer runs the same executable");
                        state.ended.get_or_insert(end);
                    }
                    channel => state.incoming[usize::from(from)][usize::from(channel)].push_back(data),
                }
            }
            let mut state = self.lock();
            if let Some(peer) = closed {
                state.end(LinkEndCause::Lost, format!("lost the connection to {}", name(&self.workers, peer)));
            } else if leave.load(Ordering::Relaxed) {
                state.end(LinkEndCause::Lost, format!("{} was stopped", name(&self.workers, self.process_ix)));
            }
            let outgoing = std::mem::take(&mut state.outgoing);
            let ended = state.ended.clone();
            drop(state);
            self.changed.notify_all();
            for (to, packet) in outgoing {
                senders[to].send(packet);
            }
            if let (Some(end), None) = (&ended, left_at) {
                let farewell = serde_json::to_vec(end).expect("it is plain data");
                for sender in &mut senders {
                    self.packets(FAREWELL, &farewell).into_iter().for_each(|packet| sender.send(packet));
                }
                left_at = Some(Instant::now());
            }
            allocator.release();
            // Timely withholds a message that arrives together with the end of its connection. So wait until the others
            // have ended too.
            let has_ended = |peer: usize| has_left[peer] || self.lock().closed.contains(&peer);
            if left_at.is_some_and(|at| at.elapsed() > LINGER || (0..senders.len()).all(has_ended)) {
                return;
            }
            allocator.await_events(Some(POLL));
        }
    }

    /// Cuts a message into pieces. There is at least one.
    fn packets(&self, tag: u8, message: &[u8]) -> Vec<Packet> {
        let (pieces, last) = message.as_chunks::<PIECE_BYTES>();
        let tagged = pieces.iter().map(|piece| (CONTINUED, piece.as_slice())).chain([(tag, last)]);
        tagged.map(|(tag, piece)| Packet { from: self.process_ix as u8, tag, data: piece.to_vec() }).collect()
    }
}

impl Link for Endpoint {
    fn shares_memory(&self) -> bool {
        self.shares_memory
    }

    fn process_ix(&self) -> usize {
        self.shared.process_ix
    }

    fn process_count(&self) -> usize {
        1 + self.shared.workers.len()
    }

    fn name(&self, process_ix: usize) -> String {
        name(&self.shared.workers, process_ix)
    }

    fn send(&self, to: usize, channel: Channel, message: Vec<u8>) {
        let packets = self.shared.packets(channel as u8, &message);
        let mut state = self.shared.lock();
        if state.ended.is_none() {
            state.outgoing.extend(packets.into_iter().map(|packet| (to, packet)));
        }
        drop(state);
        self.courier.unpark();
    }

    fn claim(&self) -> bool {
        let mut state = self.shared.lock();
        state.ended.is_none() && !std::mem::replace(&mut state.is_claimed, true)
    }

    fn release(&self) {
        self.shared.lock().is_claimed = false;
    }

    fn receive(&self, from: usize, channel: Channel, is_over: &dyn Fn() -> bool) -> Result<Vec<u8>, LinkEnd> {
        let mut state = self.shared.lock();
        let since = Instant::now();
        loop {
            if let Some(reason) = &state.ended {
                return Err(reason.clone());
            } else if let Some(message) = state.incoming[from][channel as usize].pop_front() {
                return Ok(message);
            } else if since.elapsed() > SILENCE && is_over() {
                state.end(LinkEndCause::Lost, format!("{} does not answer", self.name(from)));
            }
            self.shared.changed.wait_for(&mut state, POLL);
        }
    }
}

impl Drop for Mesh {
    fn drop(&mut self) {
        let mut state = self.shared.lock();
        state.end(LinkEndCause::Over, "the run is over".to_owned());
        self.courier.unpark();
        let is_open = |state: &mut State| !state.is_courier_gone || state.closed.len() < self.shared.workers.len();
        self.shared.changed.wait_while_for(&mut state, is_open, LINGER);
    }
}

/// A connection that never returns an error.
struct Socket {
    stream: TcpStream,
    peer: usize,
    shared: Arc<Shared>,
}

impl Read for Socket {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            match self.stream.read(buffer) {
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Ok(0) | Err(_) => break,
                Ok(count) => return Ok(count),
            }
        }
        self.shared.lock().closed.push(self.peer);
        self.shared.changed.notify_all();
        // End timely's thread without a message. This poisons its queue, so the courier must have left it.
        drop(self.shared.wait_until(|state| state.is_courier_gone));
        std::panic::resume_unwind(Box::new(()))
    }
}

impl Write for Socket {
    fn write(&mut self, buffer: &[u8]) -> io::Result<usize> {
        if self.stream.write_all(buffer).is_err() {
            // The reader reports it.
            let _ = self.stream.shutdown(Shutdown::Both);
        }
        Ok(buffer.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Stream for Socket {
    fn try_clone(&self) -> io::Result<Self> {
        Ok(Self { stream: self.stream.try_clone()?, peer: self.peer, shared: Arc::clone(&self.shared) })
    }

    fn set_nonblocking(&self, nonblocking: bool) -> io::Result<()> {
        self.stream.set_nonblocking(nonblocking)
    }

    fn shutdown(&self, how: Shutdown) -> io::Result<()> {
        self.stream.shutdown(how).or(Ok(()))
    }
}
