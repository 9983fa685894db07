//! The methods of `Protocol` that count down the times in the fields of the roles.

use proc_macro2::TokenStream;
use quote::quote;

use super::roles::{ids, structs, with_structs};
use crate::syntax::{Declaration, Field};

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
        let fields = role.fields().iter().map(probe);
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
        let fields = role.fields().iter().map(probe);
        let idents = role.fields().iter().map(|field| &field.ident);
        quote! {
            if let #state_type::#name(node) = state {
                #(#fields::count_down(&mut node.#idents, ms);)*
            }
        }
    });
    method(&quote!(fn count_down_state(&self, state: &mut #state_type, ms: u32)), &quote!(#(#roles)*))
}

fn count_down_storage(declaration: &Declaration) -> TokenStream {
    let saved_type = declaration.generated("Saved");
    let mut body = TokenStream::new();
    for (role, name) in structs(declaration) {
        for field in role.fields().iter().filter(|field| field.is_saved) {
            let ident = &field.ident;
            let field = probe(field);
            body.extend(quote! {
                if let #saved_type::#name { #ident: quorate_value, .. } = saved {
                    #field::count_down(quorate_value, ms);
                }
            });
        }
    }
    method(&quote!(fn count_down_storage(&self, saved: &mut #saved_type, ms: u32)), &body)
}

/// The type whose items depend on whether the field keeps times.
fn probe(field: &Field) -> TokenStream {
    let ty = &field.ty;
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
