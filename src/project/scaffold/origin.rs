//! Where a new crate gets quorate from.

use std::path::{Path, PathBuf};

use toml_edit::{DocumentMut, Item, Value};

use super::workflow::{self, Workflow};
use crate::project::Error;
use crate::project::packages::BELOW_TOOLKIT;

/// The source of quorate: a checkout, a git repository or a registry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Origin(Source);

#[derive(Clone, Debug, PartialEq, Eq)]
enum Source {
    Checkout(PathBuf),
    /// The unpacked package `quorate`. The other packages are beside it.
    Package(PathBuf),
    Git {
        url: String,
        revision: Option<String>,
    },
    Registry,
}

impl Origin {
    /// `named` is a folder relative to `base`, or a git URL with an optional `#REVISION`. Without it, this is the source
    /// of the running program. A build for other machines sets that with the variable `QUORATE_ORIGIN`.
    ///
    /// # Errors
    /// If a folder does not have quorate.
    pub fn find(named: Option<&str>, base: &Path) -> Result<Self, Error> {
        let built_in = Path::new(env!("CARGO_MANIFEST_DIR"));
        let source = match named.or(option_env!("QUORATE_ORIGIN")) {
            Some(url) if url.contains("://") => git(url),
            // Cargo needs a URL in place of git's short form.
            Some(short) if short.starts_with("git@") => git(&format!("ssh://{}", short.replacen(':', "/", 1))),
            Some(path) => folder(&base.join(path)).ok_or_else(|| {
                Error::Usage(format!("{path} is neither a git URL nor a folder with the Cargo.toml of quorate"))
            })?,
            None if built_in.ancestors().nth(2).is_some_and(|up| up.ends_with("registry/src")) => Source::Registry,
            None => installed().or_else(|| folder(built_in)).ok_or_else(|| {
                let gone = built_in.display();
                Error::Usage(format!(
                    "this program was built in {gone}, which is gone: name quorate's source with `--quorate`"
                ))
            })?,
        };
        Ok(Self(source))
    }

    pub(super) fn is_local(&self) -> bool {
        match &self.0 {
            Source::Checkout(_) | Source::Package(_) => true,
            Source::Git { url, .. } => url.starts_with("file://"),
            Source::Registry => false,
        }
    }

    /// The folder of a package of quorate, if its source is one.
    pub(crate) fn folder_of(&self, package: &str) -> Option<PathBuf> {
        match &self.0 {
            Source::Checkout(root) if package == "quorate" => Some(root.clone()),
            Source::Checkout(root) => Some(root.join("models/stores")),
            Source::Package(quorate) => Some(beside(quorate, package)),
            Source::Git { .. } | Source::Registry => None,
        }
    }

    /// The text of quorate's own `Cargo.lock`: that of its folder, or else the one that this program was built with.
    pub(crate) fn versions(&self) -> Option<String> {
        let of_folder = self.folder_of("quorate").and_then(|it| std::fs::read_to_string(it.join("Cargo.lock")).ok());
        of_folder.or_else(|| crate::program::versions().map(str::to_owned))
    }

    /// The line of `[dependencies]` for `quorate` or `quorate-stores`. `more` follows the source.
    pub(super) fn dependency(&self, package: &str, more: &str) -> String {
        let source = match &self.0 {
            Source::Checkout(_) | Source::Package(_) => by_path(&self.folder_of(package).unwrap_or_default()),
            Source::Git { url, revision } => {
                let revision = revision
                    .as_ref()
                    .map(|revision| format!(", {} = {}", key_of(url, revision), Value::from(revision)));
                format!("git = {}{}", Value::from(url), revision.unwrap_or_default())
            }
            Source::Registry => format!("version = \"={}\"", env!("CARGO_PKG_VERSION")),
        };
        format!("{package} = {{ {source}{more} }}")
    }

    /// What follows the dependencies: packages name one another by version, as if they were in a registry.
    pub(crate) fn patches(&self) -> String {
        let Source::Package(_) = &self.0 else { return String::new() };
        let lines = BELOW_TOOLKIT.map(|package| self.dependency(package, ""));
        format!("\n\n[patch.crates-io]\n{}", lines.join("\n"))
    }

