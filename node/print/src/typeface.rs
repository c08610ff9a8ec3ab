//! Text measurement, line breaking and character substitution.

use unicode_normalization::UnicodeNormalization;

use super::fonts::Typeface;
use super::text_run::split_into_runs;

/// Replacement for a character that no font has.
const REPLACEMENT_CHAR: char = '□';
const ELLIPSIS: &str = "…";

/// A font weight. Writing systems with only one font look the same in both.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum FontWeight {
    /// For body text.
    Regular,
    /// For headings and key values.
    Bold,
}

impl FontWeight {
    /// Returns the width of a text at a font size, in the same unit as `size`.
    #[must_use]
    pub(crate) fn text_width(self, size: f32, text: &str) -> f32 {
        let own = Typeface::primary(self);
        if text.chars().all(|letter| own.has_glyph(letter)) {
            return text.chars().map(|letter| own.advance_width(letter)).sum::<f32>() * size;
        }
        split_into_runs(self, text).iter().map(|run| run.width(size)).sum()
    }

    /// Wraps a text to `width`. If it needs more than `lines_max` lines, the last one ends with an ellipsis.
    #[must_use]
    pub(crate) fn wrap_text(self, size: f32, text: &str, width: f32, lines_max: usize) -> Vec<String> {
        let text = sanitize_text(text);
        if !text.is_empty() && text.is_ascii() && self.text_width(size, &text) <= width {
            return vec![text];
        }
        let mut lines: Vec<String> = Vec::new();
        let mut line = String::new();
        let mut words = text.split_whitespace().map(str::to_owned).collect::<Vec<_>>().into_iter();
        let mut next = words.next();
        while let Some(word) = next.take() {
            let longer = if line.is_empty() { word.clone() } else { format!("{line} {word}") };
            if self.text_width(size, &longer) <= width {
                line = longer;
                next = words.next();
                continue;
            }
            if lines.len() + 1 >= lines_max {
                lines.push(self.truncate_with_ellipsis(size, &longer, width));
                return lines;
            }
            if line.is_empty() {
                // Break a word that is longer than a line at the line's end.
                let fits = self.fitting_prefix_len(size, &word, width).max(first_char_len(&word));
                lines.push(word[..fits].to_owned());
                next = Some(word[fits..].to_owned()).filter(|rest| !rest.is_empty()).or_else(|| words.next());
            } else {
                lines.push(std::mem::take(&mut line));
                next = Some(word);
            }
        }
        if !line.is_empty() {
            lines.push(line);
        }
        lines
    }

    fn truncate_with_ellipsis(self, size: f32, text: &str, width: f32) -> String {
        let room = width - self.text_width(size, ELLIPSIS);
        let kept = &text[..self.fitting_prefix_len(size, text, room)];
        format!("{}{ELLIPSIS}", kept.trim_end())
    }

    /// Returns the byte length of the longest prefix that fits into `width`.
    fn fitting_prefix_len(self, size: f32, text: &str, width: f32) -> usize {
        let mut wide = 0.0;
        let too_wide = text.char_indices().find(|(_at, letter)| {
            wide += self.text_width(size, letter.encode_utf8(&mut [0; 4]));
            wide > width
        });
        let mut end = too_wide.map_or(text.len(), |(at, _letter)| at);
        // Shaped text can be wider than the sum of its characters.
        while let Some(letter) =
            text[..end].chars().next_back().filter(|_| self.text_width(size, &text[..end]) > width)
        {
            end -= letter.len_utf8();
        }
        end
    }
}

fn first_char_len(word: &str) -> usize {
    word.chars().next().map_or(0, char::len_utf8)
}

/// Normalizes a text to characters that the fonts can render.
#[must_use]
pub(crate) fn sanitize_text(text: &str) -> String {
    if text.split(' ').all(|word| !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_graphic())) {
        return text.to_owned();
    }
    let has = |letter: char| Typeface::find_for_char(FontWeight::Regular, letter).is_some();
    let mut legible = String::with_capacity(text.len());
    for letter in text.nfc() {
        if letter.is_whitespace() {
            legible.push(' ');
        } else if is_joiner(letter) {
            // Some writing systems need joiners for correct spelling. Keep one only after a character that
            // the primary font lacks.
            if legible
                .chars()
                .next_back()
                .is_some_and(|before| !Typeface::primary(FontWeight::Regular).has_glyph(before))
            {
                legible.push(letter);
            }
        } else if is_emoji_or_invisible(letter) || letter.is_control() {
            // Drop pictographs, invisible formatting and control characters.
        } else if has(letter) {
            legible.push(letter);
        } else {
            // Decompose compatibility characters, and drop accents that no font has.
            let plain: String = Some(letter).into_iter().nfkd().filter(|part| has(*part)).collect();
            if plain.is_empty() { legible.push(REPLACEMENT_CHAR) } else { legible.push_str(&plain) }
        }
    }
    legible.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn is_joiner(letter: char) -> bool {
    matches!(letter, '\u{200c}' | '\u{200d}')
}

