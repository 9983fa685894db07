//! How do several names stand in one sentence of a result line?

/// Names as a list in a sentence: "a, b and c".
pub(super) fn listed(names: &[&str]) -> String {
    match names {
        [others @ .., last] if !others.is_empty() => format!("{} and {last}", others.join(", ")),
        _ => names.concat(),
    }
}

/// Names as the subject of a sentence, with the form of "to be" that follows them: "a is", "a and b are".
pub(super) fn subject(names: &[&str]) -> String {
    format!("{} {}", listed(names), if names.len() > 1 { "are" } else { "is" })
}
