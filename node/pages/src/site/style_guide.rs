//! `/styleguide`: every UI component in each of its states, for developers.
//!
//! The colors are read from the design tokens, so the listed values always match what is rendered.

use std::collections::BTreeMap;

use askama::Template;
use axum::response::Response;
use marquee_services::problem::{Problem, kinds};
use marquee_texts::Texts;

use crate::site::assets;
use crate::site::page_context::{NavItem, PageContext, PageLayout};

/// The file with the design tokens.
const DESIGN_TOKENS_FILE: &str = "style/1-tokens.css";

/// The foreground and background color combinations in use.
const COLOR_PAIRS: [(&str, &str); 16] = [
    ("ink", "ground"),
    ("ink", "paper"),
    ("ink", "sunken"),
    ("ink-soft", "ground"),
    ("ink-soft", "paper"),
    ("ink-soft", "sunken"),
    ("accent", "ground"),
    ("accent", "paper"),
    ("accent-strong", "accent-soft"),
    ("on-accent", "accent"),
    ("good", "good-soft"),
    ("warn", "warn-soft"),
    ("bad", "bad-soft"),
    ("bad", "paper"),
    ("map-ink", "map-ground"),
    ("map-on-chosen", "map-chosen"),
];

#[derive(Template)]
#[template(path = "site/styleguide.html")]
struct StyleGuidePage {
    frame: PageLayout,
    swatches: Vec<Swatch>,
    pairs: Vec<ColorPair>,
    names: SampleTexts,
    money: SampleAmounts,
}

/// Sample texts that are not translated.
struct SampleTexts {
    letters: &'static str,
    play: &'static str,
    house: &'static str,
    company: &'static str,
    row: &'static str,
}

/// Sample amounts.
struct SampleAmounts {
    large: String,
    much: String,
    some: String,
    adult: String,
    child: String,
    total: String,
}

/// A color token with its light and dark values.
struct Swatch {
    name: String,
    light: String,
    dark: String,
}

/// A color combination and its contrast.
struct ColorPair {
    front: &'static str,
    back: &'static str,
    /// The contrast in the light and the dark scheme.
    readings: [ContrastMeasurement; 2],
}

struct ContrastMeasurement {
    front: String,
    back: String,
    /// For example `7.4 : 1`.
    ratio: String,
}

/// Shows the style guide.
pub(crate) async fn show_style_guide(page_context: PageContext) -> Result<Response, Problem> {
    if !page_context.app.settings.http.style_guide {
        return Err(Problem::new(kinds::NOT_FOUND));
    }
    let (light, dark) = parse_color_schemes(&assets::read_source(DESIGN_TOKENS_FILE));
    let swatches = light
        .iter()
        .map(|(name, value)| Swatch {
            name: name.clone(),
            light: value.clone(),
            dark: dark.get(name).unwrap_or(value).clone(),
        })
        .collect();
    let pairs = COLOR_PAIRS.into_iter().filter_map(|(front, back)| {
        let readings = [measure_contrast(&light, front, back)?, measure_contrast(&dark, front, back)?];
        Some(ColorPair { front, back, readings })
    });
    let dollars = |amount: i64| format_dollars(page_context.texts(), amount);
    page_context.render(&StyleGuidePage {
        frame: page_context.layout(NavItem::Elsewhere),
        swatches,
        pairs: pairs.collect(),
        names: SampleTexts {
            letters: "Aa",
            play: "An Ideal Husband",
            house: "Majestic Theatre, New York",
            company: "The House Company",
            row: "C",
        },
        money: SampleAmounts {
            large: dollars(123_450),
            much: dollars(3_120_400),
            some: dollars(702_000),
            adult: dollars(6_200),
            child: dollars(3_100),
            total: dollars(9_300),
        },
    })
}

fn format_dollars(texts: Texts, amount: i64) -> String {
    "USD".parse().map_or_else(|_none| String::new(), |currency| texts.money(amount, currency))
}

type ColorTokens = BTreeMap<String, String>;

/// Parses the colors of the light and dark schemes, skipping tokens that are not plain colors, such as
/// shadows.
fn parse_color_schemes(tokens: &str) -> (ColorTokens, ColorTokens) {
    let (light, dark) = tokens.split_once("prefers-color-scheme: dark").unwrap_or((tokens, ""));
    (parse_color_tokens(light), parse_color_tokens(dark))
}

fn parse_color_tokens(tokens: &str) -> ColorTokens {
    let declared = tokens.lines().filter_map(|line| line.trim().strip_prefix("--")?.split_once(':'));
    let plain = declared.filter_map(|(name, value)| {
        let value = value.trim().trim_end_matches(';');
        parse_hex_color(value).map(|_plain| (name.to_owned(), value.to_owned()))
    });
    plain.collect()
}

/// Parses a color such as `#9c1c3c`.
fn parse_hex_color(value: &str) -> Option<[u8; 3]> {
    let digits = value.strip_prefix('#').filter(|digits| digits.len() == 6)?;
    let number = u32::from_str_radix(digits, 16).ok()?;
    let [_none, red, green, blue] = number.to_be_bytes();
    Some([red, green, blue])
}

fn measure_contrast(colours: &ColorTokens, front: &str, back: &str) -> Option<ContrastMeasurement> {
    let front = colours.get(front)?;
    let back = colours.get(back)?;
    let ratio = contrast_ratio(parse_hex_color(front)?, parse_hex_color(back)?);
    Some(ContrastMeasurement { front: front.clone(), back: back.clone(), ratio: format!("{ratio:.1} : 1") })
}

/// Returns the WCAG 2.2 contrast ratio of two colors: 1 to 21.
fn contrast_ratio(one: [u8; 3], other: [u8; 3]) -> f64 {
    let one = relative_luminance(one);
    let other = relative_luminance(other);
    (one.max(other) + 0.05) / (one.min(other) + 0.05)
}

/// Returns the WCAG 2.2 relative luminance.
fn relative_luminance(channels: [u8; 3]) -> f64 {
    let [red, green, blue] = channels.map(|channel| {
        let part = f64::from(channel) / 255.0;
        if part <= 0.04045 { part / 12.92 } else { ((part + 0.055) / 1.055).powf(2.4) }
    });
    0.2126 * red + 0.7152 * green + 0.0722 * blue
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn contrast_ratios_match_wcag() {
        let ratio =
            |one, other| contrast_ratio(parse_hex_color(one).unwrap(), parse_hex_color(other).unwrap());
        assert!((ratio("#000000", "#ffffff") - 21.0).abs() < 0.001);
        assert!((ratio("#767676", "#ffffff") - 4.54).abs() < 0.01);
        assert!(parse_hex_color("rgb(0 0 0 / .4)").is_none() && parse_hex_color("#fffffff0").is_none());
    }

    #[test]
    fn all_text_colors_have_enough_contrast_in_both_schemes() {
        let (light, dark) = parse_color_schemes(&assets::read_source(DESIGN_TOKENS_FILE));
        for colours in [&light, &dark] {
            for (front, back) in COLOR_PAIRS {
                let ratio = contrast_ratio(
                    parse_hex_color(&colours[front]).unwrap(),
                    parse_hex_color(&colours[back]).unwrap(),
                );
                assert!(ratio >= 4.5, "{front} on {back}: {ratio:.2}");
            }
        }
    }
}
