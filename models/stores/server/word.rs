//! Keys and values.

use std::cmp::Ordering;
use std::fmt::{self, Debug, Display, Formatter};

use quorate::Id;
#[cfg(feature = "python")]
use quorate::dynamic::Term;
use quorate::model::{Rename, Renaming};
use serde::{Serialize, Serializer};

use crate::objects::Content;

/// A key or a value: any bytes, or the name of a node. A number is its decimal digits, as in Redis.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Word(Form);

/// A `Vec` of [`Word`]s from values of different types, such as a command: `words!["EXPIRE", "lock", 30]`.
#[macro_export]
macro_rules! words {
    ($($word:expr),* $(,)?) => {
        ::std::vec![$($crate::server::Word::from($word)),*]
    };
}

/// Words with bytes come first, in the order of their bytes.
impl Ord for Word {
    fn cmp(&self, other: &Self) -> Ordering {
        let [one, other] = [self, other].map(|word| (word.bytes().is_none(), word.bytes(), &word.0));
        one.cmp(&other)
    }
}

impl PartialOrd for Word {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

#[derive(Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
enum Form {
    Bytes(Vec<u8>),
    Node(Id),
    Token(Id, u8),
    /// A value of a model in Python that the other forms would not give back, such as a tuple or the string "1".
    #[cfg(feature = "python")]
    Other(Term),
}

impl Word {
    /// A string that is unique to one round of one client. Real clients use a random one.
    pub fn token(client: Id, round: u8) -> Self {
        Self(Form::Token(client, round))
    }

    /// The client and the round of a [token](Self::token).
    pub fn as_token(&self) -> Option<(Id, u8)> {
        if let Form::Token(client, round) = self.0 { Some((client, round)) } else { None }
    }

    /// The bytes. The name of a node and a token have none.
    pub fn bytes(&self) -> Option<&[u8]> {
        match &self.0 {
            Form::Bytes(bytes) => Some(bytes),
            #[cfg(feature = "python")]
            Form::Other(Term::Text(text)) => Some(text.as_bytes()),
            _ => None,
        }
    }

    /// The text, if it is UTF-8.
    pub fn text(&self) -> Option<&str> {
        str::from_utf8(self.bytes()?).ok()
    }

    /// The number, if the text is its shortest form. Redis accepts no other.
    pub fn number(&self) -> Option<i64> {
        let text = self.text()?;
        text.parse().ok().filter(|number: &i64| number.to_string() == text)
    }

    /// The name of a command or an option.
    #[doc(hidden)]
    pub fn upper(&self) -> String {
        self.text().map_or_else(|| self.to_string(), str::to_ascii_uppercase)
    }

    /// Every word begins with the empty text, and a tuple of Python with a shorter one.
    pub(crate) fn starts_with(&self, prefix: &Self) -> bool {
        #[cfg(feature = "python")]
        if let (Form::Other(Term::Tuple(items)), Form::Other(Term::Tuple(first))) = (&self.0, &prefix.0) {
            return items.starts_with(first);
        }
        self == prefix || prefix.bytes().is_some_and(|prefix| self.bytes().unwrap_or_default().starts_with(prefix))
    }
}

impl Rename for Word {
    fn rename(&self, names: &Renaming<'_>) -> Self {
        match self.0 {
            Form::Node(node) => node.rename(names).into(),
            Form::Token(client, round) => Self::token(client.rename(names), round),
            Form::Bytes(_) => self.clone(),
            #[cfg(feature = "python")]
            Form::Other(_) => self.clone(),
        }
    }
}

impl From<Vec<u8>> for Word {
    fn from(bytes: Vec<u8>) -> Self {
        Self(Form::Bytes(bytes))
    }
}

impl From<Id> for Word {
    fn from(node: Id) -> Self {
        Self(Form::Node(node))
    }
}

macro_rules! from_text {
    ($($type:ty),*) => {$(
        impl From<$type> for Word {
            fn from(text: $type) -> Self {
                text.to_string().into_bytes().into()
            }
        }
    )*};
}

from_text!(&str, String, u8, u32, usize, i32, i64);

impl Content for Word {
    fn size(&self) -> u64 {
        self.bytes().map_or(0, |bytes| bytes.len() as u64)
    }
}

/// Bytes are in quotes unless they are one printable word.
impl Display for Word {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let is_word = |bytes: &[u8]| !bytes.is_empty() && bytes.iter().all(|it| it.is_ascii_graphic() && *it != b'"');
        match &self.0 {
            Form::Bytes(bytes) if is_word(bytes) => f.write_str(&String::from_utf8_lossy(bytes)),
            Form::Bytes(bytes) => write!(f, "\"{}\"", bytes.escape_ascii()),
            Form::Node(node) => write!(f, "{node:?}"),
            Form::Token(client, round) => write!(f, "{client:?}-{round}"),
            #[cfg(feature = "python")]
            Form::Other(term) => f.write_str(&crate::text::shown(term)),
        }
    }
}

impl Debug for Word {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        Display::fmt(self, f)
    }
}

impl Serialize for Word {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match &self.0 {
            Form::Node(node) => node.serialize(serializer),
            Form::Token(client, round) => (client, round).serialize(serializer),
            Form::Bytes(_) => serializer.collect_str(self),
            #[cfg(feature = "python")]
            Form::Other(_) => serializer.collect_str(self),
        }
    }
}

/// A value keeps its type in Python.
#[cfg(feature = "python")]
impl crate::plain::Plain for Word {
    fn term(&self) -> Term {
        match &self.0 {
            Form::Bytes(bytes) => self.number().map_or_else(|| Term::from(&*String::from_utf8_lossy(bytes)), Term::Int),
            Form::Node(node) => node.term(),
            Form::Token(client, round) => (*client, *round).term(),
            Form::Other(term) => term.clone(),
        }
    }

    fn read(term: &Term) -> Option<Self> {
        Some(match term {
            Term::Int(number) => (*number).into(),
            Term::Text(text) if Self::from(&**text).number().is_none() => Self::from(&**text),
            Term::Node(node) => Id::from(*node).into(),
            other => Self(Form::Other(other.clone())),
        })
    }
}
