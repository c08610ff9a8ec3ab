//! The gift cards and passes: the back office's download, with the codes and the terms that the importer reads.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use jiff::tz::TimeZone;
use marquee_ledger::gift_cards::{CardState, CardStatus};

use super::folder::CsvFile;
use super::{ExportError, ExportSummary, SellerExport};
use crate::back_office::spreadsheet::{Cell, Row};
use crate::gift_cards::list::{EXPORT, export_row};

const MORE_COLUMNS: [&str; 5] = ["code", "visit_value", "per_performance", "covers_up_to", "venue"];

/// Writes the cards that can be imported into one file per venue and currency, as the importer requires, and all others
/// into a further file.
pub(super) fn write(export: &SellerExport<'_>, summary: &mut ExportSummary) -> Result<(), ExportError> {
    let create = |name: &str| {
        let header = EXPORT.header_row(MORE_COLUMNS.map(Cell::text).into());
        export.folder.table_with_header(&format!("gift-cards/{name}.csv"), header)
    };
    let mut others = create("other")?;
    for venue in &export.books.venues {
        let number = venue.id.partition();
        let records = export.open_venue(number)?;
        let mut active = BTreeMap::new();
        let mut before = None;
        while let Some(batch) = records.next_gift_cards(&mut before)? {
            for card_state in batch {
                let card = &card_state.card;
                let has_code = card.code().is_some();
                summary.cards += 1;
                summary.cards_without_code += u64::from(!has_code);
                let table = if has_code && card_state.status == CardStatus::Active {
                    match active.entry(card.currency) {
                        Entry::Occupied(known) => known.into_mut(),
                        Entry::Vacant(new) => {
                            new.insert(create(&format!("venue-{number}-{}", card.currency.code()))?)
                        }
                    }
                } else {
                    &mut others
                };
                table.write(&[card_row(card_state, &venue.name, &venue.zone)])?;
            }
        }
        active.into_values().try_for_each(CsvFile::finish)?;
    }
    others.finish()
}

fn card_row(mut state: CardState, venue: &str, zone: &TimeZone) -> Row {
    // The tickets of an unfinished payment are exported as unpaid, so the card keeps the amount that it has reserved.
    state.available = state.card.balance;
    let card = &state.card;
    let money = |amount| Cell::Money(amount, card.currency);
    let mut row = export_row(&state, zone);
    row.extend([
        card.code().map_or(Cell::Empty, |code| Cell::Text(code.reveal())),
        card.pass.map_or(Cell::Empty, |pass| money(pass.visit_value)),
        card.pass.map_or(Cell::Empty, |pass| Cell::Integer(pass.per_performance.into())),
        card.pass.and_then(|pass| pass.covers_up_to).map_or(Cell::Empty, money),
        Cell::text(venue),
    ]);
    row
}
