//! Unsigned requests to S3. With HTTP/1.0 a reply has no chunks.

use std::io::{self, BufRead, BufReader, Read, Write};

use crate::conform::process::Port;

pub(super) struct Response {
    pub(super) status: u16,
    head: String,
    pub(super) body: String,
}

impl Response {
    /// An empty string if the reply lacks it.
    pub(super) fn header(&self, name: &str) -> &str {
        let mut headers = self.head.lines().filter_map(|line| line.split_once(": "));
        headers.find(|(other, _)| other.eq_ignore_ascii_case(name)).map_or("", |(_, value)| value)
    }
}

/// `request` is a method and a path.
pub(super) fn call(port: &Port, request: &str, header: Option<(&str, &str)>, body: &str) -> io::Result<Response> {
    let header = header.map(|(name, value)| format!("{name}: {value}\r\n")).unwrap_or_default();
    let head = format!("{request} HTTP/1.0\r\nHost: 127.0.0.1:{port}\r\n{header}Content-Length: {}", body.len());
    let mut stream = port.connect()?;
    stream.write_all(format!("{head}\r\n\r\n{body}").as_bytes())?;
    let invalid = |head: &str| io::Error::other(format!("invalid or incomplete reply to `{request}`: {head:?}"));
    let mut reader = BufReader::new(stream);
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        if reader.read_line(&mut head)? == 0 {
            return Err(invalid(&head));
        }
    }
    let status = head.split(' ').nth(1).and_then(|status| status.parse().ok()).ok_or_else(|| invalid(&head))?;
    let mut response = Response { status, head, body: String::new() };
    if status != 204 && !request.starts_with("HEAD ") {
        // SeaweedFS sometimes keeps the connection open after a reply, until its idle timeout.
        let length = response.header("Content-Length").parse().unwrap_or(u64::MAX);
        reader.take(length).read_to_string(&mut response.body)?;
    }
    Ok(response)
}

/// The contents of the XML elements with this name, which have no attributes and are not nested.
pub(super) fn elements<'a>(xml: &'a str, name: &str) -> Vec<&'a str> {
    let end = format!("</{name}>");
    xml.split(&format!("<{name}>")).skip(1).filter_map(|rest| Some(rest.split_once(&end)?.0)).collect()
}
