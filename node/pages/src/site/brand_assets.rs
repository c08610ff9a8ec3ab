//! The style sheet and the icon for a brand color.
//!
//! Their URLs contain the color, so they are immutable and rendering a page computes no palette. The sheet is linked
//! instead of inlined, so that all brands share one content security policy.

use axum::http::header;
use axum::response::{IntoResponse, Response};
use marquee_services::organizations::branding::{Accents, Color, Palette};

use super::assets::{read_source, url_prefix};

const FOLDER: &str = "brand/";
/// The background of `icon.svg`.
const DEFAULT_ICON_COLOR: &str = "#9c1c3c";

pub(super) fn path(color: Color, extension: &str) -> String {
    format!("{}/{FOLDER}{}.{extension}", url_prefix(), color.to_string().trim_start_matches('#'))
}

/// Generates an asset such as `brand/1a2b3c.css`. Returns `None` for other names.
pub(super) fn generate(name: &str) -> Option<Response> {
    let (color, extension) = name.strip_prefix(FOLDER)?.split_once('.')?;
    let Palette { light, dark, .. } = Palette::new(Color::parse(color)?);
    let (content_type, body) = match extension {
        "css" => (
            "text/css; charset=utf-8",
            format!("{}@media (prefers-color-scheme:dark){{{}}}", root_rule(light), root_rule(dark)),
        ),
        "svg" => {
            ("image/svg+xml", read_source("icon.svg").replace(DEFAULT_ICON_COLOR, &light.accent.to_string()))
        }
        _other => return None,
    };
    Some(([(header::CONTENT_TYPE, content_type)], body).into_response())
}

fn root_rule(Accents { accent, strong, soft, on_accent, .. }: Accents) -> String {
    format!(
        ":root{{--accent:{accent};--accent-strong:{strong};--accent-soft:{soft};--on-accent:{on_accent}}}"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_brand_color_meets_wcag_aa_in_both_schemes() {
        let sheet = read_source("style/1-tokens.css");
        let (light_tokens, dark_tokens) = sheet.split_once("prefers-color-scheme: dark").unwrap();
        for (tokens, is_dark) in [(light_tokens, false), (dark_tokens, true)] {
            let token = |name: &str| {
                Color::parse(&tokens.split_once(&format!("--{name}: ")).unwrap().1[..7]).unwrap()
            };
            // A held seat has the accent color, and a mark in `map-on-chosen`.
            let backgrounds =
                ["ground", "paper", "sunken", "good-soft", "warn-soft", "bad-soft", "map-on-chosen"]
                    .map(token);
            let texts = ["ink", "ink-soft", "focus"].map(token);
            let seat_map = ["map-ground", "map-row"].map(token);
            for index in 0..0x1000_u32 {
                let brand = Color([8_u32, 4, 0].map(|shift| ((index >> shift) & 0xf) as u8 * 0x11));
                let palette = Palette::new(brand);
                let Accents { accent, strong, soft, on_accent, .. } =
                    if is_dark { palette.dark } else { palette.light };
                let check = |color: Color, others: &[Color], ratio: f64| {
                    for other in others {
                        assert!(color.contrast(*other) >= ratio, "{brand} gives {color} with {other}");
                    }
                };
                for color in [accent, strong] {
                    check(color, &backgrounds, 4.5);
                    check(color, &[soft, on_accent], 4.5);
                }
                check(soft, &texts, 4.5);
                check(accent, &seat_map, 3.0);
            }
        }
    }
}
