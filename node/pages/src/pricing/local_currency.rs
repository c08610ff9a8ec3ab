//! The currency that forms suggest for a venue.

use marquee_ledger::Currency;
use marquee_search::places::Country;
use marquee_state::catalog::terms::country_currency;
use marquee_texts::currency::is_known_currency;

/// Returns the currency of any ISO 3166 country code. The catalog's short list comes first, so that forms agree with
/// imports.
pub(crate) fn local_currency(country: &str) -> Option<Currency> {
    country_currency(country).or_else(|| {
        let currency: Currency = Country::new(country)?.currency()?.code().parse().ok()?;
        is_known_currency(currency.code()).then_some(currency)
    })
}
