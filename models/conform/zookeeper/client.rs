//! A blocking ZooKeeper client. It sends no pings of its own, so that a run decides when a session expires.

use std::collections::BTreeMap;
use std::io::{self, Write};
use std::net::TcpStream;
use std::time::Duration;

use super::jute::{Reader, Writer};
use crate::conform::process::Port;

pub(super) const OK: i32 = 0;
pub(super) const NO_NODE: i32 = -101;
pub(super) const BAD_VERSION: i32 = -103;
pub(super) const NO_CHILDREN_FOR_EPHEMERALS: i32 = -108;
pub(super) const NODE_EXISTS: i32 = -110;
pub(super) const NOT_EMPTY: i32 = -111;
pub(super) const SESSION_EXPIRED: i32 = -112;
const XID_OF_EVENTS: i32 = -1;
const ALL_PERMISSIONS: i32 = 31;

#[derive(Clone, Copy)]
pub(super) enum OpCode {
    CloseSession = -11,
    Delete = 2,
    Exists = 3,
    GetData = 4,
    SetData = 5,
    GetChildren = 8,
    Ping = 11,
    GetChildren2 = 12,
    Create2 = 15,
    SetWatches = 101,
}

/// The body of a reply, or its error code.
pub(super) type Response = Result<Reader, i32>;

pub(super) struct Session {
    pub(super) id: i64,
    password: Vec<u8>,
    timeout: Duration,
    /// `None` when the server has reported that the session has expired.
    stream: Option<TcpStream>,
    /// The last transaction that the client has seen.
    zxid: i64,
    /// The watches that have not fired, and whether each node existed.
    pub(super) watches: BTreeMap<String, bool>,
    /// The paths and types of the watch events so far. The caller removes them.
    pub(super) events: Vec<(String, i32)>,
}

impl Session {
    pub(super) fn open(port: &Port, timeout: Duration) -> io::Result<Self> {
        let (watches, events) = Default::default();
        let mut session = Self { id: 0, password: vec![0; 16], timeout, stream: None, zxid: 0, watches, events };
        session.connect(port)?;
        Ok(session)
    }

    /// Moves the session to a new connection, and sets its watches again as ZooKeeper's client library does.
    pub(super) fn reconnect(&mut self, port: &Port) -> io::Result<()> {
        if self.stream.is_none() {
            return Ok(());
        }
        // This collects the events that wait on the old connection. It fails after them if the server is gone.
        let _ = self.exchange(OpCode::Ping, &Writer::default());
        self.connect(port)?;
        let paths = |existed: bool| -> Vec<&str> {
            self.watches.iter().filter(|(_, was)| **was == existed).map(|(path, _)| path.as_str()).collect()
        };
        let request = Writer::default().long(self.zxid).strings(&paths(true)).strings(&paths(false)).strings(&[]);
        self.call(port, OpCode::SetWatches, &request).map(drop)
    }

    pub(super) fn call(&mut self, port: &Port, op: OpCode, request: &Writer) -> io::Result<Response> {
        self.exchange(op, request).or_else(|error| {
            // The server closes the connection of an expired session, and gives the reason only on the next one.
            self.connect(port)?;
            if self.stream.is_none() { Ok(Err(SESSION_EXPIRED)) } else { Err(error) }
        })
    }

    /// Whether the server has closed the connection. This does not renew the session.
    pub(super) fn is_closed(&self) -> io::Result<bool> {
        let Some(stream) = &self.stream else { return Ok(true) };
        stream.set_nonblocking(true)?;
        let peeked = stream.peek(&mut [0]);
        stream.set_nonblocking(false)?;
        Ok(peeked.map_or_else(|error| error.kind() != io::ErrorKind::WouldBlock, |size| size == 0))
    }

    fn connect(&mut self, port: &Port) -> io::Result<()> {
        let mut stream = port.connect()?;
        let request = Writer::default().int(0).long(self.zxid).int(self.timeout.as_millis() as i32);
        send(&mut stream, &request.long(self.id).buffer(&self.password).flag(false))?;
        let mut reply = Reader::receive(&mut stream)?;
        let _protocol = reply.int()?;
        let timeout = reply.int()?;
        if timeout > 0 {
            (self.id, self.password) = (reply.long()?, reply.buffer()?);
        }
        self.stream = (timeout > 0).then_some(stream);
        Ok(())
    }

    fn exchange(&mut self, op: OpCode, request: &Writer) -> io::Result<Response> {
        let Some(stream) = &mut self.stream else { return Ok(Err(SESSION_EXPIRED)) };
        // One request is in flight at a time, so all can have the same xid.
        send(stream, &Writer::default().int(1).int(op as i32).raw(&request.0))?;
        loop {
            let mut reply = Reader::receive(stream)?;
            let xid = reply.int()?;
            let zxid = reply.long()?;
            let code = reply.int()?;
            if xid != XID_OF_EVENTS {
                self.zxid = self.zxid.max(zxid);
                return Ok(if code == OK { Ok(reply) } else { Err(code) });
            }
            let kind = reply.int()?;
            let _state = reply.int()?;
            let path = reply.string()?;
            self.watches.remove(&path);
            self.events.push((path, kind));
        }
    }
}

/// The body of a request that creates a node which every client may change.
pub(super) fn create(path: &str, data: &[u8], ephemeral: bool, sequential: bool) -> Writer {
    let request = Writer::default().string(path).buffer(data);
    let request = request.int(1).int(ALL_PERMISSIONS).string("world").string("anyone");
    request.int(i32::from(ephemeral) | i32::from(sequential) << 1)
}

/// A line of the server's reply to `srvr`, such as `Mode`. Empty while the server has no leader.
pub(super) fn status(port: &Port, field: &str) -> io::Result<String> {
    let mut stream = port.connect()?;
    // A server that is starting can accept the connection and never reply.
    stream.set_read_timeout(Some(Duration::from_secs(2)))?;
    stream.write_all(b"srvr")?;
    let text = io::read_to_string(stream)?;
    Ok(text.lines().find_map(|line| line.strip_prefix(field)?.strip_prefix(": ")).unwrap_or_default().to_owned())
}

fn send(stream: &mut TcpStream, packet: &Writer) -> io::Result<()> {
    stream.write_all(&Writer::default().buffer(&packet.0).0)
}
