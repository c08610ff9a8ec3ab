//! Lenient parsing of amounts of money.

use marquee_ledger::Currency;
use marquee_state::sanitize::normalize_to_ascii;
use marquee_texts::currency::decimal_places;

/// Maximum number of integer digits, far above any real price.
const DIGITS_MAX: usize = 15;
/// Currency symbols recognized next to an amount.
pub(crate) const CURRENCY_SYMBOLS: [char; 17] =
    ['$', '€', '£', '¥', '₣', '₹', '₩', '₺', '₽', '₪', '₫', '฿', '₴', '₦', '₱', '₡', '₲'];

/// Currency names accepted in addition to codes and symbols, in uppercase.
const CURRENCY_NAMES: [(&str, &str); 7] = [
    ("EUR", "EURO EUROS"),
    ("USD", "DOLLAR DOLLARS"),
    ("GBP", "POUND POUNDS"),
    ("CHF", "FR. FR SFR."),
    ("JPY", "円 YEN"),
    ("CNY", "元"),
    ("KRW", "원"),
];
/// Words that mean a price of zero, in uppercase.
const ZERO_PRICE_WORDS: [&str; 5] = ["FREE", "KOSTENLOS", "EINTRITT FREI", "GRATIS", "GRATUITO"];

/// Error from parsing an amount.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ParseAmountError {
    /// The text is not a number.
    #[error("must be an amount such as 45 or 45.50")]
    NoNumber,
    /// The amount is negative.
    #[error("must not be negative")]
    Negative,
    /// The separator is ambiguous: it could precede a thousands group or three decimal places.
    #[error("is ambiguous: write it without a thousands separator")]
    Thousands,
    /// The amount has more decimal places than its currency.
    #[error("must have at most {digits} decimal places")]
    TooFine {
        /// Number of decimal places of the currency.
        digits: u32,
    },
    /// The amount has a fraction, but its currency has no minor unit.
    #[error("must be a whole number: the currency has no smaller unit")]
    NotWhole,
    /// The amount has the symbol or code of a different currency.
    #[error("is not in the selected currency")]
    OtherCurrency,
    /// The amount has too many digits.
    #[error("is too large")]
    TooMuch,
}

/// Parses an amount into minor units. The currency's symbol or code may precede or follow the number, and the
/// decimal separator is a point, a comma or the currency, as in `10€50`. Thousands separators are accepted where
/// unambiguous: `1,234.50`, `1.234,50`, `1 234,50`, and `1.234` only in a currency without a minor unit.
///
/// # Errors
/// Fails if the text is not a valid amount in `currency`.
pub fn parse_amount(text: &str, currency: Currency) -> Result<i64, ParseAmountError> {
    parse_amount_with_code(text, currency.code())
}

/// Normalizes input such as `usd` or `€` to a currency code, without checking that the currency exists. `$`
/// is ambiguous and is returned unchanged.
#[must_use]
pub fn normalize_currency_code(text: &str) -> String {
    match normalize_to_ascii(text).to_uppercase().as_str() {
        "€" | "EURO" | "EUROS" => "EUR",
        "£" => "GBP",
        "US$" => "USD",
        "₹" => "INR",
        "₩" => "KRW",
        "₺" => "TRY",
        "₪" => "ILS",
        "₴" => "UAH",
        code => code,
    }
    .to_owned()
}

/// Returns the code of the currency that a word or symbol identifies unambiguously.
pub fn currency_from_word(word: &str) -> Option<String> {
    let code = normalize_currency_code(word);
    // Lowercase `all` and `top` are words, not the currencies of Albania and Tonga.
    let is_word =
        code != word && !word.contains(CURRENCY_SYMBOLS) && !["EUR", "GBP", "USD"].contains(&code.as_str());
    (!is_word && iso_currency::Currency::from_code(&code).is_some()).then_some(code)
}

