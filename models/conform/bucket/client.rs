//! Unsigned requests to S3.

use std::io;

use ureq::http::{HeaderMap, Request};

use crate::conform::http;
use crate::conform::process::Port;

pub(super) struct Response {
    pub(super) status: u16,
    headers: HeaderMap,
    pub(super) body: String,
}

impl Response {
    /// An empty string if the reply lacks it.
    pub(super) fn header(&self, name: &str) -> &str {
        self.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
    }
}

/// Sends one request on a new connection, since the server may have restarted.
pub(super) fn call(
    port: &Port,
    method: &str,
    path: &str,
    header: Option<(&str, &str)>,
    body: &str,
) -> io::Result<Response> {
    let mut request = Request::builder().method(method).uri(format!("http://127.0.0.1:{port}{path}"));
    if let Some((name, value)) = header {
        request = request.header(name, value);
    }

    let request = request.body(body).map_err(io::Error::other)?;
    let (head, body) = http::client().run(request).map_err(ureq::Error::into_io)?.into_parts();
    Ok(Response { status: head.status.as_u16(), headers: head.headers, body: io::read_to_string(body.into_reader())? })
}

/// The contents of the XML elements with this name, which have no attributes and are not nested.
pub(super) fn elements<'a>(xml: &'a str, name: &str) -> Vec<&'a str> {
    let end = format!("</{name}>");
    xml.split(&format!("<{name}>")).skip(1).filter_map(|rest| Some(rest.split_once(&end)?.0)).collect()
}
