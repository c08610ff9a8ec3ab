//! The people who were erased at their own request, so that a seller's old file does not bring them back.
//!
//! A person is stored as a few hashes, each of their name with one e-mail address, phone number or postal address. Each
//! hash is an empty [record](ErasedPersonRecord) of the directory, so only full nodes store it, and neither a venue's
//! move nor going live affects it. Only imports read these records.

use std::collections::{BTreeSet, HashMap};

use bytes::Bytes;
use futures_util::future::try_join_all;
use marquee_cluster::box_office::erased_people::{fetch_key, fetch_list};
use marquee_cluster::queries::indexed::Selection;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::OrganizationId;
use marquee_ledger::customers::contact::{ContactDetails, ContactInput};
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::{Customer, is_same_text};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::packages::Subscriber;
use marquee_search::fold::fold;
use marquee_state::directory::ErasedPersonRecord;
use marquee_state::sales_index::views::phones::phone_endings;

use crate::customers::queries::customer_lookup::{
    CustomerMatch, CustomerSearchQuery, FindPersonQuery, find_person,
};
use crate::orders::search::name_cost::HONORIFICS;

const DAY_MS: u64 = 86_400_000;
/// The number of records that are written at once.
const CONCURRENT_WRITES: usize = 32;

/// One set of details under which a seller knew a person. Any text may be empty. The type has no `Debug`, so that it
/// cannot be logged.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ErasedPerson {
    /// The organization whose imports leave the person out.
    pub seller: OrganizationId,
    /// The full name. Without one, only the e-mail address counts.
    pub name: String,
    /// One e-mail address.
    pub email: String,
    /// Any number of phone numbers, in any notation.
    pub phone: String,
    /// The postal address.
    pub address: String,
}

/// The erased people of one seller.
#[derive(Default)]
pub(crate) struct ErasedPeople {
    key: [u8; 32],
    /// The day of the latest erasure, by hash.
    days: HashMap<u128, u64>,
}

/// Keeps people out of their sellers' later imports. Call it before the erasure, which removes the details that a retry
/// would need. It is safe to repeat, and works on any node. The end of a retention period is no reason to call it.
///
/// # Errors
/// If the directory's group does not respond.
#[compile_once]
pub async fn remember_erased_people(replica: &Replica, people: Vec<ErasedPerson>) -> Result<(), Failure> {
    let day = replica.now_ms() / DAY_MS;
    let sellers: BTreeSet<OrganizationId> = people.iter().map(|person| person.seller).collect();
    let mut names = BTreeSet::new();
    for seller in sellers {
        let Some(key) = fetch_key(replica, seller).await? else { continue };
        for person in people.iter().filter(|person| person.seller == seller) {
            let hashes = person.hashes(&key).into_iter();
            names.extend(hashes.map(|hash| ErasedPersonRecord { seller, hash, day }.name()));
        }
    }
    for batch in Vec::from_iter(names).chunks(CONCURRENT_WRITES) {
        let mut writes = Vec::new();
        for name in batch {
            writes.push(replica.put_named_record(name, 0, Bytes::new()));
        }
        try_join_all(writes).await?;
    }
    Ok(())
}

impl ErasedPerson {
    pub(crate) fn new(seller: OrganizationId, buyer: &Buyer, contact: &ContactDetails) -> Self {
        let phone = contact.phone.text.clone();
        let address = contact.address.text.clone();
        Self { seller, name: buyer.name.clone(), email: buyer.email.clone(), phone, address }
    }

    /// Returns one entry for each of the customer's e-mail addresses, or one without any.
    pub(crate) fn from_customer(customer: &Customer) -> Vec<Self> {
        let emails = std::iter::once(&customer.email).chain(&customer.other_emails);
        let buyers = emails.map(|email| Buyer {
            name: customer.name.clone(),
            email: email.clone(),
            ..Buyer::default()
        });
        buyers.map(|buyer| Self::new(customer.seller, &buyer, &customer.contact)).collect()
    }

    fn hashes(&self, key: &[u8; 32]) -> Vec<u128> {
        let mut hashes = hash_details(key, &self.name, &self.email, &self.phone, &self.address);
        // A row may have an e-mail address without a name.
        hashes.extend(hash_details(key, "", &self.email, "", ""));
        hashes
    }
}

