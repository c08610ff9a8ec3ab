//! The venues, halls, events and performances. A guest's export has no venue or hall of its hosts.

use std::collections::BTreeMap;
use std::sync::Arc;

use marquee_formats::drawing::to_drawing;
use marquee_formats::forms::{EventForm, VenueForm};
use marquee_formats::{csv_table, pretix};
use marquee_state::catalog::entity::Venue;
use serde::Serialize;
use serde_json::{Value, json};

use super::{BATCH_SIZE, ExportError, SellerExport};

/// Writes a catalog file, and the table of performances. Both name a record by its key, or else by its id.
pub(super) fn write(export: &SellerExport<'_>) -> Result<(), ExportError> {
    let catalog = export.selling.replica().catalog_cache().read();
    let mut venues = Vec::new();
    for venue in catalog.organization_venues(export.seller) {
        venues.push(write_halls(export, venue)?);
    }
    let mut events = Vec::new();
    let mut performances = Vec::new();
    for event in catalog.organization_events(export.seller) {
        let mut form = EventForm::from_event(event);
        form.key.get_or_insert_with(|| event.id.to_string());
        events.push(form);
        performances.extend(catalog.performances_of(event.id).map(Arc::clone));
    }
    write_json(export, "catalog.json", &json!({"marquee_catalog": 1, "venues": venues, "events": events}))?;

    performances.sort_by_key(|performance| (performance.schedule.starts_at_ms, performance.id));
    let mut table = export.folder.table_from_text("performances.csv", &csv_table::format_header_row())?;
    for batch in performances.chunks(BATCH_SIZE) {
        let rows = csv_table::format_rows(export.selling.replica(), batch, &BTreeMap::new());
        table.write_text(&rows.map_err(ExportError::Read)?, batch.len())?;
    }
    table.finish()
}

/// Writes each hall as a pretix plan. Returns the venue's entry in the catalog file, which has the drawings.
fn write_halls(export: &SellerExport<'_>, venue: &Venue) -> Result<Value, ExportError> {
    let replica = export.selling.replica();
    let mut halls = Vec::new();
    for hall in replica.catalog_cache().read().halls_of(venue.id) {
        let map = replica.seat_map(hall.id, hall.latest_map_version())?;
        let map = map.ok_or_else(|| ExportError::Read(format!("the seat map of {} is missing", hall.id)))?;
        write_json(export, &format!("halls/{}.json", hall.id), &pretix::write(&hall.name, &map))?;
        let key = hall.stamp.key.clone().unwrap_or_else(|| hall.id.to_string());
        halls.push(json!({"key": key, "name": hall.name, "seat_map": to_drawing(&map)}));
    }
    let mut form = VenueForm::from_venue(venue);
    form.key.get_or_insert_with(|| venue.id.to_string());
    let mut entry = json!(form);
    entry["halls"] = halls.into();
    Ok(entry)
}

fn write_json(export: &SellerExport<'_>, name: &str, value: &impl Serialize) -> Result<(), ExportError> {
    let text = serde_json::to_vec_pretty(value)
        .map_err(|error| ExportError::Write { file: name.to_owned(), source: error.into() })?;
    export.folder.write_file(name, &text)
}
