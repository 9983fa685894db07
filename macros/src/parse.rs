//! From tokens to a declaration.

use proc_macro2::{Delimiter, Group, TokenStream, TokenTree};
use syn::ext::IdentExt;
use syn::parse::discouraged::Speculative;
use syn::parse::{Parse, ParseStream};
use syn::punctuated::Punctuated;
use syn::{
    Attribute, Error, Expr, ExprLit, Ident, Item, Lit, Path, Result, Token, Type, Visibility, braced, bracketed,
    parenthesized, parse_quote, token,
};

use crate::stores;
use crate::syntax::{
    Connection, Declaration, Deviation, Field, History, KINDS, Listed, Param, Property, Role, RoleBody, Setup, Timed,
    hint,
};

const CARD: [&str; 5] = ["name", "title", "source", "modelled", "left_out"];

const KEYWORDS: [&str; 22] = [
    "params",
    "deviations",
    "enum",
    "struct",
    "type",
    "let",
    "require",
    "role",
    "storage",
    "tagged",
    "history",
    "calls",
    "network",
    "timed",
    "connect",
    "symmetric",
    "asymmetric",
    "labels",
    "properties",
    "assume",
    "given",
    "impl",
];

/// The parts that parse, and an error for each other part.
pub(crate) fn declaration(input: ParseStream<'_>) -> Result<(Declaration, Vec<Error>)> {
    let attrs = input.call(Attribute::parse_outer)?;
    let vis = input.parse()?;
    if !take_word(input, "protocol") {
        return Err(input.error("expected the name first, as in `protocol Counter;`"));
    }
    let mut declaration = Declaration {
        attrs,
        vis,
        ident: input.parse()?,
        card: Vec::new(),
        params: Listed::Here(Vec::new()),
        params_ident: parse_quote!(Params),
        params_attrs: Vec::new(),
        deviations: Listed::Here(Vec::new()),
        deviations_attrs: Vec::new(),
        data: Vec::new(),
        setup: Vec::new(),
        storage: None,
        is_tagged: false,
        history: None,
        calls: None,
        network: None,
        timed: None,
        connections: Vec::new(),
        symmetric: Vec::new(),
        is_asymmetric: false,
        labels: None,
        properties: Vec::new(),
        more_properties: None,
        overrides: Vec::new(),
    };
    input.parse::<Token![;]>()?;
    let mut mistakes = Vec::new();
    let mut single = Vec::new();
    while !input.is_empty() {
        // As after a struct in Rust, a semicolon is not needed here, and people write one.
        if input.parse::<Option<Token![;]>>()?.is_some() {
            continue;
        }
        let attempt = input.fork();
        match part(&attempt, &mut declaration, &mut single) {
            Ok(()) => input.advance_to(&attempt),
            Err(mistake) => {
                mistakes.push(mistake);
                skip_part(input)?;
            }
        }
    }
    Ok((declaration, mistakes))
}

fn skip_part(input: ParseStream<'_>) -> Result<()> {
    while !input.is_empty() {
        match input.parse()? {
            TokenTree::Punct(punct) if punct.as_char() == ';' => break,
            TokenTree::Group(group) if group.delimiter() == Delimiter::Brace && !input.peek(Token![=>]) => break,
            _ => {}
        }
    }
    Ok(())
}

