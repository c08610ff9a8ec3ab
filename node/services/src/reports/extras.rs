//! The add-ons and questions of a performance or event. The caller checks permissions.

use std::collections::BTreeMap;

use marquee_cluster::queries::indexed::{Gaps, Selection};
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::VenueId;

use super::scope::RevenueScope;
use crate::orders::queries::order_list::OrderFilter;
use crate::reports::queries::extras::ExtrasQuery;
use crate::sales::SalesService;
use crate::{Problem, kinds};

/// The units of one add-on.
#[derive(Debug, Clone, Copy, Default)]
pub struct AddOnCount {
    /// Sold, and neither canceled nor moved elsewhere by an exchange.
    pub sold: u64,
    /// Neither sold nor held. `None` if the add-on is unlimited, and for an event.
    pub remaining: Option<u32>,
}

impl SalesService {
    /// Counts add-ons by name. A performance lists all that it offers, under their present names. An event lists those
    /// with sales, under the names that buyers saw.
    ///
    /// # Errors
    /// If the performance's stock cannot be read.
    #[compile_once]
    pub async fn add_on_counts(
        &self,
        scope: RevenueScope,
    ) -> Result<(BTreeMap<String, AddOnCount>, Gaps), Failure> {
        let (selection, filter) = self.select_scope(scope);
        let (groups, gaps) = self.0.replica.query_index(&selection, ExtrasQuery::AddOns(filter)).await;
        let (performance, stock) = match scope {
            RevenueScope::Performance(id) => (self.performance_or_draft(id), self.stock(id).await?),
            RevenueScope::Event(_) => (None, None),
        };
        let offered = performance
            .as_ref()
            .map(|performance| performance.rules().add_ons.as_slice())
            .unwrap_or_default();
        let mut counts = BTreeMap::<String, AddOnCount>::new();
        for add_on in offered {
            let remaining = stock.as_ref().and_then(|stock| stock.add_on(&add_on.key).remaining);
            let count =
                counts.entry(add_on.name.clone()).or_insert(AddOnCount { sold: 0, remaining: Some(0) });
            count.remaining = count.remaining.zip(remaining).map(|(sum, units)| sum.saturating_add(units));
        }
        for (key, name, units) in groups.into_iter().flat_map(|extras| extras.add_ons) {
            let current = offered.iter().find(|add_on| add_on.key == key);
            // An add-on that the performance no longer offers has no units left.
            let withdrawn = AddOnCount { sold: 0, remaining: performance.is_some().then_some(0) };
            let count = counts.entry(current.map_or(name, |add_on| add_on.name.clone())).or_insert(withdrawn);
            count.sold = count.sold.saturating_add(units);
        }
        Ok((counts, gaps))
    }

    /// Returns the keys of the present questions in their order, and then those of former ones that have answers.
    ///
    /// # Errors
    /// `result-incomplete`.
    #[compile_once]
    pub async fn question_keys(&self, scope: RevenueScope) -> Result<Vec<String>, Problem> {
        let (selection, filter) = self.select_scope(scope);
        let (groups, gaps) = self.0.replica.query_index(&selection, ExtrasQuery::Questions(filter)).await;
        if !gaps.is_empty() {
            return Err(Problem::new(kinds::RESULT_INCOMPLETE));
        }
        let performances: Vec<_> = match scope {
            RevenueScope::Performance(id) => self.performance_or_draft(id).into_iter().collect(),
            RevenueScope::Event(id) => {
                self.0.replica.catalog_cache().read().performances_of(id).cloned().collect()
            }
        };
        let present = performances.iter().flat_map(|performance| &performance.rules().questions);
        let answered = groups.iter().flat_map(|extras| &extras.questions);
        let mut keys: Vec<String> = Vec::new();
        for key in present.map(|question| &question.key).chain(answered) {
            if !keys.contains(key) {
                keys.push(key.clone());
            }
        }
        Ok(keys)
    }

    fn select_scope(&self, scope: RevenueScope) -> (Selection, OrderFilter) {
        let mut filter = OrderFilter::default();
        let venues: Vec<u32> = match scope {
            RevenueScope::Performance(id) => {
                filter.performance = Some(id);
                vec![id.partition()]
            }
            RevenueScope::Event(id) => {
                filter.event = Some(id);
                self.0.replica.catalog_cache().read().event_venues(id).map(VenueId::partition).collect()
            }
        };
        (Selection::new(None, venues), filter)
    }
}
