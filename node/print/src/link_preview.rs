//! Link preview images.

use std::fmt::Write;
use std::sync::{Arc, LazyLock};

use resvg::tiny_skia::{Pixmap, Transform};
use resvg::usvg::{self, fontdb};

use super::PrintError;
use super::fonts::FONTS;
use super::typeface::FontWeight;

/// Image width in pixels.
pub const WIDTH: u32 = 1_200;
/// Image height in pixels.
pub const HEIGHT: u32 = 630;

const MARGIN: f32 = 80.0;
const TITLE_LINES_MAX: usize = 3;
/// Title font sizes. The largest that fits is used.
const TITLE_FONT_SIZES: [f32; 3] = [92.0, 76.0, 62.0];
const NOTE_FONT_SIZE: f32 = 36.0;

/// The text of a preview image.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Card {
    /// A short label above the title. May be empty.
    pub kicker: String,
    /// The headline, wrapped to at most three lines.
    pub title: String,
    /// Lines below the title. At most two are shown.
    pub notes: Vec<String>,
}

static FONT_DATABASE: LazyLock<Arc<fontdb::Database>> = LazyLock::new(|| {
    let mut fonts = fontdb::Database::new();
    for font in FONTS {
        fonts.load_font_source(fontdb::Source::Binary(Arc::new(*font)));
    }
    Arc::new(fonts)
});

/// Renders a card as PNG. Takes tens of milliseconds.
///
/// # Errors
/// Fails if the renderer does, which no text can cause.
pub fn render_png(card: &Card) -> Result<Vec<u8>, PrintError> {
    render_branded_png(card, "Marquee", None)
}

/// Like [`render_png`], under another name. The color, as red, green and blue, must be dark enough for white text.
///
/// # Errors
/// See [`render_png`].
pub fn render_branded_png(card: &Card, name: &str, color: Option<[u8; 3]>) -> Result<Vec<u8>, PrintError> {
    let options = usvg::Options {
        font_family: "Inter".to_owned(),
        fontdb: Arc::clone(&FONT_DATABASE),
        ..usvg::Options::default()
    };
    rasterize_svg(&build_svg(card, name, color), &options, (WIDTH, HEIGHT))
}

/// Renders the ticket logo as a square PNG of `side` pixels.
///
/// # Errors
/// Fails if `side` is zero.
pub fn render_icon(side: u32) -> Result<Vec<u8>, PrintError> {
    let svg = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{side}\" height=\"{side}\" viewBox=\"80 84 48 48\">\
         <rect width=\"200\" height=\"200\" fill=\"#9c1c3c\"/>{LOGO_SVG}</svg>"
    );
    rasterize_svg(&svg, &usvg::Options::default(), (side, side))
}

fn rasterize_svg(
    svg: &str,
    options: &usvg::Options<'_>,
    (width, height): (u32, u32),
) -> Result<Vec<u8>, PrintError> {
    let refused = PrintError::Image;
    let tree = usvg::Tree::from_str(svg, options).map_err(|error| refused(error.to_string()))?;
    let mut pixels =
        Pixmap::new(width, height).ok_or_else(|| refused("failed to allocate the image".to_owned()))?;
    resvg::render(&tree, Transform::default(), &mut pixels.as_mut());
    pixels.encode_png().map_err(|error| refused(error.to_string()))
}

