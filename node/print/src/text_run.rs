//! Splits a line into runs, each with one font and one direction.

use std::ops::Range;

use unicode_bidi::BidiInfo;

use super::fonts::Typeface;
use super::typeface::FontWeight;

/// A part of a line with one font and one direction.
pub(super) struct TextRun<'t> {
    pub(super) typeface: &'static Typeface,
    pub(super) text: &'t str,
    pub(super) is_rtl: bool,
}

impl TextRun<'_> {
    /// Returns the width at a font size, in the same unit as `size`.
    pub(super) fn width(&self, size: f32) -> f32 {
        self.typeface.shaped_width(self.text, self.is_rtl) * size
    }
}

/// Returns the runs of a line in visual order, left to right.
pub(super) fn split_into_runs(weight: FontWeight, line: &str) -> Vec<TextRun<'_>> {
    if line.bytes().all(|byte| matches!(byte, b' '..=b'~')) {
        let parts = split_by_font(weight, line, 0..line.len());
        return parts.map(|(typeface, text)| TextRun { typeface, text, is_rtl: false }).collect();
    }
    let order = BidiInfo::new(line, None);
    let mut runs = Vec::new();
    // A line is a single bidi paragraph.
    for paragraph in order.paragraphs.iter().take(1) {
        let (levels, parts) = order.visual_runs(paragraph, paragraph.range.clone());
        for part in parts {
            let is_rtl = levels.get(part.start).is_some_and(|level| level.is_rtl());
            let begin = runs.len();
            runs.extend(split_by_font(weight, line, part).map(|(typeface, text)| TextRun {
                typeface,
                text,
                is_rtl,
            }));
            if is_rtl {
                runs[begin..].reverse();
            }
        }
    }
    runs
}

/// Splits a text where the font changes, in logical order. Characters that several fonts have stay with the
/// preceding run.
fn split_by_font(
    weight: FontWeight,
    line: &str,
    part: Range<usize>,
) -> impl Iterator<Item = (&'static Typeface, &str)> {
    let mut rest = &line[part];
    std::iter::from_fn(move || {
        let first = rest.chars().find(|letter| *letter != ' ').or_else(|| rest.chars().next())?;
        let typeface = font_for_char(weight, first);
        let end = rest.char_indices().find(|(_at, letter)| !typeface.has_glyph(*letter) && *letter != ' ');
        // A character that no font has uses the primary font's fallback glyph.
        let first = rest.chars().next().map_or(0, char::len_utf8);
        let (text, behind) = rest.split_at(end.map_or(rest.len(), |(at, _letter)| at.max(first)));
        rest = behind;
        Some((typeface, text))
    })
}

fn font_for_char(weight: FontWeight, letter: char) -> &'static Typeface {
    Typeface::find_for_char(weight, letter).unwrap_or_else(|| Typeface::primary(weight))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn line_is_split_by_font_and_direction() {
        for (line, expected) in [
            ("Ada Lovelace", vec![("Ada Lovelace", false)]),
            ("王小明", vec![("王小明", false)]),
            (
                "Live: 東京ドーム, 2 Nights",
                vec![("Live: ", false), ("東京ドーム", false), (", 2 Nights", false)],
            ),
            ("שירה כהן", vec![("שירה כהן", true)]),
            // The name runs right to left, and the number within it left to right.
            ("ليلى 12 حداد", vec![(" حداد", true), ("12", false), ("ليلى ", true)]),
            ("Name: ليلى", vec![("Name: ", false), ("ليلى", true)]),
            ("", vec![]),
        ] {
            let found: Vec<_> =
                split_into_runs(FontWeight::Bold, line).iter().map(|run| (run.text, run.is_rtl)).collect();
            assert_eq!(found, expected, "{line}");
        }
    }
}
