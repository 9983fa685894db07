//! The object store against the S3 gateway of `SeaweedFS`.

mod client;
mod server;

use std::io;
use std::marker::PhantomData;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use self::client::{Response, call, elements};
use self::server::Server;
use super::clock::Clock;
use super::random::Random;
use super::scenario::{Plan, Scenario};
use super::served::Served;
use super::store::{Client, Replies, Store};
use crate::stores::objects::{Ask, Bucket, Condition, ETag, Reply};
use crate::stores::server::Store as Model;

pub(super) static SCENARIOS: &[&dyn Scenario] =
    &[&Plan::<Objects<Bucket<String>>> { name: "restart", setup: (), events: |_| vec![Event::Restart] }];

const BUCKET: &str = "/conform";

#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Event {
    /// All processes of the server are killed, and start again.
    Restart,
}

/// A key, or the prefix of a list.
#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Key {
    A,
    Ab,
    B,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Text {
    Empty,
    One,
    Three,
}

impl Text {
    const ALL: [Self; 3] = [Self::Empty, Self::One, Self::Three];

    fn content(self) -> String {
        ["", "one", "three"][self as usize].to_owned()
    }
}

/// A condition names the text whose tag it has.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Command {
    Get(Key),
    Head(Key),
    List(Option<Key>),
    Put(Key, Text),
    PutIfNoneMatch(Key, Text),
    PutIfMatch(Key, Text, Text),
    Delete(Key),
    DeleteIfMatch(Key, Text),
}

impl Command {
    fn ask(&self, prefix: &str) -> Ask<String> {
        let name = |key: Key| format!("{prefix}{}", ["a", "ab", "b"][key as usize]);
        let tag = |text: Text| ETag::Digest(text.content());
        match *self {
            Self::Get(key) => Ask::Get(name(key)),
            Self::Head(key) => Ask::Head(name(key)),
            Self::List(key) => Ask::List(key.map_or(prefix.to_owned(), name)),
            Self::Put(key, text) => Ask::put(name(key), text.content(), Condition::Always),
            Self::PutIfNoneMatch(key, text) => Ask::put(name(key), text.content(), Condition::IfNoneMatch),
            Self::PutIfMatch(key, text, old) => Ask::put(name(key), text.content(), Condition::IfMatch(tag(old))),
            Self::Delete(key) => Ask::delete(name(key)),
            Self::DeleteIfMatch(key, old) => Ask::Delete { key: name(key), if_match: Some(tag(old)) },
        }
    }
}

/// `M` is the model, which tests replace.
struct Objects<M> {
    server: Server,
    /// The tag that the server gave each text under another key, without quotes. In the model it never changes.
    tags: Vec<(ETag<String>, String)>,
    model: PhantomData<fn() -> M>,
}

impl<M> Objects<M> {
    /// Stores each text, and returns the tags. A master that has just started delays this by about 15 seconds.
    fn store_texts(server: &Server) -> io::Result<Vec<(ETag<String>, String)>> {
        let store = |text: &Text| match call(server.gateway(), "PUT", &format!("{BUCKET}/text"), None, &text.content())?
        {
            it if it.status == 200 => Ok((ETag::Digest(text.content()), it.header("ETag").replace('"', ""))),
            it => Err(io::Error::other(format!("SeaweedFS rejected the first write: {} {}", it.status, it.body))),
        };
        Text::ALL.iter().map(store).collect()
    }

    fn header(&self, tag: &ETag<String>) -> String {
        format!("\"{}\"", self.tags.iter().find(|(known, _)| known == tag).map_or("", |(_, header)| header))
    }

    fn send(&self, ask: &Ask<String>) -> io::Result<Response> {
        let send = |method: &str, key: &str, header: Option<(&str, &str)>, body: &str| {
            call(self.server.gateway(), method, &format!("{BUCKET}/{key}"), header, body)
        };
        match ask {
            Ask::Get(key) => send("GET", key, None, ""),
            Ask::Head(key) => send("HEAD", key, None, ""),
            Ask::List(prefix) => send("GET", &format!("?list-type=2&prefix={prefix}"), None, ""),
            Ask::Put { key, content, condition: Condition::Always } => send("PUT", key, None, content),
            Ask::Put { key, content, condition: Condition::IfNoneMatch } => {
                send("PUT", key, Some(("If-None-Match", "*")), content)
            }
            Ask::Put { key, content, condition: Condition::IfMatch(tag) } => {
                send("PUT", key, Some(("If-Match", &self.header(tag))), content)
            }
            Ask::Delete { key, if_match: None } => send("DELETE", key, None, ""),
            Ask::Delete { key, if_match: Some(tag) } => send("DELETE", key, Some(("If-Match", &self.header(tag))), ""),
            _ => Err(io::Error::other(format!("no request of S3 is known for `{ask}`"))),
        }
    }

    fn decode(&self, ask: &Ask<String>, response: &Response) -> Option<Seen> {
        let tag = |header: &str| {
            let digest = header.replace("&#34;", "").replace('"', "");
            self.tags.iter().find(|(_, known)| *known == digest).map(|(tag, _)| tag.clone())
        };
        let listed = |xml| {
            let part = |name| elements(xml, name).pop();
            Some((part("Key")?.to_owned(), tag(part("ETag")?)?, part("Size")?.parse().ok()?))
        };
        let own_tag = || tag(response.header("ETag"));
        Some(match (ask, response.status) {
            (Ask::Get(_), 200) => Seen::Reply(Reply::Object { content: response.body.clone(), tag: own_tag()? }),
            (Ask::Head(_), 200) => Seen::Head(own_tag()?, response.header("Content-Length").parse().ok()?),
            (Ask::List(_), 200) => {
                Seen::Listed(elements(&response.body, "Contents").into_iter().map(listed).collect::<Option<_>>()?)
            }
            (Ask::Put { .. }, 200) => Seen::Reply(Reply::Stored(own_tag()?)),
            (_, 204) => Seen::Reply(Reply::Deleted),
            (_, 404) => Seen::of(ask, Reply::NotFound),
            (_, 412) => Seen::Reply(Reply::PreconditionFailed),
            _ => return None,
        })
    }
}

