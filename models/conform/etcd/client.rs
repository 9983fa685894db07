//! A blocking client for etcd's JSON gateway, which serves the gRPC API over HTTP/1.1.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::time::Duration;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};

use crate::conform::process::Port;

/// The gRPC status of a lease that does not exist.
pub(super) const NOT_FOUND: u64 = 5;

pub(super) struct Connection(BufReader<TcpStream>);

impl Connection {
    pub(super) fn open(port: &Port) -> io::Result<Self> {
        Ok(Self(BufReader::new(port.connect()?)))
    }

    /// Calls a method such as `kv/txn`. Any failure but [`NOT_FOUND`] and a duplicate key is an error.
    pub(super) fn call(&mut self, method: &str, request: &Value) -> io::Result<Value> {
        let body = match self.post(method, request)? {
            Some(size) => io::read_to_string((&mut self.0).take(size))?,
            None => std::iter::from_fn(|| chunk(&mut self.0).transpose()).collect::<io::Result<_>>()?,
        };
        let reply: Value = serde_json::from_str(&body)?;
        let is_duplicate = reply["error"].as_str().is_some_and(|error| error.contains("duplicate key"));
        if reply.get("error").is_some() && reply["code"] != NOT_FOUND && !is_duplicate {
            return Err(io::Error::other(format!("etcd rejected {method}: {reply}")));
        }
        Ok(reply)
    }

    /// Returns the id of a new lease.
    pub(super) fn grant(&mut self, ttl: Duration) -> io::Result<i64> {
        Ok(integer(&self.call("lease/grant", &json!({"TTL": ttl.as_secs()}))?["ID"]))
    }

    /// Calls a method that has a stream of replies.
    pub(super) fn stream(mut self, method: &str, request: &Value) -> io::Result<Stream> {
        self.post(method, request)?;
        Ok(Stream { input: self.0, text: String::new() })
    }

    /// Sends a request and reads the headers of the reply. Returns the size of the body, unless it is chunked.
    fn post(&mut self, method: &str, request: &Value) -> io::Result<Option<u64>> {
        let body = request.to_string();
        let head = format!("POST /v3/{method} HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: {}", body.len());
        self.0.get_mut().write_all(format!("{head}\r\n\r\n{body}").as_bytes())?;
        let mut size = None;
        loop {
            let line = line(&mut self.0)?.to_ascii_lowercase();
            if line.is_empty() {
                return Ok(size);
            }
            size = size.or_else(|| line.strip_prefix("content-length:")?.trim().parse().ok());
        }
    }
}

/// Reads the next chunk of a body, or its trailers. The crate `chunked_transfer` rejects trailers, which etcd sends.
fn chunk(input: &mut dyn BufRead) -> io::Result<Option<String>> {
    let size = u64::from_str_radix(&line(input)?, 16).map_err(io::Error::other)?;
    let text = io::read_to_string((&mut *input).take(size))?;
    while !line(input)?.is_empty() {}
    Ok((size > 0).then_some(text))
}

fn line(input: &mut dyn BufRead) -> io::Result<String> {
    input.lines().next().unwrap_or_else(|| Err(io::Error::other("etcd closed the connection")))
}

/// A stream of replies, one on each line.
pub(super) struct Stream {
    input: BufReader<TcpStream>,
    /// The text that was received and not yet returned.
    text: String,
}

impl Stream {
    /// Waits for the next reply.
    pub(super) fn receive(&mut self) -> io::Result<Value> {
        let reply: Value = loop {
            if let Some(end) = self.text.find('\n') {
                break serde_json::from_str(self.text.drain(..=end).as_str())?;
            }
            self.text += &chunk(&mut self.input)?.ok_or(io::ErrorKind::UnexpectedEof)?;
        };
        reply.get("result").cloned().ok_or_else(|| io::Error::other(format!("etcd ended a stream: {reply}")))
    }
}

/// A key as the gateway encodes it.
pub(super) fn bytes(key: &str) -> String {
    BASE64_STANDARD.encode(key)
}

/// The gateway writes 64-bit integers as strings, and omits those that are 0.
pub(super) fn integer(value: &Value) -> i64 {
    value.as_str().and_then(|text| text.parse().ok()).unwrap_or(0)
}

/// The gateway omits empty lists.
pub(super) fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::conform::random::Random;

    #[test]
    fn chunks_are_joined_and_truncated_bodies_are_rejected() {
        let read =
            |mut body: &[u8]| std::iter::from_fn(|| chunk(&mut body).transpose()).collect::<io::Result<String>>();
        let mut random = Random::new(0, 0);
        for _ in 0..100 {
            let parts: Vec<_> = (0..random.below(4)).map(|_| random.pick(&["0\r\n", "{}", "over ten bytes"])).collect();
            let chunks: Vec<_> = parts.iter().map(|part| format!("{:x}\r\n{part}\r\n", part.len())).collect();
            let body = chunks.concat() + random.pick(&["0\r\n\r\n", "0\r\nGrpc-Trailer: 1\r\n\r\n"]);
            assert_eq!(read(body.as_bytes()).unwrap(), parts.concat());
            assert!((0..body.len()).all(|end| read(&body.as_bytes()[..end]).is_err()));
        }
    }
}
