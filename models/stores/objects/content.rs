//! What an object contains, and its entity tag.

use std::fmt::{self, Debug, Formatter};
use std::hash::Hash;

use serde::{Serialize, Serializer};

/// The content of an object: [`Bytes`] for real code, or any plain data for a model.
pub trait Content: Clone + Debug + Ord + Hash + Serialize {
    /// The length in bytes that `HEAD` and lists report.
    fn size(&self) -> u64 {
        0
    }
}

impl Content for bool {}
impl Content for u8 {}
impl Content for u32 {}
impl Content for usize {}
impl<T: Clone + Debug + Ord + Hash + Serialize> Content for Vec<T> {}

impl Content for String {
    fn size(&self) -> u64 {
        self.len() as u64
    }
}

/// The bytes of an application. Reports show them as text, with escapes for what is not printable ASCII.
#[derive(Clone, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Bytes(Vec<u8>);

impl Content for Bytes {
    fn size(&self) -> u64 {
        self.0.len() as u64
    }
}

impl From<Vec<u8>> for Bytes {
    fn from(bytes: Vec<u8>) -> Self {
        Self(bytes)
    }
}

impl From<&[u8]> for Bytes {
    fn from(bytes: &[u8]) -> Self {
        Self(bytes.to_vec())
    }
}

impl AsRef<[u8]> for Bytes {
    fn as_ref(&self) -> &[u8] {
        &self.0
    }
}

impl Debug for Bytes {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, "\"{}\"", self.0.escape_ascii())
    }
}

impl Serialize for Bytes {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&self.0.escape_ascii())
    }
}

/// An entity tag. A client may only compare it and send it back.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
#[non_exhaustive]
pub enum ETag<C> {
    /// The digest of this content. The content stands for its digest, so that no two contents collide.
    Digest(C),
    /// The number of the write, from 1, in a bucket with unique tags. No object has the number 0.
    Write(u32),
}

impl ETag<Bytes> {
    /// The tag as the value of an HTTP header, with its quotes.
    pub fn to_header(&self) -> String {
        match self {
            Self::Digest(Bytes(bytes)) => {
                format!("\"d{}\"", bytes.iter().map(|byte| format!("{byte:02x}")).collect::<String>())
            }
            Self::Write(number) => format!("\"w{number}\""),
        }
    }

    /// The inverse of [`Self::to_header`]; the quotes are optional. Any other text gives a tag that no object has.
    pub fn from_header(header: &str) -> Self {
        let text = header.trim_matches('"');
        let digest = |hex: &str| {
            let byte = |start| u8::from_str_radix(hex.get(start..start + 2)?, 16).ok();
            (0..hex.len()).step_by(2).map(byte).collect::<Option<_>>().map(|bytes| Self::Digest(Bytes(bytes)))
        };
        let tag = match text.split_at_checked(1) {
            Some(("d", hex)) => digest(hex),
            Some(("w", number)) => number.parse().ok().map(Self::Write),
            _ => None,
        };
        tag.filter(|tag| tag.to_header().trim_matches('"') == text).unwrap_or(Self::Write(0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tag_survives_its_header() {
        let digests = (0..=255).map(|byte| vec![byte, b'"', 255 - byte]).chain([vec![]]);
        for tag in digests.map(|bytes| ETag::Digest(bytes.into())).chain([ETag::Write(7)]) {
            assert_eq!(ETag::from_header(&tag.to_header()), tag);
        }
    }

    #[test]
    fn a_foreign_header_matches_no_object() {
        for header in ["", "d1", "dé", "é", "d+1", "dFF", "w+1", "w", "w99999999999", "abc"] {
            assert_eq!(ETag::from_header(header), ETag::Write(0), "{header}");
        }
    }
}
