//! Reads compressed streams.

use std::io::{self, BufRead, Read};

use flate2::bufread::MultiGzDecoder;
use ruzstd::decoding::{FrameDecoder, StreamingDecoder};

pub(super) fn gzip(bytes: Box<dyn BufRead>) -> io::Result<Box<dyn Read>> {
    Ok(Box::new(MultiGzDecoder::new(bytes)))
}

pub(super) fn zstd(bytes: Box<dyn BufRead>) -> io::Result<Box<dyn Read>> {
    Ok(Box::new(Frames(Some(frame(bytes)?))))
}

type Frame = StreamingDecoder<Box<dyn BufRead>, FrameDecoder>;

fn frame(bytes: Box<dyn BufRead>) -> io::Result<Frame> {
    StreamingDecoder::new(bytes).map_err(io::Error::other)
}

/// All frames of a zstd file. The decoder ends after one, which would silently cut a log.
struct Frames(Option<Frame>);

impl Read for Frames {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while let Some(current) = &mut self.0 {
            let count = current.read(buffer)?;
            if count > 0 || buffer.is_empty() || current.get_mut().fill_buf()?.is_empty() {
                return Ok(count);
            }
            self.0 = self.0.take().map(|ended| frame(ended.into_inner())).transpose()?;
        }
        Ok(0)
    }
}
