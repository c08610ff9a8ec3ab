//! The number of decimal places of a currency.

/// Returns the ISO 4217 exponent of a currency's minor unit, or 2 for an unknown code.
#[must_use]
pub fn decimal_places(currency: &str) -> u32 {
    let known = iso_currency::Currency::from_code(currency);
    known.and_then(|currency| currency.exponent()).map_or(2, u32::from)
}

/// Returns whether ISO 4217 lists the code.
#[must_use]
pub fn is_known_currency(currency: &str) -> bool {
    iso_currency::Currency::from_code(currency).is_some()
}
