//! Do the default and the bounds of a parameter use something that has no value yet?
//!
//! They are part of the schema, which exists before any instance. So in `params { n = 3 in 1..=5, q = n / 2 + 1 }` the
//! default of `q` cannot follow `-p n=5`. The error advises `let q: usize = params.n / 2 + 1;`, which can.
//!
//! A macro cannot see whether `n` is also a constant of the module, which a default may use. So the compiler decides:
//! `n` becomes an expression that is the constant if there is one, and otherwise an error with that advice.

use proc_macro2::{Delimiter, Group, Spacing, TokenStream, TokenTree};
use quote::{ToTokens, quote_spanned};
use syn::{BinOp, Error, Expr, Ident, Type, UnOp, parse_quote};

use crate::reads::Words;
use crate::syntax::{Declaration, Param};

/// Makes each use of a parameter, a role or a `let` in a default or in bounds an error, unless it names a constant.
///
/// Returns the errors that are certain without the compiler.
pub(crate) fn repair(declaration: &mut Declaration) -> Vec<Error> {
    let mut names: Vec<String> = declaration.names().map(Ident::to_string).collect();
    let params = declaration.params.here();
    let types: Vec<(Ident, Type)> = params.iter().map(|param| (param.ident.clone(), param.ty.clone())).collect();

    // A parameter such as `rounds = rounds` shows that there is a constant with its name.
    let variables = params.iter().filter(|param| !Words::of(param.default.to_token_stream()).names(&param.ident));
    names.extend(variables.map(|param| param.ident.to_string()));
    names.push("params".to_owned());
    // A name with a capital may be that of a constant in a function.
    names.retain(|name| !name.contains(char::is_uppercase));

    let mut mistakes = Vec::new();
    for param in params {
        if is_count(&param.ty) && param.bounds.is_none() {
            mistakes.extend(repair_without_bounds(param, &types, &names));
        } else {
            require_constants(param, &names);
        }
    }
    mistakes
}

fn is_count(ty: &Type) -> bool {
    matches!(ty, Type::Path(ty) if ty.path.is_ident("usize"))
}

/// A number without bounds is wrong whatever its default names. If that is one of `names`, the author wants a `let`.
///
/// The parameter then gets a constant default and constant bounds, so that no error follows from the returned one.
fn repair_without_bounds(param: &mut Param, types: &[(Ident, Type)], names: &[String]) -> Option<Error> {
    let mut first_used = None;
    replace_variables(&param.default, names, &mut |used| first_used.get_or_insert(used.clone()).to_token_stream());
    let used = first_used?;

    param.ty = intended_type(param, types);
    param.bounds = is_count(&param.ty).then(|| parse_quote!(0..=usize::MAX));
    param.default = parse_quote!(::core::option::Option::unwrap(::core::option::Option::None));
    Some(Error::new(used.span(), default_advice(param, &used)))
}

/// Lets the compiler refuse each of `names` in the default and the bounds that is no constant.
fn require_constants(param: &mut Param, names: &[String]) {
    param.default =
        replace_variables(&param.default, names, &mut |used| constant_or_error(used, &default_advice(param, used)));

    if let Some(bounds) = &param.bounds {
        let checked =
            replace_variables(bounds, names, &mut |used| constant_or_error(used, &bounds_advice(param, used)));
        param.bounds = Some(checked);
    }
}

fn default_advice(Param { ident, ty, .. }: &Param, used: &Ident) -> String {
    let ty = ty.to_token_stream();
    format!(
        "the default of `{ident}` cannot use `{used}`: compute it after `params {{ ... }}` with \
         `let {ident}: {ty} = ...;`, where a parameter is `params.name`, and read it as `cx.{ident}`"
    )
}

fn bounds_advice(Param { ident, .. }: &Param, used: &Ident) -> String {
    format!(
        "the bounds of `{ident}` cannot use `{used}`: write constant bounds, and after `params {{ ... }}` a \
         `require params.{ident} <= ..., \"why\";`"
    )
}

