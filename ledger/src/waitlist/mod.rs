//! Waitlists of parties. Freed seats are offered as a hold to the earliest party that fits them.
//!
//! Offers are made directly after the command that freed the seats, in the same log entry, so no other buyer and no
//! failover can come between the two. If that takes more than [`OFFER_STEPS_MAX`] steps, or sales are paused, the
//! list [is behind](Waitlist::is_behind) and online holds are rejected until [`WaitlistCommand::Offer`] catches up.
//!
//! An offer's hold first lasts until shortly before the performance. Its deadline starts only when the leader reports
//! that the e-mail was sent, so a mail outage cannot make it expire unseen.
//!
//! The queue is ordered by [`Party`] and then by place. Finding the next party therefore reads one row per distinct
//! party, however long the list is.

pub(crate) mod rules;

use std::collections::BTreeMap;

use marquee_schema::{Level, Stored};
use serde::Deserialize;

use crate::catalog::terms::Terms;
use crate::command::Secret;
use crate::holds::hold::{CustomerKey, Hold};
use crate::ids::{HoldId, PerformanceId};
use crate::levels;
use crate::orders::order::Buyer;
use crate::recovery::rollback;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::{OfficeRows, group_scope};

/// Maximum number of people in a party.
pub const PARTY_SIZE_MAX: u8 = 10;
/// Maximum number of waiting parties per performance.
pub(crate) const WAITING_PARTIES_MAX: u32 = 10_000;
/// Maximum number of parties that one [`WaitlistCommand::Close`] deletes, from feature level 16 on.
pub const CLOSED_PARTIES_MAX: u32 = 100;
/// Maximum number of lists examined and entries served or skipped after one command.
pub const OFFER_STEPS_MAX: u32 = 64;

/// No offers are made this close to the start.
const CUTOFF_MS: u64 = 60 * 60_000;
/// The shortest and the longest time to accept an offer.
const WINDOW_MS_MIN: u64 = 30 * 60_000;
const WINDOW_MS_MAX: u64 = 12 * 60 * 60_000;

/// Precedes the key in [`Party::category`] if the party needs a wheelchair space. No key has a control character.
const WHEELCHAIR_MARK: char = '\u{1}';

/// The seats that a party waits for.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 3)]
pub struct Party {
    /// Number of people, from 1 to [`PARTY_SIZE_MAX`].
    pub size: u8,
    /// Key of the price category, or `None` for any. Unlike an index, it stays valid when the layout changes.
    /// It also encodes a request for a wheelchair space, so read it with [`price_category`](Self::price_category).
    #[stored(level = level_of_category)]
    pub category: Option<String>,
    /// Whether the party accepts seats that are not adjacent.
    pub may_sit_apart: bool,
}

#[allow(clippy::ref_option, reason = "the derive passes a reference to the field")]
fn level_of_category(category: &Option<String>) -> Level {
    if category.as_ref().is_some_and(|key| key.starts_with(WHEELCHAIR_MARK)) {
        levels::PEOPLE
    } else {
        Level::FIRST
    }
}

/// Identifies an entry of a performance's list and gives access to it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 2)]
pub struct EntryToken {
    /// The hash of the entry's e-mail address.
    pub key: CustomerKey,
    /// See [`PartyEntry::secret`].
    pub secret: Secret,
}

/// A party on a performance's list. The record is deleted when the party leaves or its offer has ended.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 5)]
pub struct PartyEntry {
    /// The requested seats.
    pub party: Party,
    /// The recipient of the offer. The name is empty.
    pub contact: Buyer,
    /// The secret of the links in the party's e-mails.
    pub secret: Secret,
    /// Increases in the order in which parties joined.
    pub place: u64,
    /// The hold of the entry's only offer.
    pub offer: Option<HoldId>,
}

/// The state of a performance's list. It exists while the list has entries.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 3)]
pub struct Waitlist {
    /// Number of parties that have no offer yet.
    pub waiting: u32,
    /// Whether a waiting party may fit seats that are free. Online holds are rejected meanwhile.
    pub is_behind: bool,
    pub(crate) next_place: u64,
}

/// An offer whose entry has not been deleted yet. Its hold may have ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 2)]
pub struct OpenOffer {
    /// The key of the offer's entry.
    pub key: CustomerKey,
    /// Whether [`WaitlistCommand::StartDeadline`] was applied.
    pub has_deadline: bool,
}

