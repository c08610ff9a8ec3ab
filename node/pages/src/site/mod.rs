//! Parts that all pages share: the request context, assets, languages and error pages.

pub(crate) mod assets;
mod brand_assets;
mod branding;
pub(crate) mod busy_form;
pub(crate) mod error_pages;
pub(crate) mod formatting;
pub(crate) mod languages;
mod layout_parts;
pub mod legal;
pub(crate) mod markdown;
mod other_releases;
pub(crate) mod page_context;
pub(crate) mod style_guide;
pub mod style_sheets;
#[cfg(test)]
pub(crate) mod translation_tests;

pub use assets::asset_bundle;