/// `single` has the keywords so far that may stand only once.
fn part(input: ParseStream<'_>, into: &mut Declaration, single: &mut Vec<String>) -> Result<()> {
    let ahead = input.fork();
    for derive in ahead.call(Attribute::parse_outer)?.iter().filter(|attr| attr.path().is_ident("derive")) {
        derive.parse_args_with(Punctuated::<Path, Token![,]>::parse_terminated)?;
    }
    ahead.parse::<Visibility>()?;
    if ahead.peek(Token![enum]) || ahead.peek(Token![struct]) || ahead.peek(Token![type]) {
        into.data.push(input.parse::<Item>()?);
        return Ok(());
    }
    let attrs = input.call(Attribute::parse_outer)?;
    let keyword = input.call(Ident::parse_any)?;
    let word = keyword.to_string();
    if word == "assume" || word == "given" || KINDS.iter().any(|(kind, _)| *kind == word) {
        into.properties.push(property(input, attrs, keyword)?);
        return Ok(());
    }
    if !["let", "require", "role", "connect", "impl"].contains(&word.as_str()) {
        if single.contains(&word) {
            return Err(Error::new(keyword.span(), format!("the protocol has its `{word}` already")));
        }
        single.push(word.clone());
    }
    match word.as_str() {
        "params" => {
            if input.peek(Ident) && input.peek2(token::Brace) {
                into.params_ident = input.parse()?;
            }
            (into.params, into.params_attrs) = (listed(input, param)?, attrs);
        }
        "deviations" => (into.deviations, into.deviations_attrs) = (listed(input, deviation)?, attrs),
        "let" => {
            let ident = input.parse()?;
            let _ = input.parse::<Token![:]>()?;
            let ty = input.parse()?;
            input.parse::<Token![=]>()?;
            into.setup.push(Setup::Let { attrs, ident, ty, value: ended(input)? });
        }
        "require" => {
            let condition = input.parse()?;
            let _ = input.parse::<Token![,]>()?;
            let mut message = TokenStream::new();
            while !input.peek(Token![;]) {
                message.extend([input.parse::<TokenTree>()?]);
            }
            into.setup.push(Setup::Require { condition, message });
        }
        "role" => {
            let role = with_shared_fields(role(input, attrs)?, into)?;
            into.setup.push(Setup::Role(Box::new(role)));
        }
        "storage" => into.storage = Some(ended(input)?),
        "tagged" => into.is_tagged = true,
        "asymmetric" => into.is_asymmetric = true,
        "history" => into.history = Some(History { ty: input.parse()?, first: assigned(input)? }),
        "calls" => into.calls = Some(ended(input)?),
        "network" => into.network = Some(ended(input)?),
        "timed" => into.timed = Some(timed(input)?),
        "connect" => {
            let one = input.parse()?;
            let _ = input.parse::<Token![,]>()?;
            let other = input.parse()?;
            input.parse::<Token![=>]>()?;
            into.connections.push(Connection { roles: [one, other], notice: ended(input)? });
        }
        "symmetric" => {
            into.symmetric.push(input.parse()?);
            while input.parse::<Option<Token![,]>>()?.is_some() {
                into.symmetric.push(input.parse()?);
            }
        }
        "labels" => into.labels = Some(labels(input)?),
        "properties" => into.more_properties = Some(ended(input)?),
        "impl" if input.peek(token::Brace) => {
            let items;
            braced!(items in input);
            while !items.is_empty() {
                into.overrides.push(items.parse()?);
            }
        }
        "impl" | "fn" | "use" | "const" => {
            return Err(Error::new(keyword.span(), format!("write this `{word}` outside `protocol! {{ ... }}`")));
        }
        word if CARD.contains(&word) => into.card.push((keyword, ended(input)?)),
        _ => {
            let known = KEYWORDS.into_iter().chain(KINDS.map(|(kind, _)| kind)).chain(CARD).map(str::to_owned);
            let hint = hint(&keyword, &known.collect::<Vec<_>>());
            return Err(Error::new(keyword.span(), format!("a protocol has no part `{word}`: {hint}")));
        }
    }
    Ok(())
}

fn take_word(input: ParseStream<'_>, word: &str) -> bool {
    input.cursor().ident().is_some_and(|(ident, _)| ident == word) && input.parse::<Ident>().is_ok()
}

fn ended<T: Parse>(input: ParseStream<'_>) -> Result<T> {
    Ok((input.parse()?, input.parse::<Token![;]>()?).0)
}

fn assigned(input: ParseStream<'_>) -> Result<Option<Expr>> {
    input.parse::<Option<Token![=]>>()?.map(|_| input.parse()).transpose()
}

/// A block, which only the compiler parses: its messages are better.
fn block(input: ParseStream<'_>) -> Result<Group> {
    if input.peek(token::Brace) { input.parse() } else { Err(input.error("expected a block `{ ... }`")) }
}

/// The table for `labels!`. Only the commas after its arms are checked here.
fn labels(input: ParseStream<'_>) -> Result<TokenStream> {
    let table = block(&input.fork())?.stream();
    let sections;
    braced!(sections in input);

    let mut is_note = false;
    while !sections.is_empty() {
        if sections.peek(token::Brace) {
            let arms;
            braced!(arms in sections);
            label_arms(&arms, is_note)?;
        } else {
            is_note = sections.parse::<TokenTree>()?.to_string() == "note";
        }
    }
    Ok(table)
}

