//! The generated code: the protocol's struct, and its `impl Protocol`.
//!
//! | file | generates |
//! |---|---|
//! | `data` | parameters, deviations, and the traits of enums and structs |
//! | `roles` | the states of the roles, the trait `Role`, and the actor |
//! | `conditions` | properties and assumptions |
//! | `stores` | what connects it with its ready-made stores |
//! | `outside` | the check of types that are declared outside the macro |

mod conditions;
mod countdown;
mod data;
mod outside;
mod roles;
mod stores;

use proc_macro2::TokenStream;
use quote::{format_ident, quote, quote_spanned};
use syn::spanned::Spanned;
use syn::{Ident, ImplItem};

use crate::rename::permuted;
use crate::syntax::{Connection, Declaration, History, RoleBody, Setup, Timed, kebab, summary};

pub(crate) fn protocol(declaration: &Declaration) -> TokenStream {
    let Declaration { attrs, vis, ident, overrides, labels, .. } = declaration;
    let params = data::params_type(declaration);
    let deviation = data::deviation_type(declaration);
    let fields = declaration.setup.iter().filter_map(|setup| match setup {
        Setup::Let { attrs, ident, ty, .. } => Some(quote!(#(#attrs)* pub(crate) #ident: #ty)),
        Setup::Role(role) => {
            let ident = &role.ident;
            let one = quote!(::quorate::Id);
            let ty = if role.count.is_some() { quote!(&'static [#one]) } else { one };
            Some(quote!(#[doc = "The nodes of this role."] #[allow(dead_code)] pub #ident: #ty))
        }
        Setup::Require { .. } => None,
    });
    let data = data::all(declaration);
    let roles = declaration.actor().is_none().then(|| roles::all(declaration));
    let items = items(declaration).into_iter().filter(|(name, _)| !is_overridden(declaration, name));
    let items = items.map(|(_, item)| item);
    let labels = labels.iter();
    let outside = outside::check(declaration);
    let subject_functions = conditions::subject_functions(declaration);
    let stores = declaration.has_stores().then(|| stores::all(declaration));
    let links = declaration.has_stores().then(stores::generated).into_iter();
    quote! {
        #outside
        #stores
        #data
        #roles

        #(#attrs)*
        #[derive(Clone, Debug)]
        #vis struct #ident {
            #[allow(dead_code)]
            pub(crate) params: #params,
            pub(crate) deviations: ::quorate::model::Deviations<#deviation>,
            #(#fields,)*
            #(quorate_stores: #links::Links,)*
        }

        impl #ident {
            /// Whether a deviation is switched on.
            #[allow(dead_code)]
            pub(crate) fn has(&self, deviation: #deviation) -> bool {
                self.deviations.has(deviation)
            }

            #(#subject_functions)*
        }

        impl ::quorate::model::Protocol for #ident {
            type Params = #params;
            type Deviation = #deviation;
            #(#items)*
            #(#overrides)*
            #(::quorate::labels! { #labels })*
        }
    }
}

fn is_overridden(declaration: &Declaration, name: &str) -> bool {
    declaration.overrides.iter().any(|item| match item {
        ImplItem::Fn(item) => item.sig.ident == name,
        ImplItem::Const(item) => item.ident == name,
        _ => false,
    })
}

/// The items of `impl Protocol`, by name.
fn items(declaration: &Declaration) -> Vec<(&'static str, TokenStream)> {
    let model = quote!(::quorate::model);
    let actor =
        roles::adapter(declaration).map_or(quote!(::quorate::short::Member<Self>), |adapter| quote!(#adapter::Actor));
    let (properties, assumptions) = conditions::lists(declaration);
    let mut items = vec![
        ("CARD", card(declaration)),
        ("Actor", quote!(type Actor = #actor;)),
        ("new", new(declaration)),
        ("roster", roster(declaration)),
        ("properties", quote!(fn properties() -> ::std::vec::Vec<#model::Property<Self>> { #properties })),
        ("assumptions", quote!(fn assumptions() -> ::std::vec::Vec<#model::Assumption<Self>> { #assumptions })),
    ];
    let given = declaration.properties.iter().filter(|it| it.kind == "given").map(|it| crate::syntax::kebab(&it.ident));
    items.push(("GIVEN", quote!(const GIVEN: &'static [&'static str] = &[#(#given),*];)));
    let symmetry = !declaration.symmetric.is_empty();
    let stale_messages = is_overridden(declaration, "is_stale");
    let reductions = quote!(#model::Reductions { symmetry: #symmetry, stale_messages: #stale_messages });
    items.push(("REDUCTIONS", quote!(const REDUCTIONS: #model::Reductions = #reductions;)));
    if symmetry {
        let roles = declaration.symmetric.iter().map(Ident::to_string);
        let roles = quote!(#model::Symmetry::of_roles(&#model::Protocol::roster(self), &[#(#roles),*]));
        items.push(("symmetry", quote!(fn symmetry(&self) -> Option<#model::Symmetry<Self>> { Some(#roles) })));
    }
    items.extend(guessed_symmetry(declaration).map(|item| ("GUESSED_SYMMETRY", item)));
    items.extend(conditions::is_tested_by(declaration).map(|item| ("is_tested_by", item)));
    items.extend(conditions::further_subjects(declaration).map(|item| ("further_subjects", item)));
    items.extend(conditions::lacks_subjects(declaration).map(|item| ("lacks_subjects", item)));
    items.push(("fields_read", conditions::fields_read(declaration)));
    items.extend(declaration.timed.as_ref().map(|timed| ("TIME", time(timed))));
    let is_connected = !declaration.connections.is_empty();
    items.extend(is_connected.then(|| ("closed", closed(declaration))));
    items.extend(is_connected.then(|| ("serves", serves(declaration))));
    if is_connected && declaration.network.is_none() && !is_overridden(declaration, "network") {
        items.push((
            "ORDERS_ONLY_CONNECTIONS",
            quote!(
                const ORDERS_ONLY_CONNECTIONS: bool = true;
            ),
        ));
    }
    if let Some(kind) = declaration.network.clone().or_else(|| is_connected.then(|| format_ident!("Fifo"))) {
        items.push(("network", quote!(fn network(&self) -> #model::NetworkKind { #model::NetworkKind::#kind })));
    }
    if declaration.actor().is_none() {
        let state_type = declaration.generated("State");
        let tick = quote!(::quorate::__private::macros::tick(self, id, state));
        items.push(("tick_clock", quote!(fn tick_clock(&self, id: ::quorate::Id, state: &mut #state_type) { #tick })));
        items.extend(countdown::methods(declaration));
    }
    if declaration.has_stores() {
        items.extend(stores::methods());
    }
    items.extend(history(declaration));
    items
}

fn guessed_symmetry(declaration: &Declaration) -> Option<TokenStream> {
    let model = quote!(::quorate::model);
    let groups: Vec<TokenStream> = declaration.guessed_symmetric().map(roles::ids).collect();
    let image = permuted(&format_ident!("value"));
    let renamer = quote!(|value, quorate_names| #image);
    (!groups.is_empty()).then(|| {
        quote! {
            #[allow(clippy::needless_borrow)]
            const GUESSED_SYMMETRY: Option<fn(&Self) -> #model::Symmetry<Self>> = Some(|protocol| {
                #model::Symmetry::<Self>::guessed(
                    &[#(#groups),*],
                    #renamer, #renamer, #renamer, #renamer,
                    |options, names| #model::Symmetry::<Self>::renamed_options(options, names, #renamer),
                    #renamer, #renamer,
                )
            });
        }
    })
}

fn time(Timed { tick_ms, delay, chooses_at_once }: &Timed) -> TokenStream {
    let model = quote!(::quorate::model);
    let choices = if *chooses_at_once { quote!(AtOnce) } else { quote!(AnyTime) };
    quote! {
        const TIME: #model::Time = #model::Time::Timed(#model::Timing {
            tick_ms: ::core::num::NonZeroU32::new(#tick_ms).expect("`tick_ms` must be at least 1").get(),
            delay: #model::Delay { at_least: 0, at_most: Some(#delay) },
            clocks: #model::Clocks::Perfect,
            choices: #model::Choosing::#choices,
        });
    }
}

fn closed(declaration: &Declaration) -> TokenStream {
    let cases = declaration.connections.iter().map(|Connection { roles, notice }| {
        let [first, second] = roles.each_ref().map(|role| declaration.role(role).map(roles::ids));
        quote! {
            if quorate_ends.iter().any(|ends| #first.contains(&ends.0) && #second.contains(&ends.1)) {
                return Some(#notice);
            }
        }
    });
    let id = quote!(::quorate::Id);
    let scope = roles::scope(declaration);
    quote! {
        #[allow(unused_variables, clippy::clone_on_copy)]
        fn closed(&self, quorate_one: #id, quorate_other: #id) -> Option<<Self::Actor as ::quorate::Actor>::Msg> {
            let quorate_ends = [(quorate_one, quorate_other), (quorate_other, quorate_one)];
            #scope
            #(#cases)*
            None
        }
    }
}

/// The second role of a `connect` is the server.
fn serves(declaration: &Declaration) -> TokenStream {
    let cases = declaration.connections.iter().map(|Connection { roles, .. }| {
        let [clients, servers] = roles.each_ref().map(|role| declaration.role(role).map(roles::ids));
        quote!(#clients.contains(&quorate_client) && #servers.contains(&quorate_server))
    });
    let id = quote!(::quorate::Id);
    let scope = roles::scope(declaration);
    quote! {
        #[allow(unused_variables, clippy::clone_on_copy)]
        fn serves(&self, quorate_server: #id, quorate_client: #id) -> bool {
            #scope
            #((#cases))||*
        }
    }
}

fn card(declaration: &Declaration) -> TokenStream {
    let name = kebab(&declaration.ident);
    let title = summary(&declaration.attrs, &declaration.ident);
    let title = title.trim_end_matches('.');
    let (fields, texts): (Vec<_>, Vec<_>) = declaration.card.iter().cloned().unzip();
    quote! {
        #[allow(unused_mut)]
        const CARD: ::quorate::model::ProtocolInfo = {
            let mut card = ::quorate::model::ProtocolInfo::new(#name, #title);
            #(card.#fields = #texts;)*
            card
        };
    }
}

fn new(declaration: &Declaration) -> TokenStream {
    let steps = declaration.setup.iter().map(|setup| match setup {
        Setup::Let { ident, ty, value, .. } => quote!(let #ident: #ty = #value;),
        Setup::Require { condition, message } => {
            quote!(let is_met: bool = #condition; if !is_met { return Err(::std::format!(#message)); })
        }
        Setup::Role(role) => match (&role.ident, &role.count) {
            (ident, Some(count)) => quote!(let #ident = next_ids.take(#count)?;),
            (ident, None) => quote!(let #ident = next_ids.take(1)?[0];),
        },
    });
    let names = declaration.names();
    let protocol = match declaration.has_stores() {
        true => quote!({
            let mut protocol = Self { params, deviations, #(#names,)* quorate_stores: ::core::default::Default::default() };
            ::quorate::model::Protocol::prepare_stores(&mut protocol, &::core::default::Default::default());
            protocol
        }),
        false => quote!(Self { params, deviations, #(#names,)* }),
    };
    quote! {
        fn new(
            params: Self::Params,
            deviations: ::quorate::model::Deviations<Self::Deviation>,
        ) -> ::core::result::Result<Self, ::std::string::String> {
            let mut next_ids = ::quorate::__private::macros::NextIds::default();
            #(#steps)*
            Ok(#protocol)
        }
    }
}

fn roster(declaration: &Declaration) -> TokenStream {
    let roles = declaration.roles().map(|role| {
        let name = role.ident.to_string();
        let ids = roles::ids(role);
        let adapter = roles::adapter(declaration);
        match &role.body {
            RoleBody::State(own, _) => {
                let own = own.to_string();
                quote!(.role(#name, ::std::vec![member.named(#own); #ids.len()]))
            }
            RoleBody::Actor(actor) => quote!(.role(#name, #ids.iter().enumerate().map(|(index, &id)| {
                let peers: ::std::vec::Vec<_> = #ids.iter().copied().filter(|peer| *peer != id).collect();
                #adapter::actor(#actor)
            }))),
        }
    });
    let scope = match declaration.actor() {
        Some(_) => roles::scope(declaration),
        None => quote!(let (protocol, member) = (self, ::quorate::short::Member::new(self));),
    };
    quote! {
        #[allow(unused_variables, clippy::clone_on_copy, clippy::unused_enumerate_index)]
        fn roster(&self) -> ::quorate::model::Roster<Self::Actor> {
            #scope
            ::quorate::model::Roster::new() #(#roles)*
        }
    }
}

fn history(declaration: &Declaration) -> Vec<(&'static str, TokenStream)> {
    let model = quote!(::quorate::model);
    let ty = conditions::history_type(declaration);
    let first = match &declaration.history {
        Some(History { first: Some(first), .. }) => {
            let scope = roles::scope(declaration);
            quote!(#scope #first)
        }
        _ => {
            let place = declaration.history.as_ref().map_or(ty.span(), |history| history.ty.span());
            quote_spanned!(place=> ::core::default::Default::default())
        }
    };
    let first = match declaration.has_two_histories() {
        true => {
            quote!(::quorate::__private::macros::WithCalls { facts: { #first }, calls: ::core::default::Default::default() })
        }
        false => first,
    };
    let first = quote!(#[allow(unused_variables, clippy::clone_on_copy)] fn history(&self) -> Self::History { #first });
    let mut items = vec![("History", quote!(type History = #ty;)), ("history", first)];
    if declaration.records() && declaration.actor().is_none() {
        let observe = quote! {
            fn observe(&self, step: &#model::Step<'_, Self::Actor>, facts: &mut #model::Facts<<#ty as #model::History>::Fact>) {
                facts.extend(::quorate::__private::macros::facts(self, step));
            }
        };
        items.push(("observe", observe));
        if !is_overridden(declaration, "observe") {
            items.push((
                "MARKS_FACTS",
                quote!(
                    const MARKS_FACTS: bool = true;
                ),
            ));
        }
    }
    if let Some(object) = &declaration.calls {
        let calls = if declaration.has_two_histories() { quote!(history.calls) } else { quote!(history) };
        let linearization = quote! {
            fn linearization(history: &Self::History) -> Option<::quorate::system::Linearization> {
                Some(#calls.linearization(<#object as ::core::default::Default>::default()))
            }
        };
        items.push(("linearization", linearization));
    }
    items
}
