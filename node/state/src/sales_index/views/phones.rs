//! Orders, subscribers and customers by phone number. The scopes have no seller, because the rows do not name one.
//!
//! A number is posted under its last digits, which are the same with and without a country code.
//!
//! | view | key |
//! |---|---|
//! | [`View::OrderPhones`] | last digits, order, the performance for an answer or 0 for contact details, all digits |
//! | [`View::SubscriberPhones`] | last digits, renewal, package, all digits |
//! | [`View::CustomerPhones`] | last digits, customer, seller, all digits |

use marquee_ledger::{CustomerId, FatalError, Order, OrderId, OrganizationId, PackageId, RenewalId};

use super::lookup::{ORDERS_PER_NUMBER_MAX, scope};
use crate::sales_index::entries::Entries;
use crate::sales_index::{Direction, KeyRange, SalesIndex, Scope, View, id_at};
use crate::sanitize::normalize_to_ascii;

/// The fewest digits that identify a phone number without its country code.
pub const PHONE_DIGITS_MIN: usize = 6;
/// An international number has up to 15 digits, and a dialing prefix such as 011 may precede it.
const PHONE_DIGITS_MAX: usize = 17;
/// Bounds the postings of a long answer, and the lookups of a long search.
const NUMBERS_PER_TEXT_MAX: usize = 6;
/// A longer run of digits and spaces is not split into numbers, which bounds the work.
const LIST_BYTES_MAX: usize = 100;
const ID_BYTES: usize = size_of::<u128>();

impl SalesIndex {
    /// Returns the newest orders of any seller whose answers or copies of contact details have a phone number of `text`.
    /// Linked orders are found through [`customers_by_phone`](Self::customers_by_phone).
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn orders_by_phone(&self, venues: &[u32], text: &str) -> Result<Vec<OrderId>, FatalError> {
        let owners = self.phone_owners(View::OrderPhones, venues, text)?;
        let mut orders = Vec::from_iter(owners.into_iter().rev().map(|(order, _parent)| OrderId(order)));
        orders.dedup();
        Ok(orders)
    }

    /// Returns the subscribers of any seller who have not renewed, and who have a phone number of `text`.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn subscribers_by_phone(
        &self,
        venues: &[u32],
        text: &str,
    ) -> Result<Vec<(PackageId, RenewalId)>, FatalError> {
        let owners = self.phone_owners(View::SubscriberPhones, venues, text)?;
        Ok(owners.into_iter().map(|(renewal, package)| (PackageId(package), RenewalId(renewal))).collect())
    }

    /// Returns the customers who have a phone number of `text`, each with their seller.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn customers_by_phone(
        &self,
        venues: &[u32],
        text: &str,
    ) -> Result<Vec<(OrganizationId, CustomerId)>, FatalError> {
        let owners = self.phone_owners(View::CustomerPhones, venues, text)?;
        Ok(owners
            .into_iter()
            .map(|(customer, seller)| (OrganizationId(seller), CustomerId(customer)))
            .collect())
    }

    /// Returns the two ids of the matching keys, in ascending order.
    fn phone_owners(&self, view: View, venues: &[u32], text: &str) -> Result<Vec<(u128, u128)>, FatalError> {
        let scopes: Vec<Scope> = venues.iter().copied().map(scope).collect();
        let mut owners = Vec::new();
        for number in phone_numbers(text) {
            let keys = KeyRange::prefixed(last_digits(&number));
            for row in self.scan(view, &scopes, &keys, Direction::Descending)?.take(ORDERS_PER_NUMBER_MAX) {
                let row = row?;
                let id = id_at(row.key(), PHONE_DIGITS_MIN)?;
                let parent = id_at(row.key(), PHONE_DIGITS_MIN + ID_BYTES)?;
                if is_same_number(number.as_bytes(), &row.key()[PHONE_DIGITS_MIN + 2 * ID_BYTES..]) {
                    owners.push((id, parent));
                }
            }
        }
        owners.sort_unstable();
        owners.dedup();
        Ok(owners)
    }
}

/// Returns whether two texts contain the same phone number, in any notation.
#[must_use]
pub fn share_phone_number(first: &str, second: &str) -> bool {
    let others = phone_numbers(second);
    phone_numbers(first)
        .iter()
        .any(|one| others.iter().any(|other| is_same_number(one.as_bytes(), other.as_bytes())))
}

/// Returns the last digits of each phone number in a text, which are the same in any notation.
#[must_use]
pub fn phone_endings(text: &str) -> Vec<String> {
    phone_numbers(text)
        .iter()
        .map(|number| String::from_utf8_lossy(last_digits(number)).into_owned())
        .collect()
}

