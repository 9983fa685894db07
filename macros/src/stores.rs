//! Roles that are ready-made stores, such as `role redis: stores::Redis.with("n", 0);`.
//!
//! Such a role is one with a type of its own and a first state. Besides that, the enums `Msg`, `Timer` and `Choice` get a
//! variant `Store` for what stores and their clients exchange. `Msg` also gets one for the results of each kind of store.

use proc_macro2::{TokenStream, TokenTree};
use quote::{ToTokens, format_ident, quote, quote_spanned};
use syn::parse::ParseStream;
use syn::{Attribute, Error, Expr, Ident, Item, Result, Token, Type, Variant, parse_quote};

use crate::syntax::{Declaration, Role, RoleBody, hint, item_ident};

const STORES: [&str; 6] = ["Redis", "Sql", "Etcd", "ZooKeeper", "Queue", "Bucket"];

/// The store that the type of a role names, if any. `input` follows that type.
pub(crate) fn named_by(ty: &Type, input: ParseStream<'_>) -> Result<Option<Ident>> {
    let Type::Path(path) = ty else { return Ok(None) };
    let [module, store] = &Vec::from_iter(path.path.segments.iter().map(|segment| &segment.ident))[..] else {
        return Ok(None);
    };

    match (*module == "stores", STORES.iter().any(|name| *store == name)) {
        (true, true) => Ok(Some((*store).clone())),
        // With `=` it is an actor in a module of the user.
        (true, false) if !input.peek(Token![=]) => Err(Error::new(
            store.span(),
            format!("there is no store `{store}`: {}", hint(store, &STORES.map(str::to_owned))),
        )),
        _ => Ok(None),
    }
}

/// Parses the options of a store, up to the semicolon.
pub(crate) fn role(
    input: ParseStream<'_>,
    attrs: Vec<Attribute>,
    ident: Ident,
    store: Ident,
    count: Option<Expr>,
) -> Result<Role> {
    if !input.peek(Token![.]) && !input.peek(Token![;]) {
        return Err(input.error("expected `;`, or options as in `stores::Redis.with(\"n\", 0).expiries(1);`"));
    }
    let mut options = TokenStream::new();
    while !input.peek(Token![;]) {
        options.extend([input.parse::<TokenTree>()?]);
    }

    let ty: Type = syn::parse2(quote_spanned!(store.span()=> ::quorate_stores::role::#store))?;
    let first_state = syn::parse2(quote!(<#ty as ::core::default::Default>::default() #options))?;
    let body = RoleBody::State(format_ident!("ReadyMade{store}"), Vec::new());
    Ok(Role { attrs, ident, ty, count, body, first_state: Some(first_state), store: Some(store) })
}

/// Each kind of store of the protocol once.
pub(crate) fn kinds(declaration: &Declaration) -> Vec<&Ident> {
    let mut kinds = Vec::from_iter(declaration.roles().filter_map(|role| role.store.as_ref()));
    kinds.sort();
    kinds.dedup();
    kinds
}

fn reply_type(store: &Ident) -> TokenStream {
    let module = format_ident!("{}", store.to_string().to_lowercase());
    match store == "Bucket" {
        true => quote!(::quorate_stores::objects::Reply<::quorate_stores::role::Word>),
        false => quote!(::quorate_stores::role::#module::Reply),
    }
}

/// Extends the inputs of handlers, and declares those that are missing.
pub(crate) fn add_variants(declaration: &mut Declaration, report: &mut dyn FnMut(&dyn ToTokens, String)) {
    if !declaration.has_stores() {
        return;
    }
    if let Some(storage) = declaration.storage.take() {
        report(&storage, "a protocol with a ready-made store has no `storage`: use `saved` fields".to_owned());
    }

    let role = quote!(::quorate_stores::role);
    let results = kinds(declaration).into_iter().map(|store| {
        let reply = reply_type(store);
        parse_quote! {
            /// The result of a call on this connection, or an event.
            #store(u8, ::core::result::Result<#reply, #role::Failure>)
        }
    });
    let own = |ty: TokenStream| -> Variant { parse_quote!(#[doc = "What no handler gets."] Store(#role::#ty)) };
    let additions = [
        ("Msg", Vec::from_iter(results.chain([own(quote!(Packet))]))),
        ("Timer", vec![own(quote!(Step))]),
        ("Choice", vec![own(quote!(Step))]),
    ];

    for (name, variants) in additions {
        if !declaration.declares(name) {
            let ident = format_ident!("{name}");
            declaration.data.push(parse_quote!(#[doc = "An input of the handlers."] enum #ident {}));
        }
        for item in declaration.data.iter_mut().filter(|item| item_ident(item).is_some_and(|ident| ident == name)) {
            let Item::Enum(item) = item else {
                report(item, format!("with a ready-made store, `{name}` must be an enum"));
                continue;
            };
            let is_taken = |own: &&Variant| variants.iter().any(|added| added.ident == own.ident);
            for own in item.variants.iter().filter(is_taken) {
                report(
                    &own.ident,
                    format!("a ready-made store adds `{name}::{}` itself: remove this variant", own.ident),
                );
            }
            item.variants = item.variants.iter().filter(|own| !is_taken(own)).chain(&variants).cloned().collect();
        }
    }
}
