//! Implementations of `Fingerprint`. They encode the index of the variant, and then every field. None can be skipped.

use proc_macro2::TokenStream;
use quote::{format_ident, quote, quote_spanned};
use syn::spanned::Spanned;
use syn::{Data, DeriveInput, Fields, parse_quote};

pub(crate) fn derive(input: &DeriveInput) -> syn::Result<TokenStream> {
    let arms: Vec<TokenStream> = match &input.data {
        Data::Struct(data) => vec![arm(&quote!(Self), &data.fields, None)],
        Data::Enum(data) => {
            let variants = data.variants.iter().map(|variant| (&variant.ident, &variant.fields)).zip(0..);
            variants.map(|((variant, fields), ix)| arm(&quote!(Self::#variant), fields, Some(ix))).collect()
        }
        Data::Union(_) => return Err(syn::Error::new(input.ident.span(), "`Fingerprint` needs a struct or an enum")),
    };

    let mut generics = input.generics.clone();
    generics.type_params_mut().for_each(|param| param.bounds.push(parse_quote!(::quorate::checker::Fingerprint)));
    let (introduced, used, bounds) = generics.split_for_impl();
    let ident = &input.ident;
    Ok(quote! {
        #[automatically_derived]
        impl #introduced ::quorate::checker::Fingerprint for #ident #used #bounds {
            #[inline]
            #[allow(unused_variables)]
            fn encode(&self, quorate_encoder: &mut ::quorate::__private::macros::Encoder) {
                match *self { #(#arms)* }
            }
        }
    })
}

/// The arm of a `match` that encodes a struct, or the variant with this index.
fn arm(path: &TokenStream, fields: &Fields, variant_ix: Option<u64>) -> TokenStream {
    let encoder = format_ident!("quorate_encoder");
    let members = fields.members();
    let values = Vec::from_iter((0..fields.len()).map(|ix| format_ident!("quorate_value{ix}")));

    // The compiler's error about a type without the trait then points to its field.
    let of_fields = fields.iter().map(|field| &field.ty).zip(&values).map(
        |(ty, value)| quote_spanned!(ty.span()=> <#ty as ::quorate::checker::Fingerprint>::encode(#value, #encoder);),
    );
    let of_variant = variant_ix.map(|ix| quote!(#encoder.number(#ix);));
    quote!(#path { #(#members: ref #values),* } => { #of_variant #(#of_fields)* })
}
