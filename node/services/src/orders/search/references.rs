//! Finds the booking numbers, document numbers, ids, ticket codes and phone numbers in a text, such as a line of
//! a bank statement.

use std::collections::BTreeSet;

use marquee_ledger::accounting::documents::DocumentNumber;
use marquee_ledger::packages::SubscriptionTicket;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{BookingNumber, FatalError, Order, OrderId, TicketId};
use marquee_state::sales_index::views::orders::{Recency, split_recency};
use marquee_state::sales_index::{SalesIndex, Scope};

use super::keywords::Keywords;
use crate::tickets::codes::TicketClaims;

/// A SEPA remittance text has 140 characters, and so at most this many words.
const WORDS_MAX: usize = 70;
/// The parts of the longest document number.
const NUMBER_WORDS_MAX: usize = 5;
/// A phone number finds its buyers' other orders until it has found this many.
const CALLER_ORDERS_MAX: usize = 200;

/// Returns the orders at these venues that `text` refers to. Case, hyphens, spaces and other words do not matter. The
/// result is exact even while the index is incomplete, except for the old number or barcode of an imported order, which
/// must also be the whole text.
///
/// # Errors
/// If reading the state fails.
pub(crate) fn referenced_orders(
    index: &SalesIndex,
    ledger: &Reader<'_>,
    venues: &[u32],
    text: &str,
) -> Result<Vec<Order>, FatalError> {
    let References { mut orders, bookings, documents } = References::parse(text, venues);
    for number in bookings {
        orders.extend(index.order_by_number(ledger, number)?);
    }
    for number in documents {
        orders.extend(ledger.order_of_document(number)?);
    }
    orders.extend(index.orders_by_old_number(venues, text)?);
    orders.sort_unstable();
    orders.dedup();
    ledger.orders(&orders)
}

/// Returns the orders at these venues whose answers or customers have a phone number of `text`, and the newest orders
/// that the same e-mail addresses have with the same sellers. An online order is not linked to its customer.
///
/// # Errors
/// If reading the state fails.
pub(crate) fn orders_of_caller(
    index: &SalesIndex,
    ledger: &Reader<'_>,
    venues: &[u32],
    text: &str,
) -> Result<Vec<Order>, FatalError> {
    let mut orders = ledger.orders(&index.orders_by_phone(venues, text)?)?;
    let mut buyers = BTreeSet::new();
    for order in orders.iter().filter(|order| !order.buyer.email.is_empty()) {
        buyers.extend(
            index.scope_of(order.performance)?.map(|scope| (scope.seller, order.buyer.email.to_lowercase())),
        );
    }
    for (seller, id) in index.customers_by_phone(venues, text)? {
        let Some(customer) = ledger.customer(id)? else { continue };
        buyers.extend(customer.emails().map(|email| (seller, email.to_lowercase())));
        let mut linked: Vec<OrderId> =
            ledger.customer_records(id)?.iter().rev().filter_map(|person| person.record.order()).collect();
        linked.retain(|id| orders.iter().all(|order| order.id != *id));
        linked.truncate(CALLER_ORDERS_MAX);
        orders.extend(ledger.orders(&linked)?);
    }
    for (seller, email) in buyers {
        let scopes: Vec<Scope> = venues.iter().map(|venue| Scope::new(*venue, seller)).collect();
        index.for_each_order_of_buyer(&scopes, &email, &Recency::default(), &mut |position| {
            let (_placed_at_ms, id) = split_recency(&position);
            if orders.iter().all(|order| order.id != id) {
                orders.extend(ledger.order(id)?.filter(|order| order.buyer.email.to_lowercase() == email));
            }
            Ok(orders.len() < CALLER_ORDERS_MAX)
        })?;
    }
    Ok(orders)
}

/// The possible readings of a text.
#[derive(Debug, Default, PartialEq, Eq)]
struct References {
    orders: Vec<OrderId>,
    bookings: Vec<BookingNumber>,
    documents: Vec<DocumentNumber>,
}

