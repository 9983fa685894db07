//! Opens a log or a history as a stream: a file or standard input, compressed or not.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Cursor, Read, Seek, Write};
use std::path::Path;

use super::{Error, Session, unpacking};
use crate::project::text::{Text, is_utf_16};

/// Formats that are recognised but not read, by their first bytes, with a command that unpacks them.
const OTHER_FORMATS: [(&[u8], &str); 3] =
    [(b"\xFD7zXZ", "xz -dc"), (b"BZh9", "bzip2 -dc"), (b"PK\x03\x04", "unzip -p")];

/// An input that can be read again, to quote one of its lines.
pub(crate) struct Stream {
    pub(crate) name: String,
    pub(crate) text: Box<dyn BufRead>,
    /// The file, or a copy of what was read from a pipe.
    kept: File,
}

impl Stream {
    /// `-` is standard input.
    pub(crate) fn open(session: &Session<'_>, path: &Path) -> Result<Self, Error> {
        let open = || {
            let file = (path != Path::new("-")).then(|| File::open(session.folder.join(path))).transpose()?;
            let name = if file.is_some() { path.display().to_string() } else { "stdin".to_owned() };
            let pipe: Box<dyn Read> = match file {
                Some(file) if file.metadata()?.is_file() => {
                    return Ok(Self { name, kept: file.try_clone()?, text: text(file)? });
                }
                Some(file) => Box::new(file),
                None => Box::new(io::stdin()),
            };
            let kept = tempfile::tempfile()?;
            Ok(Self { name, text: text(Copying { pipe, copy: kept.try_clone()? })?, kept })
        };
        open().map_err(|error| Error::File { verb: "read", path: path.to_owned(), error })
    }

    /// The text from its start. Call it only after the first reading has ended.
    pub(crate) fn again(&self) -> io::Result<Box<dyn BufRead>> {
        let mut file = self.kept.try_clone()?;
        file.rewind()?;
        text(file)
    }
}

/// The bytes without compression, and in UTF-8 if they were UTF-16.
fn text(bytes: impl Read + 'static) -> io::Result<Box<dyn BufRead>> {
    let (head, bytes) = peek(Box::new(bytes))?;
    if let Some((_, command)) = OTHER_FORMATS.iter().find(|(start, _)| head.starts_with(start)) {
        return Err(io::Error::other(format!("only gzip and zstd are unpacked; pipe `{command}` into `-`")));
    }
    let (head, mut bytes) = peek(match head[..] {
        [0x1F, 0x8B, ..] => unpacking::gzip(bytes)?,
        [0x28, 0xB5, 0x2F, 0xFD, ..] => unpacking::zstd(bytes)?,
        _ => bytes,
    })?;
    if !is_utf_16(&head) {
        return Ok(bytes);
    }
    let mut all = Vec::new();
    bytes.read_to_end(&mut all)?;
    Ok(Box::new(Cursor::new(Text::decode(all)?.text)))
}

/// The first bytes, and all of them.
fn peek(mut bytes: Box<dyn Read>) -> io::Result<(Vec<u8>, Box<dyn BufRead>)> {
    let mut head = Vec::new();
    bytes.by_ref().take(8).read_to_end(&mut head)?;
    Ok((head.clone(), Box::new(BufReader::new(Cursor::new(head).chain(bytes)))))
}

struct Copying {
    pipe: Box<dyn Read>,
    copy: File,
}

impl Read for Copying {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.pipe.read(buffer)?;
        self.copy.write_all(&buffer[..count]).map(|()| count)
    }
}
