//! Reports for translators: mistakes, coverage, and the messages to translate.

use std::io;
use std::path::Path;

use fluent_syntax::ast::{Entry, Resource};
use fluent_syntax::serializer::serialize;

use crate::check::Finding;
use crate::language::Language;
use crate::language_tags::primary_subtag;
use crate::message_files::read_directory;
use crate::registry::{BUILT_IN, LocaleData};

const BUYER_MESSAGES: &str = include_str!("../buyer-messages.txt");

/// The result of [`check_languages`].
#[derive(Debug)]
pub struct LanguageReport {
    /// The mistakes in the directory.
    pub findings: Vec<Finding>,
    /// The number of messages that buyers can see.
    pub buyer_messages: usize,
    /// The built-in locales, and then the added ones.
    pub locales: Vec<Coverage>,
}

/// How much of a locale is translated.
#[derive(Debug)]
pub struct Coverage {
    /// The BCP 47 tag.
    pub tag: &'static str,
    /// The number of usable messages in the directory's folder for this locale.
    pub from_directory: usize,
    /// The sorted keys of the buyers' messages that fall back to English.
    pub missing: Vec<&'static str>,
}

/// Checks the built-in languages together with an operator's directory, without putting it into effect.
///
/// # Errors
/// Fails if the directory cannot be listed.
pub fn check_languages(directory: Option<&Path>) -> io::Result<LanguageReport> {
    let mut findings = Vec::new();
    let folders = directory.map(|directory| read_directory(directory, &mut findings)).transpose()?;
    let locales = BUILT_IN.extended(&folders.unwrap_or_default(), &mut findings);
    let mut keys: Vec<_> = BUILT_IN.originals.keys().copied().filter(|key| is_for_buyers(key)).collect();
    keys.sort_unstable();
    let locales = locales.iter().map(|locale| measure(locale, &keys)).collect();
    Ok(LanguageReport { findings, buyer_messages: keys.len(), locales })
}

/// Returns a built-in language as one Fluent file, or `None` if there is no such language.
#[must_use]
pub fn built_in_source(tag: &str, includes_staff: bool) -> Option<String> {
    let folder = BUILT_IN.folders.iter().find(|folder| folder.tag == tag)?;
    let is_wanted =
        |key: &str| BUILT_IN.originals.contains_key(key) && (includes_staff || is_for_buyers(key));
    let mut sections = Vec::new();
    for file in folder.files.iter().filter(|file| file.messages().any(|message| is_wanted(message.id.name))) {
        let is_left_out =
            |entry: &Entry<&str>| matches!(entry, Entry::Message(message) if !is_wanted(message.id.name));
        let body = file.entries.iter().filter(|entry| !is_left_out(entry)).cloned().collect();
        sections.push(format!("## {}\n\n{}", file.name(), serialize(&Resource { body })));
    }
    Some(sections.join("\n"))
}

/// Returns whether a buyer can see a message, according to `buyer-messages.txt`.
pub(crate) fn is_for_buyers(key: &str) -> bool {
    let Some(original) = BUILT_IN.originals.get(key) else { return false };
    let Some(rule) = BUYER_MESSAGES.lines().find_map(|line| line.strip_prefix(original.file)) else {
        return false;
    };
    let mut words = rule.split_whitespace();
    let lists_buyer_keys = words.next() == Some("only");
    words.any(|pattern| matches_key(pattern, key)) == lists_buyer_keys
}

fn matches_key(pattern: &str, key: &str) -> bool {
    pattern.strip_suffix('*').map_or(pattern == key, |prefix| key.starts_with(prefix))
}

fn measure(locale: &LocaleData, keys: &[&'static str]) -> Coverage {
    let is_english = |tag: &str| primary_subtag(tag) == Language::English.tag();
    let is_missing = |key: &&str| is_english(locale.messages[*key].layer.tag) && !is_english(locale.tag);
    let layers = locale.messages.values().map(|message| message.layer);
    Coverage {
        tag: locale.tag,
        from_directory: layers.filter(|layer| !layer.is_built_in && layer.tag == locale.tag).count(),
        missing: keys.iter().copied().filter(is_missing).collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::registry::tests::locale_with;

    #[test]
    fn every_pattern_of_the_buyers_messages_matches_a_key() {
        for line in BUYER_MESSAGES.lines().filter(|line| !line.starts_with('#')) {
            let mut words = line.split_whitespace();
            let file = words.next().unwrap();
            assert!(matches!(words.next(), None | Some("only" | "except")), "{line}");
            for pattern in words.chain(["*"]) {
                let mut originals = BUILT_IN.originals.iter();
                assert!(
                    originals.any(|(key, original)| original.file == file && matches_key(pattern, key)),
                    "buyer-messages.txt: {file} has no {pattern}"
                );
            }
        }
    }

    #[test]
    fn the_printed_source_covers_exactly_the_buyers_messages() {
        let keys: Vec<_> = BUILT_IN.originals.keys().copied().filter(|key| is_for_buyers(key)).collect();
        assert!(keys.contains(&"my-bookings") && !keys.contains(&"editor-dismiss"));
        let source = built_in_source("en", false).unwrap();
        let coverage = measure(locale_with("it", &[("it", &source)]), &keys);
        assert_eq!((coverage.from_directory, coverage.missing), (keys.len(), Vec::new()));
        let partial = measure(locale_with("it", &[("it", "help = Aiuto")]), &["help", "search"]);
        assert_eq!(partial.missing, ["search"]);
    }
}