/// The key of a waiting party's entry, stored under [`Party::queue_item`].
#[derive(Stored, Deserialize)]
#[stored(since = 12)]
pub(crate) struct QueuedParty(pub(crate) CustomerKey);

/// The place from which a list that is behind continues with the entries of one [`Party`]. The earlier ones were
/// skipped because of the ticket limit.
#[derive(Stored, Deserialize)]
#[stored(since = 13)]
pub(crate) struct QueueCursor(pub(crate) u64);

/// Leads from an account or a mailbox to the entry of that [person](crate::holds::person).
#[derive(Stored, Deserialize)]
#[stored(since = 13, fields = 2)]
pub(crate) struct PartyOfPerson {
    pub(crate) key: CustomerKey,
    pub(crate) joined_at_ms: u64,
}

/// A change to a performance's list. All of these commands are idempotent.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum WaitlistCommand {
    /// Adds a party at the end. An existing entry of the e-mail address is kept if it has an offer or the same party,
    /// and is replaced otherwise. From feature level 13 on, the command is rejected with
    /// [`AlreadyExists`](crate::Refusal::AlreadyExists) if the person has an entry under another e-mail address.
    #[stored(since = 12, fields = 3)]
    Join {
        /// The requested seats.
        party: Party,
        /// The recipient of the offer. The caller has verified the e-mail address.
        contact: Buyer,
        /// See [`PartyEntry::secret`].
        secret: Secret,
    },
    /// Deletes an entry, if it exists, and passes on the seats of its offer unless they were ordered. From feature
    /// level 13 on, an entry stays while its order awaits payment.
    #[stored(since = 12)]
    Leave(EntryToken),
    /// Continues making offers for a list that is behind.
    #[stored(since = 12)]
    Offer,
    /// Shortens an offer's hold to [`offer_deadline_ms`], once its e-mail was sent.
    #[stored(since = 12)]
    StartDeadline(HoldId),
    /// Deletes the entries of waiting parties, up to [`CLOSED_PARTIES_MAX`]. Open offers remain valid.
    #[stored(since = 12)]
    Close,
}

/// The reason why a waitlist rejected a command.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum WaitlistRefusal {
    /// The list has `WAITING_PARTIES_MAX` waiting parties.
    #[error("the waitlist is full")]
    #[stored(since = 12)]
    Full,
    /// The party can be seated now. An immediate offer would bypass the waiting room and the unpaid-seat limit.
    #[error("seats are available for this party")]
    #[stored(since = 12)]
    SeatsAvailable,
    /// The performance starts too soon for offers.
    #[error("the waitlist has closed")]
    #[stored(since = 12)]
    Closed,
    /// The list [is behind](Waitlist::is_behind). The response is not stored, so a retry can use the same key.
    #[error("free seats are being offered to the waitlist")]
    #[stored(since = 12)]
    OffersPending,
}

impl WaitlistRefusal {
    /// See [`Refusal::code`](crate::Refusal::code).
    #[must_use]
    pub const fn code(&self) -> u16 {
        match self {
            Self::Full => 140,
            Self::SeatsAvailable => 141,
            Self::Closed => 142,
            Self::OffersPending => 143,
        }
    }
}

impl Party {
    /// Makes one of the party's seats a wheelchair space. Requires feature level 13.
    #[must_use]
    pub fn with_wheelchair_space(self) -> Self {
        Self {
            category: Some(format!("{WHEELCHAIR_MARK}{}", self.price_category().unwrap_or_default())),
            ..self
        }
    }

    /// Returns whether one of the seats must be a wheelchair space.
    #[must_use]
    pub fn needs_wheelchair_space(&self) -> bool {
        self.category.as_ref().is_some_and(|key| key.starts_with(WHEELCHAIR_MARK))
    }

    /// Returns the key of the price category, or `None` for any.
    #[must_use]
    pub fn price_category(&self) -> Option<&str> {
        let stored = self.category.as_deref()?;
        stored.strip_prefix(WHEELCHAIR_MARK).map_or(Some(stored), |key| (!key.is_empty()).then_some(key))
    }

