//! Follows a message, a timer or an option from its handler in Rust to the function that the handler's `match` calls.
//!
//! Compiled code is not traced, so this reads the patterns. Where a guard or the state decides between several arms,
//! it marks them all, and follows none.

use std::ops::Range;

use quorate_core::system::{Action, Excerpt, Payload, Value};

use super::crates::SourceFile;
use super::rust::{function, indent, word};

/// Through how many functions a handler may pass its input before the `match`.
const DEPTH_MAX: usize = 2;
const CALLEES_MAX: usize = 3;

/// The variant of an action's input, and those that it wraps: `Vote` and `Yes` for `Pick::Vote(Vote::Yes)`.
pub(super) fn variants(action: &Action) -> Vec<String> {
    let mut value = match action {
        Action::CrashWithin { step, .. } => return variants(step),
        Action::Timeout { timer: value, .. }
        | Action::Choose { choice: value, .. }
        | Action::FailSave { choice: value, .. }
        | Action::Corrupt { arrives: value, .. } => Some(value),
        _ => action.message().map(|(.., message)| message),
    };
    let mut names = Vec::new();
    while let Some(Value::Variant { name, payload }) = value {
        names.push(name.clone());
        value = match payload {
            Payload::Values(values) if values.len() == 1 => values.first(),
            _ => None,
        };
    }
    names
}

/// The functions that handle an input, the most specific first. `ran` has the lines that lead from one to the next.
pub(super) fn followed(files: &[&SourceFile], handler: Excerpt, variants: &[String]) -> Vec<Excerpt> {
    follow(files, &handler, variants, 0).unwrap_or_else(|| vec![handler])
}

fn follow(files: &[&SourceFile], caller: &Excerpt, variants: &[String], depth: usize) -> Option<Vec<Excerpt>> {
    let lines = Vec::from_iter(caller.text.lines().map(|line| line.split("//").next().unwrap_or_default().trim_end()));
    let marked = |ran: Vec<usize>| Excerpt {
        ran: ran.into_iter().map(|at| caller.line + at as u32).collect(),
        ..caller.clone()
    };
    let callees = |at: usize| called(lines[at]).filter_map(|name| function(files, caller, name));
    let arms = arms(&lines, variants);
    if arms.is_empty() {
        // Only a call outside of all conditions is certain. The input is moved into the last one that takes it.
        let is_certain = |at: &usize| depth < DEPTH_MAX && indent(lines[*at]) == indent(lines[0]) + 4;
        return (1..lines.len()).rev().filter(is_certain).find_map(|at| {
            let mut takers = callees(at).filter(|callee| takes(callee, variants));
            let mut inner = takers.find_map(|callee| follow(files, &callee, variants, depth + 1))?;
            inner.push(marked(vec![at]));
            Some(inner)
        });
    }
    let mut found = Vec::new();
    if let [arm] = &arms[..]
        && only_delegates(&lines[arm.clone()])
    {
        found.extend(arm.clone().flat_map(callees).take(CALLEES_MAX));
        found.dedup();
    }
    found.push(marked(arms.into_iter().flatten().collect()));
    Some(found)
}

/// Whether the signature of a function has the enum of one of the variants.
fn takes(function: &Excerpt, variants: &[String]) -> bool {
    let (signature, body) = function.text.split_once('{').unwrap_or_default();
    let types = || signature.split([' ', '&']).map(word).filter(|name| name.starts_with(char::is_uppercase));
    variants.iter().any(|variant| types().any(|name| body.contains(&format!("{name}::{variant}"))))
}

/// The lines of the `match` arms and `if let`s whose patterns fit the variants.
fn arms(lines: &[&str], variants: &[String]) -> Vec<Range<usize>> {
    let fits = |line: &str| {
        let of_if = || line.split_once("if let ")?.1.split(" = ").next();
        let pattern = line.split_once(" =>").and_then(|(head, _)| head.split(" if ").next()).or_else(of_if);
        !variants.is_empty() && pattern.is_some_and(|pattern| accepts(pattern, variants))
    };
    let arm = |first: usize| {
        let is_last = |line: &&str| indent(line) <= indent(lines[first]) && line.ends_with([',', '}', ';']);
        first..lines[first..].iter().position(is_last).map_or(lines.len(), |count| first + count + 1)
    };
    (0..lines.len()).filter(|at| fits(lines[*at])).map(arm).collect()
}

