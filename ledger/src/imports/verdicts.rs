//! Decides the effect of each row. The preview and the import share this code.

use std::collections::{BTreeMap, BTreeSet};

use marquee_schema::Stored;
use serde::Deserialize;

use super::records::{OrderOrigin, ReferencedOrders, barcode_key, reference_key};
use super::{ImportedOrder, ImportedTicket, MAX_BATCH_TICKETS, MAX_TEXT_BYTES, OldBarcode, RowVerdict};
use crate::catalog::terms::{PRICE_MAX, PerformanceStatus};
use crate::command::SeatOrArea;
use crate::door::TicketAttendance;
use crate::ids::{OrderId, PerformanceId, TicketId};
use crate::orders::order::{Order, TicketStatus};
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;
use crate::store::tables::PerformanceRecord;

/// The stored state of one performance, against which rows are checked.
pub(crate) struct ImportTarget<'t, R> {
    pub(crate) rows: &'t R,
    pub(crate) performance: &'t PerformanceRecord,
    /// Returns how many more tickets a seat or area can have, or `None` if it does not exist.
    pub(crate) vacancies: &'t dyn Fn(SeatOrArea) -> Option<u32>,
    pub(crate) load_order: &'t dyn Fn(OrderId) -> Result<Option<Order>, FatalError>,
}

/// The effects of a performance's earlier rows that are not stored.
#[derive(Default)]
pub(crate) struct PendingRows {
    /// Negative for freed seats.
    taken: BTreeMap<SeatOrArea, i64>,
    barcodes: BTreeSet<u128>,
}

#[derive(Clone, Copy)]
pub(crate) struct RowDecision {
    pub(crate) verdict: RowVerdict,
    /// The ticket that an earlier import created for the row.
    pub(crate) ticket: Option<TicketId>,
}

/// The tickets that earlier imports created under one reference for one performance.
#[derive(Debug, Stored, Deserialize)]
#[stored(since = 20, fields = 4)]
pub struct EarlierOrder {
    /// The performance of all its tickets.
    pub performance: PerformanceId,
    /// The other system's order number.
    pub reference: String,
    pub(super) key: u128,
    pub(super) tickets: Vec<KnownTicket>,
}

/// A ticket that an earlier import created.
#[derive(Debug, Stored, Deserialize)]
#[stored(since = 20, fields = 6)]
pub(super) struct KnownTicket {
    id: TicketId,
    barcode: String,
    place: SeatOrArea,
    concession: u8,
    state: KnownState,
    attendance: Option<TicketAttendance>,
}

/// Rows without a barcode are matched in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
enum KnownState {
    #[stored(since = 20)]
    Exchanged,
    /// Valid, but its refund could draw on a payment for the exchange of another ticket.
    #[stored(since = 20)]
    ValidBesideExchange,
    #[stored(since = 20)]
    Valid,
    #[stored(since = 20)]
    Canceled,
    #[stored(since = 20)]
    CanceledByImport,
}

impl<R: OfficeRows> ImportTarget<'_, R> {
    /// Returns a decision for each of the order's rows.
    pub(crate) fn decide(
        &self,
        order: &ImportedOrder,
        pending: &mut PendingRows,
    ) -> Result<Vec<RowDecision>, FatalError> {
        let for_all = |verdict| vec![RowDecision { verdict, ticket: None }; order.tickets.len()];
        let terms = &self.performance.terms;
        if (terms.layout_version, terms.currency) != (order.layout_version, order.currency) {
            return Ok(for_all(RowVerdict::PerformanceUnavailable));
        }
        let texts = [&order.reference, &order.buyer.name, &order.buyer.email, &order.buyer.language];
        if order.reference.is_empty()
            || order.contact.check().is_err()
            || order.tickets.len() > MAX_BATCH_TICKETS
            || texts.iter().any(|text| text.len() > MAX_TEXT_BYTES)
        {
            return Ok(for_all(RowVerdict::Invalid));
        }
        let mut known = self.known_tickets(order)?;
        let mut count = known.len();
        let mut decisions = for_all(RowVerdict::Skipped);
        // Known tickets come first, because a cancellation can free the seat of a new row.
        for (index, known) in match_rows(&order.tickets, &mut known) {
            let verdict = known.verdict(&order.tickets[index]);
            if verdict == RowVerdict::Canceled && known.frees_seat() {
                *pending.taken.entry(known.place).or_default() -= 1;
            }
            decisions[index] = RowDecision { verdict, ticket: Some(known.id) };
        }
        for (row, decision) in order.tickets.iter().zip(&mut decisions) {
            if row.is_valid && decision.ticket.is_none() {
                decision.verdict = if count < MAX_BATCH_TICKETS {
                    self.decide_new(order, row, pending)?
                } else {
                    RowVerdict::Invalid
                };
                count += usize::from(decision.verdict == RowVerdict::Imported);
            }
        }
        Ok(decisions)
    }

    fn decide_new(
        &self,
        order: &ImportedOrder,
        row: &ImportedTicket,
        pending: &mut PendingRows,
    ) -> Result<RowVerdict, FatalError> {
        if self.performance.status == PerformanceStatus::Cancelled {
            return Ok(RowVerdict::PerformanceUnavailable);
        }
        if !(0..=PRICE_MAX).contains(&row.price)
            || row.price % order.currency.price_step() != 0
            || usize::from(row.concession) >= self.performance.terms.concessions.len()
            || row.barcode.len() > MAX_TEXT_BYTES
            || row.attendee.len() > MAX_TEXT_BYTES
        {
            return Ok(RowVerdict::Invalid);
        }
        let Some(vacancies) = (self.vacancies)(row.place) else { return Ok(RowVerdict::UnknownSeat) };
        let barcode = (!row.barcode.is_empty()).then(|| barcode_key(&row.barcode));
        if let Some(key) = barcode
            && (pending.barcodes.contains(&key)
                || self.rows.one::<OldBarcode>(order.performance.0, key)?.is_some())
        {
            return Ok(RowVerdict::DuplicateBarcode);
        }
        let taken = pending.taken.entry(row.place).or_default();
        if *taken >= i64::from(vacancies) {
            return Ok(match row.place {
                SeatOrArea::Seat(_) => RowVerdict::SeatTaken,
                SeatOrArea::Area(_) => RowVerdict::AreaFull,
            });
        }
        *taken += 1;
        pending.barcodes.extend(barcode);
        Ok(RowVerdict::Imported)
    }

    fn known_tickets(&self, imported: &ImportedOrder) -> Result<Vec<KnownTicket>, FatalError> {
        let scope = imported.performance.0;
        let mut known = Vec::new();
        let orders: ReferencedOrders =
            self.rows.one(scope, reference_key(&imported.reference))?.unwrap_or_default();
        for id in orders.0 {
            let order = (self.load_order)(id)?
                .ok_or_else(|| FatalError::contradiction(format!("{id} was imported, but does not exist")))?;
            known.extend(KnownTicket::read_all(self.rows, &order)?);
        }
        Ok(known)
    }
}