    /// Returns the item key in the queue: a hash of the party, followed by `place`.
    pub(crate) fn queue_item(&self, place: u64) -> u128 {
        let mut hash = [0; 8];
        let mut hasher = blake3::Hasher::new();
        hasher.update(&[self.size, self.may_sit_apart.into(), self.category.is_some().into()]);
        hasher.update(self.category.as_deref().unwrap_or_default().as_bytes()).finalize_xof().fill(&mut hash);
        u128::from(u64::from_be_bytes(hash)) << 64 | u128::from(place)
    }
}

impl PartyEntry {
    /// Returns the token for the party's links.
    #[must_use]
    pub fn token(&self) -> EntryToken {
        EntryToken { key: CustomerKey::from_email(&self.contact.email), secret: self.secret }
    }
}

/// An entry with its offer.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 2)]
pub struct EntryStatus {
    /// The stored entry.
    pub entry: PartyEntry,
    /// The hold of the offer, or `None` while the party waits.
    pub hold: Option<Hold>,
}

/// The position of a party in the list that staff see: its place and its offer.
pub type PartyCursor = (u64, Option<HoldId>);

/// A party as staff see it, without the secret of its links.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListedParty {
    /// Continues the list after this party.
    pub cursor: PartyCursor,
    /// The requested seats.
    pub party: Party,
    /// The recipient of the offer.
    pub email: String,
    /// The deadline of the party's offer, in Unix milliseconds.
    pub offered_until_ms: Option<u64>,
}

impl ListedParty {
    fn new(entry: PartyEntry, offered_until_ms: Option<u64>) -> Self {
        let PartyEntry { party, contact, place, offer, .. } = entry;
        Self { cursor: (place, offer), party, email: contact.email, offered_until_ms }
    }
}

/// Returns the time from which no offers are made, given the start of the performance and the end of its sale.
#[must_use]
pub fn offers_end_ms(starts_at_ms: u64, sales_end_ms: u64) -> u64 {
    starts_at_ms.saturating_sub(CUTOFF_MS).min(sales_end_ms)
}

/// Returns the deadline of an offer that is e-mailed at `now_ms`: a quarter of the time until the start, within 30
/// minutes and 12 hours. It never decreases with `now_ms`, so the hold outlasts the deadline that its e-mail states.
#[must_use]
pub fn offer_deadline_ms(hold: &Hold, starts_at_ms: u64, now_ms: u64) -> u64 {
    let window_ms = (starts_at_ms.saturating_sub(now_ms) / 4).clamp(WINDOW_MS_MIN, WINDOW_MS_MAX);
    now_ms.saturating_add(window_ms).min(hold.expires_at_ms)
}

/// Returns the expiry time of an offer that has not been e-mailed.
pub(crate) const fn latest_expiry_ms(terms: &Terms) -> u64 {
    terms.starts_at_ms.saturating_sub(CUTOFF_MS - WINDOW_MS_MIN)
}

pub(crate) fn read_waitlist(
    rows: &impl OfficeRows,
    performance: PerformanceId,
) -> Result<Waitlist, FatalError> {
    Ok(rows.one(group_scope(performance.partition()), performance.0)?.unwrap_or_default())
}

