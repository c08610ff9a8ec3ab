//! Caches of whole responses.

pub mod document_cache;
pub mod page_cache;
pub mod page_locale;
pub mod shared_cache;
