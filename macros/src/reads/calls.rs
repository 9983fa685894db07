//! Calls of the user's own code that depend on one node, and otherwise only on constants and parameters.
//!
//! Such a call can be repeated outside of the condition, so the condition reads its result and not the whole node.

use proc_macro2::TokenStream;
use quote::{ToTokens, quote};
use syn::{Expr, ExprMethodCall, Ident};

use super::{Words, is_in};

/// With these words a body may define a name of its own, or own a node.
const UNMOVABLE: &str = "cloned const enum fn macro_rules mod static struct to_vec trait type use";
/// Functions whose result is the node again, or takes its type from where it is used.
const CONVERTING: &str = "as_ref borrow clone deref from into to_owned try_from try_into";

pub(crate) enum Call {
    Method(ExprMethodCall),
    /// The argument that is `None` is the node.
    Function(Expr, Vec<Option<Expr>>),
    /// A function in the place of a closure. `filter` gives it a reference to a reference.
    Passed(Expr),
}

impl Call {
    /// The same call for `node`, which is a `&Seen`.
    pub(crate) fn on(&self, node: &Ident) -> TokenStream {
        match self {
            Self::Method(ExprMethodCall { method, turbofish, args, .. }) => quote!(#node.#method #turbofish(#args)),
            Self::Function(function, arguments) => {
                let arguments = arguments.iter().map(|it| it.as_ref().map_or(quote!(#node), ToTokens::to_token_stream));
                quote!(#function(#(#arguments),*))
            }
            Self::Passed(function) => quote!(#function(&#node)),
        }
    }

    /// Its name in the evidence, after that of the node.
    pub(crate) fn label(&self) -> String {
        let (name, arguments) = self.parts();
        quote!(#name(#(#arguments),*)).to_string().replace(' ', "")
    }

    fn parts(&self) -> (Option<&Ident>, Vec<&Expr>) {
        match self {
            Self::Method(call) => (Some(&call.method), call.args.iter().collect()),
            Self::Function(function, arguments) => (last_name(function), arguments.iter().flatten().collect()),
            Self::Passed(function) => (last_name(function), Vec::new()),
        }
    }

    /// Whether it means the same outside of this body.
    pub(super) fn is_movable(&self, body: &Words) -> bool {
        let (Some(name), arguments) = self.parts() else { return false };
        let name = name.to_string();
        !body.0.iter().any(|word| is_in(UNMOVABLE, word))
            && !is_in(CONVERTING, &name)
            && !name.starts_with(char::is_uppercase)
            && (matches!(self, Self::Method(_)) || is_never_bound(&name, body))
            && arguments.into_iter().all(|argument| is_fixed(argument, body))
    }
}

fn last_name(expr: &Expr) -> Option<&Ident> {
    if let Expr::Path(path) = expr { path.path.segments.last().map(|segment| &segment.ident) } else { None }
}

/// Whether an expression has one value in an instance.
fn is_fixed(expr: &Expr, body: &Words) -> bool {
    match expr {
        Expr::Lit(_) => true,
        Expr::Field(field) => is_fixed(&field.base, body),
        Expr::Reference(inner) => is_fixed(&inner.expr, body),
        Expr::Paren(inner) => is_fixed(&inner.expr, body),
        Expr::Binary(both) => is_fixed(&both.left, body) && is_fixed(&both.right, body),
        _ => last_name(expr).map(Ident::to_string).is_some_and(|name| {
            (name.starts_with(char::is_uppercase) || is_in("params protocol", &name)) && is_never_bound(&name, body)
        }),
    }
}

/// Whether a name occurs only where no pattern can bind it: in a path, before `(` or `.`, or as the argument of a call.
fn is_never_bound(name: &str, Words(words): &Words) -> bool {
    let is_argument = |ix: usize| {
        let mut depth = 0;
        let open = (0..ix).rfind(|at| {
            depth += i32::from(is_in(") ] }", &words[*at])) - i32::from(is_in("( [ {", &words[*at]));
            depth < 0
        });
        open.is_some_and(|open| {
            let callee = &words[open.saturating_sub(1)];
            let is_call = words[open] == "(" && callee.starts_with(char::is_lowercase) && !is_in("for let mut", callee);
            is_call && !words[open..ix].iter().any(|word| is_in("| for let", word))
        })
    };
    // A body starts and ends with a brace.
    (1..words.len() - 1).filter(|ix| words[*ix] == name).all(|ix| {
        is_in("( .", &words[ix + 1])
            || words[ix - 1] == "."
            || words[..ix].ends_with(&[":", ":"].map(String::from))
            || is_argument(ix)
    })
}
