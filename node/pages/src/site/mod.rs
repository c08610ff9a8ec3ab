//! The code that all pages share: the page context, layout, assets, branding, languages and error pages. The legal
//! pages and the style guide, which belong to no feature, are here too.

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