/// Checks that a comma follows each arm. After its `=>`, a note has an expression, and a label has one token.
fn label_arms(arms: ParseStream<'_>, is_note: bool) -> Result<()> {
    while !arms.is_empty() {
        if arms.parse::<Option<Token![=>]>>()?.is_none() {
            arms.parse::<TokenTree>()?;
            continue;
        }

        if is_note {
            arms.parse::<Expr>()?;
        } else {
            arms.parse::<TokenTree>()?;
        }
        if !arms.is_empty() {
            arms.parse::<Token![,]>()?;
        }
    }
    Ok(())
}

/// A list in braces, with commas or semicolons.
fn list<T>(input: ParseStream<'_>, item: fn(ParseStream<'_>) -> Result<T>) -> Result<Vec<T>> {
    let items;
    braced!(items in input);
    let mut list = Vec::new();
    while !items.is_empty() {
        list.push(item(&items)?);
        if !items.is_empty() && items.parse::<Option<Token![;]>>()?.is_none() {
            items.parse::<Token![,]>()?;
        }
    }
    Ok(list)
}

fn listed<T>(input: ParseStream<'_>, item: fn(ParseStream<'_>) -> Result<T>) -> Result<Listed<T>> {
    Ok(if input.peek(token::Brace) { Listed::Here(list(input, item)?) } else { Listed::Elsewhere(ended(input)?) })
}

