//! Derives readable accent colors from any brand color.

use std::fmt;

/// The contrast ratio that WCAG level AA requires for text.
const TEXT_CONTRAST_MIN: f64 = 4.5;
const BLACK: Color = Color([0; 3]);
const WHITE: Color = Color([0xff; 3]);
/// At least as dark as every background of the light scheme. A test of the pages compares it with their style sheet.
const DARKEST_LIGHT_BACKGROUND: Color = Color([0xeb; 3]);
/// At least as light as every background of the dark scheme.
const LIGHTEST_DARK_BACKGROUND: Color = Color([0x2e; 3]);
const DARK_PAGE: Color = Color([0x13, 0x12, 0x16]);

/// An sRGB color as red, green and blue. It is displayed as `#rrggbb`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Color(pub [u8; 3]);

/// The accent colors of a brand. All meet WCAG level AA.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Palette {
    /// For light pages, e-mails and paper.
    pub light: Accents,
    /// For dark pages.
    pub dark: Accents,
}

/// The accent colors of one color scheme.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Accents {
    /// Links and buttons. It is the brand color itself if that has enough contrast.
    pub accent: Color,
    /// Links and buttons under the pointer.
    pub strong: Color,
    /// A tinted background.
    pub soft: Color,
    /// Text on `accent` or `strong`.
    pub on_accent: Color,
}

impl Palette {
    /// Darkens the color for the light scheme and lightens it for the dark one, as far as contrast requires.
    #[must_use]
    pub fn new(brand: Color) -> Self {
        let accents = |page: Color, worst_background: Color, ink: Color, tint_percent: u16| {
            let accent = (0..100)
                .map(|percent| brand.mix(ink, percent))
                .find(|shade| shade.is_readable_on(worst_background))
                .unwrap_or(ink);
            Accents {
                accent,
                strong: accent.mix(ink, 25),
                soft: page.mix(brand, tint_percent),
                on_accent: page,
            }
        };
        Self {
            light: accents(WHITE, DARKEST_LIGHT_BACKGROUND, BLACK, 7),
            dark: accents(DARK_PAGE, LIGHTEST_DARK_BACKGROUND, WHITE, 11),
        }
    }
}

impl Color {
    /// Converts a color that is stored as `0xRRGGBB`.
    #[must_use]
    pub const fn from_u32(color: u32) -> Self {
        let [_unused, rgb @ ..] = color.to_be_bytes();
        Self(rgb)
    }

    /// Parses six hexadecimal digits, with or without a leading `#`.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let digits = text.strip_prefix('#').unwrap_or(text);
        let is_valid = digits.len() == 6 && digits.bytes().all(|digit| digit.is_ascii_hexdigit());
        u32::from_str_radix(digits, 16).ok().filter(|_color| is_valid).map(Self::from_u32)
    }

    /// Returns the contrast ratio as WCAG 2 defines it, from 1 to 21.
    #[must_use]
    pub fn contrast(self, other: Self) -> f64 {
        let ratio = (self.luminance() + 0.05) / (other.luminance() + 0.05);
        ratio.max(ratio.recip())
    }

    fn is_readable_on(self, background: Self) -> bool {
        self.contrast(background) >= TEXT_CONTRAST_MIN
    }

    fn luminance(self) -> f64 {
        let [red, green, blue] = self.0.map(|channel| {
            let value = f64::from(channel) / 255.0;
            if value <= 0.040_45 { value / 12.92 } else { ((value + 0.055) / 1.055).powf(2.4) }
        });
        0.2126 * red + 0.7152 * green + 0.0722 * blue
    }

    fn mix(self, other: Self, percent: u16) -> Self {
        Self(std::array::from_fn(|index| {
            ((u16::from(self.0[index]) * (100 - percent) + u16::from(other.0[index]) * percent) / 100) as u8
        }))
    }
}

impl fmt::Display for Color {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [red, green, blue] = self.0;
        write!(f, "#{red:02x}{green:02x}{blue:02x}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn contrast_matches_known_ratios() {
        assert!((BLACK.contrast(WHITE) - 21.0).abs() < 1e-9);
        // #767676 is the lightest gray that passes on white.
        assert!(Color([0x76; 3]).is_readable_on(WHITE) && !Color([0x77; 3]).is_readable_on(WHITE));
    }

    #[test]
    fn only_colors_with_too_little_contrast_change() {
        let navy = Color([0x1a, 0x2b, 0x3c]);
        let yellow = Color([0xff, 0xff, 0]);
        assert_eq!((Palette::new(navy).light.accent, Palette::new(yellow).dark.accent), (navy, yellow));
        let [red, green, blue] = Palette::new(yellow).light.accent.0;
        assert!(red == green && (0x60..0x80).contains(&red) && blue == 0);
    }
}
