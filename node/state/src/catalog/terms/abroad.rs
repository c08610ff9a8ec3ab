//! Keeps an event's currency and tax from reaching its new performances in another country.

use marquee_ledger::Currency;
use marquee_search::places::Country;

use super::{PartialTerms, TermsField, TermsRequest, TermsScope};
use crate::catalog::cache::CatalogIndex;
use crate::catalog::entity::Performance;
use crate::catalog::rules::RuleChange;

/// Returns the currency of an ISO 3166 country code.
#[must_use]
pub fn country_currency(country: &str) -> Option<Currency> {
    // Bulgaria adopted the euro in 2026, after the table of countries was published.
    if country == "BG" {
        return "EUR".parse().ok();
    }
    Country::new(country)?.currency()?.code().parse().ok()
}

/// Returns the overrides of a new performance if the `event`'s currency and tax are used only in other countries. They
/// come from the last performance in this country, or else from the venue. Their currency is `None` if it is unknown.
pub(super) fn local_terms(
    catalog: &CatalogIndex,
    request: &TermsRequest,
    event: &PartialTerms,
) -> Option<PartialTerms> {
    let id = request.event?;
    let country_of = |venue| catalog.venue(venue).map(|venue| venue.facts.country.as_str());
    let country = request.venue.and_then(country_of).or(request.country.as_deref())?;
    let is_local = |performance: &Performance| country_of(performance.venue) == Some(country);
    let has_tax = |terms: &PartialTerms| terms.fields().contains(&TermsField::Tax);
    let follows_event = |performance: &Performance| {
        let own = catalog.performance_supplement(performance.id).inheritance.as_ref();
        Some(performance.sale.currency) == event.currency
            && own.is_some_and(|own| !(has_tax(event) && has_tax(&own.overrides)))
    };
    let performances = || catalog.event_schedule(id, 0..u64::MAX);
    if performances().any(|other| is_local(other) && follows_event(other))
        || !performances().any(|other| follows_event(other))
    {
        return None;
    }
    let mut terms = PartialTerms::default();
    if let Some(last) = performances().rfind(|other| is_local(other)) {
        let keeps_prices = Some(last.hall) == request.hall && Some(last.sale.currency) != event.currency;
        terms = catalog.current_terms(last);
        terms.retain(&|field| {
            matches!(field, TermsField::Currency | TermsField::Tax)
                || (keeps_prices && field.is_price_table())
        });
    } else {
        let venue =
            request.venue.and_then(|id| catalog.terms_layer(request.organization, TermsScope::Venue(id)));
        terms.currency = venue.and_then(|venue| venue.terms.currency).or_else(|| country_currency(country));
        terms.rules.extend(has_tax(event).then_some(RuleChange::Tax(None)));
    }
    Some(terms)
}