/// An expression that is the module's constant `name`. Without one, it is a single error that says `message`.
///
/// The import in the inner block hides the placeholder if the module has that name. A constant then finds the method
/// of the trait. The placeholder finds its own method first, whose bound nothing meets.
fn constant_or_error(name: &Ident, message: &str) -> TokenStream {
    // The attribute reads its message as a format string.
    let message = message.replace('{', "{{").replace('}', "}}");
    quote_spanned!(name.span()=> ({
        #[allow(dead_code, non_upper_case_globals, unused_imports)]
        let constant_of_module = {
            #[diagnostic::on_unimplemented(message = #message, label = "this has no value yet")]
            trait HasValue { type Value; }
            struct Placeholder;
            impl Placeholder {
                fn into_constant<T: HasValue>(self, _: T) -> T::Value { ::core::unreachable!() }
            }
            trait Constant: ::core::marker::Sized {
                fn into_constant(self, (): ()) -> Self { self }
            }
            impl<T> Constant for T {}

            const #name: Placeholder = Placeholder;
            { use self::*; #name }.into_constant(())
        };
        constant_of_module
    }))
}

/// The type that the author expects of a parameter whose default uses another one. The parser has assumed `usize`.
fn intended_type(param: &Param, types: &[(Ident, Type)]) -> Type {
    let copied = match &param.default {
        Expr::Unary(unary) if matches!(unary.op, UnOp::Not(_)) => return parse_quote!(bool),
        Expr::Binary(binary) if gives_bool(binary.op) => return parse_quote!(bool),
        Expr::Path(path) => path.path.get_ident(),
        Expr::Field(field) => match &field.member {
            syn::Member::Named(name) => Some(name),
            syn::Member::Unnamed(_) => None,
        },
        _ => None,
    };
    types.iter().find(|(name, _)| Some(name) == copied).map_or(&param.ty, |(_, ty)| ty).clone()
}

fn gives_bool(operator: BinOp) -> bool {
    use BinOp::{And, Eq, Ge, Gt, Le, Lt, Ne, Or};
    matches!(operator, And(_) | Or(_) | Eq(_) | Ne(_) | Lt(_) | Le(_) | Gt(_) | Ge(_))
}

/// Replaces each of `names` that an expression uses as a variable. One that may bind variables itself stays as it is.
fn replace_variables(expr: &Expr, names: &[String], replacement: &mut Replacement<'_>) -> Expr {
    let tokens = expr.to_token_stream();
    let text = tokens.to_string().replace("||", "");
    let may_bind = text.contains('|')
        || text.split(|char: char| !char.is_alphanumeric() && char != '_').any(|word| BINDERS.contains(&word));
    if may_bind {
        return expr.clone();
    }
    // Some places take only a name, such as the field in `Size { n }`.
    syn::parse2(replace_in(tokens, names, replacement)).unwrap_or_else(|_| expr.clone())
}

type Replacement<'a> = dyn FnMut(&Ident) -> TokenStream + 'a;

/// The keywords of the expressions that bind variables, beside closures.
const BINDERS: [&str; 4] = ["let", "match", "for", "fn"];

/// Replaces each of `names` in `tokens` that is no field, function, macro or part of a path.
fn replace_in(tokens: TokenStream, names: &[String], replacement: &mut Replacement<'_>) -> TokenStream {
    let tokens: Vec<TokenTree> = tokens.into_iter().collect();
    let mut replaced = TokenStream::new();
    for (ix, token) in tokens.iter().enumerate() {
        let before = &tokens[..ix];
        let after = &tokens[ix + 1..];
        replaced.extend(match token {
            TokenTree::Group(group) if takes_any_expression(group, before) => {
                let mut inner = Group::new(group.delimiter(), replace_in(group.stream(), names, replacement));
                inner.set_span(group.span());
                inner.into_token_stream()
            }
            TokenTree::Ident(ident) if names.contains(&ident.to_string()) && stands_alone(before, after) => {
                replacement(ident)
            }
            _ => token.to_token_stream(),
        });
    }
    replaced
}

/// The arguments of a macro need not be expressions, and the length of an array cannot call a method.
fn takes_any_expression(group: &Group, before: &[TokenTree]) -> bool {
    let is_of_macro = ends_with(before, '!') && matches!(before, [.., TokenTree::Ident(_), _]);
    !is_of_macro && group.delimiter() != Delimiter::Bracket
}

/// Whether the name between these tokens is a value of its own. In `a.n`, `a::n`, `n::a`, `n: 1`, `n()` and `n!` it is not.
fn stands_alone(before: &[TokenTree], after: &[TokenTree]) -> bool {
    let is_member = ends_with(before, '.') && !ends_with(&before[..before.len() - 1], '.');
    let is_prefix = match after.first() {
        Some(TokenTree::Group(group)) => group.delimiter() == Delimiter::Parenthesis,
        Some(TokenTree::Punct(punct)) => {
            punct.as_char() == ':' || punct.as_char() == '!' && punct.spacing() == Spacing::Alone
        }
        _ => false,
    };
    !is_member && !ends_with(before, ':') && !is_prefix
}

fn ends_with(tokens: &[TokenTree], char: char) -> bool {
    matches!(tokens.last(), Some(TokenTree::Punct(punct)) if punct.as_char() == char)
}
