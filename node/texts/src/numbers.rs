//! Locale-aware formatting of numbers, money, lists and distances.

use std::sync::LazyLock;

use icu_decimal::DecimalFormatter;
use icu_decimal::input::Decimal;
use icu_decimal::options::DecimalFormatterOptions;
use icu_list::ListFormatter;
use icu_list::options::ListFormatterOptions;
use marquee_ledger::Currency;

use super::Texts;
use super::language::Language;
use crate::currency::decimal_places;

const NO_BREAK_SPACE: char = '\u{a0}';

static DECIMAL_FORMATTERS: LazyLock<[DecimalFormatter; 3]> = LazyLock::new(|| {
    Language::ALL.map(|language| {
        let made = DecimalFormatter::try_new(language.locale().into(), DecimalFormatterOptions::default());
        // The data is compiled in, and falls back to the root locale.
        made.expect("number formats are compiled in")
    })
});

static LIST_FORMATTERS: LazyLock<[ListFormatter; 3]> = LazyLock::new(|| {
    Language::ALL.map(|language| {
        let made = ListFormatter::try_new_and(language.locale().into(), ListFormatterOptions::default());
        // The data is compiled in, and falls back to the root locale.
        made.expect("list formats are compiled in")
    })
});

/// Formats an integer with digit grouping, such as `1,200` or `1.200`.
pub(super) fn format_grouped(language: Language, number: i64) -> String {
    format_decimal(language, &Decimal::from(number))
}

fn format_decimal(language: Language, number: &Decimal) -> String {
    DECIMAL_FORMATTERS[language.index()].format(number).to_string()
}

impl Texts {
    /// Formats an integer with digit grouping, such as `1,200`.
    pub fn number(self, number: u64) -> String {
        format_grouped(self.language(), i64::try_from(number).unwrap_or(i64::MAX))
    }

    /// Formats a number with `digits` decimal places, such as `4.3`.
    pub fn decimal(self, number: f64, digits: u8) -> String {
        let shifted = (number * 10_f64.powi(digits.into())).round() as i64;
        let mut decimal = Decimal::from(shifted);
        decimal.multiply_pow10(-i16::from(digits));
        format_decimal(self.language(), &decimal)
    }

    /// Formats an amount in minor units as browsers do, such as `$1,234.50` or `1.234,50 €`.
    pub fn money(self, amount: i64, currency: Currency) -> String {
        let code = currency.code();
        let digits = decimal_places(code);
        let mut number = Decimal::from(amount.unsigned_abs());
        number.multiply_pow10(-i16::try_from(digits).unwrap_or(0));
        let number = format_decimal(self.language(), &number);
        let sign = if amount < 0 { "-" } else { "" };
        let symbol = currency_symbol(self.language(), code);
        match self.language() {
            // A currency code is followed by a space; a symbol is not.
            Language::English if symbol.ends_with(|letter: char| letter.is_alphabetic()) => {
                format!("{sign}{symbol}{NO_BREAK_SPACE}{number}")
            }
            Language::English => format!("{sign}{symbol}{number}"),
            Language::German | Language::Spanish => format!("{sign}{number}{NO_BREAK_SPACE}{symbol}"),
        }
    }

    /// Formats a price range such as `$20.00 – $45.00`. Returns one price if all are equal, and an empty
    /// string if there are none.
    pub fn price_range(self, amounts: impl Iterator<Item = i64> + Clone, currency: Currency) -> String {
        match (amounts.clone().min(), amounts.max()) {
            (Some(least), Some(most)) if least == most => self.money(least, currency),
            (Some(least), Some(most)) => {
                format!("{} – {}", self.money(least, currency), self.money(most, currency))
            }
            _none => String::new(),
        }
    }

    /// Formats a list, such as `a, b, and c`.
    pub fn list<S: AsRef<str>>(self, items: &[S]) -> String {
        LIST_FORMATTERS[self.language().index()].format(items.iter().map(AsRef::as_ref)).to_string()
    }

    /// Formats basis points as a percentage, such as `87.5%`.
    pub fn percentage(self, basis_points: u16) -> String {
        let mut number = Decimal::from(basis_points);
        number.multiply_pow10(-2);
        number.absolute.trim_end();
        let number = format_decimal(self.language(), &number);
        match self.language() {
            Language::English => format!("{number}%"),
            Language::German | Language::Spanish => format!("{number}{NO_BREAK_SPACE}%"),
        }
    }

    /// Formats a duration, such as `2 hours`, `10 minutes` or `90 seconds`.
    pub fn duration(self, ms: u64) -> String {
        match ms / 1_000 {
            seconds if seconds > 3_600 && seconds % 3_600 == 0 => self.count("hours", seconds / 3_600),
            seconds if seconds % 60 == 0 => self.count("minutes", seconds / 60),
            seconds => self.count("seconds", seconds),
        }
    }

    /// Returns whether to show distances in miles. The reader's country decides. If it is unknown, English
    /// pages use the location's `country`.
    #[must_use]
    pub fn prefers_miles(self, country: &str) -> bool {
        self.country().map_or(self.language() == Language::English && uses_miles(country), uses_miles)
    }

    /// Formats a distance in the [reader's unit](Self::prefers_miles). `country` is that of the location.
    pub fn distance(self, km: f64, country: &str) -> String {
        if self.prefers_miles(country) {
            let miles = km / KM_PER_MILE;
            let digits = u8::from(miles < 10.0);
            return self.with("miles-away", "distance", self.decimal(miles, digits));
        }
        match km {
            _ if km < 1.0 => self.with("metres-away", "distance", self.decimal(km * 1_000.0, 0)),
            _ => self.with("kilometres-away", "distance", self.decimal(km, u8::from(km < 10.0))),
        }
    }
}

