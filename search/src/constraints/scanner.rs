//! Reads a query token by token. Ages and times need this, because their spelling varies within a chunk: "9pm",
//! "9 p.m.", "5-year-old".

use super::{dates, price};
use crate::fold::fold;
use crate::text::QueryChunk;

/// The numbers from 1, in English, German and Spanish. Words that are also articles are omitted.
const NUMBER_WORDS: [&str; 17] = [
    "one|eins|una",
    "two|zwei|dos",
    "three|drei|tres",
    "four|vier|cuatro",
    "five|funf|cinco",
    "six|sechs|seis",
    "seven|sieben|siete",
    "eight|acht|ocho",
    "nine|neun|nueve",
    "ten|zehn|diez",
    "eleven|elf|once",
    "twelve|zwolf|doce",
    "thirteen|dreizehn|trece",
    "fourteen|vierzehn|catorce",
    "fifteen|funfzehn|quince",
    "sixteen|sechzehn|dieciseis",
    "seventeen|siebzehn|diecisiete",
];

/// A query as folded words, numbers and the signs `:`, `-`, `+` and `$`, each followed by a space.
pub(super) struct Tokens {
    text: String,
    /// The byte offset of each chunk, and finally the length of the text.
    offsets: Vec<usize>,
}

impl Tokens {
    pub(super) fn new(chunks: &[QueryChunk]) -> Self {
        let mut text = String::new();
        let mut offsets = vec![0];
        for chunk in chunks {
            let length = text.len();
            if chunk.phrase.is_none() && !is_dotted_date(&chunk.raw) {
                push_tokens(chunk.gloss.unwrap_or(chunk.raw.as_str()), &mut text);
            }
            if text.len() == length {
                // Nothing matches this token, so no phrase continues across a quoted chunk or a date.
                text.push_str("? ");
            }
            offsets.push(text.len());
        }
        Self { text, offsets }
    }

    /// Runs a parser from chunk `at`. Returns the number of chunks consumed, unless it stops within one.
    pub(super) fn parse<T>(
        &self,
        at: usize,
        parser: fn(&mut Scanner<'_>) -> Option<T>,
    ) -> Option<(usize, T)> {
        let mut scanner = Scanner { text: &self.text, offset: self.offsets[at] };
        let value = parser(&mut scanner)?;
        let end = self.offsets.binary_search(&scanner.offset).ok()?;
        Some((end - at, value))
    }
}

/// Distinguishes the date "24.12." from the time "20.15".
fn is_dotted_date(raw: &str) -> bool {
    let digits = raw.trim_end_matches(',').strip_suffix('.').and_then(|rest| rest.split_once('.'));
    digits.is_some_and(|(day, month)| day.parse::<u8>().is_ok() && month.parse::<u8>().is_ok())
}

fn push_tokens(raw: &str, text: &mut String) {
    let mut spaced = String::new();
    let mut previous = ' ';
    let mut letters = raw.chars().peekable();
    while let Some(letter) = letters.next() {
        let precedes_digit = letters.peek().is_some_and(char::is_ascii_digit);
        match letter {
            ':' | '.' if previous.is_ascii_digit() && precedes_digit => spaced.push_str(" : "),
            '-' | '–'
                if precedes_digit && (previous.is_ascii_digit() || matches!(previous, 'm' | 'M' | 'h')) =>
            {
                spaced.push_str(" - ");
            }
            '+' => spaced.push_str(" + "),
            '$' | '€' | '£' | '¥' => spaced.push_str(" $ "),
            _ if letter.is_ascii_digit() != previous.is_ascii_digit() => spaced.extend([' ', letter]),
            _ => spaced.push(letter),
        }
        previous = letter;
    }
    for piece in spaced.split_whitespace() {
        let mut token = if matches!(piece, ":" | "-" | "+" | "$") { piece.to_owned() } else { fold(piece) };
        // "fünfjährige" is a number and a unit.
        if let Some(at) = token.find("jahrig").filter(|at| *at > 0 && !token[..*at].ends_with(' ')) {
            token.insert(at, ' ');
        }
        if !token.is_empty() {
            text.extend([token.as_str(), " "]);
        }
    }
}

/// A position in [`Tokens`]. Lists of phrases are separated by `|`.
#[derive(Clone, Copy)]
pub(super) struct Scanner<'a> {
    text: &'a str,
    offset: usize,
}

