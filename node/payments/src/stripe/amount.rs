//! Conversion between ISO 4217 minor units and Stripe's amounts.
//!
//! Stripe follows ISO 4217, including for zero-decimal currencies (BIF, CLP, DJF, GNF, JPY, KMF, KRW, PYG,
//! RWF, VND, VUV, XAF, XOF, XPF), with these exceptions (<https://docs.stripe.com/currencies>):
//!
//! - MGA has no decimals at Stripe and two in ISO 4217.
//! - ISK has no decimals in ISO 4217 and two at Stripe, which must be zeros.
//! - BHD, JOD, KWD, OMR and TND have three decimals, of which the last must be zero.
//! - UGX is rejected. Stripe's documentation has been inconsistent about its decimals, and a charge that is
//!   wrong by a factor of 100 is worse than none.

use crate::currency::format_amount;
use crate::{GatewayError, Money};

enum ConversionRule {
    AsIso,
    HundredOfOurs,
    HundredthOfOurs,
    LastDigitZero,
    Refused,
}

fn conversion_rule(currency: &str) -> ConversionRule {
    match currency {
        "ISK" => ConversionRule::HundredthOfOurs,
        "MGA" => ConversionRule::HundredOfOurs,
        "BHD" | "JOD" | "KWD" | "OMR" | "TND" => ConversionRule::LastDigitZero,
        "UGX" => ConversionRule::Refused,
        _ => ConversionRule::AsIso,
    }
}

/// Returns the number of minor units that Stripe needs every amount in the currency to be a multiple of.
pub fn amount_step(currency: &str) -> u32 {
    match conversion_rule(currency) {
        ConversionRule::LastDigitZero => 10,
        ConversionRule::HundredOfOurs => 100,
        ConversionRule::AsIso | ConversionRule::HundredthOfOurs | ConversionRule::Refused => 1,
    }
}

/// The minimum charge per currency, in minor units. An account that settles in another currency may have a
/// higher minimum.
const MINIMUM_CHARGES: &[(&str, i64)] = &[
    ("AED", 200),
    ("AUD", 50),
    ("BRL", 50),
    ("CAD", 50),
    ("CHF", 50),
    ("CZK", 1_500),
    ("DKK", 250),
    ("EUR", 50),
    ("GBP", 30),
    ("HKD", 400),
    ("HUF", 17_500),
    ("INR", 50),
    ("JPY", 50),
    ("MXN", 1_000),
    ("MYR", 200),
    ("NOK", 300),
    ("NZD", 50),
    ("PLN", 200),
    ("RON", 200),
    ("SEK", 300),
    ("SGD", 50),
    ("THB", 1_000),
    ("USD", 50),
];

/// Returns the lowest amount that Stripe charges in the currency, in minor units.
pub fn minimum_charge(currency: &str) -> i64 {
    MINIMUM_CHARGES.iter().find(|(known, _least)| *known == currency).map_or(1, |(_known, least)| *least)
}

/// Returns the maximum amount that Stripe accepts, in Stripe's units.
fn maximum_charge(currency: &str) -> i64 {
    match currency {
        "IDR" => 999_999_999_999,
        "COP" => 9_999_999_999,
        "INR" => 999_999_999,
        _ => 99_999_999,
    }
}

/// Checks that Stripe can charge a ticket price. Zero is allowed, because free tickets are not charged.
///
/// # Errors
/// A message for the user if Stripe would reject the amount
/// (<https://docs.stripe.com/currencies#minimum-and-maximum-charge-amounts>).
pub fn check_price(minor: i64, currency: &str) -> Result<(), String> {
    if minor == 0 {
        return Ok(());
    }
    let number = to_stripe(&Money { minor, currency: currency.to_owned() })
        .map_err(|_refused| format!("Stripe cannot charge {}", format_amount(minor, currency)))?;
    let least = minimum_charge(currency);
    if minor < least {
        return Err(format!(
            "Stripe's minimum charge is {}; free tickets are also allowed",
            format_amount(least, currency)
        ));
    }
    if number > maximum_charge(currency) {
        return Err(format!("{} exceeds Stripe's maximum charge", format_amount(minor, currency)));
    }
    Ok(())
}

/// Converts an amount to Stripe's units. Fails if the conversion is not exact.
pub(super) fn to_stripe(amount: &Money) -> Result<i64, GatewayError> {
    let Money { minor, currency } = amount;
    let exact = match conversion_rule(currency) {
        ConversionRule::AsIso => Some(*minor),
        ConversionRule::HundredOfOurs => (minor % 100 == 0).then_some(minor / 100),
        ConversionRule::HundredthOfOurs => minor.checked_mul(100),
        ConversionRule::LastDigitZero => (minor % 10 == 0).then_some(*minor),
        ConversionRule::Refused => None,
    };
    exact.ok_or_else(|| {
        GatewayError::refused(
            "amount_not_expressible",
            format!("Stripe cannot charge {minor} minor units of {currency}"),
        )
    })
}

/// Converts an amount from Stripe's units.
pub(super) fn from_stripe(number: i64, currency: &str) -> Money {
    let currency = currency.to_ascii_uppercase();
    let minor = match conversion_rule(&currency) {
        ConversionRule::AsIso | ConversionRule::LastDigitZero | ConversionRule::Refused => number,
        ConversionRule::HundredOfOurs => number.saturating_mul(100),
        ConversionRule::HundredthOfOurs => number / 100,
    };
    Money { minor, currency }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prices_outside_stripe_limits_are_rejected() {
        for (minor, currency, expected) in [
            (0, "EUR", ""),
            (50, "EUR", ""),
            (30, "EUR", "minimum charge is EUR 0.50"),
            (30, "GBP", ""),
            (49, "JPY", "minimum charge is JPY 50"),
            (1, "ZAR", ""),
            (99_999_999, "USD", ""),
            (100_000_000, "USD", "USD 1000000.00 exceeds"),
            (100_000_000, "COP", ""),
            (500, "UGX", "cannot charge UGX 500"),
        ] {
            let found = check_price(minor, currency).err().unwrap_or_default();
            assert!(
                found.contains(expected) && found.is_empty() == expected.is_empty(),
                "{minor} {currency}: {found}"
            );
        }
    }

    #[test]
    fn amounts_convert_exactly_or_fail() {
        for (minor, currency, number) in [
            (2_500, "EUR", Some(2_500)),
            (500, "JPY", Some(500)),
            (5, "ISK", Some(500)),
            (i64::MAX, "ISK", None),
            (500, "MGA", Some(5)),
            (501, "MGA", None),
            (5_120, "KWD", Some(5_120)),
            (5_124, "KWD", None),
            (500, "UGX", None),
        ] {
            let money = Money { minor, currency: currency.into() };
            assert_eq!(to_stripe(&money).ok(), number, "{minor} {currency}");
            if let Some(number) = number {
                assert_eq!(from_stripe(number, &currency.to_lowercase()), money);
            }
        }
    }
}
