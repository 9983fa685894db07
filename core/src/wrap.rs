//! Word wrapping.

/// Joins words by spaces into lines. The first line has at most `first` characters, and each other one `others`, unless
/// a single word is longer.
pub fn wrap<'t>(mut words: impl Iterator<Item = &'t str>, [first, others]: [usize; 2]) -> Vec<String> {
    let (mut lines, mut line) = (Vec::new(), words.next().unwrap_or_default().to_owned());
    for word in words {
        if line.chars().count() + word.chars().count() >= if lines.is_empty() { first } else { others } {
            lines.push(std::mem::take(&mut line));
        } else {
            line.push(' ');
        }
        line += word;
    }
    lines.push(line);
    lines
}
