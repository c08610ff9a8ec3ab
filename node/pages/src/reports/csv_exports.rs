//! Streamed exports: `/organizer/events/{id}/performances.csv`, which can be imported again, and the `orders.csv`
//! and `orders.xlsx` of an organization, event or performance, with one row per ticket or per order.

use std::io;
use std::sync::Arc;

use axum::http::Uri;
use axum::response::Response;
use futures_util::stream::{self, StreamExt};
use marquee_formats::csv_table;
use marquee_http::App;
use marquee_http::extract::{Id, Query};
use marquee_http::responses::streaming;
use marquee_http::responses::streaming::HeaderFooter;
use marquee_ledger::money::Tender;
use marquee_ledger::orders::order::Ticket;
use marquee_ledger::reports::campaigns::{CAMPAIGN_PARAMETERS, Campaign};
use marquee_ledger::{BookingNumber, EventId, Order, PerformanceId};
use marquee_services::catalog::capacity::fetch_remote_area_counts;
use marquee_services::catalog::hall::HallMap;
use marquee_services::orders::seller_list::OrderListParams;
use marquee_services::orders::view::OrderView;
use marquee_services::problem::Problem;
use marquee_services::reports::scope::RevenueScope;
use marquee_services::sales::{PerformanceDetails, SalesService};
use marquee_state::catalog::entity::Performance;
use serde::Deserialize;

use super::order_payments::{basket_share, channel_name, method_name, tender_cell, tender_cells};
use super::order_reader::{ExportedOrder, OrderReader, OrderSource};
use crate::back_office::access::OrganizerContext;
use crate::back_office::spreadsheet::{
    Cell, Format, Row, Spreadsheet, build_batch, csv_response, with_byte_order_mark,
};
use crate::orders::staff::order_filters::select_orders;
use crate::orders::staff::order_lines::{add_on_cell, amount_cells, detail_cells, extra_cells};

const PERFORMANCE_BATCH_SIZE: usize = 100;

const TICKETS: Spreadsheet = Spreadsheet {
    name: "tickets",
    columns: &[
        "order",
        "placed_at",
        "order_status",
        "performance",
        "starts_at",
        "buyer",
        "buyer_email",
        "ticket",
        "ticket_status",
        "holder",
        "holder_email",
        "section",
        "row",
        "seat",
        "area",
        "category",
        "concession",
        "price",
        "currency",
        "category_name",
        "attendance",
        "admitted_at",
        "booking_number",
        "event_title",
        "channel",
        "payment_method",
        "order_refunded",
        "order_amount_due",
        "price_before_tax",
        "tax",
        "discount",
        "fees",
        "promo_code",
        "answers",
        "billing_address",
        "order_extras",
        "exchanged_for",
        "order_paid_gateway",
        "order_paid_cash",
        "order_paid_card",
        "order_paid_bank_transfer",
        "order_paid_reseller",
        "order_exchange_credit",
        "order_refunds_owed",
        "order_cash_rounding",
        "order_add_on_items",
    ],
};

const ORDERS: Spreadsheet = Spreadsheet {
    name: "orders",
    columns: &[
        "order",
        "placed_at",
        "order_status",
        "performance",
        "starts_at",
        "buyer",
        "buyer_email",
        "booking_number",
        "event_title",
        "channel",
        "payment_method",
        "refunded",
        "amount_due",
        "total",
        "net",
        "currency",
        "tickets",
        "valid_tickets",
        "admitted_tickets",
        "total_before_tax",
        "tax",
        "discount",
        "fees",
        "promo_code",
        "answers",
        "billing_address",
        "add_ons",
        "donation",
        "exchanged_for",
        "paid_gateway",
        "paid_cash",
        "paid_card",
        "paid_bank_transfer",
        "paid_reseller",
        "exchange_credit",
        "refunds_owed",
        "cash_rounding",
        "add_on_items",
    ],
};

