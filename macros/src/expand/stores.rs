//! What connects a protocol with its [ready-made stores](crate::stores).

use proc_macro2::TokenStream;
use quote::quote;
use syn::Ident;

use super::roles::structs;
use crate::stores::kinds;
use crate::syntax::{Declaration, Role};

/// The module of the stores that generated code uses.
pub(super) fn generated() -> TokenStream {
    quote!(::quorate_stores::role::generated)
}

/// Each kind of store once, with the name of its variant in `State` and `Saved`.
pub(super) fn variants(declaration: &Declaration) -> impl Iterator<Item = (&Role, &Ident)> {
    structs(declaration).filter(|(role, _)| role.store.is_some())
}

/// Whether the state of this role has a client library beside its fields.
pub(super) fn has_library(declaration: &Declaration, role: &Role) -> bool {
    declaration.has_stores() && role.store.is_none()
}

/// The items of `impl Protocol`, by name.
pub(super) fn methods() -> [(&'static str, TokenStream); 2] {
    let generated = generated();
    let store_roles = quote! {
        fn store_roles(&self) -> Option<&dyn ::quorate::__private::macros::StoreRoles<Self::Actor>> {
            Some(&self.quorate_stores)
        }
    };
    let prepare_stores = quote! {
        fn prepare_stores(&mut self, environment: &::quorate::model::Environment) {
            self.quorate_stores = #generated::links(self, environment);
        }
    };
    [("store_roles", store_roles), ("prepare_stores", prepare_stores)]
}

pub(super) fn all(declaration: &Declaration) -> TokenStream {
    let protocol = &declaration.ident;
    let state_type = declaration.generated("State");
    let generated = generated();
    let role = quote!(::quorate_stores::role);
    let (types, names): (Vec<_>, Vec<_>) = variants(declaration).map(|(role, name)| (&role.ty, name)).unzip();
    let kinds = kinds(declaration);

    quote! {
        #[allow(unused_imports)]
        use #role::prelude::*;

        #(type #names = #types;)*

        #[automatically_derived]
        #[allow(unreachable_patterns, irrefutable_let_patterns)]
        impl #generated::WithStores for #protocol {
            fn links(&self) -> &#generated::Links {
                &self.quorate_stores
            }

            fn describe(state: &#state_type) -> Option<#generated::Description> {
                match state {
                    #(#state_type::#names(store) => Some(#generated::ReadyMade::describe(store)),)*
                    _ => None,
                }
            }

            fn result(connection: u8, outcome: #generated::Outcome) -> Msg {
                match outcome {
                    #(#generated::Outcome::#kinds(result) => Msg::#kinds(connection, result),)*
                    _ => ::core::unreachable!("the protocol has no such store"),
                }
            }

            fn msg(packet: #role::Packet) -> Msg { Msg::Store(packet) }
            fn timer(step: #role::Step) -> Timer { Timer::Store(step) }
            fn choice(step: #role::Step) -> Choice { Choice::Store(step) }

            fn packet(msg: &Msg) -> Option<&#role::Packet> {
                if let Msg::Store(packet) = msg { Some(packet) } else { None }
            }

            fn step_of_timer(timer: &Timer) -> Option<&#role::Step> {
                if let Timer::Store(step) = timer { Some(step) } else { None }
            }

            fn step_of_choice(choice: &Choice) -> Option<&#role::Step> {
                if let Choice::Store(step) = choice { Some(step) } else { None }
            }
        }
    }
}