impl<'a> Scanner<'a> {
    /// Returns the next token, or an empty string at the end.
    pub(super) fn peek(&self) -> &'a str {
        self.text[self.offset..].split(' ').next().unwrap_or_default()
    }

    pub(super) fn skip(&mut self) {
        self.offset = self.text.len().min(self.offset + self.peek().len() + 1);
    }

    /// Consumes the longest of `phrases`, and returns whether there was one.
    pub(super) fn take(&mut self, phrases: &str) -> bool {
        let length = self.longest(phrases);
        self.offset += length.unwrap_or(0);
        length.is_some()
    }

    /// Consumes the longest phrase in a table, and returns its meaning.
    pub(super) fn take_from<T: Copy>(&mut self, table: &[(T, &str)]) -> Option<T> {
        let matches = table.iter().filter_map(|(meaning, phrases)| Some((self.longest(phrases)?, *meaning)));
        let (length, meaning) = matches.max_by_key(|(length, _meaning)| *length)?;
        self.offset += length;
        Some(meaning)
    }

    /// Consumes a number of at most two digits, or a number word.
    pub(super) fn take_number(&mut self) -> Option<u8> {
        let token = self.peek();
        let in_digits = token.parse::<u8>().ok().filter(|_number| token.len() <= 2);
        let number = in_digits.or_else(|| {
            (1..).zip(NUMBER_WORDS).find(|(_number, words)| self.is_at(words)).map(|(number, _words)| number)
        })?;
        self.skip();
        Some(number)
    }

    /// Runs a parser, and consumes nothing if it fails.
    pub(super) fn attempt<T>(&mut self, parser: impl FnOnce(&mut Self) -> Option<T>) -> Option<T> {
        let mut ahead = *self;
        let value = parser(&mut ahead)?;
        *self = ahead;
        Some(value)
    }

    pub(super) fn is_at(&self, phrases: &str) -> bool {
        self.longest(phrases).is_some()
    }

    /// Returns whether the next tokens make the preceding number an amount or a date.
    pub(super) fn is_at_currency_or_month(&self) -> bool {
        let mut ahead = *self;
        ahead.take("de|of");
        self.is_at("$|:") || price::is_currency_word(self.peek()) || dates::is_month(ahead.peek())
    }

    /// Returns whether one of the `count` previous tokens is among `words`.
    pub(super) fn follows(&self, words: &str, count: usize) -> bool {
        has_word(self.text[..self.offset].split_terminator(' ').rev().take(count), words)
    }

    /// Returns whether the query has one of `words` anywhere.
    pub(super) fn has_anywhere(&self, words: &str) -> bool {
        has_word(self.text.split(' '), words)
    }

    /// Returns the length in bytes of the longest matching phrase, with its trailing space.
    fn longest(&self, phrases: &str) -> Option<usize> {
        let rest = &self.text[self.offset..];
        let is_next =
            |phrase: &&str| rest.strip_prefix(*phrase).is_some_and(|behind| behind.starts_with(' '));
        // The substring search is much faster than splitting, and rejects most lists.
        if !phrases.contains(self.peek()) {
            return None;
        }
        phrases.split('|').filter(is_next).map(|phrase| phrase.len() + 1).max()
    }
}

fn has_word<'a>(mut tokens: impl Iterator<Item = &'a str>, words: &str) -> bool {
    tokens.any(|token| words.split('|').any(|word| word == token))
}
