//! The prices that an event's performances have now, wherever they come from.
//!
//! If the event has no prices of its own, its editor starts with these. They are stored only if the table is edited.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::{Currency, EventId};
use marquee_state::catalog::entity::PriceCategory;
use marquee_state::catalog::rules::RuleChange;
use marquee_state::catalog::terms::{PartialTerms, TermsField, TermsPrice};
use marquee_state::catalog::validation::CONCESSIONS_MAX;

use super::table::name_by_category;
use super::{TermsEditor, digest};
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::FormView;

/// The distinct price tables, most common first.
#[derive(Default)]
pub(crate) struct CurrentPrices(Vec<PartialTerms>);

impl CurrentPrices {
    /// Reads the event's remaining performances at the caller's venues.
    pub(crate) fn load(organizer: &OrganizerContext, event: EventId) -> Self {
        let grant = &organizer.grant;
        let catalog = organizer.writer.replica().catalog_cache().read();
        let mut counted = BTreeMap::new();
        for (position, performance) in
            catalog.unfinished_event_schedule(event, organizer.localizer.now_ms()).enumerate()
        {
            if performance.status == PerformanceStatus::Scheduled
                && grant.covers(grant.organization.owner(), Some(performance.venue.partition()))
            {
                let mut table = catalog.current_terms(performance);
                table.retain(&TermsField::is_price_table);
                let (count, ..) = counted.entry(digest_table(&table)).or_insert((0_usize, position, table));
                *count += 1;
            }
        }
        let mut tables: Vec<_> = counted.into_values().collect();
        tables.sort_by_key(|(count, position, _table)| (Reverse(*count), *position));
        Self(tables.into_iter().map(|(.., table)| table).collect())
    }

    /// Returns one table for all halls: each category has its prices from the most common table that sells it.
    pub(crate) fn common_table(
        &self,
        currency: Option<Currency>,
        categories: &[PriceCategory],
    ) -> Option<PartialTerms> {
        let currency = currency.or(self.0.first()?.currency);
        let mut common = PartialTerms::default();
        let mut ticket_types: Vec<String> = Vec::new();
        let mut unpriced: BTreeSet<&String> = categories.iter().map(|category| &category.key).collect();
        for table in self.0.iter().filter(|table| table.currency == currency) {
            for key in table.concession_keys() {
                if !ticket_types.contains(key) && ticket_types.len() < CONCESSIONS_MAX {
                    // The default ticket type is always public.
                    if !ticket_types.is_empty() && table.is_hidden(key) {
                        common
                            .rules
                            .push(RuleChange::Visibility { concession: key.clone(), is_hidden: true });
                    }
                    ticket_types.push(key.clone());
                }
            }
            unpriced.retain(|category| {
                let before = common.prices.len();
                common.prices.extend(ticket_types.iter().filter_map(|key| {
                    Some(TermsPrice::new(Some(category), Some(key), Some(table.price(category, key)?)))
                }));
                common.prices.len() == before
            });
        }
        if let Some(prices) = whole_hall_prices(&common, categories, &ticket_types) {
            common.prices = prices;
        }
        common.currency = currency;
        common.concessions = Some(ticket_types);
        (!common.prices.is_empty()).then_some(common)
    }

    /// Returns whether the [common table](Self::common_table) has the ticket types and prices of every performance.
    pub(crate) fn all_match(&self, table: &PartialTerms) -> bool {
        let is_listed = |price: &TermsPrice| {
            table.prices.iter().any(|listed| {
                (listed.category.is_none() || listed.category == price.category)
                    && (&listed.concession, listed.amount) == (&price.concession, price.amount)
            })
        };
        let has_same_types = |own: &PartialTerms| {
            let keys = table.concession_keys();
            own.concession_keys() == keys && keys.iter().all(|key| own.is_hidden(key) == table.is_hidden(key))
        };
        self.0.iter().all(|own| {
            own.currency == table.currency && has_same_types(own) && own.prices.iter().all(is_listed)
        })
    }

    /// Notes under each price of the form the other amounts that performances have.
    pub(crate) fn note_differences(&self, editor: &TermsEditor, form: &mut FormView) {
        let columns = editor.ticket_types();
        let has_categories = editor.own.prices.iter().any(|price| price.category.is_some());
        let mut others: BTreeMap<String, BTreeSet<(Currency, i64)>> = BTreeMap::new();
        for table in &self.0 {
            for TermsPrice { category, concession, amount, .. } in &table.prices {
                if let Some((category, key)) = category.as_deref().zip(concession.as_deref())
                    && let Some(column) = columns.iter().position(|column| column == key)
                    && (table.currency, *amount)
                        != (editor.currency(), editor.resolved.terms.price(category, key))
                {
                    let name = name_by_category(column, if has_categories { category } else { "" });
                    others.entry(name).or_default().extend(table.currency.zip(*amount));
                }
            }
        }
        let grids =
            form.groups.iter_mut().flat_map(|group| &mut group.fields).flat_map(|field| &mut field.grid);
        for cell in grids.flat_map(|grid| &mut grid.rows).flat_map(|row| &mut row.cells) {
            let Some(amounts) = others.remove(&cell.name).map(Vec::from_iter) else { continue };
            let ranges: Vec<String> = amounts
                .chunk_by(|one, other| one.0 == other.0)
                .map(|same| editor.localizer.format_price_range(same.iter().map(|price| price.1), same[0].0))
                .collect();
            cell.understood = editor.localizer.with("lists-other-prices", "prices", &ranges.join(", "));
        }
    }
}

/// Returns a value that changes with the currency, the ticket types or a price, but not with the prices' order.
pub(crate) fn digest_table(terms: &PartialTerms) -> String {
    let prices: BTreeSet<_> =
        terms.prices.iter().map(|price| (&price.category, &price.concession, price.amount)).collect();
    let ticket_types: Vec<_> =
        terms.concession_keys().iter().map(|key| (key, terms.is_hidden(key))).collect();
    digest(&format!("{:?}{ticket_types:?}{prices:?}", terms.currency))
}

/// Returns one price per ticket type, if all categories cost the same.
fn whole_hall_prices(
    table: &PartialTerms,
    categories: &[PriceCategory],
    ticket_types: &[String],
) -> Option<Vec<TermsPrice>> {
    let mut prices = Vec::new();
    for key in ticket_types {
        let amount = table.price(&categories.first()?.key, key);
        if categories.iter().any(|category| table.price(&category.key, key) != amount) {
            return None;
        }
        prices.extend(amount.map(|amount| TermsPrice::new(None, Some(key), Some(amount))));
    }
    Some(prices)
}
