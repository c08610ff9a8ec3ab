//! The rows of a price table that covers several halls.

use std::collections::BTreeMap;

use marquee_state::catalog::entity::PriceCategory;

/// Returns one category for each key, in the order of first appearance. Prices match by key, so its name lists every
/// name that the key has.
pub(crate) fn merge_by_key<'c>(
    categories: impl IntoIterator<Item = &'c PriceCategory>,
) -> Vec<PriceCategory> {
    let mut rows: Vec<PriceCategory> = Vec::new();
    let mut names = BTreeMap::<String, Vec<&str>>::new();
    for category in categories {
        let known = names.entry(category.key.clone()).or_default();
        if known.is_empty() {
            rows.push(category.clone());
        }
        if !known.contains(&category.name.as_str()) {
            known.push(&category.name);
        }
    }
    for row in &mut rows {
        row.name = names[&row.key].join(" / ");
    }
    rows
}
