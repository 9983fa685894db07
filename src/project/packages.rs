//! The names of the packages that quorate consists of.

/// The packages that `quorate` and `quorate-stores` depend on.
pub(super) const BELOW_TOOLKIT: [&str; 10] = [
    "quorate-cluster",
    "quorate-core",
    "quorate-foreign",
    "quorate-logs",
    "quorate-macros",
    "quorate-proof",
    "quorate-protocol",
    "quorate-search",
    "quorate-system",
    "quorate-trace",
];

const OTHERS: [&str; 13] = [
    "quorate",
    "quorate-byzantine",
    "quorate-chain",
    "quorate-commit",
    "quorate-consensus",
    "quorate-gallery",
    "quorate-gossip",
    "quorate-locks",
    "quorate-models",
    "quorate-replication",
    "quorate-services",
    "quorate-stores",
    "quorate-tokio",
];

/// Whether a package is a part of quorate or of its library. The prefix is not enough: a user's crate may be `quorate-checks`.
pub(crate) fn is_own_package(name: &str) -> bool {
    BELOW_TOOLKIT.contains(&name) || OTHERS.contains(&name)
}

#[cfg(test)]
mod tests {
    use toml_edit::DocumentMut;

    use super::*;

    #[test]
    fn every_package_that_the_workspace_depends_on_is_listed() {
        let manifest: DocumentMut = include_str!("../../Cargo.toml").parse().unwrap();
        let dependencies = manifest["workspace"]["dependencies"].as_table().unwrap().iter();
        let paths = dependencies.filter_map(|(name, line)| Some((name, line.get("path")?.as_str()?)));
        let (of_toolkit, others): (Vec<_>, Vec<_>) =
            paths.partition(|(name, path)| *name != "quorate" && !path.starts_with("models"));

        let mut names = Vec::from_iter(of_toolkit.iter().map(|(name, _)| *name));
        names.sort_unstable();
        assert_eq!(names, BELOW_TOOLKIT);
        assert_eq!(others.iter().find(|(name, _)| !is_own_package(name)), None);
    }
}
