//! Vertical layout of blocks in a column.

use super::PrintError;
use super::painter::{MUTED_TEXT_COLOR, PagePainter, TEXT_COLOR, TextRole, TextStyle};
use super::typeface::FontWeight;

/// An element of a column.
pub(super) enum LayoutBlock<'t> {
    /// Text, wrapped to at most `lines_max` lines.
    Text { role: TextRole, style: TextStyle, text: &'t str, lines_max: usize },
    /// Labeled values, side by side where they fit.
    Facts { facts: &'t [(String, String)], size: f32 },
    /// A label on the left and a value on the right. The value shares the label's last line if it fits, and
    /// goes below it otherwise.
    Pair { style: TextStyle, words: &'t str, value: &'t str },
    /// A centered QR code with the given side length.
    Code { text: &'t str, side: f32, alt: &'t str },
    /// Vertical space.
    Gap(f32),
    /// A horizontal rule.
    Rule,
}

/// A stack of blocks of equal width.
pub(super) struct Column<'t> {
    pub(super) width: f32,
    pub(super) blocks: Vec<LayoutBlock<'t>>,
}

/// Maximum number of lines for one text on a receipt, so that a long text cannot use up the paper roll.
pub(super) const LINES_MAX: usize = 60;
/// Style of the labels above values.
const LABEL_STYLE: TextStyle = TextStyle::new(FontWeight::Regular, 8.0, MUTED_TEXT_COLOR);
/// Horizontal gap between labeled values.
const FIELD_GAP: f32 = 18.0;
/// Vertical gap between a label and its value, and the unit of the gap between rows.
const LABEL_VALUE_GAP: f32 = 2.0;
const RULE_HEIGHT: f32 = 13.0;

/// A labeled value with its position in the column.
struct PositionedField {
    x: f32,
    y: f32,
    word: Vec<String>,
    value: Vec<String>,
}

impl<'t> Column<'t> {
    pub(super) const fn new(width: f32) -> Self {
        Self { width, blocks: Vec::new() }
    }

    pub(super) fn push_text(
        &mut self,
        weight: FontWeight,
        size: f32,
        text: &'t str,
        lines_max: usize,
    ) -> &mut Self {
        self.push_styled_text(TextStyle::new(weight, size, TEXT_COLOR), text, lines_max)
    }

    pub(super) fn push_styled_text(
        &mut self,
        style: TextStyle,
        text: &'t str,
        lines_max: usize,
    ) -> &mut Self {
        self.push(LayoutBlock::Text { role: TextRole::Paragraph, style, text, lines_max })
    }

    pub(super) fn push(&mut self, block: LayoutBlock<'t>) -> &mut Self {
        self.blocks.push(block);
        self
    }

    /// Returns the total height.
    pub(super) fn height(&self) -> f32 {
        self.blocks.iter().map(|block| self.block_height(block)).sum()
    }

    pub(super) fn block_height(&self, block: &LayoutBlock<'_>) -> f32 {
        match block {
            LayoutBlock::Text { style, text, lines_max, .. } => {
                let lines = style.weight.wrap_text(style.size, text, self.width, *lines_max);
                lines.len() as f32 * style.line_height()
            }
            LayoutBlock::Facts { facts, size } => self.lay_out_fields(facts, *size).1,
            LayoutBlock::Pair { style, words, value } => {
                let (_words, values, skipped) = self.wrap_label_value(style, words, value);
                (skipped + values.len()) as f32 * style.line_height()
            }
            LayoutBlock::Code { side, .. } => *side,
            LayoutBlock::Gap(height) => *height,
            LayoutBlock::Rule => RULE_HEIGHT,
        }
    }

