//! `quorate list`: the protocols of the catalogue and the files of the project's models, or what some words find among
//! them. It runs none of these.

use quorate_core::cluster::Entry;
use quorate_core::exit::Exit;

use crate::cli::args::{FindArgs, FormatArg};
use crate::cli::models::not_loaded;
use crate::cli::{Error, Session, Streams};
use crate::project::find;
use crate::project::index::{Index, Item, ItemKind};
use crate::report::style::{FAINT, STRONG, paint};
use crate::report::{Detail, protocols, visible};
use crate::text::ranking::{Document, Hit, Ranking};
use crate::text::wrap::hanging;

/// The most questions, deviations, parameters, properties and checks that are listed.
const ITEMS_MAX: usize = 8;

pub(super) fn list(session: &Session<'_>, args: &FindArgs, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let query = args.words.join(" ");
    let is_json = args.list.output == FormatArg::Json;

    // Each command about a user's Rust first asks for this list, so it must not read all specs of the project.
    if is_json && query.is_empty() {
        write!(streams.out, "{}", protocols::list_json(session.catalogue))?;
        return Ok(Exit::Expected);
    }

    let mut entries = session.catalogue.to_vec();
    let mut files = Vec::from_iter(not_loaded(session.workspace()).into_iter().map(|path| path.display().to_string()));
    let mut best = String::new();

    if !query.is_empty() {
        let index = Index::new(session.catalogue, &find::searchable_checks(session.workspace(), session.catalogue));
        let found = index.find(&query);
        entries.retain(|entry| is_listed(*entry, &found, is_json));
        best = best_items(&found, session.layout(Detail::Brief).width());

        let ranking = Ranking::new(files.iter().map(|name| Document { name, about: "", context: "" }));
        files = ranking.find(&query).iter().map(|hit| files[hit.ix].clone()).collect();
    }

    if is_json {
        write!(streams.out, "{}", protocols::list_json(&entries))?;
    } else {
        let gap = if entries.is_empty() || best.is_empty() { "" } else { "\n" };
        write!(streams.out, "{}{gap}{best}", protocols::list(&entries))?;
        if !files.is_empty() {
            writeln!(streams.out, "\nModels in files, which `quorate show FILE` runs and describes:")?;
            files.iter().try_for_each(|file| writeln!(streams.out, "  {}", visible(file)))?;
        }
    }

    if !query.is_empty() && entries.is_empty() && files.is_empty() && best.is_empty() {
        streams.note(&format!("no protocol matches `{}`; try other words", visible(&query)));
        return Ok(Exit::NothingSelected);
    }
    Ok(Exit::Expected)
}

/// Whether a protocol is among the best matches. JSON has only protocols, so there any of its items counts.
fn is_listed(entry: &dyn Entry, found: &[(&Item, Hit)], is_json: bool) -> bool {
    let name = entry.card().name;
    let best = found.first().map_or(0.0, |(_, hit)| hit.score);
    let mut own = found.iter().filter(|(item, _)| item.protocol == name);
    own.any(|(item, hit)| is_json || item.kind == ItemKind::Protocol && hit.coverage >= 1.0 && hit.score > best / 4.0)
}

/// The best items besides protocols, each with its command.
fn best_items(found: &[(&Item, Hit)], width: usize) -> String {
    let mut shown: Vec<&Item> = Vec::new();
    for (item, _) in found.iter().filter(|(item, _)| item.kind != ItemKind::Protocol) {
        let is_repeated = item.kind == ItemKind::Check && shown.iter().any(|earlier| earlier.check == item.check);
        if shown.len() < ITEMS_MAX && !is_repeated {
            shown.push(item);
        }
    }

    let mut text = shown.first().map(|_| paint(STRONG, "best matches") + "\n").unwrap_or_default();
    for item in shown {
        text += &hanging(width, 2, &visible(&item.sentence()));
        text += &format!("    {}\n", paint(FAINT, item.command()));
    }
    text
}
