//! Rasterizes text in writing systems that the printer does not support.

use resvg::tiny_skia::{FillRule, Mask, PathBuilder, Transform};
use ttf_parser::{GlyphId, OutlineBuilder};

use super::LINE_WIDTH_DOTS;
use crate::PrintError;
use crate::column::Column;
use crate::painter::{TEXT_COLOR, TextStyle};
use crate::text_run::split_into_runs;
use crate::typeface::FontWeight;

/// Space above and below the baseline, as fractions of the font size. Thai stacks marks above it; Khmer and
/// Telugu stack them below.
const ASCENT_RATIO: f32 = 1.15;
const DESCENT_RATIO: f32 = 0.55;
/// Minimum coverage, out of 255, at which a dot is printed. It is below half, so that thin strokes stay
/// connected.
const COVERAGE_THRESHOLD: u8 = 96;

/// Renders a label on the left and a value on the right, as one `GS v 0` command per line. `size` is in dots.
pub(super) fn rasterize_label_value(
    weight: FontWeight,
    size: f32,
    words: &str,
    value: &str,
) -> Result<Vec<u8>, PrintError> {
    let style = TextStyle::new(weight, size, TEXT_COLOR);
    let (words, values, skipped) = Column::new(LINE_WIDTH_DOTS as f32).wrap_label_value(&style, words, value);
    let height = (size * (ASCENT_RATIO + DESCENT_RATIO)).ceil() as u8;
    let mut commands = Vec::new();
    for nth in 0..skipped + values.len() {
        let mut mask = Mask::new(LINE_WIDTH_DOTS as u32, height.into())
            .ok_or_else(|| PrintError::Image("a line has no height".to_owned()))?;
        if let Some(line) = words.get(nth) {
            draw_text(&mut mask, &style, 0.0, line);
        }
        if let Some(line) = nth.checked_sub(skipped).and_then(|nth| values.get(nth)) {
            let width: f32 = split_into_runs(weight, line).iter().map(|run| run.width(size)).sum();
            draw_text(&mut mask, &style, LINE_WIDTH_DOTS as f32 - width, line);
        }
        commands.extend([0x1d, b'v', b'0', 0, (LINE_WIDTH_DOTS / 8) as u8, 0, height, 0]);
        commands.extend(pack_bits(&mask));
    }
    Ok(commands)
}

fn draw_text(mask: &mut Mask, style: &TextStyle, mut x: f32, line: &str) {
    let baseline = (style.size * ASCENT_RATIO).round();
    for run in split_into_runs(style.weight, line) {
        let face = run.typeface.face();
        let scale = style.size / f32::from(face.units_per_em());
        let shaped = run.typeface.shape_text(run.text, run.is_rtl);
        for (glyph, at) in shaped.glyph_infos().iter().zip(shaped.glyph_positions()) {
            let mut outline = GlyphOutline(PathBuilder::new());
            face.outline_glyph(GlyphId(glyph.glyph_id as u16), &mut outline);
            if let Some(path) = outline.0.finish() {
                let left = x + at.x_offset as f32 * scale;
                let up = at.y_offset as f32 * scale;
                let placed = Transform::from_row(scale, 0.0, 0.0, -scale, left, baseline - up);
                mask.fill_path(&path, FillRule::Winding, true, placed);
            }
            x += at.x_advance as f32 * scale;
        }
    }
}

/// Packs eight dots per byte, with the leftmost in the highest bit.
fn pack_bits(mask: &Mask) -> Vec<u8> {
    let byte =
        |dots: &[u8]| dots.iter().fold(0, |byte, dot| (byte << 1) | u8::from(*dot >= COVERAGE_THRESHOLD));
    let mut bytes: Vec<u8> = mask.data().chunks(8).map(byte).collect();
    for at in 1..bytes.len() {
        // Printers execute `DLE EOT`, `DLE ENQ` and `DLE DC4` even inside image data. Setting one more dot
        // breaks the sequence.
        if bytes[at - 1] == 0x10 && matches!(bytes[at], 0x04 | 0x05 | 0x14) {
            bytes[at - 1] = 0x18;
        }
    }
    bytes
}

struct GlyphOutline(PathBuilder);

impl OutlineBuilder for GlyphOutline {
    fn move_to(&mut self, x: f32, y: f32) {
        self.0.move_to(x, y);
    }

    fn line_to(&mut self, x: f32, y: f32) {
        self.0.line_to(x, y);
    }

    fn quad_to(&mut self, x1: f32, y1: f32, x: f32, y: f32) {
        self.0.quad_to(x1, y1, x, y);
    }

    fn curve_to(&mut self, x1: f32, y1: f32, x2: f32, y2: f32, x: f32, y: f32) {
        self.0.cubic_to(x1, y1, x2, y2, x, y);
    }

    fn close(&mut self) {
        self.0.close();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn raster_data_never_forms_a_real_time_command() {
        let mut mask = Mask::new(24, 1).unwrap();
        for dot in [3, 11, 13, 19] {
            mask.data_mut()[dot] = 255;
        }
        assert_eq!(pack_bits(&mask), [0x18, 0x14, 0x10]);
    }
}
