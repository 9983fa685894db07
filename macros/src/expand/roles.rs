//! The states of the roles, the trait `Role`, and the actor.

use proc_macro2::TokenStream;
use quote::{ToTokens, format_ident, quote, quote_spanned};
use syn::spanned::Spanned;
use syn::{Attribute, Generics, Ident, parse_quote};

use super::data::{TRAITS, derives, rename};
use super::outside::{checked, is_plain_role, serde_attribute};
use super::stores;
use crate::syntax::{Declaration, Field, Role, RoleBody};

/// The ids of a role as a slice, where `protocol` is in scope.
pub(super) fn ids(role: &Role) -> TokenStream {
    let ident = &role.ident;
    if role.count.is_some() { quote!(protocol.#ident) } else { quote!(::core::slice::from_ref(&protocol.#ident)) }
}

/// Puts what the declaration names into scope, in a method of the protocol.
pub(super) fn scope(declaration: &Declaration) -> TokenStream {
    let names = declaration.names();
    quote! {
        let protocol = self;
        let params = &self.params;
        let deviations = self.deviations;
        #(let #names = ::core::clone::Clone::clone(&self.#names);)*
    }
}

/// Each struct once, with the role that defines it.
pub(super) fn structs(declaration: &Declaration) -> impl Iterator<Item = (&Role, &Ident)> {
    with_structs(declaration)
        .filter(|(role, name)| declaration.first_role_of(name).is_some_and(|first| first.ident == role.ident))
}

/// Each role, with the name of its struct.
pub(super) fn with_structs(declaration: &Declaration) -> impl Iterator<Item = (&Role, &Ident)> {
    declaration
        .roles()
        .filter_map(|role| if let RoleBody::State(name, _) = &role.body { Some((role, name)) } else { None })
}

fn saved(role: &Role) -> Vec<&Ident> {
    role.fields().iter().filter(|field| field.is_saved).map(|field| &field.ident).collect()
}

/// The type of a node's disk.
pub(super) fn saved_type(declaration: &Declaration) -> TokenStream {
    match &declaration.storage {
        Some(storage) => checked(declaration, storage, storage),
        None => declaration.generated("Saved").into_token_stream(),
    }
}

/// The attribute for serde that a field of a role needs, if its type is declared outside the macro.
fn outside_attribute(declaration: &Declaration, role: &Role, field: &Field) -> Option<Attribute> {
    serde_attribute(declaration, &field.ty).filter(|_| is_plain_role(declaration, role))
}

/// The type `Msg`, `Timer` or `Choice` of a declaration that has it.
fn input_type(declaration: &Declaration, name: &str) -> TokenStream {
    let ident = format_ident!("{name}");
    if declaration.declares(name) { checked(declaration, &parse_quote!(#ident), &ident) } else { quote!(#ident) }
}

pub(super) fn all(declaration: &Declaration) -> TokenStream {
    let vis = &declaration.vis;
    let protocol = &declaration.ident;
    let [timer, choice] = ["Timer", "Choice"].map(|name| {
        let none = format_ident!("No{name}");
        if declaration.declares(name) { input_type(declaration, name) } else { quote!(::quorate::short::#none) }
    });
    let states = states(declaration);
    let disks = disks(declaration);
    let behaviour = behaviour(declaration, &timer, &choice);
    quote! {
        #[allow(unused_imports)]
        use ::quorate::short::prelude::*;

        #states
        #disks
        #behaviour

        /// What a handler can read and do.
        #vis type Cx<'a> = ::quorate::short::Context<'a, #protocol>;

        /// The handlers of a role.
        #[diagnostic::on_unimplemented(
            message = "the role `{Self}` has no handlers",
            label = "write `impl Role for {Self} {{ ... }}` after `protocol!`"
        )]
        #[allow(unused_variables)]
        pub(crate) trait Role {
            /// Runs at the start and after each restart, when the saved fields are restored or `cx.saved()` has the storage.
            fn on_start(&mut self, cx: &mut Cx<'_>) {}

            /// Handles a message.
            fn on_msg(&mut self, msg: Msg, cx: &mut Cx<'_>) {}

            /// Handles a timer that fires.
            fn on_timer(&mut self, timer: #timer, cx: &mut Cx<'_>) {
                ::core::panic!("the role sets a timer, and has no `on_timer`")
            }

            /// Handles the option that is chosen.
            fn on_choice(&mut self, choice: #choice, cx: &mut Cx<'_>) {
                ::core::panic!("the role opens a choice, and has no `on_choice`")
            }

            /// Counts a tick of the node's clock, in timed mode. It must not change saved fields.
            fn on_tick(&mut self, protocol: &#protocol) {}
        }
    }
}

fn tokens<'a>(idents: impl IntoIterator<Item = &'a Ident>) -> Vec<TokenStream> {
    idents.into_iter().map(ToTokens::into_token_stream).collect()
}

/// A struct for each role that has fields, and the enum `State`.
fn states(declaration: &Declaration) -> TokenStream {
    let state_type = declaration.generated("State");
    let vis = &declaration.vis;
    let generics = Generics::default();
    let own = structs(declaration).filter(|(role, _)| role.first_state.is_none()).map(|(role, name)| {
        let attrs = &role.attrs;
        let derives = derives(&role.attrs, TRAITS);
        let fields = role.fields().iter().map(|field @ Field { attrs, ident, ty, .. }| {
            let serde = outside_attribute(declaration, role, field);
            quote!(#(#attrs)* #serde pub(crate) #ident: #ty)
        });
        let form = (quote!(Self), tokens(role.fields().iter().map(|field| &field.ident)));
        let rename = rename(declaration, name, &generics, [form]);
        quote!(#derives #(#attrs)* #vis struct #name { #(#fields),* } #rename)
    });
    let library = |role| stores::has_library(declaration, role).then(stores::generated).into_iter();
    let variants = structs(declaration).map(|(role, name)| {
        let (ty, library) =
            (if role.store.is_some() { role.ty.to_token_stream() } else { quote!(#name) }, library(role));
        quote!(#name(#ty #(, #library::Library)*))
    });
    let forms = structs(declaration).map(|(role, name)| {
        (quote!(Self::#name), [quote!(0)].into_iter().chain(library(role).map(|_| quote!(1))).collect())
    });
    let rename = rename(declaration, &state_type, &generics, forms);
    let serialize = serialize_state(declaration, &state_type);
    let traits = TRAITS.map(|name| format_ident!("{name}"));
    quote! {
        #(#own)*

        /// The state of a node, by its role.
        #[derive(#(#traits),*)]
        #[allow(missing_docs, clippy::large_enum_variant)]
        #vis enum #state_type { #(#variants),* }
        #rename
        #serialize
    }
}

/// How traces show a state: `{"term": 1}`, or with `tagged` `{"Server": {"term": 1}}`, and `"Server"` if it has no fields.
fn serialize_state(declaration: &Declaration, state_type: &Ident) -> TokenStream {
    let serde = quote!(::quorate::serde);
    let arms = structs(declaration).zip(0_u32..).map(|((role, name), index)| {
        let tag = name.to_string();
        if !declaration.is_tagged {
            quote_spanned!(name.span()=> Self::#name(ref node, ..) => #serde::Serialize::serialize(node, serializer))
        } else if role.fields().is_empty() && role.first_state.is_none() {
            quote!(Self::#name(..) => serializer.serialize_unit_variant("State", #index, #tag))
        } else {
            quote!(Self::#name(ref node, ..) => serializer.serialize_newtype_variant("State", #index, #tag, node))
        }
    });
    quote! {
        #[automatically_derived]
        impl #serde::Serialize for #state_type {
            fn serialize<S: #serde::Serializer>(&self, serializer: S) -> ::core::result::Result<S::Ok, S::Error> {
                match *self { #(#arms,)* }
            }
        }
    }
}

/// The enum `Saved`, or for a protocol with `storage` the trait that gives `Cx` its methods for saves.
fn disks(declaration: &Declaration) -> TokenStream {
    let Declaration { vis, ident: protocol, .. } = declaration;
    if declaration.storage.is_some() {
        return quote!(impl ::quorate::__private::macros::HasStorage for #protocol {});
    }

    let saved_type = declaration.generated("Saved");
    let saving = || structs(declaration).filter(|(role, _)| !saved(role).is_empty());
    let disks = saving().map(|(role, name)| {
        let fields = role.fields().iter().filter(|field| field.is_saved).map(|field @ Field { ident, ty, .. }| {
            let serde = outside_attribute(declaration, role, field);
            quote!(#serde #ident: #ty)
        });
        quote!(#name { #(#fields),* })
    });
    let disks = disks.chain(stores::variants(declaration).map(|(Role { ty, .. }, name)| quote!(#name(#ty))));
    let forms = saving().map(|(role, name)| (quote!(Self::#name), tokens(saved(role))));
    let forms = forms.chain(stores::variants(declaration).map(|(_, name)| (quote!(Self::#name), vec![quote!(0)])));
    let rename_saved = rename(declaration, &saved_type, &Generics::default(), forms);
    let derives = derives(&[], TRAITS);
    quote! {
        /// The saved fields of a node, by its role.
        #derives
        #[allow(missing_docs, clippy::large_enum_variant)]
        #vis enum #saved_type { #(#disks),* }
        #rename_saved
    }
}

fn behaviour(declaration: &Declaration, timer: &TokenStream, choice: &TokenStream) -> TokenStream {
    let state_type = declaration.generated("State");
    let saved_type = saved_type(declaration);
    let protocol = &declaration.ident;
    let generated = quote!(::quorate::__private::macros);
    let scope = scope(declaration);
    let all_ids = Vec::from_iter(declaration.roles().map(ids));
    let initial = with_structs(declaration).map(|(role, name)| {
        let fields = role.fields().iter().map(|Field { ident, ty, initial, .. }| match initial {
            Some(value) => quote!(#ident: #value),
            None => quote_spanned!(ty.span()=> #ident: <#ty as ::quorate::__private::macros::Initial>::initial()),
        });
        let state = role.first_state.as_ref().map_or_else(|| quote!(#name { #(#fields),* }), ToTokens::to_token_stream);
        let library = stores::has_library(declaration, role).then(|| quote!(::core::default::Default::default()));
        let ids = ids(role);
        quote! {
            if let Some(index) = #ids.iter().position(|member| *member == id) {
                return #state_type::#name(#state, #library);
            }
        }
    });
    let saving = || structs(declaration).map(|(role, name)| (name, saved(role))).filter(|(_, saved)| !saved.is_empty());
    let save = saving().map(|(name, saved)| {
        quote!(#state_type::#name(node, ..) => Some(#saved_type::#name { #(#saved: ::core::clone::Clone::clone(&node.#saved)),* }))
    });
    let restore = saving().map(|(name, saved)| {
        let values: Vec<Ident> = (0..saved.len()).map(|ix| format_ident!("value{ix}")).collect();
        quote!((#state_type::#name(node, ..), #saved_type::#name { #(#saved: #values),* }) => { #(node.#saved = ::core::clone::Clone::clone(#values);)* })
    });
    let restore = restore.chain(stores::variants(declaration).map(|(_, name)| {
        quote!((#state_type::#name(store), #saved_type::#name(disk)) => { ::core::clone::Clone::clone_from(store, disk); })
    }));
    let of_stores = stores::generated();
    let handlers = structs(declaration).map(|(role, name)| match (&role.store, declaration.has_stores()) {
        (Some(_), _) => quote!(#state_type::#name(store) => #of_stores::serve(store, &input, cx, #saved_type::#name)),
        (None, true) => quote_spanned! {name.span()=>
            #state_type::#name(node, library) => #of_stores::handle(library, input, cx, &mut |input, cx| run(node, input, cx))
        },
        (None, false) => quote_spanned!(name.span()=> #state_type::#name(node) => run(node, input, cx)),
    });

    let msg = input_type(declaration, "Msg");
    let (own_fact, fact) = match declaration.history.as_ref().filter(|_| declaration.has_two_histories()) {
        Some(history) => {
            let ty = checked(declaration, &history.ty, &history.ty);
            (quote!(<#ty as ::quorate::model::History>::Fact), quote!(#generated::FactOrCall::Fact(quorate_fact)))
        }
        None => (quote!(Self::Fact), quote!(quorate_fact)),
    };

    quote! {
        #[automatically_derived]
        #[allow(unused_variables, unreachable_patterns, unreachable_code)]
        impl #generated::Roles for #protocol {
            type Msg = #msg;
            type Timer = #timer;
            type Choice = #choice;
            type State = #state_type;
            type Saved = #saved_type;
            type Fact = <<Self as ::quorate::model::Protocol>::History as ::quorate::model::History>::Fact;
            type OwnFact = #own_fact;

            fn fact(quorate_fact: Self::OwnFact) -> Self::Fact { #fact }

            fn role_of(&self, id: ::quorate::Id) -> &[::quorate::Id] {
                let protocol = self;
                #(if #all_ids.contains(&id) { return #all_ids; })*
                &[]
            }

            fn initial_state(&self, id: ::quorate::Id) -> #state_type {
                #scope
                #(#initial)*
                ::core::unreachable!("each node has a role")
            }

            fn saved_fields(state: &#state_type) -> Option<#saved_type> {
                match state { #(#save,)* _ => None }
            }

            fn restore(state: &mut #state_type, saved: &#saved_type) {
                match (state, saved) { #(#restore)* _ => {} }
            }

            fn handle(state: &mut #state_type, input: #generated::Input<Self>, cx: &mut Cx<'_>) {
                fn run(node: &mut dyn Role, input: #generated::Input<#protocol>, cx: &mut Cx<'_>) {
                    match input {
                        #generated::Input::Start => node.on_start(cx),
                        #generated::Input::Msg(msg) => node.on_msg(msg, cx),
                        #generated::Input::Timer(timer) => node.on_timer(timer, cx),
                        #generated::Input::Choice(choice) => node.on_choice(choice, cx),
                        #generated::Input::Tick => node.on_tick(cx),
                    }
                }
                match state { #(#handlers,)* _ => {} }
            }
        }
    }
}

/// The implementation of `Adapt` for an actor that is written by hand.
pub(super) fn adapter(declaration: &Declaration) -> Option<TokenStream> {
    let actor = declaration.actor()?;
    // The type also appears in nested functions, which have no `Self`.
    let protocol = &declaration.ident;
    let actor: TokenStream = (quote!(#actor).into_iter())
        .map(|token| if token.to_string() == "Self" { quote!(#protocol) } else { quote!(#token) })
        .collect();
    let adapted = quote!(::quorate::__private::macros::adapted);
    let fits = quote!({
        #[allow(unused_imports)]
        use #adapted::Misfit as _;
        #adapted::Probe::<#actor>::FITS
    });
    Some(quote!(<#adapted::Fit<#fits> as #adapted::Adapt<#actor>>))
}
