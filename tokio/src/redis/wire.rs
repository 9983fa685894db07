//! Requests and replies.

pub(super) use quorate_stores::server::Word;
pub(super) use quorate_stores::server::redis::{Reply as Resp, Request as Body};
use serde::{Serialize, Serializer};

/// Every word of a real client has bytes.
pub(super) fn bytes(word: &Word) -> &[u8] {
    word.bytes().unwrap_or_default()
}

/// A command's name and arguments.
pub(super) type Command = Vec<Word>;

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
            let mut words: Vec<String> = command.iter().map(Word::to_string).collect();
            match (command[0].upper().as_str(), &mut words[..]) {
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
        self.text(|command| command.iter().map(Word::to_string).collect::<Vec<_>>().join(" ")).serialize(serializer)
    }
}

/// Appends a reply in RESP2. `text` replaces each string.
pub(super) fn encode(reply: &Resp, out: &mut Vec<u8>, text: &dyn Fn(&Word) -> Word) {
    match reply {
        Resp::Nil => out.extend(b"$-1\r\n"),
        Resp::Status(status) => out.extend(format!("+{status}\r\n").bytes()),
        Resp::Error(message) => out.extend(format!("-{message}\r\n").bytes()),
        Resp::Number(number) => out.extend(format!(":{number}\r\n").bytes()),
        Resp::Text(found) => {
            let found = text(found);
            out.extend([format!("${}\r\n", bytes(&found).len()).as_bytes(), bytes(&found), b"\r\n"].concat());
        }
        Resp::Array(items) => {
            out.extend(format!("*{}\r\n", items.len()).bytes());
            items.iter().for_each(|item| encode(item, out, text));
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
