//! Resolves a performance's terms from its layers. The result depends only on the arguments.

use std::collections::BTreeMap;

use jiff::Timestamp;
use marquee_config::SalesDefaults;
use marquee_ledger::{Currency, PriceListId};

use super::abroad::local_terms;
use super::resolved::Sources;
use super::{
    ListChoice, PartialTerms, ResolvedTerms, TermsField, TermsLayer, TermsPrice, TermsRequest, TermsScope,
    TermsSource,
};
use crate::catalog::cache::CatalogIndex;
use crate::catalog::entity::{Performance, PriceCategory};
use crate::catalog::rules::RuleChange;
use crate::catalog::validation::FieldFaults;

type Layers<'t> = BTreeMap<TermsSource, &'t PartialTerms>;

/// Resolves terms against one view of the catalog.
pub struct Resolver<'c> {
    catalog: &'c CatalogIndex,
    defaults: PartialTerms,
    proposal: Option<(TermsScope, Option<&'c TermsLayer>)>,
}

impl<'c> Resolver<'c> {
    /// Creates a resolver for the stored layers.
    #[must_use]
    pub fn new(catalog: &'c CatalogIndex, settings: &SalesDefaults) -> Self {
        Self { catalog, defaults: PartialTerms::defaults(settings), proposal: None }
    }

    /// Resolves as if one layer were replaced, or deleted for `None`.
    #[must_use]
    pub fn assuming(self, scope: TermsScope, layer: Option<&'c TermsLayer>) -> Self {
        Self { proposal: Some((scope, layer)), ..self }
    }

    /// Resolves the terms. [`ResolvedTerms::to_offer`] reports whether they are valid.
    ///
    /// A moved or copied performance gets the list of its new time. If that leaves it without inherited prices, its
    /// previous list becomes its chosen one.
    #[must_use]
    pub fn resolve(&self, request: &TermsRequest) -> ResolvedTerms {
        let resolved = self.resolve_as_chosen(request.clone());
        if resolved.prices().all(|(_price, source)| source == TermsSource::Own)
            && let Some((starts_at_ms, formats)) = request.origin.clone()
            && let Some(previous) =
                self.price_list(&TermsRequest { starts_at_ms, formats, ..request.clone() })
            && self.price_list(request) != Some(previous)
        {
            let kept = self.resolve_as_chosen(request.clone().with_list(ListChoice::List(previous)));
            if kept.terms.prices.len() > resolved.terms.prices.len() {
                return kept;
            }
        }
        resolved
    }

    /// Returns the price list that is chosen for the request or matches it best.
    #[must_use]
    pub fn price_list(&self, request: &TermsRequest) -> Option<PriceListId> {
        if !request.inherits {
            return None;
        }
        let usable = |id: PriceListId| {
            self.layer(request, Some(TermsScope::List(id)))
                .filter(|list| list.conditions.allows_venue(request.venue))
        };
        let of_event =
            self.layer(request, request.event.map(TermsScope::Event)).map(|event| event.price_list);
        for choice in [request.inheritance.price_list, of_event.unwrap_or_default()] {
            match choice {
                ListChoice::NoList => return None,
                ListChoice::List(id) if usable(id).is_some() => return Some(id),
                ListChoice::List(_) | ListChoice::Automatic => {}
            }
        }
        let start = Timestamp::from_millisecond(i64::try_from(request.starts_at_ms).ok()?).ok()?;
        let start = request.zone.to_datetime(start);
        let venue_currency =
            self.layer(request, request.venue.map(TermsScope::Venue)).and_then(|venue| venue.terms.currency);
        let proposed = if let Some((TermsScope::List(id), _layer)) = self.proposal { Some(id) } else { None };
        let ids = self.catalog.price_lists(request.organization).map(|(id, _list)| id).chain(proposed);
        let matching = ids.filter_map(|id| {
            let list = usable(id)?;
            let is_match = list.is_automatic
                && list.conditions.matches(start, &request.formats)
                && venue_currency.zip(list.terms.currency).is_none_or(|(venue, list)| venue == list);
            is_match.then_some((list.precedence(), id))
        });
        matching.max().map(|(_precedence, id)| id)
    }

