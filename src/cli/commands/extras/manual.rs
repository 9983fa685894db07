//! `quorate completions` and `quorate man`: both are generated from the clap definition.

use std::path::Path;

use quorate_core::exit::Exit;

use crate::cli::added::command_line;
use crate::cli::{Session, Streams};
use crate::project::Error;

pub(super) fn completions(shell: clap_complete::Shell, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut command_line(), "quorate", &mut script);
    streams.out.write_all(&script)?;
    Ok(Exit::Expected)
}

/// The page of the program to standard output, or all pages into a folder.
pub(super) fn man(session: &Session<'_>, folder: Option<&Path>, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let mut command = command_line();
    command.build();
    let Some(folder) = folder else {
        streams.out.write_all(&page(command)?)?;
        return Ok(Exit::Expected);
    };
    let below = command.get_subcommands().filter(|one| one.get_name() != "help").cloned();
    for command in below.chain([command.clone()]) {
        let file = folder.join(format!("{}.1", command.get_display_name().unwrap_or(command.get_name())));
        session.workspace().write(&file, page(command)?)?;
        writeln!(streams.err, "{}", file.display())?;
    }
    Ok(Exit::Expected)
}

fn page(command: clap::Command) -> Result<Vec<u8>, Error> {
    let mut page = Vec::new();
    clap_mangen::Man::new(command).render(&mut page)?;
    Ok(page)
}
