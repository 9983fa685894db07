//! The former names of options, in the two kinds of file that store options.
//!
//! A share has the arguments of its command, so that `report merge` can print the command for a share that is missing. If
//! it was started with `--time 5m`, that command must say `--max-time 5m`.

use serde_json::Value as Json;

/// Each former flag that a share can have, with today's. `--partition` is not among its stored arguments.
const FLAGS: [(&str, &str); 5] = [
    ("--time", "--max-time"),
    ("--time-in-all", "--total-time"),
    ("--timings", "--balance-by"),
    ("--audit", "--rerun-handlers"),
    ("--as-met", "--no-minimise"),
];

/// Each former key of a profile, with today's.
const PROFILE_KEYS: [(&str, &str); 2] = [("time", "max_time"), ("time_in_all", "total_time")];

/// Today's name of a key of a profile in `quorate.toml`. `None` if the key is no former name.
pub(crate) fn current_profile_key(key: &str) -> Option<&'static str> {
    PROFILE_KEYS.iter().find(|(former, _)| *former == key).map(|(_, current)| *current)
}

/// Renames the former flags among the arguments of a share. The words after `--` are no flags.
pub(super) fn upgrade_arguments(arguments: &mut [Json]) {
    for argument in arguments.iter_mut().take_while(|argument| *argument != "--") {
        if let Some(upgraded) = argument.as_str().and_then(upgraded_flag) {
            *argument = upgraded.into();
        }
    }
}

/// Today's spelling of `--time` or of `--time=5m`. `None` for a word that is no former flag.
fn upgraded_flag(word: &str) -> Option<String> {
    let (flag, value) = word.split_at(word.find('=').unwrap_or(word.len()));
    let (_, current) = FLAGS.iter().find(|(former, _)| *former == flag)?;
    Some(format!("{current}{value}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_flags_before_the_targets_are_renamed() {
        let mut arguments = ["--time", "5m", "--timings=a=b", "--timing", "timed", "--", "--audit"].map(Json::from);
        upgrade_arguments(&mut arguments);

        assert_eq!(arguments, ["--max-time", "5m", "--balance-by=a=b", "--timing", "timed", "--", "--audit"]);
    }
}
