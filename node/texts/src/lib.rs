//! Translations and locale-aware formatting.
//!
//! Texts are Fluent messages in `languages/<tag>/*.ftl`, with one file per area of the site. Templates call
//! `frame.t("key")`, Rust code calls `visit.texts().t("key")`, and scripts import `assets/texts.js`. A missing
//! translation falls back to English, and a missing English message is shown as its key.
//!
//! A [`Language`] has every message, which the `translation_tests` in the pages crate ensure. A [`Locale`] is any
//! language for buyers: one of those, another folder, or one from the [operator's directory](install_languages).
//! Pass on a buyer's `Locale` or its tag, because its `Language` is only a stand-in.
//!
//! Numbers, money, times and lists are formatted with the Unicode locale data (CLDR). Browsers use the same
//! data, so server-rendered and script-rendered values look alike.
//!
//! **Architecture invariant**: only pages, e-mails and printouts are translated. The API, logs and
//! machine-readable formats (calendars, feeds, structured data) use English or the event's own language.

mod check;
mod coverage;
pub mod currency;
mod date_time;
mod editor;
mod js_modules;
mod language;
mod language_tags;
mod locale;
pub mod message_files;
mod money_format;
mod numbers;
mod registry;
mod used_keys;

use std::borrow::Cow;
use std::fmt::Display;

pub use check::Finding;
pub use coverage::{Coverage, LanguageReport, built_in_source, check_languages};
pub use date_time::FormattedTime;
pub use editor::editor_translation_modules;
use fluent_bundle::FluentArgs as MessageArguments;
pub use language::Language;
pub use language_tags::closest_tag;
pub use locale::Locale;
pub use message_files::message_files;
pub use registry::install_languages;
use registry::text_argument;
pub use used_keys::UsedMessageKeys;

/// Translates and formats for one locale and, if known, the reader's country.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Texts(Locale, Option<[u8; 2]>);

/// A message split around the span marked with `[` and `]`, which becomes a link.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LinkedText {
    /// The text before the marked span.
    pub before: String,
    /// The marked span, without its brackets.
    pub marked: String,
    /// The text after the marked span.
    pub after: String,
}

impl Texts {
    /// Returns the translations for a language.
    #[must_use]
    pub const fn for_language(language: Language) -> Self {
        Self::for_locale(Locale::for_language(language))
    }

    /// Returns the translations for a locale.
    #[must_use]
    pub const fn for_locale(locale: Locale) -> Self {
        Self(locale, None)
    }

    /// Returns the translations that are [closest](Locale::closest) to a stored language tag.
    #[must_use]
    pub fn for_tag(tag: &str) -> Self {
        Self::for_locale(Locale::closest(tag))
    }

    /// Sets the reader's country from a request's headers. It determines the unit of distances.
    #[must_use]
    pub fn with_browser_country(self, headers: &http::HeaderMap) -> Self {
        Self(self.0, language::browser_country(headers))
    }

    /// Returns the reader's country from `Accept-Language`, as an uppercase two-letter code.
    #[must_use]
    pub fn country(&self) -> Option<&str> {
        std::str::from_utf8(self.1.as_ref()?).ok()
    }

    /// Returns the complete language that stands in for the locale.
    #[must_use]
    pub const fn language(self) -> Language {
        self.0.language()
    }

    /// Returns the locale.
    #[must_use]
    pub const fn locale(self) -> Locale {
        self.0
    }

