//! The company's details and legal pages.

use std::collections::BTreeMap;

use marquee_cluster::context::NodeContext;
use serde_json::json;

use super::{SettingsChange, require_text};
use crate::Problem;

const PAGES_KEY: &str = "cluster.seller.pages";

/// The input of the company form.
pub struct CompanyInput {
    /// The legal name.
    pub name: String,
    /// The postal address, which may have several lines.
    pub address: String,
    /// The e-mail address for buyers' questions.
    pub email: String,
    /// Markdown texts by file name. An empty text deletes its page.
    pub pages: Vec<(String, String)>,
}

/// Returns the Markdown text of each replicated legal page, by file name.
#[must_use]
pub fn stored_pages(context: &NodeContext) -> BTreeMap<String, String> {
    let values = context.settings_store().map(|store| store.values()).unwrap_or_default();
    let pages = values.files().into_iter().filter_map(|(path, text)| {
        Some((path.strip_prefix(PAGES_KEY)?.strip_prefix('/')?.to_owned(), text.to_owned()))
    });
    pages.collect()
}

/// Builds the change. Stored pages that the input does not name, such as translations, stay.
///
/// # Errors
/// If a detail is empty.
pub fn change(mut pages: BTreeMap<String, String>, input: CompanyInput) -> Result<SettingsChange, Problem> {
    let mut change = SettingsChange::default();
    for (field, text) in [("name", &input.name), ("address", &input.address), ("email", &input.email)] {
        require_text(&format!("/{field}"), text)?;
        change.set_text(&format!("cluster.seller.{field}"), text);
    }
    pages.extend(input.pages);
    pages.retain(|_name, text| !text.is_empty());
    change.set(PAGES_KEY, json!(pages));
    Ok(change)
}
