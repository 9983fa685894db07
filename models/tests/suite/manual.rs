//! The manual: its examples print what it shows.
//!
//! A block marked `console` has commands after `$`, each with its output. A line `…` stands for lines that are left
//! out: as many lines as are before it and after it are shown. `quorate` has the protocols of the library, and `cargo
//! run --` is the program of `examples/counter`. In `rust.md`, `quorate check paxos` is in the short fork of Paxos.
//! `QUORATE_BLESS=1 cargo test --release --test suite manual` writes the outputs.

use std::cell::RefCell;
use std::io::Write;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use pulldown_cmark::{CodeBlockKind, Event, Options, Parser, Tag, TagEnd};
use quorate::__private::testing;
use quorate::__private::testing::{Session, Source};
use quorate::cluster::{Entry, entry};
use quorate_models::CATALOGUE;
use quorate_test_support::{blesses, root};

use crate::pages::{pages, read};

#[path = "../../../examples/counter/src/lib.rs"]
mod counter;
#[path = "../../short/paxos.rs"]
mod paxos;

const SHORT_PAXOS: &[&dyn Entry] = &[entry::<paxos::Paxos>()];

const ELISION: &str = "…";

fn python_examples() -> impl Iterator<Item = PathBuf> {
    let files = std::fs::read_dir(root().join("python/examples")).unwrap().map(|file| file.unwrap().path());
    files.filter(|file| file.extension().is_some_and(|extension| extension == "py"))
}

/// The places of the code blocks in a language.
fn blocks(text: &str, language: &str) -> Vec<Range<usize>> {
    let mut blocks = Vec::new();
    let mut block: Option<Range<usize>> = None;
    for (event, place) in Parser::new_ext(text, Options::ENABLE_TABLES).into_offset_iter() {
        match event {
            Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(info))) if *info == *language => {
                // After the fence, and before the one that ends it.
                let start = place.start + text[place.clone()].find('\n').unwrap() + 1;
                let end = place.start + text[place.clone()].rfind("```").unwrap();
                block = Some(start..end);
            }
            Event::End(TagEnd::CodeBlock) => blocks.extend(block.take()),
            _ => {}
        }
    }
    blocks
}

/// A folder for the commands of a page, with the specs and examples of the repository.
struct Place(PathBuf);

impl Place {
    fn of(page: &Path) -> Self {
        let stem = page.file_stem().unwrap().to_string_lossy().into_owned();
        let folder = std::env::temp_dir().join(format!("quorate-manual-{stem}-{}", std::process::id()));
        for part in [
            "specs",
            "specs/gallery",
            "specs/incidents",
            "examples",
            "examples/logs",
            "examples/counter",
            "examples/counter/specs",
        ] {
            std::fs::create_dir_all(folder.join(part)).unwrap();
            for file in std::fs::read_dir(root().join(part)).unwrap().map(|file| file.unwrap().path()) {
                if file
                    .extension()
                    .is_some_and(|extension| ["toml", "ndjson", "edn"].iter().any(|one| extension == *one))
                {
                    std::fs::copy(&file, folder.join(part).join(file.file_name().unwrap())).unwrap();
                }
            }
        }
        if stem == "rust" {
            std::fs::create_dir_all(folder.join("paxos")).unwrap();
        }
        for file in python_examples() {
            std::fs::copy(&file, folder.join(file.file_name().unwrap())).unwrap();
        }
        Self(folder)
    }

