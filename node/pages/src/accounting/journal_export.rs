//! The exports of the accounting journal, with one row for each line of an entry.

use axum::http::Uri;
use axum::response::Response;
use futures_util::stream::{self, StreamExt};
use marquee_http::extract::Query;
use marquee_ledger::BookingNumber;
use marquee_services::accounting::books::{Books, JournalCursor, VenueBooks};
use marquee_services::accounting::queries::books::{BookEntry, BooksPage};
use marquee_services::accounting::settlement;
use marquee_services::accounting::settlement::local_date;
use marquee_services::problem::Problem;
use marquee_services::reports::params::ReportPeriod;
use marquee_views::accounting::params::{PeriodChoice, VenueChoice};
use serde::Deserialize;

use super::settlement_report::money_row;
use crate::back_office::access::OrganizerContext;
use crate::back_office::spreadsheet::{Cell, Format, Row, Spreadsheet, build_batch};

const BATCH_SIZE: usize = 250;
/// They have no names from the catalog, so that the export of a closed period never changes.
pub(crate) const COLUMNS: &[&str] = &[
    "entry",
    "date",
    "posted_at",
    "sale_date",
    "venue_id",
    "event_id",
    "performance_id",
    "booking_id",
    "booking_number",
    "channel",
    "payment_method",
    "gateway_reference",
    "account",
    "tax_rate",
    "debit",
    "credit",
    "currency",
    "seller_id",
    "cause",
    "performance_date",
    "value_date",
    "reference",
];

/// A set of columns. It never changes, so further columns need another format.
#[derive(Debug, Clone, Copy, Default, Deserialize)]
#[serde(rename_all = "snake_case")]
enum JournalFormat {
    /// Omits the entries without an order, because its readers expect an order in every row.
    #[default]
    Basic,
    Detailed,
}

#[derive(Debug, Deserialize)]
pub(crate) struct FormatChoice {
    #[serde(default)]
    format: JournalFormat,
}

type Progress = Option<(Books, Option<JournalCursor>)>;

pub(crate) async fn export_journal(
    organizer: OrganizerContext,
    uri: Uri,
    Query(venue): Query<VenueChoice>,
    Query(period): Query<PeriodChoice>,
    Query(days): Query<ReportPeriod>,
    Query(FormatChoice { format }): Query<FormatChoice>,
) -> Result<Response, Problem> {
    let mut books =
        settlement::open_books(&organizer.context(), organizer.grant.organization, &venue.venue_id)?;
    settlement::select_period(&mut books, &period.period, &days).await?;
    let width: usize = match format {
        JournalFormat::Basic => 17,
        JournalFormat::Detailed => 22,
    };
    let batches =
        stream::try_unfold(Some((books, None)), move |progress| next_batch(progress, format, width));
    let sheet = Spreadsheet { name: "journal", columns: &COLUMNS[..width] };
    sheet.start(Format::from_uri(&uri), batches.boxed()).await
}

async fn next_batch(
    progress: Progress,
    format: JournalFormat,
    width: usize,
) -> Result<Option<(Vec<Row>, Progress)>, Problem> {
    let Some((books, cursor)) = progress else { return Ok(None) };
    let Some((venue, page, next)) = books.entries(cursor, BATCH_SIZE).await? else { return Ok(None) };
    let venue = venue.clone();
    let rows = build_batch(Box::new(move || {
        let entries = page
            .entries
            .iter()
            .filter(|entry| matches!(format, JournalFormat::Detailed) || entry.row.order().is_some());
        Ok(entries.flat_map(|entry| entry_rows(&venue, &page, entry, width)).collect())
    }))
    .await?;
    Ok(Some((rows, next.is_some().then_some((books, next)))))
}

pub(crate) fn entry_rows(venue: &VenueBooks, page: &BooksPage, entry: &BookEntry, width: usize) -> Vec<Row> {
    let row = &entry.row;
    let order = entry.row.order();
    let day = |at_ms: u64| Cell::Text(local_date(at_ms, &venue.zone).to_string());
    let head = [
        Cell::Integer(entry.number as i64),
        day(row.at_ms()),
        Cell::Timestamp(row.at_ms(), venue.zone.clone()),
        order.map_or(Cell::Empty, |order| day(order.sold_at_ms)),
        Cell::Text(venue.id.to_string()),
        order.map_or(Cell::Empty, |order| Cell::Text(order.event.to_string())),
        order.map_or(Cell::Empty, |order| Cell::Text(order.performance.to_string())),
        order.map_or(Cell::Empty, |order| Cell::Text(order.id.to_string())),
        order.map_or(Cell::Empty, |order| Cell::Text(BookingNumber::from(order.id).to_string())),
        order.map_or(Cell::Empty, |order| Cell::text(order.method.channel_name(order.channel))),
        row.method().map_or(Cell::Empty, |method| Cell::text(method.name())),
        Cell::text(row.gateway_reference()),
    ];
    let details = [
        Cell::Text(entry.seller.to_string()),
        row.transaction().map_or(Cell::Empty, |transaction| Cell::text(transaction.cause.name())),
        order.and_then(|order| page.starts.get(&order.performance).copied()).map_or(Cell::Empty, day),
        day(row.value_at_ms()),
        Cell::text(row.reference()),
    ];
    let rows = entry.lines().into_iter().map(|line| -> Row {
        let labels =
            head.iter().cloned().chain([Cell::text(line.account.name()), Cell::Text(line.tax.name())]);
        let cells = money_row(labels.collect(), &[line.amount.max(0), (-line.amount).max(0)], row.currency());
        cells.into_iter().chain(details.iter().cloned()).take(width).collect()
    });
    rows.collect()
}
