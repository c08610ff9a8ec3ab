//! The complete languages, and language negotiation.

use http::{HeaderMap, header};
use unic_langid::LanguageIdentifier;

use crate::locale::find_closest;
use crate::registry::BUILT_IN;

/// A language that has every text. Buyers can also read other [`Locale`](crate::Locale)s.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Language {
    /// American English.
    English,
    /// German, with "Sie".
    German,
    /// Spanish, with "usted".
    Spanish,
}

impl Language {
    /// All complete languages.
    pub const ALL: [Self; 3] = [Self::English, Self::German, Self::Spanish];

    /// Returns the BCP 47 tag, as used in the `lang` attribute.
    pub const fn tag(self) -> &'static str {
        match self {
            Self::English => "en",
            Self::German => "de",
            Self::Spanish => "es",
        }
    }

    /// Returns the language's name in that language.
    pub const fn native_name(self) -> &'static str {
        match self {
            Self::English => "English",
            Self::German => "Deutsch",
            Self::Spanish => "Español",
        }
    }

    /// Returns the writing direction, as used in the `dir` attribute.
    pub const fn direction(self) -> &'static str {
        match self {
            Self::English | Self::German | Self::Spanish => "ltr",
        }
    }

    /// Looks up a language by its tag.
    #[must_use]
    pub fn by_tag(tag: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|language| language.tag() == tag)
    }

    /// Returns the `chosen` language, else the first supported one in `Accept-Language`, else English.
    pub fn negotiate(headers: &HeaderMap, chosen: Option<&str>) -> Self {
        let complete = &BUILT_IN.locales[..Self::ALL.len()];
        let ours = |tag: &str| Self::by_tag(find_closest(complete, tag)?.tag);
        let accepted = || accepted_tags(headers).iter().find_map(|tag| ours(tag));
        chosen.and_then(ours).or_else(accepted).unwrap_or(Self::English)
    }

    pub(super) const fn index(self) -> usize {
        match self {
            Self::English => 0,
            Self::German => 1,
            Self::Spanish => 2,
        }
    }
}

/// Returns the tags of `Accept-Language`, most preferred first.
pub(super) fn accepted_tags(headers: &HeaderMap) -> Vec<String> {
    let header = headers.get(header::ACCEPT_LANGUAGE).and_then(|accepted| accepted.to_str().ok());
    // A typical header has a few dozen bytes, so parse only the start of a longer one.
    header.map(|header| accept_language::parse(header.get(..256).unwrap_or(header))).unwrap_or_default()
}

/// Returns the region of the browser's first language. Later languages are ignored, because browsers add
/// `en-US` everywhere.
pub(super) fn browser_country(headers: &HeaderMap) -> Option<[u8; 2]> {
    let tags: Vec<LanguageIdentifier> =
        accepted_tags(headers).iter().filter_map(|tag| tag.parse().ok()).collect();
    let first = tags.first()?.language;
    let region = tags.iter().filter(|tag| tag.language == first).find_map(|tag| tag.region);
    match (region, first.as_str()) {
        (Some(region), _) => region.as_str().as_bytes().try_into().ok(),
        (None, "ja") => Some(*b"JP"),
        (None, own @ ("de" | "es" | "fr" | "it" | "nl" | "pl" | "fi")) => {
            own.to_ascii_uppercase().as_bytes().try_into().ok()
        }
        (None, _) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn first_supported_language_is_selected() {
        let of = |accepted: &str, chosen| {
            let mut headers = HeaderMap::new();
            headers.insert(header::ACCEPT_LANGUAGE, accepted.parse().unwrap());
            Language::negotiate(&headers, chosen)
        };
        assert_eq!(of("de-AT,de;q=0.9,en;q=0.5", None), Language::German);
        assert_eq!(of("fr-FR,fr;q=0.9,es-MX;q=0.8,en;q=0.5", None), Language::Spanish);
        assert_eq!(of("en;q=0.2,de;q=0.9", None), Language::German);
        assert_eq!(of("ja", None), Language::English);
        assert_eq!(of("*", None), Language::English);
        assert_eq!(of("", None), Language::English);
        assert_eq!(of("de", Some("es")), Language::Spanish);
        assert_eq!(of("de", Some("tlh")), Language::German);
        assert_eq!(of(&"x".repeat(5_000), None), Language::English);
        assert_eq!(Language::negotiate(&HeaderMap::new(), None), Language::English);
    }
}