/// The `per` parameter, which selects the table.
#[derive(Debug, Deserialize)]
pub(crate) struct ExportQuery {
    #[serde(default)]
    per: RowUnit,
}

#[derive(Debug, Clone, Copy, Default, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum RowUnit {
    #[default]
    Ticket,
    Order,
}

/// Exports the performances of an event.
pub(crate) async fn export_performances(
    organizer: OrganizerContext,
    Id(id): Id<EventId>,
) -> Result<Response, Problem> {
    organizer.load_event(id)?;
    let app = organizer.page_context.app;
    let dates: Vec<_> = app.replica.catalog_cache().read().performances_of(id).cloned().collect();
    let remote = fetch_remote_area_counts(&app.replica, &dates).await;
    let write = move |dates: Vec<Arc<Performance>>| {
        csv_table::format_rows(&app.replica, &dates, &remote)
            .map_err(|detail| Problem::internal(&io::Error::other(detail)))
    };
    let ends = HeaderFooter {
        head: with_byte_order_mark(&csv_table::format_header_row()),
        ..HeaderFooter::default()
    };
    Ok(csv_response(
        "performances",
        streaming::streamed_body(ends, streaming::stream_batches(dates, PERFORMANCE_BATCH_SIZE), write),
    ))
}

/// Exports the tickets of an event, grouped by performance.
pub(crate) async fn export_event_tickets(
    organizer: OrganizerContext,
    Id(id): Id<EventId>,
    uri: Uri,
    Query(query): Query<ExportQuery>,
) -> Result<Response, Problem> {
    organizer.load_event(id)?;
    stream_orders(&organizer.app, OrderSource::Event(id, None), query.per, Format::from_uri(&uri)).await
}

/// Exports the tickets of a performance.
pub(crate) async fn export_performance_tickets(
    organizer: OrganizerContext,
    Id(id): Id<PerformanceId>,
    uri: Uri,
    Query(query): Query<ExportQuery>,
) -> Result<Response, Problem> {
    organizer.load_performance(id)?;
    stream_orders(&organizer.app, OrderSource::Performance(id, None), query.per, Format::from_uri(&uri)).await
}

/// Exports the list of the Orders tab.
pub(crate) async fn export_orders(
    organizer: OrganizerContext,
    uri: Uri,
    Query(params): Query<OrderListParams>,
    Query(query): Query<ExportQuery>,
) -> Result<Response, Problem> {
    let source = OrderSource::Seller(Box::new(select_orders(&organizer, &params)?), None);
    stream_orders(&organizer.app, source, query.per, Format::from_uri(&uri)).await
}

async fn stream_orders(
    app: &App,
    source: OrderSource,
    per: RowUnit,
    format: Format,
) -> Result<Response, Problem> {
    let keys: Vec<String> = match &source {
        OrderSource::Performance(id, _) => app.selling.question_keys(RevenueScope::Performance(*id)).await?,
        OrderSource::Event(id, _) => app.selling.question_keys(RevenueScope::Event(*id)).await?,
        OrderSource::Seller(orders, _) => orders.question_keys().await?,
    };
    let (table, more_columns) = order_table(per, &keys);
    let app = app.clone();
    let batches = stream::try_unfold(OrderReader::new(source), move |reader| {
        next_rows(app.clone(), reader, per, keys.clone())
    });
    table.start_with(more_columns, format, batches.boxed()).await
}

/// Returns the table and its further columns, which depend on the `keys` of the questions.
pub(super) fn order_table(per: RowUnit, keys: &[String]) -> (Spreadsheet, Row) {
    let mut more_columns: Row = keys.iter().map(|key| Cell::text(format!("answer_{key}"))).collect();
    // New columns go behind the answers, so that the earlier ones keep their positions.
    let (table, paid_elsewhere, last_columns) = match per {
        RowUnit::Ticket => (TICKETS, "order_paid_elsewhere", ["order_paid_gift_card", "order_basket_share"]),
        RowUnit::Order => (ORDERS, "paid_elsewhere", ["paid_gift_card", "basket_share"]),
    };
    more_columns.push(Cell::text(paid_elsewhere));
    more_columns.extend(CAMPAIGN_PARAMETERS.map(Cell::text));
    more_columns.push(Cell::text("old_order_number"));
    more_columns.extend(last_columns.map(Cell::text));
    more_columns.push(Cell::text("package"));
    if matches!(per, RowUnit::Ticket) {
        more_columns.extend(["seat_kind", "attendee_name"].map(Cell::text));
    }
    (table, more_columns)
}

