//! The `Stored` derive macro. Use it through `marquee-schema`, which documents its attributes.

mod generate;
mod parse;

/// Derives `Stored`, `Serialize` and a golden-bytes test.
#[proc_macro_derive(Stored, attributes(stored, serde))]
pub fn derive_stored(input: proc_macro::TokenStream) -> proc_macro::TokenStream {
    let input = syn::parse_macro_input!(input as syn::DeriveInput);
    parse::ParsedType::parse(&input)
        .map_or_else(syn::Error::into_compile_error, |parsed| generate::expand_derive(&parsed))
        .into()
}
