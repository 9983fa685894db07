//! Do the types that are declared outside the macro have the traits of a state?
//!
//! A macro sees no types, so the compiler must answer. For `role leader: Leader { term: Option<Term> }`, where `Term`
//! is not in the declaration, a constant calls `is_data::<Term>()`. If `Term` lacks a trait, that is the first error,
//! and it advises to move the type into the macro.
//!
//! The compiler reports nothing about a type that depends on a faulty constant. So generated code names such a type as
//! `<Checked<{ the constant }> as Same<T>>::Type`, which is `T` if all is well. That prevents the errors about serde.
//!
//! The fields themselves keep their types. Otherwise a recursive type would depend on the constant, and the constant on
//! that type. So for `Clone` and the like, the compiler still adds its own advice to derive them.

use proc_macro2::TokenStream;
use quote::{ToTokens, format_ident, quote, quote_spanned};
use syn::spanned::Spanned;
use syn::{Attribute, GenericArgument, Item, PathArguments, Type, parse_quote};

use crate::reads::Words;
use crate::syntax::{Declaration, Listed, Role, item_fields};

/// Types that have all the traits.
const FIT: [&str; 17] = [
    "bool", "char", "u8", "u16", "u32", "u64", "u128", "usize", "i8", "i16", "i32", "i64", "i128", "isize", "String",
    "Id", "Ids",
];

/// Types that have a trait only if their arguments have it.
const CONTAINERS: [&str; 5] = ["Option", "Vec", "VecDeque", "BTreeSet", "BTreeMap"];

