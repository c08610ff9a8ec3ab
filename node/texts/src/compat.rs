//! Former names of public items, so that programs written for earlier releases still compile. Do not use them in
//! new code.

#![doc(hidden)]

pub use crate::{
    FormattedTime as When, LinkedText as Cut, UsedMessageKeys as Said,
    editor_translation_modules as editor_scripts, message_files as files,
    page_translation_modules as page_scripts, to_sentence_case as sentence,
};

pub(crate) mod currency {
    pub use crate::currency::decimal_places as exponent;
}

mod methods {

    use http::HeaderMap;
    use jiff::tz::TimeZone;
    use marquee_ledger::Currency;

    use crate::{FormattedTime, Language, Texts, UsedMessageKeys};

    impl Language {
        pub fn of_visit(headers: &HeaderMap, chosen: Option<&str>) -> Self {
            Self::negotiate(headers, chosen)
        }
    }

    impl Texts {
        pub const fn of(language: Language) -> Self {
            Self::for_language(language)
        }
        pub fn for_reader(self, headers: &HeaderMap) -> Self {
            self.with_browser_country(headers)
        }
        pub fn known(self, key: &str) -> Option<String> {
            self.try_translate(key)
        }
        pub fn range(self, amounts: impl Iterator<Item = i64> + Clone, currency: Currency) -> String {
            self.price_range(amounts, currency)
        }
        pub fn share(self, basis_points: u16) -> String {
            self.percentage(basis_points)
        }
        pub fn counts_miles(self, country: &str) -> bool {
            self.prefers_miles(country)
        }
        pub fn when(self, at_ms: u64, zone: &TimeZone, now_ms: u64) -> FormattedTime {
            self.format_time(at_ms, zone, now_ms)
        }
    }

    impl UsedMessageKeys {
        pub fn read(&mut self, script: &str) {
            self.scan_script(script)
        }
    }
}
