//! Upgrades the files that earlier releases stored, before they are parsed. So the working types have only today's layout.
//!
//! | file | upgrades |
//! |---|---|
//! | `shares` | the data of a share, with the next three files |
//! | `options` | the former names of options, in the arguments of a share and in the profiles of `quorate.toml` |
//! | `tags` | the checks of 0.2 and older, which kept facts in their tags |
//! | `caveats` | the layouts of caveats of 0.9 and older |
//! | `names` | the former names of caveats, after `deny` and `allow` |
//!
//! The core replays traces itself, so the former names of protocols are in [`quorate_core::renamed`]. `tests/released` has the
//! files of each release.

mod caveats;
mod names;
mod options;
mod shares;
mod tags;

pub(crate) use names::former_selector;
pub(crate) use options::current_profile_key;
pub(crate) use shares::upgrade_share;
