//! An object store as its clients see it: one bucket of whole objects, with conditional writes, as Amazon S3 has them.
//!
//! [`Bucket`] is the state and executes requests. It sends nothing and has no timers, so any actor can embed it.
//!
//! ```
//! use quorate_stores::objects::{Ask, Bucket, Condition, Reply};
//!
//! let mut bucket = Bucket::default();
//! let Reply::Stored(tag) = bucket.apply(&Ask::put("head", 1_u8, Condition::IfNoneMatch)) else { panic!() };
//! // Two writers have read the same tag. The first one wins.
//! assert!(matches!(bucket.apply(&Ask::put("head", 2, Condition::IfMatch(tag.clone()))), Reply::Stored(_)));
//! assert_eq!(bucket.apply(&Ask::put("head", 3, Condition::IfMatch(tag))), Reply::PreconditionFailed);
//! ```
//!
//! | rule | source |
//! |---|---|
//! | A request takes effect in one step. Reads and lists see every write that has finished. | [consistency] |
//! | A write with `If-None-Match: *` fails with 412 if the key exists. | [writes] |
//! | A write with `If-Match` fails with 412 if the tag differs, and with 404 if the key is missing. | [writes] |
//! | A conditional write that overlaps another request can fail with 409. It has no effect, and may be repeated. | [writes] |
//! | A delete with `If-Match` has the same condition. A plain delete of a missing key succeeds. | [deletes] |
//! | The tag of a plain upload is the MD5 digest of its content, so an old tag matches again when its content returns. | [tags] |
//! | A list is in the order of the keys. | [lists] |
//!
//! [consistency]: https://docs.aws.amazon.com/AmazonS3/latest/userguide/Welcome.html#ConsistencyModel
//! [writes]: https://docs.aws.amazon.com/AmazonS3/latest/userguide/conditional-writes.html
//! [deletes]: https://docs.aws.amazon.com/AmazonS3/latest/userguide/conditional-deletes.html
//! [tags]: https://docs.aws.amazon.com/AmazonS3/latest/API/API_Object.html
//! [lists]: https://docs.aws.amazon.com/AmazonS3/latest/API/API_ListObjectsV2.html
//!
//! # Writes with an unknown outcome
//!
//! A client that gets no reply, or the status 500, cannot know whether its write took effect. If it sends a conditional
//! write again, the first copy can make the second fail with 412. The network of a check loses and delays requests and
//! replies. For an error from the store itself, choose one of [`Bucket::faults`] and pass it to [`Bucket::fail`].
//!
//! The model allows a 409 on any conditional write, because a request is one step and overlaps nothing.
//!
//! Not modelled: versioned buckets, multipart uploads, copies, ranges, conditional reads, times of modification, and
//! lists of several pages. `quorate conform bucket` compares the model with the S3 gateway of `SeaweedFS`.

mod content;
mod labels;
pub(crate) mod overlaps;
mod request;

use std::collections::BTreeMap;

use serde::Serialize;

pub use content::{Bytes, Content, ETag};
#[doc(hidden)]
pub use overlaps::{End, Overlaps};
pub use request::{Answer, Ask, Condition, Meta, Reply, Request};

/// An error that the store can return although the request is valid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
#[non_exhaustive]
pub enum Fault {
    /// The status 409. The write has no effect.
    Conflict,
    /// The status 500. The request has no effect.
    ErrorBefore,
    /// The status 500. The write has taken effect.
    ErrorAfter,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
struct Object<C> {
    content: C,
    /// The number of the write that stored it, if tags are unique.
    #[serde(skip_serializing_if = "Option::is_none")]
    write: Option<u32>,
}

impl<C: Content> Object<C> {
    fn tag(&self) -> ETag<C> {
        self.write.map_or_else(|| ETag::Digest(self.content.clone()), ETag::Write)
    }

