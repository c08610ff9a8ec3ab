//! Lays out a poster's title as glyph outlines, at the largest size that fits.

use ttf_parser::{GlyphId, OutlineBuilder};

use crate::text_run::split_into_runs;
use crate::typeface::FontWeight;

const MARGIN: f32 = 42.0;
const LINE_HEIGHT: f32 = 1.06;
/// Font sizes to try in order, each with its maximum number of lines.
const FONT_SIZES: [(f32, usize); 6] = [(104.0, 1), (88.0, 1), (80.0, 2), (68.0, 2), (56.0, 3), (44.0, 4)];

/// A title, broken into lines.
pub(super) struct PosterTitle {
    size: f32,
    lines: Vec<String>,
}

impl PosterTitle {
    pub(super) fn lay_out(text: &str, width: f32) -> Self {
        let room = width - 2.0 * MARGIN;
        let widest =
            text.split_whitespace().map(|word| FontWeight::Bold.text_width(1.0, word)).fold(0.0, f32::max);
        let fits = |(size, lines): &(f32, usize)| {
            widest * size <= room && FontWeight::Bold.wrap_text(*size, text, room, lines + 1).len() <= *lines
        };
        let (size, lines) = FONT_SIZES.into_iter().find(fits).unwrap_or(FONT_SIZES[FONT_SIZES.len() - 1]);
        Self { size, lines: FontWeight::Bold.wrap_text(size, text, room, lines) }
    }

    /// Returns the height, including margins.
    pub(super) fn height(&self) -> f32 {
        (self.size * LINE_HEIGHT * self.lines.len() as f32 + 2.0 * MARGIN).round()
    }

    /// Returns the glyph outlines as the data of one SVG path.
    pub(super) fn svg_path_data(&self, top: f32) -> String {
        let mut pen = GlyphPathBuilder::default();
        for (nth, line) in self.lines.iter().enumerate() {
            let mut x = MARGIN;
            let y = top + MARGIN + self.size * (0.86 + LINE_HEIGHT * nth as f32);
            for run in split_into_runs(FontWeight::Bold, line) {
                let face = run.typeface.face();
                let glyphs = run.typeface.shape_text(run.text, run.is_rtl);
                pen.scale = self.size / f32::from(face.units_per_em());
                for (glyph, at) in glyphs.glyph_infos().iter().zip(glyphs.glyph_positions()) {
                    pen.origin = (x + at.x_offset as f32 * pen.scale, y - at.y_offset as f32 * pen.scale);
                    face.outline_glyph(GlyphId(glyph.glyph_id as u16), &mut pen);
                    x += at.x_advance as f32 * pen.scale;
                }
            }
        }
        pen.data
    }
}

#[derive(Default)]
struct GlyphPathBuilder {
    data: String,
    origin: (f32, f32),
    scale: f32,
}

impl GlyphPathBuilder {
    fn push_command(&mut self, verb: char, points: &[(f32, f32)]) {
        self.data.push(verb);
        for (x, y) in points {
            self.data +=
                &format!("{:.1} {:.1} ", self.origin.0 + x * self.scale, self.origin.1 - y * self.scale);
        }
    }
}

impl OutlineBuilder for GlyphPathBuilder {
    fn move_to(&mut self, x: f32, y: f32) {
        self.push_command('M', &[(x, y)]);
    }

    fn line_to(&mut self, x: f32, y: f32) {
        self.push_command('L', &[(x, y)]);
    }

    fn quad_to(&mut self, x1: f32, y1: f32, x: f32, y: f32) {
        self.push_command('Q', &[(x1, y1), (x, y)]);
    }

    fn curve_to(&mut self, x1: f32, y1: f32, x2: f32, y2: f32, x: f32, y: f32) {
        self.push_command('C', &[(x1, y1), (x2, y2), (x, y)]);
    }

    fn close(&mut self) {
        self.push_command('z', &[]);
    }
}
