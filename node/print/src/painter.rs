//! Draws on a PDF page and tags the content in the document's structure tree.

use std::num::NonZeroU16;

use krilla::color::rgb;
use krilla::geom::{PathBuilder, Point, Size, Transform};
use krilla::image::Image;
use krilla::paint::{Fill, FillRule, Stroke, StrokeDash};
use krilla::surface::Surface;
use krilla::tagging::{Artifact, ArtifactType, ContentTag, SpanTag, Tag, TagGroup};

use super::PrintError;
use super::qr_code::QrMatrix;
use super::text_run::split_into_runs;
use super::typeface::FontWeight;

/// An RGB color.
pub(super) type Color = (u8, u8, u8);
/// Primary text color.
pub(super) const TEXT_COLOR: Color = (0x1d, 0x19, 0x1b);
/// Secondary text color.
pub(super) const MUTED_TEXT_COLOR: Color = (0x63, 0x5b, 0x5f);
/// Color of rules and frames.
pub(super) const RULE_COLOR: Color = (0xc9, 0xc1, 0xc5);
/// Brand color.
pub(super) const ACCENT_COLOR: Color = (0x9c, 0x1c, 0x3c);

/// A text style.
#[derive(Debug, Clone, Copy)]
pub(super) struct TextStyle {
    pub(super) weight: FontWeight,
    /// Font size in points.
    pub(super) size: f32,
    pub(super) color: Color,
}

impl TextStyle {
    pub(super) const fn new(weight: FontWeight, size: f32, color: Color) -> Self {
        Self { weight, size, color }
    }

    /// Returns the line height.
    pub(super) fn line_height(&self) -> f32 {
        self.size * 1.3
    }
}

/// The role of a text for screen readers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum TextRole {
    /// A section heading.
    Heading,
    /// Body text.
    Paragraph,
}

/// Draws on one page and adds the content to `part` of the structure tree.
pub(super) struct PagePainter<'p, 's> {
    pub(super) surface: &'p mut Surface<'s>,
    pub(super) part: &'p mut TagGroup,
}

impl PagePainter<'_, '_> {
    /// Draws lines of text, starting with the top edge at `at`. Returns the bottom edge of the last line.
    pub(super) fn draw_text_lines(
        &mut self,
        role: TextRole,
        style: &TextStyle,
        at: (f32, f32),
        lines: &[String],
    ) -> f32 {
        let mut group = match role {
            TextRole::Heading => TagGroup::new(Tag::Hn(NonZeroU16::MIN, None)),
            TextRole::Paragraph => TagGroup::new(Tag::P),
        };
        let (x, mut y) = at;
        self.surface.set_stroke(None);
        self.surface.set_fill(Some(solid_fill(style.color)));
        for line in lines {
            group.push(self.surface.start_tagged(ContentTag::Span(SpanTag::empty())));
            self.draw_text_line(style, (x, y + style.size), line);
            self.surface.end_tagged();
            y += style.line_height();
        }
        if !lines.is_empty() {
            self.part.push(group);
        }
        y
    }

    /// Draws one line of text from a point on its baseline.
    fn draw_text_line(&mut self, style: &TextStyle, (mut x, y): (f32, f32), line: &str) {
        // End each line with a space, so that searching and copying work across line breaks.
        let line = format!("{line} ");
        let mut runs = split_into_runs(style.weight, &line);
        if runs.len() > 1 && runs.first().is_some_and(|run| run.text == " ") {
            // In a right-to-left line that space comes first. Move it, so that the text still starts at the
            // edge.
            runs.rotate_left(1);
        }
        let count = runs.len();
        for (nth, run) in runs.into_iter().enumerate() {
            let start = Point::from_xy(x, y);
            let glyphs = run.typeface.pdf_glyphs(run.text, run.is_rtl);
            self.surface.draw_glyphs(
                start,
                &glyphs[..],
                run.typeface.pdf_font(),
                run.text,
                style.size,
                false,
            );
            if nth + 1 < count {
                x += run.width(style.size);
            }
        }
    }

    /// Draws a decorative line.
    pub(super) fn draw_rule(&mut self, from: (f32, f32), to: (f32, f32), is_dashed: bool) {
        let mut path = PathBuilder::new();
        path.move_to(from.0, from.1);
        path.line_to(to.0, to.1);
        let dash = is_dashed.then(|| StrokeDash { array: vec![3.0, 3.0], offset: 0.0 });
        self.stroke_path(path, dash);
    }

    /// Draws a decorative frame with rounded corners.
    pub(super) fn draw_frame(&mut self, at: (f32, f32), size: (f32, f32), radius: f32) {
        self.stroke_path(rounded_rectangle(at, size, radius), None);
    }

