//! The journal, the donations and the documents, as in the back office's downloads.

use marquee_cluster::payments::payment_mode::PaymentMode;
use marquee_cluster::replica::Failure;
use marquee_services::accounting::items::Donations;
use marquee_state::directory::DIRECTORY_GROUP;
use marquee_state::sandbox::PAYMENT_MODE_RECORD;
use marquee_views::accounting::document_pdf::{document_file_name, render_with_details};

use super::{BATCH_SIZE, ExportError, SellerExport};
use crate::accounting::{documents, donations, journal_export};
use crate::back_office::spreadsheet::{Cell, Row};

/// The columns that a host keeps of the money that it handled for a guest. The others describe the guest's sale.
const HOST_COLUMNS: &[&str] = &[
    "entry",
    "date",
    "posted_at",
    "venue_id",
    "payment_method",
    "account",
    "debit",
    "credit",
    "currency",
    "value_date",
];

pub(super) async fn write_journal(export: &SellerExport<'_>) -> Result<(), ExportError> {
    let columns = journal_export::COLUMNS;
    let mut table = export.folder.table("journal.csv", columns)?;
    let mut cursor = None;
    while let Some((venue, page, next)) = export.books.entries(cursor, BATCH_SIZE).await? {
        let mut rows = Vec::new();
        for entry in &page.entries {
            let lines = journal_export::entry_rows(venue, &page, entry, columns.len());
            if entry.is_own {
                rows.extend(lines);
            } else if entry.row.transaction().is_some() {
                // An entry from before transactions has the guest's lines instead of the host's.
                rows.extend(lines.into_iter().map(without_guest));
            }
        }
        table.write(&rows)?;
        cursor = next;
        if cursor.is_none() {
            break;
        }
    }
    table.finish()
}

pub(super) async fn write_donations(export: &SellerExport<'_>) -> Result<(), ExportError> {
    let mut table = export.folder.table("donations.csv", donations::DONATIONS.columns)?;
    let list = Donations::of_seller(export.selling.replica(), export.seller);
    let mut cursor = None;
    while let Some(mut page) = list.page(cursor, BATCH_SIZE).await? {
        export.open_venue(page.venue.id.partition())?.erase_donors(&mut page.entries)?;
        cursor = page.next;
        table.write(&donations::page_rows(page))?;
        if cursor.is_none() {
            break;
        }
    }
    table.finish()
}

pub(super) async fn write_documents(export: &SellerExport<'_>) -> Result<(), ExportError> {
    let mut table = export.folder.table("documents.csv", documents::TABLE.columns)?;
    let is_test = is_test_mode(export)?;
    for venue in export.selection().venues {
        let records = export.open_venue(venue)?;
        let mut after = None;
        while let Some(batch) = records.next_documents(&mut after)? {
            for (document, details) in batch {
                let pdf = render_with_details(&document, details.as_ref(), is_test).await?;
                export.folder.write_file(&format!("documents/{}", document_file_name(&document)), &pdf)?;
                table.write(&documents::export_rows(&document, &details.unwrap_or_default()))?;
            }
        }
    }
    table.finish()
}

fn without_guest(row: Row) -> Row {
    let cells = journal_export::COLUMNS.iter().zip(row);
    cells.map(|(column, cell)| if HOST_COLUMNS.contains(column) { cell } else { Cell::Empty }).collect()
}

/// Returns whether the installation has never gone live. A backup does not name the gateway in effect.
fn is_test_mode(export: &SellerExport<'_>) -> Result<bool, ExportError> {
    let Some(directory) = export.selling.replica().context().replica(DIRECTORY_GROUP) else {
        return Ok(false);
    };
    let record =
        directory.snapshot()?.directory().named_record(PAYMENT_MODE_RECORD).map_err(Failure::from)?;
    Ok(PaymentMode::from_record(&record) == PaymentMode::Sandbox)
}
