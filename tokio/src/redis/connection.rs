//! The pipe between a real connection and the calls of its node.

use std::io;
use std::panic::Location;
use std::time::Duration;

use ::redis::aio::MultiplexedConnection;
use ::redis::{AsyncConnectionConfig, RedisConnectionInfo};
use tokio::io::{AsyncBufRead, AsyncBufReadExt, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader, DuplexStream};
use tokio::sync::{mpsc, oneshot};

use super::server::Redis;
use super::wire::{Body, Command, Reply, Request, Resp, Turn, Word, bytes, encode};
use crate::program::{Cx, Program};
use crate::task::{Site, refuse_at};

const PIPE_BYTES: usize = 1 << 20;

/// A connection to the first server, with the default settings of the crate `redis`.
#[track_caller]
pub fn connect<P: Program<Service = Redis>>(cx: &Cx<P>) -> impl Future<Output = MultiplexedConnection> {
    Options::default().open(cx, cx.store(0), Location::caller())
}

/// The settings of a connection.
#[derive(Clone, Default)]
pub struct Options {
    server: usize,
    config: AsyncConnectionConfig,
    is_random: Option<fn(&[u8]) -> bool>,
}

impl Options {
    /// Connects to the server with this index in [`Program::stores`].
    #[must_use]
    pub fn server(self, server: usize) -> Self {
        Self { server, ..self }
    }

    /// Sets how long a command waits for its reply. Without a timeout, the search is smaller.
    #[must_use]
    pub fn response_timeout(self, timeout: Option<Duration>) -> Self {
        Self { config: self.config.set_response_timeout(timeout), ..self }
    }

    /// Declares which arguments are random tokens, such as a UUID. The server gets a name in their place, such as
    /// `client0#1`, and replies get the token back. The code must only compare tokens.
    #[must_use]
    pub fn random_arguments(self, is_random: fn(&[u8]) -> bool) -> Self {
        Self { is_random: Some(is_random), ..self }
    }

    /// Opens the connection. That takes no step, and never fails.
    #[track_caller]
    pub fn connect<P: Program<Service = Redis>>(&self, cx: &Cx<P>) -> impl Future<Output = MultiplexedConnection> {
        self.clone().open(cx, cx.store(self.server), Location::caller())
    }

    async fn open<P: Program<Service = Redis>>(self, cx: &Cx<P>, server: usize, site: Site) -> MultiplexedConnection {
        let (near, far) = tokio::io::duplex(PIPE_BYTES);
        tokio::spawn(Pipe::open(cx, &self, server, site).serve(far));
        let info = RedisConnectionInfo::default().set_skip_set_lib_name();
        let connected = MultiplexedConnection::new_with_config(&info, near, self.config).await;
        let (connection, driver) = connected.expect("a connection without a handshake");
        tokio::spawn(driver);
        connection
    }
}

/// A reply that is due, in the order of the commands.
type Pending = oneshot::Receiver<Reply>;

struct Pipe<P: Program> {
    cx: Cx<P>,
    server: usize,
    lane: usize,
    /// Where the program has connected.
    site: Site,
    is_random: Option<fn(&[u8]) -> bool>,
}

impl<P: Program<Service = Redis>> Pipe<P> {
    fn open(cx: &Cx<P>, options: &Options, server: usize, site: Site) -> Self {
        let view = &mut cx.shared().view;
        let is_busy = |lane: usize| view.lanes[lane].is_open || view.calls.values().any(|call| call.lane == Some(lane));
        let lane = (0..view.lanes.len()).find(|lane| !is_busy(*lane)).unwrap_or(view.lanes.len());
        view.lanes.resize_with(view.lanes.len().max(lane + 1), Default::default);
        (view.lanes[lane].is_open, view.lanes[lane].sent_count) = (true, 0);
        Self { cx: cx.clone(), server, lane, site, is_random: options.is_random }
    }

    /// Ends when the application drops the connection, or when a call fails.
    async fn serve(self, stream: DuplexStream) {
        let (reader, writer) = tokio::io::split(stream);
        let (pending, due) = mpsc::unbounded_channel();
        tokio::select! {
            biased;
            _ = self.read(BufReader::new(reader), pending) => {}
            _ = self.write(writer, due) => {}
        }
        self.cx.shared().view.lanes[self.lane].is_open = false;
    }