    /// Returns the locale's BCP 47 tag, for `lang` attributes and for records that cause e-mails.
    #[must_use]
    pub const fn tag(self) -> &'static str {
        self.0.tag()
    }

    /// Formats a message without arguments.
    pub fn t(self, key: &str) -> Cow<'static, str> {
        let nothing = MessageArguments::new();
        Cow::Owned(self.format_message(key, &nothing))
    }

    /// Formats a plural message with the argument `$count`.
    pub fn count(self, key: &str, count: impl Countable) -> String {
        let mut arguments = MessageArguments::new();
        arguments.set("count", count.number());
        self.format_message(key, &arguments)
    }

    /// Formats a plural message with `$count` and one more argument.
    pub fn count_with(self, key: &str, count: impl Countable, name: &str, value: impl Display) -> String {
        let mut arguments = MessageArguments::new();
        arguments.set("count", count.number());
        arguments.set(name.to_owned(), text_argument(value.to_string()));
        self.format_message(key, &arguments)
    }

    /// Formats a message with one argument.
    pub fn with(self, key: &str, name: &str, value: impl Display) -> String {
        let mut arguments = MessageArguments::new();
        arguments.set(name.to_owned(), text_argument(value.to_string()));
        self.format_message(key, &arguments)
    }

    /// Formats a message with two arguments.
    pub fn with2(
        self,
        key: &str,
        first: &str,
        value: impl Display,
        second: &str,
        other: impl Display,
    ) -> String {
        let mut arguments = MessageArguments::new();
        arguments.set(first.to_owned(), text_argument(value.to_string()));
        arguments.set(second.to_owned(), text_argument(other.to_string()));
        self.format_message(key, &arguments)
    }

    /// Formats a message with three arguments.
    pub fn with3<A: Display, B: Display, C: Display>(
        self,
        key: &str,
        first: (&str, A),
        second: (&str, B),
        third: (&str, C),
    ) -> String {
        let (first, a) = first;
        let (second, b) = second;
        let (third, c) = third;
        let mut arguments = MessageArguments::new();
        arguments.set(first.to_owned(), text_argument(a.to_string()));
        arguments.set(second.to_owned(), text_argument(b.to_string()));
        arguments.set(third.to_owned(), text_argument(c.to_string()));
        self.format_message(key, &arguments)
    }

    /// Formats a message with any number of arguments.
    pub fn with_all(self, key: &str, named: &[(&'static str, String)]) -> String {
        let mut arguments = MessageArguments::new();
        for (name, value) in named {
            arguments.set(*name, text_argument(value.clone()));
        }
        self.format_message(key, &arguments)
    }

    /// Formats a message and splits it at `[` and `]`.
    pub fn cut(self, key: &str) -> LinkedText {
        LinkedText::split_at_brackets(&self.t(key))
    }

    /// Like [`cut`](Self::cut), with one argument.
    pub fn cut_with(self, key: &str, name: &str, value: impl Display) -> LinkedText {
        // Remove brackets from the argument, so that they are not taken for the marks.
        let value = value.to_string().replace(['[', ']'], "");
        LinkedText::split_at_brackets(&self.with(key, name, value))
    }

    /// Formats the message for a prefix and a value, such as `kind-concert`. A value without a message is
    /// shown in sentence case.
    pub fn word(self, prefix: &str, word: &str) -> String {
        let key = format!("{prefix}-{}", word.to_ascii_lowercase().replace(['_', ' '], "-"));
        self.try_translate(&key).unwrap_or_else(|| to_sentence_case(word))
    }

    /// Formats a message, or returns `None` if the key does not exist.
    pub fn try_translate(self, key: &str) -> Option<String> {
        self.0.data().format(key, &MessageArguments::new())
    }

    fn format_message(self, key: &str, arguments: &MessageArguments<'_>) -> String {
        self.0.data().format(key, arguments).unwrap_or_else(|| key.to_owned())
    }
}

impl LinkedText {
    fn split_at_brackets(text: &str) -> Self {
        let (before, rest) = text.split_once('[').unwrap_or((text, ""));
        let (marked, after) = rest.split_once(']').unwrap_or((rest, ""));
        Self { before: before.to_owned(), marked: marked.to_owned(), after: after.to_owned() }
    }
}

/// Converts a key to sentence case: `senior_citizen` → `Senior citizen`. A text with a capital letter is a name as
/// the seller typed it, and keeps its hyphens: `Meia-entrada`.
pub fn to_sentence_case(key: &str) -> String {
    let separators: &[char] = if key.contains(char::is_uppercase) { &['_'] } else { &['_', '-'] };
    let words = key.replace(separators, " ");
    let mut letters = words.chars();
    letters.next().map_or_else(String::new, |first| first.to_uppercase().chain(letters).collect())
}

/// An integer that can be the `$count` of a plural message.
pub trait Countable {
    /// Returns the count, or 0 for a negative number.
    fn number(&self) -> u64;
}

macro_rules! countable {
    ($($number:ty),*) => {$(
        impl Countable for $number {
            fn number(&self) -> u64 {
                u64::try_from(*self).unwrap_or(0)
            }
        }
    )*};
}
countable!(u8, u16, u32, u64, usize, i32, i64);

impl<T: Countable + ?Sized> Countable for &T {
    fn number(&self) -> u64 {
        (**self).number()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plural_form_follows_the_count() {
        let said = |language, count: u64| Texts::for_language(language).count("tickets", count);
        assert_eq!(said(Language::English, 1), "1 ticket");
        assert_eq!(said(Language::English, 1_200), "1,200 tickets");
        assert_eq!(said(Language::German, 1), "1 Ticket");
        assert_eq!(said(Language::German, 1_200), "1.200 Tickets");
        assert_eq!(said(Language::Spanish, 2), "2 entradas");
        assert_eq!(Texts::for_language(Language::English).with("tickets", "count", "1"), "1 ticket");
    }

    #[test]
    fn unknown_key_is_shown_as_is() {
        assert_eq!(Texts::for_language(Language::German).t("no-such-key"), "no-such-key");
        assert_eq!(Texts::for_language(Language::German).word("concession", "press_guest"), "Press guest");
    }

    #[test]
    fn message_is_split_at_its_link() {
        let cut = LinkedText::split_at_brackets("See [My bookings].");
        assert_eq!(
            (cut.before.as_str(), cut.marked.as_str(), cut.after.as_str()),
            ("See ", "My bookings", ".")
        );
        let given = Texts::for_language(Language::English).cut_with("search-did-you-mean", "words", "a [b]");
        assert_eq!(given.marked, "a b");
    }
}
