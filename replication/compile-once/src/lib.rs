//! Keeps an async function from being compiled again in every crate that awaits it.

use proc_macro2::{TokenStream, TokenTree};
use quote::quote;

/// Moves the body of an `async fn` behind a boxed future, and leaves its signature unchanged.
///
/// An optimized build compiles an async body in each crate that awaits it, together with everything that the body
/// awaits and decodes. Each caller also proves again that all of it is `Send`. rustc does share the instances of an
/// `#[inline(never)]` function between crates, so a body that such a function boxes is compiled only by the first
/// crate that needs it.
///
/// Use it on functions that several crates await. The future must be `Send`, and each call costs one allocation.
#[proc_macro_attribute]
pub fn compile_once(
    _: proc_macro::TokenStream,
    function: proc_macro::TokenStream,
) -> proc_macro::TokenStream {
    let mut signature: Vec<TokenTree> = TokenStream::from(function).into_iter().collect();
    let body = signature.pop();
    quote! {
        #(#signature)* {
            #[inline(never)]
            fn compile_once<'f, T>(
                body: impl Future<Output = T> + Send + 'f,
            ) -> ::std::pin::Pin<Box<dyn Future<Output = T> + Send + 'f>> {
                Box::pin(body)
            }
            compile_once(async move #body).await
        }
    }
    .into()
}
