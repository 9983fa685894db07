//! Which valid commands are nearest to a wrong one, once its target is known?
//!
//! In `check pbft -p byzantine=2 --crash 1`, both options are wrong. The first command has the best replacement for each.
//! Every further one differs from it in one option. Each is parsed as a real command would be, so it runs as printed.

use clap::{ArgMatches, Command, FromArgMatches};
use quorate_core::cluster::{Entry, HANDLERS_BEHAVE};
use quorate_core::model::{Domain, Parameter};

use super::draft::{Draft, Piece, is_about_model, option};
use super::meanings::{Meanings, Replacement, is_lasting};
use crate::cli::args::InstanceArgs;
use crate::program;
use crate::project::budget_words::{FOREVER, ending_key};
use crate::project::{ModelOptions, Workspace};
use crate::report::find_format;
use crate::spec::{CheckRequest, named};
use crate::text::shell::command_line;

const COMMANDS_MAX: usize = 4;
/// A command with more mistakes is no guess, and each costs some parsing.
const MISTAKES_MAX: usize = 6;

/// A command to try, and what it does.
#[derive(Clone)]
pub(super) struct Suggestion {
    pub(super) command: String,
    pub(super) about: String,
}

/// A command and its target, for which options are tried.
#[derive(Clone, Copy)]
pub(super) struct Repair<'a> {
    pub(super) workspace: Workspace<'a>,
    pub(super) command: &'a Command,
    pub(super) target: Option<&'a str>,
    /// `None` for a spec, and for a model that is not loaded.
    pub(super) entry: Option<&'a dyn Entry>,
}

