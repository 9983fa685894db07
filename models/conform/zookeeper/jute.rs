//! Jute, the encoding of ZooKeeper's packets: big-endian integers, and strings and lists after their length.

use std::io::{self, Cursor, Read};

#[derive(Default)]
pub(super) struct Writer(pub(super) Vec<u8>);

impl Writer {
    pub(super) fn raw(mut self, bytes: &[u8]) -> Self {
        self.0.extend(bytes);
        self
    }

    pub(super) fn flag(self, value: bool) -> Self {
        self.raw(&[value.into()])
    }

    pub(super) fn int(self, value: i32) -> Self {
        self.raw(&value.to_be_bytes())
    }

    pub(super) fn long(self, value: i64) -> Self {
        self.raw(&value.to_be_bytes())
    }

    pub(super) fn buffer(self, bytes: &[u8]) -> Self {
        self.int(bytes.len() as i32).raw(bytes)
    }

    pub(super) fn string(self, text: &str) -> Self {
        self.buffer(text.as_bytes())
    }

    pub(super) fn strings(self, texts: &[&str]) -> Self {
        texts.iter().fold(self.int(texts.len() as i32), |writer, text| writer.string(text))
    }
}

pub(super) struct Reader(Cursor<Vec<u8>>);

/// The fields of a node's `Stat` that the model has.
pub(super) struct Stat {
    pub(super) czxid: i64,
    pub(super) mzxid: i64,
    pub(super) version: i32,
    pub(super) cversion: i32,
    pub(super) child_count: i32,
    pub(super) ephemeral_owner: i64,
}

impl Reader {
    /// Reads one packet.
    pub(super) fn receive(input: &mut dyn Read) -> io::Result<Self> {
        Ok(Self(Cursor::new(buffer(input)?)))
    }

    pub(super) fn int(&mut self) -> io::Result<i32> {
        array(&mut self.0).map(i32::from_be_bytes)
    }

    pub(super) fn long(&mut self) -> io::Result<i64> {
        array(&mut self.0).map(i64::from_be_bytes)
    }

    pub(super) fn buffer(&mut self) -> io::Result<Vec<u8>> {
        buffer(&mut self.0)
    }

    pub(super) fn string(&mut self) -> io::Result<String> {
        String::from_utf8(self.buffer()?).map_err(io::Error::other)
    }

    pub(super) fn strings(&mut self) -> io::Result<Vec<String>> {
        (0..self.int()?).map(|_| self.string()).collect()
    }

    pub(super) fn stat(&mut self) -> io::Result<Stat> {
        let czxid = self.long()?;
        let mzxid = self.long()?;
        let _ctime = self.long()?;
        let _mtime = self.long()?;
        let version = self.int()?;
        let cversion = self.int()?;
        let _aversion = self.int()?;
        let ephemeral_owner = self.long()?;
        let _data_length = self.int()?;
        Ok(Stat { czxid, mzxid, version, cversion, child_count: self.int()?, ephemeral_owner })
    }
}

fn array<const N: usize>(input: &mut dyn Read) -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    input.read_exact(&mut bytes)?;
    Ok(bytes)
}

fn buffer(input: &mut dyn Read) -> io::Result<Vec<u8>> {
    // A negative length means null.
    let size = u64::try_from(i32::from_be_bytes(array(input)?)).unwrap_or(0);
    let mut bytes = Vec::new();
    input.take(size).read_to_end(&mut bytes)?;
    if bytes.len() as u64 == size { Ok(bytes) } else { Err(io::ErrorKind::UnexpectedEof.into()) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::conform::random::Random;

    #[test]
    fn lists_round_trip_and_truncated_lists_are_rejected() {
        let read = |bytes: &[u8]| Reader(Cursor::new(bytes.to_vec())).strings();
        let mut random = Random::new(0, 0);
        for _ in 0..100 {
            let texts: Vec<_> = (0..random.below(5)).map(|_| random.pick(&["", "/lock", "é\0"])).collect();
            let bytes = Writer::default().strings(&texts).0;
            assert_eq!(read(&bytes).unwrap(), texts);
            assert!((0..bytes.len()).all(|end| read(&bytes[..end]).is_err()));
        }
    }
}