/// Returns the code of the currency that the first price in a list identifies unambiguously: `45 €`,
/// `stalls=CHF 45; floor=30`.
pub(crate) fn currency_from_prices(prices: &str) -> Option<String> {
    let amount = prices.split([';', '\n', '\r']).next()?.rsplit(['=', ':']).next()?;
    normalize_to_ascii(amount)
        .split(|letter: char| letter.is_ascii_digit() || " .,-".contains(letter))
        .find_map(currency_from_word)
}

/// Like [`parse_amount`], but takes a currency code, which need not exist.
///
/// # Errors
/// Fails if the text is not a valid amount in that currency.
pub fn parse_amount_with_code(text: &str, code: &str) -> Result<i64, ParseAmountError> {
    let text = normalize_to_ascii(text).to_uppercase();
    match text.strip_prefix('-') {
        // Report `Negative` only if the rest is a valid amount.
        Some(rest) => parse_unsigned(rest.trim_start(), code).and(Err(ParseAmountError::Negative)),
        None if ZERO_PRICE_WORDS.contains(&text.as_str()) => Ok(0),
        None => parse_unsigned(&text, code),
    }
}

fn parse_unsigned(text: &str, code: &str) -> Result<i64, ParseAmountError> {
    let digits = decimal_places(code);
    let reordered = move_currency_to_end(text, digits);
    let text = strip_currency(reordered.as_deref().unwrap_or(text), code)?;
    // `25,-` means 25 with no cents.
    let text =
        [",-", ".-", ",--", ".--"].into_iter().find_map(|dash| text.strip_suffix(dash)).unwrap_or(text);
    let (mut whole, mut part) = split_decimal(text).ok_or(ParseAmountError::NoNumber)?;
    if part.len() == 3 && whole != "0" {
        match digits {
            0 if whole.len() <= 3 => whole.push_str(std::mem::take(&mut part)),
            // In a currency with three decimal places, a point is the decimal separator.
            3.. if text.contains('.') => {}
            _ => return Err(ParseAmountError::Thousands),
        }
    }
    let part = part.trim_end_matches('0');
    if part.len() > digits as usize {
        return Err(if digits == 0 {
            ParseAmountError::NotWhole
        } else {
            ParseAmountError::TooFine { digits }
        });
    }
    if whole.trim_start_matches('0').len() > DIGITS_MAX {
        return Err(ParseAmountError::TooMuch);
    }
    let minor = format!("{whole}{part:0<width$}", width = digits as usize);
    minor.parse().map_err(|_overflow| ParseAmountError::TooMuch)
}

/// Rewrites an amount whose currency takes the place of the decimal separator: `10€50` becomes `10.50 €`.
fn move_currency_to_end(text: &str, digits: u32) -> Option<String> {
    let start = text.trim_end_matches(|letter: char| letter.is_ascii_digit());
    let part = &text[start.len()..];
    let currency = start.trim_start_matches(|letter: char| letter.is_ascii_digit() || letter == ' ');
    let whole = start[..start.len() - currency.len()].trim_end();
    let is_word =
        currency.starts_with(|first: char| first.is_alphabetic() || CURRENCY_SYMBOLS.contains(&first));
    (is_word && !whole.is_empty() && digits > 0 && part.len() == digits as usize)
        .then(|| format!("{whole}.{part} {}", currency.trim_end()))
}

