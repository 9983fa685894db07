//! What does a line of a log have at a place such as `log.last.term`?
//!
//! In the line `{"log": [{"term": 1}, {"term": 4}], "peer.id": 2}`:
//!
//! | place | value | rule |
//! |---|---|---|
//! | `log.0.term` | 1 | a list has positions from 0 |
//! | `log.last.term` | 4 | `last` is the last position |
//! | `log.len` | 2 | `len` is the length, if no key follows it |
//! | `peer.id` | 2 | a *flat* key has dots, and stands for all remaining keys of the place |
//!
//! The line has nothing at `lgo.len`. To suggest a correction, [`FieldPath::variations`] finds `log.len`.

use std::borrow::Cow;
use std::fmt;
use std::sync::Arc;

use crate::logs::text::fields::{DEPTH_MAX, TooDeep};
use crate::logs::text::parsed::Parsed;

/// A place in a value, such as `log.last.term`. Lists have positions from 0, `len` and `last`.
///
/// The default has no key, and is the whole value.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct FieldPath(Arc<[String]>);

impl FieldPath {
    /// The place with these keys, which dots separate.
    pub fn parse(keys: &str) -> Self {
        Self::default().join(keys)
    }

    /// Appends keys, which dots separate.
    pub fn join(&self, keys: &str) -> Self {
        Self(self.0.iter().cloned().chain(keys.split('.').map(str::to_owned)).collect())
    }

    /// Like [`join`](Self::join), for keys from a log or a mapping. Following a path is recursive, so its length has a
    /// limit.
    ///
    /// # Errors
    /// If the path would have more keys than a value of a log may have levels.
    pub fn join_within_limit(&self, keys: &str) -> Result<Self, TooDeep> {
        let depth = self.0.len() + keys.split('.').take(DEPTH_MAX + 1).count();
        if depth > DEPTH_MAX { Err(TooDeep) } else { Ok(self.join(keys)) }
    }

    /// The same place inside the field `key`.
    pub(in crate::logs) fn within(&self, key: &str) -> Self {
        Self(std::iter::once(key.to_owned()).chain(self.0.iter().cloned()).collect())
    }

    /// The keys, outermost first.
    pub(in crate::logs) fn keys(&self) -> &[String] {
        &self.0
    }

    /// The value at this place in a line.
    pub(in crate::logs) fn find<'j, 't>(&self, line: &'j Parsed<'t>) -> Option<Cow<'j, Parsed<'t>>> {
        find(line, &self.0)
    }

    /// The places of a line that differ from this one in one key. `is_similar` gets this path's key and the line's.
    pub(in crate::logs) fn variations(&self, line: &Parsed<'_>, is_similar: &dyn Fn(&str, &str) -> bool) -> Vec<Self> {
        let mut found = Vec::new();
        for depth in 0..self.0.len() {
            let parent = find(line, &self.0[..depth]);
            let Some(Parsed::Object(members)) = parent.as_deref() else { continue };

            for (name, _) in members {
                if let Some(keys) = self.respelled(depth, name, is_similar)
                    && find(line, &keys).is_some()
                {
                    found.push(Self(keys.into()));
                }
            }
        }
        found
    }

    /// These keys, with one spelled as in `name`, which is a key of a line at `depth`. Returns `None` if `name` agrees
    /// with this path, or if the two spellings are not similar.
    ///
    /// A flat name covers several keys, and the first that differs counts: `peer.di` and the name `peer.id` differ in
    /// their second key. If the name only continues beyond this path, no key changes.
    fn respelled(&self, depth: usize, name: &str, is_similar: &dyn Fn(&str, &str) -> bool) -> Option<Vec<String>> {
        debug_assert!(depth < self.0.len(), "the name stands in the place of a key");

        let mut parts = (depth..).zip(name.split('.'));
        let (key_ix, spelling) = parts.find(|(key_ix, part)| self.0.get(*key_ix).is_none_or(|key| key != part))?;
        if !is_similar(self.0.get(key_ix).unwrap_or(&self.0[depth]), spelling) {
            return None;
        }

        let mut keys = self.0.to_vec();
        if let Some(key) = keys.get_mut(key_ix) {
            spelling.clone_into(key);
        }
        Some(keys)
    }
}

impl fmt::Display for FieldPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.join("."))
    }
}

/// The part of `json` at these keys. Only a length is owned, because the line does not contain it.
fn find<'j, 't>(json: &'j Parsed<'t>, keys: &[String]) -> Option<Cow<'j, Parsed<'t>>> {
    let Some((key, rest)) = keys.split_first() else { return Some(Cow::Borrowed(json)) };

    match json {
        // If a key occurs twice, the last one counts. So both searches start at the end.
        Parsed::Object(members) => match members.iter().rfind(|(name, _)| name == key) {
            Some((_, member)) => find(member, rest),
            None => members.iter().rfind(|(name, _)| is_flat_key(name, keys)).map(|(_, member)| Cow::Borrowed(member)),
        },
        Parsed::Array(items) if is_length(keys) => Some(Cow::Owned(Parsed::Number(items.len().into()))),
        Parsed::Array(items) => find(member_at(items, key)?, rest),
        _ => None,
    }
}

/// Whether `name` is several `keys` with dots between them. Some loggers write nested fields so.
fn is_flat_key(name: &str, keys: &[String]) -> bool {
    // One byte rules out most names, without splitting them.
    name.as_bytes().get(keys[0].len()) == Some(&b'.') && name.split('.').eq(keys)
}

/// Whether the remaining keys of a path ask for the length of a collection.
pub(super) fn is_length(keys: &[String]) -> bool {
    matches!(keys, [key] if key == "len")
}

/// The member of a list that `key` names: `last`, or a position from 0.
pub(super) fn member_at<'m, T>(members: &'m [T], key: &str) -> Option<&'m T> {
    if key == "last" { members.last() } else { members.get(key.parse::<usize>().ok()?) }
}
