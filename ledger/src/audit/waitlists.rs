//! Verifies that a waitlist's entries, queue, offers and count agree.

use crate::ids::PerformanceId;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::OfficeRows;
use crate::waitlist::{OpenOffer, PartyEntry, PartyOfPerson, QueuedParty};

/// Checks that an entry is in the queue or has an offer.
pub(super) fn check_entry(
    ledger: &Reader<'_>,
    rows: &impl OfficeRows,
    performance: PerformanceId,
    entry: &PartyEntry,
) -> Result<Option<String>, FatalError> {
    let key = match entry.offer {
        Some(hold) => rows.one::<OpenOffer>(performance.0, hold.0)?.map(|offer| offer.key),
        None => rows.one::<QueuedParty>(performance.0, entry.party.queue_item(entry.place))?.map(|row| row.0),
    };
    let is_right = key == Some(entry.token().key) && entry.place < ledger.waitlist(performance)?.next_place;
    Ok((!is_right).then(|| format!("party {} is missing from the waitlist of {performance}", entry.place)))
}

/// Checks that the row of an account or a mailbox leads to an entry of that person.
pub(super) fn check_person(
    rows: &impl OfficeRows,
    performance: PerformanceId,
    person: u128,
    row: &PartyOfPerson,
) -> Result<Option<String>, FatalError> {
    let entry = rows.one::<PartyEntry>(performance.0, row.key.0)?;
    let is_right = entry.is_some_and(|entry| entry.contact.person_keys().iter().any(|key| key.0 == person));
    Ok((!is_right).then(|| format!("the waitlist of {performance} lists a person who has no entry")))
}

/// Checks that the list has as many queue rows and offers as entries.
pub(super) fn check_counts(
    ledger: &Reader<'_>,
    rows: &impl OfficeRows,
    performance: PerformanceId,
) -> Result<Option<String>, FatalError> {
    let queued = rows.all::<QueuedParty>(performance.0)?.len();
    let offers = ledger.open_offers(performance)?.len();
    let waiting = ledger.waitlist(performance)?.waiting;
    let entries = ledger.party_entries(performance)?.len();
    let is_right = queued == waiting as usize && entries == queued + offers && entries > 0;
    Ok((!is_right).then(|| {
        format!("{performance} counts {waiting} waiting parties, but has {queued}, {offers} offers and {entries} entries")
    }))
}
