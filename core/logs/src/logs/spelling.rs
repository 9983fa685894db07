//! Whether one name is a misspelling of another.
//!
//! These tests are stricter than [`nearest`](quorate_system::nearest::nearest), which suggests a name after an error. Here the
//! similarity is the evidence for the error.

/// Whether the names differ at most in case and separators, like `votedFor` and `voted_for`.
pub(super) fn is_same(one: &str, other: &str) -> bool {
    fn letters(name: &str) -> impl Iterator<Item = u8> {
        name.bytes().filter(|byte| !matches!(byte, b'_' | b'-')).map(|byte| byte.to_ascii_lowercase())
    }
    one == other || letters(one).eq(letters(other))
}

/// Whether the names differ only as two real names rarely do: in case or separators, by two swapped letters, or by a
/// missing letter. `Prepare` and `Prepared`, or `Ping` and `Pong`, are no slips.
pub(super) fn is_slip(one: &str, other: &str) -> bool {
    difference(one, other).is_some_and(|difference| difference.is_slip())
        || lacks_last_letter(one, other)
        || lacks_last_letter(other, one)
}

/// Whether `short` is `long` without its last letter, as `Candidat` is, and that letter makes no second word.
fn lacks_last_letter(short: &str, long: &str) -> bool {
    /// As in `Prepared`, `Chosen`, `Proposer`, `Commits` and `Recovery`.
    const ENDINGS: &[u8] = b"dnrsy";
    /// A short word is often the start of another one, as `star` is of `start`.
    const LETTERS_MIN: usize = 6;

    // After a digit or a separator, or as a capital, a letter is a label: `Phase1a`, `quorum_b`, `ReplicaB`.
    let ends_with_letter = short.ends_with(|letter: char| letter.is_ascii_lowercase());
    match long.strip_prefix(short).map(str::as_bytes) {
        Some([last]) if last.is_ascii_lowercase() && !ENDINGS.contains(last) => {
            ends_with_letter && short.len() >= LETTERS_MIN
        }
        _ => false,
    }
}

/// Whether the names differ by a slip, by one letter, or by two letters of a long name.
pub(super) fn is_near(one: &str, other: &str) -> bool {
    difference(one, other).is_some_and(|difference| {
        let Difference { before, parts: [one, other], after } = &difference;
        let edits_max = match before + one.len().min(other.len()) + after {
            0..=3 => 0,
            // `vote` and `note` are two words.
            4 => usize::from(*before > 0),
            5..=7 => 1,
            _ => 2,
        };
        difference.is_slip() || strsim::generic_damerau_levenshtein(one, other) <= edits_max
    })
}

/// What remains of two names without their common start and end.
struct Difference {
    before: usize,
    parts: [Vec<char>; 2],
    after: usize,
}

impl Difference {
    fn is_slip(&self) -> bool {
        match self.parts.each_ref().map(Vec::as_slice) {
            [[], []] => true,
            [[], [_]] | [[_], []] => self.before > 0 && self.after > 0 && self.before + self.after >= 3,
            [[a, b], [c, d]] => (a, b) == (d, c) && self.before + self.after >= 1,
            _ => false,
        }
    }
}

/// `None` if the names are equal, of very different lengths, or differ in a digit like `node1` and `node2`.
fn difference(one: &str, other: &str) -> Option<Difference> {
    const LENGTH_MAX: usize = 200;
    if one == other || one.len().abs_diff(other.len()) > 3 || one.len() > LENGTH_MAX {
        return None;
    }
    let letters =
        |name: &str| name.chars().filter(|letter| !"-_ ".contains(*letter)).flat_map(char::to_lowercase).collect();
    let [one, other]: [Vec<char>; 2] = [one, other].map(letters);
    let before = one.iter().zip(&other).take_while(|(a, b)| a == b).count();
    let after = one[before..].iter().rev().zip(other[before..].iter().rev()).take_while(|(a, b)| a == b).count();
    let parts = [one, other].map(|name| name[before..name.len() - after].to_vec());
    (!parts.iter().flatten().any(char::is_ascii_digit)).then_some(Difference { before, parts, after })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn typos_are_near_and_other_words_are_not() {
        for [one, other] in [
            ["mesg", "msg"],
            ["trem", "term"],
            ["Voted", "voted"],
            ["log_term", "logTerm"],
            ["Candidat", "Candidate"],
            ["Heartbeat", "Heartbea"],
        ] {
            assert!(is_slip(one, other) && is_near(other, one), "{one}");
        }
        for [one, other] in [
            ["Ping", "Pong"],
            ["Prepare", "Prepared"],
            ["Phase1", "Phase1a"],
            ["Replica", "ReplicaB"],
            ["campaining", "canpaigning"],
        ] {
            assert!(!is_slip(one, other) && is_near(one, other), "{one}");
        }
        for [one, other] in [["to", "ts"], ["vote", "note"], ["node1", "node2"], ["lock", "unlock"], ["a", "a"]] {
            assert!(!is_slip(one, other) && !is_near(one, other), "{one}");
        }
    }
}