/// Strips the currency's code, symbol or name from both sides of an uppercase amount: `$25 USD`.
fn strip_currency<'t>(text: &'t str, code: &str) -> Result<&'t str, ParseAmountError> {
    let symbol =
        iso_currency::Currency::from_code(code).map(|known| known.symbol().to_string().to_uppercase());
    let symbol = symbol.unwrap_or_default();
    let names =
        CURRENCY_NAMES.iter().find(|(known, _names)| *known == code).map_or("", |(_code, names)| names);
    let is_own = |word: &str| {
        // `$`, `US$`, `CA$`.
        let is_dollar =
            symbol.ends_with('$') && word.strip_suffix('$').is_some_and(|land| code.starts_with(land));
        word.is_empty()
            || word == code
            || (!symbol.is_empty() && word.trim_end_matches('.') == symbol.trim_end_matches('.'))
            || is_dollar
            || names.split(' ').any(|name| name == word)
    };
    let (before, rest) =
        text.split_at(text.find(|letter: char| letter.is_ascii_digit()).ok_or(ParseAmountError::NoNumber)?);
    let after = rest.trim_start_matches(|letter: char| letter.is_ascii_digit() || " .,'’-".contains(letter));
    let Some(other) = [before.trim(), after].into_iter().find(|word| !is_own(word)) else {
        return Ok(rest[..rest.len() - after.len()].trim_end());
    };
    let is_currency = iso_currency::Currency::from_code(&normalize_currency_code(other)).is_some()
        || other.chars().any(|letter| CURRENCY_SYMBOLS.contains(&letter) && !symbol.contains(letter));
    Err(if is_currency { ParseAmountError::OtherCurrency } else { ParseAmountError::NoNumber })
}

/// Splits a number into its integer and fraction digits. Returns `None` if it is not a number or its
/// thousands grouping is invalid.
fn split_decimal(text: &str) -> Option<(String, &str)> {
    let signs: Vec<(usize, char)> =
        text.char_indices().filter(|(_at, sign)| [',', '.'].contains(sign)).collect();
    let (whole, part, between) = match signs.as_slice() {
        [] => (text, "", None),
        [(at, _sign)] => (&text[..*at], &text[at + 1..], None),
        [(_first, between), .., (at, point)] if between != point => {
            (&text[..*at], &text[at + 1..], Some(*between))
        }
        [(_first, between), ..] => (text, "", Some(*between)),
    };
    let is_between = |sign: char| match between {
        Some(between) => sign == between,
        None => [' ', '\'', '’'].contains(&sign),
    };
    let is_number = |text: &str| text.bytes().all(|digit| digit.is_ascii_digit());
    let groups: Vec<&str> = whole.split(is_between).collect();
    let is_diverged = matches!(groups.as_slice(), [first, rest @ ..]
        if !first.is_empty() && (rest.is_empty() || first.len() <= 3) && rest.iter().all(|group| group.len() == 3));
    let whole = groups.concat();
    (is_diverged && is_number(&whole) && is_number(part)).then_some((whole, part))
}

