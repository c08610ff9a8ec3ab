//! Checks the data of a migration step from an untrusted source, before the step enters the log.

use marquee_ledger::operations::migration::{MigrationAction, check_untrusted_batch, decode_for_venue};
use marquee_ledger::store::{codec, record};
use marquee_ledger::{FatalError, VenueId};

use super::codec::check_journal_answer;
use crate::catalog::entity::{Hall, Performance, Venue};
use crate::catalog::migration::{CatalogMigrationStep, CatalogRecord, RecordKind};
use crate::catalog::seat_map::SeatMap;
use crate::catalog::terms::RecordSupplement;

/// Checks that the step's rows, catalog records and stored responses are well-formed and refer only to its venue.
///
/// # Errors
/// Returns a description of the first fault.
pub fn check_untrusted_step(step: &CatalogMigrationStep) -> Result<(), String> {
    let CatalogMigrationStep { ledger, items, manifest, answers } = step;
    let venue = ledger.venue;
    if let MigrationAction::Arrive(batch) = &ledger.act {
        check_untrusted_batch(venue, batch)?;
    } else if let MigrationAction::Settle(cutover) = &ledger.act {
        check_untrusted_batch(venue, &cutover.last)?;
    }
    for item in items {
        decode_for_venue(venue, || check_record(venue, item)).map_err(|fault| {
            format!("a catalog record of the kind {:?} is invalid: {fault}", item.name.kind)
        })?;
    }
    let mut listed = manifest.iter().flat_map(|manifest| &manifest.items);
    if listed.any(|(name, _hash)| VenueId(name.id).partition() != venue) {
        return Err("the manifest lists a record of another venue".to_owned());
    }
    for stored in answers {
        decode_for_venue(venue, || check_journal_answer(&stored.answer.0))
            .map_err(|fault| format!("a stored response is invalid: {fault}"))?;
    }
    Ok(())
}

fn check_record(venue: u32, item: &CatalogRecord) -> Result<(), FatalError> {
    let bytes = &item.record.0;
    let is_valid = match item.name.kind {
        RecordKind::Venue => record::decode::<Venue>(bytes)?.id.partition() == venue,
        RecordKind::Hall => record::decode::<Hall>(bytes)?.venue.partition() == venue,
        RecordKind::Map => record::decode::<SeatMap>(bytes)?.is_consistent(),
        RecordKind::Performance => record::decode::<Performance>(bytes)?.venue.partition() == venue,
    };
    if !is_valid {
        return Err(FatalError::Damaged {
            what: "it is inconsistent or belongs to another venue".to_owned(),
        });
    }
    let (_entity, trailer) = record::split_trailer(bytes)?;
    if !trailer.is_empty() {
        codec::decode_prefixed::<RecordSupplement>(trailer)?;
    }
    Ok(())
}
