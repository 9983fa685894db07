//! What may a wrong option have meant?
//!
//! A user does not know whether a thing is a flag, a parameter or a deviation. So all of them are ranked together:
//! `--servers 5` finds `-p servers=5`, `-p fencing=false` finds `--deviation no-fencing`, and `--deviation async` finds
//! `-p mode=asynchronous`. The kind that the user has chosen only counts more.

use clap::Command;
use quorate_core::cluster::Entry;
use quorate_core::model::{Domain, FAULTS, Parameter};

use super::draft::{Piece, option};
use crate::project::budget_words::{FOREVER, ending_key};
use crate::project::index::{ItemKind, items_of};
use crate::report::REPORT_FORMATS;
use crate::spec::{CheckRequest, named};
use crate::text::ranking::{Document, Ranking, best_first, first_sentence, is_negated, words};

/// How much more a meaning counts if it is of the kind that the user has chosen.
const SAME_KIND_FACTOR: f64 = 1.8;
/// A meaning is dropped if it has less than this share of the best one's score.
const SCORE_SHARE_MIN: f64 = 0.33;

/// Values of flags that users take for flags of their own: the words, the flag, its value, and what it does.
const PRESETS: [(&str, &str, &str, &str); 7] = [
    ("clock drift", "timing", r#"{mode="timed",delay=1,drift_one_in=2}"#, "Clocks may gain or lose 1 tick in 2"),
    ("clock skew", "timing", r#"{mode="timed",delay=1,skew=1}"#, "Clocks may be 1 tick apart"),
    ("timed delay", "timing", r#"{mode="timed",delay=1}"#, "Synchronous time: a message takes at most 1 tick"),
    ("untimed", "timing", "asynchronous", "Asynchronous time: a message takes any time"),
    ("fifo", "network", "fifo", "Messages arrive in order"),
    ("unordered", "network", "unordered", "Messages may overtake each other"),
    ("duplicating", "network", "duplicating", "Each message may arrive any number of times"),
];

/// Flags that other tools have, each with the one that quorate has for it.
const HABITS: [(&str, &str); 14] = [
    ("v", "verbose"),
    ("j", "threads"),
    ("jobs", "threads"),
    ("o", "output"),
    ("format", "output"),
    ("d", "deviation"),
    ("bug", "deviation"),
    ("variant", "deviation"),
    ("deviations", "deviation"),
    ("invariant", "property"),
    ("prop", "property"),
    ("properties", "property"),
    ("params", "param"),
    ("set", "param"),
];

const LASTING_WORDS: [&str; 8] = [FOREVER, "permanent", "permanently", "never", "stop", "kill", "dead", "good"];
const ENDING_WORDS: [&str; 6] = ["restart", "restarts", "heal", "resume", "recover", "recovery"];
const ON_WORDS: [&str; 4] = ["true", "yes", "on", "enabled"];
const OFF_WORDS: [&str; 8] = ["false", "no", "off", "none", "0", "without", "disable", "skip"];

fn has_any(text: &str, wanted: &[&str]) -> bool {
    words(text).any(|word| wanted.contains(&word))
}

/// Whether a text asks for a fault that never ends, as `permanent` and `no-restart` do.
pub(super) fn is_lasting(text: &str) -> bool {
    has_any(text, &LASTING_WORDS) || has_any(text, &ENDING_WORDS) && has_any(text, &OFF_WORDS)
}

/// The piece with quorate's flag in the place of another tool's.
pub(super) fn without_habit(command: &Command, piece: Piece) -> Piece {
    if option(command, &piece.flag).is_some() {
        return piece;
    }

    // Ten early timeouts are an unlikely budget, so such a number is in seconds.
    let is_seconds = piece.value().parse::<u32>().is_ok_and(|number| number >= 10);
    if ["timeout", "time", "time-limit"].contains(&piece.flag.as_str())
        && (is_seconds || piece.value().ends_with(['s', 'm', 'h']))
    {
        return Piece::new("max-time", format!("{}{}", piece.value(), if is_seconds { "s" } else { "" }));
    }

    let habit = HABITS.iter().find(|(habit, _)| *habit == piece.flag);
    Piece { flag: habit.map_or(piece.flag, |(_, flag)| (*flag).to_owned()), value: piece.value }
}

/// An option that may replace a wrong one.
#[derive(Clone)]
pub(super) struct Replacement {
    pub(super) piece: Piece,
    pub(super) about: String,
}

/// Something that an option can say.
struct Meaning {
    flag: String,
    value: ValueRule,
    name: String,
    about: String,
    context: String,
    /// For a deviation that removes a safeguard, the property that needs it.
    protected: Option<String>,
}

/// How a meaning gets its value.
enum ValueRule {
    Fixed(String),
    /// The value that the user has given, if any.
    Given,
    /// A parameter that is a number or a flag.
    Parameter(Parameter),
    /// A fault, with its key.
    Budget(&'static str),
}

impl Meaning {
    fn new(flag: &str, value: ValueRule, name: &str, about: &str) -> Self {
        Self {
            flag: flag.to_owned(),
            value,
            name: name.to_owned(),
            about: about.to_owned(),
            context: String::new(),
            protected: None,
        }
    }

    fn fixed(flag: &str, name: &str, about: &str) -> Self {
        Self::new(flag, ValueRule::Fixed(name.to_owned()), name, about)
    }
}

/// A wrong option, as a name and a value.
struct Guess<'p> {
    name: &'p str,
    value: Option<&'p str>,
}

impl<'p> Guess<'p> {
    fn of(piece: &'p Piece) -> Self {
        match (piece.flag.as_str(), piece.value().split_once('=')) {
            ("param" | "fault" | "faults", Some((name, value))) => Self { name, value: Some(value) },
            ("" | "param" | "deviation" | "property" | "assume" | "network" | "fault" | "faults", _) => {
                Self { name: piece.value(), value: None }
            }
            (name, _) => Self { name, value: piece.value.as_deref() },
        }
    }

    fn text(&self) -> String {
        format!("{} {}", self.name, self.value.unwrap_or_default())
    }

    fn number(&self) -> Option<usize> {
        self.value?.parse().ok()
    }

    /// Whether it turns something on, as `fencing=true` does.
    fn is_enabling(&self) -> bool {
        self.value.is_some_and(|value| ON_WORDS.contains(&value)) && !is_negated(self.name)
    }

    /// The words to search for. `fencing=false` asks for "no fencing".
    fn query(&self) -> String {
        match self.value {
            Some(value) if OFF_WORDS.contains(&value) => format!("no {}", self.name),
            Some(value) if value.starts_with(char::is_alphabetic) && !ON_WORDS.contains(&value) => self.text(),
            _ => self.name.to_owned(),
        }
    }
}

/// The words with which a piece is searched among checks and questions.
pub(super) fn topic_of(piece: &Piece) -> String {
    let guess = Guess::of(piece);
    let text = match guess.number() {
        _ if piece.flag == "name" => piece.value().to_owned(),
        Some(2..) => guess.text(),
        _ => guess.query(),
    };
    if is_lasting(&guess.text()) { format!("{text} {FOREVER}") } else { text }
}

/// All that the options of one command can say about one protocol.
pub(super) struct Meanings {
    all: Vec<Meaning>,
    ranking: Ranking,
    roles: Vec<&'static str>,
}

impl Meanings {
    pub(super) fn new(
        command: &Command,
        entry: Option<&dyn Entry>,
        roles: Vec<&'static str>,
        checks: &[CheckRequest],
    ) -> Self {
        let mut all = entry.map(|entry| of_protocol(entry, checks)).unwrap_or_default();
        all.extend(of_command(command));
        all.retain(|meaning| option(command, &meaning.flag).is_some());

        let ranking = Ranking::new(all.iter().map(|it| Document {
            name: &it.name,
            // The help of a flag has many words that protocols use in another sense.
            about: if matches!(it.value, ValueRule::Given) { "" } else { &it.about },
            context: &it.context,
        }));
        Self { all, ranking, roles }
    }

    /// Up to `count` options that `wrong` may have meant, the most likely first. Each `is_valid`.
    pub(super) fn replacements(
        &self,
        wrong: &Piece,
        count: usize,
        is_valid: &dyn Fn(&Piece) -> bool,
    ) -> Vec<Replacement> {
        let guess = Guess::of(wrong);
        let mut hits = self.ranking.find(&guess.query());
        hits.iter_mut().for_each(|hit| hit.score *= fitness(&self.all[hit.ix], wrong, &guess));
        hits.retain(|hit| hit.score > 0.0);
        best_first(&mut hits);

        let mut found = Vec::new();
        let mut least_score = 0.0;
        for hit in hits {
            if hit.score < least_score || found.len() >= count {
                break;
            }

            let meaning = &self.all[hit.ix];
            let earlier_count = found.len();
            found.extend(self.spellings(meaning, &guess).into_iter().filter(|it| is_valid(&it.piece)));
            if earlier_count == 0 && !found.is_empty() {
                // The right name with the wrong syntax needs no alternatives.
                let is_exact = named(guess.name, [meaning.name.as_str(), &meaning.flag]).is_some();
                least_score = hit.score * if is_exact { 1.0 } else { SCORE_SHARE_MIN };
            }
        }
        found.truncate(count);
        found
    }

    fn spellings(&self, meaning: &Meaning, guess: &Guess<'_>) -> Vec<Replacement> {
        // The deviation is the opposite of this guess, which asks what the safeguard achieves.
        if let Some(property) = meaning.protected.as_ref().filter(|_| guess.is_enabling()) {
            let about = format!("`{}` needs no option. `--deviation {}` turns it off", guess.name, meaning.name);
            return vec![Replacement { piece: Piece::new("property", property), about }];
        }

        let about = first_sentence(&meaning.about);
        let value = match &meaning.value {
            ValueRule::Fixed(value) => Some(value.clone()),
            ValueRule::Given => guess.value.map(str::to_owned),
            ValueRule::Parameter(parameter) => Some(assignment(parameter, guess)),
            ValueRule::Budget(fault) => return self.budgets(meaning, fault, guess),
        };
        vec![Replacement { piece: Piece { flag: meaning.flag.clone(), value }, about }]
    }

    /// A fault with the number and the role that a guess mentions. If it does not say whether a crash ends, both are offered.
    fn budgets(&self, meaning: &Meaning, fault: &str, guess: &Guess<'_>) -> Vec<Replacement> {
        let text = guess.text();
        let count = words(&text).find_map(|word| word.parse::<u32>().ok()).unwrap_or(1).max(1);
        let roles = Ranking::new(self.roles.iter().map(|name| Document { name, about: "", context: "" }));
        let role = roles.find(&text).first().map(|hit| format!(",{}", self.roles[hit.ix])).unwrap_or_default();

        let about = meaning.about.clone();
        let ending = Replacement { piece: Piece::new(&meaning.flag, format!("{count}{role}")), about };
        let about = format!("{}, which never end", meaning.about);
        let lasting = Replacement { piece: Piece::new(&meaning.flag, format!("{count}{role},{FOREVER}")), about };

        match ending_key(fault) {
            Some(_) if is_lasting(&text) => vec![lasting],
            Some(_) if fault == "crashes" && !has_any(&text, &ENDING_WORDS) => vec![ending, lasting],
            _ => vec![ending],
        }
    }
}

/// The factor for the score of a meaning: how well its kind and its type fit what the user has typed.
fn fitness(meaning: &Meaning, wrong: &Piece, guess: &Guess<'_>) -> f64 {
    let is_about_model = ["", "param", "deviation", "property", "assume", "network"].contains(&wrong.flag.as_str());
    let has_count = guess.number().is_some_and(|number| number > 0);
    let of_type = match &meaning.value {
        ValueRule::Given if is_about_model => 0.0,
        _ if wrong.flag == "property" && meaning.flag != "property" => 0.0,
        _ if meaning.flag == "property" && wrong.flag != "property" => 0.4,
        ValueRule::Parameter(Parameter { domain: Domain::Count { .. }, .. }) => {
            if guess.number().is_some() {
                1.0
            } else {
                0.6
            }
        }
        ValueRule::Parameter(_) | ValueRule::Fixed(_) if has_count && meaning.flag != "timing" => 0.5,
        // These share their words with crashes and lost messages, which far more users mean.
        ValueRule::Budget("lost_saves" | "failed_saves" | "power_failures") => 0.7,
        ValueRule::Budget(_) if !is_about_model => 1.3,
        _ => 1.0,
    };
    of_type * if meaning.flag == wrong.flag { SAME_KIND_FACTOR } else { 1.0 }
}

/// `NAME=VALUE`, with the value nearest to the guess. A number without a value is turned off, or raised by one.
fn assignment(Parameter { name, domain, .. }: &Parameter, guess: &Guess<'_>) -> String {
    let is_off = has_any(&guess.text(), &OFF_WORDS);
    match domain {
        Domain::Count { default, bounds } => {
            let wanted = guess.number().unwrap_or(if is_off { 0 } else { default + 1 });
            format!("{name}={}", wanted.max(*bounds.start()).min(*bounds.end()))
        }
        Domain::Flag { .. } | Domain::Choice { .. } => format!("{name}={}", !is_off),
    }
}

fn of_protocol(entry: &dyn Entry, checks: &[CheckRequest]) -> Vec<Meaning> {
    let mut all = Vec::new();
    for parameter in entry.parameters() {
        let Domain::Choice { options, .. } = parameter.domain else {
            all.push(Meaning::new("param", ValueRule::Parameter(parameter.clone()), parameter.name, &parameter.about));
            continue;
        };
        for (value, about) in options {
            let meaning = Meaning::fixed("param", &format!("{}={value}", parameter.name), about);
            all.push(Meaning { context: parameter.about.clone(), ..meaning });
        }
    }

    for item in items_of(entry, checks) {
        if matches!(item.kind, ItemKind::Deviation | ItemKind::Property) {
            let meaning = Meaning::fixed(item.kind.word(), &item.name, &item.about);
            let protected = item.property.filter(|_| item.kind == ItemKind::Deviation && is_negated(&item.name));
            all.push(Meaning { context: item.context, protected, ..meaning });
        }
    }
    all.extend(entry.assumptions().iter().map(|card| Meaning::fixed("assume", card.name, card.about)));
    all
}

fn of_command(command: &Command) -> Vec<Meaning> {
    let mut all = Vec::new();
    for (flag, arg) in command.get_arguments().filter_map(|arg| Some((arg.get_long()?, arg))) {
        all.push(match FAULTS.iter().find(|fault| arg.get_id() == fault.key) {
            Some(fault) => {
                let about = format!("Allow {}", fault.nouns[1]);
                let context = ending_key(fault.key).unwrap_or_default().to_owned();
                Meaning { context, ..Meaning::new(flag, ValueRule::Budget(fault.key), flag, &about) }
            }
            None => {
                Meaning::new(flag, ValueRule::Given, flag, &arg.get_help().map(ToString::to_string).unwrap_or_default())
            }
        });
    }

    all.extend(
        PRESETS.map(|(name, flag, value, about)| Meaning::new(flag, ValueRule::Fixed(value.to_owned()), name, about)),
    );
    all.extend(REPORT_FORMATS.iter().map(|format| Meaning::fixed("output", format.name, "")));
    all
}
