//! A blocking client for the text protocol of beanstalkd.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::TcpStream;

use crate::conform::process::Port;

/// The first line of a reply, and the data that some replies have.
pub(super) struct Answer {
    pub(super) line: String,
    pub(super) data: String,
}

pub(super) struct Connection(BufReader<TcpStream>);

impl Connection {
    /// Connects as a producer and a consumer of one tube, which is a queue.
    pub(super) fn open(port: &Port, tube: &str) -> io::Result<Self> {
        let mut connection = Self(BufReader::new(port.connect()?));
        for command in [format!("use {tube}"), format!("watch {tube}"), "ignore default".to_owned()] {
            connection.call(&command)?;
        }
        Ok(connection)
    }

    pub(super) fn call(&mut self, command: &str) -> io::Result<Answer> {
        self.send(command)?;
        self.receive()
    }

    pub(super) fn send(&mut self, command: &str) -> io::Result<()> {
        self.0.get_mut().write_all(format!("{command}\r\n").as_bytes())
    }

    pub(super) fn receive(&mut self) -> io::Result<Answer> {
        let mut line = String::new();
        self.0.read_line(&mut line)?;
        let line = line.strip_suffix("\r\n").ok_or(io::ErrorKind::UnexpectedEof)?.to_owned();
        let data = match line.split(' ').collect::<Vec<_>>()[..] {
            ["OK", size] | ["RESERVED", _, size] => {
                let size: u64 = size.parse().map_err(io::Error::other)?;
                io::read_to_string((&mut self.0).take(size + 2))?.trim_end().to_owned()
            }
            _ => String::new(),
        };
        Ok(Answer { line, data })
    }

    /// beanstalkd 1.12 sometimes loses the timer of a connection, whose jobs then stay reserved after their time to run.
    /// Any command sets the timer again. This one changes no job and no deadline.
    pub(super) fn rearm_timer(&mut self) -> io::Result<()> {
        self.call("list-tube-used").map(drop)
    }

    /// A field of the reply to `stats` or `stats-tube`, or an empty string if the server does not report it.
    pub(super) fn statistic(&mut self, command: &str, field: &str) -> io::Result<String> {
        let Answer { data, .. } = self.call(command)?;
        let value = data.lines().find_map(|line| line.strip_prefix(field)?.strip_prefix(": "));
        Ok(value.unwrap_or_default().trim_matches('"').to_owned())
    }
}
