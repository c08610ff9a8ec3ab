//! Separates movies from live events, so that "horror movies tonight" lists no play and "jazz concerts tonight" no movie.
//!
//! Other kinds only raise the rank, because their names are also genres of movies: comedy, musical, dance.

use tantivy::TantivyError;

use crate::document::{EntityClass, Kind};
use crate::general_words::is_general_word;
use crate::index::Snapshot;
use crate::names::is_in_any_name;
use crate::query_words::QueryWords;
use crate::synonyms::kind_for_word;

/// Beside other search words, "music" and "band" can be the subject of a movie. Words with these beginnings cannot.
const CONCERT_STEMS: [&str; 3] = ["conc", "konzert", "gig"];

/// Returns the bitmask of these kinds' codes.
pub(crate) fn kind_mask(kinds: impl Iterator<Item = Kind>) -> u64 {
    kinds.fold(0, |bits, kind| bits | 1 << kind.code())
}

/// Returns the bitmask of the kinds that the words allow, or 0 for all.
pub(crate) fn named_kind_mask(snapshot: &Snapshot, words: &QueryWords) -> Result<u64, TantivyError> {
    let names_concert = |word: &String| CONCERT_STEMS.iter().any(|stem| word.starts_with(stem));
    let wants_movie = words.kinds.contains(&Kind::Movie);
    let wants_concert = words.kinds.contains(&Kind::Concert)
        && (!words.has_search_words() || words.all.iter().any(names_concert));
    if wants_movie == wants_concert || words.kinds.contains(&Kind::Festival) {
        return Ok(0);
    }
    // The word can be part of a name: "Movie Trivia", "Music Box".
    for pair in words.all.windows(2) {
        let has_kind = pair.iter().any(|word| kind_for_word(word).is_some());
        let has_other = pair.iter().any(|word| kind_for_word(word).is_none() && !is_general_word(word));
        if has_kind && has_other && is_in_any_name(snapshot, pair)? {
            return Ok(0);
        }
    }
    // A family event can be either.
    let is_allowed = |kind: &Kind| {
        kind.class() != EntityClass::Event || *kind == Kind::Family || (*kind == Kind::Movie) == wants_movie
    };
    Ok(kind_mask(Kind::ALL.iter().copied().filter(is_allowed)))
}