    fn layer(&self, request: &TermsRequest, scope: Option<TermsScope>) -> Option<&'c TermsLayer> {
        let scope = scope.filter(|_scope| request.inherits)?;
        match self.proposal {
            Some((proposed, layer)) if proposed == scope => layer,
            Some(_) | None => self.catalog.terms_layer(request.organization, scope).map(|layer| &**layer),
        }
    }

    fn resolve_as_chosen(&self, mut request: TermsRequest) -> ResolvedTerms {
        let list_id = self.price_list(&request);
        let mut faults = FieldFaults::default();
        if request.is_choice_new
            && matches!(request.inheritance.price_list, ListChoice::List(id) if list_id != Some(id))
        {
            faults.add("/price_list", "there is no such price list for this venue");
        }
        let mut layers = Layers::from([(TermsSource::Default, &self.defaults)]);
        for (source, scope) in [
            (TermsSource::Organization, Some(TermsScope::Organization)),
            (TermsSource::Venue, request.venue.map(TermsScope::Venue)),
            (TermsSource::Event, request.event.map(TermsScope::Event)),
            (TermsSource::List, list_id.map(TermsScope::List)),
        ] {
            layers.extend(self.layer(&request, scope).map(|layer| (source, &layer.terms)));
        }
        let has_event_terms = layers.get(&TermsSource::Event).is_some_and(|terms| !terms.is_empty());
        if request.uses_last_performance && request.inherits && list_id.is_none() && !has_event_terms {
            request.inheritance.copied = self.copy_last_performance(&request, &layers).unwrap_or_default();
        }
        let mut lacks_currency = false;
        if request.uses_last_performance
            && list_id.is_none()
            && let Some(event) = self.layer(&request, request.event.map(TermsScope::Event))
            && event.price_list == ListChoice::NoList
            && let Some(mut local) = local_terms(self.catalog, &request, &event.terms)
        {
            local.overlay(&request.inheritance.overrides);
            local.keep_amounts_in(request.stated.currency);
            lacks_currency = local.currency.or(request.stated.currency).is_none();
            request.inheritance.overrides = local;
        }
        layers.insert(TermsSource::LastPerformance, &request.inheritance.copied);
        let mut overrides = combine_overrides(&request, &layers, &mut faults);
        let (mut terms, mut sources) = merge(&layers, &overrides, &request.categories);
        if lacks_currency {
            terms.currency = None;
            faults.add("/currency", "is required");
        }
        overrides.prune(terms.concession_keys(), &request.categories);
        if faults.is_empty() && terms.prices.is_empty() {
            faults.add("/prices", "there must be at least one price");
        } else if faults.is_empty() && terms.currency.is_none() {
            faults.add("/currency", "is required");
        }
        let venue_tax = request.venue.and_then(|id| self.catalog.venue(id)?.facts.tax());
        if venue_tax.is_some() && terms.rules.contains(&RuleChange::Tax(None)) {
            sources.fields.insert(TermsField::Tax, TermsSource::Venue);
        }
        let name = self.layer(&request, list_id.map(TermsScope::List)).map(|list| list.name.clone());
        drop(layers);
        request.inheritance.overrides = overrides;
        let faults = faults.finish().err().unwrap_or_default();
        ResolvedTerms { terms, price_list: list_id.zip(name), venue_tax, sources, request, faults }
    }

    /// Returns the fields to take from the event's last performances. A field of the organization or venue gives way
    /// only to a value that was set for such a performance.
    fn copy_last_performance(&self, request: &TermsRequest, layers: &Layers<'_>) -> Option<PartialTerms> {
        let catalog = self.catalog;
        let event = request.event?;
        let last = catalog.event_schedule(event, 0..u64::MAX).next_back()?;
        let has_played_hall = catalog.event_seat_maps(event).any(|(hall, ..)| Some(hall) == request.hall);
        let last_in_hall = request.venue.filter(|_venue| has_played_hall).and_then(|venue| {
            catalog.run_schedule(event, venue, 0..u64::MAX).rfind(|other| Some(other.hall) == request.hall)
        });
        let (inherited, sources) = merge(layers, &PartialTerms::default(), &request.categories);
        let copy = |performance: &Performance, is_wanted: &dyn Fn(TermsField) -> bool| {
            let current = catalog.current_terms(performance);
            let mut own = match &catalog.performance_supplement(performance.id).inheritance {
                Some(inheritance) => &inheritance.overrides.fields() | &inheritance.copied.fields(),
                None => current.changes_from(&self.defaults).fields(),
            };
            own.extend(own.contains(&TermsField::Prices).then_some(TermsField::Concessions));
            let mut copied = current.changes_from(&inherited);
            copied.retain(&|field| {
                let is_unset =
                    sources.fields.get(&field).is_none_or(|source| *source == TermsSource::Default);
                is_wanted(field) && (is_unset || own.contains(&field))
            });
            copied
        };
        let country = |venue| catalog.venue(venue).map(|venue| &venue.facts.country);
        let is_abroad = request.venue.is_some_and(|venue| country(venue) != country(last.venue));
        let mut copied = copy(last, &|field: TermsField| {
            if field == TermsField::Tax { !is_abroad } else { !field.is_price_table() }
        });
        if let Some(last_in_hall) = last_in_hall {
            copied.overlay(&copy(last_in_hall, &TermsField::is_price_table));
        } else if inherited.prices.is_empty() {
            copied.overlay(&copy(last, &|field: TermsField| {
                matches!(field, TermsField::Concessions | TermsField::Hidden)
            }));
        }
        Some(copied)
    }
}

