//! Regroups a query so that each chunk has one meaning: "hip hop" becomes one chunk, and "Orgelkonzert" two.

use crate::constraints::is_date_word;
use crate::general_words::{is_function_word, is_general_word};
use crate::names::folded_words;
use crate::synonyms;
use crate::text::QueryChunk;

/// The length of the longest phrase that has synonyms.
const PHRASE_WORDS_MAX: usize = 4;
/// First parts of German compounds that state an audience or a time of day.
const GERMAN_CONDITIONS: &str =
    "kinder familien vormittags mittags nachmittags abend spat nacht mitternachts";
/// Last parts of German compounds for events. English words are not split, or "Coldplay" would be a play.
const GERMAN_ENDINGS: &str = "abend ballett festival film filme karten kino konzert konzerte musical musik oper programm \
    show spiel stuck stucke theater tickets veranstaltung veranstaltungen vorstellung vorstellungen";

/// Joins the phrases that have synonyms, and splits the compounds that describe events. Quoted text stays as it is.
pub(crate) fn regroup(
    mut chunks: &[QueryChunk],
    is_indexed: &dyn Fn(&str) -> bool,
    is_in_a_name: &dyn Fn(&[String]) -> bool,
) -> Vec<QueryChunk> {
    let mut regrouped = Vec::new();
    while let Some(first) = chunks.first() {
        let mut phrases = (1..=PHRASE_WORDS_MAX).rev().filter_map(|length| chunks.get(..length));
        if let Some((phrase, words)) = phrases.find_map(|phrase| Some((phrase, joined_words(phrase)?))) {
            let raw = phrase.iter().map(|chunk| chunk.raw.as_str()).collect::<Vec<_>>().join(" ");
            regrouped.push(QueryChunk { raw, words, phrase: None, gloss: None });
            chunks = &chunks[phrase.len()..];
            continue;
        }
        match split_condition(first, is_in_a_name).or_else(|| split(first, is_indexed)) {
            Some(parts) => regrouped.extend(parts.into_iter().map(|part| QueryChunk {
                raw: part.to_owned(),
                words: vec![part.to_owned()],
                phrase: None,
                gloss: None,
            })),
            None => regrouped.push(first.clone()),
        }
        chunks = &chunks[1..];
    }
    regrouped
}

/// Returns the words to search for, if the chunks are a phrase with synonyms.
fn joined_words(chunks: &[QueryChunk]) -> Option<Vec<String>> {
    let words = Some(folded_words(chunks)).filter(|_| chunks.iter().all(|chunk| chunk.phrase.is_none()))?;
    let text = Some(words.join(" ")).filter(|text| text.contains(' '))?;
    synonyms::lookup(&text).next().map(|_synonym| words)
}

/// Splits "Kinderfilm" or "Spätvorstellung", unless it is part of a name.
fn split_condition<'a>(
    chunk: &'a QueryChunk,
    is_in_a_name: &dyn Fn(&[String]) -> bool,
) -> Option<Vec<&'a str>> {
    let [word] = &chunk.words[..] else { return None };
    let mut splits =
        GERMAN_CONDITIONS.split(' ').filter_map(|first| Some((first, word.strip_prefix(first)?)));
    let (first, last) = splits.find(|(_, last)| GERMAN_ENDINGS.split(' ').any(|ending| ending == *last))?;
    (chunk.phrase.is_none() && !is_in_a_name(&chunk.words)).then(|| vec![first, last])
}

/// Splits "kid-friendly" or "Kinoprogramm", unless the whole word is known.
fn split<'a>(chunk: &'a QueryChunk, is_indexed: &dyn Fn(&str) -> bool) -> Option<Vec<&'a str>> {
    let parts = match &chunk.words[..] {
        [word] => {
            let is_known =
                |part: &str| describes_events(part) || synonyms::is_listed(part) || is_indexed(part);
            let mut splits =
                GERMAN_ENDINGS.split(' ').filter_map(|last| Some((word.strip_suffix(last)?, last)));
            let (first, last) = splits.find(|(first, _)| is_known(first) && !is_date_word(first))?;
            vec![first, last]
        }
        [.., last] if describes_events(last) => chunk.words.iter().map(String::as_str).collect(),
        [..] => return None,
    };
    let whole = chunk.words.concat();
    let is_known = is_general_word(&whole) || synonyms::is_listed(&whole) || is_indexed(&whole);
    (chunk.phrase.is_none() && chunk.gloss.is_none() && !is_known).then_some(parts)
}

/// Returns whether a folded word names a kind of event, or is a filler such as "Karten".
fn describes_events(word: &str) -> bool {
    synonyms::kind_matched_by(word).is_some() || is_general_word(word) && !is_function_word(word)
}
