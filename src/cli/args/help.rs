//! The three sizes of help for `check`: `-h` has the options of a first week on one screen, `--help` has a row for each
//! option, and `help check` has all details. The two longer ones begin with the options that most checks need.

use clap::{Arg, ArgAction, Command};

use crate::program;

/// The options in `-h`, each with a description that fits a line of 80 columns.
const COMMON: [(&str, &str); 11] = [
    ("-p NAME=VALUE", "Set a parameter"),
    ("--deviation NAME", "Enable a deliberate mistake; `show` lists them"),
    ("--crashes N", "Allow faults; also --loss, --duplicates, --partitions"),
    ("--property NAME", "Check only this property"),
    ("--keep-going", "Decide every property, also after a violation"),
    ("--grow", "Find out how far each property holds"),
    ("--max-time DURATION", "Limit each check; also --max-states, --memory"),
    ("--name PATTERN", "Run named checks of a spec or protocol; also --tag"),
    ("--against BASE", "Explain what a change did: a git revision or a model"),
    ("--output FORMAT[=FILE]", "Write a report: json, junit, sarif, markdown, html"),
    ("--verbose", "Show every property, check and change of state"),
];

/// The options with which the longer helps begin, by their long names.
const FIRST: [&str; 10] =
    ["param", "crashes", "loss", "deviation", "property", "name", "max-time", "watch", "grow", "against"];

const EXAMPLES: [(&str, &str); 4] = [
    ("", "all specs of the project"),
    ("model.py --crashes 1", "a model in Python, with one crash"),
    ("paxos -p acceptors=5", "a protocol of the library"),
    ("specs/lock.toml --watch", "one spec, again after each save"),
];

/// Replaces the options in the short help of `check` by a shorter list. One line of it may stand for several options.
pub(crate) fn with_short_help(check: Command) -> Command {
    let header = *check.get_styles().get_header();
    let literal = *check.get_styles().get_literal();
    let options = COMMON.map(|(option, about)| format!("\n  {literal}{option:24}{literal:#}{about}")).concat();
    let name = program::file_name();
    let examples = EXAMPLES.map(|(words, about)| format!("\n  {name} check {words:25}# {about}")).concat();
    let examples = format!("{header}Examples:{header:#}{examples}");
    let short = format!("{header}Options:{header:#}{options}\n\n{examples}\n\n`--help` lists all options.");
    let help = Arg::new("help").short('h').long("help").action(ArgAction::Help).help("Print help; `-h` is shorter");
    let check = check.disable_help_flag(true).arg(help).mut_args(first_if_common);
    check.mut_args(|arg| arg.hide_short_help(true)).after_help(short).after_long_help(examples)
}

/// Moves an option of [`FIRST`] out of its group. clap prints the options without a heading before all groups.
fn first_if_common(arg: Arg) -> Arg {
    match FIRST.iter().position(|long| arg.get_long() == Some(long)) {
        Some(position) => arg.help_heading(None).display_order(position),
        None if arg.get_help_heading().is_none() => arg.display_order(usize::MAX),
        None => arg,
    }
}

/// Makes `--help` of a command from [`with_short_help`] print a row for each option. That is clap's short layout.
pub(crate) fn with_option_table(check: Command) -> Command {
    let examples = check.get_after_long_help().map(|text| text.ansi().to_string()).unwrap_or_default();
    let footer = format!("{examples}\n\n`{} help check` has the details of each option.", program::file_name());

    let check = check.mut_arg("help", |help| help.action(ArgAction::HelpShort));
    check.mut_args(|arg| arg.hide_short_help(false)).after_help(footer)
}
