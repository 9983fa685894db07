//! An explorer that serves for one test, and plain HTTP to talk to it.

use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

use quorate::__private::testing::{CheckRequest, Explorer, Offered};
use quorate::cluster::Entry;
use serde_json::Value as Json;

/// The token of every test.
pub const TOKEN: &str = "0123456789abcdef";

/// An explorer that serves until it is dropped.
pub struct Server {
    /// Where it listens, on the loopback interface.
    pub port: u16,
    ended: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

/// An HTTP response.
#[derive(Debug)]
pub struct Response {
    /// The status, 0 if there was no answer.
    pub status: u16,
    /// The status line and the headers, in lower case.
    pub head: String,
    /// What follows the headers.
    pub body: String,
}

impl Server {
    /// Serves the protocols of a catalogue.
    pub fn of(catalogue: &'static [&'static dyn Entry]) -> Self {
        Self::with_checks(catalogue, Vec::new())
    }

    /// Serves the protocols of a catalogue, and lists these checks.
    pub fn with_checks(catalogue: &'static [&'static dyn Entry], checks: Vec<CheckRequest>) -> Self {
        Self::within(catalogue, checks, None)
    }

    /// Like [`with_checks`](Self::with_checks), with a limit on memory.
    pub fn within(
        catalogue: &'static [&'static dyn Entry],
        checks: Vec<CheckRequest>,
        memory_bytes: Option<u64>,
    ) -> Self {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let port = listener.local_addr().unwrap().port();
        let ended = Arc::new(AtomicBool::new(false));
        let flag = Arc::clone(&ended);
        let thread = std::thread::spawn(move || {
            let mut offered = Offered::of(catalogue);
            offered.checks = checks;
            Explorer::new(&offered).memory(memory_bytes).serve(listener, TOKEN, &flag).unwrap();
        });
        Self { port, ended, thread: Some(thread) }
    }

    /// The address of the page with this fragment.
    pub fn page(&self, place: &str) -> String {
        format!("http://127.0.0.1:{}/?token={TOKEN}#{place}", self.port)
    }

    /// Saves the offline page of a run, and returns its address.
    pub fn save_page(&self, code: &str, file: &Path) -> String {
        let page = self.get(&format!("/api/export?code={code}&form=html"));
        assert_eq!(page.status, 200, "{page:?}");
        std::fs::write(file, page.body).unwrap();
        format!("file://{}", file.display())
    }

    /// Sends a GET request.
    pub fn get(&self, path: &str) -> Response {
        self.send(format!("GET {path} HTTP/1.1\r\nHost: 127.0.0.1:{}\r\nConnection: close\r\n\r\n", self.port))
    }

    /// Posts a body to a path.
    pub fn post(&self, path: &str, body: &str) -> Response {
        let (port, length) = (self.port, body.len());
        let head = format!("POST {path} HTTP/1.1\r\nHost: 127.0.0.1:{port}\r\nConnection: close\r\n");
        self.send(format!("{head}Content-Length: {length}\r\n\r\n{body}"))
    }

    /// The JSON document at a path.
    pub fn json(&self, path: &str) -> Json {
        let response = self.get(path);
        assert_eq!(response.status, 200, "{path}: {response:?}");
        serde_json::from_str(&response.body).unwrap()
    }

    /// Sends these bytes, and reads until the connection closes. The status is 0 without a response.
    pub fn send(&self, request: impl AsRef<[u8]>) -> Response {
        let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, self.port)).unwrap();
        stream.set_read_timeout(Some(Duration::from_secs(300))).unwrap();
        // A server that refuses early may not read to the end.
        let _ = stream.write_all(request.as_ref());
        let mut bytes = Vec::new();
        let _ = stream.read_to_end(&mut bytes);
        let text = String::from_utf8_lossy(&bytes).into_owned();
        let (head, body) = text.split_once("\r\n\r\n").unwrap_or((&text, ""));
        let status = head.split(' ').nth(1).and_then(|status| status.parse().ok()).unwrap_or(0);
        Response { status, head: head.to_lowercase(), body: body.to_owned() }
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.ended.store(true, Ordering::Relaxed);
        let ended = self.thread.take().map(JoinHandle::join);
        if !std::thread::panicking() {
            assert!(ended.is_some_and(|ended| ended.is_ok()), "the server stops cleanly");
        }
    }
}