/// The constant that checks each outside type once. `None` if there is no such type.
pub(super) fn check(declaration: &Declaration) -> Option<TokenStream> {
    let generated = quote!(::quorate::__private::macros);
    let mut calls = Vec::new();
    let mut seen = Vec::new();

    for ty in data_types(declaration).iter().flat_map(|ty| outside_parts(declaration, ty)) {
        let name = ty.to_token_stream().to_string();
        if !seen.contains(&name) {
            seen.push(name);
            calls.push(quote_spanned!(ty.span()=> #generated::is_data::<#ty>();));
        }
    }

    if let Listed::Here(params) = &declaration.params {
        for ty in params.iter().flat_map(|param| outside_parts(declaration, &param.ty)) {
            calls.push(quote_spanned!(ty.span()=> #generated::is_parameter::<#ty>();));
        }
    }

    let protocol = &declaration.ident;
    (!calls.is_empty())
        .then(|| quote!(impl #generated::OutsideTypes for #protocol { const FIT: bool = { #(#calls)* true }; }))
}

/// The types that certainly need the traits of a state.
fn data_types(declaration: &Declaration) -> Vec<Type> {
    let of_items = declaration.data.iter().filter(|item| is_plain_item(item));
    let mut types: Vec<Type> = of_items
        .flat_map(|item| item_fields(&mut item.clone()).map(|field| field.ty.clone()).collect::<Vec<_>>())
        .collect();

    let of_roles = declaration.roles().filter(|role| is_plain_role(declaration, role)).flat_map(Role::fields);
    types.extend(of_roles.map(|field| field.ty.clone()));
    types.extend(declaration.storage.as_deref().cloned());
    types.extend(declaration.history.iter().map(|history| Type::clone(&history.ty)));

    if declaration.actor().is_none() {
        let inputs = ["Msg", "Timer", "Choice"].into_iter().filter(|name| declaration.declares(name));
        types.extend(inputs.map(|name| format_ident!("{name}")).map(|name| -> Type { parse_quote!(#name) }));
    }
    types
}

/// Whether each field of an enum or a struct needs every trait. With `#[serde(skip)]` or `#[cfg]`, one may not.
pub(super) fn is_plain_item(item: &Item) -> bool {
    let (attrs, generics) = match item {
        Item::Enum(item) if item.variants.iter().all(|variant| are_plain(&variant.attrs)) => {
            (&item.attrs, &item.generics)
        }
        Item::Struct(item) => (&item.attrs, &item.generics),
        Item::Type(item) => (&item.attrs, &item.generics),
        _ => return false,
    };
    are_plain(attrs)
        && generics.params.is_empty()
        && item_fields(&mut item.clone()).all(|field| are_plain(&field.attrs))
}

/// Whether each field of a role needs every trait. A role that shares a struct has the attributes of the first.
pub(super) fn is_plain_role(declaration: &Declaration, role: &Role) -> bool {
    let mut sharing = declaration
        .roles()
        .filter(|other| other.ty.to_token_stream().to_string() == role.ty.to_token_stream().to_string());
    sharing.all(|role| are_plain(&role.attrs)) && role.fields().iter().all(|field| are_plain(&field.attrs))
}

/// Whether these attributes leave the generated traits as they are.
fn are_plain(attrs: &[Attribute]) -> bool {
    attrs.iter().all(|attr| match attr.path().get_ident() {
        Some(name) if name == "derive" => !Words::of(attr.to_token_stream()).names(&format_ident!("Serialize")),
        Some(name) => name == "doc" || name == "default" || name == "allow",
        None => false,
    })
}

/// The parts of a type that the macro does not know. In `BTreeMap<Id, (Term, u8)>` that is `Term`, unless it is declared.
fn outside_parts(declaration: &Declaration, ty: &Type) -> Vec<Type> {
    let mut parts = Vec::new();
    let mut open = vec![ty];
    let mut followed = Vec::new();

    while let Some(ty) = open.pop() {
        match ty {
            Type::Array(array) => open.push(&array.elem),
            Type::Group(group) => open.push(&group.elem),
            Type::Paren(paren) => open.push(&paren.elem),
            Type::Tuple(tuple) => open.extend(tuple.elems.iter().rev()),
            Type::Path(path) => {
                let name = path.path.get_ident().map(ToString::to_string).unwrap_or_default();
                if let Some(arguments) = container_arguments(&path.path) {
                    open.extend(arguments.into_iter().rev());
                } else if let Some(aliased) = alias(declaration, &name) {
                    // An alias that refers to itself is the compiler's to report.
                    if !followed.contains(&name) {
                        followed.push(name);
                        open.push(aliased);
                    }
                } else if !is_known(declaration, &name)
                    && !Words::of(ty.to_token_stream()).names(&format_ident!("Self"))
                {
                    parts.push(ty.clone());
                }
            }
            _ => {}
        }
    }
    parts
}

/// The arguments of one of the [`CONTAINERS`]. `None` for any other type.
fn container_arguments(path: &syn::Path) -> Option<Vec<&Type>> {
    let last = path.segments.last().filter(|last| CONTAINERS.iter().any(|name| last.ident == name))?;
    let PathArguments::AngleBracketed(arguments) = &last.arguments else { return None };
    let types = arguments.args.iter().filter_map(|it| if let GenericArgument::Type(ty) = it { Some(ty) } else { None });
    Some(types.collect())
}

/// The type for which the declaration has the alias `name`.
fn alias<'a>(declaration: &'a Declaration, name: &str) -> Option<&'a Type> {
    declaration.data.iter().find_map(|item| match item {
        Item::Type(alias) if alias.ident == name && is_plain_item(item) => Some(&*alias.ty),
        _ => None,
    })
}

/// Whether the type with this name has the traits by itself, or gets them from the macro.
fn is_known(declaration: &Declaration, name: &str) -> bool {
    FIT.contains(&name) || declaration.declares(name) || declaration.has_role_struct(name)
}

/// A type that equals `same`, and about which the compiler is silent if the check fails. It is `same` itself if `ty`
/// has no outside part. `ty` must be one of the [`data_types`], so that the check exists.
pub(super) fn checked(declaration: &Declaration, ty: &Type, same: &dyn ToTokens) -> TokenStream {
    if outside_parts(declaration, ty).is_empty() {
        return same.to_token_stream();
    }
    let generated = quote!(::quorate::__private::macros);
    let protocol = &declaration.ident;
    quote!(<#generated::Checked<{ <#protocol as #generated::OutsideTypes>::FIT }> as #generated::Same<#same>>::Type)
}

/// The attribute that makes serde silent about a field if the check fails. The field is serialised as without it.
pub(super) fn serde_attribute(declaration: &Declaration, ty: &Type) -> Option<Attribute> {
    if outside_parts(declaration, ty).is_empty() {
        return None;
    }
    let inferred = checked(declaration, ty, &quote!(_));
    let function = quote!(<#inferred as ::quorate::serde::Serialize>::serialize).to_string();
    Some(parse_quote!(#[serde(serialize_with = #function)]))
}
