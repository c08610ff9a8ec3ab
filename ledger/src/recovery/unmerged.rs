//! The changes of another history that are listed for staff to repeat, after a takeover or a restore.
//!
//! Balances are never merged: a card changes only through the purchases that are adopted. A record is listed while the
//! other history has changed it and the current version differs, so the adoption of a purchase can explain it.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::customers::CustomerChange;
use crate::gift_cards::{Card, CardEvent};
use crate::ids::{CardId, CustomerId, OfficeId, PackageId, RenewalId};
use crate::money::currency::Money;
use crate::store::error::FatalError;
use crate::store::read::Reader;

/// A record as the other history has it. It holds no personal data and no card code.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum UnmergedRecord {
    /// A card, and the time from which the histories may differ, in Unix milliseconds.
    #[stored(since = 21, fields = 2)]
    Card(CardVersion, u64),
    /// The renewals of a series' imported subscribers, each with the time at which its contact details were last entered.
    #[stored(since = 21, fields = 2)]
    Subscribers(PackageId, Vec<(RenewalId, u64)>),
    /// The changes to a customer, each with its time in Unix milliseconds.
    #[stored(since = 22, fields = 2)]
    Customer(CustomerId, Vec<(CustomerChange, u64)>),
}

/// The state of a card in one history.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 21, fields = 6)]
pub struct CardVersion {
    /// The same in both histories.
    pub id: CardId,
    /// See [`Card::suffix`].
    pub suffix: String,
    /// Negative if both histories together have spent more than the card had.
    pub balance: Money,
    /// Whether the card is blocked.
    pub is_blocked: bool,
    /// The changes since the histories diverged, oldest first.
    pub changes: Vec<CardChange>,
    /// `u64::MAX` if the card does not expire.
    expires_at_ms: u64,
}

/// A [`CardEntry`](crate::gift_cards::CardEntry) without its free text.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 21, fields = 3)]
pub struct CardChange {
    /// Unix milliseconds.
    pub at_ms: u64,
    /// The kind of change.
    pub event: CardEvent,
    /// The change in the balance, in minor units.
    pub amount: i64,
}

/// An [`UnmergedRecord`] that the current state does not explain.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum RecordDifference {
    /// The other history's version of a card, and the current one if the card exists.
    #[stored(since = 21, fields = 2)]
    Card(CardVersion, Option<CardVersion>),
    /// The subscribers of a series whose details are outdated, each with the time of the lost entry.
    #[stored(since = 21, fields = 2)]
    Subscribers(PackageId, Vec<(String, u64)>),
    /// The changes to a customer that staff have not repeated.
    #[stored(since = 22, fields = 2)]
    Customer(CustomerId, Vec<(CustomerChange, u64)>),
}

impl CardVersion {
    /// Returns the sum of the listed changes that staff made to the balance, in minor units.
    fn staff_total(&self) -> i128 {
        let by_staff = [CardEvent::Corrected, CardEvent::PaidOut, CardEvent::Reimported];
        let changes = self.changes.iter().filter(|change| by_staff.contains(&change.event));
        changes.map(|change| i128::from(change.amount)).sum()
    }
}

impl UnmergedRecord {
    /// Returns the id of the card, the series or the customer, as text.
    #[must_use]
    pub fn id(&self) -> String {
        match self {
            Self::Card(card, _) => card.id.to_string(),
            Self::Subscribers(package, _) => package.to_string(),
            Self::Customer(id, _) => id.to_string(),
        }
    }

    /// Returns the number of the record's venue.
    #[must_use]
    pub const fn venue(&self) -> u32 {
        match self {
            Self::Card(card, _) => card.id.partition(),
            Self::Subscribers(package, _) => package.partition(),
            Self::Customer(id, _) => id.partition(),
        }
    }
}

