//! Extracts a maximum price from query text: "free", "under $50", "up to 30 euros", "unter 19,50 €", "menos
//! de 20".

use super::{ChunkedInput, LocaleContext, Money, QueryConstraint, dates};
use crate::document::Currency;
use crate::fold::fold;
use crate::places::Country;

/// Maximum amount in major units, which prevents overflow in minor units.
const AMOUNT_MAX: u64 = 1_000_000;

/// Words that mark the following amount as a maximum.
const MAX_PRICE_PHRASES: &[&str] = &[
    "under",
    "below",
    "max",
    "maximum",
    "less than",
    "cheaper than",
    "not over",
    "up to",
    "at most",
    "unter",
    "fur unter",
    "bis",
    "bis zu",
    "maximal",
    "hochstens",
    "weniger als",
    "menos de",
    "por menos de",
    "hasta",
    "maximo",
];

const FREE_ENTRY_PHRASES: &[&str] = &[
    "free",
    "for free",
    "free entry",
    "free admission",
    "gratis",
    "kostenlos",
    "kostenlose",
    "umsonst",
    "eintritt frei",
    "freier eintritt",
    "gratuito",
    "gratuita",
    "gratuitos",
    "gratuitas",
    "entrada libre",
];

/// Currency symbols and folded currency names.
const CURRENCY_NAMES: &[(&str, &[&str])] = &[
    ("USD", &["dollar", "dollars", "bucks", "dolares"]),
    ("EUR", &["€", "euro", "euros"]),
    ("GBP", &["£", "pound", "pounds", "pfund", "libras"]),
    ("JPY", &["¥", "￥", "円", "yen", "yenes"]),
    ("BRL", &["R$", "r$", "reais"]),
    ("CHF", &["franken", "francs", "francos"]),
];

/// Currencies other than USD that use the `$` symbol.
const DOLLAR_SIGN_CURRENCIES: &[&str] =
    &["CAD", "AUD", "NZD", "SGD", "HKD", "MXN", "ARS", "CLP", "COP", "UYU"];

/// Parses an amount such as `50`, `$50`, `19,50 €`, `¥5,000` or `30 CHF`. `currency` is the default if the
/// text names none.
#[must_use]
pub fn parse_amount(text: &str, currency: Currency) -> Option<Money> {
    let text = text.trim().trim_end_matches([',', ';', '!', '?', '.', '-']);
    let first = text.find(|c: char| c.is_ascii_digit())?;
    let last = text.rfind(|c: char| c.is_ascii_digit())?;
    let currency = match (text[..first].trim(), text[last + 1..].trim()) {
        ("", "") => currency,
        (sign, "") | ("", sign) => parse_currency(sign, currency)?,
        (_, _) => return None,
    };
    let number = &text[first..=last];
    let digits = currency.minor_digits();
    // A separator before three digits is a thousands separator, unless the currency has three decimal places.
    let decimal = number.rsplit_once(['.', ',']).filter(|(_, part)| part.len() != 3 || digits == 3);
    let (whole, part) = decimal.unwrap_or((number, ""));
    let groups: Vec<&str> = whole.split(['.', ',', ' ']).collect();
    if groups.iter().skip(1).any(|group| group.len() != 3) || !part.bytes().all(|b| b.is_ascii_digit()) {
        return None;
    }
    // Truncate decimal places beyond the currency's precision.
    let part: String = part.chars().chain("000".chars()).take(usize::try_from(digits).ok()?).collect();
    let whole: u64 = groups.concat().parse().ok().filter(|whole| *whole <= AMOUNT_MAX)?;
    let part: u64 = if part.is_empty() { 0 } else { part.parse().ok()? };
    Some(Money { currency, minor: whole * 10_u64.pow(digits) + part })
}

/// Parses a price at `at`. Returns the number of chunks consumed and their meaning.
pub(super) fn parse_max_price(
    typed: &ChunkedInput<'_>,
    at: usize,
    habits: &LocaleContext,
) -> Option<(usize, QueryConstraint)> {
    let currency = habits.currency;
    if let Some(length) = typed.match_phrase(at, FREE_ENTRY_PHRASES) {
        return Some((length, QueryConstraint::PriceMax(Money { currency, minor: 0 })));
    }
    if let Some(raw) = typed.raw(at).strip_prefix('<').filter(|raw| !raw.is_empty()) {
        return Some((1, QueryConstraint::PriceMax(parse_amount(raw, currency)?)));
    }
    if let Some(length) =
        typed.match_phrase(at + 1, &["or less", "or under", "and under", "oder weniger", "o menos"])
    {
        // Without a currency symbol, "12 and under" is an age.
        let amount = Some(typed.raw(at)).filter(|raw| raw.parse::<u32>().is_err())?;
        return Some((1 + length, QueryConstraint::PriceMax(parse_amount(amount, currency)?)));
    }
    let lead = typed.match_phrase(at, MAX_PRICE_PHRASES)?;
    let amount = typed.raw(at + lead);
    let behind = typed.raw(at + lead + 1);
    // "hasta 4 de junio" and "bis 4." are dates.
    if dates::is_end_date(typed, at, habits) || typed.word(at) == "bis" && amount.ends_with('.') {
        return None;
    }
    // The currency can also come first: "até R$ 50".
    let is_currency_first = parse_currency(amount, currency).is_some();
    let (amount, behind) = if is_currency_first { (behind, amount) } else { (amount, behind) };
    let said = parse_currency(behind, currency);
    Some((
        lead + 1 + usize::from(said.is_some()),
        QueryConstraint::PriceMax(parse_amount(amount, said.unwrap_or(currency))?),
    ))
}

/// Returns whether a folded word is the name or code of a common currency.
pub(super) fn is_currency_word(word: &str) -> bool {
    CURRENCY_NAMES.iter().any(|(code, names)| code.eq_ignore_ascii_case(word) || names.contains(&word))
}

/// Parses a currency symbol, name or code. Uncommon codes must be uppercase, because "all" and "try" are also
/// words.
fn parse_currency(text: &str, default: Currency) -> Option<Currency> {
    let word = fold(text);
    let is_dollar_signed = DOLLAR_SIGN_CURRENCIES.contains(&default.code());
    if text == "$" || word == "pesos" && is_dollar_signed {
        return Some(if is_dollar_signed { default } else { Currency::USD });
    }
    let is_it = |(code, names): &&(&str, &[&str])| {
        code.eq_ignore_ascii_case(&word) || names.contains(&text) || names.contains(&word.as_str())
    };
    match CURRENCY_NAMES.iter().find(is_it) {
        Some((code, _)) => Currency::new(code),
        None => Currency::new(text).filter(|said| {
            said.code() == text && Country::all().any(|country| country.currency() == Some(*said))
        }),
    }
}
