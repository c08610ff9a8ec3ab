//! Generated artwork for events and venues without an image: a five-color SVG of a few kilobytes.
//!
//! The kind and title select the motif; for example, a title that mentions the sea gets a seascape. The id
//! selects the palette and seeds the random details, so every event has its own image, which is the same on
//! every node. Text is drawn as outlines, so no font is loaded and the title never appears in the markup.
//!
//! Modules: `canvas` has palettes and shapes, `scenes` and `patterns` have the motifs, and `lettering` lays
//! out the title.

mod canvas;
mod lettering;
mod patterns;
mod scenes;

use canvas::{Canvas, LIGHTEST_TONE, PALETTES};
use lettering::PosterTitle;
use patterns::{
    draw_organ_pipes, draw_record_grooves, draw_ribbons, draw_running_track, draw_starburst, draw_tiles,
};
use scenes::{draw_arches, draw_forest, draw_mountains, draw_planet, draw_sea, draw_skyline};
use twox_hash::XxHash3_64;

/// Width and height of a poster.
pub const POSTER_SIZE: (u16, u16) = (600, 900);
/// Width and height of a backdrop.
pub const BACKDROP_SIZE: (u16, u16) = (1_600, 680);

type DrawMotifFn = fn(&mut Canvas);

/// Title keywords that select a motif.
const MOTIF_KEYWORDS: [(&str, DrawMotifFn); 6] = [
    (
        "sea ocean lake river harbor harbour ferry whale blue island tempest meer fluss hafen mar río",
        draw_sea,
    ),
    ("orbit planet sky star starlight space galaxy moon stern sterne mond estrella luna", draw_planet),
    ("city metropolis street neon broadway stadt ciudad", draw_skyline),
    ("forest wood orchard winter christmas nutcracker hound wald weihnachten bosque navidad", draw_forest),
    ("mountain canyon basin country sunrise desert dust valley berg montaña", draw_mountains),
    ("pipe organ piano bamboo variation orgel klavier", draw_organ_pipes),
];

/// The event or venue to illustrate.
#[derive(Debug, Clone, Copy)]
pub struct ArtworkSubject<'t> {
    /// The kind of event or venue, as spelled in the API.
    pub kind: &'t str,
    /// The event's title or the venue's name.
    pub title: &'t str,
    /// Random seed that distinguishes subjects with the same title.
    pub id: u128,
}

impl ArtworkSubject<'_> {
    /// Renders a portrait-format SVG with the title below the motif.
    #[must_use]
    pub fn poster(&self) -> String {
        let width = f32::from(POSTER_SIZE.0);
        let height = f32::from(POSTER_SIZE.1);
        let title = PosterTitle::lay_out(self.title, width);
        let top = height - title.height();
        let mut canvas = self.draw_motif(width, top, 0.5);
        let (ground, ink) =
            if self.index_from_title("band", 3) == 0 { (0.0, LIGHTEST_TONE) } else { (LIGHTEST_TONE, 0.0) };
        canvas.fill_rect((0.0, top), (width, height), ground);
        canvas.fill_path(&title.svg_path_data(top), ink, 1.0);
        canvas.into_svg(POSTER_SIZE)
    }

    /// Renders a wide SVG without text. The motif is on the right, because pages overlay text on the left.
    #[must_use]
    pub fn backdrop(&self) -> String {
        self.draw_motif(BACKDROP_SIZE.0.into(), BACKDROP_SIZE.1.into(), 0.82).into_svg(BACKDROP_SIZE)
    }

    fn draw_motif(&self, width: f32, height: f32, middle: f32) -> Canvas {
        // Ids increment in their second byte, so events created together cycle through the palettes.
        let palette = PALETTES[usize::from((self.id >> 8) as u8) % PALETTES.len()];
        let seed = XxHash3_64::oneshot(&self.id.to_le_bytes());
        let mut canvas = Canvas::new((width, height), width * middle, palette, seed);
        self.select_motif()(&mut canvas);
        canvas
    }

    fn select_motif(&self) -> DrawMotifFn {
        let default: &[DrawMotifFn] = match self.kind {
            // Ignore title keywords, because teams are named after lakes and cities.
            "sport" | "stadium" | "arena" => return draw_running_track,
            "movie" => &[draw_skyline, draw_arches, draw_mountains, draw_ribbons, draw_forest],
            "cinema" => &[draw_skyline],
            "concert" | "concert_hall" | "club" => {
                &[draw_record_grooves, draw_ribbons, draw_organ_pipes, draw_tiles]
            }
            "theatre" | "theater" | "opera" | "opera_house" => {
                &[draw_arches, draw_arches, draw_arches, draw_ribbons]
            }
            "musical" => &[draw_starburst, draw_skyline],
            "dance" => &[draw_ribbons],
            "comedy" | "comedy_club" | "family" => &[draw_starburst, draw_tiles],
            "festival" | "open_air" => &[draw_mountains],
            _other => &[draw_tiles, draw_record_grooves, draw_planet],
        };
        let title = self.title.to_lowercase();
        let themed = title.split(|letter: char| !letter.is_alphabetic()).find_map(|word| {
            let is_it = |known: &str| word == known || word.strip_suffix('s') == Some(known);
            MOTIF_KEYWORDS.iter().find(|(words, _motif)| words.split(' ').any(is_it))
        });
        themed
            .map_or_else(|| default[self.index_from_title("motif", default.len())], |(_words, motif)| *motif)
    }

    /// Picks an index below `count` by hashing the title.
    fn index_from_title(&self, of: &str, count: usize) -> usize {
        (XxHash3_64::oneshot([of, self.title].concat().as_bytes()) % count as u64) as usize
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use resvg::usvg::{Options, Tree};

    use super::*;

    #[test]
    fn artwork_is_deterministic_and_unique_per_subject() {
        let mut seen = BTreeSet::new();
        for kind in ["movie", "concert", "opera", "musical", "dance", "sport", "comedy", "talk"] {
            for title in ["Hamlet", "Aida", "Up", "Swan Lake", "The Planets", "Dust", "Winter", "Pipes"] {
                for _again in 0..2 {
                    let subject = ArtworkSubject { kind, title, id: seen.len() as u128 };
                    assert_eq!(subject.backdrop(), subject.backdrop());
                    for svg in [subject.poster(), subject.backdrop()] {
                        assert!(svg.len() < 40_000 && !svg.contains("NaN"), "{subject:?}: {}", svg.len());
                        assert!(seen.insert(svg), "{subject:?}");
                    }
                }
            }
        }
    }

    #[test]
    fn every_title_stays_on_its_poster_and_out_of_the_markup() {
        let long = "Wagner ".repeat(42);
        let wide = "W".repeat(300);
        for title in ["<script>&\"'", &long, &wide, "東京の夜 🎭", "أم كلثوم", "Åsa: Ljög", "!!!", ": –"]
        {
            let svg = ArtworkSubject { kind: "concert", title, id: 1 }.poster();
            assert!(svg.is_ascii() && !svg.contains("script"), "{title}");
            let tree = Tree::from_str(&svg, &Options::default()).unwrap();
            let letters = tree.root().children().last().unwrap().bounding_box();
            let is_within = letters.left() > 20.0 && letters.right() < 580.0 && letters.bottom() < 890.0;
            assert!(is_within && letters.top() > 500.0, "{title}: {letters:?}");
        }
    }
}
