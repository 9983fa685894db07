//! Opens a log or a history as a stream: a file or standard input, compressed or not.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Cursor, Read, Seek, Write};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::time::Duration;

use encoding_rs_io::DecodeReaderBytesBuilder;

use super::bounded::Reading;
use super::{Error, Session, unpacking};

/// Formats that are recognised but not read, by their first bytes, with a command that unpacks them.
const OTHER_FORMATS: [(&[u8], &str); 3] =
    [(b"\xFD7zXZ", "xz -dc"), (b"BZh9", "bzip2 -dc"), (b"PK\x03\x04", "unzip -p")];
/// So much of a pipe is copied, to quote its lines. An endless one must not fill the disk.
const COPY_BYTES_MAX: u64 = 1 << 30;
const CHUNK_BYTES: usize = 64 << 10;
/// How often the limits are checked while a pipe is silent.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// An input that fails when a limit is reached.
pub(super) struct Stream {
    pub(super) name: String,
    pub(super) text: Box<dyn BufRead>,
    /// The file, or a copy of what was read from a pipe.
    kept: Option<File>,
}

/// Whether an input is read again, to quote one of its lines.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Readings {
    #[cfg(feature = "cli")]
    One,
    Several,
}

impl Stream {
    /// `-` is standard input.
    pub(super) fn open(
        session: &Session<'_>,
        path: &Path,
        readings: Readings,
        limits: &Rc<Reading>,
    ) -> Result<Self, Error> {
        let file = (path != Path::new("-")).then(|| session.folder.join(path));
        let name = if file.is_some() { path.display().to_string() } else { "stdin".to_owned() };
        let open = || {
            let (bytes, kept): (Box<dyn Read>, _) = match file {
                Some(file) if file.metadata()?.is_file() => {
                    let file = File::open(file)?;
                    (Box::new(file.try_clone()?), Some(file))
                }
                pipe => {
                    let kept = (readings == Readings::Several).then(tempfile::tempfile).transpose()?;
                    let copy = kept.as_ref().map(File::try_clone).transpose()?;
                    (Box::new(Pipe::open(pipe, copy, Rc::clone(limits))?), kept)
                }
            };
            // Few bytes may unpack to many, and many to none.
            let limited = |bytes| Limited { bytes, limits: Rc::clone(limits) };
            let text = BufReader::new(limited(Box::new(text(limited(bytes))?)));
            Ok(Self { name, text: Box::new(text), kept })
        };
        open().map_err(|error| Error::File { verb: "read", path: path.to_owned(), error })
    }

    /// The text from its start, without limits. Call it only after the first reading has ended.
    pub(super) fn again(&self) -> Option<Box<dyn BufRead>> {
        let mut file = self.kept.as_ref()?.try_clone().ok()?;
        file.rewind().and_then(|()| text(file)).ok()
    }
}

/// The bytes without compression, and in UTF-8 if their byte-order mark says that they are UTF-16.
fn text(bytes: impl Read + 'static) -> io::Result<Box<dyn BufRead>> {
    let (head, bytes) = peek(Box::new(bytes))?;
    if let Some((_, command)) = OTHER_FORMATS.iter().find(|(start, _)| head.starts_with(start)) {
        return Err(io::Error::other(format!("only gzip and zstd are unpacked; pipe `{command}` into `-`")));
    }

    let unpacked = match head[..] {
        [0x1F, 0x8B, ..] => unpacking::gzip(bytes)?,
        [0x28, 0xB5, 0x2F, 0xFD, ..] => unpacking::zstd(bytes)?,
        _ => bytes,
    };
    // The reader of logs validates UTF-8 itself.
    let mut decoded = BufReader::new(DecodeReaderBytesBuilder::new().utf8_passthru(true).build(unpacked));
    // An archive that cannot be unpacked at all is an error of the file, and not of its first line.
    decoded.fill_buf()?;
    Ok(Box::new(decoded))
}

/// The first bytes, and all of them.
fn peek(mut bytes: Box<dyn Read>) -> io::Result<(Vec<u8>, Box<dyn BufRead>)> {
    let mut head = Vec::new();
    bytes.by_ref().take(8).read_to_end(&mut head)?;
    Ok((head.clone(), Box::new(BufReader::new(Cursor::new(head).chain(bytes)))))
}

struct Limited {
    bytes: Box<dyn Read>,
    limits: Rc<Reading>,
}

impl Read for Limited {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.limits.check().and_then(|()| self.bytes.read(buffer))
    }
}

/// Opening a pipe and reading it can block for any time, so another thread does both. It ends with the pipe, or with the
/// first chunk that is not wanted.
struct Pipe {
    chunks: Receiver<io::Result<Vec<u8>>>,
    chunk: Cursor<Vec<u8>>,
    copy: Option<File>,
    copied_bytes: u64,
    limits: Rc<Reading>,
}

impl Pipe {
    /// Standard input without a path.
    fn open(path: Option<PathBuf>, copy: Option<File>, limits: Rc<Reading>) -> io::Result<Self> {
        let (sender, chunks) = mpsc::sync_channel(1);
        std::thread::Builder::new().name("input".to_owned()).spawn(move || {
            let forward = || {
                let mut pipe: Box<dyn Read> = match path {
                    Some(path) => Box::new(File::open(path)?),
                    None => Box::new(io::stdin()),
                };
                let mut buffer = vec![0; CHUNK_BYTES];
                loop {
                    match pipe.read(&mut buffer) {
                        Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                        Ok(count) if count > 0 && sender.send(Ok(buffer[..count].to_vec())).is_ok() => {}
                        ended => return ended.map(drop),
                    }
                }
            };
            if let Err(error) = forward() {
                let _ = sender.send(Err(error));
            }
        })?;
        Ok(Self { chunks, chunk: Cursor::default(), copy, copied_bytes: 0, limits })
    }
}

impl Read for Pipe {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.chunk.fill_buf()?.is_empty() {
            match self.chunks.recv_timeout(POLL_INTERVAL) {
                Ok(chunk) => {
                    let chunk = chunk?;
                    self.copied_bytes += chunk.len() as u64;
                    // Without the copy, a report only lacks its quotes.
                    self.copy.take_if(|copy| self.copied_bytes > COPY_BYTES_MAX || copy.write_all(&chunk).is_err());
                    self.chunk = Cursor::new(chunk);
                }
                Err(RecvTimeoutError::Timeout) => self.limits.check()?,
                // Ctrl-C also ends the program that writes to the pipe, and the input is then incomplete.
                Err(RecvTimeoutError::Disconnected) => return self.limits.check().map(|()| 0),
            }
        }
        self.chunk.read(buffer)
    }
}
