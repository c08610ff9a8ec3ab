//! Orders by the names and e-mail addresses in them.
//!
//! A *term* is an e-mail address, or a name from one of its words on, without separators: Anna Meyer-Schmidt has
//! `annameyerschmidt`, `meyerschmidt` and `schmidt`. Hyphens and spaces in a query therefore make no difference.
//!
//! A name is posted under its venue. An e-mail address is posted under the seller alone, so that one lookup finds a
//! customer's orders at all venues.
//!
//! | key | value |
//! |---|---|
//! | term, 0, [`Recency`], the person's number | performance, folded name, line feed, folded e-mail address |
//! | term, 0, 0, a [customer's key](super::customers) | the customer's sums |

use std::collections::BTreeSet;

use marquee_ledger::tickets::attendees::Attendees;
use marquee_ledger::{FatalError, Order, OrderId, PerformanceId};
use marquee_search::fold::fold;

use super::View;
use super::orders::{Recency, recency};
use crate::sales_index::entries::Entries;
use crate::sales_index::{Direction, IndexRow, IndexRows, KeyRange, SalesIndex, Scope, bytes_at, id_at};

/// Longer terms share a key prefix, and the posting's value tells them apart.
const TERM_BYTES_MAX: usize = 32;
/// The length of a key after its term and the zero byte.
const KEY_TAIL_BYTES: usize = size_of::<Recency>() + size_of::<u16>();
/// Bounds the postings of an absurd name.
const NAME_WORDS_MAX: usize = 64;
/// Bounds the folded name, which each of its postings repeats. Folding can multiply a name's length.
const NAME_BYTES_MAX: usize = 256;
/// The number of the attendee of an order's first ticket. The people in the order itself have lower numbers.
const FIRST_ATTENDEE: u16 = 0x8000;
/// Replaces the venue in the key of an e-mail address. No venue has this number.
pub(super) const ANY_VENUE: u32 = u32::MAX;
/// Follows the term and its zero byte in the key of a customer's sums. The [`Recency`] of an order starts with 255.
pub(super) const SUMS_MARKER: u8 = 0;

/// A buyer, ticket holder, attendee, recipient of a transfer or addressee of a bill.
#[derive(Debug, PartialEq, Eq)]
pub struct Person {
    /// The folded name. May be empty.
    pub name: String,
    /// The folded e-mail address. May be empty.
    pub email: String,
}

impl Person {
    /// Folds a name and an e-mail address, and truncates an overlong name.
    #[must_use]
    pub fn new(name: &str, email: &str) -> Self {
        let mut name = fold(name);
        while name.len() > NAME_BYTES_MAX {
            name.pop();
        }
        Self { name, email: fold(email) }
    }

    /// Returns the people by whom staff find an order.
    #[must_use]
    pub(crate) fn all_of(order: &Order) -> Vec<Self> {
        let mut people = Vec::new();
        for person in contacts(order).map(|(name, email)| Self::new(name, email)) {
            if !people.contains(&person) {
                people.push(person);
            }
        }
        people
    }

