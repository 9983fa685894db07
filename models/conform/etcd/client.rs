//! A blocking client for etcd's JSON gateway, which serves the gRPC API over HTTP/1.1.

use std::io::{self, BufRead, BufReader};
use std::time::Duration;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};
use ureq::{Agent, BodyReader};

use crate::conform::http;
use crate::conform::process::Port;

/// The gRPC status of a lease that does not exist.
pub(super) const NOT_FOUND: u64 = 5;

/// A client of one member. It connects at its first call.
pub(super) struct Connection {
    client: Agent,
    url: String,
}

impl Connection {
    pub(super) fn new(port: &Port) -> Self {
        Self { client: http::client(), url: format!("http://127.0.0.1:{port}/v3") }
    }

    /// Calls a method such as `kv/txn`. Any failure but [`NOT_FOUND`] and a duplicate key is an error.
    pub(super) fn call(&mut self, method: &str, request: &Value) -> io::Result<Value> {
        let reply: Value = serde_json::from_reader(self.post(method, request)?)?;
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
    pub(super) fn stream(&self, method: &str, request: &Value) -> io::Result<Stream> {
        self.post(method, request).map(Stream)
    }

    /// Sends a request, and returns the body of the reply.
    fn post(&self, method: &str, request: &Value) -> io::Result<BufReader<BodyReader<'static>>> {
        let response = self.client.post(format!("{}/{method}", self.url)).send(request.to_string());
        Ok(BufReader::new(response.map_err(ureq::Error::into_io)?.into_body().into_reader()))
    }
}

/// A stream of replies, one on each line.
pub(super) struct Stream(BufReader<BodyReader<'static>>);

impl Stream {
    /// Waits for the next reply.
    pub(super) fn receive(&mut self) -> io::Result<Value> {
        let line = (&mut self.0).lines().next().ok_or(io::ErrorKind::UnexpectedEof)??;
        let reply: Value = serde_json::from_str(&line)?;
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
    use std::io::Write;
    use std::net::{Shutdown, TcpListener};

    use super::*;

    /// Calls a server that sends these chunks, and then closes its connection.
    fn call_with_chunks(chunks: &str) -> io::Result<Value> {
        let port = Port::reserve().unwrap();
        let listener = TcpListener::bind(format!("127.0.0.1:{port}")).unwrap();
        std::thread::scope(|scope| {
            scope.spawn(|| {
                let (mut stream, _) = listener.accept().unwrap();
                BufReader::new(&stream).skip_until(b'}').unwrap();
                write!(stream, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n{chunks}").unwrap();
                let _ = stream.shutdown(Shutdown::Write);
            });
            Connection::new(&port).call("kv/range", &json!({}))
        })
    }

    #[test]
    fn chunks_are_joined_and_truncated_bodies_are_rejected() {
        let chunks = "5\r\n{\"a\":\r\n2\r\n1}\r\n";
        for end in ["0\r\n\r\n", "0\r\nGrpc-Trailer: 1\r\n\r\n"] {
            assert_eq!(call_with_chunks(&format!("{chunks}{end}")).unwrap(), json!({"a": 1}));
        }
        assert!((0..=chunks.len()).all(|end| call_with_chunks(&chunks[..end]).is_err()));
    }
}
