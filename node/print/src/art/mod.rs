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

use canvas::{Canvas, INKS, PALETTES};
use lettering::Title;
use patterns::{grooves, lanes, pipes, rays, ribbons, tiles};
use scenes::{arches, forest, orbits, ridges, sea, skyline};
use twox_hash::XxHash3_64;

/// Width and height of a poster.
pub const POSTER: (u16, u16) = (600, 900);
/// Width and height of a backdrop.
pub const BACKDROP: (u16, u16) = (1_600, 680);

type Motif = fn(&mut Canvas);

/// Title keywords that select a motif.
const THEMES: [(&str, Motif); 6] = [
    ("sea ocean lake river harbor harbour ferry whale blue island tempest meer fluss hafen mar río", sea),
    ("orbit planet sky star starlight space galaxy moon stern sterne mond estrella luna", orbits),
    ("city metropolis street neon broadway stadt ciudad", skyline),
    ("forest wood orchard winter christmas nutcracker hound wald weihnachten bosque navidad", forest),
    ("mountain canyon basin country sunrise desert dust valley berg montaña", ridges),
    ("pipe organ piano bamboo variation orgel klavier", pipes),
];

/// The event or venue to illustrate.
#[derive(Debug, Clone, Copy)]
pub struct Subject<'t> {
    /// The kind of event or venue, as spelled in the API.
    pub kind: &'t str,
    /// The event's title or the venue's name.
    pub title: &'t str,
    /// Random seed that distinguishes subjects with the same title.
    pub id: u128,
}

impl Subject<'_> {
    /// Renders a portrait-format SVG with the title below the motif.
    #[must_use]
    pub fn poster(&self) -> String {
        let (width, height) = (f32::from(POSTER.0), f32::from(POSTER.1));
        let title = Title::set(self.title, width);
        let top = height - title.height();
        let mut canvas = self.painted(width, top, 0.5);
        let (ground, ink) = if self.choice("band", 3) == 0 { (0.0, INKS) } else { (INKS, 0.0) };
        canvas.rect((0.0, top), (width, height), ground);
        canvas.path(&title.outlines(top), ink, 1.0);
        canvas.svg(POSTER)
    }

    /// Renders a wide SVG without text. The motif is on the right, because pages overlay text on the left.
    #[must_use]
    pub fn backdrop(&self) -> String {
        self.painted(BACKDROP.0.into(), BACKDROP.1.into(), 0.82).svg(BACKDROP)
    }

    fn painted(&self, width: f32, height: f32, middle: f32) -> Canvas {
        // Ids increment in their second byte, so events created together cycle through the palettes.
        let palette = PALETTES[usize::from((self.id >> 8) as u8) % PALETTES.len()];
        let seed = XxHash3_64::oneshot(&self.id.to_le_bytes());
        let mut canvas = Canvas::new((width, height), width * middle, palette, seed);
        self.motif()(&mut canvas);
        canvas
    }

    fn motif(&self) -> Motif {
        let usual: &[Motif] = match self.kind {
            // Ignore title keywords, because teams are named after lakes and cities.
            "sport" | "stadium" | "arena" => return lanes,
            "movie" => &[skyline, arches, ridges, ribbons, forest],
            "cinema" => &[skyline],
            "concert" | "concert_hall" | "club" => &[grooves, ribbons, pipes, tiles],
            "theatre" | "theater" | "opera" | "opera_house" => &[arches, arches, arches, ribbons],
            "musical" => &[rays, skyline],
            "dance" => &[ribbons],
            "comedy" | "comedy_club" | "family" => &[rays, tiles],
            "festival" | "open_air" => &[ridges],
            _other => &[tiles, grooves, orbits],
        };
        let title = self.title.to_lowercase();
        let themed = title.split(|letter: char| !letter.is_alphabetic()).find_map(|word| {
            let is_it = |known: &str| word == known || word.strip_suffix('s') == Some(known);
            THEMES.iter().find(|(words, _motif)| words.split(' ').any(is_it))
        });
        themed.map_or_else(|| usual[self.choice("motif", usual.len())], |(_words, motif)| *motif)
    }

    /// Picks an index below `count` by hashing the title.
    fn choice(&self, of: &str, count: usize) -> usize {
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
                    let subject = Subject { kind, title, id: seen.len() as u128 };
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
        let (long, wide) = ("Wagner ".repeat(42), "W".repeat(300));
        for title in ["<script>&\"'", &long, &wide, "東京の夜 🎭", "أم كلثوم", "Åsa: Ljög", "!!!", ": –"]
        {
            let svg = Subject { kind: "concert", title, id: 1 }.poster();
            assert!(svg.is_ascii() && !svg.contains("script"), "{title}");
            let tree = Tree::from_str(&svg, &Options::default()).unwrap();
            let letters = tree.root().children().last().unwrap().bounding_box();
            let is_within = letters.left() > 20.0 && letters.right() < 580.0 && letters.bottom() < 890.0;
            assert!(is_within && letters.top() > 500.0, "{title}: {letters:?}");
        }
    }
}