    /// Draws the column with its top left corner at the given point.
    ///
    /// # Errors
    /// Fails if a code is too long.
    pub(super) fn draw(
        &self,
        pen: &mut PagePainter<'_, '_>,
        (x, mut y): (f32, f32),
    ) -> Result<(), PrintError> {
        for block in &self.blocks {
            match block {
                LayoutBlock::Text { role, style, text, lines_max } => {
                    let lines = style.weight.wrap_text(style.size, text, self.width, *lines_max);
                    pen.draw_text_lines(*role, style, (x, y), &lines);
                }
                LayoutBlock::Facts { facts, size } => {
                    let value = TextStyle::new(FontWeight::Bold, *size, TEXT_COLOR);
                    for fact in self.lay_out_fields(facts, *size).0 {
                        let below = pen.draw_text_lines(
                            TextRole::Paragraph,
                            &LABEL_STYLE,
                            (x + fact.x, y + fact.y),
                            &fact.word,
                        );
                        pen.draw_text_lines(
                            TextRole::Paragraph,
                            &value,
                            (x + fact.x, below + LABEL_VALUE_GAP),
                            &fact.value,
                        );
                    }
                }
                LayoutBlock::Pair { style, words, value } => {
                    let (words, values, skipped) = self.wrap_label_value(style, words, value);
                    pen.draw_text_lines(TextRole::Paragraph, style, (x, y), &words);
                    for (nth, line) in (skipped..).zip(values) {
                        let left = x + self.width - style.weight.text_width(style.size, &line);
                        pen.draw_text_lines(
                            TextRole::Paragraph,
                            style,
                            (left, y + nth as f32 * style.line_height()),
                            &[line],
                        );
                    }
                }
                LayoutBlock::Code { text, side, alt } => {
                    pen.draw_qr_code((x + (self.width - side) / 2.0, y), *side, text, alt)?;
                }
                LayoutBlock::Gap(_) => {}
                LayoutBlock::Rule => {
                    let middle = y + RULE_HEIGHT / 2.0;
                    pen.draw_rule((x, middle), (x + self.width, middle), false);
                }
            }
            y += self.block_height(block);
        }
        Ok(())
    }

    /// Wraps a pair's label and value. Also returns the number of lines above the value's first line.
    pub(super) fn wrap_label_value(
        &self,
        style: &TextStyle,
        words: &str,
        value: &str,
    ) -> (Vec<String>, Vec<String>, usize) {
        let [words, values] =
            [words, value].map(|text| style.weight.wrap_text(style.size, text, self.width, LINES_MAX));
        let width = |line: &str| style.weight.text_width(style.size, line);
        let meeting = words.last().zip(values.first());
        let shares_line =
            meeting.is_some_and(|(left, right)| width(left) + style.size + width(right) <= self.width);
        let skipped = words.len() - usize::from(shares_line);
        (words, values, skipped)
    }

    /// Lays out labeled values and returns their positions and total height.
    fn lay_out_fields(&self, facts: &[(String, String)], size: f32) -> (Vec<PositionedField>, f32) {
        let value = TextStyle::new(FontWeight::Bold, size, TEXT_COLOR);
        let mut placed = Vec::with_capacity(facts.len());
        let mut x = 0.0;
        let mut y = 0.0;
        let mut line_height = 0.0_f32;
        for (word, text) in facts {
            let words = LABEL_STYLE.weight.wrap_text(LABEL_STYLE.size, word, self.width, 1);
            let values = value.weight.wrap_text(size, text, self.width, 2);
            let widths = words.iter().map(|line| LABEL_STYLE.weight.text_width(LABEL_STYLE.size, line));
            let widths = widths.chain(values.iter().map(|line| value.weight.text_width(size, line)));
            let wide = widths.fold(0.0, f32::max);
            if x > 0.0 && x + wide > self.width {
                x = 0.0;
                y = y + line_height + 4.0 * LABEL_VALUE_GAP;
                line_height = 0.0;
            }
            let height = words.len() as f32 * LABEL_STYLE.line_height()
                + LABEL_VALUE_GAP
                + values.len() as f32 * value.line_height();
            line_height = line_height.max(height);
            placed.push(PositionedField { x, y, word: words, value: values });
            x += wide + FIELD_GAP;
        }
        (placed, y + line_height)
    }
}