    /// Like `all_of`, followed by the order's attendees.
    #[must_use]
    pub fn with_attendees(order: &Order, attendees: &Attendees) -> Vec<Self> {
        let mut people = Self::all_of(order);
        people.extend(attendees.named().map(|(_index, name)| Self::new(name, "")));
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

    /// Returns the value of a posting. `parent` is the id of a performance or package.
    pub(super) fn encode(&self, parent: u128) -> Vec<u8> {
        [&parent.to_be_bytes()[..], self.name.as_bytes(), b"\n", self.email.as_bytes()].concat()
    }

    /// The inverse of [`encode`](Self::encode).
    pub(super) fn decode(value: &[u8]) -> Result<(u128, Self), FatalError> {
        let parent = id_at(value, 0)?;
        let text = String::from_utf8_lossy(&value[size_of::<u128>()..]);
        let (name, email) = text.split_once('\n').unwrap_or_default();
        Ok((parent, Self { name: name.to_owned(), email: email.to_owned() }))
    }
}

/// A row of [`View::Terms`].
#[derive(Debug)]
pub struct Posting {
    /// The term, followed by a zero byte.
    pub term: Vec<u8>,
    /// The order's time of sale and id.
    pub order: Recency,
    /// The order's performance.
    pub performance: PerformanceId,
    /// Lets a search reject the row without reading the order.
    pub person: Person,
}

impl Posting {
    /// Decodes only the [`order`](Self::order) of a row.
    ///
    /// # Errors
    /// Fails on a corrupt row.
    pub fn order_of(row: &IndexRow) -> Result<Recency, FatalError> {
        bytes_at(row.key(), row.key().len().saturating_sub(KEY_TAIL_BYTES))
    }

    /// Decodes a row.
    ///
    /// # Errors
    /// Fails on a corrupt row.
    pub fn decode(row: &IndexRow) -> Result<Self, FatalError> {
        let term_bytes = row.key().len().saturating_sub(KEY_TAIL_BYTES);
        let (performance, person) = Person::decode(row.value())?;
        Ok(Self {
            term: row.key()[..term_bytes].to_vec(),
            order: Self::order_of(row)?,
            performance: PerformanceId(performance),
            person,
        })
    }
}

/// The postings of [`View::Terms`] that belong to some scopes, in ascending order.
pub struct TermRows<'s> {
    rows: IndexRows,
    scopes: &'s [Scope],
}

impl Iterator for TermRows<'_> {
    type Item = Result<IndexRow, FatalError>;

    fn next(&mut self) -> Option<Self::Item> {
        let scopes = self.scopes;
        let select = |row: IndexRow| -> Result<Option<IndexRow>, FatalError> {
            if row.key().iter().skip_while(|byte| **byte != 0).nth(1) == Some(&SUMS_MARKER) {
                return Ok(None);
            }
            let scope = Scope::new(PerformanceId(id_at(row.value(), 0)?).partition(), row.scope.seller);
            Ok((scope == row.scope || scopes.contains(&scope)).then_some(row))
        };
        self.rows.find_map(|row| row.and_then(select).transpose())
    }
}

impl SalesIndex {
    /// Scans the names and e-mail addresses in the orders of `scopes`.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn scan_terms<'s>(&self, scopes: &'s [Scope], keys: &KeyRange) -> Result<TermRows<'s>, FatalError> {
        let stored = [scopes, email_scopes(scopes).as_slice()].concat();
        Ok(TermRows { rows: self.scan(View::Terms, &stored, keys, Direction::Ascending)?, scopes })
    }

    /// Passes the orders of a buyer that are behind the position `after` to `on_order`, until it returns `false`. They
    /// include the orders of e-mail addresses that differ only in accents, umlaut spelling or punctuation.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row, or with the error of `on_order`.
    pub fn for_each_order_of_buyer(
        &self,
        scopes: &[Scope],
        email: &str,
        after: &Recency,
        on_order: &mut dyn FnMut(Recency) -> Result<bool, FatalError>,
    ) -> Result<(), FatalError> {
        self.for_each_row_of_buyer(scopes, email, after, &mut |row| on_order(Posting::order_of(row)?))
    }

    /// Returns up to `limit` distinct folded names of the buyers that
    /// [`for_each_order_of_buyer`](Self::for_each_order_of_buyer) finds. It reads no orders.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn buyer_names(
        &self,
        scopes: &[Scope],
        email: &str,
        limit: usize,
    ) -> Result<BTreeSet<String>, FatalError> {
        let mut names = BTreeSet::new();
        self.for_each_row_of_buyer(scopes, email, &Recency::default(), &mut |row| {
            names.insert(Person::decode(row.value())?.1.name);
            Ok(names.len() < limit)
        })?;
        Ok(names)
    }

    fn for_each_row_of_buyer(
        &self,
        scopes: &[Scope],
        email: &str,
        after: &Recency,
        on_row: &mut dyn FnMut(&IndexRow) -> Result<bool, FatalError>,
    ) -> Result<(), FatalError> {
        let email = fold(email);
        let joined = join_words(&email);
        let prefix = [term(&email), vec![0]].concat();
        let keys = KeyRange::prefixed(&prefix)
            .starting_at(&[&prefix[..], &[SUMS_MARKER + 1][..]].concat())
            .above(&[&prefix[..], &after[..], &[u8::MAX; 2][..]].concat());
        let rows = TermRows {
            rows: self.scan(View::Terms, &email_scopes(scopes), &keys, Direction::Ascending)?,
            scopes,
        };
        for row in rows {
            let row = row?;
            // The buyer is the first person.
            let is_buyer = matches!(row.key(), [.., 0, 0])
                && (joined.len() < TERM_BYTES_MAX
                    || join_words(&Posting::decode(&row)?.person.email) == joined);
            if is_buyer && !on_row(&row)? {
                break;
            }
        }
        Ok(())
    }
}

