//! Corrects a misspelled day, time or audience before it is parsed. As a search word, "childern" would be corrected to
//! "children", and would find the adults' film "Children of Men".

use crate::text::QueryChunk;

/// Folded words for conditions. Short ones, and those that are one letter from a common name, are left out.
const CONDITION_WORDS: &str = "tonight tomorrow weekend monday tuesday wednesday thursday friday saturday sunday \
    morning matinee afternoon evening midnight children childrens family families toddlers teenagers \
    ubermorgen wochenende montag dienstag mittwoch donnerstag freitag samstag sonntag vormittag vormittags nachmittag \
    nachmittags kinder kindern familie familien kinderfilm kinderfilme manana miercoles jueves viernes sabado domingo \
    infantil infantiles familia";
const INFORMAL_SPELLINGS: &[(&str, &str)] = &[
    ("tonite", "tonight"),
    ("2nite", "tonight"),
    ("2night", "tonight"),
    ("nite", "night"),
    ("tmrw", "tomorrow"),
    ("tmr", "tomorrow"),
    ("wknd", "weekend"),
    ("kidz", "kids"),
];
/// A shorter word is one letter from too many others, as "Frida" is from "Friday".
const LETTERS_MIN: usize = 6;

/// Leaves quoted and indexed words as they are.
pub(crate) fn correct(chunks: &mut [QueryChunk], is_indexed: &dyn Fn(&str) -> bool) {
    for chunk in chunks.iter_mut().filter(|chunk| chunk.phrase.is_none()) {
        if let [word] = &mut chunk.words[..]
            && let Some(meant) = meant_condition(word).filter(|_meant| !is_indexed(word))
        {
            meant.clone_into(word);
            meant.clone_into(&mut chunk.raw);
        }
    }
}

fn meant_condition(word: &str) -> Option<&'static str> {
    if let Some((_spelling, meant)) = INFORMAL_SPELLINGS.iter().find(|(spelling, _meant)| *spelling == word) {
        return Some(meant);
    }
    let similar = CONDITION_WORDS.split(' ').filter(|known| {
        word.len() >= LETTERS_MIN
            && known.as_bytes().first() == word.as_bytes().first()
            && known.len().abs_diff(word.len()) <= 1
    });
    let closest = similar.min_by_key(|known| strsim::osa_distance(known, word))?;
    let is_misspelled = match strsim::osa_distance(closest, word) {
        0 => false,
        1 => true,
        _ => without_doubled_letters(closest) == without_doubled_letters(word),
    };
    is_misspelled.then_some(closest)
}

fn without_doubled_letters(word: &str) -> Vec<char> {
    let mut letters: Vec<char> = word.chars().collect();
    letters.dedup();
    letters
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::text::parse;

    #[test]
    fn only_unknown_words_close_to_a_condition_are_corrected() {
        for (typed, expected) in [
            ("childern tommorow nachmitag tonite", "children tomorrow nachmittag tonight"),
            ("Frida warning mourning Kinder", "Frida warning mourning Kinder"),
            ("\"childern\"", "childern"),
        ] {
            let mut chunks = parse(typed).unwrap();
            correct(&mut chunks, &|word| word == "mourning");
            assert_eq!(chunks.iter().map(|chunk| chunk.raw.as_str()).collect::<Vec<_>>().join(" "), expected);
        }
    }
}
