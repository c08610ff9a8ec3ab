//! Locale-aware formatting of numbers, money, lists and distances.

use icu_decimal::DecimalFormatter;
use icu_decimal::input::Decimal;
use icu_decimal::options::DecimalFormatterOptions;
use icu_list::ListFormatter;
use icu_list::options::ListFormatterOptions;
use marquee_ledger::Currency;

use super::Texts;
use crate::currency::decimal_places;
use crate::language_tags::canonical_locale;
use crate::money_format::MoneyFormat;

/// The number, money and list formatters of a locale.
pub(crate) struct NumberFormatters {
    decimal: DecimalFormatter,
    list: ListFormatter,
    money: MoneyFormat,
}

impl NumberFormatters {
    pub(crate) fn new(tag: &str) -> Self {
        let locale = canonical_locale(tag);
        // The data is compiled in, and falls back to the root locale.
        let decimal = DecimalFormatter::try_new((&locale).into(), DecimalFormatterOptions::default());
        let list = ListFormatter::try_new_and((&locale).into(), ListFormatterOptions::default());
        Self {
            decimal: decimal.expect("number formats are compiled in"),
            list: list.expect("list formats are compiled in"),
            money: MoneyFormat::new(&locale.to_string()),
        }
    }

    /// Formats an integer with digit grouping, such as `1,200` or `1.200`.
    pub(crate) fn grouped(&self, number: i64) -> String {
        self.format(&Decimal::from(number))
    }

    fn format(&self, number: &Decimal) -> String {
        self.decimal.format(number).to_string()
    }
}

impl Texts {
    /// Formats an integer with digit grouping, such as `1,200`.
    pub fn number(self, number: u64) -> String {
        self.numbers().grouped(i64::try_from(number).unwrap_or(i64::MAX))
    }

    /// Formats a number with `digits` decimal places, such as `4.3`.
    pub fn decimal(self, number: f64, digits: u8) -> String {
        let shifted = (number * 10_f64.powi(digits.into())).round() as i64;
        let mut decimal = Decimal::from(shifted);
        decimal.multiply_pow10(-i16::from(digits));
        self.numbers().format(&decimal)
    }

    /// Formats an amount in minor units as browsers do, such as `$1,234.50` or `1.234,50 €`.
    pub fn money(self, amount: i64, currency: Currency) -> String {
        let code = currency.code();
        let digits = decimal_places(code);
        let mut number = Decimal::from(amount.unsigned_abs());
        number.multiply_pow10(-i16::try_from(digits).unwrap_or(0));
        let number = self.numbers().format(&number);
        self.numbers().money.money(&number, amount < 0, code)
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
        self.numbers().list.format(items.iter().map(AsRef::as_ref)).to_string()
    }

    /// Formats basis points as a percentage, such as `87.5%`.
    pub fn percentage(self, basis_points: u16) -> String {
        let mut number = Decimal::from(basis_points);
        number.multiply_pow10(-2);
        number.absolute.trim_end();
        let number = self.numbers().format(&number);
        self.numbers().money.percentage(&number)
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
        self.country().map_or(self.locale().is_english() && uses_miles(country), uses_miles)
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

    fn numbers(self) -> &'static NumberFormatters {
        &self.locale().data().numbers
    }
}

const KM_PER_MILE: f64 = 1.609_344;

/// Returns whether a country's road signs use miles.
fn uses_miles(country: &str) -> bool {
    matches!(country, "US" | "GB")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Language;

    const NO_BREAK_SPACE: char = '\u{a0}';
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
    fn french_and_portuguese_have_their_own_formats() {
        let written = |tag, code: &str| {
            let texts = Texts::for_tag(tag);
            [
                texts.money(-123_450, code.parse().unwrap()),
                texts.percentage(8_750),
                texts.list(&["a", "b", "c"]),
            ]
            .map(|text| text.replace([NO_BREAK_SPACE, '\u{202f}'], "_"))
        };
        assert_eq!(written("fr", "EUR"), ["-1_234,50_€", "87,5_%", "a, b et c"]);
        assert_eq!(written("pt-BR", "BRL"), ["-R$_1.234,50", "87,5%", "a, b e c"]);
        assert!(!Texts::for_tag("fr").prefers_miles("US"));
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
        let reported = |km| ENGLISH.distance(km, "FR").replace(NO_BREAK_SPACE, " ");
        assert_eq!([0.35, 4.24, 120.4].map(reported), ["350 m", "4.2 km", "120 km"]);
        assert_eq!(ENGLISH.distance(16.1, "US").replace(NO_BREAK_SPACE, " "), "10 mi");
        assert_eq!(GERMAN.distance(4.24, "GB").replace(NO_BREAK_SPACE, " "), "4,2 km");
    }
}
