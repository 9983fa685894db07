//! What the error types of the public interface have in common.

/// Lets an error type stand where users have a `String`.
///
/// The traits that users implement return their own sentence as a `String`, so `?` must convert the error to one. `expect` and
/// `main` print `Debug`, so that shows the message and not the variant.
#[macro_export]
macro_rules! public_error {
    ($error:ty) => {
        impl From<$error> for String {
            fn from(error: $error) -> Self {
                error.to_string()
            }
        }

        impl std::fmt::Debug for $error {
            fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                std::fmt::Debug::fmt(&self.to_string(), formatter)
            }
        }
    };
}
