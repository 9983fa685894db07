//! Implementations of `Rename`, for the derive and for the types of a declaration.

use proc_macro2::TokenStream;
use quote::{ToTokens, format_ident, quote};
use syn::{Data, DeriveInput, Fields, Generics, Ident, parse_quote};

/// The path of a struct or a variant, and the names or numbers of its fields.
pub(crate) type Form = (TokenStream, Vec<TokenStream>);

pub(crate) fn members(fields: &Fields) -> Vec<TokenStream> {
    fields.members().map(ToTokens::into_token_stream).collect()
}

pub(crate) fn derive(input: &DeriveInput) -> syn::Result<TokenStream> {
    let forms: Vec<Form> = match &input.data {
        Data::Struct(data) => vec![(quote!(Self), members(&data.fields))],
        Data::Enum(data) => {
            let variants = data.variants.iter().map(|variant| (&variant.ident, &variant.fields));
            variants.map(|(variant, fields)| (quote!(Self::#variant), members(fields))).collect()
        }
        Data::Union(_) => return Err(syn::Error::new(input.ident.span(), "`Rename` needs a struct or an enum")),
    };
    Ok(implementation(&input.ident, &input.generics, forms))
}

/// Renames every field of every form.
pub(crate) fn implementation(ident: &Ident, generics: &Generics, forms: impl IntoIterator<Item = Form>) -> TokenStream {
    let arms = arms(forms, |value| quote!(Rename::rename(#value, names)));
    let mut generics = generics.clone();
    generics.type_params_mut().for_each(|param| param.bounds.push(parse_quote!(::quorate::model::Rename)));
    let (introduced, used, bounds) = generics.split_for_impl();
    quote! {
        #[automatically_derived]
        impl #introduced ::quorate::model::Rename for #ident #used #bounds {
            #[inline]
            #[allow(unused_variables, unused_imports, clippy::init_numbered_fields)]
            fn rename(&self, names: &::quorate::model::Renaming<'_>) -> Self {
                use ::quorate::model::Rename;
                match *self { #(#arms,)* }
            }
        }
    }
}

/// An expression that renames a value with `Rename`, or else with `Permute`, or else clones it.
pub(crate) fn permuted(value: &Ident) -> TokenStream {
    quote!({
        #[allow(unused_imports)]
        use ::quorate::__private::macros::{ByClone as _, ByPermute as _, ByRename as _};
        (&&&::quorate::__private::macros::Permuting(#value)).quorate_permuted(quorate_names)
    })
}

/// Like [`implementation`], for a symmetry that is only guessed. The fields need no trait.
pub(crate) fn guess(ident: &Ident, generics: &Generics, forms: impl IntoIterator<Item = Form>) -> TokenStream {
    let arms = arms(forms, permuted);
    let mut generics = generics.clone();
    for param in generics.type_params_mut() {
        param.bounds.push(parse_quote!(::quorate::model::Permute));
        param.bounds.push(parse_quote!(::core::clone::Clone));
    }
    let (introduced, used, bounds) = generics.split_for_impl();
    quote! {
        #[automatically_derived]
        #[allow(unused_variables, deprecated, clippy::init_numbered_fields, clippy::needless_borrow)]
        impl #introduced ::quorate::model::Permute for #ident #used #bounds {
            fn permute(&self, quorate_names: &::quorate::model::Renaming<'_>) -> Self {
                match *self { #(#arms,)* }
            }
        }
    }
}

/// The arms of a `match` that builds each form again, from the `image` of each field.
fn arms(forms: impl IntoIterator<Item = Form>, image: fn(&Ident) -> TokenStream) -> impl Iterator<Item = TokenStream> {
    forms.into_iter().map(move |(path, fields)| {
        let values: Vec<Ident> = (0..fields.len()).map(|ix| format_ident!("value{ix}")).collect();
        let images = values.iter().map(image);
        quote!(#path { #(#fields: ref #values),* } => #path { #(#fields: #images),* })
    })
}
