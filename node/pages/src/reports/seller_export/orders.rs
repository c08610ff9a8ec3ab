//! The orders as in the back office's download, and the tickets with their codes in the importer's columns.

use std::collections::BTreeMap;

use marquee_ledger::imports::OLD_BARCODE_SERIAL;
use marquee_ledger::orders::order::{OrderStatus, Ticket, TicketStatus};
use marquee_ledger::{BookingNumber, Order, PerformanceId, TicketId};
use marquee_services::orders::queries::order_list::OrderFilter;
use marquee_services::orders::view::{OrderView, ticket_status_name};
use marquee_services::reports::queries::extras::ExtrasQuery;
use marquee_services::reports::seller_records::VenueRecords;
use marquee_services::sales::{PerformanceDetails, SalesService};
use marquee_services::tickets::codes::TicketClaims;
use marquee_state::sales_index::views::customers::is_purchase;

use super::{ExportError, ExportSummary, SellerExport, require_complete, seat_cells, yes_or_no};
use crate::back_office::spreadsheet::{Cell, Row};
use crate::reports::csv_exports::{RowUnit, build_rows, order_table};
use crate::reports::order_reader::{ExportedOrder, load_details};

/// The importer reads the columns up to `barcode`, and `attendee`.
const TICKET_COLUMNS: &[&str] = &[
    "order",
    "order_date",
    "status",
    "blocked",
    "event",
    "starts_at",
    "hall",
    "ticket_type",
    "price",
    "currency",
    "checked_in",
    "name",
    "email",
    "section",
    "row",
    "seat",
    "area",
    "barcode",
    "series_barcode",
    "old_barcode",
    "other_barcodes",
    "attendee",
    "ticket_id",
    "booking_id",
    "purchase_number",
];

/// The data that the tickets of one performance share.
struct TicketRows<'t> {
    selling: &'t SalesService,
    records: &'t VenueRecords,
    details: PerformanceDetails,
    old_barcodes: BTreeMap<TicketId, String>,
}

pub(super) async fn write(
    export: &SellerExport<'_>,
    performances: &[PerformanceId],
    summary: &mut ExportSummary,
) -> Result<(), ExportError> {
    let selling = export.selling;
    let keys = question_keys(export).await?;
    let (table, more_columns) = order_table(RowUnit::Order, &keys);
    let mut orders = export.folder.table_with_header("orders.csv", table.header_row(more_columns))?;
    let mut tickets = export.folder.table("tickets.csv", TICKET_COLUMNS)?;
    for &performance in performances {
        let records = export.open_venue(performance.partition())?;
        let rows = TicketRows::new(selling, &records, performance)?;
        let mut after = None;
        while let Some(batch) = records.next_orders(performance, &mut after)? {
            let batch = load_details(selling, batch).await?;
            orders.write(&build_rows(selling, &batch, RowUnit::Order, &keys)?)?;
            summary.orders += batch.len() as u64;
            for exported in batch.iter().filter(|exported| has_tickets(&exported.order)) {
                tickets.write(&rows.of_order(exported)?)?;
                summary.valid_tickets += exported.order.valid_tickets().count() as u64;
            }
        }
    }
    orders.finish()?;
    tickets.finish()
}

async fn question_keys(export: &SellerExport<'_>) -> Result<Vec<String>, ExportError> {
    let query = ExtrasQuery::Questions(OrderFilter::default());
    let (groups, gaps) = export.selling.replica().query_index(&export.selection(), query).await;
    require_complete(&gaps)?;
    let mut keys: Vec<String> = groups.into_iter().flat_map(|extras| extras.questions).collect();
    keys.sort();
    keys.dedup();
    Ok(keys)
}

/// Leaves out the sales of cards, failed payments and undone imports.
fn has_tickets(order: &Order) -> bool {
    order.kind().is_admission()
        && (is_purchase(order, u64::MAX) || order.status == OrderStatus::AwaitingPayment)
}

impl<'t> TicketRows<'t> {
    fn new(
        selling: &'t SalesService,
        records: &'t VenueRecords,
        id: PerformanceId,
    ) -> Result<Self, ExportError> {
        let details = selling.performance_details_or_draft(id);
        let details = details.ok_or_else(|| ExportError::Read(format!("the event of {id} is missing")))?;
        Ok(Self { selling, records, details, old_barcodes: records.old_barcodes(id)? })
    }

    fn of_order(&self, exported: &ExportedOrder) -> Result<Vec<Row>, ExportError> {
        let order = &exported.order;
        let PerformanceDetails { performance, event, hall, zone, .. } = &self.details;
        let map = self.selling.seat_map(performance)?;
        let door = self.selling.door_status(order)?;
        let number = BookingNumber::from(order.id);
        let mut rows = Vec::new();
        // An order has at most 200 tickets, so the index fits in a `u8`.
        for (index, ticket) in (0..=u8::MAX).zip(&order.tickets) {
            let position = usize::from(index);
            let id = order.id.ticket(index);
            let view = OrderView::new(order).ticket(position, performance, &map, None);
            let entry = exported.used.iter().flatten().find(|(used, _at_ms)| *used == id);
            let mut row = vec![
                // An imported order has one buyer, who must not get a transferred ticket back.
                Cell::text(if ticket.transferred.is_some() {
                    format!("{number}/{}", position + 1)
                } else {
                    number.to_string()
                }),
                Cell::Timestamp(order.placed_at_ms, zone.clone()),
                Cell::text(ticket_status_name(ticket.status)),
                yes_or_no(door.is_blocked(order, position)),
                Cell::text(&event.facts.title),
                Cell::LocalTime(performance.schedule.starts_at_ms, zone.clone()),
                Cell::text(&hall.name),
                Cell::text(view.concession),
                Cell::Money(ticket.place.price, order.currency),
                Cell::text(order.currency.code()),
                match entry {
                    Some((_ticket, Some(at_ms))) => Cell::Timestamp(*at_ms, zone.clone()),
                    Some(_) | None => yes_or_no(entry.is_some()),
                },
                Cell::text(&view.holder.name),
                Cell::text(&view.holder.email),
            ];
            row.extend(seat_cells(&map, ticket.place.place));
            row.extend(self.codes(order, index, ticket)?.map(Cell::Text));
            row.push(Cell::text(exported.attendees.ticket_name(order, position)));
            row.push(Cell::text(id.to_string()));
            row.push(Cell::text(order.id.to_string()));
            row.push(Cell::text(BookingNumber::from(order.purchase_id()).to_string()));
            rows.push(row);
        }
        Ok(rows)
    }

    /// Returns the columns from `barcode` to `other_barcodes`. No code admits while a transfer is pending.
    fn codes(&self, order: &Order, index: u8, ticket: &Ticket) -> Result<[String; 4], ExportError> {
        if ticket.status != TicketStatus::Valid || ticket.offered.is_some() {
            return Ok(Default::default());
        }
        let performance = &self.details.performance;
        let id = order.id.ticket(index);
        let current = self.selling.ticket_keys().sign_code(&TicketClaims {
            ticket: id,
            performance: performance.id,
            serial: ticket.serial,
            starts_at_ms: performance.schedule.starts_at_ms,
        });
        let series = self.records.subscription_barcode(order, index)?;
        let old = self.old_barcodes.get(&id).filter(|_barcode| ticket.serial == OLD_BARCODE_SERIAL);
        let mut others = self.selling.possible_ticket_codes(performance, id, ticket.serial);
        others.retain(|code| *code != current);
        Ok([current, series.unwrap_or_default(), old.cloned().unwrap_or_default(), others.join(" ")])
    }
}
