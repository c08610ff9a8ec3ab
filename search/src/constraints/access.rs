//! Extracts an accessibility feature from query text: "wheelchair accessible", "mit Audiodeskription".

use super::scanner::Scanner;
use crate::document::Accessibility;

const FEATURES: &[(Accessibility, &str)] = &[
    (
        Accessibility::WHEELCHAIR,
        "wheelchair|wheelchairs|wheel chair|step free|rollstuhl|rollstuhlgerecht|rollstuhlgerechte|rollstuhlplatz|\
         rollstuhlplatze|rollstuhlfahrer|barrierefrei|barrierefreie|barrierefreies|silla de ruedas|sillas de ruedas",
    ),
    (
        Accessibility::CAPTIONS,
        "captioned|captions|open captions|closed captions|surtitles|surtitled|ubertitel|ubertiteln|sobretitulos",
    ),
    (
        Accessibility::AUDIO_DESCRIPTION,
        "audio description|audio described|audiodescription|audiodeskription|audiodescripcion",
    ),
    (Accessibility::SIGN_LANGUAGE, "sign language|asl|bsl|gebardensprache|lengua de signos|lengua de senas"),
    (Accessibility::HEARING, "hearing loop|assistive listening|induktionsschleife|bucle magnetico"),
    (
        Accessibility::RELAXED,
        "relaxed performance|relaxed performances|relaxed screening|sensory friendly|autism friendly|funcion distendida",
    ),
];

pub(super) fn parse_accessibility(scanner: &mut Scanner<'_>) -> Option<Accessibility> {
    scanner.take(
        "accessible|accessible for|accessible by|accessible al|accessible para|accesible en|accesible para",
    );
    let feature = scanner.take_from(FEATURES)?;
    scanner.take("accessible|access|friendly|user|users|space|spaces|seating|interpreted|interpretation");
    Some(feature)
}

/// Returns whether a folded word can also be a subject, as in "wheelchair basketball", or a question for the help center.
pub(super) fn is_ambiguous(word: &str) -> bool {
    matches!(word, "wheelchair" | "wheelchairs" | "rollstuhl")
}
