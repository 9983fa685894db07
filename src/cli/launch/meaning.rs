//! The one rule for what the name of a protocol means.
//!
//! **A name means the library only if the user has no protocol of that name, or says `library:NAME`.**
//!
//! | the user's `raft` is in | `quorate check raft` |
//! |---|---|
//! | the crate around the spec or the working directory | runs in that crate |
//! | one member of the workspace, or one model that a spec or `--load` names | runs that one |
//! | any other file of the project, a test, or several places | is refused, with a command for each |
//! | no place | checks the library |
//!
//! Only a compiled crate knows all its names, so a crate of the first row is always built, and it is an error if it does
//! not compile. Building runs code. So any other crate is built only if its sources seem to have the name.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use super::builder::{Builder, shown};
use super::nearby::{Candidate, Place, Surroundings};
use super::spelling::{Likeness, Spellings};
use super::words::Words;
use crate::cli::{Error, Session, Streams};
use crate::compile::{Code, Package};
use crate::program::{self, LIBRARY_PREFIX};
use crate::project::{find, models};
use crate::text::file_kind::is_rust;
use crate::text::shell::shell_word;
use crate::text::visible::visible;

/// Where a command has the name of a protocol from.
#[derive(Clone, Copy)]
pub(super) enum Mention<'p> {
    CommandLine,
    /// A spec that the command line names, alone or by its folder. That shows that the user trusts its project.
    NamedSpec(&'p Path),
    /// A spec of the project.
    Spec(&'p Path),
    /// A trace, a code, a report or a share.
    Run(&'p Path),
}

/// The code that a name means.
pub(super) enum Meaning {
    /// A protocol of the library, or none at all: this program then says that the name is unknown.
    Library,
    Crate(Box<Package>),
    /// A model in any language, by its absolute path.
    File(PathBuf),
}

/// Applies the rule to the names of one command.
pub(super) struct Resolver<'r> {
    session: &'r Session<'r>,
    words: &'r Words,
    /// The values of `--load`.
    loaded: &'r [String],
    /// The crate around each folder that was looked at. A project may have hundreds of specs in one folder.
    packages: BTreeMap<PathBuf, Option<Package>>,
    surroundings: BTreeMap<PathBuf, Rc<Surroundings>>,
    /// The protocols that the user has asked the library for, although the user's own code has their names.
    pub(super) chosen_of_library: Vec<&'static str>,
}

impl<'r> Resolver<'r> {
    pub(super) fn new(session: &'r Session<'r>, words: &'r Words, loaded: &'r [String]) -> Self {
        let (packages, surroundings, chosen_of_library) = Default::default();
        Self { session, words, loaded, packages, surroundings, chosen_of_library }
    }

    pub(super) fn meaning(
        &mut self,
        written: &str,
        mention: Mention<'_>,
        builder: &mut Builder<'_>,
        streams: &mut Streams<'_>,
    ) -> Result<Meaning, Error> {
        let name = &Spellings::new(written, self.session.catalogue);
        if self.asks_for_library(name) {
            self.remember_choice(name, mention);
            return Ok(Meaning::Library);
        }

        let mut nearest = None;
        let mut candidates = Vec::new();
        let around = self.crates_to_build(name, mention)?;
        for package in &around {
            match self.likeness_in_crate(package, name, builder, streams)? {
                Some(Likeness::Same) => return Ok(Meaning::Crate(Box::new(package.clone()))),
                Some(likeness) => {
                    let place = Place::Crate(Box::new(package.clone()));
                    candidates.push(Candidate { place, likeness, is_listed: true });
                }
                None => nearest = nearest.or(Some(package).filter(|it| it.is_checker())),
            }
        }

        let is_new = |it: &Candidate| around.iter().all(|package| package.folder != it.place.path());
        candidates.extend(self.candidates(name, mention).into_iter().filter(is_new));
        if let [only] = &candidates[..]
            && let Some(meaning) = self.runnable(only, name, mention, builder, streams)?
        {
            return Ok(meaning);
        }

        // The library cannot have been meant by an unknown name. The error of a crate suggests the user's own names.
        let Some(of_library) = name.of_library else {
            let file = self.file_with_run(name, mention, builder, streams)?.map(Meaning::File);
            return Ok(file.or(nearest.map(|it| Meaning::Crate(Box::new(it.clone())))).unwrap_or(Meaning::Library));
        };
        if !candidates.is_empty() {
            return Err(self.refusal(name, mention, candidates.iter().map(|it| &it.place)));
        }
        if nearest.is_some() {
            streams.note(&format!("your crate has no `{of_library}`, so this is the library's"));
        }
        Ok(Meaning::Library)
    }

    /// The crate that gets a command or a file without any name of a protocol.
    pub(super) fn nearest_checker(&mut self, mention: Mention<'_>) -> Result<Option<Package>, Error> {
        let around = self.crates_around(mention);
        around.iter().try_for_each(|package| self.require_trust(package, mention))?;
        Ok(around.into_iter().find(Package::is_checker))
    }

    /// Whether a name there can lead to a program in Rust.
    pub(super) fn may_run_rust(&mut self, mention: Mention<'_>) -> bool {
        self.crates_around(mention).iter().any(Package::is_checker)
            || self.surroundings(mention).iter().any(|it| it.lists_rust())
    }

    /// The error for a name that may mean these protocols of the user, or the library's. It has a command for each.
    pub(super) fn refusal<'p>(
        &self,
        name: &Spellings<'_>,
        mention: Mention<'_>,
        places: impl Iterator<Item = &'p Place>,
    ) -> Error {
        let mut lines = Vec::new();
        for place in places {
            let path = shown(self.session, place.path());
            lines.push(format!("for {path}: {}", self.command_for(place, name, mention)));
        }
        if let Some(of_library) = name.of_library {
            let qualified = format!("{LIBRARY_PREFIX}{of_library}");
            lines.push(format!("for the library: {}", self.words.clone().with("--load", qualified.as_ref()).command()));
        }

        let written = name.written;
        let mut heading = format!("`{written}` may mean your own protocol or the library's");
        if let Mention::NamedSpec(spec) | Mention::Spec(spec) = mention {
            heading = format!("{}: {heading}", spec.display());
            lines.push(format!("in a spec, write the path of a model's file, or `{LIBRARY_PREFIX}{written}`"));
        }
        let lines = lines.iter().map(|line| format!("\n  {}", visible(line)));
        Error::Usage(visible(&heading).into_owned() + &lines.collect::<String>())
    }

    fn asks_for_library(&self, name: &Spellings<'_>) -> bool {
        name.written.starts_with(LIBRARY_PREFIX) || name.of_library.is_some_and(|name| self.loads(name))
    }

    /// Whether `--load` asks for this protocol of the library.
    pub(super) fn loads(&self, of_library: &str) -> bool {
        let mut qualified = self.loaded.iter().filter(|word| word.starts_with(LIBRARY_PREFIX));
        qualified.any(|word| Spellings::new(word, self.session.catalogue).of_library == Some(of_library))
    }

    /// The commands that the report suggests must ask for the library too, where the bare name means other code.
    fn remember_choice(&mut self, name: &Spellings<'_>, mention: Mention<'_>) {
        let Some(of_library) = name.of_library.filter(|it| !self.chosen_of_library.contains(it)) else { return };
        let bare = Spellings::new(of_library, self.session.catalogue);
        if !self.crates_around(mention).is_empty() || !self.candidates(&bare, mention).is_empty() {
            self.chosen_of_library.push(of_library);
        }
    }

    /// The folders from which the search starts, without links: that of the file, the working directory, and that of the
    /// file's target if it is a link.
    fn folders(&self, mention: Mention<'_>) -> Vec<PathBuf> {
        let file = match mention {
            Mention::CommandLine => None,
            Mention::NamedSpec(file) | Mention::Spec(file) | Mention::Run(file) => {
                Some(self.session.folder.join(file)).filter(|it| it.is_file())
            }
        };
        let target = file.as_ref().and_then(|file| file.canonicalize().ok());

        let mut folders = Vec::new();
        let of_file = file.iter().filter_map(|file| file.parent());
        for folder in of_file.chain([&*self.session.folder]).chain(target.iter().filter_map(|it| it.parent())) {
            folders.extend(folder.canonicalize().ok().filter(|folder| !folders.contains(folder)));
        }
        folders
    }

    fn crates_around(&mut self, mention: Mention<'_>) -> Vec<Package> {
        let mut packages: Vec<Package> = Vec::new();
        for folder in self.folders(mention) {
            let package = self.packages.entry(folder).or_insert_with_key(|folder| Package::around(folder));
            packages.extend(package.clone().filter(|new| packages.iter().all(|it| it.folder != new.folder)));
        }
        packages
    }

    /// The crates around. To look at a run of the library is no reason to build the crate in which its file lies.
    fn crates_to_build(&mut self, name: &Spellings<'_>, mention: Mention<'_>) -> Result<Vec<Package>, Error> {
        let mut packages = self.crates_around(mention);
        if matches!(mention, Mention::Run(_)) && name.of_library.is_some() {
            let here = self.crates_around(Mention::CommandLine);
            packages.retain(|package| {
                here.iter().any(|it| it.folder == package.folder)
                    || name.of_crate(self.session.workspace(), package) == Some(Likeness::Same)
                    || package.file_declaring(name.written).is_some()
            });
        }
        packages.iter().try_for_each(|package| self.require_trust(package, mention))?;
        Ok(packages)
    }

    /// A crate of another user is an error, unless the command names one of its specs: to build it is to run it.
    fn require_trust(&self, package: &Package, mention: Mention<'_>) -> Result<(), Error> {
        let workspace = self.session.workspace();
        match find::foreign_crate(workspace, &package.folder).filter(|_| package.is_checker()) {
            Some(foreign) if matches!(mention, Mention::NamedSpec(it) if foreign.is_named_by(&workspace.path(it))) => {
                Ok(())
            }
            Some(foreign) => Err(Error::Usage(foreign.sentence("refused"))),
            None => Ok(()),
        }
    }

    /// Builds a crate, and looks for the name among its protocols.
    ///
    /// # Errors
    /// If it declares the protocol only in code that quorate cannot run, such as a test.
    fn likeness_in_crate(
        &self,
        package: &Package,
        name: &Spellings<'_>,
        builder: &mut Builder<'_>,
        streams: &mut Streams<'_>,
    ) -> Result<Option<Likeness>, Error> {
        let mut likeness = None;
        if package.is_checker() {
            let compiled = builder.build(&Code::Crate(Box::new(package.clone())), streams)?;
            let of_crate = name.of_crate(self.session.workspace(), package);
            likeness = name.among(&compiled.protocols).into_iter().chain(of_crate).min();
        }
        if likeness.is_some() {
            return Ok(likeness);
        }

        let Some(file) = name.both().find_map(|name| package.file_declaring(name)) else { return Ok(None) };
        let of_library = name.of_library.map(|name| {
            let words = self.words.clone().with("--load", format!("{LIBRARY_PREFIX}{name}").as_ref());
            format!("\n  for the library: {}", words.command())
        });
        Err(Error::Usage(format!(
            "`{name}` is declared in {file}, and quorate finds no binary of that crate that checks it\n  \
             run this in {folder}: {command}{of_library}",
            name = visible(name.written),
            command = package.cargo_command(&file, &self.words.quoted()),
            file = visible(&shown(self.session, &package.folder.join(file))),
            folder = visible(&shown(self.session, &package.folder)),
            of_library = of_library.unwrap_or_default(),
        )))
    }

    /// What lies around each folder, and the models that `--load` and the spec itself name.
    fn surroundings(&mut self, mention: Mention<'_>) -> Vec<Rc<Surroundings>> {
        let workspace = self.session.workspace();
        let mut named =
            Vec::from_iter(self.loaded.iter().filter(|it| !it.starts_with(LIBRARY_PREFIX)).map(PathBuf::from));
        if let Mention::NamedSpec(spec) | Mention::Spec(spec) = mention {
            named.extend(models::in_spec(workspace, spec).into_iter().map(|(_, model)| model));
        }

        let mut all = vec![Rc::new(Surroundings::of_models(workspace, named.iter().map(PathBuf::as_path)))];
        for folder in self.folders(mention) {
            let known = self.surroundings.entry(folder);
            all.push(Rc::clone(known.or_insert_with_key(|folder| Rc::new(Surroundings::of(workspace, folder)))));
        }
        all
    }

    /// The user's protocols that the name may mean, each once.
    fn candidates(&mut self, name: &Spellings<'_>, mention: Mention<'_>) -> Vec<Candidate> {
        let mut distinct: Vec<Candidate> = Vec::new();
        for surroundings in self.surroundings(mention) {
            for candidate in surroundings.candidates(self.session.workspace(), name) {
                let is_possible = match (&candidate.place, mention) {
                    // A run has the exact name of its protocol, and that of a model in Python is `raft.py`.
                    (Place::Crate(_), Mention::Run(_)) => candidate.likeness == Likeness::Same,
                    (Place::File(file), Mention::Run(_)) => surroundings.declares(file, name),
                    (Place::Crate(_), _) => true,
                    // Files are named by their paths. A bare name stands for one only in the place of the library.
                    (Place::File(_), _) => name.of_library.is_some(),
                };
                match distinct.iter_mut().find(|known| known.place.path() == candidate.place.path()) {
                    _ if !is_possible => {}
                    Some(known) => {
                        known.likeness = known.likeness.min(candidate.likeness);
                        known.is_listed |= candidate.is_listed;
                    }
                    None => distinct.push(candidate),
                }
            }
        }

        if matches!(mention, Mention::NamedSpec(_) | Mention::Spec(_)) {
            distinct.retain(|candidate| !is_other_model_of_specs(candidate));
        }
        distinct
    }

    /// The only candidate, if it is certain that the name means it, and quorate may run it.
    fn runnable(
        &self,
        candidate: &Candidate,
        name: &Spellings<'_>,
        mention: Mention<'_>,
        builder: &mut Builder<'_>,
        streams: &mut Streams<'_>,
    ) -> Result<Option<Meaning>, Error> {
        if !candidate.is_listed || candidate.likeness != Likeness::Same {
            return Ok(None);
        }

        match (&candidate.place, mention) {
            (Place::Crate(package), _) => {
                self.require_trust(package, mention)?;
                let likeness = self.likeness_in_crate(package, name, builder, streams)?;
                Ok((likeness == Some(Likeness::Same)).then(|| Meaning::Crate(package.clone())))
            }
            (Place::File(file), Mention::CommandLine | Mention::Run(_)) if !models::is_spec(file) => {
                Ok(Some(Meaning::File(file.clone())))
            }
            // A spec names a file by its path. Beside that, a bare name may well be meant for the library.
            (Place::File(_), _) => Ok(None),
        }
    }

    /// The file in Rust that a spec names, and that turns out to have the protocol of a run when it is compiled.
    fn file_with_run(
        &mut self,
        name: &Spellings<'_>,
        mention: Mention<'_>,
        builder: &mut Builder<'_>,
        streams: &mut Streams<'_>,
    ) -> Result<Option<PathBuf>, Error> {
        if !matches!(mention, Mention::Run(_)) {
            return Ok(None);
        }
        for file in self.surroundings(Mention::CommandLine).iter().flat_map(|it| it.listed_rust()) {
            if builder.build(&Code::File(file.clone()), streams)?.protocols.iter().any(|own| own == name.written) {
                return Ok(Some(file.clone()));
            }
        }
        Ok(None)
    }

    /// The command that runs the user's protocol.
    fn command_for(&self, place: &Place, name: &Spellings<'_>, mention: Mention<'_>) -> String {
        let path = shown(self.session, place.path());
        match (place, mention) {
            (Place::Crate(package), _) if !package.is_checker() => {
                let file = name.both().find_map(|name| package.file_declaring(name)).unwrap_or_default();
                format!("cd {} && {}", shell_word(&path), package.cargo_command(&file, &self.words.quoted()))
            }
            (Place::File(_), Mention::CommandLine) => self.words.with_target_renamed(name.written, &path).command(),
            (Place::File(file), _) if !is_rust(file) => format!("{} check {}", program::name(), shell_word(&path)),
            (Place::Crate(_) | Place::File(_), _) => self.words.clone().with("--load", path.as_ref()).command(),
        }
    }
}

/// Whether the specs already name this file by its path, and its own name is only a synonym of the one that is asked for. If
/// one spec has `redis.py` and another `redis-lock`, their author means two protocols.
fn is_other_model_of_specs(candidate: &Candidate) -> bool {
    candidate.is_listed && candidate.likeness == Likeness::Synonym && matches!(candidate.place, Place::File(_))
}