impl ErasedPeople {
    pub(crate) async fn fetch(replica: &Replica, seller: OrganizationId) -> Result<Self, Failure> {
        let list = fetch_list(replica, seller).await?;
        // The last record of a hash has its latest day.
        let days = list.records.iter().map(|record| (record.hash, record.day)).collect();
        Ok(list.key.map(|key| Self { key, days }).unwrap_or_default())
    }

    /// Returns whether a row of a file is about an erased person. An order that was placed on a later day than the
    /// erasure is a new purchase, and does not count.
    pub(crate) fn contains(&self, buyer: &Buyer, contact: &ContactInput, placed_at_ms: Option<u64>) -> bool {
        if self.days.is_empty() {
            return false;
        }
        let phone = contact.phone.as_deref().unwrap_or_default();
        let address = contact.address.as_deref().unwrap_or_default();
        let placed_day = placed_at_ms.unwrap_or(0) / DAY_MS;
        let hashes = hash_details(&self.key, &buyer.name, &buyer.email, phone, address);
        hashes.iter().any(|hash| self.days.get(hash).is_some_and(|day| placed_day <= *day))
    }

    /// Returns whether the seller knows an erased subscriber again, by their name and one detail of their row. It searches
    /// all selected venues, and removes the unreachable ones from `selection`, so that an import waits for each only once.
    pub(crate) async fn has_returned(
        &self,
        replica: &Replica,
        selection: &mut Selection,
        subscriber: &Subscriber,
    ) -> bool {
        let Subscriber { buyer, contact, .. } = subscriber;
        let phone = contact.phone.as_deref().unwrap_or_default();
        let address = contact.address.as_deref().unwrap_or_default();
        let hashes = hash_details(&self.key, &buyer.name, &buyer.email, phone, address);
        let erased_day = hashes.iter().filter_map(|hash| self.days.get(hash)).max().copied().unwrap_or(0);
        for text in [buyer.email.as_str(), phone, buyer.name.as_str()] {
            if text.is_empty() {
                continue;
            }
            let query = CustomerSearchQuery::new(text.to_owned());
            let (groups, gaps) = replica.query_index(selection, query).await;
            selection.venues.retain(|venue| !gaps.unreachable.contains(venue));
            for found in groups.into_iter().flatten() {
                let [phone, address, _note] = found.contact.texts();
                let known = hash_details(&self.key, &found.name, &found.email, phone, address);
                if known.iter().any(|hash| hashes.contains(hash))
                    && has_record_since(replica, selection, &found, erased_day * DAY_MS).await
                {
                    return true;
                }
            }
        }
        false
    }
}

/// Returns whether a person has a customer record, an order or a reservation that was created at or after `since_ms`. An
/// older one has only outlasted the erasure, as an account's order does. Unreachable venues are removed from `selection`.
#[compile_once]
async fn has_record_since(
    replica: &Replica,
    selection: &mut Selection,
    found: &CustomerMatch,
    since_ms: u64,
) -> bool {
    let Ok(lookup) = find_person(replica, FindPersonQuery::of_pick(found.customer)).await else {
        selection.venues.retain(|venue| *venue != found.venue());
        return false;
    };
    let Some(person) = lookup.person else { return false };
    let (groups, gaps) = replica.query_index(selection, person.query).await;
    selection.venues.retain(|venue| !gaps.unreachable.contains(venue));
    let mut times_ms = Vec::new();
    for records in groups {
        times_ms.extend(records.customers.iter().map(|customer| customer.id.millis()));
        for order in &records.history.orders {
            if is_same_text(&order.buyer.name, &found.name) && !order.is_unpaid_attempt() {
                // The id of a branch's order has the allotment's time.
                times_ms.push(order.id.millis().max(order.placed_at_ms));
            }
        }
        for record in &records.all {
            if let CustomerRecord::Reservation(_performance, hold) = record {
                times_ms.push(hold.millis());
            }
        }
    }
    times_ms.into_iter().any(|at_ms| at_ms >= since_ms)
}

