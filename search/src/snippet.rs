//! Highlighting and snippet extraction.

use std::collections::BTreeSet;
use std::ops::Range;

use crate::analysis::{is_unspaced_script, split_words, stem};
use crate::query::TextWithHighlights;

/// Approximate length of a snippet, in bytes.
const SNIPPET_BYTES: usize = 200;

/// The stems to highlight.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Highlighter {
    pub(crate) stems: BTreeSet<String>,
    /// Sequences of stems that match only consecutively.
    phrases: Vec<Vec<String>>,
}

impl Highlighter {
    pub(crate) fn add_word(&mut self, word: &str) {
        self.stems.insert(stem(word));
    }

    pub(crate) fn add_phrase(&mut self, words: &[String]) {
        self.phrases.push(words.iter().map(|word| stem(word)).collect());
    }

    /// Returns all of `text` with matches highlighted.
    pub(crate) fn highlight(&self, text: &str) -> TextWithHighlights {
        TextWithHighlights { text: text.to_owned(), marks: self.match_ranges(text) }
    }

    /// Returns the excerpt of `text` with the most distinct matching words, or `None` if nothing matches.
    pub(crate) fn snippet(&self, text: &str) -> Option<TextWithHighlights> {
        let marks = self.match_ranges(text);
        let best = (0..marks.len()).max_by_key(|first| {
            let until = marks[*first].start + SNIPPET_BYTES;
            let within = marks[*first..].iter().take_while(|mark| mark.end <= until);
            let different: BTreeSet<String> = within.map(|mark| stem_of(&text[mark.clone()])).collect();
            // In a tie, prefer the earliest excerpt.
            (different.len(), std::cmp::Reverse(*first))
        })?;
        let start = snippet_start(text, marks[best].start);
        let end = snippet_end(text, (start + SNIPPET_BYTES).max(marks[best].end));
        let inside = marks.into_iter().filter(|mark| mark.start >= start && mark.end <= end);
        let marks = inside.map(|mark| mark.start - start..mark.end - start).collect();
        Some(TextWithHighlights { text: text[start..end].to_owned(), marks })
    }

    fn match_ranges(&self, text: &str) -> Vec<Range<usize>> {
        if self.stems.is_empty() && self.phrases.is_empty() {
            return Vec::new();
        }
        let candidate_stem = |word: &str| if self.may_match(word) { stem_of(word) } else { String::new() };
        let words: Vec<(Range<usize>, String)> =
            word_ranges(text).map(|range| (range.clone(), candidate_stem(&text[range]))).collect();
        let mut marks = Vec::new();
        let mut nth = 0;
        while let Some((range, stem)) = words.get(nth) {
            let follows = |phrase: &&Vec<String>| {
                let here = words[nth..].iter().map(|(_range, stem)| stem);
                here.take(phrase.len()).eq(phrase.iter())
            };
            let phrase = self.phrases.iter().filter(follows).map(Vec::len).max();
            let length = phrase.unwrap_or_else(|| usize::from(self.stems.contains(stem)));
            if let Some((last, _stem)) = length.checked_sub(1).and_then(|last| words.get(nth + last)) {
                marks.push(range.start..last.end);
            }
            nth += length.max(1);
        }
        marks
    }

    /// Rules out most words without stemming them, which is slow. A stem keeps its word's ASCII initial. If the word
    /// has only ASCII letters, it keeps all but its own last two.
    fn may_match(&self, word: &str) -> bool {
        let is_plain = word.bytes().all(|byte| byte.is_ascii_alphabetic());
        let begins_like = |stem: &String| {
            let length = if is_plain { stem.len().saturating_sub(2).max(1) } else { 1 };
            let starts = word.as_bytes().get(..length).zip(stem.as_bytes().get(..length));
            starts.is_some_and(|(word, stem)| word.eq_ignore_ascii_case(stem))
        };
        !word.starts_with(|initial: char| initial.is_ascii())
            || self.stems.iter().chain(self.phrases.iter().flatten()).any(begins_like)
    }
}

/// Returns the stem of a word, or an empty string if folding splits it into several words.
fn stem_of(word: &str) -> String {
    match &split_words(word)[..] {
        [word] => stem(word),
        [..] => String::new(),
    }
}