    fn meta(&self) -> Meta<C> {
        Meta { tag: self.tag(), size: self.content.size() }
    }
}

/// The objects of a bucket, by key. In the default bucket, equal contents have equal tags.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
#[serde(remote = "Self")]
pub struct Bucket<C> {
    objects: BTreeMap<String, Object<C>>,
    /// The number of puts so far, if tags are unique.
    #[serde(skip_serializing_if = "Option::is_none")]
    writes: Option<u32>,
}

impl<C> Default for Bucket<C> {
    fn default() -> Self {
        Self { objects: BTreeMap::new(), writes: None }
    }
}

impl<C> Bucket<C> {
    pub(crate) fn contents(&self) -> impl Iterator<Item = (&str, &C)> {
        self.objects.iter().map(|(key, object)| (key.as_str(), &object.content))
    }
}

impl<C: Content> Bucket<C> {
    /// An empty bucket in which each write gets a new tag, like a generation number. A protocol that writes forever
    /// then has infinitely many states.
    pub fn with_unique_tags() -> Self {
        Self { objects: BTreeMap::new(), writes: Some(0) }
    }

    /// The same bucket with one more object, for an initial state.
    #[must_use]
    pub fn with(mut self, key: impl Into<String>, content: C) -> Self {
        self.store(key.into(), content);
        self
    }

    /// The content under a key.
    pub fn get(&self, key: &str) -> Option<&C> {
        self.objects.get(key).map(|object| &object.content)
    }

    /// The keys that begin with `prefix`, in order, with their contents.
    pub fn under<'a>(&'a self, prefix: &'a str) -> impl DoubleEndedIterator<Item = (&'a str, &'a C)> {
        self.listed(prefix).map(|(key, object)| (key.as_str(), &object.content))
    }

    /// Executes a request in one step.
    pub fn apply(&mut self, ask: &Ask<C>) -> Reply<C> {
        if let Some(refusal) = self.refusal(ask) {
            return refusal;
        }
        match ask {
            Ask::Get(key) => self
                .objects
                .get(key)
                .map_or(Reply::NotFound, |object| Reply::Object { content: object.content.clone(), tag: object.tag() }),
            Ask::Head(key) => self.objects.get(key).map_or(Reply::NotFound, |object| Reply::Head(object.meta())),
            Ask::List(prefix) => {
                crate::kindness::ONE_PAGE.note();
                Reply::Listed(self.list(prefix))
            }
            Ask::Put { key, content, .. } => Reply::Stored(self.store(key.clone(), content.clone())),
            Ask::Delete { key, .. } => {
                self.objects.remove(key);
                Reply::Deleted
            }
        }
    }

    /// Executes a request, and gives the reply the request's id.
    pub fn answer(&mut self, request: &Request<C>) -> Answer<C> {
        request.answer(self.apply(&request.ask))
    }

    /// The faults that this request can meet now. Each has another effect or another reply.
    pub fn faults(&self, ask: &Ask<C>) -> Vec<Fault> {
        let mut faults = vec![Fault::ErrorBefore];
        let mut after = self.clone();
        after.apply(ask);
        if after != *self {
            faults.push(Fault::ErrorAfter);
        }
        if ask.is_conditional() {
            faults.push(Fault::Conflict);
        }
        faults
    }

    /// Executes a request that meets a fault.
    pub fn fail(&mut self, ask: &Ask<C>, fault: Fault) -> Reply<C> {
        match fault {
            Fault::Conflict => Reply::Conflict,
            Fault::ErrorBefore => Reply::InternalError,
            Fault::ErrorAfter => {
                self.apply(ask);
                Reply::InternalError
            }
        }
    }

    fn list(&self, prefix: &str) -> Vec<(String, Meta<C>)> {
        self.listed(prefix).map(|(key, object)| (key.clone(), object.meta())).collect()
    }

    /// The reply to a write whose condition is false.
    pub(crate) fn refusal(&self, ask: &Ask<C>) -> Option<Reply<C>> {
        match ask {
            Ask::Put { key, condition: Condition::IfNoneMatch, .. } => {
                self.objects.contains_key(key).then_some(Reply::PreconditionFailed)
            }
            Ask::Put { key, condition: Condition::IfMatch(tag), .. } | Ask::Delete { key, if_match: Some(tag) } => {
                match self.objects.get(key) {
                    None => Some(Reply::NotFound),
                    Some(object) => (object.tag() != *tag).then_some(Reply::PreconditionFailed),
                }
            }
            _ => None,
        }
    }

