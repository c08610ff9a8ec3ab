//! Palettes, random numbers and shapes. A color is given as a *tone*: 0 is the palette's darkest color,
//! [`LIGHTEST_TONE`] its lightest, and fractions interpolate.

use std::fmt::{Arguments, Write};

/// The highest tone value, which selects the lightest color of a palette. Tone 0 selects the darkest.
pub(super) const LIGHTEST_TONE: f32 = 4.0;

/// Palettes of five colors each, from dark to light.
pub(super) const PALETTES: [[u32; 5]; 16] = [
    [0x1a1033, 0x5b2167, 0xd6456b, 0xffa05a, 0xfff0d6],
    [0x06222e, 0x0c5460, 0x1f9e92, 0xf4c55c, 0xfbf3df],
    [0x0d1440, 0x1f3a9e, 0x4f8fe8, 0xffb3a7, 0xfff4ec],
    [0x210b0e, 0x7a1420, 0xdb3a26, 0xf7a833, 0xfdeecf],
    [0x0c1f18, 0x1d5139, 0x5c9a52, 0xe6cf5e, 0xf7f4dc],
    [0x14122b, 0x3a2d8f, 0x9a5be0, 0xff9ecb, 0xfff0f5],
    [0x111b2b, 0x27476b, 0xe2573f, 0xf2b880, 0xf8efe0],
    [0x23121c, 0x6e2846, 0xc9627a, 0xf3b8a2, 0xfdf1e7],
    [0x041a33, 0x07508a, 0x13a5c9, 0x9be8d8, 0xf3fcf5],
    [0x171514, 0x4a3a2e, 0xb9772b, 0xf0c050, 0xfaf0d7],
    [0x0f2328, 0x255c5a, 0xe8705a, 0xffc09a, 0xfff5e6],
    [0x1b0a26, 0x76126b, 0xf02d7d, 0xffc83d, 0xfff8dc],
    [0x121317, 0x39404d, 0xd92b34, 0xd9cdb8, 0xf7f2e8],
    [0x10173a, 0x2b4a8c, 0x3fa796, 0xd8e670, 0xf9fae4],
    [0x2a1310, 0x8a3420, 0xdd7440, 0x9fd0c3, 0xfbf0dd],
    [0x0b1030, 0x26307a, 0x6f6fd0, 0xffd166, 0xfff9e8],
];

pub(super) type Point = (f32, f32);

/// An SVG image under construction. Shapes may extend beyond its edges.
pub(super) struct Canvas {
    pub(super) width: f32,
    pub(super) height: f32,
    /// Horizontal position of the motif's center.
    pub(super) middle: f32,
    palette: [u32; 5],
    dice: fastrand::Rng,
    shapes: String,
}

impl Canvas {
    pub(super) fn new((width, height): Point, middle: f32, palette: [u32; 5], seed: u64) -> Self {
        Self { width, height, middle, palette, dice: fastrand::Rng::with_seed(seed), shapes: String::new() }
    }

    pub(super) fn random_between(&mut self, least: f32, most: f32) -> f32 {
        least + self.dice.f32() * (most - least)
    }

    pub(super) fn random_choice<T: Copy, const N: usize>(&mut self, choices: [T; N]) -> T {
        choices[self.dice.u32(0..N as u32) as usize]
    }

    /// Returns a random point within `spread` of the center, between the fractions `top` and `bottom` of the
    /// height.
    pub(super) fn random_point(&mut self, spread: f32, top: f32, bottom: f32) -> Point {
        (self.middle + self.random_between(-spread, spread), self.height * self.random_between(top, bottom))
    }

