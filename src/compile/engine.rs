//! The compiled libraries that a model is linked with: those of the installation, or else a build in the user's cache.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::SystemTime;

use serde::{Deserialize, Serialize};

use super::cache::{BuildFolder, ENGINES, time_of_command};
use super::error::BuildError;
use super::tools::{Artifact, Tools};
use crate::program::Linked;
use crate::project::Origin;
use crate::project::scaffold::engine_manifest;

/// The crates that a model can use without cargo.
pub(super) const LIBRARIES: [&str; 4] = ["quorate", "quorate_stores", "serde", "stateright"];

/// More than the compiler writes for an empty program.
const PROBE_BYTES: usize = 64 << 10;

/// One build of the [`LIBRARIES`].
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Engine {
    /// Each file with the name of its crate: an `.rlib`, and an `.rmeta` if cargo keeps the metadata out of that.
    libraries: Vec<(String, PathBuf)>,
    /// Where their own dependencies are.
    folders: BTreeSet<PathBuf>,
}

#[derive(Serialize, Deserialize)]
struct EngineRecord {
    time_of_command: Option<SystemTime>,
    engine: Engine,
}

impl Engine {
    /// The engine for the code in `folder`. `origin` is `None` for the sources of the running command.
    pub(super) fn find(
        origin: Option<&Origin>,
        folder: &Path,
        compiler: &str,
        tools: &mut Tools<'_>,
    ) -> Result<Self, BuildError> {
        let installed = Self::of_installation(tools.linked);
        if origin.is_none() && installed.is_usable(tools.rustc(folder))? {
            return Ok(installed);
        }

        let origin = origin.cloned().or_else(|| Origin::find(None, folder).ok());
        let origin = origin.ok_or_else(|| BuildError::NoSources(env!("CARGO_MANIFEST_DIR").into()))?;
        let cache = BuildFolder::lock(ENGINES, &format!("{compiler}{}", engine_manifest(&origin)), tools)?;
        if let Some(record) = cache.record::<EngineRecord>()
            && record.time_of_command == time_of_command()
            && record.engine.is_usable(tools.rustc(folder))?
        {
            return Ok(record.engine);
        }

        cache.begin_build()?;
        let engine = Self::build(&origin, &cache, folder, tools)?;
        let record = EngineRecord { time_of_command: time_of_command(), engine };
        cache.end_build(&record)?;
        Ok(record.engine)
    }

    /// Lets a call of the compiler use these of the [`LIBRARIES`].
    pub(super) fn offer(&self, names: &[&str], rustc: &mut Command) {
        for (name, file) in self.libraries.iter().filter(|(name, _)| names.contains(&name.as_str())) {
            rustc.arg("--extern").arg(assignment(name, file));
        }
        // With a folder for each library, cargo lists none for the direct dependencies. But those need one another.
        let of_libraries = self.libraries.iter().filter_map(|(_, file)| file.parent());
        for folder in BTreeSet::from_iter(self.folders.iter().map(PathBuf::as_path).chain(of_libraries)) {
            rustc.arg("-L").arg(assignment("dependency", folder));
        }
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.libraries.iter().any(|(own, _)| own == name)
    }

    /// Offers another file under the name of one of its libraries.
    pub(super) fn replace(&mut self, name: &str, file: PathBuf) {
        let (replaced, others): (Vec<_>, _) = self.libraries.drain(..).partition(|(own, _)| own == name);
        self.folders.extend(replaced.iter().filter_map(|(_, file)| Some(file.parent()?.to_owned())));
        self.libraries = [others, vec![(name.to_owned(), file)]].concat();
    }

    fn of_installation(linked: Linked) -> Self {
        Self {
            libraries: linked.libraries.iter().map(|&(name, file)| (name.to_owned(), file.into())).collect(),
            folders: linked.folders.iter().map(PathBuf::from).collect(),
        }
    }