    fn store(&mut self, key: String, content: C) -> ETag<C> {
        self.writes = self.writes.map(|writes| writes + 1);
        let object = Object { content, write: self.writes };
        let tag = object.tag();
        self.objects.insert(key, object);
        tag
    }

    fn listed<'a>(&'a self, prefix: &'a str) -> impl DoubleEndedIterator<Item = (&'a String, &'a Object<C>)> {
        self.objects.iter().filter(move |(key, _)| key.starts_with(prefix))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tag(bucket: &mut Bucket<u8>, key: &str) -> ETag<u8> {
        match bucket.apply(&Ask::Head(key.into())) {
            Reply::Head(meta) => meta.tag,
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn a_create_fails_while_the_key_exists() {
        let mut bucket = Bucket::default();
        let create = Ask::put("a", 1_u8, Condition::IfNoneMatch);
        assert_eq!(bucket.apply(&create), Reply::Stored(ETag::Digest(1)));
        assert_eq!(bucket.apply(&create), Reply::PreconditionFailed, "even against its own first copy");
        assert_eq!(bucket.apply(&Ask::delete("a")), Reply::Deleted);
        assert_eq!(bucket.apply(&create), Reply::Stored(ETag::Digest(1)));
    }

    #[test]
    fn a_stale_tag_is_412_and_a_missing_key_is_404() {
        let mut bucket = Bucket::default().with("a", 1);
        let old = tag(&mut bucket, "a");
        bucket.apply(&Ask::put("a", 2, Condition::Always));
        let update = Ask::put("a", 3, Condition::IfMatch(old.clone()));
        let delete = Ask::Delete { key: "a".into(), if_match: Some(old) };
        assert_eq!([&update, &delete].map(|ask| bucket.apply(ask)), [const { Reply::PreconditionFailed }; 2]);
        assert_eq!(bucket.get("a"), Some(&2));
        bucket.apply(&Ask::delete("a"));
        assert_eq!([&update, &delete].map(|ask| bucket.apply(ask)), [const { Reply::NotFound }; 2]);
        assert_eq!(bucket.apply(&Ask::delete("a")), Reply::Deleted);
        assert_eq!(bucket, Bucket::default());
    }

    #[test]
    fn an_old_tag_matches_again_with_its_content_unless_tags_are_unique() {
        let stored = [Bucket::default(), Bucket::with_unique_tags()].map(|bucket| {
            let mut bucket = bucket.with("a", 1);
            let old = tag(&mut bucket, "a");
            let mut bucket = bucket.with("a", 2).with("a", 1);
            bucket.apply(&Ask::put("a", 3, Condition::IfMatch(old)));
            bucket.get("a").copied()
        });
        assert_eq!(stored, [Some(3), Some(1)]);
    }

    #[test]
    fn a_list_has_the_keys_under_its_prefix_in_order() {
        let bytes = |text: &str| Bytes::from(text.as_bytes());
        let mut bucket = Bucket::default().with("log/2", bytes("bb")).with("m", bytes("")).with("log/10", bytes("a"));
        let Reply::Listed(found) = bucket.apply(&Ask::List("log/".into())) else { panic!("no list") };
        let found: Vec<_> = found.iter().map(|(key, meta)| (key.as_str(), meta.size)).collect();
        assert_eq!(found, [("log/10", 1), ("log/2", 2)]);
    }

    #[test]
    fn the_status_500_does_not_show_whether_the_write_took_effect() {
        let create = Ask::put("a", 1_u8, Condition::IfNoneMatch);
        let outcome = |fault| {
            let mut bucket = Bucket::default();
            (bucket.fail(&create, fault), bucket.get("a").copied())
        };
        let outcomes: Vec<_> = Bucket::default().faults(&create).into_iter().map(outcome).collect();
        assert_eq!(outcomes, [(Reply::InternalError, None), (Reply::InternalError, Some(1)), (Reply::Conflict, None)]);
        let full = Bucket::default().with("a", 2);
        assert_eq!(full.faults(&create), [Fault::ErrorBefore, Fault::Conflict]);
        assert_eq!(full.faults(&Ask::Get("a".into())), [Fault::ErrorBefore]);
    }
}