/// Whether a pattern names the outer variant, with no other one inside than the next.
fn accepts(pattern: &str, variants: &[String]) -> bool {
    let Some((outer, inner)) = variants.split_first() else { return true };
    pattern.match_indices("::").map(|(at, _)| &pattern[at + 2..]).filter(|rest| word(rest) == outer).any(|rest| {
        let payload = rest[outer.len()..].strip_prefix('(').and_then(|rest| rest.split(')').next());
        payload.is_none_or(|payload| !payload.contains("::") || accepts(payload, inner))
    })
}

/// Whether an arm is a few calls that always happen.
fn only_delegates(lines: &[&str]) -> bool {
    let body = lines.join(" ").replacen("if let ", "", usize::from(!lines[0].contains(" =>")));
    lines.len() <= 4 && !body.split(' ').any(|it| ["if", "else", "match", "for", "while", "&&", "||"].contains(&it))
}

/// The names of the functions that a line calls, and of the methods that it calls on a plain variable.
fn called(line: &str) -> impl Iterator<Item = &str> {
    line.match_indices('(').filter_map(|(at, _)| {
        let path = line[..at].rsplit([' ', '(', '&', '!', '*']).next()?;
        let (receiver, name) = path.rsplit_once('.').unwrap_or(("", path.trim_prefix("Self::")));
        (receiver != "out" && word(receiver) == receiver && !name.is_empty()).then_some(name)
    })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::super::rust::handler;
    use super::*;

    const TEXT: &str = "\
impl Actor for Server {
    fn on_msg(&self, msg: Msg) {
        self.step(msg);
        self.commit();
    }
}

impl Voter for Server {
    fn step(&self, msg: Msg) {
        match msg {
            Msg::Vote(Vote::Yes) => self.commit(),
            Msg::Vote(Vote::No) | Msg::Voted => {
                abort(Msg::Ping);
            }
            Msg::Ping if self.leads => self.commit(),
            Msg::Ping => {}
        }
    }

    fn commit(&self) {}
}

fn abort(_: Msg) {}
";

    fn shown(text: &str, variants: &[&str]) -> Vec<String> {
        let file = SourceFile::new("src/lib.rs".to_owned(), "lib.rs".as_ref(), text.to_owned().into());
        let variants = Vec::from_iter(variants.iter().map(|name| (*name).to_owned()));
        let found = handler(&[&file], "Server", "on_msg").into_iter().flat_map(|it| followed(&[&file], it, &variants));
        found.map(|it| format!("{} {:?}", it.name, it.ran)).collect()
    }

    #[test]
    fn function_of_the_matching_arm_comes_first() {
        assert_eq!(shown(TEXT, &["Vote", "Yes"]), ["Server::commit []", "Server::step [11]", "Server::on_msg [3]"]);
        assert_eq!(shown(TEXT, &["Vote", "No"]), ["abort []", "Server::step [12, 13, 14]", "Server::on_msg [3]"]);
    }

    #[test]
    fn uncertain_arm_is_not_followed() {
        assert_eq!(shown(TEXT, &["Ping"]), ["Server::step [15, 16]", "Server::on_msg [3]"]);
        assert_eq!(shown(TEXT, &["Pong"]), ["Server::on_msg []"]);
        assert_eq!(shown(TEXT, &[]), ["Server::on_msg []"]);
    }

    proptest! {
        #![proptest_config(quorate_test_support::effort::seeded(256))]

        #[test]
        fn damaged_text_keeps_its_handler(cuts: [(prop::sample::Index, char); 3]) {
            let mut letters: Vec<char> = TEXT.chars().collect();
            for (at, letter) in cuts {
                *at.get_mut(&mut letters) = letter;
            }
            let found = shown(&String::from_iter(letters), &["Vote", "No"]);
            prop_assert!(found.last().is_none_or(|last| last.starts_with("Server")));
        }
    }
}
