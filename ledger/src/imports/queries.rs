//! The preview of an import, the list of imports, and the lookup of old barcodes.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use super::records::{ReferencedOrders, UndoableOrder, barcode_key, is_touched, seller_scope};
use super::verdicts::{EarlierOrder, ImportTarget, KnownTicket, PendingRows};
use super::{ImportKey, ImportRecord, ImportedOrder, OldBarcode, RowVerdict};
use crate::change::SeatStatus;
use crate::command::SeatOrArea;
use crate::ids::{ImportId, OrderId, OrganizationId, PerformanceId, TicketId};
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::OfficeRows;

impl Reader<'_> {
    /// Returns the verdict for each row of each order, if they were imported now and in this sequence. Performances do
    /// not affect each other, so they can be previewed separately.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn preview_import(&self, orders: &[ImportedOrder]) -> Result<Vec<Vec<RowVerdict>>, FatalError> {
        let mut performances = BTreeMap::new();
        let mut verdicts = Vec::with_capacity(orders.len());
        for order in orders {
            let id = order.performance;
            let (stored, pending) = match performances.entry(id) {
                Entry::Occupied(known) => known.into_mut(),
                Entry::Vacant(new) => new.insert((
                    self.performance_record(id)?.zip(self.availability(id)?),
                    PendingRows::default(),
                )),
            };
            let (Some((performance, seats)), Some(rows)) = (&*stored, self.open_office_table()?) else {
                verdicts.push(vec![RowVerdict::PerformanceUnavailable; order.tickets.len()]);
                continue;
            };
            let vacancies = |place| match place {
                SeatOrArea::Seat(seat) => {
                    seats.statuses.get(seat as usize).map(|status| u32::from(*status == SeatStatus::Free))
                }
                SeatOrArea::Area(area) => seats.areas.get(usize::from(area)).copied(),
            };
            let target =
                ImportTarget { rows, performance, vacancies: &vacancies, load_order: &|id| self.order(id) };
            verdicts.push(target.decide(order, pending)?.iter().map(|decision| decision.verdict).collect());
        }
        Ok(verdicts)
    }

    /// Returns the imported orders of `performances`, which must be sorted, after an [`EarlierOrder::cursor`]. The page
    /// ends with the order that reaches `tickets_max` tickets, and is empty after the last order.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn earlier_orders(
        &self,
        performances: &[PerformanceId],
        after: Option<(PerformanceId, u128)>,
        tickets_max: usize,
    ) -> Result<Vec<EarlierOrder>, FatalError> {
        let mut page = Vec::new();
        let Some(rows) = self.open_office_table()? else { return Ok(page) };
        let mut tickets = 0;
        for &performance in performances {
            let first = match after {
                Some((last, _key)) if performance < last => None,
                Some((last, key)) if performance == last => key.checked_add(1),
                Some(_) | None => Some(0),
            };
            let Some(first) = first else { continue };
            for (key, ReferencedOrders(ids)) in rows.some(performance.0, first, tickets_max)? {
                let mut earlier =
                    EarlierOrder { performance, reference: String::new(), key, tickets: Vec::new() };
                for id in ids {
                    let Some(order) = self.order(id)? else { continue };
                    earlier.tickets.extend(KnownTicket::read_all(rows, &order)?);
                    earlier.reference = order.intent.unwrap_or_default();
                }
                tickets += earlier.tickets.len().max(1);
                page.push(earlier);
                if tickets >= tickets_max {
                    return Ok(page);
                }
            }
        }
        Ok(page)
    }

    /// Returns an import, or `None` if it has changed no ticket at the venue.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn import(&self, key: ImportKey) -> Result<Option<ImportRecord>, FatalError> {
        self.read_office_record(seller_scope(key.venue, key.seller), key.id.0)
    }

    /// Returns up to `limit` of a seller's imports at a venue, newest first, starting below the cursor `before`.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn imports(
        &self,
        venue: u32,
        seller: OrganizationId,
        before: Option<ImportId>,
        limit: usize,
    ) -> Result<Vec<ImportRecord>, FatalError> {
        let Some(rows) = self.open_office_table()? else { return Ok(Vec::new()) };
        let scope = seller_scope(venue, seller);
        let last = before.map_or(u128::MAX, |id| id.0.saturating_sub(1));
        let ids = rows.items_down_from::<ImportRecord>(scope, last, limit)?;
        ids.into_iter().filter_map(|id| rows.one(scope, id).transpose()).collect()
    }

    /// Returns up to `limit` orders that an undo would keep, because a ticket was scanned, canceled, refunded,
    /// exchanged, transferred or reissued in Marquee. Reads all orders of the import.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn touched_orders(&self, key: ImportKey, limit: usize) -> Result<Vec<OrderId>, FatalError> {
        let mut touched = Vec::new();
        let Some(rows) = self.open_office_table()? else { return Ok(touched) };
        for id in rows.items_between::<UndoableOrder>(key.orders_scope(), 0, u128::MAX)? {
            if touched.len() < limit
                && let Some(order) = self.order(OrderId(id))?
                && is_touched(rows, &order)?
            {
                touched.push(order.id);
            }
        }
        Ok(touched)
    }

    /// Returns the ticket that an old barcode stands for. A scan with
    /// [`OLD_BARCODE_SERIAL`](super::OLD_BARCODE_SERIAL) decides whether it still admits.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn ticket_by_barcode(
        &self,
        performance: PerformanceId,
        barcode: &str,
    ) -> Result<Option<TicketId>, FatalError> {
        Ok(self.read_office_record::<OldBarcode>(performance.0, barcode_key(barcode))?.map(|old| old.ticket))
    }

    /// Returns a performance's old barcodes, including those that no longer admit. An undo removes its barcodes.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn old_barcodes(&self, performance: PerformanceId) -> Result<Vec<OldBarcode>, FatalError> {
        let Some(rows) = self.open_office_table()? else { return Ok(Vec::new()) };
        Ok(rows.all(performance.0)?.into_iter().map(|(_key, barcode)| barcode).collect())
    }
}
