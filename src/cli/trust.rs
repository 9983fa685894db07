//! What a command does in the project of another user.

use std::path::Path;

use super::args::Cli;
use super::models::{Scope, targets};
use super::{Error, Session, Streams};
use crate::project::find;
use crate::project::trust::SAFE_ROOTS;

/// The session in which a command runs. A project of another user is used if the command names it, refused if the
/// command is about it, and otherwise ignored with a note.
pub(super) fn admit<'c>(session: &Session<'c>, cli: &Cli, streams: &mut Streams<'_>) -> Result<Session<'c>, Error> {
    let workspace = session.workspace();
    let targets = targets(cli.command.as_ref());
    let mut admitted = session.with(session.catalogue, &session.interrupted);
    let Some(foreign) = find::foreign_root(workspace).filter(|_| !matches!(targets.scope, Scope::Nothing)) else {
        return Ok(admitted);
    };
    let mut paths = targets.words.iter().filter(|word| workspace.entry(word).is_none()).map(Path::new);
    if paths.any(|path| foreign.is_named_by(&workspace.path(path))) {
        let others = session.variable(SAFE_ROOTS).into_iter().flat_map(std::env::split_paths);
        if let Ok(roots) = std::env::join_paths(others.chain([foreign.root])) {
            admitted.variables.insert(SAFE_ROOTS.to_owned(), roots.to_string_lossy().into_owned());
        }
        return Ok(admitted);
    }
    if matches!(targets.scope, Scope::Project { .. }) {
        return Err(Error::Usage(foreign.sentence("refused")));
    }
    streams.note(&foreign.sentence("ignored"));
    Ok(admitted)
}