pub(super) fn post_answers(entries: &mut Entries, order: &Order) {
    for answered in order.details.iter().flat_map(|details| &details.answers) {
        let ids = [order.id.0, order.performance.0];
        post(entries, View::OrderPhones, order.id.partition(), ids, &answered.answer);
    }
}

pub(super) fn post(entries: &mut Entries, view: View, venue: u32, ids: [u128; 2], text: &str) {
    let ids = ids.map(u128::to_be_bytes).concat();
    for number in phone_numbers(text) {
        entries.post(view, scope(venue), &[last_digits(&number), &ids, number.as_bytes()], Vec::new());
    }
}

/// Returns the digits of each phone number in a text, without trunk and international prefixes. A letter ends a number,
/// which cuts off an extension.
fn phone_numbers(text: &str) -> Vec<String> {
    let mut numbers = Vec::new();
    if text.contains('@') || !text.contains(char::is_numeric) {
        return numbers;
    }
    let text = normalize_to_ascii(text);
    // A plus sign begins a number, so it also ends the previous one.
    for written in text.split(|letter: char| !letter.is_ascii_digit() && !" -./()".contains(letter)) {
        // A slash separates two numbers, or an area code from the rest.
        let is_list = written.split('/').all(|part| digits(part).len() > PHONE_DIGITS_MIN);
        for part in written.split(|letter: char| is_list && letter == '/') {
            add_numbers(&mut numbers, part);
        }
    }
    numbers.truncate(NUMBERS_PER_TEXT_MAX);
    numbers
}

/// Adds a number. If it is long enough to be two numbers, also adds the parts around its most central space.
fn add_numbers(numbers: &mut Vec<String>, written: &str) {
    let number = digits(written);
    let length = number.len();
    if (PHONE_DIGITS_MIN..=PHONE_DIGITS_MAX).contains(&length) {
        numbers.push(number);
    }
    if length <= 2 * PHONE_DIGITS_MIN || written.len() > LIST_BYTES_MAX {
        return;
    }
    let halves = written.match_indices(' ').map(|(position, _space)| written.split_at(position));
    let central =
        halves.map(|(left, right)| (digits(left).len().min(digits(right).len()), left, right)).max();
    if let Some((shorter, left, right)) = central
        && shorter > PHONE_DIGITS_MIN
    {
        add_numbers(numbers, left);
        add_numbers(numbers, right);
    }
}

fn digits(written: &str) -> String {
    let mut groups: Vec<&str> = written.split(|letter: char| !letter.is_ascii_digit()).collect();
    groups.retain(|group| !group.is_empty());
    // The trunk prefix in `+44 (0)20` is not dialed.
    if groups.get(1) == Some(&"0") {
        groups.remove(1);
    }
    groups.concat().trim_start_matches('0').to_owned()
}

/// Either number may lack the country code or the area code.
fn is_same_number(first: &[u8], second: &[u8]) -> bool {
    first.ends_with(second) || second.ends_with(first)
}

fn last_digits(number: &str) -> &[u8] {
    &number.as_bytes()[number.len() - PHONE_DIGITS_MIN..]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn phone_numbers_match_in_any_notation() {
        for (stored, typed, is_same) in [
            ("(312) 555-0199", "3125550199", true),
            ("312.555.0199 ext. 12", "+1 312 555 0199", true),
            ("+1 312 555 0199", "555-0199 x7", true),
            ("+44 (0)20 7946 0018", "020 7946 0018", true),
            ("0171/5550123", "0049 171 555 01 23", true),
            ("0171/5550123", "+49 (0) 171 5550123", true),
            ("home 555 0123, cell 555 0199", "Smith 5550199", true),
            ("555 0100 / 555 0199", "555 0100", true),
            ("312 555 0199 312 555 0100", "+1 312 555 0199", true),
            ("312 555 0199 312 555 0100", "+1 312 555 0100", true),
            ("312 555 0199 312 555 0100", "212 555 0100", false),
            ("555-0100 555-0199", "555 0100", true),
            ("555 0100 +49 171 555 0123", "555 0100", true),
            ("0171 5550123 030 1234567", "+49 171 5550123", true),
            ("011 49 171 555 0123", "0171 5550123", true),
            ("312\u{2010}555\u{2011}0199", "3125550199", true),
            ("０３－５５５５－０１９９", "03 5555 0199", true),
            ("0100 555 0199", "٠١٠٠٥٥٥٠١٩٩", true),
            ("312 555 0199", "212 555 0199", false),
            ("312 555 0199", "0199", false),
            ("312 555 0199", "3125550199@example.org", false),
            ("", "", false),
        ] {
            assert_eq!(share_phone_number(stored, typed), is_same, "{typed} for {stored}");
        }
    }
}
