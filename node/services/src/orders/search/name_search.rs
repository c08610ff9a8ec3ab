//! Finds people in the [terms](marquee_state::sales_index::views::terms) of the sales index.
//!
//! A person matches as a *phrase* if a term starts with all keywords, in any rotation ("Müller, Jörg"). These postings
//! are adjacent. Otherwise the keywords may be *scattered*: each starts a term ("Anna Schmidt" for Anna Meyer-Schmidt).
//! These matches are among the postings of the rarest keyword.

use marquee_ledger::FatalError;
use marquee_search::fold::fold;
use marquee_state::sales_index::views::orders::Recency;
use marquee_state::sales_index::views::terms::{Person, Posting, term};
use marquee_state::sales_index::{KeyRange, SalesIndex, Scope};

use super::keywords::{Keywords, NAME_KEYWORDS_MAX, SHORT_KEYWORD_CHARS_MAX};

/// The approximate cost of a lookup, in adjacent postings.
const POSTINGS_PER_LOOKUP: usize = 4;

/// How a person matches. The better match sorts first.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum NameMatch {
    /// Holds the first matching term, as in [`Posting::term`].
    Phrase(Vec<u8>),
    Scattered,
}

pub(crate) struct NameSearch {
    keywords: Keywords,
    /// The term prefixes of phrase matches, in ascending order.
    pub(crate) phrases: Vec<Vec<u8>>,
    /// The term prefixes that a scattered match has. Empty for a single keyword and for an e-mail address.
    pub(crate) words: Vec<Vec<u8>>,
}

impl NameSearch {
    pub(crate) fn new(text: &str) -> Self {
        let keywords = Keywords::new(text);
        let mut phrases = Vec::new();
        let mut words = Vec::new();
        if let Some(email) = text.split_whitespace().find(|word| word.contains('@')) {
            phrases.push(term(&fold(email)));
        } else {
            phrases.extend(keywords.rotations().map(|phrase| term(&phrase)));
            if phrases.len() > 1 {
                words.extend(keywords.words().iter().take(NAME_KEYWORDS_MAX).map(|word| term(word)));
            }
        }
        phrases.retain(|phrase| !phrase.is_empty());
        phrases.sort_unstable();
        Self { keywords, phrases, words }
    }

    pub(crate) fn check(&self, person: &Person) -> Option<NameMatch> {
        let terms = person.terms();
        let as_phrase =
            terms.iter().filter(|term| self.phrases.iter().any(|phrase| term.starts_with(phrase))).min();
        let is_scattered = !self.words.is_empty()
            && self.words.iter().all(|word| terms.iter().any(|term| term.starts_with(word)));
        let found = match as_phrase {
            Some(term) => NameMatch::Phrase([&term[..], &[0]].concat()),
            None if is_scattered => NameMatch::Scattered,
            None => return None,
        };
        self.keywords.matches_people(String::new(), std::slice::from_ref(person)).then_some(found)
    }

    /// Like [`check`](Self::check), for a person who was found under a prefix. A single short keyword may start a name
    /// here, because it cannot mean a row or seat.
    pub(crate) fn suggests(&self, person: &Person) -> bool {
        matches!(self.keywords.words(), [word] if word.chars().count() <= SHORT_KEYWORD_CHARS_MAX)
            || self.check(person).is_some()
    }

    /// Returns the prefix with the fewest postings among those that all scattered matches have.
    pub(crate) fn rarest_word(
        &self,
        index: &SalesIndex,
        scopes: &[Scope],
    ) -> Result<Option<&[u8]>, FatalError> {
        let mut scans = Vec::new();
        for word in &self.words {
            scans.push(index.scan_terms(scopes, &KeyRange::prefixed(word))?);
        }
        for turn in (0..scans.len()).cycle() {
            if scans[turn].next().transpose()?.is_none() {
                return Ok(Some(self.words[turn].as_slice()));
            }
        }
        Ok(None)
    }

    /// Returns the first `limit` matching orders behind the position `after`. The postings of each term are sorted by
    /// time, so it skips those of other pages. It reads no orders.
    pub(crate) fn newest_matches(
        &self,
        index: &SalesIndex,
        scopes: &[Scope],
        after: &Recency,
        limit: usize,
    ) -> Result<Vec<Recency>, FatalError> {
        let mut newest = Vec::<Recency>::new();
        for prefix in self.phrases.iter().map(Vec::as_slice).chain(self.rarest_word(index, scopes)?) {
            let mut rows = index.scan_terms(scopes, &KeyRange::prefixed(prefix))?;
            let mut skipped = 0;
            while let Some(row) = rows.next().transpose()? {
                let order = Posting::order_of(&row)?;
                let is_too_old = newest.len() == limit && newest.last() < Some(&order);
                if is_too_old || order <= *after {
                    skipped += 1;
                    // A new scan costs a lookup in each scope, so a few postings are cheaper to read.
                    if skipped > POSTINGS_PER_LOOKUP * scopes.len() {
                        let mut key = Posting::decode(&row)?.term;
                        key.extend(if is_too_old { [u8::MAX; size_of::<Recency>()] } else { *after });
                        key.extend(u16::MAX.to_be_bytes());
                        rows = index.scan_terms(scopes, &KeyRange::prefixed(prefix).above(&key))?;
                        skipped = 0;
                    }
                } else if let Err(rank) = newest.binary_search(&order)
                    && self.check(&Posting::decode(&row)?.person).is_some()
                {
                    newest.insert(rank, order);
                    newest.truncate(limit);
                }
            }
        }
        Ok(newest)
    }

    /// Visits the matching postings whose terms start with `prefix`. It reads no orders.
    pub(crate) fn for_each_match(
        &self,
        index: &SalesIndex,
        scopes: &[Scope],
        prefix: &[u8],
        on_match: &mut dyn FnMut(&Posting, NameMatch),
    ) -> Result<(), FatalError> {
        for row in index.scan_terms(scopes, &KeyRange::prefixed(prefix))? {
            let posting = Posting::decode(&row?)?;
            if let Some(found) = self.check(&posting.person) {
                on_match(&posting, found);
            }
        }
        Ok(())
    }
}
