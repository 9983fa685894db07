//! The pages of the repository: their tables are whole, and links to them lead somewhere, also from messages and comments.

use std::path::{Path, PathBuf};

use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};
use quorate_test_support::root;

/// The folders with sources or pages.
const FOLDERS: [&str; 13] = [
    ".ci", "benches", "core", "docs", "examples", "macros", "models", "protocol", "python", "specs", "src", "tests",
    "tokio",
];

/// The names of the folders that cargo, npm and pip fill. Their pages are those of other projects.
const INSTALLED: [&str; 3] = ["target", "node_modules", "packages"];

/// The files that name a page of another project, each with that page.
const CITATIONS: [(&str, &str); 2] = [
    ("models/consensus/raft_timers/mod.rs", "check_quorum.md"),
    ("specs/incidents/kamu-1398.toml", "internal/outbox.md"),
];

/// The files of the repository, as seen from its root, without what tools have written.
fn files() -> Vec<PathBuf> {
    let mut files = Vec::new();
    let mut open = vec![PathBuf::new()];
    while let Some(folder) = open.pop() {
        for entry in std::fs::read_dir(root().join(&folder)).unwrap().map(Result::unwrap) {
            let name = entry.file_name().to_string_lossy().into_owned();
            let is_ours = if folder.as_os_str().is_empty() {
                FOLDERS.contains(&&*name)
            } else {
                !name.starts_with('.') && !INSTALLED.contains(&&*name)
            };
            let kind = entry.file_type().unwrap();
            if kind.is_file() {
                files.push(folder.join(name));
            } else if kind.is_dir() && is_ours {
                open.push(folder.join(name));
            }
        }
    }
    files.sort();
    files
}

fn is_page(file: &Path) -> bool {
    file.extension().is_some_and(|extension| extension == "md")
}

/// The manual, and every other file in Markdown.
pub fn pages() -> Vec<PathBuf> {
    files().into_iter().filter(|file| is_page(file)).collect()
}

pub fn read(file: &Path) -> String {
    std::fs::read_to_string(root().join(file)).unwrap_or_else(|error| panic!("{}: {error}", file.display()))
}

/// The anchors of a page: its headings in lower case, without punctuation, with `-` for spaces.
fn anchors(text: &str) -> Vec<String> {
    let mut anchors = Vec::new();
    let mut heading = String::new();
    for event in Parser::new(text) {
        match event {
            Event::Start(Tag::Heading { .. }) => heading.clear(),
            Event::Text(words) | Event::Code(words) => heading += &words,
            Event::End(TagEnd::Heading(_)) => {
                heading.retain(|letter| letter.is_alphanumeric() || " -_".contains(letter));
                anchors.push(heading.to_lowercase().replace(' ', "-"));
            }
            _ => {}
        }
    }
    anchors
}

/// The links and images of a page that stay in the repository.
fn links(text: &str) -> impl Iterator<Item = String> {
    let targets = Parser::new_ext(text, Options::ENABLE_TABLES).filter_map(|event| match event {
        Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => Some(dest_url.into_string()),
        _ => None,
    });
    targets.filter(|target| !target.contains("://"))
}

/// The pages that a text names by their path from the root, each with its anchor if it has one.
fn mentions(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|letter: char| !letter.is_ascii_alphanumeric() && !"/._-#".contains(letter));
    words.map(|word| word.trim_start_matches("../").trim_end_matches('.')).filter(|word| {
        (word.ends_with(".md") || word.contains(".md#"))
            && word.split_once('/').is_some_and(|(folder, _)| FOLDERS.contains(&folder))
    })
}

fn leads_somewhere(page: &Path, link: &str) -> bool {
    let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
    let file = if file.is_empty() { page.to_owned() } else { page.with_file_name(file) };
    root().join(&file).exists() && (anchor.is_empty() || anchors(&read(&file)).iter().any(|there| there == anchor))
}

#[test]
fn links_in_pages_lead_somewhere() {
    let mut broken = Vec::new();
    for page in pages() {
        for link in links(&read(&page)).filter(|link| !leads_somewhere(&page, link)) {
            broken.push(format!("{}: {link}", page.display()));
        }
    }
    assert!(broken.is_empty(), "no such file or heading: {broken:#?}");
}

#[test]
fn links_in_messages_and_comments_lead_somewhere() {
    let mut broken = Vec::new();
    for file in files().into_iter().filter(|file| !is_page(file)) {
        // Pictures and checkpoints are not text.
        let Ok(text) = std::fs::read_to_string(root().join(&file)) else { continue };
        for link in text.lines().filter(|line| line.contains(".md")).flat_map(mentions) {
            let is_citation = CITATIONS.iter().any(|(source, page)| file == Path::new(source) && link.ends_with(page));
            if !is_citation && !leads_somewhere("README.md".as_ref(), link) {
                broken.push(format!("{}: {link}", file.display()));
            }
        }
    }
    assert!(broken.is_empty(), "no such file or heading: {broken:#?}");
}

#[test]
fn a_message_with_a_missing_page_or_heading_is_found() {
    let message =
        "see @/ci.md#sweeps, `@/cd.md` or @/ci.md#swoops. Not https://example.org/@/a.md".replace('@', "docs");
    let results: Vec<bool> = mentions(&message).map(|link| leads_somewhere("README.md".as_ref(), link)).collect();
    assert_eq!(results, [true, false, false]);
}

#[test]
fn the_readme_links_to_every_page_of_the_manual() {
    let linked: Vec<PathBuf> = links(&read("README.md".as_ref())).map(PathBuf::from).collect();
    for page in pages().iter().filter(|page| page.starts_with("docs")) {
        assert!(linked.contains(page), "README.md lacks {}", page.display());
    }
}

/// Markdown has no way to continue a row, so a wrapped one is shown as two.
#[test]
fn each_row_of_a_table_is_one_line() {
    let mut wrapped = Vec::new();
    for page in pages() {
        let text = read(&page);
        for (event, place) in Parser::new_ext(&text, Options::ENABLE_TABLES).into_offset_iter() {
            let row = text[place].trim();
            if event == Event::Start(Tag::TableRow) && !row.ends_with('|') {
                wrapped.push(format!("{}: {row}", page.display()));
            }
        }
    }
    assert!(wrapped.is_empty(), "these rows do not end on their line: {wrapped:#?}");
}