async fn next_rows(
    app: App,
    mut reader: OrderReader,
    per: RowUnit,
    question_keys: Vec<String>,
) -> Result<Option<(Vec<Row>, OrderReader)>, Problem> {
    let Some(orders) = reader.next_batch(&app).await? else { return Ok(None) };
    let rows = build_batch(Box::new(move || build_rows(&app.selling, &orders, per, &question_keys))).await?;
    Ok(Some((rows, reader)))
}

pub(super) fn build_rows(
    selling: &SalesService,
    orders: &[ExportedOrder],
    per: RowUnit,
    question_keys: &[String],
) -> Result<Vec<Row>, Problem> {
    let mut rows: Vec<Row> = Vec::new();
    for exported in orders {
        // A performance with orders is never removed from the catalog.
        let details = selling
            .performance_details_or_draft(exported.order.performance)
            .ok_or_else(|| Problem::not_found("performance"))?;
        let first_row = rows.len();
        let mut seat_kinds = Vec::new();
        match per {
            RowUnit::Order => rows.push(order_row(exported, &details)),
            RowUnit::Ticket => {
                let hall = selling.seat_map(&details.performance)?;
                // An order has at most 200 tickets, so the index fits in a `u8`.
                let tickets = (0..).zip(&exported.order.tickets);
                rows.extend(tickets.map(|(nth, ticket)| ticket_row(exported, &details, &hall, nth, ticket)));
                seat_kinds
                    .extend(exported.order.tickets.iter().map(|ticket| hall.seat_kind(ticket.place.place)));
            }
        }
        let old_number = exported.order.intent.as_deref().filter(|_number| exported.order.is_imported());
        for (nth, row) in rows[first_row..].iter_mut().enumerate() {
            row.push(if nth == 0 { add_on_cell(&exported.order) } else { Cell::Empty });
            row.extend(question_keys.iter().map(|key| Cell::text(exported.order.answer(key))));
            let paid = |tender| {
                if nth == 0 { tender_cell(&exported.order, &exported.payments, tender) } else { Cell::Empty }
            };
            row.push(paid(Tender::Elsewhere));
            row.extend(exported.campaign.as_ref().map(Campaign::values).unwrap_or_default().map(Cell::text));
            row.push(old_number.map_or(Cell::Empty, Cell::text));
            row.push(paid(Tender::StoredValue));
            let share = || Cell::Money(basket_share(exported), exported.order.currency);
            row.push(if nth == 0 { share() } else { Cell::Empty });
            row.push(exported.order.package_name().map_or(Cell::Empty, Cell::text));
            if let Some(kind) = seat_kinds.get(nth) {
                row.push(kind.map_or(Cell::Empty, Cell::text));
                row.push(Cell::text(exported.attendees.ticket_name(&exported.order, nth)));
            }
        }
    }
    Ok(rows)
}

/// Returns the first columns of both tables, from `order` to `buyer_email`.
fn leading_cells(order: &Order, details: &PerformanceDetails) -> Row {
    vec![
        Cell::text(order.id.to_string()),
        Cell::Timestamp(order.placed_at_ms, details.zone.clone()),
        Cell::text(OrderView::new(order).status),
        Cell::text(order.performance.to_string()),
        if details.is_undated() {
            Cell::Empty
        } else {
            Cell::LocalTime(details.performance.schedule.starts_at_ms, details.zone.clone())
        },
        Cell::text(&order.buyer.name),
        Cell::text(&order.buyer.email),
    ]
}