/// Validates the stated terms, and returns them combined with the stored overrides.
fn combine_overrides(request: &TermsRequest, layers: &Layers<'_>, faults: &mut FieldFaults) -> PartialTerms {
    let mut overrides = request.inheritance.overrides.clone();
    let mut stated = request.stated.clone();
    if stated.is_empty() {
        return overrides;
    }
    let categories = &request.categories;
    let (before, _sources) = merge(layers, &overrides, categories);
    if stated.has_amounts() {
        stated.currency = stated.currency.or(before.currency);
    }
    let concessions = stated.concessions.clone().or(before.concessions);
    let checked = PartialTerms { concessions, ..stated.clone() };
    checked.validate(faults);
    if !faults.is_empty() {
        return overrides;
    }
    for (nth, price) in stated.prices.iter_mut().enumerate() {
        price.concession = price.concession.take().or_else(|| checked.concession_keys().first().cloned());
        if price.category.as_ref().is_some_and(|key| categories.iter().all(|category| category.key != *key)) {
            faults.add(format!("/prices/{nth}/category"), "must be a price category of the seat map");
        }
    }
    let stated_fields = stated.fields();
    let own_fields = overrides.fields();
    overrides.overlay(&stated);
    for lost in own_fields.difference(&overrides.fields()) {
        faults.add("/currency", format!("cannot change unless you also replace `{}`", lost.name()));
    }
    if request.overrides_only_differences && request.inherits {
        let (inherited, _sources) = merge(layers, &PartialTerms::default(), categories);
        let differences = merge(layers, &overrides, categories).0.changes_from(&inherited);
        overrides.retain(&|field| !stated_fields.contains(&field));
        overrides.overlay(&differences);
    }
    overrides
}

/// Returns the performance's own currency, or else that of the highest layer with prices, or else the highest one set.
fn choose_currency(layers: &[(TermsSource, &PartialTerms)]) -> Option<Currency> {
    let candidates = layers.iter().filter_map(|(source, terms)| {
        Some((*source == TermsSource::Own || terms.has_prices(), *source, terms.currency?))
    });
    candidates.max().map(|(_decides, _source, currency)| currency)
}

fn merge(
    layers: &Layers<'_>,
    overrides: &PartialTerms,
    categories: &[PriceCategory],
) -> (PartialTerms, Sources) {
    let layers: Vec<_> = layers
        .iter()
        .map(|(source, terms)| (*source, *terms))
        .chain([(TermsSource::Own, overrides)])
        .collect();
    let currency = choose_currency(&layers);
    let mut terms = PartialTerms::default();
    let mut sources = Sources::default();
    // For each ticket type, the amount and source in each category.
    let mut table: BTreeMap<String, Vec<Option<(i64, TermsSource)>>> = BTreeMap::new();
    for (source, stored) in layers {
        let mut layer = stored.clone();
        layer.keep_amounts_in(currency);
        let fields = layer.fields();
        sources.skipped.retain(|(field, _source)| !fields.contains(field));
        let skipped = stored
            .fields()
            .into_iter()
            .filter(|field| *field != TermsField::Currency && !fields.contains(field));
        sources.skipped.extend(skipped.map(|field| (field, source)));
        sources.fields.extend(fields.iter().map(|field| (*field, source)));
        let prices = std::mem::take(&mut layer.prices);
        terms.overlay(&layer);
        let concessions = terms.concessions.get_or_insert_default();
        let general = prices.iter().filter(|price| price.category.is_none());
        for price in general.chain(prices.iter().filter(|price| price.category.is_some())) {
            let Some(key) = price.concession.as_ref().or(concessions.first()).cloned() else { continue };
            // A shared layer adds a ticket type by pricing it. An override must not bring a removed one back.
            let is_shared = !matches!(source, TermsSource::Own | TermsSource::LastPerformance);
            if is_shared && price.amount.is_some() && !concessions.contains(&key) {
                concessions.push(key.clone());
                sources.fields.insert(TermsField::Concessions, source);
            }
            let row = table.entry(key).or_insert_with(|| vec![None; categories.len()]);
            for (cell, category) in row.iter_mut().zip(categories) {
                if price.category.as_ref().is_none_or(|key| *key == category.key) {
                    *cell = price.amount.map(|amount| (amount, source));
                }
            }
        }
    }
    let concessions = terms.concession_keys().to_vec();
    for (index, category) in categories.iter().enumerate() {
        for concession in &concessions {
            if let Some((amount, source)) = table.get(concession).and_then(|row| row[index]) {
                terms.prices.push(TermsPrice::new(Some(&category.key), Some(concession), Some(amount)));
                sources.prices.push(source);
            }
        }
    }
    let hidden: Vec<_> =
        concessions.iter().map(|key| terms.visibility(key)).filter(|rule| !rule.is_removal()).collect();
    terms.retain(&|field| field != TermsField::Hidden);
    terms.rules.extend(hidden);
    (terms, sources)
}
