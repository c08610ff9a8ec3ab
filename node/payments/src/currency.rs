//! Currency code validation and amount formatting.

use marquee_texts::currency::decimal_places;

/// Returns whether `currency` has the form of an ISO 4217 code.
pub(super) fn is_code(currency: &str) -> bool {
    currency.len() == 3 && currency.bytes().all(|byte| byte.is_ascii_uppercase())
}

/// Formats a non-negative amount for display: `EUR 25.00`, `JPY 500`.
pub(super) fn format_amount(minor: i64, currency: &str) -> String {
    let digits = decimal_places(currency);
    let unit = 10_i64.pow(digits);
    match digits {
        0 => format!("{currency} {minor}"),
        _ => format!("{currency} {}.{:0width$}", minor / unit, minor % unit, width = digits as usize),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_use_the_decimals_of_their_currency() {
        assert_eq!(format_amount(2_505, "EUR"), "EUR 25.05");
        assert_eq!(format_amount(500, "JPY"), "JPY 500");
        assert_eq!(format_amount(1_005, "KWD"), "KWD 1.005");
        assert_eq!(format_amount(7, "USD"), "USD 0.07");
    }
}
