//! Mistakes in a declaration that parses.
//!
//! Each mistake is repaired, or its part removed, so that the compiler reports nothing that only follows from it.

use proc_macro2::{TokenStream, TokenTree};
use quote::ToTokens;
use syn::{Error, Expr, ExprLit, Ident, Lit, RangeLimits, Type, parse_quote};

use crate::reads::Words;
use crate::syntax::{ARGUMENTS, Declaration, Param, Property, RoleBody, Setup, hint, item_fields, item_ident};
use crate::{defaults, stores};

/// Types that cannot be part of a state, the type to use, and the reason.
const UNFIT: [(&str, &str, &str); 4] = [
    ("HashMap", "BTreeMap", "its order differs from run to run"),
    ("HashSet", "BTreeSet", "its order differs from run to run"),
    ("f32", "i32", "floats have no exact equality"),
    ("f64", "i64", "floats have no exact equality"),
];

/// The generated names that handlers use.
const GENERATED: [&str; 2] = ["Cx", "Role"];

pub(crate) fn repair(declaration: &mut Declaration) -> Vec<Error> {
    let mut mistakes = defaults::repair(declaration);
    let mut report = |at: &dyn ToTokens, message: String| mistakes.push(Error::new_spanned(at, message));
    declaration.params.here().iter_mut().for_each(|param| bounds(param, &mut report));
    roles(declaration, &mut report);
    storage(declaration, &mut report);
    stores::add_variants(declaration, &mut report);
    types(declaration, &mut report);
    names(declaration, &mut report);
    mistakes
}

type Report<'a> = dyn FnMut(&dyn ToTokens, String) + 'a;

fn number(expr: &Expr) -> Option<usize> {
    if let Expr::Lit(ExprLit { lit: Lit::Int(number), .. }) = expr { number.base10_parse().ok() } else { None }
}

fn bounds(param: &mut Param, report: &mut Report<'_>) {
    let Param { ident, default, ty, .. } = &*param;
    let is_count = matches!(ty, Type::Path(ty) if ty.path.is_ident("usize"));
    match &param.bounds {
        Some(_) if !is_count => report(ty, format!("`{ident}` has bounds, so its type must be `usize`")),
        None if !is_count => return,
        None => report(default, format!("a number needs bounds, as in `{ident} = 2 in 1..=4`")),
        Some(Expr::Range(range)) if matches!(range.limits, RangeLimits::HalfOpen(_)) => {
            report(range, "bounds include their end: write `..=`".to_owned());
        }
        Some(Expr::Range(range)) => {
            let [start, end] = [&range.start, &range.end].map(|bound| bound.as_deref().and_then(number));
            let (Some(start), Some(end), Some(value)) = (start, end, number(default)) else { return };
            if (start..=end).contains(&value) {
                return;
            }
            report(default, format!("the default of `{ident}` is not in {start}..={end}"));
        }
        Some(_) => return,
    }
    (param.ty, param.bounds) = (parse_quote!(usize), Some(parse_quote!(0..=usize::MAX)));
}

fn roles(declaration: &mut Declaration, report: &mut Report<'_>) {
    let by_hand = declaration.actor().is_some();
    if by_hand && declaration.has_two_histories() {
        let advice = "give the history a field of the type `Operations`, and leave out `calls`";
        report(&declaration.calls.take(), format!("`calls` beside `history` needs roles with fields: {advice}"));
    }

    let is_calls_taken = declaration.has_two_histories();
    let mut seen: Vec<Ident> = Vec::new();
    declaration.setup.retain(|setup| {
        let Setup::Role(role) = setup else { return true };
        let name = &role.ident;
        let mistake = if seen.contains(name) {
            format!("there is a role `{name}` already")
        } else if ARGUMENTS.iter().chain(&["deviations", "id", "index", "peers"]).any(|taken| name == taken)
            || is_calls_taken && name == "calls"
        {
            format!("`{name}` has another meaning in a protocol: give the role another name")
        } else if matches!(role.body, RoleBody::Actor(_)) != by_hand {
            "either all roles have fields, or all are actors after `=`".to_owned()
        } else {
            seen.push(name.clone());
            return true;
        };
        report(name, mistake);
        false
    });
    if seen.is_empty() {
        report(&declaration.ident, "a protocol needs a role, as in `role server: Server { number: u8 }`".to_owned());
    }
}

