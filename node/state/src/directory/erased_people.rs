//! The names of the [records](super::NamedRecord) that keep erased people out of imports.

use marquee_ledger::OrganizationId;
use serde::{Deserialize, Serialize};

/// Going live keeps every record below `erased/`.
const PREFIX: &str = "erased/person/";

/// One hash of an erased person. The record's name holds all of it, and its value is empty.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ErasedPersonRecord {
    /// The organization that knew the person.
    pub seller: OrganizationId,
    /// A keyed hash of their name with one contact detail.
    pub hash: u128,
    /// The day of the erasure, in days since the Unix epoch.
    pub day: u64,
}

impl ErasedPersonRecord {
    /// Returns the record's name. Names sort by seller, hash and day.
    #[must_use]
    pub fn name(&self) -> String {
        format!("{PREFIX}{:032x}/{:032x}/{:08}", self.seller.0, self.hash, self.day)
    }

    /// Returns `None` for the name of any other record.
    #[must_use]
    pub fn from_name(name: &str) -> Option<Self> {
        let mut parts = name.strip_prefix(PREFIX)?.split('/');
        let seller = OrganizationId(u128::from_str_radix(parts.next()?, 16).ok()?);
        let hash = u128::from_str_radix(parts.next()?, 16).ok()?;
        let record = Self { seller, hash, day: parts.next()?.parse().ok()? };
        (record.name() == name).then_some(record)
    }
}
