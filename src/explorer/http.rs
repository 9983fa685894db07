//! One HTTP/1.1 request on one connection, within limits of size and time.
//!
//! `httparse` parses the head. An asynchronous framework would slow down every build. `tiny_http` 0.12 cannot enforce
//! these limits: it reads headers of any length, and allocates whatever `Content-Length` says to discard a body.

use std::io::{self, ErrorKind, Read, Write};
use std::net::{Shutdown, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use super::response::{HttpError, Response};

/// Enough for the code of a run of ten thousand steps.
const URL_BYTES_MAX: usize = 48 * 1024;
const HEAD_BYTES_MAX: usize = 128 * 1024;
const HEADERS_MAX: usize = 100;
const BODY_BYTES_MAX: usize = 64 * 1024;
/// The time for a client to send its request, and for each write to it.
const TIMEOUT: Duration = Duration::from_secs(20);
/// How long unread input is discarded before a connection is closed.
const LINGER: Duration = Duration::from_secs(1);
/// How often a waiting thread checks whether the server is stopping.
pub(super) const POLL: Duration = Duration::from_millis(100);

const COMMON_HEADERS: &str = "Connection: close\r\n\
    Cache-Control: no-store\r\n\
    X-Content-Type-Options: nosniff\r\n\
    X-Frame-Options: DENY\r\n\
    Referrer-Policy: no-referrer\r\n\
    Cross-Origin-Opener-Policy: same-origin\r\n\
    Cross-Origin-Resource-Policy: same-origin\r\n";

#[derive(Debug)]
pub(super) struct Request {
    pub(super) method: String,
    pub(super) path: String,
    query: Vec<(String, String)>,
    /// Names are in lower case.
    headers: Vec<(String, String)>,
    pub(super) body: Vec<u8>,
}

impl Request {
    /// All values of a header.
    pub(super) fn header(&self, name: &str) -> Vec<&str> {
        self.headers.iter().filter(|(key, _)| key == name).map(|(_, value)| value.as_str()).collect()
    }

    /// A parameter of the query.
    pub(super) fn parameter(&self, name: &str) -> Option<&str> {
        self.query.iter().find(|(key, _)| key == name).map(|(_, value)| value.as_str())
    }

    /// Parses the bytes received so far; `None` if the head is incomplete.
    fn parse(bytes: &[u8]) -> Result<Option<Self>, HttpError> {
        let mut headers = [httparse::EMPTY_HEADER; HEADERS_MAX];
        let mut head = httparse::Request::new(&mut headers);
        let status = head.parse(bytes).map_err(|error| HttpError::bad(format!("malformed request: {error}")))?;
        if head.path.map_or(bytes.len(), str::len) > URL_BYTES_MAX {
            return Err(HttpError::new(414, format!("the address is longer than {URL_BYTES_MAX} bytes")));
        }
        let length = match status {
            httparse::Status::Complete(length) if length <= HEAD_BYTES_MAX => length,
            httparse::Status::Partial if bytes.len() <= HEAD_BYTES_MAX => return Ok(None),
            _ => return Err(HttpError::new(431, format!("the headers are longer than {HEAD_BYTES_MAX} bytes"))),
        };
        let url = head.path.unwrap_or_default();
        let (path, query) = url.split_once('?').unwrap_or((url, ""));
        let owned = |header: &httparse::Header<'_>| {
            (header.name.to_ascii_lowercase(), String::from_utf8_lossy(header.value).into_owned())
        };
        Ok(Some(Self {
            method: head.method.unwrap_or_default().to_owned(),
            path: path.to_owned(),
            query: form_urlencoded::parse(query.as_bytes()).into_owned().collect(),
            headers: head.headers.iter().map(owned).collect(),
            body: bytes[length..].to_vec(),
        }))
    }

    fn body_length(&self) -> Result<usize, HttpError> {
        if !self.header("transfer-encoding").is_empty() {
            return Err(HttpError::new(411, "a body needs a Content-Length"));
        }
        let length = match self.header("content-length")[..] {
            [] => 0,
            [length] => length.parse().map_err(|_| HttpError::bad("Content-Length is not a number"))?,
            _ => return Err(HttpError::bad("Content-Length is repeated")),
        };
        if length > BODY_BYTES_MAX {
            return Err(HttpError::new(413, format!("the body is longer than {BODY_BYTES_MAX} bytes")));
        }
        Ok(length)
    }
}

