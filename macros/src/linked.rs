//! `linked_crates!`: the libraries that the crate is compiled against.
//!
//! Cargo keeps many builds of one library side by side, such as `libquorate-1f0c.rlib` and `libquorate-9a2e.rlib`, and
//! gives their names to no build script. A macro runs inside the compiler, so it can read them from the compiler's
//! arguments: `--extern quorate=target/release/build/quorate/1f0c/out/libquorate-1f0c.rlib`, and `-L dependency=FOLDER` for
//! each library that those need.

use proc_macro2::TokenStream;
use quote::quote;

/// An expression of the type `quorate::__private::binary::Linked`. Its lists are empty in a tool with other arguments, such as an editor.
pub(crate) fn expand() -> TokenStream {
    let args = std::env::args_os().map(|arg| arg.into_string().unwrap_or_default());
    let args: Vec<String> = args.flat_map(expanded).collect();

    let libraries = assignments(&args, "--extern").map(|(name, file)| quote!((#name, #file)));
    let folders = assignments(&args, "-L").filter(|(kind, _)| *kind == "dependency").map(|(_, folder)| folder);
    quote!(::quorate::__private::binary::Linked { libraries: &[#(#libraries),*], folders: &[#(#folders),*] })
}

/// The arguments that one stands for. Cargo writes a long command line into a file, one argument a line, and passes `@FILE`.
fn expanded(arg: String) -> Vec<String> {
    match arg.strip_prefix('@').and_then(|file| std::fs::read_to_string(file).ok()) {
        Some(lines) => lines.lines().map(str::to_owned).collect(),
        None => vec![arg],
    }
}

/// The key and the value of each `OPTION KEY=VALUE`.
fn assignments<'a>(args: &'a [String], option: &'a str) -> impl Iterator<Item = (&'a str, &'a str)> {
    args.array_windows().filter(move |[name, _]| name == option).filter_map(|[_, value]| value.split_once('='))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn arguments_in_a_file_are_read() {
        let file = std::env::temp_dir().join(format!("quorate-arguments-{}", std::process::id()));
        std::fs::write(&file, "--extern\nquorate=my target/libquorate.rlib\n").unwrap();
        let args = expanded(format!("@{}", file.display()));
        std::fs::remove_file(file).unwrap();
        assert_eq!(Vec::from_iter(assignments(&args, "--extern")), [("quorate", "my target/libquorate.rlib")]);
    }
}
