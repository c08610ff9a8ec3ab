//! Synonyms for ticket searches.
//!
//! Synonyms are added to the query rather than the index, so the table can change without a rebuild. The
//! typed word always weighs more than its synonyms.

use crate::document::{EntityClass, Kind};

/// Shorter names of kinds are one typo away from other words: "dance" from "lance".
const MISSPELLED_LETTERS_MIN: usize = 6;

/// Groups of folded synonyms. An entry with spaces is a phrase.
const SYNONYM_GROUPS: &[&[&str]] = &[
    &["theatre", "theater", "theatres", "theaters", "playhouse", "cinema", "cinemas", "multiplex"],
    &["movie", "film", "movies", "films"],
    &["concert", "gig", "concerts", "gigs"],
    &["match", "game", "matches", "games"],
    &["standup", "stand up", "comedian", "comedy club", "comedy clubs"],
    &["kids", "children", "kid", "child"],
    &["center", "centre"],
    &["color", "colour"],
    &["gray", "grey"],
    &["harbor", "harbour"],
    &["hiphop", "hip hop", "rap"],
    &["rnb", "r b", "rhythm and blues"],
    &["edm", "electronic", "techno"],
    &["scifi", "sci fi", "science fiction", "ciencia ficcion", "ficcao cientifica"],
    &[
        "open air",
        "outdoor",
        "outdoors",
        "outside",
        "amphitheater",
        "amphitheatre",
        "draussen",
        "freiluft",
        "aire libre",
    ],
    &["new year", "new years", "nye", "neujahr", "neujahrs", "silvester", "ano nuevo", "nochevieja"],
    &["xmas", "christmas", "holiday", "holidays"],
    &["symphony", "philharmonic", "orchestra"],
    &["romcom", "rom com", "romance"],
    &["choir", "chorus", "choral"],
    &["animation", "animated", "cartoon", "cartoons"],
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
    &["first", "1st"],
    &["second", "2nd"],
    &["third", "3rd"],
    &["fifth", "5th"],
    &["ninth", "9th"],
    &["twelfth", "12th"],
];

/// Works of the standard repertoire, which people know under the title in their own language.
const TRANSLATED_TITLES: &[&[&str]] = &[
    &["barber of seville", "barbier von sevilla", "barbero de sevilla", "barbiere di siviglia"],
    &["christmas carol", "weihnachtsgeschichte", "cuento de navidad"],
    &["cinderella", "aschenputtel", "cenicienta", "cenerentola", "cendrillon", "cinderela"],
    &["flying dutchman", "fliegende hollander", "holandes errante"],
    &["four seasons", "vier jahreszeiten", "cuatro estaciones", "quatre saisons", "quatro estacoes"],
    &["lion king", "konig der lowen", "rey leon", "roi lion", "rei leao"],
    &["magic flute", "zauberflote", "flauta magica", "flute enchantee"],
    &["marriage of figaro", "hochzeit des figaro", "bodas de figaro", "nozze di figaro"],
    &["messiah", "messias", "mesias"],
    &["midsummer nights dream", "sommernachtstraum", "noche de verano"],
    &["nutcracker", "nussknacker", "cascanueces", "casse noisette", "quebra nozes"],
    &["sleeping beauty", "dornroschen", "bella durmiente"],
    &["swan lake", "schwanensee", "lago de los cisnes", "lac des cygnes", "lago dos cisnes"],
    &["threepenny opera", "dreigroschenoper", "tres centavos"],
    &["twelfth night", "was ihr wollt", "noche de reyes"],
];

/// Usual names of genres and subjects, each with the everyday and translated words that also find it.
const GENRE_WORDS: &[(&str, &str)] = &[
    ("action", "daction acao"),
    (
        "animation",
        "animationsfilm animationsfilme trickfilm zeichentrick zeichentrickfilm animacion animada animados \
         danimation animacao desenho desenhos",
    ),
    ("ballet", "ballett"),
    ("baseball", "mlb beisbol"),
    ("basketball", "nba hoops basketballspiel baloncesto basquet basquetbol basquete"),
    ("brass", "blasmusik blechblaser metales cuivres metais"),
    ("choral", "chor chormusik coro coral chorale choeur"),
    ("christmas", "weihnachten weihnachts navidad navideno navidena"),
    ("circus", "zirkus circo cirque"),
    (
        "classical",
        "orchestral klassik klassisch klassische klassisches clasica clasico classique classiques classica classico",
    ),
    ("club", "clubbing nightclub party disco discoteca fiesta"),
    (
        "comedy",
        "funny laugh laughs comedies komodie komodien lustig lustige lustiger comedia comedias comica risa \
         comedie comedies comique engracado",
    ),
    ("crime", "detective krimi krimis kriminal policiaca crimen policier policial"),
    (
        "documentary",
        "doku dokumentation dokumentar documental documentales documentaire documentaires documentario documentarios",
    ),
    ("electronic", "dj rave elektro elektronisch elektronische electronica electronique eletronica"),
    (
        "children",
        "family families toddler toddlers childrens kind kinder kindern familie familien nino ninos infantil infantiles familia familiar",
    ),
    ("football", "nfl fussball futbol futebol"),
    ("hockey", "nhl eishockey"),
    ("horror", "scary spooky creepy grusel terror miedo horreur dhorreur epouvante"),
    ("ice", "skating eis eiskunstlauf hielo patinaje patinage patinacao"),
    ("improv", "impro improvisation improvisacion"),
    ("latin", "latina latino lateinamerikanische"),
    ("magic", "magician zauber magia magie magica magico"),
    ("mystery", "whodunit detective krimi misterio mystere"),
    ("nature", "natur naturaleza natureza"),
    ("operetta", "operette opereta"),
    ("orchestra", "orchester sinfonie symphonie orquesta sinfonia sinfonica orchestre symphonique orquestra"),
    ("organ", "orgel organo orgue orgao"),
    ("piano", "pianist klavier"),
    ("puppets", "puppen marionetten figuren titeres marionetas marionnettes fantoches bonecos"),
    ("romance", "romantic date romantisch romantische liebes romantica romantico romantique damour"),
    ("science", "wissenschaft ciencia"),
    ("silent", "stumm mudo muda mudas muet"),
    ("stand up", "comedians monologo monologos"),
    ("strings", "streicher cuerdas cordes cordas"),
    ("thriller", "suspense suspenso"),
    ("traditional", "traditionelle tradicional traditionnel traditionnelle"),
    ("violin", "geige violine violon violino"),
];

