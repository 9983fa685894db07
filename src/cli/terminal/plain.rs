//! A stream without colours.

use std::io::{self, Write};

use anstream::StripStream;

/// Passes text on without its colours.
pub(crate) struct Plain<W> {
    to: W,
    /// An escape sequence may span two writes, so this is kept until a line ends.
    strip: StripStream<Vec<u8>>,
}

impl<W: Write> Plain<W> {
    pub(crate) fn new(to: W) -> Self {
        Self { to, strip: StripStream::new(Vec::new()) }
    }
}

impl<W: Write> Write for Plain<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let passed = self.strip.as_inner().len();
        self.strip.write_all(bytes)?;
        self.to.write_all(&self.strip.as_inner()[passed..])?;
        if bytes.ends_with(b"\n") {
            self.strip = StripStream::new(Vec::new());
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.to.flush()
    }
}
