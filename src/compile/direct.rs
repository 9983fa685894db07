//! Builds a program with the compiler alone, unless the cache has it for the same inputs.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::SystemTime;

use serde::{Deserialize, Serialize};

use super::allocator;
use super::cache::{BuildFolder, MODELS, digest, time_of_command};
use super::engine::{Engine, assignment};
use super::error::BuildError;
use super::inputs::{Before, Inputs};
use super::recipe::{Priority, Recipe};
use super::tools::Tools;
use crate::text::style::{FAINT, paint};
use crate::text::visible::visible;

/// The options of every call: messages as JSON, and no work that a model does not need.
const OPTIONS: [&str; 5] = [
    "--error-format=json",
    "--json=diagnostic-rendered-ansi",
    "--emit=link,dep-info",
    "-Clto=off",
    "-Cembed-bitcode=no",
];

/// A compiled program of the user.
#[derive(Clone)]
pub(crate) struct Built {
    pub(crate) program: PathBuf,
    /// The files that it was compiled from.
    pub(crate) sources: Vec<PathBuf>,
    /// Whether it has quorate's feature `cli`.
    pub(crate) has_cli: bool,
    /// What cargo's configuration adds to the environment in which it runs.
    pub(crate) variables: BTreeMap<String, String>,
}

#[derive(Serialize, Deserialize)]
struct ModelRecord {
    time_of_command: Option<SystemTime>,
    /// A hash of the recipe, a crate's compiler, and the user's flags.
    settings: String,
    inputs: Inputs,
}

/// The code of one direct build.
pub(super) struct Sources<'a> {
    pub(super) recipe: &'a Recipe,
    /// Where the compiler runs.
    pub(super) folder: &'a Path,
    /// The files that it will probably read.
    pub(super) likely: Vec<PathBuf>,
    /// The compiler's version and platform, if the program depends on them. A crate chooses its toolchain, and a file does
    /// not. So an unchanged file needs no `rustc -vV`, which takes longer than a small check.
    pub(super) compiler: Option<String>,
}

/// Builds the code. Builds with one `key` replace each other, and reuse what an edit has not changed.
pub(super) fn build(sources: &Sources<'_>, key: &str, tools: &mut Tools<'_>) -> Result<Built, BuildError> {
    let Sources { recipe, folder, compiler, .. } = sources;
    let cache = BuildFolder::lock(MODELS, key, tools)?;
    let program = cache.path.join("program").with_extension(std::env::consts::EXE_EXTENSION);
    let settings = digest(format!("{recipe:?} {compiler:?} {:?}", tools.variable("RUSTFLAGS")).as_bytes());

    let is_current = |record: &ModelRecord| {
        record.time_of_command == time_of_command()
            && record.settings == settings
            && record.inputs.are_unchanged(folder, tools.variables)
            && program.is_file()
    };
    let record = match cache.record::<ModelRecord>() {
        Some(record) if is_current(&record) => record,
        last => {
            let earlier = last.map(|last| last.inputs.files(folder)).unwrap_or_default();
            let inputs =
                compile(sources, earlier, &cache, &program, tools).map_err(|it| it.or_full_disk(&cache.path))?;
            let record = ModelRecord { time_of_command: time_of_command(), settings, inputs };
            cache.end_build(&record)?;
            record
        }
    };

    Ok(Built { program, sources: record.inputs.files(folder), has_cli: true, variables: BTreeMap::new() })
}

/// Compiles the crate's library, if it has one, and then `program`. Returns what the compiler has read. `earlier` is
/// what it read the last time.
fn compile(
    sources: &Sources<'_>,
    earlier: Vec<PathBuf>,
    cache: &BuildFolder,
    program: &Path,
    tools: &mut Tools<'_>,
) -> Result<Inputs, BuildError> {
    let Sources { recipe, folder, compiler, likely } = sources;
    let compiler = compiler.clone().map_or_else(|| tools.compiler_version(folder), Ok)?;
    let mut engine = Engine::find(recipe.origin.as_ref(), folder, &compiler, tools)?;
    cache.begin_build()?;
    let before = Before::of(folder, earlier.into_iter().chain(likely.iter().cloned()), cache.now()?);

    let name = &recipe.crate_name;
    let out = cache.path.join("out");
    std::fs::create_dir_all(&out).map_err(BuildError::at(&out))?;
    let _ = writeln!(tools.log, "{}", paint(FAINT, format!("compiling {}", visible(&recipe.title))));

    if engine.has(allocator::LIBRARY) && allocator::is_wanted(likely) {
        add_allocator(&mut engine, folder, cache, tools)?;
    }

    let mut calls = Vec::new();
    let mut for_main = call(recipe, &engine, folder, &out, tools);
    if let Some(root) = &recipe.library {
        let mut for_library = call(recipe, &engine, folder, &out, tools);
        // Both crates have one name, so their symbols need another difference.
        for_library.args(["--crate-type=lib", "-Cmetadata=lib"]).arg(root);
        calls.push(for_library);
        for_main.arg("--extern").arg(assignment(name, &out.join(format!("lib{name}.rlib"))));
    }
    for_main.env("CARGO_BIN_NAME", &recipe.title).arg("--").arg(&recipe.main);
    calls.push(for_main);

    let mut inputs = Inputs::default();
    let list = out.join(name).with_extension("d");
    for rustc in calls {
        tools.run(rustc)?;
        inputs.add(&std::fs::read_to_string(&list).map_err(BuildError::at(&list))?, &before, tools.variables);
    }

    // Another command may start the program at any time, and must not find half of it.
    let linked = out.join(name).with_extension(std::env::consts::EXE_EXTENSION);
    std::fs::rename(linked, program).map_err(BuildError::at(program))?;
    Ok(inputs)
}

/// Compiles the crate that declares the [allocator], and puts it in the place of the engine's `quorate`.
fn add_allocator(
    engine: &mut Engine,
    folder: &Path,
    cache: &BuildFolder,
    tools: &mut Tools<'_>,
) -> Result<(), BuildError> {
    cache.write("allocator.rs", allocator::SOURCE)?;
    let out = cache.path.join("allocator");
    std::fs::create_dir_all(&out).map_err(BuildError::at(&out))?;

    let mut rustc = tools.rustc(folder);
    rustc.args(OPTIONS).args(["--crate-name=quorate", "--crate-type=lib", "--edition=2024", "-Copt-level=3"]);
    // Both crates have one name, so their symbols need another difference.
    rustc.arg("-Cmetadata=allocator").arg("--out-dir").arg(&out).arg(cache.path.join("allocator.rs"));
    engine.offer(&["quorate", allocator::LIBRARY], &mut rustc);
    tools.run(rustc)?;

    engine.replace("quorate", out.join("libquorate.rlib"));
    Ok(())
}

/// A call of the compiler that writes into `out`. It still lacks its source file.
fn call(recipe: &Recipe, engine: &Engine, folder: &Path, out: &Path, tools: &Tools<'_>) -> Command {
    let mut rustc = tools.rustc(folder);
    rustc.args(OPTIONS).args(&recipe.options).args(["--crate-name", &recipe.crate_name, "--edition", &recipe.edition]);
    rustc.arg("--out-dir").arg(out);
    if recipe.priority == Priority::QuickBuild {
        rustc.arg(assignment("-Cincremental", &out.with_file_name("incremental")));
    }
    engine.offer(&recipe.dependencies, &mut rustc);

    rustc.args(tools.variable("RUSTFLAGS").unwrap_or_default().split_whitespace());
    rustc.envs(&recipe.variables).env("CARGO_MANIFEST_DIR", folder);
    rustc
}
