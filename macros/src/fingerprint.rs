//! Implementations of `Fingerprint`. They encode the index of the variant, and then every field. None can be skipped.

use proc_macro2::TokenStream;
use quote::{format_ident, quote, quote_spanned};
use syn::spanned::Spanned;
use syn::{Data, DeriveInput, Fields, Ident, Type, parse_quote};

/// A struct, or one variant of an enum.
struct Shape<'a> {
    path: TokenStream,
    fields: &'a Fields,
    variant_ix: Option<u64>,
}

pub(crate) fn derive(input: &DeriveInput) -> syn::Result<TokenStream> {
    let shapes = match &input.data {
        Data::Struct(data) => vec![Shape { path: quote!(Self), fields: &data.fields, variant_ix: None }],
        Data::Enum(data) => {
            let variants = data.variants.iter().map(|variant| (&variant.ident, &variant.fields)).zip(0..);
            variants
                .map(|((name, fields), ix)| Shape { path: quote!(Self::#name), fields, variant_ix: Some(ix) })
                .collect()
        }
        Data::Union(_) => return Err(syn::Error::new(input.ident.span(), "`Fingerprint` needs a struct or an enum")),
    };

    let private = quote!(::quorate::__private::macros);
    let widths = shapes.iter().map(Shape::width);
    let width = match input.data {
        Data::Enum(_) => quote!(#private::Width::of_variants(&[#(#widths),*])),
        _ => quote!(#(#widths)*),
    };
    let encoding_arms = shapes.iter().map(Shape::encoding_arm);
    let writing_arms = shapes.iter().map(Shape::writing_arm);
    let prefetching_arms = shapes.iter().map(Shape::prefetching_arm);

    let mut generics = input.generics.clone();
    generics.type_params_mut().for_each(|param| param.bounds.push(parse_quote!(::quorate::checker::Fingerprint)));
    let (introduced, used, bounds) = generics.split_for_impl();
    let ident = &input.ident;
    Ok(quote! {
        #[automatically_derived]
        impl #introduced ::quorate::checker::Fingerprint for #ident #used #bounds {
            const WIDTH: #private::Width = #width;

            #[inline]
            fn encode(quorate_this: &Self, quorate_encoder: &mut #private::Encoder) {
                if <Self as ::quorate::checker::Fingerprint>::WIDTH.is_fixed() {
                    return quorate_encoder.fixed(quorate_this);
                }
                match *quorate_this { #(#encoding_arms)* }
            }

            #[inline]
            fn write(quorate_this: &Self, quorate_room: #private::Room<'_>) {
                let _quorate_room = &mut { quorate_room };
                match *quorate_this { #(#writing_arms)* }
            }

            #[inline]
            fn prefetch(quorate_this: &Self) {
                match *quorate_this { #(#prefetching_arms)* }
            }
        }
    })
}

impl Shape<'_> {
    /// The width of its fields together.
    fn width(&self) -> TokenStream {
        let of_fields = self.fields.iter().map(|field| item_of_trait(&field.ty, "WIDTH"));
        quote!(::quorate::__private::macros::Width::of_fields(&[#(#of_fields),*]))
    }

    fn encoding_arm(&self) -> TokenStream {
        let of_variant = self.variant_ix.map(|ix| quote!(quorate_encoder.number(#ix);));
        self.arm(of_variant.as_ref(), |ty, value| {
            let encode = item_of_trait(ty, "encode");
            quote!(#encode(#value, quorate_encoder);)
        })
    }

    /// It runs only if the type has a width, and then the index of each variant fits into a byte.
    fn writing_arm(&self) -> TokenStream {
        let of_variant = self.variant_ix.map(|ix| ix as u8).map(|ix| quote!(_quorate_room.put(&#ix);));
        self.arm(of_variant.as_ref(), |ty, value| {
            let put = quote_spanned!(ty.span()=> put::<#ty>);
            quote!(_quorate_room.#put(#value);)
        })
    }

    fn prefetching_arm(&self) -> TokenStream {
        self.arm(None, |ty, value| {
            let prefetch = item_of_trait(ty, "prefetch");
            quote!(#prefetch(#value);)
        })
    }

    /// The arm of a `match`, with a statement for the variant and one for each field.
    fn arm(&self, of_variant: Option<&TokenStream>, of_field: impl Fn(&Type, &Ident) -> TokenStream) -> TokenStream {
        let Self { path, fields, .. } = self;
        let members = fields.members();
        let values = Vec::from_iter((0..fields.len()).map(|ix| format_ident!("quorate_value{ix}")));
        let of_fields = fields.iter().zip(&values).map(|(field, value)| of_field(&field.ty, value));
        quote!(#path { #(#members: ref #values),* } => { #of_variant #(#of_fields)* })
    }
}

/// The compiler's error about a type without the trait points to its field.
fn item_of_trait(ty: &Type, name: &str) -> TokenStream {
    let name = Ident::new(name, ty.span());
    quote_spanned!(ty.span()=> <#ty as ::quorate::checker::Fingerprint>::#name)
}
