//! Splits query text into words and phrases.
//!
//! Any text is a valid query, subject only to length limits. Quotes form a phrase, an unmatched quote counts
//! as a space, and no other character has special meaning.

use crate::analysis::split_words;
use crate::fold::fold;

/// Maximum length of a query, in characters.
pub const TEXT_CHARS_MAX: usize = 256;

/// Maximum number of words in a query.
pub const TEXT_WORDS_MAX: usize = 16;

/// Error for a query that is too long.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum QueryTooLong {
    /// The query has more than [`TEXT_CHARS_MAX`] characters.
    #[error("the query has {chars} characters; use at most {TEXT_CHARS_MAX}")]
    TooManyLetters {
        /// The actual number of characters.
        chars: usize,
    },
    /// The query has more than [`TEXT_WORDS_MAX`] words.
    #[error("the query has {words} words; use at most {TEXT_WORDS_MAX}")]
    TooManyWords {
        /// The actual number of words.
        words: usize,
    },
}

/// A whitespace-delimited piece of the query.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct QueryChunk {
    /// The text as typed.
    pub(crate) raw: String,
    /// The folded words. `AC/DC` has two.
    pub(crate) words: Vec<String>,
    /// Index of the quoted phrase that contains this chunk.
    pub(crate) phrase: Option<usize>,
    /// The equivalent of French or Portuguese words, which the parsers read instead of them: "tonight" for "ce soir".
    pub(crate) gloss: Option<&'static str>,
}

impl QueryChunk {
    /// Returns the gloss, or else the words joined by spaces.
    pub(crate) fn glossed_text(&self) -> String {
        self.gloss.map_or_else(|| self.words.join(" "), str::to_owned)
    }

    /// Like [`glossed_text`](Self::glossed_text). Returns an empty string for a quoted chunk, so that quoted text is
    /// never parsed as a location, date or price.
    pub(crate) fn unquoted_text(&self) -> String {
        if self.phrase.is_some() { String::new() } else { self.glossed_text() }
    }
}

/// Splits text into chunks. Chunks without a letter or digit are dropped unless there are no others.
///
/// # Errors
/// Returns [`QueryTooLong`] if the text is too long.
pub(crate) fn parse(text: &str) -> Result<Vec<QueryChunk>, QueryTooLong> {
    parse_keeping_symbols(text, |_signs| false)
}

/// Like [`parse`], but keeps a chunk made only of symbols if `is_name` accepts it, such as the band name in
/// "!!! tomorrow".
pub(crate) fn parse_keeping_symbols(
    text: &str,
    is_name: impl Fn(&str) -> bool,
) -> Result<Vec<QueryChunk>, QueryTooLong> {
    let chars = text.chars().count();
    if chars > TEXT_CHARS_MAX {
        return Err(QueryTooLong::TooManyLetters { chars });
    }
    let parts: Vec<&str> = text.split(is_quote).collect();
    let mut chunks: Vec<QueryChunk> = Vec::new();
    let mut words_typed = 0;
    for (nth, part) in parts.iter().enumerate() {
        // Text after an unmatched quote is the last part and is not a phrase.
        let is_quoted = !nth.is_multiple_of(2) && nth + 1 < parts.len();
        let phrase = is_quoted.then_some(nth / 2);
        for raw in part.split_whitespace() {
            // A currency symbol after a space belongs to the preceding amount.
            if let ("€" | "$" | "£" | "¥", Some(amount)) = (raw, chunks.last_mut()) {
                amount.raw.push_str(raw);
                continue;
            }
            let typed = fold(raw).split(' ').filter(|word| !word.is_empty()).count();
            // A single symbol is always punctuation, even if it is also a name.
            if typed > 0 || raw.chars().count() > 1 && is_name(&split_words(raw).concat()) {
                words_typed += typed.max(1);
                chunks.push(QueryChunk { raw: raw.to_owned(), words: split_words(raw), phrase, gloss: None });
            }
        }
    }
    if words_typed > TEXT_WORDS_MAX {
        return Err(QueryTooLong::TooManyWords { words: words_typed });
    }
    let signs = parts.concat();
    if chunks.is_empty() && !signs.trim().is_empty() {
        chunks.push(QueryChunk { words: split_words(&signs), raw: signs, phrase: None, gloss: None });
    }
    Ok(chunks)
}

fn is_quote(c: char) -> bool {
    matches!(c, '"' | '“' | '”' | '„' | '«' | '»')
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Renders phrases in brackets, with chunks separated by spaces and a chunk's words by `+`.
    fn render_chunks(text: &str) -> String {
        let chunks = parse(text).unwrap();
        let mut shape = Vec::new();
        for (at, chunk) in chunks.iter().enumerate() {
            let same = |other: Option<&QueryChunk>| {
                chunk.phrase.is_some() && other.map(|o| o.phrase) == Some(chunk.phrase)
            };
            let before = if chunk.phrase.is_none() || at > 0 && same(chunks.get(at - 1)) { "" } else { "[" };
            let after = if chunk.phrase.is_none() || same(chunks.get(at + 1)) { "" } else { "]" };
            shape.push(format!("{before}{}{after}", chunk.words.join("+")));
        }
        shape.join(" ")
    }

    #[test]
    fn every_text_is_a_query() {
        let cases = [
            ("", ""),
            ("   ", ""),
            ("Jazz  at the\tFox", "jazz at the fox"),
            (r#""cherry orchard" play"#, "[cherry orchard] play"),
            (r#"play "cherry orchard""#, "play [cherry orchard]"),
            (r#""one" "two three""#, "[one] [two three]"),
            (r#"an "odd quote"#, "an odd quote"),
            (r#"""#, ""),
            (r#"""""#, ""),
            (r#""a" b "c"#, "[a] b c"),
            ("“curly quotes” too", "[curly quotes] too"),
            ("AC/DC", "ac+dc"),
            ("+title:(foo OR bar)^2 ~[* TO *]", "title+foo or bar+2 to"),
            ("^.*$ \\ (?:) <script>", "script"),
            ("don't", "dont"),
            ("$50", "50"),
            ("! ! !", "!!!"),
            ("jazz & - blues !", "jazz blues"),
            ("神隠し 2001", "神+隠+し 2001"),
        ];
        for (text, expected) in cases {
            assert_eq!(render_chunks(text), expected, "for {text:?}");
        }
    }

    #[test]
    fn only_overlong_text_is_rejected() {
        assert!(parse(&"x".repeat(TEXT_CHARS_MAX)).is_ok());
        let refused = parse(&"é".repeat(TEXT_CHARS_MAX + 1)).unwrap_err();
        assert_eq!(refused.to_string(), "the query has 257 characters; use at most 256");
        assert!(parse(&"a ".repeat(TEXT_WORDS_MAX)).is_ok());
        assert!(parse(&"千".repeat(TEXT_CHARS_MAX)).is_ok(), "text without spaces counts as one word");
        let refused = parse(&"a ".repeat(TEXT_WORDS_MAX + 1)).unwrap_err();
        assert_eq!(refused, QueryTooLong::TooManyWords { words: 17 });
    }
}
