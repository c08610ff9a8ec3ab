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

use std::collections::BTreeMap;
use std::io;

use marquee_cluster::queries::indexed::{Gaps, Selection};
use marquee_cluster::replica::{Failure, Replica};
use marquee_http::Problem;
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::order::Buyer;
use marquee_ledger::{FatalError, Order, OrderId, OrganizationId, PerformanceId, VenueId};
use marquee_services::accounting::Books;
use marquee_services::selling::SalesService;
use marquee_services::selling::hall::HallMap;
use marquee_state::organizations::Resource;
use marquee_state::partition::Partition;

pub use self::folder::{ExportFolder, Progress};
use super::reports::spreadsheet::Cell;

/// The number of records in memory at a time.
const BATCH_SIZE: usize = 128;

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

    /// Returns the group that sells a venue. Other groups may still have old copies of its records.
    fn owner_of(&self, venue: u32) -> Result<Replica, ExportError> {
        let replica = self.selling.replica().replica_for(Partition::Venue(venue));
        replica.ok_or_else(|| ExportError::Read(format!("the group of venue {venue} is not open")))
    }

    /// Lists the performances that can have the seller's orders. Unlike the catalog's lists, the ledger's includes card
    /// products, and the deleted performances of undone imports.
    fn performances(&self) -> Result<Vec<PerformanceId>, ExportError> {
        let mut groups = BTreeMap::new();
        let mut found = Vec::new();
        for venue in self.selection().venues {
            let owner = self.owner_of(venue)?;
            groups.entry(owner.id()).or_insert_with(|| (owner, Vec::new())).1.push(venue);
        }
        for (owner, venues) in groups.into_values() {
            let all = owner.snapshot()?.ledger()?.performances(None, usize::MAX)?;
            let catalog = owner.catalog_cache().read();
            found.extend(all.into_iter().filter(|id| {
                venues.contains(&id.partition())
                    && Resource::Performance(*id).organization(&catalog) == Some(self.seller)
            }));
        }
        Ok(found)
    }

    /// Returns the next orders of a performance, or none at the end, and advances the cursor `after`.
    ///
    /// An erasure retains a buyer while their order is unsettled. It may have been settled since the backup, so such a
    /// buyer is removed here.
    fn next_orders(
        &self,
        performance: PerformanceId,
        after: &mut Option<OrderId>,
    ) -> Result<Vec<Order>, ExportError> {
        let state = self.owner_of(performance.partition())?.snapshot()?;
        let ledger = state.ledger()?;
        let mut orders = ledger.performance_orders(performance, *after, BATCH_SIZE)?;
        *after = orders.last().map(|last| last.id);
        for order in &mut orders {
            if ledger.is_erasure_requested(order)? {
                order.buyer = Buyer::default();
                order.details = None;
            }
        }
        Ok(orders)
    }
}

impl From<Failure> for ExportError {
    fn from(failure: Failure) -> Self {
        Self::Read(failure.to_string())
    }
}

impl From<FatalError> for ExportError {
    fn from(error: FatalError) -> Self {
        Self::Read(error.to_string())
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