fn build_svg(card: &Card, name: &str, color: Option<[u8; 3]>) -> String {
    let color = color.unwrap_or([0x9c, 0x1c, 0x3c]);
    let [start, end] = [color, color.map(|channel| channel / 2)]
        .map(|[red, green, blue]| format!("#{red:02x}{green:02x}{blue:02x}"));
    let logo = LOGO_SVG.replace("#9c1c3c", &start);
    let room = WIDTH as f32 - 2.0 * MARGIN;
    let fits = |size: &f32| {
        let lines = FontWeight::Bold.wrap_text(*size, &card.title, room, TITLE_LINES_MAX);
        !lines.last().is_some_and(|line| line.ends_with('…'))
    };
    let size =
        TITLE_FONT_SIZES.into_iter().find(fits).unwrap_or(TITLE_FONT_SIZES[TITLE_FONT_SIZES.len() - 1]);
    let mut svg = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{WIDTH}\" height=\"{HEIGHT}\">\
         <defs><linearGradient id=\"g\" x1=\"0\" y1=\"0\" x2=\"1\" y2=\"1\"><stop offset=\"0\" stop-color=\"{start}\"/>\
         <stop offset=\"1\" stop-color=\"{end}\"/></linearGradient></defs>\
         <rect width=\"{WIDTH}\" height=\"{HEIGHT}\" fill=\"url(#g)\"/>\
         <circle cx=\"1120\" cy=\"90\" r=\"300\" fill=\"#ffffff\" fill-opacity=\"0.05\"/>\
         <circle cx=\"1200\" cy=\"630\" r=\"220\" fill=\"#ffffff\" fill-opacity=\"0.05\"/>{logo}"
    );
    let mut line = |weight: u32, size: f32, (x, y): (f32, f32), opacity: f32, text: &str| {
        // Writing to a `String` cannot fail.
        _ = write!(
            svg,
            "<text x=\"{x}\" y=\"{y}\" font-family=\"Inter\" font-weight=\"{weight}\" font-size=\"{size}\" \
             fill=\"#ffffff\" fill-opacity=\"{opacity}\">{}</text>",
            escape_xml(text)
        );
    };
    let name = FontWeight::Bold.wrap_text(40.0, name, room - 56.0, 1).concat();
    line(700, 40.0, (MARGIN + 56.0, 122.0), 1.0, &name);
    let notes = card.notes.iter().take(2);
    let notes: Vec<_> = notes
        .filter_map(|note| FontWeight::Regular.wrap_text(NOTE_FONT_SIZE, note, room, 1).into_iter().next())
        .collect();
    let mut y = HEIGHT as f32 - MARGIN - NOTE_FONT_SIZE * 1.4 * (notes.len().saturating_sub(1)) as f32;
    let notes_top = y - NOTE_FONT_SIZE;
    for note in &notes {
        line(400, NOTE_FONT_SIZE, (MARGIN, y), 0.92, note);
        y += NOTE_FONT_SIZE * 1.4;
    }
    let title = FontWeight::Bold.wrap_text(size, &card.title, room, TITLE_LINES_MAX);
    let mut y = notes_top - 34.0 - size * 1.12 * (title.len().saturating_sub(1)) as f32;
    if let Some(kicker) = FontWeight::Bold.wrap_text(30.0, &card.kicker, room, 1).first() {
        line(700, 30.0, (MARGIN, y - size - 14.0), 0.75, kicker);
    }
    for text in &title {
        line(700, size, (MARGIN, y), 1.0, text);
        y += size * 1.12;
    }
    svg.push_str("</svg>");
    svg
}

/// The ticket logo, shown next to the brand name.
const LOGO_SVG: &str = "<g transform=\"translate(72,76) scale(2)\"><path d=\"M8 12.500V10a1 1 0 0 1 1-1h14a1 1 0 0 1 1 \
1v2.500a3.500 3.500 0 0 0 0 7V22a1 1 0 0 1-1 1H9a1 1 0 0 1-1-1v-2.500a3.500 3.500 0 0 0 0-7z\" fill=\"#fff\"/>\
<path d=\"M16 11.500v9\" stroke=\"#9c1c3c\" stroke-width=\"1.600\" stroke-dasharray=\"1.800 1.800\"/></g>";

fn escape_xml(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample_card(title: &str) -> Card {
        let notes = vec!["Fox Theater, Oakland".to_owned(), "From Dec 5".to_owned()];
        Card { kicker: "Concert".to_owned(), title: title.to_owned(), notes }
    }

    #[test]
    fn any_title_can_be_rendered() {
        let empty = render_png(&sample_card("")).unwrap();
        for title in ["Hamlet", "<b>&\"'", &"Wagner ".repeat(60), &"W".repeat(300), "東京 🎭", "أم كلثوم"]
        {
            let image = render_png(&sample_card(title)).unwrap();
            assert!(image.starts_with(b"\x89PNG"), "{title}");
            assert_eq!(image[16..24], [0, 0, 4, 176, 0, 0, 2, 118], "{title}");
            assert!(image != empty, "{title}");
        }
    }

    #[test]
    fn text_stays_within_the_image() {
        for title in ["Hamlet", &"Wagner ".repeat(60), &"W".repeat(300)] {
            let svg = build_svg(&sample_card(title), "Marquee", None);
            for y in svg.split(" y=\"").skip(1) {
                let y: f32 = y.split('"').next().unwrap().parse().unwrap();
                assert!((0.0..HEIGHT as f32).contains(&y), "{title}: {svg}");
            }
        }
    }
}
