//! The rows beside a [`Customer`], and their keys.
//!
//! The items are made of hashes, so that all rows fit in the scope of the venue's own office. Readers compare the values,
//! so a shared prefix does no harm.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use marquee_schema::Stored;
use serde::Deserialize;

use super::Customer;
use super::identity::fold_text;
use crate::customers::contact_records::CustomerRecord;
use crate::ids::{CustomerId, ImportId, OfficeId};
use crate::packages::derive_bits;
use crate::store::record;

/// The number of low bits in a [`CustomerOfEmail`]'s item that depend on the customer's id.
pub(super) const ID_BIT_COUNT: u32 = 40;
const ID_BITS: u128 = (1 << ID_BIT_COUNT) - 1;
/// Those that depend on the id or the name. The rest depend on the e-mail address.
const NAME_AND_ID_BITS: u128 = (1 << 72) - 1;
/// The bits of a [`CustomerLink`]'s item that depend on the record. The rest depend on the customer.
const RECORD_BITS: u128 = (1 << 64) - 1;

/// Index entry for a record that stores the customer's id.
#[derive(Stored, Deserialize)]
#[stored(since = 22, fields = 2)]
pub(crate) struct CustomerLink {
    pub(crate) customer: CustomerId,
    pub(crate) record: CustomerRecord,
}

/// Index entry for each e-mail address of a customer. A customer without any is listed under the empty one.
#[derive(Stored, Deserialize)]
#[stored(since = 22)]
pub(crate) struct CustomerOfEmail(pub(crate) CustomerId);

/// Index entry for a customer whom an import created without an e-mail address. It finds them among many namesakes.
#[derive(Stored, Deserialize)]
#[stored(since = 23)]
pub(crate) struct ImportedNamesake(pub(crate) CustomerId);

/// The customer of a reservation.
#[derive(Stored, Deserialize)]
#[stored(since = 22)]
pub(crate) struct ReservationCustomer(pub(crate) CustomerId);

/// Remains of a customer that was merged or erased.
#[derive(Stored, Deserialize)]
#[stored(since = 22, fields = 2)]
pub(crate) struct FormerCustomer {
    /// `None` after an erasure. A later merge or erasure updates it, so it never leads to another former customer.
    pub(crate) survivor: Option<CustomerId>,
    pub(crate) at_ms: u64,
}

impl CustomerId {
    /// Returns the scope of the customer's rows.
    pub(crate) const fn scope(self) -> u128 {
        OfficeId::for_venue(self.partition()).0
    }
}

impl CustomerLink {
    pub(crate) fn item(&self) -> u128 {
        Self::items_of(self.customer).start() | (hash(&record::encode(&self.record)) & RECORD_BITS)
    }

    pub(crate) fn items_of(customer: CustomerId) -> RangeInclusive<u128> {
        prefixed(hash(&customer.0.to_be_bytes()), RECORD_BITS)
    }
}

impl CustomerOfEmail {
    pub(crate) fn items_of(customer: &Customer) -> BTreeSet<u128> {
        let id = hash(&customer.id.0.to_be_bytes()) & ID_BITS;
        let emails = std::iter::once(&customer.email).chain(&customer.other_emails);
        emails.map(|email| Self::items_for(email, Some(&customer.name)).start() | id).collect()
    }

    pub(crate) fn items_for(email: &str, name: Option<&str>) -> RangeInclusive<u128> {
        let any_name = prefixed(hash(fold_text(email).as_bytes()), NAME_AND_ID_BITS);
        let Some(name) = name else { return any_name };
        prefixed(any_name.start() | (hash(fold_text(name).as_bytes()) & NAME_AND_ID_BITS), ID_BITS)
    }
}

impl ImportedNamesake {
    pub(crate) fn item_of(customer: &Customer) -> Option<u128> {
        let [phone, address, _note] = customer.contact.texts();
        let import = customer.import.filter(|_import| customer.email.is_empty())?;
        Some(Self::item_for(import, &customer.name, phone, address))
    }

    pub(crate) fn item_for(import: ImportId, name: &str, phone: &str, address: &str) -> u128 {
        hash(format!("{}\n{}\n{phone}\n{address}", import.0, fold_text(name)).as_bytes())
    }
}

const fn prefixed(item: u128, free_bits: u128) -> RangeInclusive<u128> {
    (item & !free_bits)..=(item | free_bits)
}

fn hash(bytes: &[u8]) -> u128 {
    derive_bits("marquee 2027 customer row", 0, bytes)
}
