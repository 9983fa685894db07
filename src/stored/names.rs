//! The former names of caveats, which specs, profiles and scripts of 0.9 and older deny or allow.
//!
//! `not-broken` is now a part of `never-acted`. A spec with `deny = ["not-broken"]` still denies only that part.

use quorate_core::nearest::named;
use quorate_core::system::caveats::Kind;

use crate::caveats::Selector;

/// What a former name selects. `None` for any other word.
pub(crate) fn former_selector(word: &str) -> Option<Selector> {
    let former = Kind::ALL.iter().find(|kind| kind.stored() != kind.name() && named(word, [kind.stored()]).is_some());
    former.copied().map(Selector::One)
}