/// Formats an amount for an input field: `45`, `45.50`.
#[must_use]
pub fn format_for_input(amount: i64, currency: Currency) -> String {
    let digits = decimal_places(currency.code());
    let unit = 10_u64.pow(digits);
    let sign = if amount < 0 { "-" } else { "" };
    let amount = amount.unsigned_abs();
    match amount % unit {
        0 => format!("{sign}{}", amount / unit),
        part => format!("{sign}{}.{part:0width$}", amount / unit, width = digits as usize),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_parse_to_minor_units() {
        let read = |text: &str, code: &str| parse_amount(text, code.parse().unwrap());
        for (text, code, amount) in [
            ("45", "USD", 4_500),
            ("45.5", "USD", 4_550),
            (" 45,50 ", "EUR", 4_550),
            ("0", "USD", 0),
            ("007", "USD", 700),
            ("1500", "JPY", 1_500),
            ("1500.00", "JPY", 1_500),
            ("1.005", "KWD", 1_005),
            ("12.50000", "USD", 1_250),
            ("$25", "USD", 2_500),
            ("US$ 25.50", "USD", 2_550),
            ("45,50 €", "EUR", 4_550),
            ("25 EUR", "EUR", 2_500),
            ("10€50", "EUR", 1_050),
            ("1 200 euros 05", "EUR", 120_005),
            ("$15000", "CLP", 15_000),
            ("1,234.50", "USD", 123_450),
            ("1.234,50", "EUR", 123_450),
            ("1 234,50", "PLN", 123_450),
            ("1’234.50", "CHF", 123_450),
            ("１２．５０\u{3000}", "USD", 1_250),
            ("٤٥", "USD", 4_500),
            ("$25 usd", "USD", 2_500),
            ("25,– Euro", "EUR", 2_500),
            ("Fr. 25.-", "CHF", 2_500),
            ("1\u{202f}234,50\u{a0}zł", "PLN", 123_450),
            ("￥1,500", "JPY", 1_500),
            ("1500円", "JPY", 1_500),
            ("$15.000", "CLP", 15_000),
            ("Free", "USD", 0),
            ("1,234,500", "JPY", 1_234_500),
        ] {
            assert_eq!(read(text, code), Ok(amount), "{text} {code}");
        }
        for (text, code, wrong) in [
            ("", "USD", ParseAmountError::NoNumber),
            ("20-30", "USD", ParseAmountError::NoNumber),
            ("25 eur", "USD", ParseAmountError::OtherCurrency),
            ("from $20", "USD", ParseAmountError::NoNumber),
            ("12,34.50", "USD", ParseAmountError::NoNumber),
            ("1,2345,678", "USD", ParseAmountError::NoNumber),
            ("20€, 16€", "EUR", ParseAmountError::NoNumber),
            ("10€5", "EUR", ParseAmountError::NoNumber),
            ("10 to 50", "EUR", ParseAmountError::NoNumber),
            ("10€50", "USD", ParseAmountError::OtherCurrency),
            (".50", "USD", ParseAmountError::NoNumber),
            ("€45", "USD", ParseAmountError::OtherCurrency),
            ("US45", "USD", ParseAmountError::NoNumber),
            ("1e3", "USD", ParseAmountError::NoNumber),
            ("45⁵⁰", "USD", ParseAmountError::NoNumber),
            ("-5", "USD", ParseAmountError::Negative),
            ("-x", "USD", ParseAmountError::NoNumber),
            ("1.500", "EUR", ParseAmountError::Thousands),
            ("15,000", "COP", ParseAmountError::Thousands),
            ("$1'500.000", "COP", ParseAmountError::Thousands),
            ("1500.000", "VND", ParseAmountError::Thousands),
            ("1.0055", "USD", ParseAmountError::TooFine { digits: 2 }),
            ("1.5", "JPY", ParseAmountError::NotWhole),
            ("99999999999999999999", "USD", ParseAmountError::TooMuch),
        ] {
            assert_eq!(read(text, code), Err(wrong), "{text} {code}");
        }
    }

    #[test]
    fn unambiguous_symbol_determines_currency() {
        for (text, code) in [
            ("45 €", Some("EUR")),
            ("£45.50", Some("GBP")),
            ("CHF 45.-", Some("CHF")),
            ("₹450", Some("INR")),
            ("₩4500", Some("KRW")),
            ("₺45", Some("TRY")),
            ("₪45", Some("ILS")),
            ("45 ₴", Some("UAH")),
            ("$45", None),
            ("¥4500", None),
            ("45 all", None),
            ("TOP=45", None),
        ] {
            assert_eq!(currency_from_prices(text).as_deref(), code, "{text}");
            assert!(code.is_none_or(|code| parse_amount_with_code(text, code).is_ok()), "{text}");
        }
        assert_eq!(currency_from_prices("stalls=45 €; floor=30 €").as_deref(), Some("EUR"));
    }

    #[test]
    fn formatted_amounts_round_trip() {
        for (amount, code, text) in [
            (4_500, "USD", "45"),
            (4_550, "USD", "45.50"),
            (5, "USD", "0.05"),
            (1_500, "JPY", "1500"),
            (1_005, "KWD", "1.005"),
            (0, "EUR", "0"),
        ] {
            let currency = code.parse().unwrap();
            assert_eq!(format_for_input(amount, currency), text);
            assert_eq!(parse_amount(text, currency), Ok(amount));
        }
    }
}
