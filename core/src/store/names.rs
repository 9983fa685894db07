//! Names that are known only at run time.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

/// Cards and serde need names that live forever. Each distinct name is leaked once.
pub(crate) fn static_name(text: &str) -> &'static str {
    static NAMES: Mutex<BTreeSet<&str>> = Mutex::new(BTreeSet::new());
    let mut names = NAMES.lock().unwrap_or_else(PoisonError::into_inner);
    names.get(text).copied().unwrap_or_else(|| {
        let name = &*text.to_owned().leak();
        names.insert(name);
        name
    })
}
