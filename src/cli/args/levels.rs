//! `--deny` and `--allow`.

use clap::Args;

use crate::caveats::{Levels, Selector};
use crate::spec::{named, suggestion};
use crate::stored::former_selector;

#[derive(Args, Debug, Default)]
pub(crate) struct LevelArgs {
    /// Fail a check that has this warning, with exit code 3; `warnings` names all [repeatable]
    #[arg(long, value_delimiter = ',', value_name = "NAME", value_parser = selector, help_heading = "Report")]
    deny: Vec<Selector>,
    /// Accept this warning or error; reports have its name in brackets [repeatable]
    #[arg(long, value_delimiter = ',', value_name = "NAME", value_parser = selector, help_heading = "Report")]
    allow: Vec<Selector>,
}

impl LevelArgs {
    pub(crate) fn levels(&self) -> Levels {
        Levels::new(&self.deny, &self.allow)
    }
}

fn selector(word: &str) -> Result<Selector, String> {
    let selectors = Selector::all();
    let known = || selectors.iter().map(|(name, _)| *name);
    let meant = named(word.trim(), known());
    let found = selectors.iter().find(|(name, _)| Some(*name) == meant).map(|(_, selector)| *selector);
    let found = found.or_else(|| former_selector(word.trim()));
    let names = Vec::from_iter(known()).join(", ");
    found.ok_or_else(|| format!("no warning has this name{}\n  names: {names}", suggestion(word, known())))
}