/// A node has one disk, so either the macro writes it, or the handlers do.
fn storage(declaration: &mut Declaration, report: &mut Report<'_>) {
    if declaration.storage.is_none() {
        return;
    }
    if declaration.actor().is_some() {
        report(&declaration.storage.take(), "an actor has its own `Storage`: leave out `storage`".to_owned());
        return;
    }

    for setup in &mut declaration.setup {
        let Setup::Role(role) = setup else { continue };
        let RoleBody::State(_, fields) = &mut role.body else { continue };
        for field in fields.iter_mut().filter(|field| field.is_saved) {
            let advice = "write it with `cx.save`, and restore it from `cx.saved()` in `on_start`";
            report(&field.ident, format!("a protocol with `storage` has no `saved` fields: {advice}"));
            field.is_saved = false;
        }
    }
}

/// Reports the types that cannot be part of a state, and puts fit ones in their place.
fn fit(tokens: TokenStream, report: &mut Report<'_>) -> TokenStream {
    let mut token = |token| match token {
        TokenTree::Group(group) => {
            let mut fitted = proc_macro2::Group::new(group.delimiter(), fit(group.stream(), report));
            fitted.set_span(group.span());
            fitted.into_token_stream()
        }
        TokenTree::Ident(ident) => match UNFIT.iter().find(|(name, ..)| ident == name) {
            Some((name, other, reason)) => {
                report(
                    &ident,
                    format!("`{name}` cannot be part of a state or a message, because {reason}: use `{other}`"),
                );
                let other = Ident::new(other, ident.span());
                if name.starts_with("Hash") { parse_quote!(::std::collections::#other) } else { parse_quote!(#other) }
            }
            None => ident.into_token_stream(),
        },
        token => token.into(),
    };
    tokens.into_iter().flat_map(&mut token).collect()
}

fn types(declaration: &mut Declaration, report: &mut Report<'_>) {
    let of_roles = declaration.setup.iter_mut().flat_map(|setup| match setup {
        Setup::Role(role) => match &mut role.body {
            RoleBody::State(_, fields) => fields.as_mut_slice(),
            RoleBody::Actor(_) => &mut [],
        },
        Setup::Let { .. } | Setup::Require { .. } => &mut [],
    });
    let of_data = declaration.data.iter_mut().flat_map(item_fields);
    for ty in of_roles.map(|field| &mut field.ty).chain(of_data.map(|field| &mut field.ty)) {
        let mut is_unfit = false;
        let fitted = fit(ty.to_token_stream(), &mut |at, message| {
            is_unfit = true;
            report(at, message);
        });
        if is_unfit {
            *ty = syn::parse2(fitted).unwrap_or_else(|_| parse_quote!(()));
        }
    }
    if declaration.actor().is_some() {
        return;
    }
    declaration.data.retain(|item| {
        let taken = item_ident(item).filter(|ident| GENERATED.iter().any(|name| *ident == name));
        taken.inspect(|ident| report(ident, format!("`protocol!` defines `{ident}` itself: choose another name")));
        taken.is_none()
    });
    if !declaration.declares("Msg") {
        let declared = declaration.data.iter().filter_map(item_ident);
        let other = declared.into_iter().find(|ident| ident.to_string().starts_with("Mess")).cloned();
        let advice = "declare it inside `protocol!`, as in `enum Msg { Ping, Pong }`";
        let at = other.as_ref().unwrap_or(&declaration.ident);
        report(at, format!("the messages of a protocol are the type `Msg`: {advice}"));
        match other {
            Some(other) => declaration.data.push(parse_quote!(type Msg = #other;)),
            // Unlike an alias, a glob import does not collide with a `Msg` outside the macro.
            None => declaration.data.push(parse_quote!(
                use ::quorate::__private::macros::no_messages::*;
            )),
        }
    }
}

/// Where the body uses `name.`, although that is no argument and stands nowhere else, so it is no variable either.
fn unread(property: &Property, name: &str) -> Option<Ident> {
    let words = Words::of(property.body.stream());
    let is_argument = property.arguments.iter().any(|argument| argument == name);
    (!is_argument && words.only_dereferences(name)).then(|| Ident::new(name, property.ident.span()))
}

/// Where a step property takes `before` or `after` of a role, although that is a slice: the role, and the advice.
fn end_of_several(property: &Property, several: &[Ident]) -> Option<(Ident, String)> {
    let words = Words::of(property.body.stream());
    let takes_end = |role: &&Ident| {
        let name = role.to_string();
        let has_end = words.members_of(&name).iter().any(|member| member == "before" || member == "after");
        several.contains(role) && property.each.as_ref() != Some(role) && has_end && words.only_dereferences(&name)
    };

    let role = property.arguments.iter().find(takes_end).filter(|_| property.kind == "always_step")?;
    let example = format!("{role}.iter().all(|node| node.after.field >= node.before.field)");
    Some((
        role.clone(),
        format!("`{role}` has several nodes, each with its own `before` and `after`: write `{example}`"),
    ))
}

/// Where `each` cannot stand: the argument, and the advice.
fn wrong_each(property: &Property, several: &[Ident]) -> Option<(Ident, String)> {
    let role = property.each.clone()?;
    let advice = if !several.contains(&role) {
        format!("`each` needs a role with several nodes, and `{role}` is none")
    } else if property.kind == "sometimes" || property.kind == "refines" {
        format!("`{}` has no `each`: iterate over `{role}` in the body", property.kind)
    } else {
        return None;
    };
    Some((role, advice))
}

fn names(declaration: &mut Declaration, report: &mut Report<'_>) {
    let roles: Vec<String> = declaration.roles().map(|role| role.ident.to_string()).collect();
    let mut is_role = |role: &Ident| {
        let is_known = roles.contains(&role.to_string());
        if !is_known {
            report(role, format!("there is no role `{role}`: {}", hint(role, &roles)));
        }
        is_known
    };
    declaration.symmetric.retain(&mut is_role);
    declaration.connections.retain(|connection| connection.roles.iter().all(&mut is_role));
    if let Some(role) = declaration.symmetric.first().filter(|_| declaration.is_asymmetric) {
        report(role, "a protocol has either `symmetric` or `asymmetric`".to_owned());
    }

    let properties =
        declaration.properties.iter().filter(|property| property.kind != "assume" && property.kind != "given");
    let properties: Vec<String> = properties.map(|property| property.ident.to_string()).collect();
    let is_complete = declaration.more_properties.is_none();
    for broken in declaration.deviations.here().iter().filter_map(|deviation| deviation.breaks.as_ref()) {
        if is_complete && broken != "handlers_behave" && !properties.contains(&broken.to_string()) {
            report(broken, format!("there is no property `{broken}`: {}", hint(broken, &properties)));
        }
    }

    let has_history = declaration.records();
    let mut seen = Vec::new();
    let mut readable: Vec<String> = roles.into_iter().chain(ARGUMENTS.map(str::to_owned)).collect();
    if declaration.calls.is_some() {
        readable.push("calls".to_owned());
    }
    let several =
        Vec::from_iter(declaration.roles().filter(|role| role.count.is_some()).map(|role| role.ident.clone()));
    declaration.properties.retain(|property| {
        if let Some((role, advice)) = wrong_each(property, &several).or_else(|| end_of_several(property, &several)) {
            report(&role, advice);
            return false;
        }

        let unknown = property.arguments.iter().find(|argument| !readable.contains(&argument.to_string()));
        let history = property.arguments.iter().find(|argument| *argument == "history" && !has_history);
        let is_live = ["eventually", "eventually_always", "leads_to"].iter().any(|kind| property.kind == kind);
        let unread = readable.iter().find_map(|name| unread(property, name));
        match (unknown, history, property.fairness.as_ref().filter(|_| !is_live)) {
            (Some(name), ..) if name == "calls" => {
                report(name, "declare the object of the calls, as in `calls Register;`".to_owned());
            }
            (Some(name), ..) => report(name, format!("there is no role `{name}`: {}", hint(name, &readable))),
            (_, Some(name), _) => report(name, "declare the history, as in `history BTreeSet<Fact>;`".to_owned()),
            (.., Some(fairness)) => report(fairness, format!("`{}` does not depend on fairness", property.kind)),
            _ if unread.is_some() => {
                unread.iter().for_each(|name| report(name, format!("the body uses `{name}`: add it to the arguments")));
            }
            _ if seen.contains(&property.ident) => report(&property.ident, "this name is taken already".to_owned()),
            _ => {
                seen.push(property.ident.clone());
                return true;
            }
        }
        false
    });
}
