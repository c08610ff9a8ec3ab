//! The currency of prices that a form or file states without one.

use marquee_ledger::Currency;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::terms::{ResolvedTerms, TermsField, TermsRequest, TermsScope, TermsSource};

/// Returns the currency of the request's `inherited` terms. A new performance in `country` does not take it from a
/// performance in another country.
#[must_use]
pub fn inherited_currency(
    catalog: &CatalogIndex,
    request: &TermsRequest,
    inherited: &ResolvedTerms,
    country: &str,
) -> Option<Currency> {
    let last_venue = || catalog.venue(catalog.event_schedule(request.event?, 0..u64::MAX).next_back()?.venue);
    let is_foreign = inherited.source(TermsField::Currency) == TermsSource::LastPerformance
        && request.inheritance.copied.is_empty()
        && inherited.terms.prices.is_empty()
        && last_venue().is_some_and(|venue| venue.facts.country != country);
    if !is_foreign {
        return inherited.terms.currency;
    }
    let mut scopes = request.venue.map(TermsScope::Venue).into_iter().chain([TermsScope::Organization]);
    scopes.find_map(|scope| catalog.terms_layer(request.organization, scope)?.terms.currency)
}
