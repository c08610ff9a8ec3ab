//! The money and percent patterns of a locale, which the ICU crates do not provide.

use std::collections::HashMap;

use crate::language::Language;
use crate::language_tags::primary_subtag;

/// One line per locale: its tag, and then patterns and currency symbols as `|name=value`.
const FORMATS: &str = include_str!("../money-formats.txt");
const NO_BREAK_SPACE: char = '\u{a0}';

/// Patterns by name, with `#` for the number and `¤` for the symbol, and symbols by currency code.
pub(crate) struct MoneyFormat(HashMap<&'static str, &'static str>);

impl MoneyFormat {
    /// A language without data gets the English formats.
    pub(crate) fn new(tag: &str) -> Self {
        let line = |tag: &str| FORMATS.lines().find_map(|line| line.strip_prefix(tag)?.strip_prefix('|'));
        let tag = if line(primary_subtag(tag)).is_some() { tag } else { Language::English.tag() };
        let mut fields = HashMap::new();
        // In the file, a region lists only what differs from its language.
        for field in [tag, primary_subtag(tag)].into_iter().filter_map(line).flat_map(|line| line.split('|'))
        {
            if let Some((name, value)) = field.split_once('=') {
                fields.entry(name).or_insert(value);
            }
        }
        Self(fields)
    }

    /// Adds the sign and the currency to a formatted absolute amount.
    pub(crate) fn money(&self, number: &str, is_negative: bool, code: &str) -> String {
        let pattern = self.0[if is_negative { "negative" } else { "positive" }];
        let symbol = self.0.get(code).copied().unwrap_or(code);
        // A letter never touches the number.
        let symbol = if pattern.contains("¤#") && symbol.ends_with(char::is_alphabetic) {
            format!("{symbol}{NO_BREAK_SPACE}")
        } else if pattern.contains("#¤") && symbol.starts_with(char::is_alphabetic) {
            format!("{NO_BREAK_SPACE}{symbol}")
        } else {
            symbol.to_owned()
        };
        pattern.replace('#', number).replace('¤', &symbol)
    }

    pub(crate) fn percentage(&self, number: &str) -> String {
        self.0["percent"].replace('#', number)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_locale_has_its_own_patterns_and_symbols() {
        let money = |tag, is_negative, code| {
            MoneyFormat::new(tag).money("5", is_negative, code).replace('\u{a0}', "_")
        };
        assert_eq!(money("pl", false, "PLN"), "5_zł");
        assert_eq!(money("nl", true, "EUR"), "€_-5");
        assert_eq!(money("pt-BR", false, "BRL"), "R$_5");
        assert_eq!(money("pt-PT", false, "EUR"), "5_€");
        assert_eq!(money("tlh", false, "CHF"), "CHF_5");
        assert_eq!(MoneyFormat::new("tr").percentage("5"), "%5");
        for line in FORMATS.lines().skip(1) {
            let format = MoneyFormat::new(line.split('|').next().unwrap());
            let written =
                [format.money("5", false, "XXX"), format.money("5", true, "XXX"), format.percentage("5")];
            assert!(written.iter().all(|text| text.contains('5')), "{line}");
        }
    }
}