impl Repair<'_> {
    /// The valid commands that are nearest to the one with these pieces. `checks` give more words to search.
    pub(super) fn suggestions(self, pieces: &[Piece], checks: &[CheckRequest]) -> Vec<Suggestion> {
        let (mut kept, mut wrong): (Vec<_>, Vec<_>) =
            self.with_lasting_faults(pieces).into_iter().partition(|it| self.is_known(it));
        wrong.truncate(MISTAKES_MAX);
        let meanings = Meanings::new(self.command, self.entry, self.roles(), checks);

        // For each wrong piece that has replacements: its place in `kept`, and the replacements.
        let mut choices = Vec::new();
        let mut dropped = Vec::new();
        for piece in &wrong {
            let mut found = meanings.replacements(piece, COMMANDS_MAX, &|new| {
                (new.flag == "property" || !kept.contains(new))
                    && self.is_valid(&[&kept[..], std::slice::from_ref(new)].concat())
            });
            // A wrong value of an option such as `--threads` does not mean another option.
            found.retain(|it| it.piece.flag == piece.flag || is_about_model(self.command, piece));
            found.extend(self.as_unseen_parameter(piece).filter(|_| found.is_empty()));
            match found.first().map(|best| best.piece.clone()) {
                Some(best) => {
                    choices.push((kept.len(), found));
                    kept.push(best);
                }
                None => dropped.push(format!("Nothing here is like `{}`.", piece.words().join(" "))),
            }
        }

        // Without a wrong property, a check still answers the question. Without anything else, it is another question.
        if choices.is_empty() && wrong.iter().any(|piece| piece.flag != "property") {
            return Vec::new();
        }

        let abouts = Vec::from_iter(choices.iter().map(|(_, found)| found[0].about.clone()).chain(dropped));
        let mut all = Vec::from_iter(self.suggestion(&kept, &sentences(&abouts)));
        for rank in 1..COMMANDS_MAX {
            for (place, other) in choices.iter().filter_map(|(place, found)| Some((*place, found.get(rank)?))) {
                let mut pieces = kept.clone();
                pieces[place] = other.piece.clone();
                all.extend(self.suggestion(&pieces, &other.about));
            }
        }
        all.truncate(COMMANDS_MAX);

        all.extend(self.wider(&kept, choices.iter().map(|(place, _)| &kept[*place])));
        all
    }

    /// A command that does not depend on the rest of a guess. A user who has not known the name of a deviation does not
    /// know what reveals it either, and a word such as "safety" means several properties.
    fn wider<'p>(self, kept: &[Piece], mut replaced: impl Iterator<Item = &'p Piece> + Clone) -> Option<Suggestion> {
        if let Some(deviation) = replaced.clone().find(|piece| piece.flag == "deviation" && kept.len() > 1) {
            return self
                .suggestion(std::slice::from_ref(deviation), "In the smallest instance that is known to reveal it");
        }

        replaced.find(|piece| piece.flag == "property")?;
        self.suggestion(
            &Vec::from_iter(kept.iter().filter(|piece| piece.flag != "property").cloned()),
            "All properties",
        )
    }

    /// The pieces, in which an option such as `--no-restart` has become a part of the fault beside it.
    fn with_lasting_faults(self, pieces: &[Piece]) -> Vec<Piece> {
        let mut pieces = pieces.to_vec();
        let fault = pieces.iter().position(|piece| ending_key(&piece.flag).is_some());
        let modifier = pieces.iter().position(|piece| {
            let is_name = ["deviation", "property", "assume"].contains(&piece.flag.as_str());
            !is_name
                && ending_key(&piece.flag).is_none()
                && is_lasting(&piece.words().join(" "))
                && !self.is_known(piece)
        });

        if let Some((fault, modifier)) = fault.zip(modifier) {
            pieces[fault].value = Some(format!("{},{FOREVER}", pieces[fault].value()));
            pieces.remove(modifier);
        }
        pieces
    }

    /// A model in a file is a program, so a wrong command does not load it. An unknown flag may be one of its parameters.
    fn as_unseen_parameter(self, piece: &Piece) -> Option<Replacement> {
        let is_model = self.target.is_some_and(|target| target.ends_with(".py") || target.ends_with(".rs"));
        let is_unknown_flag = !piece.flag.is_empty() && option(self.command, &piece.flag).is_none();

        (self.entry.is_none() && is_model && is_unknown_flag).then(|| Replacement {
            piece: Piece::new("param", format!("{}={}", piece.flag, piece.value.as_deref().unwrap_or("true"))),
            about: "If the model has this parameter".to_owned(),
        })
    }

    fn roles(self) -> Vec<&'static str> {
        let shape = self.entry.and_then(|entry| {
            entry.shape(&ModelOptions::default().check(self.workspace, entry.card().name).ok()?.instance).ok()
        });
        shape.into_iter().flat_map(|(_, roles)| roles).map(|(role, _)| role).collect()
    }

    fn words(self, pieces: &[Piece]) -> Vec<String> {
        let start = [self.command.get_name()].into_iter().chain(self.target).map(str::to_owned);
        start.chain(pieces.iter().flat_map(Piece::words)).collect()
    }

    fn suggestion(self, pieces: &[Piece], about: &str) -> Option<Suggestion> {
        if !self.is_valid(pieces) {
            return None;
        }

        let mut distinct = Vec::new();
        for piece in self.testing_properties(pieces).as_deref().unwrap_or(pieces) {
            if !distinct.contains(piece) {
                distinct.push(piece.clone());
            }
        }

        let line = command_line(self.words(&distinct).iter().map(String::as_str));
        Some(Suggestion {
            command: format!("{} {line}", program::name()),
            about: about.trim_end_matches('.').to_owned(),
        })
    }

    /// The pieces, with the options without which one of their properties would be "not tested". `None` if it needs
    /// none, or if they contradict the pieces.
    fn testing_properties(self, pieces: &[Piece]) -> Option<Vec<Piece>> {
        // A parameter would keep a deviation from getting the instance that reveals it.
        let entry = self.entry.filter(|_| pieces.iter().all(|piece| piece.flag != "deviation"))?;
        let matches = self.command.clone().try_get_matches_from(self.words(pieces)).ok()?;
        let check = self.instance_args(&matches)?.options().check(self.workspace, entry.card().name).ok()?;
        let hints = entry.internals().advice.hints(&check.instance);

        let mut properties = pieces.iter().filter(|piece| piece.flag == "property");
        let options = properties.find_map(|piece| hints.options_for(piece.value()))?;
        let words = Vec::from_iter(options.split(' ').map(str::to_owned));
        let all = [pieces, &Draft::read(self.command, &words, &|_| false).pieces].concat();
        self.is_valid(&all).then_some(all)
    }

    /// `None` for a command without an instance, such as `show`.
    fn instance_args(self, matches: &ArgMatches) -> Option<InstanceArgs> {
        option(self.command, "param")?;
        InstanceArgs::from_arg_matches(matches).ok()
    }

    /// Whether a piece is right by itself. A parameter or a deviation may still need another one.
    pub(super) fn is_known(self, piece: &Piece) -> bool {
        match (piece.flag.as_str(), self.entry) {
            ("param", Some(entry)) => entry.parameters().iter().any(|parameter| assigns(piece.value(), parameter)),
            ("deviation", Some(entry)) => named(piece.value(), entry.deviations().iter().map(|it| it.name)).is_some(),
            _ => self.is_valid(std::slice::from_ref(piece)),
        }
    }

    /// Whether the command with these pieces gets as far as its search.
    pub(super) fn is_valid(self, pieces: &[Piece]) -> bool {
        let Ok(matches) = self.command.clone().try_get_matches_from(self.words(pieces)) else { return false };
        let Some(entry) = self.entry else { return true };

        let options = self.instance_args(&matches);
        pieces.iter().all(|piece| has_known_value(piece, entry))
            && options.is_none_or(|args| args.options().check(self.workspace, entry.card().name).is_ok())
    }
}

/// Tests the values that neither clap nor the reader of instances does.
fn has_known_value(piece: &Piece, entry: &dyn Entry) -> bool {
    match piece.flag.as_str() {
        "" => false,
        "output" => piece.value().split('=').next().is_some_and(|name| name == "text" || find_format(name).is_some()),
        "property" => {
            let cards = entry.properties();
            named(piece.value(), cards.iter().map(|card| card.name.as_str()).chain([HANDLERS_BEHAVE])).is_some()
        }
        _ => true,
    }
}

/// Whether `NAME=VALUE` gives this parameter one of its values.
fn assigns(assignment: &str, parameter: &Parameter) -> bool {
    let Some((name, value)) = assignment.split_once('=') else { return false };
    named(name, [parameter.name]).is_some()
        && match &parameter.domain {
            Domain::Count { bounds, .. } => value.parse().is_ok_and(|count| bounds.contains(&count)),
            Domain::Flag { .. } => value.parse::<bool>().is_ok(),
            Domain::Choice { options, .. } => named(value, options.iter().map(|(option, _)| *option)).is_some(),
        }
}

/// Joins texts that may lack their full stops.
pub(super) fn sentences(texts: &[String]) -> String {
    Vec::from_iter(texts.iter().filter(|text| !text.is_empty()).map(|text| text.trim_end_matches('.'))).join(". ")
}
