//! Generates typical visitor queries for a synthetic catalog. Each is based on a random event, near one of
//! its venues and around the day of a performance.

use jiff::{Timestamp, ToSpan as _};
use marquee_search::places::{Point, ZipLocation};
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};

use super::catalog::{Catalog, Event};

/// Search radius around the visitor.
pub(crate) const RADIUS_KM: f64 = 40.0;

/// One visitor's query, with the inputs for each kind of search.
#[derive(Debug, Clone, PartialEq)]
pub struct SearchQuery {
    /// Search terms that match something in the catalog.
    pub words: String,
    /// The visitor's location, near a venue that shows the event.
    pub place: ZipLocation,
    /// Coordinates of that location.
    pub point: Point,
    /// Start of a date range that contains a performance.
    pub from: Timestamp,
    /// End of the date range.
    pub to: Timestamp,
    /// A word of the title with a typo.
    pub misspelled: String,
    /// The first three to nine characters of a title or name.
    pub beginning: String,
}

/// Generates `count` queries from `seed` for a catalog with `events` events.
#[must_use]
pub fn generate_queries(catalog: &Catalog, events: u32, seed: u64, count: usize) -> Vec<SearchQuery> {
    let mut dice = StdRng::seed_from_u64(seed);
    let mut questions = Vec::with_capacity(count);
    while questions.len() < count {
        let event = catalog.event(dice.random_range(0..events));
        questions.extend(generate_query(&mut dice, catalog, &event));
    }
    questions
}

fn generate_query(dice: &mut StdRng, catalog: &Catalog, event: &Event) -> Option<SearchQuery> {
    let performance = event.performances.get(dice.random_range(0..event.performances.len().max(1)))?;
    let place = catalog.venues().get(performance.venue as usize)?.place;
    let days = [1_i64, 3, 7, 30][dice.random_range(0..4)];
    let from = performance.starts - (dice.random_range(0..days) * 24).hours();
    let mut title: Vec<&str> = event.title.split([' ', ':']).filter(|word| word.len() > 3).collect();
    title.truncate(2);
    let genre = event.genres.first()?;
    let words = match (dice.random_range(0..10), event.people.first()) {
        (0..4, _) => (*genre).to_owned(),
        (4, _) => format!("{genre} {}", event.kind),
        (5..7, Some(person)) => person.clone(),
        (_, _) if title.is_empty() => event.title.clone(),
        (_, _) => title.join(" "),
    };
    let longest = event.title.split_whitespace().max_by_key(|word| word.chars().count())?;
    let name =
        if dice.random_ratio(1, 2) { &event.title } else { event.people.first().unwrap_or(&event.title) };
    let letters = dice.random_range(3..10);
    Some(SearchQuery {
        words,
        place,
        point: place.point?,
        from,
        to: from + (days * 24).hours(),
        misspelled: misspell(dice, longest),
        beginning: name.chars().take(letters).collect::<String>().trim_end().to_owned(),
    })
}

/// Swaps two adjacent characters of a word.
fn misspell(dice: &mut StdRng, word: &str) -> String {
    let mut letters: Vec<char> = word.chars().collect();
    if letters.len() > 3 {
        let at = dice.random_range(1..letters.len() - 1);
        letters.swap(at, at + 1);
    }
    letters.into_iter().collect()
}