    async fn read(
        &self,
        mut reader: impl AsyncBufRead + Unpin,
        pending: mpsc::UnboundedSender<Pending>,
    ) -> io::Result<()> {
        let mut transaction: Option<Vec<Command>> = None;
        loop {
            let command: Command = read_command(&mut reader).await?.into_iter().map(|word| self.named(word)).collect();
            let name = command.first().map(Word::upper).expect("the application has sent an empty command");
            let reply = match (name.as_str(), transaction.take()) {
                ("MULTI", None) => {
                    transaction = Some(Vec::new());
                    at_once(Resp::ok())
                }
                ("EXEC", Some(queued)) => self.send(Body::Transaction(queued)),
                ("DISCARD", Some(_)) => self.send(Body::Command(vec![Word::from("UNWATCH")])),
                ("MULTI" | "WATCH", Some(_)) => refuse_at(
                    self.site,
                    &format!("the model of Redis lacks `{name}` within a transaction: send it before `MULTI`"),
                ),
                (_, Some(queued)) => {
                    transaction = Some([queued, vec![command]].concat());
                    at_once(Resp::Status("QUEUED".to_owned()))
                }
                (_, None) => self.send(Body::Command(command)),
            };
            _ = pending.send(reply);
        }
    }

    async fn write(
        &self,
        mut writer: impl AsyncWrite + Unpin,
        mut due: mpsc::UnboundedReceiver<Pending>,
    ) -> Option<()> {
        loop {
            let Reply(reply) = due.recv().await?.await.ok()?;
            let mut bytes = Vec::new();
            encode(&reply, &mut bytes, &|text| self.unnamed(text));
            writer.write_all(&bytes).await.ok()?;
        }
    }

    fn send(&self, body: Body) -> Pending {
        let mut shared = self.cx.shared();
        let is_waiting = shared.view.calls.values().any(|call| call.lane == Some(self.lane));
        let lane = &mut shared.view.lanes[self.lane];
        let is_first = lane.sent_count == 0;
        if !is_waiting {
            (lane.burst, lane.sent_count) = (!lane.burst, 0);
        }
        let turn = Turn { burst: lane.burst, index: lane.sent_count };
        lane.sent_count += 1;
        shared.call(self.server.into(), Request { body, lane: self.lane, is_first, turn }, true, Some(self.lane))
    }

    /// Replaces a random token by its name.
    fn named(&self, word: Word) -> Word {
        if !self.is_random.is_some_and(|is_random| is_random(bytes(&word))) {
            return word;
        }
        let mut shared = self.cx.shared();
        let known = shared.random_values.iter().position(|value| *value == bytes(&word));
        let ix = known.unwrap_or(shared.random_values.len());
        shared.random_values.extend(known.is_none().then(|| bytes(&word).to_vec()));
        self.name(shared.view.epoch, ix)
    }

    /// Replaces the name of one of this node's tokens by the token.
    fn unnamed(&self, word: &Word) -> Word {
        let shared = self.cx.shared();
        let ix = (0..shared.random_values.len()).find(|ix| self.name(shared.view.epoch, *ix) == *word);
        ix.map_or_else(|| word.clone(), |ix| Word::from(shared.random_values[ix].clone()))
    }

    fn name(&self, epoch: u16, ix: usize) -> Word {
        Word::from(format!("{}{}#{}", self.cx.name(), "'".repeat(epoch.into()), ix + 1))
    }
}

fn at_once(reply: Resp) -> Pending {
    let (sender, pending) = oneshot::channel();
    _ = sender.send(Reply(reply));
    pending
}

/// Reads an array of bulk strings, which is how the crate `redis` writes every command.
async fn read_command(reader: &mut (impl AsyncBufRead + Unpin)) -> io::Result<Command> {
    let mut command = Vec::new();
    for _ in 0..read_length(reader).await? {
        let length = read_length(reader).await?;
        let mut word = vec![0; length + "\r\n".len()];
        reader.read_exact(&mut word).await?;
        word.truncate(length);
        command.push(Word::from(word));
    }
    Ok(command)
}

async fn read_length(reader: &mut (impl AsyncBufRead + Unpin)) -> io::Result<usize> {
    let mut line = String::new();
    reader.read_line(&mut line).await?;
    line.trim_matches(['*', '$', '\r', '\n']).parse().map_err(|_| io::ErrorKind::UnexpectedEof.into())
}
