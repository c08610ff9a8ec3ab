//! The locales that buyers can read, and their negotiation.

use http::HeaderMap;

use crate::language::{Language, accepted_tags};
use crate::language_tags::{LanguageTag, primary_subtag};
use crate::registry::{BUILT_IN, LocaleData, installed_locales};

/// A language for buyers: one of the complete [`Language`]s, another built-in one, or one that the operator added.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Locale {
    tag: &'static str,
    language: Language,
    ignores_operator: bool,
}

impl Locale {
    /// Returns the locale of a complete language.
    #[must_use]
    pub const fn for_language(language: Language) -> Self {
        Self { tag: language.tag(), language, ignores_operator: false }
    }

    /// Returns this node's locales, starting with the complete languages.
    pub fn all() -> impl Iterator<Item = Self> {
        installed_locales().iter().map(Self::from_data)
    }

    /// Returns this release's locales, without the operator's texts. They are the same on every node.
    pub fn all_built_in() -> impl Iterator<Item = Self> {
        BUILT_IN.locales.iter().map(|data| Self { ignores_operator: true, ..Self::from_data(data) })
    }

    /// Looks up a locale by its exact tag.
    #[must_use]
    pub fn by_tag(tag: &str) -> Option<Self> {
        Self::all().find(|locale| locale.tag == tag)
    }

    /// Returns the locale that is closest to a tag, such as the one stored with an order, or else English.
    #[must_use]
    pub fn closest(tag: &str) -> Self {
        find_closest(installed_locales(), tag).map_or(Language::English.into(), Self::from_data)
    }

    /// Like [`closest`](Self::closest), among the [built-in locales](Self::all_built_in).
    #[must_use]
    pub fn closest_built_in(tag: &str) -> Self {
        let data = find_closest(&BUILT_IN.locales, tag).unwrap_or_else(|| &BUILT_IN.locales[0]);
        Self { ignores_operator: true, ..Self::from_data(data) }
    }

    /// Returns the locale for the `chosen` tag, else for the first known language in `Accept-Language`, else English.
    #[must_use]
    pub fn negotiate(headers: &HeaderMap, chosen: Option<&str>) -> Self {
        let find = |tag: &str| find_closest(installed_locales(), tag);
        let found = chosen.and_then(find).or_else(|| accepted_tags(headers).iter().find_map(|tag| find(tag)));
        found.map_or(Language::English.into(), Self::from_data)
    }

    /// Returns the BCP 47 tag, such as `pt-BR`.
    #[must_use]
    pub const fn tag(self) -> &'static str {
        self.tag
    }

    /// Returns the complete language that stands in for this locale, as on invoices.
    #[must_use]
    pub const fn language(self) -> Language {
        self.language
    }

    /// Returns whether this is English, of any region.
    #[must_use]
    pub fn is_english(self) -> bool {
        primary_subtag(self.tag) == Language::English.tag()
    }

    /// Returns the locale's name in its own language.
    #[must_use]
    pub fn native_name(self) -> String {
        self.data().name()
    }

    pub(crate) fn data(self) -> &'static LocaleData {
        let locales = if self.ignores_operator { BUILT_IN.locales.as_slice() } else { installed_locales() };
        locales.iter().find(|data| data.tag == self.tag).unwrap_or(&locales[0])
    }

    fn from_data(data: &LocaleData) -> Self {
        let language = Language::by_tag(primary_subtag(data.tag)).unwrap_or(Language::English);
        Self { tag: data.tag, language, ignores_operator: false }
    }
}

impl From<Language> for Locale {
    fn from(language: Language) -> Self {
        Self::for_language(language)
    }
}

pub(crate) fn find_closest<'l>(locales: &'l [LocaleData], wanted: &str) -> Option<&'l LocaleData> {
    // Most calls pass the tag of a locale, which needs no parsing.
    locales.iter().find(|data| data.tag == wanted).or_else(|| {
        LanguageTag::parse(wanted).closest_first(locales, |data| &data.parsed_tag).first().copied()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_closest_locale_of_the_first_known_language_is_selected() {
        let of = |accepted: &str, chosen| {
            let headers = HeaderMap::from_iter([(http::header::ACCEPT_LANGUAGE, accepted.parse().unwrap())]);
            Locale::negotiate(&headers, chosen).tag()
        };
        assert_eq!(of("fr-CA,es;q=0.8", None), "fr");
        for portuguese in ["pt", "pt-BR", "pt-br", "pt-PT,en;q=0.5"] {
            assert_eq!(of(portuguese, None), "pt-BR");
        }
        assert_eq!(of("ja,de-AT;q=0.8,fr;q=0.5", None), "de");
        assert_eq!(of("ja,*;q=0.5", None), "en");
        assert_eq!(of("fr", Some("en")), "en");
        assert_eq!(of("fr", Some("tlh")), "fr");
        assert_eq!(of("fr", Some("")), "fr");
        assert_eq!(Locale::closest("de"), Language::German.into());
        assert_eq!(Locale::closest("fr").language(), Language::English);
    }
}
