//! Finds misspelled names in the sales index, which stores nothing for that purpose.
//!
//! A term is a name without its spaces, so the first pass looks up the whole text with up to one typo in each word. Its
//! cost hardly depends on the number of orders. The second pass reads the postings of single words, which finds names
//! despite a nickname, a middle name or a title. It reads only a few if the first pass has found a close name.

#[cfg(test)]
mod tests;

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use marquee_ledger::FatalError;
use marquee_state::sales_index::SalesIndex;
use marquee_state::sales_index::views::names::{NameEntry, NameList};
use marquee_state::sales_index::views::terms::term;

use super::name_cost::{NameScorer, ONE_TYPO};

/// The lookups of a pass, and the postings of its phrases or of one word, in one list.
const BUDGET_PER_LIST: usize = 5_000;
/// The same for all lists together.
const BUDGET: usize = 100_000;
/// The postings of one prefix, unless the second pass has to read all.
const POSTINGS_PER_PREFIX: usize = 100;
/// The letters that a typo may have dropped or replaced: Latin, Greek, Cyrillic, Hebrew and Arabic.
const ALPHABETS: [RangeInclusive<char>; 5] =
    ['a'..='z', 'α'..='ω', 'а'..='я', '\u{5d0}'..='\u{5ea}', '\u{627}'..='\u{64a}'];

/// The performance or package of a posting.
pub(crate) struct Subject {
    /// The folded title.
    pub(crate) title: String,
    /// Breaks ties. The lowest comes first.
    pub(crate) remoteness: u64,
}

pub(crate) struct Candidate {
    pub(crate) cost: u32,
    pub(crate) remoteness: u64,
    pub(crate) entry: NameEntry,
}

/// Returns the subject with an id, or `None` if the search must leave out its postings.
pub(crate) type SubjectReader<'r> = &'r dyn Fn(u128) -> Result<Option<Subject>, FatalError>;

/// Returns the exact and similar matches in `lists`, closest first. An order occurs once for each matching person.
pub(crate) fn rank_names(
    index: &SalesIndex,
    lists: &[NameList],
    scorer: &mut NameScorer,
    read_subject: SubjectReader<'_>,
) -> Result<Vec<Candidate>, FatalError> {
    let words = scorer.words.clone();
    let mut search = Search {
        index,
        scorer,
        read_subject,
        budget: BUDGET_PER_LIST.min(BUDGET / lists.len().max(1)),
        lookups_left: 0,
        subjects: BTreeMap::new(),
        found: Vec::new(),
    };
    for &list in lists {
        search.lookups_left = search.budget;
        let mut prefixes = search.scorer.exact.phrases.clone();
        for first in 0..words.len() {
            prefixes.extend(search.spellings(list, &[&words[first..], &words[..first]].concat())?);
        }
        search.read(list, &prefixes, POSTINGS_PER_PREFIX)?;
    }
    let has_close_name = search.found.iter().any(|candidate| candidate.cost <= ONE_TYPO);
    for &list in lists.iter().filter(|_list| words.len() > 1) {
        search.lookups_left = search.budget;
        for word in words.iter().filter(|word| word.len() > 1) {
            if has_close_name {
                search.read(list, &[term(word)], POSTINGS_PER_PREFIX)?;
            } else {
                let prefixes = search.spellings(list, std::slice::from_ref(word))?;
                search.read(list, &prefixes, usize::MAX)?;
            }
        }
    }
    let mut found = search.found;
    found.sort_by_key(|candidate| {
        (candidate.cost, candidate.remoteness, candidate.entry.id, candidate.entry.parent)
    });
    found.dedup_by(|one, other| {
        (one.entry.id, one.entry.parent, &one.entry.person)
            == (other.entry.id, other.entry.parent, &other.entry.person)
    });
    Ok(found)
}

struct Search<'s> {
    index: &'s SalesIndex,
    scorer: &'s mut NameScorer,
    read_subject: SubjectReader<'s>,
    /// One list's share of [`BUDGET`].
    budget: usize,
    lookups_left: usize,
    subjects: BTreeMap<u128, Option<Subject>>,
    found: Vec<Candidate>,
}

impl Search<'_> {
    /// Returns the term prefixes in the list that spell `words` with up to one typo in each. The typed spelling is first.
    fn spellings(&mut self, list: NameList, words: &[String]) -> Result<Vec<Vec<u8>>, FatalError> {
        let mut stems = vec![String::new()];
        for (count, word) in words.iter().enumerate() {
            let mut longer = Vec::new();
            for stem in &stems {
                // Most stems with a typo are accidents, which the next word's first letter rules out cheaply.
                let intact = usize::from(*stem != words[..count].concat());
                for variant in self.variants(list, stem, word, intact)? {
                    if !longer.contains(&variant) && self.exists(list, &variant)? {
                        longer.push(variant);
                    }
                }
            }
            stems = longer;
        }
        Ok(stems.iter().map(String::as_str).map(term).collect())
    }

    /// Returns `stem` followed by `word`, and by each typo of it behind its first `intact` letters. It stops at the first
    /// letter with which no term continues, because a later typo cannot repair that.
    fn variants(
        &mut self,
        list: NameList,
        stem: &str,
        word: &str,
        intact: usize,
    ) -> Result<Vec<String>, FatalError> {
        let mut variants = vec![format!("{stem}{word}")];
        let length = word.chars().count();
        let alphabet =
            ALPHABETS.into_iter().find(|letters| word.contains(|letter: char| letters.contains(&letter)));
        let offsets = word.char_indices().map(|(offset, _letter)| offset).chain([word.len()]);
        for offset in offsets.skip(intact).filter(|_offset| length > 1) {
            let head = format!("{stem}{}", &word[..offset]);
            if !self.exists(list, &head)? {
                break;
            }
            let letters = || alphabet.clone().into_iter().flatten();
            let mut rest = word[offset..].chars();
            variants.extend(letters().map(|letter| format!("{head}{letter}{}", rest.as_str())));
            // Too little would remain of a shorter word.
            let Some(current) = rest.next().filter(|_letter| length > 2) else { continue };
            variants.extend(letters().map(|letter| format!("{head}{letter}{}", rest.as_str())));
            variants.push(format!("{head}{}", rest.as_str()));
            if let Some(next) = rest.next() {
                variants.push(format!("{head}{next}{current}{}", rest.as_str()));
            }
        }
        Ok(variants)
    }

    fn exists(&mut self, list: NameList, text: &str) -> Result<bool, FatalError> {
        self.lookups_left = self.lookups_left.saturating_sub(1);
        Ok(self.lookups_left > 0 && self.index.has_name(list, &term(text))?)
    }

    /// Scores up to `limit` postings of each prefix, within the budget.
    fn read(&mut self, list: NameList, prefixes: &[Vec<u8>], limit: usize) -> Result<(), FatalError> {
        let mut postings_left = self.budget;
        let mut seen = BTreeSet::new();
        for prefix in prefixes.iter().filter(|prefix| seen.insert(*prefix)) {
            for entry in self.index.names(list, prefix, limit.min(postings_left))? {
                postings_left -= 1;
                let subject = match self.subjects.entry(entry.parent) {
                    Entry::Occupied(known) => known.into_mut(),
                    Entry::Vacant(unknown) => unknown.insert((self.read_subject)(entry.parent)?),
                };
                if let Some(subject) = subject
                    && let Some(cost) = self.scorer.cost(&entry.person, &subject.title)
                {
                    self.found.push(Candidate { cost, remoteness: subject.remoteness, entry });
                }
            }
        }
        Ok(())
    }
}
