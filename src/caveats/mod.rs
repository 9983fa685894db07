//! Which caveats does a user deny or allow? The names and their usual levels are in
//! [the table](crate::system::caveats::Name) of the core.
//!
//! `never-ran` is a warning. With `deny = ["warnings"]` it is an error that fails its check, and with
//! `allow = ["never-ran"]` it is a detail that only `--verbose` shows.

mod levels;

pub(crate) use levels::{Levels, Selector};
pub(crate) use quorate_core::system::caveats::{Kind, Level, Name};

#[cfg(test)]
mod tests {
    use quorate_core::system::caveats::Omission;

    use super::Name;

    const HEAD: &str = "| name | omission | level | meaning | next step |\n|---|---|---|---|---|\n";

    fn manual_row(name: Name) -> String {
        let level = format!("{:?}", name.level()).to_lowercase();
        let omission = name.omission().map_or("none", Omission::word);
        format!("| `{}` | {omission} | {level} | {} | {} |\n", name.word(), name.meaning(), name.next_step())
    }

    #[test]
    fn the_manual_lists_every_name() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/warnings.md");
        let page = std::fs::read_to_string(path).unwrap();
        let (prose, table) = page.split_once(HEAD).unwrap();
        let rows: String = Name::ALL.iter().copied().map(manual_row).collect();

        match std::env::var_os("QUORATE_BLESS") {
            Some(_) => std::fs::write(path, [prose, HEAD, &rows].concat()).unwrap(),
            None => assert_eq!(table, rows, "QUORATE_BLESS=1 writes the table"),
        }
    }
}
