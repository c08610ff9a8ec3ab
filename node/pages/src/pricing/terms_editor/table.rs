//! The table of ticket types and prices, which every form with prices displays and parses through this module.

use std::collections::BTreeMap;

use marquee_cluster::replica::Replica;
use marquee_formats::forms::amount::{format_for_input, parse_amount};
use marquee_ledger::Currency;
use marquee_state::catalog::entity::PriceCategory;
use marquee_state::catalog::terms::{ResolvedTerms, TermsPrice, TermsSource};
use marquee_state::catalog::validation::CONCESSIONS_MAX;

use super::performance_groups::source_label;
use crate::back_office::forms::form::{
    Field, FieldErrors, FieldOption, FormValues, PriceCell, PriceGrid, PriceGridRow,
};
use crate::back_office::localizer::Localizer;

/// The ticket types that have a translated label.
pub(super) const COMMON_TYPES: [&str; 5] = ["adult", "child", "student", "senior", "reduced"];
/// The price of a ticket that is not sold, even if a price is inherited.
pub(super) const NOT_SOLD: &str = "-";
/// The accepted spellings of [`NOT_SOLD`].
const DASHES: [&str; 3] = [NOT_SOLD, "–", "—"];

/// A table with a row for each price category and a column for each ticket type.
pub(super) struct PriceTable<'t> {
    pub(super) localizer: &'t Localizer,
    pub(super) replica: &'t Replica,
    /// The empty key stands for all categories.
    pub(super) categories: &'t [PriceCategory],
    /// Keys of the ticket types. A column with an empty key is not parsed.
    pub(super) ticket_types: &'t [String],
    pub(super) currency: Option<Currency>,
    pub(super) names: NameScheme,
}

/// The names of the editor's fields. Both schemes are released.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum NameScheme {
    /// In the forms that create or edit performances. See [`name_by_position`].
    ByPosition,
    /// On the pages for prices and sales rules. See [`name_by_category`].
    ByCategory,
}

