//! Requests and replies.

use std::fmt;

use serde::{Serialize, Serializer};

/// A string of Redis: any bytes.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Text(pub(super) Vec<u8>);

impl Text {
    pub(super) fn of(text: impl fmt::Display) -> Self {
        Self(text.to_string().into_bytes())
    }

    /// The name of a command or an option.
    pub(super) fn word(&self) -> String {
        String::from_utf8_lossy(&self.0).to_ascii_uppercase()
    }

    /// Redis accepts only the shortest form of a number.
    pub(super) fn number(&self) -> Option<i64> {
        let text = str::from_utf8(&self.0).ok()?;
        text.parse().ok().filter(|number: &i64| number.to_string() == text)
    }
}

/// In quotes unless it is one printable word.
impl fmt::Display for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let is_word = !self.0.is_empty() && self.0.iter().all(|byte| byte.is_ascii_graphic() && *byte != b'"');
        match str::from_utf8(&self.0) {
            Ok(word) if is_word => f.write_str(word),
            _ => write!(f, "\"{}\"", self.0.escape_ascii()),
        }
    }
}

impl fmt::Debug for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl Serialize for Text {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// A command's name and arguments.
pub(super) type Command = Vec<Text>;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Body {
    Command(Command),
    /// The commands between `MULTI` and `EXEC`. They have no effect before it, so they travel together.
    Transaction(Vec<Command>),
}

/// The place of a request in the order of its connection. A counter would make every loop infinite.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Turn {
    /// Alternates whenever a request is sent after all earlier ones are answered.
    pub(super) burst: bool,
    pub(super) index: u16,
}

/// A command or a transaction on its way to the server.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Request {
    pub(super) body: Body,
    /// The number of the connection within its node. A new connection reuses that of a closed one.
    pub(super) lane: usize,
    pub(super) is_first: bool,
    pub(super) turn: Turn,
}

impl Request {
    fn text(&self, command: fn(&Command) -> String) -> String {
        match &self.body {
            Body::Command(one) => command(one),
            Body::Transaction(all) => {
                format!("MULTI {}EXEC", all.iter().map(|one| command(one) + "; ").collect::<String>())
            }
        }
    }

    /// Without the text of scripts, and with short hashes.
    pub(super) fn label(&self) -> String {
        self.text(|command| {
            let mut words: Vec<String> = command.iter().map(Text::to_string).collect();
            match (command[0].word().as_str(), &mut words[..]) {
                ("EVAL", [_, script, ..]) | ("SCRIPT", [_, _, script]) => "<script>".clone_into(script),
                ("EVALSHA", [_, hash, ..]) => *hash = hash.chars().take(7).collect(),
                _ => {}
            }
            words.join(" ")
        })
    }
}

impl Serialize for Request {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.text(|command| command.iter().map(Text::to_string).collect::<Vec<_>>().join(" ")).serialize(serializer)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Resp {
    Nil,
    Status(String),
    Error(String),
    Number(i64),
    Text(Text),
    Array(Vec<Resp>),
}

impl Resp {
    pub(super) fn ok() -> Self {
        Self::Status("OK".to_owned())
    }

    pub(super) fn error(message: &str) -> Self {
        Self::Error(message.replace(['\r', '\n'], " "))
    }

    /// Appends the reply in RESP2. `text` replaces each string.
    pub(super) fn encode(&self, bytes: &mut Vec<u8>, text: &dyn Fn(&Text) -> Text) {
        match self {
            Self::Nil => bytes.extend(b"$-1\r\n"),
            Self::Status(status) => bytes.extend(format!("+{status}\r\n").bytes()),
            Self::Error(message) => bytes.extend(format!("-{message}\r\n").bytes()),
            Self::Number(number) => bytes.extend(format!(":{number}\r\n").bytes()),
            Self::Text(found) => {
                let Text(found) = text(found);
                bytes.extend(format!("${}\r\n", found.len()).bytes().chain(found).chain(*b"\r\n"));
            }
            Self::Array(items) => {
                bytes.extend(format!("*{}\r\n", items.len()).bytes());
                items.iter().for_each(|item| item.encode(bytes, text));
            }
        }
    }
}

impl fmt::Display for Resp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Nil => f.write_str("nil"),
            Self::Status(text) | Self::Error(text) => f.write_str(text),
            Self::Number(number) => write!(f, "{number}"),
            Self::Text(Text(bytes)) => write!(f, "\"{}\"", bytes.escape_ascii()),
            Self::Array(items) => write!(f, "[{}]", items.iter().map(Self::to_string).collect::<Vec<_>>().join(", ")),
        }
    }
}

/// The server's reply to a [`Request`].
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Reply(pub(super) Resp);

impl Serialize for Reply {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&self.0)
    }
}