const KM_PER_MILE: f64 = 1.609_344;

/// Returns whether a country's road signs use miles.
fn uses_miles(country: &str) -> bool {
    matches!(country, "US" | "GB")
}

/// Returns a currency's symbol in a language according to CLDR, or its code if it has none.
fn currency_symbol(language: Language, code: &str) -> &str {
    let symbols: &[(&str, &str)] = match language {
        Language::English => &[
            ("USD", "$"),
            ("JPY", "¥"),
            ("CAD", "CA$"),
            ("AUD", "A$"),
            ("NZD", "NZ$"),
            ("MXN", "MX$"),
            ("HKD", "HK$"),
            ("TWD", "NT$"),
            ("CNY", "CN¥"),
            ("KRW", "₩"),
            ("PHP", "₱"),
        ],
        Language::German => &[
            ("USD", "$"),
            ("JPY", "¥"),
            ("CAD", "CA$"),
            ("AUD", "AU$"),
            ("NZD", "NZ$"),
            ("MXN", "MX$"),
            ("HKD", "HK$"),
            ("TWD", "NT$"),
            ("CNY", "CN¥"),
            ("KRW", "₩"),
            ("PHP", "₱"),
        ],
        Language::Spanish => &[("USD", "US$")],
    };
    let everywhere: &[(&str, &str)] = match language {
        Language::English | Language::German => {
            &[("EUR", "€"), ("GBP", "£"), ("BRL", "R$"), ("INR", "₹"), ("ILS", "₪"), ("VND", "₫")]
        }
        Language::Spanish => &[("EUR", "€"), ("VND", "₫")],
    };
    let known = symbols.iter().chain(everywhere).find(|(known, _symbol)| *known == code);
    known.map_or(code, |(_code, symbol)| symbol)
}

#[cfg(test)]
mod tests {
    use super::*;

    const ENGLISH: Texts = Texts::for_language(Language::English);
    const GERMAN: Texts = Texts::for_language(Language::German);
    const SPANISH: Texts = Texts::for_language(Language::Spanish);

    #[test]
    fn amounts_are_written_as_browsers_do() {
        let written = |amount, code: &str| {
            let currency: Currency = code.parse().unwrap();
            [ENGLISH, GERMAN, SPANISH].map(|texts| texts.money(amount, currency).replace(NO_BREAK_SPACE, "_"))
        };
        assert_eq!(written(4_500, "USD"), ["$45.00", "45,00_$", "45,00_US$"]);
        assert_eq!(written(123_450, "EUR"), ["€1,234.50", "1.234,50_€", "1234,50_€"]);
        assert_eq!(written(123_456_789, "EUR"), ["€1,234,567.89", "1.234.567,89_€", "1.234.567,89_€"]);
        assert_eq!(written(1_500, "JPY"), ["¥1,500", "1.500_¥", "1500_JPY"]);
        assert_eq!(written(-4_500, "USD"), ["-$45.00", "-45,00_$", "-45,00_US$"]);
        assert_eq!(written(5, "USD")[0], "$0.05");
        assert_eq!(written(1_005, "KWD"), ["KWD_1.005", "1,005_KWD", "1,005_KWD"]);
        assert_eq!(written(4_500, "CHF")[0], "CHF_45.00");
    }

    #[test]
    fn ranges_name_one_price_once() {
        let usd = "USD".parse().unwrap();
        assert_eq!(ENGLISH.price_range([3_000, 4_500].into_iter(), usd), "$30.00 – $45.00");
        assert_eq!(ENGLISH.price_range([3_000, 3_000].into_iter(), usd), "$30.00");
        assert_eq!(ENGLISH.price_range([].into_iter(), usd), "");
    }

    #[test]
    fn formats_lists_percentages_and_durations() {
        assert_eq!(ENGLISH.list(&["a", "b", "c"]), "a, b, and c");
        assert_eq!(GERMAN.list(&["a", "b", "c"]), "a, b und c");
        assert_eq!(SPANISH.list(&["agua", "hielo"]), "agua y hielo");
        assert_eq!(SPANISH.list(&["agua", "iglesia"]), "agua e iglesia");
        assert_eq!(
            (ENGLISH.percentage(8_750).as_str(), ENGLISH.percentage(10_000).as_str()),
            ("87.5%", "100%")
        );
        assert_eq!(GERMAN.percentage(8_750), "87,5\u{a0}%");
        assert_eq!(
            (ENGLISH.duration(600_000).as_str(), GERMAN.duration(90_000).as_str()),
            ("10 minutes", "90 Sekunden")
        );
        assert_eq!(GERMAN.decimal(4.27, 1), "4,3");
    }

    #[test]
    fn distance_unit_follows_language_and_location_without_a_reader_country() {
        let told = |km| ENGLISH.distance(km, "FR").replace(NO_BREAK_SPACE, " ");
        assert_eq!([0.35, 4.24, 120.4].map(told), ["350 m", "4.2 km", "120 km"]);
        assert_eq!(ENGLISH.distance(16.1, "US").replace(NO_BREAK_SPACE, " "), "10 mi");
        assert_eq!(GERMAN.distance(4.24, "GB").replace(NO_BREAK_SPACE, " "), "4,2 km");
    }
}
