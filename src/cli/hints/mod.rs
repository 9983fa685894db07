//! What did a wrong command mean? Its error is followed by whole commands that run.
//!
//! ```text
//! $ quorate check raft --deviation vote-twice
//! error: unknown deviation `vote-twice`
//! try:
//!   quorate check raft --deviation vote-many
//!       It votes for several candidates in one term
//! ```
//!
//! Quorate never runs a guess itself: its verdict would answer a question that the user has not asked.
//!
//! | file | the question |
//! |---|---|
//! | `draft` | Which target and options does a wrong command line have? |
//! | `meanings` | What may one wrong option have meant? |
//! | `repair` | Which valid commands are nearest, for one target? |
//! | this one | Which command and protocol were meant, and which known checks have the same words? |

mod draft;
mod meanings;
mod repair;

use clap::Command;
use clap::error::{ContextKind, ErrorKind};
use quorate_core::cluster::Entry;
use quorate_core::sort::Arrange;

use self::draft::{Draft, Piece, is_about_model};
use self::meanings::{topic_of, without_habit};
use self::repair::{Repair, Suggestion, sentences};
use super::{Error, Session, added};
use crate::program;
use crate::project::index::{Index, Item, ItemKind};
use crate::project::{Workspace, find};
use crate::report::Detail;
use crate::report::style::{FAINT, STRONG, paint};
use crate::spec::{CheckRequest, Size, nearest};
use crate::text::ranking::{Hit, words};
use crate::text::shell::command_line;
use crate::text::visible::visible;
use crate::text::wrap::wrapped_within;

/// The commands whose first word is a protocol.
const COMMANDS: [&str; 8] = ["check", "simulate", "explore", "show", "variants", "audit", "init", "fork"];
const PROTOCOLS_MAX: usize = 3;
const RELATED_MAX: usize = 3;
/// How much a check counts if it is of another protocol than the named one.
const RELATIVE_FACTOR: f64 = 0.7;
/// How much a question counts if it is about the user's property. That says more than the name of a parameter.
const ASKED_PROPERTY_FACTOR: f64 = 3.0;

/// The commands to print after an error. `words` follow the name of the program. Empty if they are not its cause.
pub(super) fn after_error(session: &Session<'_>, error: &Error, words: &[String]) -> String {
    match error {
        Error::Mistakes(all) if all.iter().all(|it| it.source.from_options) => text(session, words),
        Error::Usage(_) | Error::NothingSelected(_) => text(session, words),
        _ => String::new(),
    }
}

/// The text of an error of clap. Its own tips compare only letters, so whole commands replace them.
pub(super) fn parser_error(session: &Session<'_>, mut error: clap::Error, words: &[String]) -> String {
    let is_guess = matches!(
        error.kind(),
        ErrorKind::UnknownArgument
            | ErrorKind::InvalidSubcommand
            | ErrorKind::InvalidValue
            | ErrorKind::ValueValidation
    );
    let hints = if is_guess { text(session, words) } else { String::new() };
    if hints.is_empty() {
        return error.render().ansi().to_string();
    }

    for tip in [ContextKind::Suggested, ContextKind::SuggestedArg, ContextKind::SuggestedSubcommand, ContextKind::Usage]
    {
        error.remove(tip);
    }
    let message = error.render().ansi().to_string();
    format!("{}\n{hints}", message.split("\n\n").next().unwrap_or_default())
}

fn text(session: &Session<'_>, words: &[String]) -> String {
    let width = session.layout(Detail::Brief).width();
    let (mut repaired, related) = suggestions(session.workspace(), words).unwrap_or_default();
    let typed = format!("{} {}", program::name(), command_line(words.iter().map(String::as_str)));
    repaired.retain(|suggestion| suggestion.command != typed);

    let mut text = String::new();
    for (heading, suggestions) in [("try:", repaired), ("related checks:", related)] {
        text.extend(suggestions.first().map(|_| paint(STRONG, heading) + "\n"));
        for Suggestion { command, about } in suggestions {
            text += &format!("  {command}\n");
            let about = wrapped_within(width, "", 6, &visible(&about));
            text.extend(about.lines().filter(|line| !line.is_empty()).map(|line| paint(FAINT, line) + "\n"));
        }
    }
    text
}

/// Whether a word names a protocol, or is meant as a path.
fn is_target(workspace: Workspace<'_>, word: &str) -> bool {
    workspace.entry(word).is_some()
        || word.contains(['/', '.', ':'])
        || word == "incidents"
        || workspace.path(word).exists()
}