    /// Fills a decorative rectangle with rounded corners.
    pub(super) fn fill_rounded(&mut self, at: (f32, f32), size: (f32, f32), radius: f32, color: Color) {
        let Some(path) = rounded_rectangle(at, size, radius).finish() else { return };
        self.surface.start_tagged(ContentTag::Artifact(Artifact::with_kind(ArtifactType::Layout)));
        self.surface.set_stroke(None);
        self.surface.set_fill(Some(solid_fill(color)));
        self.surface.draw_path(&path);
        self.surface.end_tagged();
    }

    /// Draws a decorative image as large as fits a box, centered at its top edge.
    pub(super) fn draw_image(&mut self, image: &Image, (x, y): (f32, f32), bounds: (f32, f32)) {
        let width = image.size().0 as f32;
        let height = image.size().1 as f32;
        let scale = (bounds.0 / width).min(bounds.1 / height);
        let Some(size) = Size::from_wh(width * scale, height * scale) else { return };
        self.surface.start_tagged(ContentTag::Artifact(Artifact::with_kind(ArtifactType::Layout)));
        self.surface.push_transform(&Transform::from_translate(x + (bounds.0 - width * scale) / 2.0, y));
        self.surface.draw_image(image.clone(), size);
        self.surface.pop();
        self.surface.end_tagged();
    }

    fn stroke_path(&mut self, path: PathBuilder, dash: Option<StrokeDash>) {
        let Some(path) = path.finish() else { return };
        let tag = ContentTag::Artifact(Artifact::with_kind(ArtifactType::Layout));
        self.surface.start_tagged(tag);
        self.surface.set_fill(None);
        let paint = to_pdf_color(RULE_COLOR).into();
        self.surface.set_stroke(Some(Stroke { paint, width: 0.75, dash, ..Stroke::default() }));
        self.surface.draw_path(&path);
        self.surface.end_tagged();
    }

    /// Draws a QR code that fills a square. The caller must leave the quiet zone around it.
    ///
    /// # Errors
    /// Fails if the text is too long.
    pub(super) fn draw_qr_code(
        &mut self,
        at: (f32, f32),
        side: f32,
        text: &str,
        alt: &str,
    ) -> Result<(), PrintError> {
        let code = QrMatrix::encode(text)?;
        // The path is measured in modules. Whole numbers are much faster to write and to compress.
        let mut path = PathBuilder::new();
        for outline in code.outlines() {
            let Some(((x, y), rest)) = outline.split_first() else { continue };
            path.move_to(*x as f32, *y as f32);
            for (x, y) in rest {
                path.line_to(*x as f32, *y as f32);
            }
            path.close();
        }
        let Some(path) = path.finish() else { return Ok(()) };
        let mut group = TagGroup::new(Tag::Figure(Some(alt.to_owned())));
        group.push(self.surface.start_tagged(ContentTag::Other));
        self.surface.set_stroke(None);
        self.surface.set_fill(Some(Fill { rule: FillRule::EvenOdd, ..solid_fill((0, 0, 0)) }));
        let module = side / code.width as f32;
        self.surface.push_transform(&Transform::from_row(module, 0.0, 0.0, module, at.0, at.1));
        self.surface.draw_path(&path);
        self.surface.pop();
        self.surface.end_tagged();
        self.part.push(group);
        Ok(())
    }
}

fn rounded_rectangle((x, y): (f32, f32), (width, height): (f32, f32), radius: f32) -> PathBuilder {
    let right = x + width;
    let bottom = y + height;
    // Distance from the corner to the Bézier control point, for a quarter circle.
    let handle = radius * 0.448;
    let mut path = PathBuilder::new();
    path.move_to(x + radius, y);
    path.line_to(right - radius, y);
    path.cubic_to(right - handle, y, right, y + handle, right, y + radius);
    path.line_to(right, bottom - radius);
    path.cubic_to(right, bottom - handle, right - handle, bottom, right - radius, bottom);
    path.line_to(x + radius, bottom);
    path.cubic_to(x + handle, bottom, x, bottom - handle, x, bottom - radius);
    path.line_to(x, y + radius);
    path.cubic_to(x, y + handle, x + handle, y, x + radius, y);
    path.close();
    path
}

fn to_pdf_color((red, green, blue): Color) -> rgb::Color {
    rgb::Color::new(red, green, blue)
}

fn solid_fill(of: Color) -> Fill {
    Fill { paint: to_pdf_color(of).into(), ..Fill::default() }
}
