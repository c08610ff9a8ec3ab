//! Orders by the names and e-mail addresses in them.
//!
//! A *term* is an e-mail address, or a name from one of its words on, without separators: Anna Meyer-Schmidt has
//! `annameyerschmidt`, `meyerschmidt` and `schmidt`. Hyphens and spaces in a query therefore make no difference.
//!
//! | key | value |
//! |---|---|
//! | term, 0, [`Recency`], the person's number from 1, or 0 for the only one | performance, folded name, line feed, folded e-mail address |

use marquee_ledger::{FatalError, Order, PerformanceId};
use marquee_search::fold::fold;

use super::View;
use super::orders::{Recency, recency};
use crate::sales_index::entries::Entries;
use crate::sales_index::{IndexRow, Scope, bytes_at, id_at};

/// Longer terms share a key prefix, and the posting's value tells them apart.
const TERM_BYTES_MAX: usize = 32;
/// Bounds the postings of an absurd name.
const NAME_WORDS_MAX: usize = 64;

/// A buyer, ticket holder, recipient of a transfer or addressee of a bill.
#[derive(Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Person {
    /// The folded name. May be empty.
    pub name: String,
    /// The folded e-mail address. May be empty.
    pub email: String,
}

impl Person {
    /// Returns the people by whom staff find an order.
    #[must_use]
    pub fn all_of(order: &Order) -> Vec<Self> {
        let mut people = Vec::new();
        let mut add = |name: &str, email: &str| {
            let person = Self { name: fold(name), email: fold(email) };
            if !people.contains(&person) {
                people.push(person);
            }
        };
        add(&order.buyer.name, &order.buyer.email);
        for ticket in &order.tickets {
            for holder in ticket.gift.iter().map(|gift| &gift.holder).chain(&ticket.offered) {
                add(&holder.name, &holder.email);
            }
        }
        if let Some(addressee) =
            order.details.as_ref().and_then(|details| details.billing_address.trim().lines().next())
        {
            add(addressee, "");
        }
        people
    }

    /// Returns the terms under which the person is posted.
    #[must_use]
    pub fn terms(&self) -> Vec<Vec<u8>> {
        word_suffixes(&self.name)
            .chain([self.email.as_str()])
            .filter(|text| !text.is_empty())
            .map(term)
            .collect()
    }
}

/// A row of [`View::Terms`].
#[derive(Debug)]
#[non_exhaustive]
pub struct Posting {
    /// The term, followed by a zero byte.
    pub term: Vec<u8>,
    /// The order's time of sale and id.
    pub order: Recency,
    /// The order's performance.
    pub performance: PerformanceId,
    /// Lets a search reject the row without reading the order.
    pub person: Person,
    /// Whether the order has more than this person.
    pub has_other_people: bool,
}

impl Posting {
    /// Decodes a row.
    ///
    /// # Errors
    /// Fails on a corrupt row.
    pub fn decode(row: &IndexRow) -> Result<Self, FatalError> {
        let term_bytes = row.key().len().saturating_sub(size_of::<Recency>() + size_of::<u16>());
        let performance = PerformanceId(id_at(row.value(), 0)?);
        let text = String::from_utf8_lossy(&row.value()[size_of::<u128>()..]);
        let (name, email) = text.split_once('\n').unwrap_or_default();
        Ok(Self {
            term: row.key()[..term_bytes].to_vec(),
            order: bytes_at(row.key(), term_bytes)?,
            performance,
            person: Person { name: name.to_owned(), email: email.to_owned() },
            has_other_people: !row.key().ends_with(&[0, 0]),
        })
    }
}

pub(super) fn post_order(entries: &mut Entries, order: &Order, scope: Scope) {
    let (position, performance) = (recency(order.placed_at_ms, order.id), order.performance.0.to_be_bytes());
    let people = Person::all_of(order);
    for (number, person) in (u16::from(people.len() > 1)..=u16::MAX).zip(&people) {
        for term in person.terms() {
            let value = [&performance[..], person.name.as_bytes(), b"\n", person.email.as_bytes()].concat();
            entries.post(View::Terms, scope, &[&term, &[0], &position, &number.to_be_bytes()], value);
        }
    }
}

/// Returns the term of a folded text. A prefix of the text yields a prefix of its term.
#[must_use]
pub fn term(text: &str) -> Vec<u8> {
    let mut term = join_words(text).into_bytes();
    term.truncate(TERM_BYTES_MAX);
    term
}

/// Removes the spaces from a folded text, and gives `ü` and `ue` and the like the same spelling.
#[must_use]
pub fn join_words(text: &str) -> String {
    let (mut joined, mut previous) = (String::with_capacity(text.len()), ' ');
    for letter in text.chars() {
        if letter != ' ' && !spells_umlaut(previous, letter) {
            // Both forms of the Greek sigma have the same capital.
            joined.push(if letter == 'ς' { 'σ' } else { letter });
            previous = letter;
        }
    }
    joined
}

/// Returns whether two letters are the ASCII spelling of ä, ö, ø, ü or å, which fold to the first of them.
#[must_use]
pub const fn spells_umlaut(first: char, second: char) -> bool {
    matches!((first, second), ('a' | 'o' | 'u', 'e') | ('a', 'a'))
}

/// Returns a folded name from each of its words on. In an unspaced script, each character may start a word.
pub fn word_suffixes(name: &str) -> impl Iterator<Item = &str> {
    let mut previous = ' ';
    let starts = name.char_indices().filter(move |&(_offset, letter)| {
        let before = std::mem::replace(&mut previous, letter);
        // Folding splits a Korean syllable, and these are its vowel and final consonant.
        !matches!(letter, ' ' | '\u{1160}'..='\u{11ff}')
            && (before == ' ' || is_unspaced_script(before) || is_unspaced_script(letter))
    });
    starts.take(NAME_WORDS_MAX).map(move |(offset, _letter)| &name[offset..])
}

/// Returns whether a folded letter is Thai, Lao, Burmese, Korean, Khmer, Japanese or Chinese. Names in these
/// scripts are often written without a space.
#[must_use]
pub const fn is_unspaced_script(letter: char) -> bool {
    matches!(
        letter,
        '\u{e00}'..='\u{eff}'
            | '\u{1000}'..='\u{109f}'
            | '\u{1100}'..='\u{11ff}'
            | '\u{1780}'..='\u{17ff}'
            | '\u{2e80}'..='\u{9fff}'
            | '\u{f900}'..='\u{faff}'
            | '\u{20000}'..='\u{3ffff}'
    )
}
