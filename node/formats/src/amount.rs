//! Machine-readable amounts such as `1234.50`, with the number of decimal places of their currency.

use marquee_ledger::Currency;
use marquee_state::quoted::QuotedText;
use marquee_texts::currency::decimal_places;

use crate::forms::amount::{ParseAmountError, parse_amount_with_code};

/// Formats minor units as a decimal number: `4500` in USD is `45.00`.
pub fn format_decimal(amount: i64, currency: Currency) -> String {
    let digits = decimal_places(currency.code());
    let unit = 10_u64.pow(digits);
    let sign = if amount < 0 { "-" } else { "" };
    let whole = amount.unsigned_abs() / unit;
    let part = amount.unsigned_abs() % unit;
    match digits {
        0 => format!("{sign}{whole}"),
        _ => format!("{sign}{whole}.{part:0width$}", width = digits as usize),
    }
}

/// Parses an amount into minor units of the currency with the given code.
///
/// # Errors
/// Returns a message if the text is not an amount or has more decimal places than the currency.
pub fn parse_minor_units(text: &str, currency: &str) -> Result<i64, String> {
    let example = example_amount(decimal_places(currency));
    parse_amount_with_code(text, currency).map_err(|wrong| match (wrong, text.split_once(['.', ','])) {
        // If the currency has fewer than three decimal places, three digits after the separator may be a
        // thousands group.
        (ParseAmountError::Thousands, Some((whole, part))) => format!(
            "{} may be {whole}{part} or {whole}: write the amount in {currency} without a thousands \
             separator, such as {example}",
            QuotedText(text)
        ),
        (ParseAmountError::OtherCurrency, _) => {
            format!("{} is not in the currency {currency}", QuotedText(text))
        }
        _other => {
            format!("{} is not a valid {currency} amount: write a number such as {example}", QuotedText(text))
        }
    })
}

fn example_amount(digits: u32) -> &'static str {
    match digits {
        0 => "500",
        3 => "1.250",
        _ => "12.50",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_round_trip() {
        for (amount, code, text) in
            [(4_500, "USD", "45.00"), (5, "EUR", "0.05"), (1_500, "JPY", "1500"), (1_005, "KWD", "1.005")]
        {
            assert_eq!(format_decimal(amount, code.parse().unwrap()), text);
            assert_eq!(parse_minor_units(text, code), Ok(amount));
        }
        assert_eq!(parse_minor_units("45", "USD"), Ok(4_500));
        assert_eq!(
            (parse_minor_units("1500.00", "JPY"), parse_minor_units("1.500", "KWD")),
            (Ok(1_500), Ok(1_500))
        );
        for (text, code) in [("15.000", "COP"), ("45.500", "USD"), ("45.005", "USD")] {
            assert!(parse_minor_units(text, code).unwrap_err().contains("thousands separator"), "{text}");
        }
        assert_eq!(
            (parse_minor_units("45,00", "USD"), parse_minor_units("$45", "USD")),
            (Ok(4_500), Ok(4_500))
        );
        assert!(parse_minor_units("45 €", "USD").unwrap_err().contains("not in the currency USD"));
        for (text, code) in [("45 or so", "USD"), ("1.5", "JPY"), ("", "USD"), ("-1", "USD")] {
            assert!(parse_minor_units(text, code).unwrap_err().contains("is not a valid"), "{text}");
        }
    }
}
