//! Prefix matching without an index: a document matches if every query word is a prefix of one of its words.
//!
//! `"phil ny"` finds the Philharmonic in New York only if a word begins with `ny`. There are no synonyms,
//! ranking or typo tolerance. Documents are built once and reused, and matching does not allocate.

use crate::analysis::split_unspaced_script;
use crate::fold::fold;
use crate::general_words::is_general_word;

/// Maximum number of query words. Further words are ignored to bound the cost of a query.
pub(crate) const QUERY_WORDS_MAX: usize = 16;

/// The searchable words of an object.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Document {
    /// The folded words, each preceded by a space so that " phil" matches only at the start of a word. In
    /// scripts without spaces, each character is a word.
    words: Box<str>,
}

impl Document {
    /// Builds a document from fields such as title, performers, venue name and city.
    pub fn new<'a>(fields: impl IntoIterator<Item = &'a str>) -> Self {
        let mut words = String::new();
        for field in fields {
            for word in fold(field).split(' ').flat_map(split_unspaced_script) {
                words.push(' ');
                words.push_str(word);
            }
        }
        Self { words: words.into_boxed_str() }
    }

    /// Iterates over the folded words.
    pub fn words(&self) -> impl Iterator<Item = &str> {
        self.words.split(' ').filter(|word| !word.is_empty())
    }
}

/// A parsed query.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Query {
    /// The folded words, each preceded by a space.
    words: Vec<String>,
}

impl Query {
    /// Parses a query.
    #[must_use]
    pub fn new(text: &str) -> Self {
        let folded = fold(text);
        Self {
            words: folded
                .split(' ')
                .filter(|w| !w.is_empty())
                .take(QUERY_WORDS_MAX)
                .map(|w| split_unspaced_script(w).flat_map(|part| [" ", part]).collect())
                .collect(),
        }
    }

    /// Drops words such as "the" and "tickets", which people add to a name.
    #[must_use]
    pub fn without_general_words(mut self) -> Self {
        self.words.retain(|word| !is_general_word(word.trim_start()));
        self
    }

    /// Returns whether the query has no words, in which case it matches everything.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.words.is_empty()
    }

    /// Iterates over the folded texts that must each begin a word of a matching document.
    pub fn prefixes(&self) -> impl Iterator<Item = &str> {
        self.words.iter().flat_map(|word| word.split(' ')).filter(|prefix| !prefix.is_empty())
    }

    /// Returns whether `document` matches all words.
    #[must_use]
    pub fn matches(&self, document: &Document) -> bool {
        self.words.iter().all(|word| document.words.contains(word.as_str()))
    }

    /// Returns a bitmask of the words that `document` matches. Several documents match jointly if the union
    /// of their masks equals [`full_word_mask`](Self::full_word_mask).
    #[must_use]
    pub fn matched_word_mask(&self, document: &Document) -> u32 {
        let words = self.words.iter().enumerate();
        words.fold(0, |bits, (nth, word)| bits | (u32::from(document.words.contains(word.as_str())) << nth))
    }

    /// Returns the bitmask of all words.
    #[must_use]
    pub fn full_word_mask(&self) -> u32 {
        // Cannot overflow: `QUERY_WORDS_MAX` is less than 32.
        (1 << self.words.len()) - 1
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_query_word_must_be_a_word_prefix() {
        let document =
            Document::new(["The Cherry Orchard", "Anya Ferreira", "Théâtre St-Denis", "Montréal", ""]);
        let cases = [
            ("", true),
            ("  ", true),
            ("cherry", true),
            ("orch cher", true),
            ("CHERRY montreal", true),
            ("théâtre denis", true),
            ("herry", false),
            ("cherry toronto", false),
            ("cherryorchard", false),
        ];
        for (query, expected) in cases {
            assert_eq!(Query::new(query).matches(&document), expected, "for {query:?}");
        }
        let document = Document::new(["千と千尋の神隠し", "Live"]);
        for (query, expected) in
            [("神隠し", true), ("千尋 live", true), ("神し", false), ("千と千尋の神隠し", true)]
        {
            assert_eq!(Query::new(query).matches(&document), expected, "for {query:?}");
        }
        assert!(Query::new(" ?! ").is_empty());
        assert!(!Query::new("x").matches(&Document::default()));
    }

    #[test]
    fn documents_can_match_jointly() {
        let event = Document::new(["Cherry Orchard"]);
        let venue = Document::new(["Fox Theatre", "Oakland"]);
        let query = Query::new("cherry oak");
        assert!(!query.matches(&event) && !query.matches(&venue));
        assert_eq!((query.matched_word_mask(&event), query.matched_word_mask(&venue)), (0b01, 0b10));
        assert_eq!(query.full_word_mask(), 0b11);
        assert_eq!(Query::new("").full_word_mask(), 0);
    }

    #[test]
    fn words_beyond_the_limit_are_ignored() {
        let text = format!("{}zzz", "a ".repeat(QUERY_WORDS_MAX));
        assert!(Query::new(&text).matches(&Document::new(["a"])));
    }
}