/// A reply as it is compared. Only the crate of the model can build its own form of a head or a list.
#[derive(Debug)]
#[expect(dead_code, reason = "replies are compared by their `Debug` text")]
enum Seen {
    Reply(Reply<String>),
    /// The tag and the size.
    Head(ETag<String>, u64),
    Listed(Vec<(String, ETag<String>, u64)>),
}

impl Seen {
    fn of(ask: &Ask<String>, reply: Reply<String>) -> Self {
        match reply {
            Reply::Head(meta) => Self::Head(meta.tag, meta.size),
            Reply::Listed(all) => Self::Listed(all.into_iter().map(|(key, meta)| (key, meta.tag, meta.size)).collect()),
            // To `If-Match` on a missing key, Amazon S3 and the model answer 404, and SeaweedFS 412.
            Reply::NotFound if ask.is_conditional() => Self::Reply(Reply::PreconditionFailed),
            other => Self::Reply(other),
        }
    }
}

impl<M: Model<Request = Ask<String>, Reply = Reply<String>> + Default + Send> Store for Objects<M> {
    type Setup = ();
    type Event = Event;
    type Command = Command;
    /// The prefix of its keys, and its model.
    type Run = (String, Served<M>);

    const THREADS: usize = 8;

    fn commands((): (), random: &mut Random) -> Vec<Command> {
        let command = |random: &mut Random| {
            let key = random.pick(&[Key::A, Key::A, Key::Ab, Key::B]);
            let text = random.pick(&Text::ALL);
            let old = random.pick(&Text::ALL);
            match random.below(12) {
                0 | 1 => Command::Get(key),
                2 => Command::Head(key),
                3 => Command::List(random.pick(&[None, Some(key)])),
                4 => Command::Put(key, text),
                5 | 6 => Command::PutIfNoneMatch(key, text),
                7..=9 => Command::PutIfMatch(key, text, old),
                10 => Command::Delete(key),
                _ => Command::DeleteIfMatch(key, old),
            }
        };
        (0..6 + random.below(10)).map(|_| command(random)).collect()
    }

    /// Nothing expires, so this only limits a round.
    fn ttl(_: u32) -> Duration {
        Duration::from_secs(120)
    }

    fn start((): (), clock: &Clock<'_>) -> io::Result<Self> {
        let server = Server::start(clock)?;
        call(server.gateway(), "PUT", BUCKET, None, "")?;
        Ok(Self { tags: Self::store_texts(&server)?, server, model: PhantomData })
    }

    fn version(&mut self) -> io::Result<String> {
        let response = call(self.server.gateway(), "GET", "/", None, "")?;
        Ok(format!("(SeaweedFS {})", response.header("Server").rsplit(' ').next().unwrap_or_default()))
    }

    fn open(&mut self, prefix: String) -> io::Result<Self::Run> {
        Ok((format!("{}/", prefix.trim_start_matches('/')), Served::default()))
    }

    fn apply(&mut self, Event::Restart: Event, runs: &mut [Self::Run], clock: &mut Clock<'_>) -> io::Result<()> {
        self.server.restart(clock)?;
        Self::store_texts(&self.server)?;
        runs.iter_mut().for_each(|(_, model)| model.restart());
        clock.reset();
        Ok(())
    }

    fn execute(&self, (prefix, model): &mut Self::Run, command: &Command) -> io::Result<Option<Replies>> {
        let ask = command.ask(prefix);
        let modelled = model.ask(Client::A.id().into(), &ask).map(|reply| Seen::of(&ask, reply));
        let response = self.send(&ask)?;
        let raw = || format!("{} {} {}", response.status, response.header("ETag"), response.body);
        Ok(Some(Replies::new(&modelled, self.decode(&ask, &response).map(Some).ok_or_else(raw))))
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::AtomicBool;

    use super::*;
    use crate::stores::server::{Effects, Session};

    /// A bucket that ignores `If-Match` on a put.
    #[derive(Clone, Default)]
    struct Wrong(Bucket<String>);

    impl Model for Wrong {
        type Request = Ask<String>;
        type Reply = Reply<String>;

        fn serve(&mut self, session: Session, ask: &Ask<String>) -> Effects<Reply<String>> {
            match ask {
                Ask::Put { key, content, condition: Condition::IfMatch(_) } => {
                    self.0.serve(session, &Ask::put(key, content.clone(), Condition::Always))
                }
                _ => self.0.serve(session, ask),
            }
        }

        fn changes_since(&self, _: &Self) -> String {
            String::new()
        }
    }

    mod needs_server {
        use super::*;

        #[test]
        #[ignore = "needs SeaweedFS"]
        fn bucket_that_ignores_if_match_differs() {
            let plan = Plan::<Objects<Wrong>> { name: "wrong", setup: (), events: |_| Vec::new() };
            let difference = plan.sample(5, Random::new(0, 0), &AtomicBool::new(false)).unwrap().difference.unwrap();
            assert!(difference.steps.last().unwrap().contains("put-if-match"), "{:?}", difference.steps);
            assert!(difference.replies.server.contains("PreconditionFailed"), "{:?}", difference.replies);
        }
    }
}
