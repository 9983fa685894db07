//! Which caveats does a user deny or allow? The kinds and their usual levels are in
//! [the table](crate::system::caveats::Kind) of the core.
//!
//! `never-ran` is a warning. With `deny = ["warnings"]` it is an error that fails its check, and with
//! `allow = ["never-ran"]` it is a detail that only `--verbose` shows.

mod levels;

pub(crate) use levels::{Levels, Selector};
pub(crate) use quorate_core::system::caveats::{Kind, Level};

#[cfg(test)]
mod tests {
    use super::Kind;

    const HEAD: &str = "| name | level | meaning | next step |\n|---|---|---|---|\n";

    fn manual_row(kind: Kind) -> String {
        let level = format!("{:?}", kind.level()).to_lowercase();
        format!("| `{}` | {level} | {} | {} |\n", kind.name(), kind.meaning(), kind.next_step())
    }

    #[test]
    fn the_manual_lists_every_kind() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/warnings.md");
        let page = std::fs::read_to_string(path).unwrap();
        let (prose, table) = page.split_once(HEAD).unwrap();
        let rows: String = Kind::ALL.iter().copied().map(manual_row).collect();

        match std::env::var_os("QUORATE_BLESS") {
            Some(_) => std::fs::write(path, [prose, HEAD, &rows].concat()).unwrap(),
            None => assert_eq!(table, rows, "QUORATE_BLESS=1 writes the table"),
        }
    }
}
