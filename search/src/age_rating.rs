//! Reads an age rating, which sellers enter as free text in their country's system.

use crate::audience::AGE_MAX;
use crate::fold::fold;

/// Folded words that can precede a rating without changing it.
const LABELS: &[&str] = &[
    "rated",
    "rating",
    "mpaa",
    "mpa",
    "bbfc",
    "fsk",
    "tv",
    "cert",
    "clasificacion",
    "classificacao",
    "indicativa",
];
/// Folded beginnings of a rating that admits everybody. Later numbers are details: "All ages (21+ to drink)".
const ALL_AGES: &str = "all ages|all age|for all ages|suitable for all|everyone|general audiences|universal|family|kids|\
    children|ohne altersbeschrankung|ohne altersbegrenzung|ohne altersangabe|keine altersbeschrankung|\
    freigegeben ohne|alle altersgruppen|fur alle|jugendfrei|todos los publicos|todo publico|todas las edades|\
    para todos|para todo|para todas|apta para todos|apto para todos|apta para todo|apto para todo|tous publics|\
    tous public|tout public|pour tous|livre|l livre|todas as idades|todos os publicos";
/// Folded phrases that exclude minors without naming an age.
const ADULTS_ONLY: &str = "adult|adults|mature|explicit|no minors|no kids|no children|not for children|\
    not for kids|not suitable|unsuitable|keine jugendfreigabe|nicht jugendfrei|erwachsene|volljahrige|adultos|\
    mayores de edad|adultes|interdit aux mineurs|maiores de idade|proibido para menores";

/// An age rating in a form that is comparable across countries.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum AgeRating {
    /// The minimum age in years, whether enforced or recommended. Exceptions for accompanied minors are ignored.
    From(u8),
    /// PG has no minimum age, but is not a rating for children either.
    ParentalGuidance,
}

impl AgeRating {
    /// Returns `None` for an empty or unknown rating, such as "NR". `country` is the venue's ISO 3166 code.
    pub(crate) fn parse(text: &str, country: &str) -> Option<Self> {
        let folded = fold(text);
        let words: Vec<&str> = folded.split(' ').skip_while(|word| LABELS.contains(word)).collect();
        let padded = format!(" {} ", words.join(" "));
        let position = |phrase: &str| padded.find(&format!(" {phrase} "));
        let age = highest_minimum_age(&words, text.contains('/'));
        // "Children 6+" and "All ages until 9 PM, then 21+" do have a minimum age.
        let is_qualified =
            matches!(words[..], ["family" | "kids" | "children" | "everyone", ..]) || words.contains(&"then");
        if ALL_AGES.split('|').any(|phrase| position(phrase) == Some(0)) {
            return Some(Self::From(age.filter(|_age| is_qualified).unwrap_or(0)));
        }
        let by_letters = match words[..] {
            ["nc", "17", ..] | ["nc17" | "x" | "xxx", ..] | ["c" | "d"] => Some(18),
            ["a"] if country == "IN" => Some(18),
            ["r"] | ["ma"] => Some(17),
            ["r", ..] if age.is_none() => Some(17),
            ["m"] => Some(15),
            ["b" | "ua"] | ["u", "a"] => Some(12),
            ["g" | "u" | "uc" | "tp" | "atp", ..]
            | ["a" | "aa" | "al" | "l" | "y" | "apta" | "oa"]
            | ["o", "a"] => Some(0),
            _ => None,
        };
        if let Some(age) = by_letters.max(age) {
            return Some(Self::From(age));
        }
        if matches!(words[..], ["pg", ..] | ["parental", "guidance", ..]) {
            return Some(Self::ParentalGuidance);
        }
        ADULTS_ONLY.split('|').any(|phrase| position(phrase).is_some()).then_some(Self::From(18))
    }

    pub(crate) const fn minimum_age(self) -> u8 {
        match self {
            Self::From(age) => age,
            Self::ParentalGuidance => 0,
        }
    }
}

/// Of several ratings, as in "FSK 12 / PG-13", the strictest counts. The end of a range, as in "ages 3-8", does not.
fn highest_minimum_age(words: &[&str], is_list: bool) -> Option<u8> {
    let number = |word: &str| word.trim_matches(|c: char| !c.is_ascii_digit()).parse::<u8>().ok();
    let ages = words.iter().enumerate().filter_map(|(at, word)| {
        let ends_range = match words[..at] {
            [.., start, "to" | "bis" | "a"] | [.., start] => !is_list && start.parse::<u8>().is_ok(),
            [] => false,
        };
        let is_months = words[at..]
            .iter()
            .take(3)
            .any(|unit| ["month", "monat", "mes", "mois"].iter().any(|start| unit.starts_with(start)));
        let age = number(word).filter(|_age| !ends_range)?;
        Some(if is_months { age / 12 } else { age }).filter(|age| *age <= AGE_MAX)
    });
    ages.max()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ratings_are_read_as_sellers_enter_them() {
        for (expected, texts) in [
            (None, "|NR|General admission|Not rated|Unrated|TBC|N/A|2027"),
            (Some(AgeRating::ParentalGuidance), "PG|pg|Rated PG for mild peril|TV-PG"),
            (Some(AgeRating::From(0)), "G|U|TP|A|0+|FSK 0|FSK0|ab 0|o. A.|All ages|All-Ages (21+ to drink)"),
            (Some(AgeRating::From(0)), "Apta para todos los públicos|Ohne Altersbeschränkung|6-18 months"),
            (Some(AgeRating::From(0)), "Livre|L|L - Livre|Classificação indicativa: livre|Todas as idades"),
            (Some(AgeRating::From(0)), "Tous publics|Tout public|dès 6 mois"),
            (Some(AgeRating::From(18)), "Réservé aux adultes|Interdit aux mineurs|Proibido para menores"),
            (Some(AgeRating::From(3)), "Ages 3-8|3 to 14|3+|ab 3 Jahren|Children 3+|de 3 a 6 años"),
            (
                Some(AgeRating::From(12)),
                "12A|FSK 12|FSK ab 12 (ab 6 mit Eltern)|+12|No recomendada a menores de 12",
            ),
            (Some(AgeRating::From(13)), "PG-13|PG13|pg 13|FSK 12 / PG-13|R-13"),
            (Some(AgeRating::From(15)), "15|MA15+|M|B15|12/15"),
            (Some(AgeRating::From(16)), "ab 16|16+|Under 16s with an adult"),
            (Some(AgeRating::From(17)), "R|Rated R|R for violence|TV-MA"),
            (
                Some(AgeRating::From(18)),
                "NC-17|18+|R18|X|Adults only|Keine Jugendfreigabe|Not suitable for children",
            ),
            (
                Some(AgeRating::From(21)),
                "21+|General admission 21+|Everyone must be 21+|21 and over|Ages 21 & up|All ages until 9, then 21+",
            ),
        ] {
            for text in texts.split('|') {
                assert_eq!(AgeRating::parse(text, "US"), expected, "{text:?}");
            }
        }
        assert_eq!(AgeRating::parse("A", "IN"), Some(AgeRating::From(18)));
    }
}
