//! Matches language tags with the Unicode locale data (CLDR): its aliases, likely subtags and parent locales.

use icu_locale::fallback::{LocaleFallbackConfig, LocaleFallbacker};
use icu_locale::{DataLocale, LanguageIdentifier, Locale, LocaleCanonicalizer, LocaleExpander};

/// A parsed tag.
pub(crate) struct LanguageTag<'t> {
    pub(crate) text: &'t str,
    /// The tag and its parents, each with its likely script and region. For `pt-AO`, these are `pt-Latn-AO`,
    /// `pt-Latn-PT` and `pt-Latn-BR`. Empty if the text is not a tag.
    ancestry: Vec<LanguageIdentifier>,
}

/// How well an offered tag suits a wanted one, best first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Distance {
    Identical,
    /// The index in the wanted tag's ancestry.
    Ancestor(usize),
    OtherRegion,
    OtherScript,
}

impl<'t> LanguageTag<'t> {
    pub(crate) fn parse(text: &'t str) -> Self {
        let fallbacker = LocaleFallbacker::new().for_config(LocaleFallbackConfig::default());
        let mut parents = fallbacker.fallback_for(DataLocale::from(canonical_locale(text).id));
        let mut ancestry = Vec::new();
        while !parents.get().language.is_unknown() {
            let parent = parents.get();
            let mut id = LanguageIdentifier::from((parent.language, parent.script, parent.region));
            LocaleExpander::new_extended().maximize(&mut id);
            ancestry.push(id);
            parents.step();
        }
        Self { text, ancestry }
    }

    /// Returns the offered items that are in this tag's language, best first.
    pub(crate) fn closest_first<'o, T>(
        &self,
        offered: &'o [T],
        tag_of: impl Fn(&T) -> &LanguageTag<'_>,
    ) -> Vec<&'o T> {
        let mut ranked: Vec<(Distance, usize, &'o T)> = Vec::new();
        for item in offered {
            let tag = tag_of(item);
            // At the same distance, a language such as `de` precedes its likely region, `de-DE`.
            ranked.extend(self.distance(tag).map(|distance| (distance, tag.text.len(), item)));
        }
        ranked.sort_by_key(|&(distance, length, _item)| (distance, length));
        ranked.into_iter().map(|(_distance, _length, item)| item).collect()
    }

    fn distance(&self, offered: &LanguageTag<'_>) -> Option<Distance> {
        // The last parent decides, because `nb`, `nn` and `no` share only that.
        if self.ancestry.last()?.language != offered.ancestry.last()?.language {
            return None;
        }
        let id = offered.ancestry.first()?;
        Some(match self.ancestry.iter().position(|ancestor| ancestor == id) {
            _ if self.text.eq_ignore_ascii_case(offered.text) => Distance::Identical,
            Some(index) => Distance::Ancestor(index),
            None if self.ancestry.first()?.script == id.script => Distance::OtherRegion,
            None => Distance::OtherScript,
        })
    }
}

/// Returns the offered tag that best suits a reader of `wanted`, or `None` if none is in that language.
#[must_use]
pub fn closest_tag<'o>(wanted: &str, offered: impl IntoIterator<Item = &'o str>) -> Option<&'o str> {
    let offered: Vec<LanguageTag<'o>> = offered.into_iter().map(LanguageTag::parse).collect();
    let ranked = LanguageTag::parse(wanted).closest_first(&offered, |tag| tag);
    ranked.first().map(|tag| tag.text)
}

/// Parses a tag, or else its language, and replaces aliases such as `tl` for `fil`.
pub(crate) fn canonical_locale(tag: &str) -> Locale {
    let parsed = Locale::try_from_str(tag).or_else(|_invalid| Locale::try_from_str(primary_subtag(tag)));
    let mut locale = parsed.unwrap_or(Locale::UNKNOWN);
    LocaleCanonicalizer::new_common().canonicalize(&mut locale);
    locale
}

pub(crate) fn primary_subtag(tag: &str) -> &str {
    tag.split_once('-').map_or(tag, |(language, _rest)| language)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tags_match_by_alias_likely_script_and_parent() {
        for (wanted, offered, expected) in [
            ("zh-TW", "zh-Hans zh-Hant", Some("zh-Hant")),
            ("zh-HK", "zh-Hans zh-Hant", Some("zh-Hant")),
            ("zh-SG", "zh-Hant zh-Hans", Some("zh-Hans")),
            ("zh-TW", "zh-Hans zh-HK", Some("zh-HK")),
            ("zh-TW", "en zh-Hans", Some("zh-Hans")),
            ("no", "en nb nn", Some("nb")),
            ("nb-NO", "nn no", Some("no")),
            ("tl", "en fil", Some("fil")),
            ("pt-AO", "pt-BR pt-PT", Some("pt-PT")),
            ("es-MX", "es es-419", Some("es-419")),
            ("de-AT", "de-CH de-DE de", Some("de")),
            ("DE-de", "de de-DE", Some("de-DE")),
            ("en-GB-oed", "de en", Some("en")),
            ("sv", "da nb", None),
            ("und", "en und", None),
            ("*", "en", None),
        ] {
            assert_eq!(closest_tag(wanted, offered.split(' ')), expected, "{wanted} among {offered}");
        }
    }
}
