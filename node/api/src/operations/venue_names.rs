//! Venues as operators name them: by number, id or name.

use marquee_http::App;
use marquee_ledger::VenueId;
use marquee_search::fold::fold;
use marquee_services::problem::kinds::ProblemKind;
use marquee_services::problem::{Problem, kinds};
use marquee_state::catalog::entity::Venue;
use marquee_state::quoted::QuotedText;

/// `unknown-venue`, whose usual advice is to check an id.
const UNKNOWN_NAME: &ProblemKind = &ProblemKind {
    advice: "Use a venue's exact name or its number, as `marquee cluster venues` lists them.",
    ..*kinds::UNKNOWN_VENUE
};
/// Maximum number of venues that an error suggests.
const SUGGESTIONS_MAX: usize = 5;
/// Further words of a name are ignored in the search for similar names.
const COMPARED_WORDS_MAX: usize = 8;

/// Resolves a venue's number, id or unique name to its number. Part of a name only gets suggestions, because a script
/// would otherwise act on another venue once one is added or renamed.
pub(crate) fn resolve_venue_number(app: &App, called: &str) -> Result<u32, Problem> {
    if let Ok(id) = called.parse::<VenueId>() {
        return Ok(id.partition());
    }
    if let Ok(number) = called.parse::<u32>() {
        return Ok(number);
    }
    let catalog = app.replica.catalog_cache().read();
    let venues = || catalog.venues_all().map(|venue| &**venue);
    let named: Vec<&Venue> = venues().filter(|venue| venue.facts.name == called.trim()).collect();
    let problem = match named.as_slice() {
        [venue] => return Ok(venue.id.partition()),
        [] => format!("No venue is called {}.", QuotedText(called)),
        _several => format!("Several venues are called {}.", QuotedText(called)),
    };
    let similar = if named.is_empty() { most_similar(venues(), called) } else { named };
    let suggest = |venue: &&Venue| {
        format!("{} in {} (number {})", QuotedText(&venue.facts.name), venue.facts.city, venue.id.partition())
    };
    let suggestions: Vec<String> = similar.iter().take(SUGGESTIONS_MAX).map(suggest).collect();
    let question = if suggestions.is_empty() {
        String::new()
    } else {
        format!(" Did you mean {}?", suggestions.join(" or "))
    };
    Err(Problem::new(UNKNOWN_NAME).detail(format!("{problem}{question}")))
}

/// Returns a venue's number with its quoted name, as in `7 "Globe Theatre"`, or only the number if it was deleted.
pub(crate) fn venue_label(app: &App, number: u32) -> String {
    let catalog = app.replica.catalog_cache().read();
    let venue = catalog.venue_by_number(number);
    venue.map_or_else(|| number.to_string(), |venue| format!("{number} {}", QuotedText(&venue.facts.name)))
}

/// Returns the venues whose names and cities contain the most words of `called`, weighted by length. Case and accents
/// are ignored.
fn most_similar<'v>(venues: impl Iterator<Item = &'v Venue>, called: &str) -> Vec<&'v Venue> {
    let called = fold(called);
    let words: Vec<&str> = called.split_whitespace().take(COMPARED_WORDS_MAX).collect();
    let score = |venue: &Venue| -> usize {
        let name = fold(&format!("{} {}", venue.facts.name, venue.facts.city));
        words.iter().filter(|word| name.contains(**word)).map(|word| word.len()).sum()
    };
    let scored: Vec<(usize, &Venue)> = venues.map(|venue| (score(venue), venue)).collect();
    let best = scored.iter().map(|(score, _venue)| *score).max().filter(|best| *best > 0);
    scored.into_iter().filter(|(score, _venue)| Some(*score) == best).map(|(_score, venue)| venue).collect()
}
