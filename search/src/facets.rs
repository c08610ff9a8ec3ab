//! Computes facet counts.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::hash::BuildHasherDefault;

use tantivy::columnar::StrColumn;
use tantivy::{DocId, TantivyError};

use crate::collector::{GroupedResults, IdHasher};
use crate::columns::ResultId;
use crate::document::PriceRange;
use crate::index::Snapshot;
use crate::query::{Facets, PriceBand};
use crate::schema::decode_language;

/// Tracks the cities of each result during collection.
#[derive(Default)]
pub(crate) struct CityFacetCollector {
    /// Results by segment and by the city's term ordinal in that segment.
    seen: HashMap<(usize, u64), HashSet<ResultId, BuildHasherDefault<IdHasher>>>,
}

impl CityFacetCollector {
    pub(crate) fn record_match(&mut self, snapshot: &Snapshot, segment: usize, doc: DocId, group: ResultId) {
        let Some(cities) = snapshot.columns.get(segment).and_then(|columns| columns.cities.as_ref()) else {
            return;
        };
        if let Some(city) = cities.ords().first(doc) {
            self.seen.entry((segment, city)).or_default().insert(group);
        }
    }
}

/// Computes the facet counts. Each result counts once with the values of its highest-ranked document, except
/// that it counts in every city where it matched.
pub(crate) fn count_facets(
    snapshot: &Snapshot,
    groups: &GroupedResults,
    cities: CityFacetCollector,
) -> Result<Facets, TantivyError> {
    let mut facets = Facets { cities: count_cities(snapshot, cities)?, ..Facets::default() };
    let mut languages: BTreeMap<u64, usize> = BTreeMap::new();
    let mut genres: BTreeMap<(u32, u64), usize> = BTreeMap::new();
    for best in groups.values() {
        let Some(columns) = snapshot.columns.get(best.segment as usize) else { continue };
        *facets.kinds.entry(best.kind).or_default() += 1;
        if let Some(language) = columns.language(best.doc) {
            *languages.entry(language).or_default() += 1;
        }
        if let Some(prices) = columns.prices(best.doc) {
            *facets.prices.entry((prices.currency, price_band(prices))).or_default() += 1;
        }
        for genre in columns.genres.iter().flat_map(|column| column.ords().values_for_doc(best.doc)) {
            *genres.entry((best.segment, genre)).or_default() += 1;
        }
    }
    for (number, count) in languages {
        facets.languages.insert(decode_language(number), count);
    }
    for ((segment, number), count) in genres {
        let column = snapshot.columns.get(segment as usize).and_then(|columns| columns.genres.as_ref());
        if let Some(genre) = term_text(column, number)? {
            *facets.genres.entry(genre).or_default() += count;
        }
    }
    Ok(facets)
}

fn count_cities(
    snapshot: &Snapshot,
    cities: CityFacetCollector,
) -> Result<BTreeMap<String, usize>, TantivyError> {
    let mut by_name: BTreeMap<String, HashSet<ResultId, BuildHasherDefault<IdHasher>>> = BTreeMap::new();
    for ((segment, number), groups) in cities.seen {
        let column = snapshot.columns.get(segment).and_then(|columns| columns.cities.as_ref());
        if let Some(city) = term_text(column, number)? {
            by_name.entry(city).or_default().extend(groups);
        }
    }
    Ok(by_name.into_iter().map(|(city, groups)| (city, groups.len())).collect())
}

fn term_text(column: Option<&StrColumn>, number: u64) -> Result<Option<String>, TantivyError> {
    let Some(column) = column else { return Ok(None) };
    let mut text = String::new();
    Ok(column.ord_to_str(number, &mut text)?.then_some(text))
}

fn price_band(prices: PriceRange) -> PriceBand {
    let major = prices.min_minor / 10_u64.pow(prices.currency.minor_digits());
    match major {
        0 if prices.min_minor == 0 => PriceBand::Free,
        0..25 => PriceBand::Under25,
        25..50 => PriceBand::Under50,
        50..100 => PriceBand::Under100,
        100.. => PriceBand::From100,
    }
}
