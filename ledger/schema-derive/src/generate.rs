//! Generates the implementations and the golden-bytes test of a validated type.

use proc_macro2::TokenStream;
use quote::{format_ident, quote};
use syn::Ident;

use crate::parse::{FieldStyle, ParsedRecord, ParsedType};

pub(crate) fn expand_derive(parsed: &ParsedType) -> TokenStream {
    let ident = &parsed.ident;
    let patterns: Vec<_> = parsed.records.iter().map(match_pattern).collect();
    let levels = parsed.records.iter().map(required_level);
    let serialize = if let Some(into) = &parsed.into {
        quote!(::serde::Serialize::serialize(&Into::<#into>::into(Clone::clone(self)), serializer))
    } else {
        let arms = (0..).zip(&parsed.records).map(|(index, record)| serialize_body(parsed, index, record));
        quote!(match self { #(#patterns => { #arms })* })
    };
    let variants: Vec<&Ident> = parsed.records.iter().filter_map(|record| record.variant.as_ref()).collect();
    let named = parsed.records.iter().filter(|record| record.variant.is_some());
    let names: Vec<&str> = named.map(|record| record.name.as_str()).collect();
    // An inline function is compiled only where it is called.
    let variant_name = (!names.is_empty()).then(|| {
        quote! {
            #[inline]
            fn variant_name(&self) -> &'static str {
                match self { #(Self::#variants { .. } => #names,)* }
            }
        }
    });
    let prefixed = parsed.records.iter().filter(|record| record.is_prefixed);
    let prefixed: Vec<&Ident> = prefixed.filter_map(|record| record.variant.as_ref()).collect();
    let is_prefixed = (!prefixed.is_empty()).then(|| {
        quote! {
            #[inline]
            fn is_prefixed(&self) -> bool {
                matches!(self, #(Self::#prefixed { .. })|*)
            }
        }
    });
    let test = format_ident!("golden_bytes_of_{ident}");
    quote! {
        #[automatically_derived]
        impl ::marquee_schema::Stored for #ident {
            fn required_level(&self) -> ::marquee_schema::Level {
                match self { #(#patterns => { #levels })* }
            }

            #variant_name

            #is_prefixed
        }

        #[automatically_derived]
        impl ::serde::Serialize for #ident {
            fn serialize<S: ::serde::Serializer>(&self, serializer: S) -> ::core::result::Result<S::Ok, S::Error> {
                #serialize
            }
        }

        #[cfg(test)]
        #[test]
        #[allow(non_snake_case, reason = "the test is named after its type")]
        fn #test() {
            ::marquee_schema_test::assert_golden::<#ident>(concat!(env!("CARGO_MANIFEST_DIR"), "/golden.txt"));
        }
    }
}

/// The variables that [`match_pattern`] binds to the fields.
fn field_bindings(record: &ParsedRecord) -> Vec<Ident> {
    (0..record.fields.len()).map(|index| format_ident!("field{index}")).collect()
}

fn match_pattern(record: &ParsedRecord) -> TokenStream {
    let variant = record.variant.iter();
    let bindings = field_bindings(record);
    let members = record.fields.iter().map(|field| &field.member);
    quote!(Self #(::#variant)* { #(#members: #bindings),* })
}

fn required_level(record: &ParsedRecord) -> TokenStream {
    let since = record.since;
    let fields = record.fields.iter().zip(field_bindings(record)).map(|(field, value)| {
        let function = field.level.iter();
        let level = quote!(::marquee_schema::Stored::required_level(#value) #(.max(#function(#value)))*);
        match field.since {
            None => level,
            Some(since) => quote! {
                if ::marquee_schema::is_set(#value) {
                    #level.max(::marquee_schema::Level(#since))
                } else {
                    ::marquee_schema::Level::FIRST
                }
            },
        }
    });
    quote!(::marquee_schema::Level(#since) #(.max(#fields))*)
}

/// Makes the same calls to the serializer as serde's own derive, except for added fields.
fn serialize_body(parsed: &ParsedType, index: u32, record: &ParsedRecord) -> TokenStream {
    let type_name = &parsed.name;
    let name = &record.name;
    let values = field_bindings(record);
    if parsed.is_transparent {
        return quote!(::serde::Serialize::serialize(#(#values),*, serializer));
    }
    let is_variant = record.variant.is_some();
    let names = if is_variant { quote!(#type_name, #index, #name) } else { quote!(#type_name) };
    let (method, compound) = match (record.style, is_variant) {
        (FieldStyle::Unit, false) => return quote!(serializer.serialize_unit_struct(#names)),
        (FieldStyle::Unit, true) => return quote!(serializer.serialize_unit_variant(#names)),
        (FieldStyle::Newtype, false) => {
            return quote!(serializer.serialize_newtype_struct(#names, #(#values)*));
        }
        (FieldStyle::Newtype, true) => {
            return quote!(serializer.serialize_newtype_variant(#names, #(#values)*));
        }
        (FieldStyle::Tuple, false) => (quote!(serialize_tuple_struct), quote!(SerializeTupleStruct)),
        (FieldStyle::Tuple, true) => (quote!(serialize_tuple_variant), quote!(SerializeTupleVariant)),
        (FieldStyle::Named, false) => (quote!(serialize_struct), quote!(SerializeStruct)),
        (FieldStyle::Named, true) => (quote!(serialize_struct_variant), quote!(SerializeStructVariant)),
    };
    // The record ends at the last added field that is set. Earlier fields are written even if they are unset,
    // because the encoding is positional.
    let original = record.fields.iter().filter(|field| field.since.is_none()).count();
    let mut length = quote!(#original);
    let mut writes = Vec::new();
    for (position, (field, value)) in record.fields.iter().zip(&values).enumerate() {
        let name = (record.style == FieldStyle::Named).then_some(&field.name).into_iter();
        let mut write = quote!(::serde::ser::#compound::serialize_field(&mut record, #(#name,)* #value)?;);
        if field.since.is_some() {
            length = quote!(if ::marquee_schema::is_set(#value) { #position + 1 } else { #length });
            write = quote!(if #position < length { #write });
        }
        writes.push(write);
    }
    quote! {
        let length = #length;
        let mut record = serializer.#method(#names, length)?;
        #(#writes)*
        ::serde::ser::#compound::end(record)
    }
}
