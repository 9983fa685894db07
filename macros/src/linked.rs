//! `linked_crates!`: the libraries that the crate is compiled against.
//!
//! Cargo keeps many builds of one library side by side, such as `libquorate-1f0c.rlib` and `libquorate-9a2e.rlib`, and
//! gives their names to no build script. A macro runs inside the compiler, so it can read them from the compiler's
//! arguments: `--extern quorate=target/release/deps/libquorate-1f0c.rlib -L dependency=target/release/deps`.

use proc_macro2::TokenStream;
use quote::quote;

/// An expression of the type `quorate::cli::Linked`. Its lists are empty in a tool with other arguments, such as an editor.
pub(crate) fn expand() -> TokenStream {
    let args: Vec<String> = std::env::args_os().map(|arg| arg.into_string().unwrap_or_default()).collect();

    let libraries = assignments(&args, "--extern").map(|(name, file)| quote!((#name, #file)));
    let folders = assignments(&args, "-L").filter(|(kind, _)| *kind == "dependency").map(|(_, folder)| folder);
    quote!(::quorate::cli::Linked { libraries: &[#(#libraries),*], folders: &[#(#folders),*] })
}

/// The key and the value of each `OPTION KEY=VALUE`.
fn assignments<'a>(args: &'a [String], option: &'a str) -> impl Iterator<Item = (&'a str, &'a str)> {
    args.windows(2).filter(move |pair| pair[0] == option).filter_map(|pair| pair[1].split_once('='))
}