    /// What a command prints, without the progress of long runs.
    fn run(&self, command: &str) -> String {
        let words = words(command);
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        let fork = self.0.join("paxos");
        let (catalogue, folder, args): (&[&dyn Entry], _, _) = match &words[..] {
            ["quorate", "check", "paxos", ..] if fork.is_dir() => (SHORT_PAXOS, fork, &words[1..]),
            ["quorate", args @ ..] => (CATALOGUE, self.0.clone(), args),
            ["cargo", "run", "--", args @ ..] => (counter::CATALOGUE, self.0.join("examples/counter"), args),
            _ => panic!("no program for `{command}`"),
        };
        let printed = Shared::default();
        quorate::external::register_stores(quorate_stores::python::answer);
        let session = Session { folder, ..Session::new(catalogue) };
        session.run(args.iter().copied(), &mut printed.clone(), &mut printed.clone());
        let text = String::from_utf8(printed.0.take()).unwrap();
        // The progress of a single check begins with its protocol.
        let single = format!("{}: ", args.get(1).copied().unwrap_or_default());
        let is_progress = |line: &str| line.starts_with('[') || args[0] == "check" && line.starts_with(&single);
        text.lines().filter(|line| !is_progress(line)).map(|line| format!("{line}\n")).collect()
    }
}