pub(super) struct Connection<'a> {
    stream: TcpStream,
    /// The Content-Security-Policy of every response.
    policy: &'a str,
    stopping: &'a AtomicBool,
    /// Set for a `HEAD` request.
    omits_body: bool,
}

impl<'a> Connection<'a> {
    pub(super) fn new(stream: TcpStream, policy: &'a str, stopping: &'a AtomicBool) -> io::Result<Self> {
        stream.set_read_timeout(Some(POLL))?;
        stream.set_write_timeout(Some(TIMEOUT))?;
        stream.set_nodelay(true)?;
        Ok(Self { stream, policy, stopping, omits_body: false })
    }

    /// Reads the request; `None` if the client leaves or times out, as a browser's spare connections do.
    pub(super) fn request(&mut self) -> Result<Option<Request>, HttpError> {
        let deadline = Instant::now() + TIMEOUT;
        let mut bytes = Vec::new();
        let mut request = loop {
            if !self.receive(&mut bytes, deadline) {
                return Ok(None);
            }
            if let Some(request) = Request::parse(&bytes)? {
                break request;
            }
        };
        self.omits_body = request.method == "HEAD";
        let length = request.body_length()?;
        while request.body.len() < length {
            if !self.receive(&mut request.body, deadline) {
                return Ok(None);
            }
        }
        request.body.truncate(length);
        Ok(Some(request))
    }

    /// Appends the next bytes, and returns whether there were any.
    fn receive(&mut self, bytes: &mut Vec<u8>, deadline: Instant) -> bool {
        let mut buffer = [0; 16 * 1024];
        while Instant::now() < deadline && !self.stopping.load(Ordering::Relaxed) {
            match self.stream.read(&mut buffer).map_err(|error| error.kind()) {
                Ok(count) => {
                    bytes.extend(&buffer[..count]);
                    return count > 0;
                }
                Err(ErrorKind::WouldBlock | ErrorKind::TimedOut | ErrorKind::Interrupted) => {}
                Err(_) => break,
            }
        }
        false
    }

    pub(super) fn respond(&mut self, response: &Response) -> io::Result<()> {
        let mut headers = format!("Content-Length: {}\r\n", response.body.len());
        if let Some(name) = &response.file_name {
            let name = name.replace(|letter: char| letter.is_control() || letter == '"', "_");
            headers += &format!("Content-Disposition: attachment; filename=\"{name}\"\r\n");
        }
        self.write_head(response.status, response.mime, &headers)?;
        self.write_body(&response.body)
    }

    /// Writes the head of a response. Each of the `headers` ends in CRLF.
    pub(super) fn write_head(&mut self, status: u16, mime: &str, headers: &str) -> io::Result<()> {
        let reason = if status == 200 { "OK" } else { "Error" };
        let policy = self.policy;
        let head = format!(
            "HTTP/1.1 {status} {reason}\r\nContent-Type: {mime}\r\nContent-Security-Policy: {policy}\r\n\
             {COMMON_HEADERS}{headers}\r\n"
        );
        self.stream.write_all(head.as_bytes())
    }

    pub(super) fn write_body(&mut self, text: &str) -> io::Result<()> {
        if self.omits_body { Ok(()) } else { self.stream.write_all(text.as_bytes()) }
    }

    /// Closes the connection. Unread input would reset it, and the client could lose the response.
    pub(super) fn close(mut self) {
        let _ = self.stream.shutdown(Shutdown::Write);
        let deadline = Instant::now() + LINGER;
        while self.receive(&mut Vec::new(), deadline) {}
    }
}
