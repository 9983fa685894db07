//! Builds each program of a command once, and turns a failed build into the error of a model that does not load.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use crate::cli::args::{Cli, Command};
use crate::cli::stamps::Stamps;
use crate::cli::{Error, Session, Streams};
use crate::compile::{BuildError, Built, Code, Tools};
use crate::program::Linked;
use crate::project::files::relative;

/// A program of the user that is ready to run.
#[derive(Clone)]
pub(super) struct Compiled {
    pub(super) program: PathBuf,
    pub(super) sources: Vec<PathBuf>,
    pub(super) protocols: Vec<String>,
    /// Whether it has the feature `cli`, with which it can load models in other languages.
    pub(super) loads_models: bool,
    /// What cargo's configuration adds to its environment.
    pub(super) variables: BTreeMap<String, String>,
}

pub(super) struct Builder<'a> {
    session: &'a Session<'a>,
    linked: Linked,
    needs_original: bool,
    /// With `--watch`, it receives the sources of each program.
    stamps: Option<&'a Stamps>,
    /// By the path of their code.
    compiled: BTreeMap<PathBuf, Compiled>,
}

impl<'a> Builder<'a> {
    pub(super) fn new(session: &'a Session<'a>, cli: &Cli, linked: Linked, stamps: Option<&'a Stamps>) -> Self {
        Self { session, linked, needs_original: needs_original(cli), stamps, compiled: BTreeMap::new() }
    }

    pub(super) fn tools<'s>(&'s self, streams: &'s mut Streams<'_>) -> Tools<'s> {
        let Session { variables, interrupted, .. } = self.session;
        Tools { linked: self.linked, variables, interrupted, log: streams.err }
    }

    pub(super) fn build(&mut self, code: &Code, streams: &mut Streams<'_>) -> Result<Compiled, Error> {
        if let Some(compiled) = self.compiled.get(code.path()) {
            return Ok(compiled.clone());
        }

        // Before the build, so that an edit during it counts, and so does the edit that repairs it.
        self.follow(code.likely_sources());
        let built =
            code.build(self.needs_original, &mut self.tools(streams)).map_err(|error| self.not_loaded(code, &error))?;
        let protocols = built.protocols(&self.session.folder).map_err(|error| self.not_loaded(code, &error))?;
        self.follow(built.sources.clone());

        let Built { program, sources, has_cli, variables } = built;
        let compiled = Compiled { program, sources, protocols, loads_models: has_cli, variables };
        self.compiled.insert(code.path().to_owned(), compiled.clone());
        Ok(compiled)
    }

    fn follow(&self, files: Vec<PathBuf>) {
        if let Some(stamps) = self.stamps {
            stamps.add(files);
        }
    }

    fn not_loaded(&self, code: &Code, error: &BuildError) -> Error {
        let mut place = None;
        if let BuildError::Rejected(Some(first)) = error
            && let Some((file, line)) = &first.place
            // Cargo runs the compiler at the root of the workspace.
            && let Some(file) = code.folder().ancestors().map(|folder| folder.join(file)).find(|it| it.is_file())
        {
            place = Some((shown(self.session, &file), *line));
            self.follow(vec![file]);
        }

        let model = match code {
            Code::Crate(package) => {
                place.get_or_insert_with(|| (shown(self.session, &package.folder.join("Cargo.toml")), 1));
                package.folder.file_name().unwrap_or_default().to_string_lossy().into_owned()
            }
            Code::File(file) => shown(self.session, file),
        };
        Error::NotLoaded { model, reason: error.to_string().trim_end().to_owned(), place, is_cut: false }
    }
}

/// Whether a command may compare a fork with its original. A merge runs the command of its shares again.
fn needs_original(cli: &Cli) -> bool {
    match &cli.command {
        Some(Command::Check(args)) => args.followup.against.iter().any(|base| base.starts_with("library")),
        Some(Command::Report(_)) => true,
        _ => false,
    }
}

/// An absolute path as the user would write it in the working directory.
pub(super) fn shown(session: &Session<'_>, path: &Path) -> String {
    let text = relative(path, &session.folder).display().to_string();
    if text.is_empty() || text.starts_with('-') { format!("./{text}") } else { text }
}
