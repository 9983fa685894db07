//! The options that cargo gives the compiler for the profile `release` and the lints of a crate.

use toml_edit::Item;

use super::error::NeedsCargo;
use super::package::Package;
use crate::project::profile::{Variables, variable};

/// The keys that are passed on, each with the compiler's name for it, and cargo's default.
const PASSED_ON: [(&str, &str, &str); 2] = [("opt-level", "opt-level", "3"), ("debug", "debuginfo", "0")];
/// The keys that are on for the user's code, whatever a profile says. Without them a number that wraps, or a failed
/// `debug_assert!`, would be no violation.
pub(super) const CHECKS: [&str; 2] = ["overflow-checks", "debug-assertions"];
/// The keys that change only the speed or the size of the program, or apply to its dependencies. Any value is right.
const IGNORED: [&str; 8] =
    ["build-override", "codegen-units", "incremental", "lto", "package", "rpath", "split-debuginfo", "strip"];

/// The compiler's options for the file of a design. It has one unit, because nothing is inlined from one into another.
///
/// `-Cdebug-assertions` would also make the collections of `std` test their own unsafe code, which slows each step. The
/// `cfg` alone keeps the user's `debug_assert!`.
const OF_DESIGN: [&str; 5] = [
    "-Copt-level=3",
    "-Ccodegen-units=1",
    "-Coverflow-checks=true",
    "--cfg=debug_assertions",
    "--allow=explicit_builtin_cfgs_in_flags",
];

/// Whether the direct build is right with any value of this key.
pub(super) fn is_known(key: &str) -> bool {
    PASSED_ON.iter().any(|(known, ..)| *known == key) || CHECKS.contains(&key) || IGNORED.contains(&key)
}

/// The options for a single file, which are those of a crate from `new`.
///
/// A handler runs once for each state of its node, and is quicker to run than to optimise. The code of a design runs in
/// every step of the search.
pub(super) fn options_of_file(has_design: bool) -> Vec<String> {
    let own = if has_design {
        OF_DESIGN.map(str::to_owned).to_vec()
    } else {
        ["-Copt-level=1".to_owned()].into_iter().chain(options_of_checks()).collect()
    };
    own.into_iter().chain(["-Cstrip=debuginfo".to_owned()]).collect()
}

fn options_of_checks() -> [String; 2] {
    CHECKS.map(|key| format!("-C{key}=true"))
}

/// The options for a crate. A variable such as `CARGO_PROFILE_RELEASE_OPT_LEVEL` wins over the manifest.
///
/// # Errors
/// The first key that only cargo reads.
pub(super) fn options(package: &Package, variables: &Variables) -> Result<Vec<String>, NeedsCargo> {
    let profile = package.get(&["profile", "release"]).and_then(Item::as_table_like);
    let is_default = |key: &str, item: &Item| key == "panic" && item.as_str() == Some("unwind");
    let mut settings = profile.into_iter().flat_map(|table| table.iter());
    if let Some((key, _)) = settings.find(|(key, item)| !is_known(key) && !is_default(key, item)) {
        return Err(NeedsCargo::Key(format!("profile.release.{key}")));
    }

    // A key may have a version after the name, as in `"demo@0.1.0"`.
    let mut overridden = package.keys(&["profile", "release", "package"]);
    if let Some(own) = overridden.find(|spec| spec.split(['@', ':']).next() == Some(package.name())) {
        return Err(NeedsCargo::Key(format!("profile.release.package.{own}")));
    }

    let mut options = Vec::new();
    for (key, option, default) in PASSED_ON {
        let value = setting(package, variables, key)?.unwrap_or_else(|| default.to_owned());
        let value = match (key, value.as_str()) {
            ("debug", "true") => "2",
            ("debug", "false" | "none") => "0",
            (_, value) => value,
        };
        options.push(format!("-C{option}={value}"));
    }
    options.extend(options_of_checks());
    // Its default depends on whether the build is incremental, and a direct one of a crate is.
    options.extend(setting(package, variables, "codegen-units")?.map(|count| format!("-Ccodegen-units={count}")));
    if options.iter().any(|option| option == "-Cdebuginfo=0") {
        options.push("-Cstrip=debuginfo".to_owned());
    }
    Ok([options, lints(package)?].concat())
}

fn setting(package: &Package, variables: &Variables, key: &str) -> Result<Option<String>, NeedsCargo> {
    let name = format!("CARGO_PROFILE_RELEASE_{}", key.to_uppercase().replace('-', "_"));
    if let Some(value) = variable(variables, &name) {
        return Ok(Some(value.to_owned()));
    }

    let Some(item) = package.get(&["profile", "release", key]) else { return Ok(None) };
    let text = item.as_str().map(str::to_owned);
    let text = text.or(item.as_integer().map(|it| it.to_string())).or(item.as_bool().map(|it| it.to_string()));
    text.map(Some).ok_or_else(|| NeedsCargo::Key(format!("profile.release.{key}")))
}

/// The levels of `[lints.rust]`, by their priority. The other tables of `[lints]` are for other tools.
fn lints(package: &Package) -> Result<Vec<String>, NeedsCargo> {
    if package.get(&["lints", "workspace"]).is_some() {
        return Err(NeedsCargo::Key("lints.workspace".to_owned()));
    }

    let mut lints = Vec::new();
    for (name, item) in package.get(&["lints", "rust"]).and_then(Item::as_table_like).iter().flat_map(|it| it.iter()) {
        let level = item.get("level").unwrap_or(item).as_str();
        let level = level.filter(|level| ["allow", "warn", "deny", "forbid"].contains(level));
        let level = level.ok_or_else(|| NeedsCargo::Key(format!("lints.rust.{name}")))?;
        lints.push((item.get("priority").and_then(Item::as_integer).unwrap_or(0), format!("--{level}={name}")));
    }
    lints.sort_by_key(|(priority, _)| *priority);
    Ok(lints.into_iter().map(|(_, option)| option).collect())
}