impl EarlierOrder {
    /// Returns the position after which [the next page](crate::store::read::Reader::earlier_orders) starts.
    #[must_use]
    pub const fn cursor(&self) -> (PerformanceId, u128) {
        (self.performance, self.key)
    }

    /// Returns the valid tickets that an import would match with none of `rows`.
    #[must_use]
    pub fn tickets_missing_from(mut self, rows: &[ImportedTicket]) -> Vec<OldBarcode> {
        match_rows(rows, &mut self.tickets);
        self.tickets
            .into_iter()
            .filter(|known| matches!(known.state, KnownState::Valid | KnownState::ValidBesideExchange))
            .map(|known| OldBarcode { barcode: known.barcode, ticket: known.id })
            .collect()
    }
}

impl KnownTicket {
    pub(super) fn read_all(rows: &impl OfficeRows, order: &Order) -> Result<Vec<Self>, FatalError> {
        let mut known = Vec::new();
        let origin = OrderOrigin::read(rows, order)?;
        for ((index, ticket), barcode) in (0..=u8::MAX).zip(&order.tickets).zip(origin.barcodes) {
            let state = match ticket.status == TicketStatus::Valid {
                true if order.has_exchanges() => KnownState::ValidBesideExchange,
                true => KnownState::Valid,
                false if order.exchanged_for(index.into()).is_some() => KnownState::Exchanged,
                false if origin.canceled.contains(&index) => KnownState::CanceledByImport,
                false => KnownState::Canceled,
            };
            known.push(Self {
                id: order.id.ticket(index),
                barcode,
                place: ticket.place.place,
                concession: ticket.place.concession,
                state,
                attendance: rows.one(order.performance.0, order.id.ticket(index).0)?,
            });
        }
        Ok(known)
    }

    fn verdict(&self, row: &ImportedTicket) -> RowVerdict {
        use KnownState::{Canceled, CanceledByImport, Exchanged, Valid, ValidBesideExchange};
        let adds_check_in = row.checked_in_at_ms.is_some() && self.attendance.is_none();
        match (row.is_valid, self.state) {
            (false, Valid) => RowVerdict::Canceled,
            (false, Exchanged | ValidBesideExchange) => RowVerdict::CancelByHand,
            (false, Canceled | CanceledByImport) => RowVerdict::Skipped,
            (true, CanceledByImport) => RowVerdict::Differs,
            (true, Valid | ValidBesideExchange) if row.place != self.place => RowVerdict::Differs,
            (true, Valid | ValidBesideExchange) if adds_check_in => RowVerdict::CheckedIn,
            (true, Valid | ValidBesideExchange | Exchanged | Canceled) => RowVerdict::AlreadyImported,
        }
    }

    /// The numbered seat of a used ticket stays off sale when the ticket is canceled.
    fn frees_seat(&self) -> bool {
        matches!(self.place, SeatOrArea::Area(_))
            || !self.attendance.as_ref().is_some_and(TicketAttendance::is_used)
    }

    fn has_barcode_of(&self, row: &ImportedTicket) -> bool {
        !row.barcode.is_empty() && self.barcode == row.barcode
    }

    /// Also matches a barcode from which a spreadsheet has dropped the leading zeros.
    fn has_seat_and_type_of(&self, row: &ImportedTicket) -> bool {
        (self.place, self.concession) == (row.place, row.concession)
            && (self.barcode.is_empty()
                || row.barcode.is_empty()
                || self.barcode.trim_start_matches('0') == row.barcode.trim_start_matches('0'))
    }
}

/// Pairs the indices of rows with their tickets. Both are sorted alike, so the sequence of the rows does not matter.
/// The tickets without a row remain in `known`.
fn match_rows(rows: &[ImportedTicket], known: &mut Vec<KnownTicket>) -> Vec<(usize, KnownTicket)> {
    known.sort_by_key(|ticket| (ticket.state, ticket.attendance.is_none()));
    let mut unmatched: Vec<usize> = (0..rows.len()).collect();
    let mut pairs = Vec::new();
    unmatched.sort_by_key(|index| (!rows[*index].is_valid, rows[*index].checked_in_at_ms.is_none()));
    for is_same in [KnownTicket::has_barcode_of, KnownTicket::has_seat_and_type_of] {
        unmatched.retain(|index| {
            let position = known.iter().position(|ticket| is_same(ticket, &rows[*index]));
            pairs.extend(position.map(|position| (*index, known.remove(position))));
            position.is_none()
        });
    }
    pairs
}
