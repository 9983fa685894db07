//! Which words mean the same? "Votes" and "voting" have one stem, and "twice" is a synonym of "duplicate".

use std::sync::LazyLock;

use quorate_core::nearest::is_slip;

use super::chinese::translated;

/// Words that say nothing about a subject.
const FILLERS: &str = "a an and are as at be by can distributed do does for from happen happens has have how i if in is it its may \
    must my of on or should still than that the then there this to under we what when whether which why will with";

/// A longer ending makes a compound of a word.
const SUFFIX_LETTERS_MAX: usize = 3;

/// Words that many names begin with. They improve a match, but make none.
const NEGATIONS: &str = "no not non without never skip ignore omit disable missing off";

/// Each line has words that textbooks and engineers use for one thing. A word may be in several lines.
const SYNONYMS: &[&str] = &[
    NEGATIONS,
    "node server replica process site member peer participant acceptor general validator master broker miner instance cohort follower backup n",
    "leader primary coordinator master commander proposer",
    "follower backup slave secondary replica",
    "client worker holder writer",
    "byzantine liar lie lying traitor faulty malicious attacker adversary evil equivocate dishonest f",
    "crash die dead kill fail failure down stop",
    "restart reboot recover recovery rejoin",
    "forever permanent permanently",
    "loss lose lost drop lossy omission unreliable",
    "partition split netsplit isolate disconnect cut",
    "pause gc freeze slow suspend",
    "duplicate dup twice double same reuse again many several multiple repeat redeliver",
    "save persist persistent durable durability disk fsync forget amnesia volatile wal remember",
    "log record wal",
    "stale old previous earlier outdated prior lag deposed",
    "term ballot epoch round view",
    "quorum majority",
    "quorum1 q1 phase1",
    "quorum2 q2 phase2",
    "small minority weak half",
    "drift skew clock jump",
    "expire expiry expiration ttl",
    "retry resend retransmit tries attempt",
    "check validate verify compare test unchecked restriction",
    "delete del remove release unlock",
    "tombstone certificate",
    "early premature spurious eager",
    "liveness progress termination terminate finish block stuck available availability answered",
    "agreement consistency consistent atomicity atomic",
    "consistency linearizable linearizability",
    "converge convergence eventual",
    "mutex exclusion exclusive",
    "starvation starve lockout fair fairness",
    "livelock duel duelling",
    "fence fencing token",
    "idempotent idempotency dedup deduplicate once",
    "membership reconfiguration reconfig configuration config",
    "snapshot compaction",
    "signed signature authenticated",
    "blind plain unconditional unchecked naive any",
    "bitcoin blockchain nakamoto chain",
    "compensation compensate undo rollback",
    "mode policy strategy scheme algorithm",
    "ap available",
    "cp consistent",
    "ack acknowledge",
    "first before",
    "delete invalidate evict",
    "accuracy suspect suspicion positive",
    "reorder unordered",
    "fifo ordered tcp",
    "1 one single",
    "2 two",
    "3 three",
    "4 four",
    "5 five",
];

static SYNONYM_STEMS: LazyLock<Vec<Vec<String>>> =
    LazyLock::new(|| SYNONYMS.iter().map(|line| line.split(' ').map(stem).collect()).collect());

/// The words of a text or a name, as they are written. Chinese terms become their English words.
pub(crate) fn words(text: &str) -> impl Iterator<Item = &str> {
    let written = text.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty());
    written.flat_map(|word| {
        let english = translated(word);
        english.is_empty().then_some(word).into_iter().chain(english)
    })
}

/// Whether a name says that something is absent, as `no-fencing` does.
#[cfg(feature = "commands")]
pub(crate) fn is_negated(name: &str) -> bool {
    words(name).any(|word| NEGATIONS.split(' ').any(|negation| negation == word))
}

/// The form in which a word is compared. `None` for a word such as "the".
pub(super) fn term(word: &str) -> Option<String> {
    static SORTED: LazyLock<Vec<&str>> = LazyLock::new(|| FILLERS.split(' ').collect());

    let word = word.to_lowercase();
    SORTED.binary_search(&word.as_str()).is_err().then(|| stem(&word))
}

/// A word in lower case without its inflection: "dropped" and "drops" become "drop".
fn stem(word: &str) -> String {
    const ENDINGS: [(&str, &str); 8] =
        [("ies", "y"), ("very", "ver"), ("ing", ""), ("ed", ""), ("es", ""), ("ss", "ss"), ("s", ""), ("e", "")];

    let shortened = ENDINGS.iter().find_map(|(ending, replacement)| {
        Some(format!("{}{replacement}", word.strip_suffix(ending)?)).filter(|rest| rest.len() >= 3)
    });
    let mut stem = shortened.unwrap_or_else(|| word.to_owned());

    if matches!(stem.as_bytes(), [_, _, .., before, last] if before == last && last.is_ascii_alphabetic()) {
        stem.pop();
    }
    stem
}

/// One term of a query, with all that may stand for it.
pub(super) struct Wanted {
    pub(super) term: String,
    synonyms: Vec<&'static str>,
}

impl Wanted {
    pub(super) fn new(term: String) -> Self {
        let lines = SYNONYM_STEMS.iter().filter(|line| line.contains(&term));
        Self { synonyms: lines.flatten().map(String::as_str).collect(), term }
    }

    /// Whether a text that has only this term is no match: it is a negation or a number.
    pub(super) fn is_weak(&self) -> bool {
        self.is_negation() || self.term.parse::<u32>().is_ok()
    }

    pub(super) fn is_negation(&self) -> bool {
        NEGATIONS.split(' ').any(|word| stem(word) == self.term)
    }

    /// How well another term stands for this one, from 0 to 1. A term that `is_known` is not misspelt.
    pub(super) fn likeness(&self, other: &str, is_known: bool) -> f64 {
        let term = self.term.as_str();
        let shared = term.bytes().zip(other.bytes()).take_while(|(one, other)| one == other).count();

        // "Election" is about electing, but "deadlock" is not about the dead.
        let is_derived = shared == term.len() || shared == other.len() && term.len() - shared <= SUFFIX_LETTERS_MAX;

        if term == other {
            1.0
        } else if shared >= 7 || shared >= 4 && is_derived {
            0.8
        } else if self.synonyms.contains(&other) {
            0.7
        } else if !is_known && self.synonyms.is_empty() && (shared == term.len() && shared > 1 || is_slip(term, other))
        {
            0.6
        } else {
            0.0
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn inflections_share_a_term_and_fillers_have_none() {
        for forms in [
            "vote Votes voted voting",
            "drop dropped",
            "retry retries",
            "crash crashes",
            "loss losses",
            "recover recovery",
        ] {
            assert!(words(forms).all(|word| term(word) == words(forms).next().and_then(term)), "{forms}");
        }
        assert!(words(FILLERS).all(|word| term(word).is_none()));
    }
}