impl Reader<'_> {
    /// Returns whether a hold is an offer to a waiting party.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn is_open_offer(&self, performance: PerformanceId, hold: HoldId) -> Result<bool, FatalError> {
        let Some(rows) = self.open_office_table()? else { return Ok(false) };
        Ok(rows.one::<OpenOffer>(performance.0, hold.0)?.is_some())
    }

    /// Returns the state of a performance's list.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn waitlist(&self, performance: PerformanceId) -> Result<Waitlist, FatalError> {
        self.open_office_table()?.map_or(Ok(Waitlist::default()), |rows| read_waitlist(rows, performance))
    }

    /// Returns the lists that have entries, for the venues that this group sells.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn waitlists(&self) -> Result<Vec<(PerformanceId, Waitlist)>, FatalError> {
        let Some(rows) = self.open_office_table()? else { return Ok(Vec::new()) };
        let mut lists = Vec::new();
        for venue in rollback::office_partitions(rows)? {
            let found = rows.all::<Waitlist>(group_scope(venue))?;
            if !found.is_empty() && self.migration_state(venue)?.is_selling() {
                lists.extend(found.into_iter().map(|(id, list)| (PerformanceId(id), list)));
            }
        }
        Ok(lists)
    }

    /// Returns the entry with this key, even if its offer has ended.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn party_entry(
        &self,
        performance: PerformanceId,
        key: CustomerKey,
    ) -> Result<Option<PartyEntry>, FatalError> {
        self.open_office_table()?.map_or(Ok(None), |rows| rows.one(performance.0, key.0))
    }

    /// Returns all entries of a performance, in no particular order.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn party_entries(&self, performance: PerformanceId) -> Result<Vec<PartyEntry>, FatalError> {
        let Some(rows) = self.open_office_table()? else { return Ok(Vec::new()) };
        Ok(rows.all::<PartyEntry>(performance.0)?.into_iter().map(|(_key, entry)| entry).collect())
    }

    /// Returns up to `limit` parties: first those whose offers are open at `now_ms`, then the waiting ones in the order
    /// in which they joined.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn listed_parties(
        &self,
        performance: PerformanceId,
        after: Option<PartyCursor>,
        limit: usize,
        now_ms: u64,
    ) -> Result<Vec<ListedParty>, FatalError> {
        let Some(rows) = self.open_office_table()? else { return Ok(Vec::new()) };
        let (mut next_offer, first_place) = match after {
            None => (Some(0), 0),
            Some((_place, Some(hold))) => (hold.0.checked_add(1), 0),
            Some((place, None)) => (None, place.saturating_add(1)),
        };
        let mut parties = Vec::new();
        while parties.len() < limit
            && let Some(first) = next_offer
            && let Some((id, offer)) = rows.some::<OpenOffer>(performance.0, first, 1)?.pop()
        {
            next_offer = id.checked_add(1);
            if let Some(hold) = self.hold(HoldId(id))?.filter(|hold| hold.expires_at_ms > now_ms) {
                let entry = self.party_entry(performance, offer.key)?;
                parties.extend(entry.map(|entry| ListedParty::new(entry, Some(hold.expires_at_ms))));
            }
        }
        // Merges the queues of the distinct parties. `heads` has the next row of each, by place.
        let place_mask = u128::from(u64::MAX);
        let head_from = |first: u128| -> Result<Option<_>, FatalError> {
            let row = rows.some::<QueuedParty>(performance.0, first, 1)?.pop();
            let row = row.filter(|(item, _queued)| *item <= (first | place_mask));
            Ok(row.map(|(item, QueuedParty(key))| (item & place_mask, (item, key))))
        };
        let mut heads = BTreeMap::<u128, (u128, CustomerKey)>::new();
        let mut next_queue = Some(0);
        while let Some(first) = next_queue
            && let Some((item, _queued)) = rows.some::<QueuedParty>(performance.0, first, 1)?.pop()
        {
            next_queue = (item | place_mask).checked_add(1);
            heads.extend(head_from((item & !place_mask) | u128::from(first_place))?);
        }
        while parties.len() < limit
            && let Some((_place, (item, key))) = heads.pop_first()
        {
            parties.extend(self.party_entry(performance, key)?.map(|entry| ListedParty::new(entry, None)));
            heads.extend(head_from(item + 1)?);
        }
        Ok(parties)
    }

    /// Returns an entry with its offer, or `None` if the token is wrong or the offer has ended at `now_ms`.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn entry_status(
        &self,
        performance: PerformanceId,
        token: EntryToken,
        now_ms: u64,
    ) -> Result<Option<EntryStatus>, FatalError> {
        let entry = self.party_entry(performance, token.key)?.filter(|entry| entry.secret == token.secret);
        let Some(entry) = entry else { return Ok(None) };
        let Some(id) = entry.offer else { return Ok(Some(EntryStatus { entry, hold: None })) };
        let hold = self.hold(id)?.filter(|hold| hold.expires_at_ms > now_ms);
        Ok(hold.is_some().then_some(EntryStatus { entry, hold }))
    }

    /// Returns a performance's offers, oldest first.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn open_offers(&self, performance: PerformanceId) -> Result<Vec<(HoldId, OpenOffer)>, FatalError> {
        let Some(rows) = self.open_office_table()? else { return Ok(Vec::new()) };
        Ok(rows.all::<OpenOffer>(performance.0)?.into_iter().map(|(id, offer)| (HoldId(id), offer)).collect())
    }
}