/// Returns the byte ranges of the words. A word is a run of letters and digits with any apostrophes and
/// combining marks, or one character of a script without spaces.
fn word_ranges(text: &str) -> impl Iterator<Item = Range<usize>> + '_ {
    let is_inside = |c: char| c.is_alphanumeric() || matches!(c, '\'' | '’' | '\u{300}'..='\u{36f}');
    let mut rest = 0;
    std::iter::from_fn(move || {
        let start = rest + text[rest..].find(char::is_alphanumeric)?;
        let first = text[start..].chars().next()?;
        let behind = start + first.len_utf8();
        let is_end = |c| !is_inside(c) || is_unspaced_script(c);
        let is_mark = |c| matches!(c, '\u{300}'..='\u{36f}' | '\u{3099}' | '\u{309a}');
        let end = if is_unspaced_script(first) {
            text[behind..].find(|c| !is_mark(c)).map_or(text.len(), |length| behind + length)
        } else {
            text[behind..].find(is_end).map_or(text.len(), |length| behind + length)
        };
        rest = end;
        Some(start..end)
    })
}

/// Returns a snippet start shortly before `at`: a sentence boundary if possible, otherwise a word boundary.
fn snippet_start(text: &str, at: usize) -> usize {
    let earliest = text.floor_char_boundary(at.saturating_sub(SNIPPET_BYTES / 3));
    let before = &text[earliest..at];
    if earliest == 0 {
        return 0;
    }
    match before.rfind(['.', '!', '?']) {
        Some(end) if end + 1 < before.len() => {
            let sentence = &before[end + 1..];
            earliest + end + 1 + (sentence.len() - sentence.trim_start().len())
        }
        Some(_) | None => before.find(char::is_whitespace).map_or(at, |blank| {
            earliest + blank + before[blank..].len() - before[blank..].trim_start().len()
        }),
    }
}

/// Returns the end of the word that contains `at`.
fn snippet_end(text: &str, at: usize) -> usize {
    let at = text.floor_char_boundary(at.min(text.len()));
    text[at..].find(char::is_whitespace).map_or(text.len(), |length| at + length)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bracket_highlights(marked: &TextWithHighlights) -> String {
        let mut shown = String::new();
        let mut rest = 0;
        for mark in &marked.marks {
            shown += &format!("{}[{}]", &marked.text[rest..mark.start], &marked.text[mark.clone()]);
            rest = mark.end;
        }
        shown + &marked.text[rest..]
    }

    fn highlighter_for(text: &str) -> Highlighter {
        let mut wanted = Highlighter::default();
        split_words(text).iter().for_each(|word| wanted.add_word(word));
        wanted
    }

    #[test]
    fn matching_words_are_highlighted() {
        let cases = [
            ("dancing", "The Dancers’ Dances", "The Dancers’ [Dances]"),
            ("beyonce", "BEYONCÉ & friends", "[BEYONCÉ] & friends"),
            ("montreal", "Montre\u{301}al!", "[Montre\u{301}al]!"),
            ("oneill", "O'Neill plays", "[O'Neill] plays"),
            ("eclair", "Éclairs and E\u{301}clairs", "[Éclairs] and [E\u{301}clairs]"),
            ("die young", "Dying Young in 1991", "[Dying] [Young] in 1991"),
            ("x", "", ""),
            ("", "as it is", "as it is"),
        ];
        for (query, text, expected) in cases {
            assert_eq!(
                bracket_highlights(&highlighter_for(query).highlight(text)),
                expected,
                "for {query:?} in {text:?}"
            );
        }
    }

    #[test]
    fn a_word_matches_itself_although_stemming_replaces_its_ending() {
        let words = "possibility relational organization dying skies only hoping geologist agency conditional sensitivity a";
        assert_eq!(highlighter_for(words).highlight(words).marks.len(), words.split(' ').count());
    }

    #[test]
    fn phrases_without_spaces_are_highlighted_as_a_whole() {
        let mut wanted = Highlighter::default();
        wanted.add_phrase(&split_words("神隠し"));
        wanted.add_phrase(&split_words("ドーム"));
        assert_eq!(
            bracket_highlights(&wanted.highlight("千と千尋の神隠し, 神し")),
            "千と千尋の[神隠し], 神し"
        );
        assert_eq!(bracket_highlights(&wanted.highlight("東京ドーム Live")), "東京[ドーム] Live");
    }

    #[test]
    fn snippet_is_the_excerpt_with_most_matches() {
        let filler = "Nothing of interest is said in this sentence, which goes on and on. ".repeat(6);
        let text = format!("{filler}A jazz singer meets a sailor in Paris. {filler}Jazz again.");
        let snippet = highlighter_for("paris jazz").snippet(&text).unwrap();
        assert!(
            bracket_highlights(&snippet).starts_with("A [jazz] singer meets a sailor in [Paris]."),
            "{}",
            bracket_highlights(&snippet)
        );
        assert!(snippet.text.len() < SNIPPET_BYTES + 80);
        assert_eq!(highlighter_for("opera").snippet(&text), None);
        let accented = "éé ".repeat(1_000);
        assert!(highlighter_for("ee").snippet(&accented).unwrap().text.len() <= SNIPPET_BYTES + 5);
    }
}