/// The repaired commands, and the related checks.
fn suggestions(workspace: Workspace<'_>, words: &[String]) -> Option<(Vec<Suggestion>, Vec<Suggestion>)> {
    let mut root = added::command_line();
    root.build();
    let (command, rest) = subcommand(workspace, &root, words)?;
    let draft = Draft::read(command, rest, &|word| is_target(workspace, word));
    let pieces = Vec::from_iter(draft.pieces.into_iter().map(|piece| without_habit(command, piece)));

    // `--name` selects among checks, so the related checks are its repair.
    let topic = Vec::from_iter(pieces.iter().filter(|it| is_about_model(command, it)).map(topic_of)).join(" ");
    let is_selection = pieces.iter().any(|piece| ["name", "tag", "skip-tag", "size"].contains(&piece.flag.as_str()));

    let target = draft.target.as_deref();
    let repair = Repair { workspace, command, target, entry: target.and_then(|name| workspace.entry(name)) };
    let is_parsed = root.clone().try_get_matches_from([String::new()].iter().chain(words)).is_ok();
    let has_other_cause = is_parsed && !draft.is_mended && repair.is_valid(&pieces);
    match (target, repair.entry) {
        (Some(name), None) if !is_target(workspace, name) => Some(of_unknown_protocol(repair, name, &pieces, &topic)),
        (_, entry) if has_other_cause && (entry.is_none() || !is_selection) => None,
        (_, None) => Some((repair.suggestions(&pieces, &[]), Vec::new())),
        _ if !is_selection && repair.is_valid(&pieces) => Some((repair.suggestions(&pieces, &[]), Vec::new())),
        (_, Some(entry)) => {
            let family = relatives(workspace, entry, target?);
            let checks = find::searchable_checks(workspace.around_model(entry), &family);
            let mut repaired = if is_selection && repair.is_valid(&pieces) {
                Vec::new()
            } else {
                repair.suggestions(&pieces, &checks)
            };
            repaired.splice(..0, of_protocol_in_value(repair, &pieces));

            let index = Index::new(&family, &checks);
            let mut found = index.related(&topic);
            found
                .iter_mut()
                .filter(|(item, _)| item.protocol != entry.card().name)
                .for_each(|(_, hit)| hit.score *= RELATIVE_FACTOR);
            for (_, hit) in found.iter_mut().filter(|(item, _)| is_about_asked_property(item, &pieces)) {
                hit.score *= ASKED_PROPERTY_FACTOR;
            }
            found.arrange_by(|one, other| other.1.score.total_cmp(&one.1.score));
            let related = related_checks(&found, &checks);

            let is_of_library = entry.file().is_none() && program::topic(entry.card().name).is_some();
            if repaired.is_empty() && related.is_empty() && !is_selection && is_of_library {
                // The words may belong to another protocol, as in `gossip -p mode=rumour`. A user who has given the exact
                // name means this one, and gets its questions.
                return Some(if target? == entry.card().name {
                    (Vec::new(), related_checks(&index.related(target?), &checks))
                } else {
                    of_unknown_protocol(repair, &topic, &[], target?)
                });
            }
            Some((repaired, related))
        }
    }
}

/// A command for the protocol that the value of a wrong parameter names, as in `crdt -p type=lww-register`.
fn of_protocol_in_value(repair: Repair<'_>, pieces: &[Piece]) -> Option<Suggestion> {
    let mut wrong = pieces.iter().filter(|piece| piece.flag == "param" && !repair.is_known(piece));
    let entry = wrong.find_map(|piece| repair.workspace.entry(piece.value().split_once('=')?.1))?;
    if entry.card().name == repair.entry?.card().name {
        return None;
    }

    let other = Repair { target: Some(program::target(entry)), entry: Some(entry), ..repair };
    Some(Suggestion { about: entry.card().title.to_owned(), ..other.suggestions(&[], &[]).pop()? })
}

/// Whether `--property` names the property of an item, perhaps in another spelling.
fn is_about_asked_property(item: &Item, pieces: &[Piece]) -> bool {
    pieces.iter().any(|piece| piece.flag == "property" && nearest(piece.value(), item.property.as_deref()).is_some())
}

/// The command that was meant, and its words. Without a command, or after a verb such as `verify`, that is `check`.
fn subcommand<'a>(
    workspace: Workspace<'_>,
    root: &'a Command,
    words: &'a [String],
) -> Option<(&'a Command, &'a [String])> {
    let (first, rest) = words.split_first().filter(|(first, _)| !first.starts_with('-'))?;
    let (name, rest) = match nearest(first, root.get_subcommands().map(Command::get_name)) {
        Some(name) if name == first => (name, rest),
        _ if is_target(workspace, first) => ("check", words),
        Some(name) => (name, rest),
        None if rest.first().is_some_and(|word| is_target(workspace, word)) => ("check", rest),
        None => ("check", words),
    };
    Some((root.find_subcommand(name).filter(|_| COMMANDS.contains(&name))?, rest))
}