    /// Fills the background with a vertical gradient that ends at the fraction `until` of the height. Call at
    /// most once per image.
    pub(super) fn fill_gradient(&mut self, tones: &[f32], until: f32) {
        self.write_markup(format_args!(r#"<linearGradient id="w" x2="0" y2="{until:.2}">"#));
        for (nth, tone) in tones.iter().enumerate() {
            let offset = nth as f32 / (tones.len() - 1) as f32;
            let ink = self.color_for_tone(*tone);
            self.write_markup(format_args!(r#"<stop offset="{offset:.2}" stop-color="{ink}"/>"#));
        }
        let width = self.width;
        let height = self.height + 1.0;
        self.write_markup(format_args!(
            r#"</linearGradient><path d="M0 0H{width}V{height:.0}H0z" fill="url(#w)"/>"#
        ));
    }

    pub(super) fn fill_rect(&mut self, (x, y): Point, (width, height): Point, tone: f32) {
        self.fill_path(&format!("M{x:.0} {y:.0}h{width:.0}v{height:.0}H{x:.0}z"), tone, 1.0);
    }

    pub(super) fn fill_circle(&mut self, (x, y): Point, radius: f32, tone: f32, opacity: f32) {
        let ink = self.color_for_tone(tone);
        self.write_markup(format_args!(r#"<circle cx="{x:.0}" cy="{y:.0}" r="{radius:.0}" fill="{ink}""#));
        self.close_element(opacity);
    }

    pub(super) fn fill_path(&mut self, data: &str, tone: f32, opacity: f32) {
        let ink = self.color_for_tone(tone);
        self.write_markup(format_args!(r#"<path d="{data}" fill="{ink}""#));
        self.close_element(opacity);
    }

    /// Strokes a path with round caps, so a zero-length line draws a dot.
    pub(super) fn stroke_path(&mut self, data: &str, width: f32, tone: f32, opacity: f32) {
        let ink = self.color_for_tone(tone);
        self.write_markup(format_args!(r#"<path d="{data}" stroke="{ink}" stroke-width="{width:.1}""#));
        self.close_element(opacity);
    }

    /// Runs `paint` with the origin moved to a point, rotated by `turn` degrees and scaled.
    pub(super) fn with_transform(
        &mut self,
        (x, y): Point,
        turn: f32,
        scale: f32,
        paint: impl FnOnce(&mut Self),
    ) {
        self.write_markup(format_args!(
            r#"<g transform="translate({x:.0} {y:.0}) rotate({turn:.0}) scale({scale:.2})">"#
        ));
        paint(self);
        self.shapes.push_str("</g>");
    }

    pub(super) fn into_svg(self, (width, height): (u16, u16)) -> String {
        format!(
            "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{width}\" height=\"{height}\" \
             viewBox=\"0 0 {width} {height}\" fill=\"none\" stroke-linecap=\"round\">{}</svg>",
            self.shapes
        )
    }

    fn color_for_tone(&self, tone: f32) -> String {
        let tone = tone.clamp(0.0, LIGHTEST_TONE);
        let [dark, light] = [tone.floor(), tone.ceil()].map(|ink| self.palette[ink as usize].to_be_bytes());
        let [red, green, blue] = [1, 2, 3].map(|part| {
            (f32::from(dark[part]) * (1.0 - tone.fract()) + f32::from(light[part]) * tone.fract()) as u8
        });
        format!("#{red:02x}{green:02x}{blue:02x}")
    }

    fn close_element(&mut self, opacity: f32) {
        if opacity < 1.0 {
            self.write_markup(format_args!(r#" opacity="{opacity:.2}""#));
        }
        self.shapes.push_str("/>");
    }

    fn write_markup(&mut self, markup: Arguments<'_>) {
        // Writing to a `String` cannot fail.
        _ = self.shapes.write_fmt(markup);
    }
}

/// Iterates from `first` up to but excluding `end`, in increments of `step`.
pub(super) fn float_range(first: f32, end: f32, step: f32) -> impl Iterator<Item = f32> {
    (0..u16::MAX).map(move |nth| first + f32::from(nth) * step).take_while(move |at| *at < end)
}

/// Returns the point at a distance and an angle in degrees from another point.
pub(super) fn polar_offset((x, y): Point, distance: f32, degrees: f32) -> Point {
    let (sin, cos) = degrees.to_radians().sin_cos();
    (x + distance * cos, y + distance * sin)
}