    /// Whether the compiler would link a program that only names the libraries. It refuses if a file is gone,
    /// is from another compiler, lacks its code, or aborts at a panic. So no list of such causes is needed.
    fn is_usable(&self, mut rustc: Command) -> Result<bool, BuildError> {
        let scratch = tempfile::tempdir().map_err(BuildError::no_scratch)?;
        let probe = scratch.path().join("probe.rs");
        let source = LIBRARIES.map(|name| format!("use {name} as _;\n")).concat() + "fn main() {}\n";
        // The padding shows that there is room for the compiler's output, so that a full disk is not blamed on the engine.
        std::fs::write(&probe, " ".repeat(PROBE_BYTES)).map_err(BuildError::no_scratch)?;
        std::fs::write(&probe, source).map_err(BuildError::no_scratch)?;

        self.offer(&LIBRARIES, &mut rustc);
        // The compiler makes some of its tests only before it links. The linker itself would only take time.
        rustc.args(cfg!(unix).then_some("-Clinker=true"));
        rustc.args(["--edition=2024", "--out-dir"]).arg(scratch.path()).arg(&probe);
        Ok(rustc.output().is_ok_and(|output| output.status.success()))
    }

    /// Lets cargo build an empty crate that depends on the libraries, with the toolchain of `folder`.
    fn build(origin: &Origin, cache: &BuildFolder, folder: &Path, tools: &mut Tools<'_>) -> Result<Self, BuildError> {
        tools.note(&format!(
            "compiling quorate's engine into {}\n  that takes some minutes, once: all your models share it",
            cache.path.display()
        ));

        cache.write("Cargo.toml", engine_manifest(origin))?;
        cache.write("lib.rs", "")?;
        // These versions are tested, and the installation has downloaded them.
        if let Some(versions) = origin.versions() {
            cache.write("Cargo.lock", versions)?;
        }

        let mut cargo = tools.cargo_build(folder);
        cargo.arg("--manifest-path").arg(cache.path.join("Cargo.toml"));
        cargo.arg("--target-dir").arg(cache.path.join("target"));
        // A search catches the panics of a model, whatever the user's configuration asks of other programs.
        cargo.args(["--config", "profile.release.panic='unwind'"]);
        match tools.run(cargo).map_err(|error| error.or_full_disk(&cache.path)) {
            Ok(artifacts) => Ok(Self::of_artifacts(artifacts)),
            Err(BuildError::Rejected(_)) => Err(BuildError::NoEngine(cache.path.clone())),
            Err(other) => Err(other),
        }
    }

    fn of_artifacts(artifacts: Vec<Artifact>) -> Self {
        let mut engine = Self::default();
        for Artifact { target, filenames, .. } in artifacts {
            engine.folders.extend(filenames.iter().filter_map(|file| Some(file.parent()?.to_owned())));

            let files =
                filenames.into_iter().filter(|file| file.extension().is_some_and(|it| it == "rlib" || it == "rmeta"));
            engine.libraries.extend(files.map(|file| (target.name.clone(), file)));
        }
        engine
    }
}

/// The argument `KEY=PATH`.
pub(super) fn assignment(key: &str, path: &Path) -> OsString {
    let mut argument = OsString::from(format!("{key}="));
    argument.push(path);
    argument
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::*;

    /// An engine of empty libraries, which the compiler has built with these options.
    fn built_in(folder: &Path, options: &[&str]) -> Engine {
        std::fs::write(folder.join("lib.rs"), "").unwrap();
        let mut engine = Engine::default();
        for name in LIBRARIES {
            let mut rustc = Command::new("rustc");
            rustc.args(["lib.rs", "--crate-type=lib", "--emit=metadata,link", "--crate-name", name]).args(options);
            assert!(rustc.current_dir(folder).status().unwrap().success());
            // In the order in which cargo passes them.
            engine
                .libraries
                .extend(["rlib", "rmeta"].map(|it| (name.to_owned(), folder.join(format!("lib{name}.{it}")))));
        }
        engine
    }

    #[test]
    fn an_engine_that_cannot_be_linked_is_not_usable() {
        let scratch = tempfile::tempdir().unwrap();
        let is_usable = |engine: &Engine| engine.is_usable(Command::new("rustc")).unwrap();

        let mut engine = built_in(scratch.path(), &[]);
        assert!(is_usable(&engine));
        engine.libraries.retain(|(_, file)| file.extension().is_some_and(|it| it == "rmeta"));
        assert!(!is_usable(&engine));

        assert!(!is_usable(&built_in(scratch.path(), &["-Cpanic=abort"])));
    }
}
