//! Names that are known only at run time.

use std::collections::BTreeSet;

use parking_lot::Mutex;

/// Cards and serde need names that live forever. Each distinct name is leaked once.
pub fn static_name(text: &str) -> &'static str {
    static NAMES: Mutex<BTreeSet<&str>> = Mutex::new(BTreeSet::new());
    let mut names = NAMES.lock();
    names.get(text).copied().unwrap_or_else(|| {
        let name = &*text.to_owned().leak();
        names.insert(name);
        name
    })
}
