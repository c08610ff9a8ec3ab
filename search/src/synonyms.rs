//! Synonyms for ticket searches.
//!
//! Synonyms are added to the query rather than the index, so the table can change without a rebuild. The
//! typed word always weighs more than its synonyms.

use crate::document::Kind;

/// Groups of folded synonyms. An entry with spaces is a phrase.
const SYNONYM_GROUPS: &[&[&str]] = &[
    &["theatre", "theater", "theatres", "theaters", "playhouse", "cinema", "cinemas", "multiplex"],
    &["movie", "film", "movies", "films"],
    &["concert", "gig", "concerts", "gigs"],
    &["match", "game", "matches", "games"],
    &["standup", "stand up", "comedian"],
    &["kids", "children", "kid", "child"],
    &["center", "centre"],
    &["color", "colour"],
    &["gray", "grey"],
    &["harbor", "harbour"],
    &["hiphop", "hip hop", "rap"],
    &["rnb", "r b", "rhythm and blues"],
    &["edm", "electronic", "techno"],
    &["scifi", "sci fi", "science fiction"],
    &["xmas", "christmas", "holiday", "holidays"],
    &["symphony", "philharmonic", "orchestra"],
    &["soccer", "football"],
    &["ballet", "dance"],
    &["pics", "pictures"],
    &["dr", "doctor"],
    &["mr", "mister"],
    &["saint", "st"],
    &["mount", "mt"],
    &["versus", "vs", "v"],
    &["one", "1"],
    &["two", "2", "ii"],
    &["three", "3", "iii"],
    &["four", "4", "iv"],
    &["five", "5"],
    &["six", "6", "vi"],
    &["seven", "7", "vii"],
    &["eight", "8", "viii"],
    &["nine", "9", "ix"],
    &["ten", "10"],
    &["twelve", "12", "xii"],
];

/// Words that name a kind of event.
const KIND_WORDS: &[(&str, Kind)] = &[
    ("movie", Kind::Movie),
    ("movies", Kind::Movie),
    ("film", Kind::Movie),
    ("films", Kind::Movie),
    ("cinema", Kind::Movie),
    ("concert", Kind::Concert),
    ("concerts", Kind::Concert),
    ("gig", Kind::Concert),
    ("gigs", Kind::Concert),
    ("music", Kind::Concert),
    ("play", Kind::Theatre),
    ("plays", Kind::Theatre),
    ("musical", Kind::Musical),
    ("musicals", Kind::Musical),
    ("opera", Kind::Opera),
    ("operas", Kind::Opera),
    ("ballet", Kind::Dance),
    ("match", Kind::Sport),
    ("game", Kind::Sport),
    ("games", Kind::Sport),
    ("sports", Kind::Sport),
    ("comedy", Kind::Comedy),
    ("standup", Kind::Comedy),
    ("festival", Kind::Festival),
    ("festivals", Kind::Festival),
    ("lecture", Kind::Talk),
    ("lectures", Kind::Talk),
    ("venue", Kind::Venue),
    ("venues", Kind::Venue),
    // German and Spanish.
    ("kino", Kind::Movie),
    ("filme", Kind::Movie),
    ("cine", Kind::Movie),
    ("pelicula", Kind::Movie),
    ("peliculas", Kind::Movie),
    ("konzert", Kind::Concert),
    ("konzerte", Kind::Concert),
    ("concierto", Kind::Concert),
    ("conciertos", Kind::Concert),
    ("schauspiel", Kind::Theatre),
    ("teatro", Kind::Theatre),
    ("musicales", Kind::Musical),
    ("oper", Kind::Opera),
    ("opern", Kind::Opera),
    ("ballett", Kind::Dance),
    ("danza", Kind::Dance),
    ("deportes", Kind::Sport),
    ("kabarett", Kind::Comedy),
    ("comedia", Kind::Comedy),
    ("festivales", Kind::Festival),
];

/// Returns the synonyms of a folded word. Phrases contain spaces.
pub(crate) fn lookup(word: &str) -> impl Iterator<Item = &'static str> + '_ {
    SYNONYM_GROUPS
        .iter()
        .filter(move |group| group.contains(&word))
        .flat_map(move |group| group.iter().copied().filter(move |other| *other != word))
}

/// Returns the event kind that a folded word names.
pub(crate) fn kind_for_word(word: &str) -> Option<Kind> {
    KIND_WORDS.iter().find(|(name, _)| *name == word).map(|(_, kind)| *kind)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fold::fold;

    #[test]
    fn synonyms_and_kinds_are_looked_up() {
        assert!(lookup("theater").any(|word| word == "theatre"));
        assert!(lookup("theater").any(|word| word == "cinema"));
        assert!(lookup("film").any(|word| word == "movie"));
        assert!(lookup("rap").any(|word| word == "hip hop"));
        assert_eq!(lookup("jazz").count(), 0);
        assert_eq!(kind_for_word("films"), Some(Kind::Movie));
        assert_eq!(kind_for_word("jazz"), None);
    }

    #[test]
    fn the_tables_are_folded() {
        for word in SYNONYM_GROUPS
            .iter()
            .flat_map(|group| group.iter())
            .chain(KIND_WORDS.iter().map(|(word, _)| word))
        {
            assert_eq!(fold(word), *word);
        }
    }
}