/// A protocol, and the others that the `typed` name may mean: `paxos` has its livelock in `paxos-duel`.
fn relatives<'a>(workspace: Workspace<'a>, entry: &'a dyn Entry, typed: &str) -> Vec<&'a dyn Entry> {
    let name = entry.card().name;
    let see_also = program::topic(name).map_or(&[][..], |topic| topic.see_also);
    let subject = words(typed).next().unwrap_or_default();

    let others = workspace.catalogue.iter().copied().filter(|other| {
        let card = other.card();
        let has_subject = words(card.name).chain(words(card.title)).any(|word| word.eq_ignore_ascii_case(subject));
        let is_near = see_also.contains(&card.name) || has_subject && program::topic(card.name).is_some();
        is_near && card.name != name && entry.file().is_none()
    });
    [entry].into_iter().chain(others).collect()
}

/// The command for each of the protocols that best fit an unknown `name`, and the checks that fit all words.
fn of_unknown_protocol(
    repair: Repair<'_>,
    name: &str,
    pieces: &[Piece],
    topic: &str,
) -> (Vec<Suggestion>, Vec<Suggestion>) {
    let catalogue = repair.workspace.catalogue;
    let checks = find::searchable_checks(repair.workspace, catalogue);
    let index = Index::new(catalogue, &checks);

    // A protocol is about the name if its description or a question has it. A word in one check says little.
    let mut by_name = index.related(name);
    by_name.iter_mut().filter(|(item, _)| item.kind == ItemKind::Protocol).for_each(|(_, hit)| hit.score *= 2.0);
    let mut found = index.related(&format!("{name} {topic}"));
    found.retain(|(item, _)| by_name.iter().any(|(other, _)| other.protocol == item.protocol));

    let mut entries =
        Vec::from_iter(catalogue.iter().map(|it| (*it, share(&by_name, *it) * (1.0 + share(&found, *it)))));
    entries.arrange_by(|one, other| other.1.total_cmp(&one.1));
    let best = entries.first().map_or(0.0, |(_, score)| *score);
    entries.retain(|(_, score)| *score > best / 2.0);

    let mut repaired = Vec::new();
    for (rank, (entry, _)) in entries.into_iter().take(PROTOCOLS_MAX).enumerate() {
        let repair = Repair { target: Some(program::target(entry)), entry: Some(entry), ..repair };
        let mut suggestions = repair.suggestions(pieces, &checks);
        if suggestions.is_empty() {
            suggestions = repair.suggestions(&[], &checks);
        }
        for Suggestion { command, about } in suggestions.into_iter().take(if rank == 0 { 2 } else { 1 }) {
            repaired.push(Suggestion { command, about: sentences(&[entry.card().title.to_owned(), about]) });
        }
    }
    (repaired, if repair.command.get_name() == "check" { related_checks(&found, &checks) } else { Vec::new() })
}

/// The best score of a protocol's items, as a share of the best of all.
fn share(found: &[(&Item, Hit)], entry: &dyn Entry) -> f64 {
    let name = entry.card().name;
    let own = found.iter().filter(|(item, _)| item.protocol == name).map(|(_, hit)| hit.score).fold(0.0, f64::max);
    own / found.iter().map(|(_, hit)| hit.score).fold(f64::MIN_POSITIVE, f64::max)
}

/// The best questions and quick checks among the `found` items, each check once. A question comes with its answer, so one
/// is always included.
fn related_checks(found: &[(&Item, Hit)], checks: &[CheckRequest]) -> Vec<Suggestion> {
    let mut found = found.to_vec();
    found.retain(|(item, _)| {
        matches!(item.kind, ItemKind::Question | ItemKind::Check)
            && item.check.is_some_and(|ix| checks[ix].size == Size::Small)
    });
    let best = found.first().map_or(0.0, |(_, hit)| hit.score);
    let question = found.iter().find(|(item, hit)| item.kind == ItemKind::Question && hit.score > best / 4.0);

    let mut chosen: Vec<&Item> = Vec::new();
    for (item, _) in question.into_iter().chain(found.iter().filter(|(_, hit)| hit.score > best / 2.0)) {
        if chosen.len() < RELATED_MAX && chosen.iter().all(|earlier| earlier.check != item.check) {
            let mut items = found.iter().map(|(other, _)| *other);
            chosen.push(
                items.find(|other| other.kind == ItemKind::Question && other.check == item.check).unwrap_or(item),
            );
        }
    }

    let suggestions = chosen.into_iter().map(|item| Suggestion {
        command: item.command(),
        about: if item.kind == ItemKind::Question { item.sentence() } else { item.about.clone() },
    });
    suggestions.collect()
}