/// Returns the scopes under which the e-mail addresses of `scopes` are posted.
pub(super) fn email_scopes(scopes: &[Scope]) -> Vec<Scope> {
    let mut sellers = Vec::new();
    for scope in scopes.iter().map(|scope| Scope::new(ANY_VENUE, scope.seller)) {
        if !sellers.contains(&scope) {
            sellers.push(scope);
        }
    }
    sellers
}

/// Returns the names and e-mail addresses in an order, unfolded and with the buyer's first.
fn contacts(order: &Order) -> impl Iterator<Item = (&str, &str)> {
    let holders = order.tickets.iter().flat_map(|ticket| {
        ticket.transferred.iter().map(|transferred| &transferred.holder).chain(&ticket.offered)
    });
    let addressee = order.details.as_ref().and_then(|details| details.billing_address.trim().lines().next());
    std::iter::once((order.buyer.name.as_str(), order.buyer.email.as_str()))
        .chain(holders.map(|holder| (holder.name.as_str(), holder.email.as_str())))
        .chain(addressee.map(|name| (name, "")))
}

pub(super) fn post_order(entries: &mut Entries, order: &Order, counterpart: Option<&Order>, scope: Scope) {
    if counterpart.is_some_and(|counterpart| contacts(order).eq(contacts(counterpart))) {
        return;
    }
    let position = recency(order.placed_at_ms, order.id);
    let people = Person::all_of(order);
    for (number, person) in (0..=u16::MAX).zip(&people) {
        let names = word_suffixes(&person.name).map(|name| (name, scope));
        let email = (person.email.as_str(), Scope::new(ANY_VENUE, scope.seller));
        for (text, scope) in names.chain([email]).filter(|(text, _scope)| !text.is_empty()) {
            let value = person.encode(order.performance.0);
            entries.post(View::Terms, scope, &[&term(text), &[0], &position, &number.to_be_bytes()], value);
        }
    }
}

pub(super) fn post_attendees(entries: &mut Entries, order: OrderId, attendees: &Attendees, scope: Scope) {
    let position = recency(attendees.placed_at_ms, order);
    for (index, name) in attendees.named() {
        let person = Person::new(name, "");
        let number = FIRST_ATTENDEE + u16::from(index);
        for text in word_suffixes(&person.name) {
            let value = person.encode(attendees.performance.0);
            entries.post(View::Terms, scope, &[&term(text), &[0], &position, &number.to_be_bytes()], value);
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
    let mut joined = String::with_capacity(text.len());
    let mut previous = ' ';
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn overlong_names_are_cut_between_characters() {
        assert_eq!(Person::new(&"山".repeat(200), "").name, "山".repeat(NAME_BYTES_MAX / 3));
    }
}