impl Drop for Place {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

/// Standard output and standard error in one text, as on a terminal.
#[derive(Clone, Default)]
struct Shared(Rc<RefCell<Vec<u8>>>);

impl Write for Shared {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.borrow_mut().write(bytes)
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

/// The words of a command line, with single quotes as in a shell.
fn words(command: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    let mut is_quoted = false;
    for letter in command.chars() {
        match letter {
            '\'' => is_quoted = !is_quoted,
            ' ' if !is_quoted => words.push(String::new()),
            letter => words.last_mut().unwrap().push(letter),
        }
    }
    words.retain(|word| !word.is_empty());
    words
}

/// As much of an output as is shown now.
fn shown(output: &str, now: &str) -> String {
    // A check announces its violation only if it takes long, which depends on the machine.
    let output: String = output.split_inclusive('\n').filter(|line| !line.ends_with("; examining it\n")).collect();
    let lines: Vec<&str> = output.lines().collect();
    let now: Vec<&str> = now.lines().collect();
    let Some(head) = now.iter().position(|line| *line == ELISION) else { return output.trim_end().to_owned() + "\n" };
    let tail = now.len() - head - 1;
    if head + tail >= lines.len() {
        return output;
    }
    let kept = lines[..head].iter().chain([&ELISION]).chain(&lines[lines.len() - tail..]);
    kept.map(|line| format!("{line}\n")).collect()
}

/// A text without what differs from run to run: durations, sizes and the spaces that align them.
fn stable(text: &str) -> String {
    let is_unit = |word: &str| {
        let word = word.trim_end_matches([',', ';']);
        ["s", "states/s", "B", "KiB", "MiB", "GiB"].contains(&word)
    };
    let line = |line: &str| {
        let mut words: Vec<&str> = line.split_whitespace().collect();
        for ix in 1..words.len() {
            if is_unit(words[ix]) && words[ix - 1].starts_with(|letter: char| letter.is_ascii_digit()) {
                (words[ix - 1], words[ix]) = ("", "");
            }
        }
        words.join(" ")
    };
    text.lines().map(line).collect::<Vec<_>>().join("\n")
}

/// The block with the outputs that its commands have.
fn run_block(place: &Place, block: &str) -> String {
    let mut after = String::new();
    assert!(block.starts_with("$ "), "a block without a command:\n{block}");
    for example in format!("\n{block}").split("\n$ ").skip(1) {
        let (command, now) = example.split_once('\n').unwrap_or((example, ""));
        // Only a process of its own knows the name of the program.
        let program = if command.starts_with("cargo run") { "counter" } else { "quorate" };
        let printed = place.run(command).replace("open:  quorate ", &format!("open:  {program} "));
        after += &format!("$ {command}\n{}", shown(&printed, now));
    }
    after
}

#[test]
fn examples_print_what_the_manual_shows() {
    let mut wrong = Vec::new();
    for page in pages() {
        let text = read(&page);
        let place = Place::of(&page);
        let mut after = text.clone();
        let blocks: Vec<(Range<usize>, String)> = blocks(&text, "console")
            .into_iter()
            .map(|block| (block.clone(), run_block(&place, &text[block])))
            .collect();
        for (block, printed) in blocks.into_iter().rev() {
            if stable(&printed) != stable(&text[block.clone()]) {
                wrong.push(format!("{}:\n{printed}", page.display()));
                after.replace_range(block, &printed);
            }
        }
        if blesses() && after != text {
            std::fs::write(root().join(&page), after).unwrap();
        }
    }
    assert!(blesses() || wrong.is_empty(), "QUORATE_BLESS=1 writes these outputs:\n{}", wrong.join("\n"));
}

#[test]
fn specs_in_the_manual_are_valid() {
    let catalogue: Vec<&dyn Entry> = CATALOGUE.iter().chain(counter::CATALOGUE).copied().collect();
    for page in pages() {
        let text = read(&page);
        for block in blocks(&text, "toml") {
            let source = Source::file(page.display().to_string(), text[block].to_owned());
            // Only a command can read checks of programs. `.ci/programs` runs the examples.
            if source.text.contains("\nstore = ") {
                assert!(read("examples/programs/seats.toml".as_ref()).contains(&source.text), "{}", source.text);
                continue;
            }
            // Only a command can load a model in a file. `.ci/manual` runs the specs of a lesson.
            if text.starts_with("<!-- a lesson -->") {
                continue;
            }
            let mistakes = if source.text.contains("[[check]]") {
                testing::parse(source, &catalogue).err()
            } else if source.text.contains("[[rule]]") {
                testing::read_mapping(source).err()
            } else {
                testing::parse_project(source).err()
            };
            assert!(mistakes.is_none(), "{mistakes:?}");
        }
    }
}

/// So that code in the manual compiles.
#[test]
fn rust_in_the_manual_is_from_the_example() {
    let files = [
        "lib.rs",
        "bin/first.rs",
        "../../recipes/src/actors.rs",
        "../../recipes/src/register.rs",
        "../../recipes/src/retry.rs",
        "../../recipes/src/vote.rs",
        "main.rs",
        "../tests/specs.rs",
        "../../noraft/src/check.rs",
        "../../recipes/examples/chain.rs",
        "../../recipes/examples/election.rs",
        "../../recipes/src/store.rs",
        "../../../tokio/examples/object-store/src/main.rs",
        "../../../tokio/examples/redis/src/main.rs",
        "../../../benches/tlc/in_sync.rs",
        "../../../models/fork/main.rs.in",
        "../../../models/short/paxos.rs",
        "../../../models/short/redis_lock.rs",
        "../../../models/short/two_phase_commit.rs",
        "../../../models/short/zookeeper_lock.rs",
        "../../../models/locks/version_column.rs",
        "../../../tests/protocol_macro/disks.rs",
        "../../../tests/protocol_macro/own_types.rs",
    ];
    let plain = |text: &str| text.lines().map(str::trim).collect::<Vec<_>>().join("\n");
    let sources = files.map(|file| plain(&read(&Path::new("examples/counter/src").join(file))));
    // The test `own_rust` compiles the model of that page itself.
    for page in pages().into_iter().filter(|page| !page.ends_with("start.md")) {
        let text = read(&page);
        for block in blocks(&text, "rust") {
            let code = plain(&text[block]);
            assert!(
                sources.iter().any(|source| source.contains(&code)),
                "{}: not in the example:\n{code}",
                page.display()
            );
        }
    }
}

#[test]
fn python_in_the_manual_is_from_the_examples() {
    let dense = |text: &str| text.lines().filter(|line| !line.is_empty()).collect::<Vec<_>>().join("\n");
    let sources: Vec<String> = python_examples().map(|file| dense(&read(&file))).collect();
    for page in pages() {
        let text = read(&page);
        for code in blocks(&text, "python").into_iter().map(|block| &text[block]) {
            assert!(
                sources.iter().any(|source| source.contains(&dense(code))),
                "{}: in no example:\n{code}",
                page.display()
            );
        }
    }
}
