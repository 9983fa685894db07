//! The commands in `--help`, grouped by task. clap has headings only for options.

use clap::Command;

/// `fork` and `conform` are commands of the protocol library.
const GROUPS: [(&str, &[&str]); 6] = [
    ("Check", &["check", "simulate", "variants", "audit"]),
    ("Write", &["new", "fork", "init"]),
    ("Read a failure", &["explore", "replay", "trace"]),
    ("Check real systems", &["history", "conform"]),
    ("Use several machines", &["worker", "report"]),
    ("Look up", &["list", "show", "incidents", "docs", "schema", "man", "completions"]),
];

const TEMPLATE: &str = "{about-with-newline}\n{usage-heading} {usage}\n\n{before-help}Options:\n{options}{after-help}";

pub(crate) fn with_groups(all: Command) -> Command {
    let shown = || all.get_subcommands().filter(|command| !command.is_hide_set());
    let width = shown().map(|command| command.get_name().len()).max().unwrap_or_default();
    let header = all.get_styles().get_header();
    let literal = all.get_styles().get_literal();
    let section = |title: &str, commands: Vec<&Command>| {
        let line = |command: &&Command| {
            let about = command.get_about().map(ToString::to_string).unwrap_or_default();
            format!("\n  {literal}{:width$}{literal:#}  {about}", command.get_name())
        };
        (!commands.is_empty())
            .then(|| format!("{header}{title}:{header:#}{}", commands.iter().map(line).collect::<String>()))
    };
    let named = |names: &[&str]| names.iter().filter_map(|name| all.find_subcommand(name)).collect();
    let others = shown().filter(|command| GROUPS.iter().all(|(_, names)| !names.contains(&command.get_name())));
    let sections =
        GROUPS.iter().map(|(title, names)| section(title, named(names))).chain([section("Other", others.collect())]);
    let text = sections.flatten().collect::<Vec<_>>().join("\n\n");
    let template = TEMPLATE.replace("Options:", &format!("{header}Options:{header:#}"));
    all.before_help(text).help_template(template)
}
