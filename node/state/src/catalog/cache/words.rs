//! Published events by the words of their text, so that a search for a rare word reads only its matches.

use std::collections::BTreeSet;

use marquee_ledger::EventId;
use marquee_search::matching::{Document, Query};

use super::event_scopes::set_membership;

/// A word with more entries is common enough for a scan to fill a page quickly.
const RARE_WORD_ENTRIES_MAX: usize = 2_000;

/// Each entry has the first bytes of a word, and an event.
#[derive(Default)]
pub(in crate::catalog) struct WordIndex(BTreeSet<(u128, EventId)>);

impl WordIndex {
    pub(super) fn set_indexed(&mut self, event: EventId, document: &Document, is_present: bool) {
        for word in document.words() {
            set_membership(&mut self.0, (word_key(word, 0), event), is_present);
        }
    }

    /// Returns the query's rarest prefix and the events that may have it, or `None` if no prefix is rare.
    pub(in crate::catalog) fn rarest<'q>(&self, query: &'q Query) -> Option<(&'q str, BTreeSet<EventId>)> {
        let entries = |prefix: &str| {
            self.0.range((word_key(prefix, 0), EventId(0))..=(word_key(prefix, u8::MAX), EventId(u128::MAX)))
        };
        let mut rarest = None;
        let mut fewest = RARE_WORD_ENTRIES_MAX + 1;
        for prefix in query.prefixes() {
            let count = entries(prefix).take(fewest).count();
            if count < fewest {
                rarest = Some(prefix);
                fewest = count;
            }
        }
        rarest.map(|prefix| (prefix, entries(prefix).map(|(_word, event)| *event).collect()))
    }
}

fn word_key(word: &str, padding: u8) -> u128 {
    let mut key = [padding; 16];
    let length = word.len().min(key.len());
    key[..length].copy_from_slice(&word.as_bytes()[..length]);
    u128::from_be_bytes(key)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rarest_word_selects_the_candidates() {
        let mut index = WordIndex::default();
        let rare = Document::new(["Film Donaudampfschifffahrt 神隠し"]);
        for event in 1..3_000 {
            index.set_indexed(EventId(event), &Document::new(["Film"]), true);
        }
        for (is_present, expected) in [(true, BTreeSet::from([EventId(0)])), (false, BTreeSet::new())] {
            index.set_indexed(EventId(0), &rare, is_present);
            for text in ["film DON", "donaudampfschifffahrt film", "神隠"] {
                assert_eq!(index.rarest(&Query::new(text)).unwrap().1, expected, "{text}");
            }
        }
        assert_eq!(index.rarest(&Query::new("film")), None);
    }
}