impl References {
    fn parse(text: &str, venues: &[u32]) -> Self {
        let mut found = Self::default();
        if text.contains('@') {
            return found;
        }
        // A code needs no verification, because the ticket number that it contains finds the same order.
        let signed = TicketClaims::parse_unverified(text.trim()).map(|claims| claims.ticket);
        if let Some(ticket) = signed.or_else(|| SubscriptionTicket::first_ticket(text.trim())) {
            found.orders.extend(Some(ticket.order()).filter(|order| venues.contains(&order.partition())));
            return found;
        }
        for token in text.split_whitespace().take(WORDS_MAX).chain([text]) {
            let token = token.trim_matches(|letter: char| !letter.is_alphanumeric()).to_ascii_lowercase();
            found
                .orders
                .extend(token.parse::<OrderId>().or_else(|_other| token.parse().map(TicketId::order)).ok());
            found.bookings.extend(token.parse::<BookingNumber>().ok());
        }
        let keywords = Keywords::new(text);
        for count in 1..=NUMBER_WORDS_MAX {
            for run in keywords.words().windows(count).take(WORDS_MAX) {
                let joined = run.concat().to_ascii_uppercase();
                found.add_bookings(&joined, count == keywords.words().len());
                // A label may be attached, as in `INV7-1-2027-00012`.
                found.add_documents(joined.trim_start_matches(char::is_alphabetic), venues);
            }
        }
        // A caller may leave out the venue's part, which is the same in all of its booking numbers.
        if let [word] = keywords.words() {
            for venue in venues
                .iter()
                .filter(|_venue| word.contains(char::is_numeric) && word.contains(char::is_alphabetic))
            {
                let sample = BookingNumber::from(OrderId::from_parts(0, *venue, 1)).to_string();
                found.bookings.extend(
                    sample
                        .split_once('-')
                        .and_then(|(prefix, _rest)| format!("{prefix}-{word}").parse::<BookingNumber>().ok()),
                );
            }
        }
        found.orders.retain(|order| venues.contains(&order.partition()));
        found.bookings.retain(|number| venues.contains(&number.venue));
        found.bookings.dedup();
        found
    }

    /// Adds the booking numbers that read `joined` without their hyphen.
    fn add_bookings(&mut self, joined: &str, is_whole_text: bool) {
        // Every 32nd name or telephone number has a valid check digit, so those get no leniency.
        let is_mixed = joined.contains(char::is_numeric) && joined.contains(char::is_alphabetic);
        for (venue, rest) in (1..=7).filter_map(|digits| joined.split_at_checked(digits)) {
            let text = format!("{venue}-{rest}");
            let number = text.parse::<BookingNumber>().ok();
            self.bookings
                .extend(number.filter(|number| is_mixed || (is_whole_text && number.to_string() == text)));
        }
    }

    /// Adds the document numbers that read `joined` without their hyphens.
    fn add_documents(&mut self, joined: &str, venues: &[u32]) {
        for (venue, rest) in (1..=10).filter_map(|digits| joined.split_at_checked(digits)) {
            if !venue.parse::<u32>().is_ok_and(|venue| venues.contains(&venue)) {
                continue;
            }
            for (seller, rest) in (1..=5).filter_map(|digits| rest.split_at_checked(digits)) {
                let Some((year, rest)) = rest.split_at_checked(4) else { continue };
                for (epoch, sequence) in
                    (5..=8).filter_map(|digits| rest.split_at_checked(rest.len().checked_sub(digits)?))
                {
                    let text = format!("{venue}-{seller}-{year}-{epoch}-{sequence}").replace("--", "-");
                    self.documents.extend(text.parse::<DocumentNumber>().ok());
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn spellings(number: &str) -> [String; 5] {
        [
            number.to_lowercase(),
            number.replace('-', ""),
            number.replace('-', " "),
            number.replace('-', "–"),
            format!("Tickets ({number}), Jörg Müller"),
        ]
    }

    #[test]
    fn booking_numbers_are_read_in_any_spelling() {
        for venue in [1, 20, 1_234] {
            for counter in 1..100 {
                let number = BookingNumber::from(OrderId::from_parts(0, venue, counter));
                for text in spellings(&number.to_string()) {
                    assert!(References::parse(&text, &[venue]).bookings.contains(&number), "{text}");
                    assert_eq!(References::parse(&text, &[]), References::default(), "{text}");
                }
            }
        }
    }

    #[test]
    fn a_booking_number_with_letters_and_digits_needs_no_venue() {
        for counter in 1..100 {
            let number = BookingNumber::from(OrderId::from_parts(0, 40, counter));
            let written = number.to_string();
            let (_venue, rest) = written.split_once('-').unwrap();
            if rest.contains(char::is_numeric) && rest.contains(char::is_alphabetic) {
                assert!(References::parse(rest, &[40]).bookings.contains(&number), "{rest}");
            }
        }
    }

    #[test]
    fn a_series_barcode_names_its_order_at_its_own_venue() {
        let order = OrderId::from_parts(0, 7, 1);
        let barcode = format!("S{:032X}{:020X}", order.ticket(2).0, 0);
        assert_eq!(References::parse(&barcode, &[7]).orders, [order]);
        assert_eq!(References::parse(&barcode, &[8]), References::default());
    }

    #[test]
    fn document_numbers_are_read_in_any_spelling() {
        for written in ["7-1-2027-00012", "71-12-2027-123456", "7-2-2027-1A3185C5000-00001"] {
            let number: DocumentNumber = written.parse().unwrap();
            for text in spellings(written).into_iter().chain([format!("INV{written}")]) {
                assert!(References::parse(&text, &[7, 71]).documents.contains(&number), "{text}");
            }
        }
    }
}