    /// The text of a workflow for GitHub Actions that installs quorate from here, and checks models in Python.
    #[doc(hidden)]
    pub fn python_workflow(&self) -> String {
        self.workflow().unwrap_or_else(|| Workflow::from_git(None)).alone()
    }

    /// The workflow for models in Python, if other machines can reach this source.
    fn workflow(&self) -> Option<Workflow> {
        match &self.0 {
            Source::Git { url, revision } if !self.is_local() => {
                let revision = revision.as_ref().map(|revision| format!("#{revision}")).unwrap_or_default();
                Some(Workflow::from_git(Some(&format!("{url}{revision}"))))
            }
            Source::Registry => Some(Workflow::from_registry()),
            Source::Checkout(_) | Source::Package(_) | Source::Git { .. } => None,
        }
    }

    /// The workflow of a folder with models in Python, and a note if it needs a setting. `named` and `base` are as for
    /// [`find`](Self::find). A model needs no source of quorate, and a binary from a wheel has none.
    pub(super) fn find_workflow(named: Option<&str>, base: &Path) -> Result<(Workflow, &'static str), Error> {
        let origin = Self::find(named, base);
        let origin = if named.is_some() { Some(origin?) } else { origin.ok() };
        let note = "note: the workflow needs a git URL of quorate: set SOURCE in its file, or name one with \
                    `--quorate`\n";
        Ok(origin.and_then(|origin| origin.workflow()).map_or_else(|| (Workflow::from_git(None), note), |it| (it, "")))
    }

    /// The text of that workflow and its note, for the protocol libraries of earlier releases.
    ///
    /// # Errors
    /// If a named folder does not have quorate.
    #[doc(hidden)]
    pub fn workflow_for_models(named: Option<&str>, base: &Path) -> Result<(String, &'static str), Error> {
        Self::find_workflow(named, base).map(|(workflow, note)| (workflow.alone(), note))
    }
}

/// Reading the manifests that have such lines.
#[cfg(feature = "cli")]
impl Origin {
    /// The source in the line of `[dependencies]` for `quorate`, of the crate in `base`. `None` for a folder that lacks
    /// quorate, and for another version in a registry.
    pub(crate) fn of_dependency(line: &Item, base: &Path) -> Option<Self> {
        let [path, url, revision, version] = ["path", "git", "rev", "version"].map(|key| line.get(key)?.as_str());
        let source = match (path, url) {
            (Some(path), _) => folder(&base.join(path))?,
            (None, Some(url)) => Source::Git { url: url.to_owned(), revision: revision.map(str::to_owned) },
            (None, None) if version?.strip_prefix('=')? == env!("CARGO_PKG_VERSION") => Source::Registry,
            (None, None) => return None,
        };
        Some(Self(source))
    }

    /// Whether the line for `quorate` or `quorate-stores`, of the crate in `base`, takes that package from here.
    pub(crate) fn provides(&self, package: &str, line: &Item, base: &Path) -> bool {
        match (line.get("path").and_then(Item::as_str), self.folder_of(package)) {
            (Some(path), Some(own)) => crate::project::trust::is_same_file(&base.join(path), &own),
            _ => Self::of_dependency(line, base).as_ref() == Some(self),
        }
    }

    /// Whether this is one commit of a repository, whose sources never change.
    pub(crate) fn is_commit(&self) -> bool {
        matches!(&self.0, Source::Git { revision: Some(revision), .. } if is_hash(revision))
    }
}

fn is_hash(revision: &str) -> bool {
    revision.bytes().all(|byte| byte.is_ascii_hexdigit())
}

/// Cargo's key for a revision: its `rev` finds commits and tags, but no branches. Only the repository knows which a name is.
fn key_of(url: &str, revision: &str) -> &'static str {
    if is_hash(revision) {
        return "rev";
    }
    let branch = format!("refs/heads/{revision}");
    let tag = format!("refs/tags/{revision}");
    let listed = workflow::git(Path::new("."), &["ls-remote", "--", url, &branch, &tag]).unwrap_or_default();

    // As in git, a tag hides a branch of the same name.
    let names: Vec<&str> = listed.lines().filter_map(|line| line.split('\t').nth(1)).collect();
    if names == [branch.as_str()] { "branch" } else { "rev" }
}

