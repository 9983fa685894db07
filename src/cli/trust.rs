//! What a command does in the project of another user.

use std::path::Path;

use super::args::Cli;
use super::models::{Scope, targets};
use super::{Error, Session, Streams};
use crate::project::find::{self, Foreign};
use crate::project::trust::SAFE_ROOTS;
use crate::text::visible::visible;

/// The session in which a command runs. A project of another user is used if the command names it, refused if the
/// command is about it, and otherwise ignored with a note.
pub(super) fn admit<'c>(session: &Session<'c>, cli: &Cli, streams: &mut Streams<'_>) -> Result<Session<'c>, Error> {
    let (workspace, targets) = (session.workspace(), targets(cli.command.as_ref()));
    let mut admitted = session.with(session.catalogue, &session.interrupted);
    let Some(foreign) = find::foreign_root(workspace).filter(|_| !matches!(targets.scope, Scope::Nothing)) else {
        return Ok(admitted);
    };
    let mut paths = targets.words.iter().filter(|word| workspace.entry(word).is_none()).map(Path::new);
    if paths.any(|path| foreign.is_named_by(&workspace.path(path))) {
        // A command has only one project.
        admitted.variables.insert(SAFE_ROOTS.to_owned(), "*".to_owned());
        return Ok(admitted);
    }
    let Foreign { root, part } = &foreign;
    let [root, part] = [root, part].map(|path| visible(&path.display().to_string()).into_owned());
    let advice = format!("if you trust its specs to run programs, name its specs, or set {SAFE_ROOTS}={root}");
    if matches!(targets.scope, Scope::Project { .. }) {
        return Err(Error::Usage(format!(
            "the project in {root} is refused: {part} belongs to another user\n  {advice}"
        )));
    }
    streams.note(&format!("the project in {root} is ignored: {part} belongs to another user\n  {advice}"));
    Ok(admitted)
}
