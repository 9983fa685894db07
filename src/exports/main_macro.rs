//! The macro `main!`.

/// Defines `main` with the whole command line, and `CATALOGUE` with these protocols, for
/// [`assert_spec!`](crate::assert_spec).
///
/// ```ignore
/// quorate::main!(Counter, lock::Lock);
/// ```
#[macro_export]
macro_rules! main {
    ($($protocol:ty),+ $(,)?) => {
        /// The protocols of this program.
        pub const CATALOGUE: &[&dyn $crate::cluster::Entry] = &[$($crate::cluster::entry::<$protocol>()),+];

        fn main() -> ::std::process::ExitCode {
            $crate::cli::main(CATALOGUE)
        }
    };
}
