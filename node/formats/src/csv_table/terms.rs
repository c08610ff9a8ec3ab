//! Reads the terms that a row states.

use csv::StringRecord;
use marquee_ledger::PerformanceId;
use marquee_state::catalog::terms::TermsPrice;
use marquee_state::catalog::validation::PRICES_MAX;
use marquee_state::quoted::QuotedText;

use super::header::{PRICE_LIST_COLUMN, TICKET_TYPE_PREFIX};
use super::{CsvParser, DEFAULT_CONCESSION, price_items, split_price};
use crate::amount::parse_minor_units;
use crate::forms::amount::{
    currency_from_prices, currency_from_word, normalize_currency_code, parse_amount_with_code,
};
use crate::import::builder::{ImportBuilder, ParsedPerformance};
use crate::import::patch::capacity::{CAPACITY_COLUMN, WITHHELD_COLUMN};
use crate::import::patch::{PriceScope, TermsPatch};

/// Words that remove a price or empty a list.
const NONE_WORDS: [&str; 5] = ["none", "n/a", "-", "–", "—"];

impl CsvParser<'_> {
    /// Reads the cells that do not depend on the event and hall. An empty cell states nothing, except in an exported
    /// row's lists and `shares_hall`, where it stands for "none".
    pub(super) fn read_terms(&self, record: &StringRecord, errors: &mut Vec<(&str, String)>) -> TermsPatch {
        let has_prices =
            !self.price_cells(record).is_empty() || !self.field(record, PRICE_LIST_COLUMN).is_empty();
        let mut patch = TermsPatch::from_params(self.given.terms.as_ref().filter(|_terms| !has_prices));
        let narrow = |number: u32| u16::try_from(number).unwrap_or(u16::MAX);
        if let Some(limit) = self.read_integer(record, "ticket_limit", errors) {
            patch.terms.ticket_limit = Some(narrow(limit));
        }
        let hours = self.read_integer(record, "refund_until_hours", errors);
        patch.set_refund(hours, self.read_integer(record, "refund_percent", errors).map(narrow));
        let is_exported = self.field(record, "id").starts_with(PerformanceId::PREFIX);
        let cell = |name: &str| {
            let text = record.get(self.header.iter().position(|column| column == name)?)?;
            (is_exported || !text.is_empty()).then(|| self.field(record, name))
        };
        patch.set_accessibility(cell("accessibility").map(split_list));
        patch.set_formats(cell("formats").map(|text| split_list(&text.replace(' ', ";"))));
        if cell("shares_hall").is_some() {
            patch.shares_hall = Some(self.read_yes_no(record, "shares_hall", errors));
        }
        self.field(record, CAPACITY_COLUMN).clone_into(&mut patch.capacity.capacity);
        self.field(record, WITHHELD_COLUMN).clone_into(&mut patch.capacity.withheld);
        patch
    }

    /// Adds a row's price list, currency and prices to `patch`. An error has its column name.
    pub(super) fn read_prices(
        &mut self,
        record: &StringRecord,
        line: u64,
        performance: &ParsedPerformance,
        patch: &mut TermsPatch,
        builder: &mut ImportBuilder<'_>,
    ) -> Result<(), (&'static str, String)> {
        let list = self.field(record, PRICE_LIST_COLUMN);
        if !list.is_empty() {
            let choice = builder.resolve_price_list(performance.event, list);
            patch.price_list = Some(choice.map_err(|detail| (PRICE_LIST_COLUMN, detail))?);
        }
        let cells = self.price_cells(record);
        let stated_currency = self.field(record, "currency");
        if cells.is_empty() {
            if !stated_currency.is_empty() && patch.price_scope == PriceScope::Listed {
                patch.set_currency(stated_currency);
            }
            return Ok(());
        }
        let currency = (!stated_currency.is_empty())
            .then(|| stated_currency.to_owned())
            .or_else(|| self.units.iter().find_map(|unit| currency_from_word(unit)))
            .or_else(|| self.given.currency.clone())
            .or_else(|| {
                builder.inherited_currency(performance, patch).map(|currency| currency.code().to_owned())
            })
            .or_else(|| cells.iter().find_map(|(_concession, text)| currency_from_prices(text)));
        let currency = normalize_currency_code(&currency.unwrap_or_default());
        self.check_currency(&currency).map_err(|detail| ("currency", detail))?;
        let mut prices = Vec::new();
        for (concession, text) in cells {
            let cell =
                parse_cell(text, concession.as_deref(), &currency).map_err(|detail| ("prices", detail))?;
            if cell.iter().any(|price| price.category.is_none()) {
                let categories = &builder.seat_map(performance.hall).categories;
                let keys =
                    categories.iter().map(|category| category.key.as_str()).collect::<Vec<_>>().join(", ");
                let detail = || format!("{} applies to every price category: {keys}", QuotedText(text));
                self.note_once("prices", line, detail, builder);
            }
            prices.extend(cell);
            prices.truncate(PRICES_MAX + 1);
        }
        patch.terms.prices = prices;
        patch.set_currency(&currency);
        Ok(())
    }

    /// Returns the non-empty cells with prices, each with the ticket type that its column names.
    fn price_cells<'r>(&self, record: &'r StringRecord) -> Vec<(Option<String>, &'r str)> {
        let filled = self.header.iter().zip(record).filter(|(_column, text)| !text.is_empty());
        let cells = filled.filter_map(|(column, text)| {
            let concession = column.strip_prefix(TICKET_TYPE_PREFIX).map(str::to_owned);
            (column == "prices" || concession.is_some()).then_some((concession, text))
        });
        cells.collect()
    }

    fn check_currency(&self, code: &str) -> Result<(), String> {
        let remedy = "fill in a currency column, or specify a currency";
        if code.is_empty() {
            return Err(format!("the prices have no currency: {remedy}"));
        }
        match self.units.iter().find(|unit| parse_amount_with_code(&format!("0 {unit}"), code).is_err()) {
            Some(unit) => Err(format!(
                "the column of prices is in {}, but the currency is {}: correct its name, {remedy}",
                QuotedText(unit),
                QuotedText(code)
            )),
            None => Ok(()),
        }
    }
}

/// Parses one amount for all price categories, or a list such as `stalls=45; stalls/child=none`.
fn parse_cell(text: &str, column_type: Option<&str>, currency: &str) -> Result<Vec<TermsPrice>, String> {
    let parse_amount =
        |text: &str| (!means_none(text)).then(|| parse_minor_units(text, currency)).transpose();
    if !text.contains(['=', ':', ';']) {
        return Ok(vec![TermsPrice::new(None, column_type, parse_amount(text)?)]);
    }
    let mut prices = Vec::new();
    for item in price_items(text).take(PRICES_MAX + 1) {
        let (category, concession, amount) = split_price(item)?;
        let concession = concession.or(column_type).unwrap_or(DEFAULT_CONCESSION);
        prices.push(TermsPrice::new(Some(category), Some(concession), parse_amount(amount)?));
    }
    Ok(prices)
}

fn means_none(text: &str) -> bool {
    NONE_WORDS.iter().any(|word| word.eq_ignore_ascii_case(text))
}

/// Splits a list such as `captions; sign_language`.
fn split_list(text: &str) -> Vec<String> {
    text.split([';', ',', '\n', '\r'])
        .map(str::trim)
        .filter(|word| !word.is_empty() && !means_none(word))
        .map(str::to_owned)
        .collect()
}