impl Reader<'_> {
    /// Returns the records of a venue that changed at or after `since_ms`. Reads all of its cards, renewals and customers.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn unmerged_records(&self, venue: u32, since_ms: u64) -> Result<Vec<UnmergedRecord>, FatalError> {
        let mut records = self.unmerged_customers(venue, since_ms)?;
        for card in self.cards(venue, None, usize::MAX)? {
            let version = self.card_version(&card, since_ms)?;
            if !version.changes.is_empty() {
                records.push(UnmergedRecord::Card(version, since_ms));
            }
        }
        for package in self.packages(venue)? {
            let mut changed = Vec::new();
            for renewal in self.renewals(package.id, None, usize::MAX)? {
                // The details of other subscribers are adopted with their orders.
                if let Some(at_ms) = renewal.contact.last_entered_ms()
                    && at_ms >= since_ms
                    && renewal.previous_order.is_none()
                {
                    changed.push((renewal.id, at_ms));
                }
            }
            if !changed.is_empty() {
                records.push(UnmergedRecord::Subscribers(package.id, changed));
            }
        }
        Ok(records)
    }

    /// Compares another history's record with this one's, and returns `None` if staff have nothing to repeat.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn compare_record(&self, record: &UnmergedRecord) -> Result<Option<RecordDifference>, FatalError> {
        match record {
            UnmergedRecord::Card(other, since_ms) => self.compare_card_version(other.clone(), *since_ms),
            UnmergedRecord::Customer(id, changes) => {
                let missing = self.missing_customer_changes(*id, changes)?;
                Ok((!missing.is_empty()).then_some(RecordDifference::Customer(*id, missing)))
            }
            UnmergedRecord::Subscribers(package, renewals) => {
                let mut outdated = Vec::new();
                for (id, at_ms) in renewals {
                    if let Some(renewal) = self.renewal(*package, *id)?
                        && renewal.contact.last_entered_ms() < Some(*at_ms)
                    {
                        let buyer = renewal.buyer;
                        outdated.push((if buyer.name.is_empty() { buyer.email } else { buyer.name }, *at_ms));
                    }
                }
                Ok((!outdated.is_empty()).then_some(RecordDifference::Subscribers(*package, outdated)))
            }
        }
    }

    fn compare_card_version(
        &self,
        mut other: CardVersion,
        since_ms: u64,
    ) -> Result<Option<RecordDifference>, FatalError> {
        let office = OfficeId::for_venue(other.id.partition());
        let Some(card) = self.read_office_record::<Card>(office.0, other.id.0)? else {
            return Ok(Some(RecordDifference::Card(other, None)));
        };
        let mut current = self.card_version(&card, since_ms)?;
        // Both histories have the entries of their last common millisecond.
        let common = other.changes.iter().zip(&current.changes).take_while(|(one, two)| one == two).count();
        other.changes.drain(..common);
        current.changes.drain(..common);
        // The balances match if one history paid out or corrected the amount that the other spent.
        let lacks_staff_change = other.staff_total() != 0 && other.staff_total() != current.staff_total();
        // An adopted card expires later, because its term begins at the adoption.
        let differs = lacks_staff_change
            || other.suffix != current.suffix
            || other.balance != current.balance
            || other.is_blocked != current.is_blocked
            || other.expires_at_ms > current.expires_at_ms;
        Ok((differs && !other.changes.is_empty()).then_some(RecordDifference::Card(other, Some(current))))
    }

    fn card_version(&self, card: &Card, since_ms: u64) -> Result<CardVersion, FatalError> {
        let history = self.card_history(card, usize::MAX)?;
        let recent = history.iter().rev().filter(|entry| entry.at_ms >= since_ms);
        Ok(CardVersion {
            id: card.id,
            suffix: card.suffix().to_owned(),
            balance: Money { amount: card.balance - card.shortfall, currency: card.currency },
            is_blocked: card.is_blocked,
            changes: recent
                .map(|entry| CardChange { at_ms: entry.at_ms, event: entry.event, amount: entry.amount })
                .collect(),
            expires_at_ms: card.expires_at_ms.unwrap_or(u64::MAX),
        })
    }
}