fn by_path(path: &Path) -> String {
    format!("path = {}", Value::from(path.to_string_lossy().as_ref()))
}

/// `quorate-core-0.1.0` is beside `quorate-0.1.0`.
fn beside(quorate: &Path, package: &str) -> PathBuf {
    quorate.with_file_name(quorate.file_name().unwrap_or_default().to_string_lossy().replacen("quorate", package, 1))
}

fn git(url: &str) -> Source {
    let (url, revision) = url.split_once('#').map_or((url, None), |(url, revision)| (url, Some(revision.to_owned())));
    Source::Git { url: url.to_owned(), revision }
}

fn folder(path: &Path) -> Option<Source> {
    let manifest: DocumentMut = std::fs::read_to_string(path.join("Cargo.toml")).ok()?.parse().ok()?;
    let path = path
        .canonicalize()
        .ok()
        .filter(|_| manifest.get("package").and_then(|package| package.get("name")?.as_str()) == Some("quorate"))?;
    Some(if path.join("Cargo.toml.orig").exists() { Source::Package(path) } else { Source::Checkout(path) })
}

/// The git repository from which `cargo install` has built this program. Cargo records it beside the folder `bin`.
fn installed() -> Option<Source> {
    let program = std::env::current_exe().ok()?;
    let record = std::fs::read_to_string(program.parent()?.with_file_name(".crates.toml")).ok()?;
    recorded(&record, program.file_name()?.to_str()?)
}

fn recorded(record: &str, program: &str) -> Option<Source> {
    let record: DocumentMut = record.parse().ok()?;
    let has_program =
        |programs: &Item| programs.as_array().into_iter().flatten().any(|one| one.as_str() == Some(program));
    let (package, _) = record.get("v1")?.as_table()?.iter().find(|(_, programs)| has_program(programs))?;
    let (url, revision) =
        package.strip_prefix("quorate-models ")?.split_once("(git+")?.1.strip_suffix(')')?.split_once('#')?;
    // The query names a branch or a tag. The revision is more exact.
    Some(git(&format!("{}#{revision}", url.split('?').next()?)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line(named: &str) -> String {
        Origin::find(Some(named), Path::new(".")).unwrap().dependency("quorate", "")
    }

    #[test]
    fn a_url_becomes_a_git_dependency_and_stays_text() {
        assert_eq!(
            line("https://example.org/q.git#abc"),
            r#"quorate = { git = "https://example.org/q.git", rev = "abc" }"#
        );
        assert_eq!(line("git@example.org:team/q"), r#"quorate = { git = "ssh://git@example.org/team/q" }"#);
        let odd = "file:///a\" }\n[evil]";
        let manifest: DocumentMut = line(odd).parse().unwrap();
        assert_eq!((manifest.len(), manifest["quorate"]["git"].as_str()), (1, Some(odd)));
    }

    #[test]
    fn a_program_installed_from_git_names_its_revision() {
        let record = r#"[v1]
"other 1.0.0 (git+https://example.org/other#111)" = ["other"]
"quorate-models 0.1.0 (git+https://example.org/q?branch=main#222)" = ["quorate"]
"#;
        assert_eq!(recorded(record, "quorate"), Some(git("https://example.org/q#222")));
        // Another program's repository is not quorate's.
        assert_eq!(recorded(record, "other"), None);
    }

    #[test]
    fn unpacked_packages_are_patched_in() {
        let origin = Origin(Source::Package("/in/quorate-0.1.0".into()));
        assert_eq!(
            origin.dependency("quorate-stores", ""),
            r#"quorate-stores = { path = "/in/quorate-stores-0.1.0" }"#
        );
        assert!(origin.patches().contains(r#"quorate-core = { path = "/in/quorate-core-0.1.0" }"#));
    }
}