fn param(input: ParseStream<'_>) -> Result<Param> {
    let attrs = input.call(Attribute::parse_outer)?;
    let ident = input.parse::<Ident>()?;
    let ty = input.parse::<Option<Token![:]>>()?.map(|_| input.parse()).transpose()?;
    let no_default = || Error::new(ident.span(), format!("`{ident}` needs a default, as in `{ident} = 2 in 1..=4`"));
    let default = assigned(input)?.ok_or_else(no_default)?;
    let bounds = input.parse::<Option<Token![in]>>()?.map(|_| input.parse()).transpose()?;
    let ty = ty.unwrap_or_else(|| match &default {
        Expr::Lit(ExprLit { lit: Lit::Bool(_), .. }) => parse_quote!(bool),
        Expr::Path(variant) if variant.path.segments.len() == 2 => {
            let name = &variant.path.segments[0];
            parse_quote!(#name)
        }
        _ => parse_quote!(usize),
    });
    Ok(Param { attrs, ident, ty, default, bounds })
}

fn deviation(input: ParseStream<'_>) -> Result<Deviation> {
    let attrs = input.call(Attribute::parse_outer)?;
    let ident = input.parse::<Ident>()?;
    if take_word(input, "breaks") {
        Ok(Deviation { attrs, ident, breaks: Some(input.parse()?) })
    } else if take_word(input, "harmless") {
        Ok(Deviation { attrs, ident, breaks: None })
    } else {
        Err(Error::new(ident.span(), format!("expected `{ident} breaks a_property` or `{ident} harmless`")))
    }
}

fn role(input: ParseStream<'_>, attrs: Vec<Attribute>) -> Result<Role> {
    let ident: Ident = input.parse()?;
    if input.parse::<Option<Token![:]>>()?.is_none() {
        let forms = "expected `role server: Server { ... }`, or `role server: [Server; 3] { ... }` for several";
        return Err(Error::new(ident.span(), forms));
    }
    let (ty, count): (Type, _) = if input.peek(token::Bracket) {
        let inner;
        bracketed!(inner in input);
        (ended(&inner)?, Some(inner.parse()?))
    } else {
        (input.parse()?, None)
    };
    if let Some(store) = stores::named_by(&ty, input)? {
        return stores::role(input, attrs, ident, store, count);
    }

    let name = if let Type::Path(path) = &ty { path.path.get_ident().cloned() } else { None };
    if take_word(input, "from") {
        let advice = "expected a plain name: import the type, or give it an alias as in `type Store = Vec<u8>;`";
        let name = name.ok_or_else(|| Error::new_spanned(&ty, advice))?;
        let body = RoleBody::State(name, Vec::new());
        return Ok(Role { attrs, ident, ty, count, body, first_state: Some(ended(input)?), store: None });
    }

    let body = match (assigned(input)?, name) {
        (Some(actor), _) => RoleBody::Actor(actor),
        (None, Some(name)) if input.peek(Token![;]) => RoleBody::State(name, Vec::new()),
        (None, Some(name)) => RoleBody::State(name, list(input, field)?),
        (None, None) => return Err(Error::new_spanned(ty, "expected the name of a new struct")),
    };
    Ok(Role { attrs, ident, ty, count, body, first_state: None, store: None })
}

/// A role that names the type of an earlier role gets its fields, and its first state unless it has its own.
fn with_shared_fields(mut role: Role, declaration: &Declaration) -> Result<Role> {
    if let RoleBody::State(name, fields) = &mut role.body
        && let Some(first) = declaration.first_role_of(name).filter(|first| first.ident != role.ident)
    {
        if !fields.is_empty() {
            let advice = "leave out the fields to share it, or choose another name";
            return Err(Error::new(name.span(), format!("the role `{}` defines `{name}`: {advice}", first.ident)));
        }
        *fields = first.fields().to_vec();
        role.first_state = role.first_state.or_else(|| first.first_state.clone());
    }
    Ok(role)
}

fn timed(input: ParseStream<'_>) -> Result<Timed> {
    let place = input.span();
    let settings = list(input, |input| Ok((input.parse::<Ident>()?, assigned(input)?)))?;
    let value = |key: &str| settings.iter().find(|(name, _)| name == key)?.1.clone();
    let choices = value("choices");
    let chooses_at_once = choices.as_ref().map(is_at_once).transpose()?.unwrap_or(false);

    match (value("tick_ms"), value("delay"), settings.len() - usize::from(choices.is_some())) {
        (Some(tick_ms), Some(delay), 2) => Ok(Timed { tick_ms, delay, chooses_at_once }),
        _ => Err(Error::new(place, "expected these two settings, as in `timed { tick_ms = 1000, delay = 1 }`")),
    }
}

/// Reads the value of `choices`, which has the words of a spec.
fn is_at_once(choices: &syn::Expr) -> Result<bool> {
    match choices {
        syn::Expr::Lit(syn::ExprLit { lit: syn::Lit::Str(word), .. }) if word.value() == "at-once" => Ok(true),
        syn::Expr::Lit(syn::ExprLit { lit: syn::Lit::Str(word), .. }) if word.value() == "any-time" => Ok(false),
        _ => Err(Error::new_spanned(choices, r#"expected `"any-time"` or `"at-once"`"#)),
    }
}

fn field(input: ParseStream<'_>) -> Result<Field> {
    let attrs = input.call(Attribute::parse_outer)?;
    let is_saved = !input.peek2(Token![:]) && take_word(input, "saved");
    let ident = input.parse()?;
    let _ = input.parse::<Token![:]>()?;
    let ty = input.parse()?;
    Ok(Field { attrs, is_saved, ident, ty, initial: assigned(input)? })
}

/// What a property reads, and which of these has `each`.
fn arguments(input: ParseStream<'_>) -> Result<(Vec<Ident>, Option<Ident>)> {
    // A role may have the name `each`.
    let argument =
        |input: ParseStream<'_>| Ok((input.peek2(Ident) && take_word(input, "each"), input.parse::<Ident>()?));
    let all = input.parse_terminated(argument, Token![,])?;

    let mut marked = all.iter().filter(|(has_each, _)| *has_each).map(|(_, name)| name.clone());
    let each = marked.next();
    if let Some(second) = marked.next() {
        return Err(Error::new(second.span(), "only one role of a property can have `each`"));
    }
    Ok((all.into_iter().map(|(_, name)| name).collect(), each))
}

fn property(input: ParseStream<'_>, attrs: Vec<Attribute>, kind: Ident) -> Result<Property> {
    if !input.peek(Ident) || !input.peek2(token::Paren) {
        return Err(input.error(format!("expected a name and what it reads, as in `{kind} agreed(server) {{ ... }}`")));
    }
    let ident = input.parse()?;
    let inner;
    parenthesized!(inner in input);
    let (arguments, each) = arguments(&inner)?;
    let fairness = take_word(input, "under").then(|| input.call(Expr::parse_without_eager_brace)).transpose()?;
    let returns = input.parse::<Option<Token![->]>>()?.map(|_| input.parse()).transpose()?;
    if kind == "refines" && returns.is_none() {
        return Err(input.error("expected the type of the abstract state before the body, as in `-> Commit { ... }`"));
    }
    let mut request = None;
    let mut body = block(input)?;
    if let Some(arrow) = input.parse::<Option<Token![=>]>>()? {
        if kind != "leads_to" {
            return Err(Error::new_spanned(arrow, "only `leads_to` has a request before `=>`"));
        }
        request = Some(std::mem::replace(&mut body, block(input)?));
    }
    Ok(Property { attrs, kind, ident, arguments, each, fairness, returns, request, body })
}
