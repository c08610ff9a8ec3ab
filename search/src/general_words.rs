//! Words that people type into a ticket search without narrowing it: "what's on", "Karten für", "qué hacer".
//!
//! They raise the score of a name that contains them, but need not match. The index does not depend on these lists.

use std::collections::HashSet;
use std::sync::LazyLock;

use crate::analysis::is_stop_word;

/// Folded articles, pronouns, prepositions and auxiliary verbs, beyond the stop words of the index.
const FUNCTION_WORDS: [&str; 3] = [
    "about after again all am any around been before being can could did do does down during every got had \
     has have he her here him his how id if im ive just lets near next off out over she should some than \
     them those too up us very were whats whens wheres whos whose why would",
    "ab alle alles am an auch auf aus bei beim bin das dass dem den der des die ein eine einem einen einer \
     eines es fuer fur gibt gibts haben hat hier ich ihr im ins ist kann konnen man mein meine meinem \
     meinen meiner mich mir mit nach noch oder sich sie sind uber um und uns unser unsere unseren vom von \
     wann welche welcher welches wer wie wir wo wurde zu zum zur",
    "al algun alguna algunas algunos aqui como con cual cuales cuando de del donde el en es esta estan este \
     hasta hay la las lo los mi mis nos nuestra nuestro o para podemos por puede puedo que quien se sobre \
     su sus toda todo todos un una unas unos y",
];

/// Folded words for events, tickets and going out in general.
const FILLER_WORDS: [&str; 3] = [
    "activities activity adults affordable afternoon anniversary anything area attend available best \
     birthday book booking bring budget buy calendar called catch cheap cheapest city close coming cool \
     couples date dates day downtown enjoy enjoys entertainment evening event events everything fan fans \
     featuring find friendly friends fun get go going good great greater happening happenings hear idea \
     ideas inexpensive interesting like likes lineup list listen listings live local looking loves matinee \
     metro need nice night nightlife now options outing outings performance performances performing place \
     places plans playing please popular present program programme recommend recommendations schedule \
     search seat seats see show showing showings shows showtime showtimes someone something somewhere soon \
     starring stuff surprise take thing things ticket tickets times tix top town trip upcoming visit \
     visiting wanna want watch whole",
    "abend aktivitaten aktuell aktuelle anschauen auffuhrung auffuhrungen ausgehen besten besuchen billige \
     bitte buchen demnachst eintrittskarten erleben erwachsene etwas finde finden freizeit ganze geburtstag gegend \
     gehen geht gern gerne gunstig gunstige gute horen irgendwas jetzt karte karten kaufen kultur laufen \
     lauft liebt machen mag mochte mochten nahe programm schauen sehen spielen spielplan spielt spielzeiten \
     stadt suche termine tipps tun umgebung unternehmen unternehmungen veranstaltung veranstaltungen \
     veranstaltungskalender vorstellung vorstellungen wollen",
    "actividades adultos agenda ahora algo baratas barato baratos boletos buenos buscar busco cartelera cerca \
     ciudad comprar cosas cumpleanos directo disfrutar echan economicas encanta entrada entradas \
     escuchar espectaculo espectaculos evento eventos funcion funciones gusta gustaria hacer horarios ir \
     llevar mejores ocio pareja pasa planes ponen programacion proximos queremos quiero quisiera salir \
     sesion sesiones ver vivo zona",
];

/// A query with one of these words asks for events, even if somebody uses it as a title: "Things to Do".
const LISTING_WORDS: &str =
    "things events shows showtimes tickets whats what veranstaltungen los eventos hacer planes";
const POSSESSIVES: &str = "my our mein meine meinem meinen meiner unsere mi mis";
const COMPANIONS: &str = "boyfriend brother dad daughter father friend girlfriend grandma grandmother grandpa husband \
    mom mother mum parents partner sister son wife eltern frau freund freundin mann mutter oma sohn tochter vater \
    abuela esposa esposo hija hijo madre mama novia novio padre padres";

static FUNCTIONS: LazyLock<HashSet<&str>> = LazyLock::new(|| word_set(FUNCTION_WORDS));
static FILLERS: LazyLock<HashSet<&str>> = LazyLock::new(|| word_set(FILLER_WORDS));

/// Returns whether a folded word has only a grammatical function.
pub(crate) fn is_function_word(word: &str) -> bool {
    is_stop_word(word) || FUNCTIONS.contains(word)
}

/// Returns whether a folded word is a function word, or a filler such as "tickets".
pub(crate) fn is_general_word(word: &str) -> bool {
    is_function_word(word) || FILLERS.contains(word)
}

/// Returns whether a folded word is general only after the word before it: "my daughter", "qué dan".
pub(crate) fn is_general_after(first: &str, second: &str) -> bool {
    if second == "dan" {
        return matches!(first, "que" | "pelicula" | "peliculas");
    }
    POSSESSIVES.split(' ').any(|word| word == first) && COMPANIONS.split(' ').any(|word| word == second)
}

/// Returns whether general words are meant as a name, if the index has that name: "It", "Our Town".
pub(crate) fn could_be_name(words: &[String]) -> bool {
    let asks_for_events = words.iter().any(|word| LISTING_WORDS.split(' ').any(|listed| listed == word));
    !asks_for_events && (words.len() > 1 || words.iter().all(|word| is_function_word(word)))
}

fn word_set(languages: [&'static str; 3]) -> HashSet<&'static str> {
    languages.into_iter().flat_map(str::split_whitespace).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fold::fold;

    #[test]
    fn the_lists_are_folded() {
        for words in FUNCTION_WORDS.iter().chain(&FILLER_WORDS) {
            assert_eq!(fold(words), *words);
        }
    }
}
