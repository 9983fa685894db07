//! The source files of the protocols, for the explorer to show their handlers.

use quorate_models::FAMILIES;

/// The files of the family with this crate, each with its path from the folder of the library. `None` for another crate.
pub(crate) fn files_of(crate_name: &str) -> Option<Vec<(String, &'static str)>> {
    let family = FAMILIES.iter().find(|family| family.crate_name == crate_name)?;

    let mut files = Vec::new();
    let mut open = vec![family.sources];
    while let Some(folder) = open.pop() {
        open.extend(folder.dirs());
        let sources = folder.files().filter(|file| file.path().extension().is_some_and(|it| it == "rs"));
        files.extend(
            sources.filter_map(|it| Some((format!("{}/{}", family.name, it.path().to_str()?), it.contents_utf8()?))),
        );
    }
    Some(files)
}
