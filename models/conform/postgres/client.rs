//! A client for simple queries of PostgreSQL's protocol, version 3.
//!
//! The `postgres` crate cannot report a statement that waits, and needs an async runtime.

use std::io::{self, BufReader, Read, Write};
use std::net::TcpStream;

use crate::conform::process::Port;

pub(super) const USER: &str = "quorate";
const VERSION: u32 = 3 << 16;
const CLEARTEXT_PASSWORD: u32 = 3;
/// No reply of a run is longer.
const MESSAGE_BYTES_MAX: usize = 1 << 20;

/// The result of a query.
#[derive(Debug, Default)]
pub(super) struct Response {
    /// The values as text. `None` is `NULL`.
    pub(super) rows: Vec<Vec<Option<String>>>,
    /// Such as `UPDATE 1`.
    pub(super) tag: String,
    /// The SQLSTATE and the message.
    pub(super) error: Option<(String, String)>,
}

pub(super) struct Connection {
    stream: BufReader<TcpStream>,
    /// The id of the server's process.
    pub(super) pid: u32,
    response: Response,
}

impl Connection {
    pub(super) fn open(port: &Port, password: &str) -> io::Result<Self> {
        let mut this = Self { stream: BufReader::new(port.connect()?), pid: 0, response: Response::default() };
        let startup = format!("user\0{USER}\0database\0postgres\0\0");
        this.write(&[], &[&VERSION.to_be_bytes(), startup.as_bytes()].concat())?;
        loop {
            match this.read()? {
                (b'R', body) if number(&body)? == CLEARTEXT_PASSWORD => this.write_text(b'p', password)?,
                (b'K', body) => this.pid = number(&body)?,
                (b'E', body) => return Err(io::Error::other(field(&body, b'M'))),
                (b'Z', _) => return Ok(this),
                _ => {}
            }
        }
    }

    pub(super) fn send(&mut self, query: &str) -> io::Result<()> {
        self.write_text(b'Q', query)
    }

    /// The response to the last query. `None` if the server reports that it waits for a lock and has found no deadlock,
    /// which it does with `log_lock_waits`.
    pub(super) fn receive(&mut self) -> io::Result<Option<Response>> {
        loop {
            match self.read()? {
                (b'D', body) => self.response.rows.push(values(&body)?),
                (b'C', body) => self.response.tag = text(body.strip_suffix(&[0]).unwrap_or(&body)),
                (b'E', body) => self.response.error = Some((field(&body, b'C'), field(&body, b'M'))),
                (b'N', body) if field(&body, b'M').contains("still waiting for") => return Ok(None),
                (b'Z', _) => return Ok(Some(std::mem::take(&mut self.response))),
                _ => {}
            }
        }
    }

    /// Runs a query that must succeed, and returns its first value.
    pub(super) fn require(&mut self, query: &str) -> io::Result<String> {
        self.send(query)?;
        loop {
            let Some(Response { rows, error, .. }) = self.receive()? else { continue };
            return match error {
                Some((_, message)) => Err(io::Error::other(format!("`{query}` failed: {message}"))),
                None => Ok(rows.into_iter().flatten().flatten().next().unwrap_or_default()),
            };
        }
    }

    fn write_text(&mut self, kind: u8, text: &str) -> io::Result<()> {
        self.write(&[kind], &[text.as_bytes(), &[0]].concat())
    }

    fn write(&mut self, kind: &[u8], body: &[u8]) -> io::Result<()> {
        self.stream.get_mut().write_all(&[kind, &(body.len() as u32 + 4).to_be_bytes(), body].concat())
    }

    fn read(&mut self) -> io::Result<(u8, Vec<u8>)> {
        let mut head = [0; 5];
        self.stream.read_exact(&mut head)?;
        let size = (number(&head[1..])? as usize).checked_sub(4).filter(|size| *size <= MESSAGE_BYTES_MAX);
        let mut body = vec![0; size.ok_or_else(malformed)?];
        self.stream.read_exact(&mut body)?;
        Ok((head[0], body))
    }
}

fn malformed() -> io::Error {
    io::Error::other("PostgreSQL sent a malformed message")
}

fn number(bytes: &[u8]) -> io::Result<u32> {
    bytes.first_chunk().copied().map(u32::from_be_bytes).ok_or_else(malformed)
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

/// A field of an error or a notice.
fn field(body: &[u8], code: u8) -> String {
    body.split(|byte| *byte == 0).find_map(|field| field.strip_prefix(&[code])).map(text).unwrap_or_default()
}

fn values(body: &[u8]) -> io::Result<Vec<Option<String>>> {
    let mut rest = body.get(2..).ok_or_else(malformed)?;
    let mut values = Vec::new();
    while !rest.is_empty() {
        let size = Some(number(rest)?).filter(|size| *size != u32::MAX);
        let (value, others) = rest[4..].split_at_checked(size.unwrap_or(0) as usize).ok_or_else(malformed)?;
        values.push(size.map(|_| text(value)));
        rest = others;
    }
    Ok(values)
}