/// Returns whether two people have the same name, and the same phone number or postal address, as an import compares them.
pub(crate) fn has_same_details(one: (&str, &ContactDetails), other: (&str, &ContactDetails)) -> bool {
    let hashes = hash_details(&[0; 32], one.0, "", &one.1.phone.text, &one.1.address.text);
    let others = hash_details(&[0; 32], other.0, "", &other.1.phone.text, &other.1.address.text);
    hashes.iter().any(|hash| others.contains(hash))
}

/// Returns a hash of the name with each detail. These are stored, so a change to their input forgets everybody.
fn hash_details(key: &[u8; 32], name: &str, email: &str, phone: &str, address: &str) -> Vec<u128> {
    let name = normalize_name(name);
    let mut details = Vec::new();
    if !email.is_empty() {
        details.push(("email", email.to_lowercase()));
    }
    if !name.is_empty() {
        details.extend(phone_endings(phone).into_iter().map(|digits| ("phone", digits)));
        let address = sorted_words(address);
        // A town or a postal code alone would match namesakes.
        if address.contains(char::is_numeric) && address.contains(char::is_alphabetic) {
            details.push(("address", address));
        }
    }
    let hash = |(kind, detail): (&str, String)| {
        let mut hasher = blake3::Hasher::new_keyed(key);
        hasher.update(format!("{name}\n{kind}\n{detail}").as_bytes());
        let mut bytes = [0; 16];
        hasher.finalize_xof().fill(&mut bytes);
        u128::from_be_bytes(bytes)
    };
    details.into_iter().map(hash).collect()
}

/// Drops forms of address, unless only a surname and initials would remain: `Mr J King` and `Mrs J King` are two people.
fn normalize_name(name: &str) -> String {
    let folded = fold(name);
    let mut words = Vec::new();
    for (index, word) in folded.split_whitespace().enumerate() {
        // `Sr.` means Señor before a name, and Senior elsewhere.
        if !HONORIFICS.contains(&word) || (word == "sr" && index > 0) {
            words.push(word);
        }
    }
    if words.iter().filter(|word| word.chars().count() > 1 && !HONORIFICS.contains(word)).count() < 2 {
        return sorted_words(name);
    }
    words.sort_unstable();
    words.join(" ")
}

/// Makes `King, Ada` and `Ada King` the same.
fn sorted_words(text: &str) -> String {
    let folded = fold(text);
    let mut words: Vec<&str> = folded.split_whitespace().collect();
    words.sort_unstable();
    words.join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_input_of_stored_hashes_is_stable() {
        let key = [7; 32];
        let hashes =
            hash_details(&key, "Zoë  King", "Zoe@example.com", "+44 20 7946 0001", "9 Elm St.\nTroy");
        let inputs = ["email\nzoe@example.com", "phone\n460001", "address\n9 elm st troy"];
        let expected = inputs.map(|input| {
            let hash = blake3::keyed_hash(&key, format!("king zoe\n{input}").as_bytes());
            u128::from_be_bytes(*hash.as_bytes().first_chunk().unwrap())
        });
        assert_eq!(hashes, expected);
        assert!(hash_details(&key, "Zoë King", "", "", "London").is_empty());
        assert_eq!(normalize_name("Mrs. Siân O'Brien"), normalize_name("Siân O’Brien"));
        assert_ne!(normalize_name("Mr King"), normalize_name("Mrs King"));
        assert_ne!(normalize_name("Mr J Smith"), normalize_name("Mrs J Smith"));
        assert_ne!(normalize_name("John King Sr."), normalize_name("John King"));
        assert_eq!(normalize_name("Sr. Juan Rey"), normalize_name("Rey, Juan"));
    }

    #[test]
    fn an_order_after_the_day_of_the_erasure_keeps_its_buyer() {
        let buyer = Buyer { name: "Ada".to_owned(), email: "ada@example.com".to_owned(), ..Buyer::default() };
        let key = [7; 32];
        let hash = hash_details(&key, &buyer.name, &buyer.email, "", "")[0];
        let erased = ErasedPeople { key, days: HashMap::from([(hash, 10)]) };
        let times = [None, Some(11 * DAY_MS - 1), Some(11 * DAY_MS)];
        let matches =
            times.map(|placed_at_ms| erased.contains(&buyer, &ContactInput::default(), placed_at_ms));
        assert_eq!(matches, [true, true, false]);
    }
}