impl PriceTable<'_> {
    /// Builds the inputs. A blank one shows its price in `resolved`, and each has a note with the buyer's price.
    pub(super) fn field(
        &self,
        label: String,
        values: &FormValues,
        resolved: Option<&ResolvedTerms>,
    ) -> Field {
        let columns: Vec<String> =
            self.ticket_types.iter().map(|key| self.localizer.concession_label(key)).collect();
        let mut rows = Vec::new();
        for (row, category) in self.categories.iter().enumerate() {
            let cells = self.ticket_types.iter().enumerate().map(|(column, key)| {
                let name = self.cell_name(row, column);
                let (placeholder, understood) = resolved
                    .and_then(|resolved| self.describe(resolved, &category.key, key, &values.get(&name)))
                    .unwrap_or_default();
                let label = format!("{}, {}", category.name, columns[column]);
                PriceCell { name, label, placeholder, understood, ..PriceCell::default() }
            });
            rows.push(PriceGridRow {
                label: category.name.clone(),
                color: category.color.clone(),
                cells: cells.collect(),
            });
        }
        Field { grid: Some(PriceGrid { columns, rows }), ..Field::with_kind("prices", "prices", label) }
    }

    /// Returns the entered prices with their field names, and records the malformed ones.
    pub(super) fn parse(&self, values: &FormValues, errors: &mut FieldErrors) -> Vec<(String, TermsPrice)> {
        let mut entered = BTreeMap::new();
        for (name, text) in values.iter() {
            entered.entry(name).or_insert(text.trim());
        }
        let mut prices = Vec::new();
        for (row, category) in self.categories.iter().enumerate() {
            let category = Some(category.key.as_str()).filter(|key| !key.is_empty());
            for (column, key) in self.ticket_types.iter().enumerate() {
                let name = self.cell_name(row, column);
                let text = entered.get(name.as_str()).copied().unwrap_or_default();
                if text.is_empty() || key.is_empty() {
                    continue;
                }
                // A malformed amount counts as zero, so that it is not also reported as missing.
                let amount = self.parse_price(text).unwrap_or_else(|detail| {
                    errors.add(&name, detail);
                    Some(0)
                });
                prices.push((name, TermsPrice::new(category, Some(key), amount)));
            }
        }
        prices
    }

    /// Moves the entered prices from the `displayed` columns to this table's, and returns each column's old position.
    /// With `may_rename`, a new ticket type takes over the prices of the one that it replaces.
    pub(super) fn move_columns(
        &self,
        values: &mut FormValues,
        displayed: &[String],
        may_rename: bool,
    ) -> Vec<Option<usize>> {
        let before = values.clone();
        values.remove_matching(|name| name.starts_with("price-"));
        let mut positions = Vec::new();
        for (column, key) in self.ticket_types.iter().enumerate() {
            let is_renamed =
                may_rename && displayed.get(column).is_none_or(|old| !self.ticket_types.contains(old));
            let old = displayed.iter().position(|old| old == key).or(is_renamed.then_some(column));
            for row in 0..self.categories.len() {
                if let Some(text) = old.and_then(|old| before.get_non_empty(&self.cell_name(row, old))) {
                    values.push(self.cell_name(row, column), text);
                }
            }
            positions.push(old);
        }
        positions
    }

    fn cell_name(&self, row: usize, column: usize) -> String {
        match self.names {
            NameScheme::ByPosition => name_by_position(row, column),
            NameScheme::ByCategory => name_by_category(column, &self.categories[row].key),
        }
    }

    /// Returns `None` for a ticket that is not sold. A missing currency is reported at its own field.
    fn parse_price(&self, text: &str) -> Result<Option<i64>, String> {
        if DASHES.contains(&text) {
            return Ok(None);
        }
        let Some(currency) = self.currency else { return Ok(Some(0)) };
        let amount = parse_amount(text, currency).map_err(|error| error.to_string())?;
        self.replica.context().check_price(amount, currency.code())?;
        Ok(Some(amount))
    }

    /// Returns a cell's placeholder, and its note with the buyer's price and the source.
    fn describe(
        &self,
        resolved: &ResolvedTerms,
        category: &str,
        ticket_type: &str,
        text: &str,
    ) -> Option<(String, String)> {
        let localizer = self.localizer;
        let currency = self.currency?;
        let note = |amount: i64, source: TermsSource| {
            let price = localizer.format_money(resolved.buyer_price(amount, localizer.now_ms()), currency);
            let source = source_label(localizer, resolved, source);
            format!("{} · {source}", localizer.with("form-buyer-pays", "price", &price))
        };
        if !text.is_empty() {
            let note = match self.parse_price(text) {
                Ok(Some(amount)) => note(amount, TermsSource::Own),
                Ok(None) => localizer.t("form-not-sold"),
                Err(detail) => localizer.translate_error(&detail),
            };
            return Some((String::new(), note));
        }
        let found = resolved.prices().find(|(price, _source)| {
            price.category.as_deref() == Some(category) && price.concession.as_deref() == Some(ticket_type)
        });
        Some(match found.and_then(|(price, source)| Some((price.amount?, source))) {
            Some((amount, source)) => (format_for_input(amount, currency), note(amount, source)),
            None => (String::new(), localizer.t("form-not-sold")),
        })
    }
}

/// Builds the inputs that add, rename and remove the table's columns.
pub(super) fn ticket_types_field(localizer: &Localizer) -> Field {
    let suggestions = COMMON_TYPES.map(|key| FieldOption::new(localizer.concession_label(key), ""));
    Field::text("concessions", localizer.t("org-concessions"))
        .repeated()
        .required()
        .with_suggestions(suggestions.into())
        .with_hint(localizer.t("org-concessions-hint"))
}

/// Returns the value of a price's input.
pub(super) fn price_text(price: &TermsPrice, currency: Option<Currency>) -> String {
    price
        .amount
        .zip(currency)
        .map_or_else(|| NOT_SOLD.to_owned(), |(amount, currency)| format_for_input(amount, currency))
}

/// Names a cell in the forms for performances.
pub(super) fn name_by_position(row: usize, column: usize) -> String {
    format!("price-{row}-{column}")
}

/// Names a cell on the pages for prices and sales rules.
pub(super) fn name_by_category(column: usize, category: &str) -> String {
    let key: String = form_urlencoded::byte_serialize(category.as_bytes()).collect();
    if key.is_empty() { format!("price-{column}") } else { format!("price-{column}-{key}") }
}

/// Encodes the displayed ticket types for a hidden field.
pub(super) fn join_keys(keys: &[String]) -> String {
    keys.iter().map(|key| key.replace('%', "%25").replace(',', "%2C")).collect::<Vec<_>>().join(",")
}

/// Reverses [`join_keys`].
pub(super) fn split_keys(joined: &str) -> Vec<String> {
    let keys = joined.split_terminator(',').take(CONCESSIONS_MAX + 1);
    keys.map(|key| key.replace("%2C", ",").replace("%25", "%")).collect()
}