/// Returns whether a character is a pictograph or an invisible formatting character.
fn is_emoji_or_invisible(letter: char) -> bool {
    matches!(
        letter,
        '\u{200b}'..='\u{200f}'
            | '\u{202a}'..='\u{202e}'
            | '\u{2060}'..='\u{206f}'
            | '\u{2300}'..='\u{23ff}'
            | '\u{2600}'..='\u{27bf}'
            | '\u{2b00}'..='\u{2bff}'
            | '\u{fe00}'..='\u{fe0f}'
            | '\u{feff}'
            | '\u{1f000}'..='\u{1faff}'
            | '\u{e0000}'..='\u{e01ef}'
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_fit_the_width_and_the_last_is_truncated() {
        let text = "A Midsummer Night’s Dream, or whatever the company makes of it this year";
        for width in [40.0, 90.0, 200.0, 2_000.0] {
            for lines_max in [1, 2, 3, 50] {
                let lines = FontWeight::Bold.wrap_text(12.0, text, width, lines_max);
                assert!(lines.len() <= lines_max, "{lines:?}");
                assert!(
                    lines.iter().all(|line| FontWeight::Bold.text_width(12.0, line) <= width),
                    "{width}: {lines:?}"
                );
                let is_whole = lines.join(" ").replace(' ', "") == text.replace(' ', "");
                assert!(is_whole || lines.last().unwrap().ends_with('…'), "{lines:?}");
            }
        }
        assert_eq!(FontWeight::Bold.wrap_text(12.0, text, 2_000.0, 1), [text]);
        for text in ["محمد محمد محمد ".repeat(9), "東京ドーム・ナイト".repeat(9), "नेहा शर्मा ".repeat(9)]
        {
            let lines = FontWeight::Bold.wrap_text(12.0, &text, 90.0, 4);
            assert!(
                lines.len() == 4 && lines.iter().all(|line| FontWeight::Bold.text_width(12.0, line) <= 90.0),
                "{lines:?}"
            );
        }
        let broken = FontWeight::Regular.wrap_text(12.0, &"w".repeat(100), 100.0, 50);
        assert!(broken.len() > 5 && broken.concat() == "w".repeat(100), "{broken:?}");
        assert!(FontWeight::Regular.wrap_text(12.0, " \n ", 100.0, 3).is_empty());
    }

    #[test]
    fn unsupported_characters_are_replaced_or_dropped() {
        assert_eq!(sanitize_text("Žižkov Ελλάδα Москва €₹ “quoted”"), "Žižkov Ελλάδα Москва €₹ “quoted”");
        assert_eq!(sanitize_text("🎭 Gala 👩‍👩‍👧 night ❤️"), "Gala night");
        assert_eq!(sanitize_text("ﬁne ①\tCafe\u{301}\n"), "fine 1 Café");
        assert_eq!(sanitize_text("東京 2 王小明 김민준 ليلى שירה ไทย"), "東京 2 王小明 김민준 ليلى שירה ไทย");
        assert_eq!(sanitize_text("नेहा क्\u{200d}ष a\u{200d}b"), "नेहा क्\u{200d}ष ab");
        for name in
            ["Әлия Ҷӯра", "Ɗanjuma Ɛsi", "ଓଡିଆ", "བསྟན", "ދިވެހި", "ᐃᓄᒃ", "ⵜⴰⵎ", "ᏣᎳᎩ", "ߒߞߏ", "ᱥᱟᱱ", "ꯃꯅꯤ"]
        {
            assert_eq!(sanitize_text(name), name);
        }
        assert!((' '..='~').all(|letter| Typeface::primary(FontWeight::Regular).has_glyph(letter)));
        assert_eq!(sanitize_text(" Row  12 "), "Row 12");
        assert_eq!(sanitize_text("ᠮᠣᠩ 2"), "□□□ 2");
        assert_eq!(sanitize_text("a\u{202e}b\u{0}c"), "abc");
    }
}