/// Words that name a kind of result. Next to other search words, they need not match: "batman movie".
const KIND_WORDS: &[(Kind, &str)] = &[
    (
        Kind::Movie,
        "movie movies film films flick screening screenings cinema kino filme cine pelicula peliculas peli \
         filmes",
    ),
    (
        Kind::Concert,
        "concert concerts gig gigs music band bands konzert konzerte musik concierto conciertos musica \
         musique",
    ),
    (Kind::Theatre, "play plays schauspiel stuck stucke teatro obra obras peca pecas"),
    (Kind::Musical, "musical musicals musicales musicais"),
    (Kind::Opera, "opera operas oper opern lopera"),
    (Kind::Dance, "ballet ballets ballett tanz danza baile danse danca"),
    (
        Kind::Sport,
        "match matches game games sport sports sporting spiel spiele deporte deportes partido partidos \
         matchs esporte esportes jogo jogos",
    ),
    (Kind::Comedy, "comedy standup kabarett comedia humor humour"),
    (Kind::Festival, "festival festivals fest festivales festivais"),
    (
        Kind::Talk,
        "talks lecture lectures vortrag vortrage lesung lesungen charla charlas conferencia conferencias \
         palestra palestras",
    ),
    (Kind::Venue, "venue venues spielstatten veranstaltungsorte recintos"),
];

/// Words that name a kind, but are also common in names or restrict the audience. They must match, as the kind or as
/// text: "Fox Theater", "movies for kids".
const REQUIRED_KIND_WORDS: &[(Kind, &str)] = &[
    (Kind::Theatre, "theatre theater"),
    (Kind::Musical, "broadway"),
    (Kind::Dance, "dance"),
    (Kind::Comedy, "comedian comedians funny laugh laughs"),
    (
        Kind::Family,
        "family families kid kids child children childrens toddler toddlers kind kinder kindern familie familien \
         nino ninos infantil infantiles familia familiar",
    ),
    (Kind::Talk, "talk"),
    (Kind::Movie, "kinos cines"),
];

/// Returns the synonyms of a folded word. Phrases contain spaces.
pub(crate) fn lookup(word: &str) -> impl Iterator<Item = &'static str> + '_ {
    let groups = SYNONYM_GROUPS.iter().chain(TRANSLATED_TITLES).filter(move |group| group.contains(&word));
    let synonyms = groups.flat_map(|group| group.iter().copied()).filter(move |other| *other != word);
    synonyms.chain(meanings(GENRE_WORDS, word))
}

/// Returns the kind that a folded word names, if the word need not match next to others.
pub(crate) fn kind_for_word(word: &str) -> Option<Kind> {
    meanings(KIND_WORDS, word).next()
}

/// Returns the kind whose documents all match a folded word.
pub(crate) fn kind_matched_by(word: &str) -> Option<Kind> {
    kind_for_word(word).or_else(|| meanings(REQUIRED_KIND_WORDS, word).next())
}

/// Returns the kind of event whose English name is one typo away from a folded word: "concrets".
pub(crate) fn misspelled_kind(word: &str) -> Option<Kind> {
    let is_close = |name: &str| name.len() >= MISSPELLED_LETTERS_MIN && strsim::osa_distance(word, name) == 1;
    Kind::all_in_class(EntityClass::Event).find(|kind| is_close(kind.word()) || is_close(&format!("{kind}s")))
}

/// Returns whether any of the tables has a folded word.
pub(crate) fn is_listed(word: &str) -> bool {
    kind_matched_by(word).is_some() || lookup(word).next().is_some()
}

fn meanings<T: Copy>(table: &'static [(T, &str)], word: &str) -> impl Iterator<Item = T> {
    // The substring search is much faster than splitting, and rejects most rows.
    let has_word = move |words: &str| words.contains(word) && words.split(' ').any(|listed| listed == word);
    table.iter().filter(move |(_, words)| has_word(words)).map(|(meaning, _)| *meaning)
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
    fn every_kind_of_event_is_found_by_its_name() {
        for kind in Kind::all_in_class(EntityClass::Event).filter(|kind| *kind != Kind::Other) {
            assert_eq!(kind_matched_by(kind.word()), Some(kind));
        }
    }

    #[test]
    fn the_tables_are_folded() {
        for word in SYNONYM_GROUPS
            .iter()
            .chain(TRANSLATED_TITLES)
            .flat_map(|group| group.iter())
            .chain(GENRE_WORDS.iter().map(|(_, words)| words))
            .chain(KIND_WORDS.iter().chain(REQUIRED_KIND_WORDS).map(|(_, words)| words))
        {
            assert_eq!(fold(word), *word);
        }
    }
}
