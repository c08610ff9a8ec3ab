//! The files of `marquee export seller`. They are written here because most have the rows of a back office download.
//!
//! The export checks no permission, and reveals the codes of tickets and cards, so no route may call it. Every group of
//! the seller must be open in this process, with a complete sales index, and must not change meanwhile.

mod books;
mod cards;
mod catalog;
mod customers;
mod folder;
mod orders;
mod subscribers;

use std::io;

use marquee_cluster::queries::indexed::{Gaps, Selection};
use marquee_cluster::replica::Failure;
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::{OrganizationId, PerformanceId, VenueId};
use marquee_services::accounting::books::Books;
use marquee_services::catalog::hall::HallMap;
use marquee_services::problem::Problem;
use marquee_services::reports::seller_records::{BATCH_SIZE, VenueRecords, list_performances};
use marquee_services::sales::SalesService;

pub use self::folder::{ExportFolder, Progress};
use crate::back_office::spreadsheet::Cell;

/// Writes one seller's data.
pub struct SellerExport<'e> {
    selling: &'e SalesService,
    seller: OrganizationId,
    /// Has the venues that the seller owns or is a guest at.
    books: Books,
    folder: ExportFolder<'e>,
}

/// The totals of an export.
#[derive(Debug, Default)]
pub struct ExportSummary {
    /// Orders of any status.
    pub orders: u64,
    /// Tickets that are neither unpaid nor canceled.
    pub valid_tickets: u64,
    /// Gift cards, credit and passes of any status.
    pub cards: u64,
    /// The cards whose code was imported or preprinted.
    pub cards_without_code: u64,
}

/// Error returned when an export fails.
#[derive(Debug, thiserror::Error)]
pub enum ExportError {
    /// A file cannot be written.
    #[error("cannot write {file}: {source}")]
    Write {
        /// The path within the export.
        file: String,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// The data cannot be read.
    #[error("cannot read the seller's data: {0}")]
    Read(String),
}

impl<'e> SellerExport<'e> {
    /// Selects the seller's data at all venues.
    #[must_use]
    pub fn new(selling: &'e SalesService, seller: OrganizationId, folder: ExportFolder<'e>) -> Self {
        Self { selling, seller, books: Books::of_seller(selling.replica(), seller), folder }
    }

    /// Returns the ids and names of the venues that the seller owns or is a guest at.
    #[must_use]
    pub fn venues(&self) -> Vec<(VenueId, &str)> {
        self.books.venues.iter().map(|venue| (venue.id, venue.name.as_str())).collect()
    }

    /// Writes all files.
    ///
    /// # Errors
    /// If reading or writing fails. The caller must delete the incomplete files.
    pub async fn write(&self) -> Result<ExportSummary, ExportError> {
        let mut summary = ExportSummary::default();
        let performances = self.performances()?;
        catalog::write(self)?;
        customers::write(self, &performances).await?;
        orders::write(self, &performances, &mut summary).await?;
        subscribers::write(self)?;
        cards::write(self, &mut summary)?;
        books::write_journal(self).await?;
        books::write_donations(self).await?;
        books::write_documents(self).await?;
        Ok(summary)
    }

    fn selection(&self) -> Selection {
        Selection::new(Some(self.seller), self.books.venues.iter().map(|venue| venue.id.partition()))
    }

    /// Opens the seller's records in the group that sells a venue.
    fn open_venue(&self, venue: u32) -> Result<VenueRecords, ExportError> {
        let records = VenueRecords::open(self.selling.replica(), venue, self.seller)?;
        records.ok_or_else(|| ExportError::Read(format!("the group of venue {venue} is not open")))
    }

    fn performances(&self) -> Result<Vec<PerformanceId>, ExportError> {
        let venues: Result<Vec<_>, _> =
            self.selection().venues.into_iter().map(|venue| self.open_venue(venue)).collect();
        Ok(list_performances(&venues?)?)
    }
}

impl From<Failure> for ExportError {
    fn from(failure: Failure) -> Self {
        Self::Read(failure.to_string())
    }
}

impl From<Problem> for ExportError {
    fn from(problem: Problem) -> Self {
        Self::Read(format!("{}: {}", problem.code(), problem.message()))
    }
}

fn require_complete(gaps: &Gaps) -> Result<(), ExportError> {
    if gaps.is_empty() {
        Ok(())
    } else {
        Err(ExportError::Read(format!("the sales index is incomplete: {gaps:?}")))
    }
}

/// Returns the importers' columns `section`, `row`, `seat` and `area`.
fn seat_cells(hall: &HallMap, place: SeatOrArea) -> [Cell; 4] {
    let texts = match place {
        SeatOrArea::Seat(seat) => hall.seat(seat).map(|seat| [seat.section, seat.row, seat.number, ""]),
        SeatOrArea::Area(area) => {
            hall.area(area).map(|(area, section)| [section, "", "", area.name.as_str()])
        }
    };
    texts.unwrap_or_default().map(Cell::text)
}

fn yes_or_no(is_true: bool) -> Cell {
    Cell::text(if is_true { "yes" } else { "no" })
}