/// Returns the booking number, event title, channel and payment method.
fn sale_cells(order: &Order, details: &PerformanceDetails) -> [Cell; 4] {
    let channel = channel_name(order);
    let method = method_name(order);
    let number = BookingNumber::from(order.id).to_string();
    [number.as_str(), details.event.facts.title.as_str(), channel, method].map(Cell::text)
}

/// Returns the refunded amount, and the unpaid part of an invoice or bank transfer.
fn balance_cells(order: &Order) -> [Cell; 2] {
    let view = OrderView::new(order);
    [view.refunded, view.amount_due.unwrap_or(0)].map(|amount| Cell::Money(amount, order.currency))
}

fn order_row(exported: &ExportedOrder, details: &PerformanceDetails) -> Row {
    let order = &exported.order;
    let mut row = leading_cells(order, details);
    row.extend(sale_cells(order, details));
    row.extend(balance_cells(order));
    row.extend([
        Cell::Money(order.total, order.currency),
        Cell::Money(order.net_revenue(), order.currency),
        Cell::text(order.currency.code()),
        Cell::Integer(order.tickets.len() as i64),
        Cell::Integer(order.valid_tickets().count() as i64),
        exported.used.as_ref().map_or(Cell::Empty, |used| Cell::Integer(used.len() as i64)),
    ]);
    row.extend(amount_cells(order, None));
    row.extend(detail_cells(order));
    row.extend(extra_cells(order, exported.donation));
    let later: Vec<String> = order.successors().iter().map(|later| later.order.to_string()).collect();
    row.push(Cell::text(later.join(" ")));
    row.extend(tender_cells(exported));
    row
}

fn ticket_row(
    exported: &ExportedOrder,
    details: &PerformanceDetails,
    hall: &HallMap,
    nth: u8,
    ticket: &Ticket,
) -> Row {
    let order = &exported.order;
    let id = exported.order.id.ticket(nth);
    let entry = exported.used.as_ref().map(|used| used.iter().find(|(used, _at_ms)| *used == id));
    let (attendance, admitted_at_ms) = match entry {
        None => ("", None),
        Some(Some((_ticket, at_ms))) => ("admitted", *at_ms),
        Some(None) => ("not_admitted", None),
    };
    let derived = OrderView::new(order).ticket(nth.into(), &details.performance, hall, None);
    let category = hall.map.categories.get(usize::from(ticket.place.category));
    let mut cells = leading_cells(order, details);
    cells.extend([
        Cell::text(id.to_string()),
        Cell::text(derived.status),
        Cell::text(&derived.holder.name),
        Cell::text(&derived.holder.email),
        Cell::text(derived.section),
        Cell::text(derived.row.unwrap_or_default()),
        Cell::text(derived.number.unwrap_or_default()),
        Cell::text(derived.area.unwrap_or_default()),
        Cell::text(hall.category(ticket.place.category)),
        Cell::text(derived.concession),
        Cell::Money(ticket.place.price, order.currency),
        Cell::text(order.currency.code()),
        category.map_or(Cell::Empty, |category| Cell::text(&category.name)),
        Cell::text(attendance),
        admitted_at_ms.map_or(Cell::Empty, |at_ms| Cell::Timestamp(at_ms, details.zone.clone())),
    ]);
    cells.extend(sale_cells(order, details));
    // The order's amounts appear only once, so that a column's sum is correct.
    cells.extend(if nth == 0 { balance_cells(order) } else { [Cell::Empty, Cell::Empty] });
    cells.extend(amount_cells(order, Some(nth.into())));
    cells.extend(detail_cells(order));
    cells.push(if nth == 0 { Cell::Money(order.extras(), order.currency) } else { Cell::Empty });
    cells.push(derived.exchanged_for.map_or(Cell::Empty, |later| Cell::text(later.to_string())));
    cells.extend(tender_cells(exported).map(|cell| if nth == 0 { cell } else { Cell::Empty }));
    cells
}
