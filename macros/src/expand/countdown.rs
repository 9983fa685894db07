//! The methods of `Protocol` that count down the times in the fields of the roles.

use proc_macro2::TokenStream;
use quote::quote;
use syn::Type;

use super::roles::{ids, saved_type, structs, with_structs};
use super::stores;
use crate::syntax::{Declaration, Role};

/// The methods, each with its name.
pub(super) fn methods(declaration: &Declaration) -> [(&'static str, TokenStream); 3] {
    [
        ("countdown", countdown(declaration)),
        ("count_down_state", count_down_state(declaration)),
        ("count_down_storage", count_down_storage(declaration)),
    ]
}

/// A node is counted down whenever one of its fields needs that.
fn countdown(declaration: &Declaration) -> TokenStream {
    let roles = with_structs(declaration).map(|(role, _)| {
        let ids = ids(role);
        let fields = parts(role).into_iter().map(|(ty, _)| probe(ty));
        quote! {
            if #ids.contains(&id) {
                return ::quorate::model::Countdown::Never #(.max(#fields::COUNTDOWN))*;
            }
        }
    });
    method(
        &quote!(fn countdown(&self, id: ::quorate::Id) -> ::quorate::model::Countdown),
        &quote! {
            let protocol = self;
            #(#roles)*
            ::quorate::model::Countdown::Never
        },
    )
}

fn count_down_state(declaration: &Declaration) -> TokenStream {
    let state_type = declaration.generated("State");
    let roles = structs(declaration).map(|(role, name)| {
        let (fields, places): (Vec<_>, Vec<_>) = parts(role).into_iter().map(|(ty, place)| (probe(ty), place)).unzip();
        quote! {
            if let #state_type::#name(node, ..) = state {
                #(#fields::count_down(#places, ms);)*
            }
        }
    });
    method(&quote!(fn count_down_state(&self, state: &mut #state_type, ms: u32)), &quote!(#(#roles)*))
}

fn count_down_storage(declaration: &Declaration) -> TokenStream {
    let saved_type = saved_type(declaration);
    let mut body = TokenStream::new();
    if let Some(storage) = declaration.storage.as_deref().map(probe) {
        body.extend(quote!(#storage::count_down(saved, ms);));
    }
    for (role, name) in stores::variants(declaration) {
        let store = probe(&role.ty);
        body.extend(quote!(if let #saved_type::#name(disk) = saved { #store::count_down(disk, ms); }));
    }
    for (role, name) in structs(declaration) {
        for field in role.fields().iter().filter(|field| field.is_saved) {
            let ident = &field.ident;
            let field = probe(&field.ty);
            body.extend(quote! {
                if let #saved_type::#name { #ident: quorate_value, .. } = saved {
                    #field::count_down(quorate_value, ms);
                }
            });
        }
    }
    method(&quote!(fn count_down_storage(&self, saved: &mut #saved_type, ms: u32)), &body)
}

/// What may keep times in the state `node` of a role: each type, and a mutable reference to its value.
fn parts(role: &Role) -> Vec<(&Type, TokenStream)> {
    let mut parts = Vec::new();
    for field in role.fields() {
        let ident = &field.ident;
        parts.push((&field.ty, quote!(&mut node.#ident)));
    }
    if parts.is_empty() {
        parts.push((&role.ty, quote!(node)));
    }
    parts
}

/// The type whose items depend on whether `ty` keeps times.
fn probe(ty: &Type) -> TokenStream {
    quote!(::quorate::__private::macros::Field::<#ty>)
}

/// A method whose body has the fallback of [`probe`] in scope.
fn method(signature: &TokenStream, body: &TokenStream) -> TokenStream {
    quote! {
        #[allow(unused_imports, unused_variables, irrefutable_let_patterns)]
        #signature {
            use ::quorate::__private::macros::Timeless as _;
            #body
        }
    }
}
