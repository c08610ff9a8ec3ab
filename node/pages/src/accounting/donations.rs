//! The download of donations, with one row for each journal entry that changes one.

use axum::http::Uri;
use axum::response::Response;
use futures_util::stream::{self, StreamExt};
use marquee_http::extract::Query;
use marquee_ledger::BookingNumber;
use marquee_services::accounting::books::JournalCursor;
use marquee_services::accounting::items::{DonationPage, Donations};
use marquee_services::accounting::settlement::local_date;
use marquee_services::problem::Problem;
use marquee_services::reports::params::ReportPeriod;
use marquee_views::accounting::params::{PeriodChoice, VenueChoice};

use crate::back_office::access::OrganizerContext;
use crate::back_office::spreadsheet::{Cell, Format, ROW_BATCH_SIZE, Row, Spreadsheet};

pub(crate) const DONATIONS: Spreadsheet = Spreadsheet {
    name: "donations",
    columns: &[
        "date",
        "donor",
        "donor_email",
        "cause",
        "amount",
        "currency",
        "transaction",
        "booking_number",
        "venue",
        "entry",
        "booked_amount",
    ],
};

type Progress = Option<(Donations, Option<JournalCursor>)>;

pub(crate) async fn export_donations(
    organizer: OrganizerContext,
    uri: Uri,
    Query(venue): Query<VenueChoice>,
    Query(period): Query<PeriodChoice>,
    Query(days): Query<ReportPeriod>,
) -> Result<Response, Problem> {
    let context = organizer.context();
    let seller = organizer.grant.organization;
    let donations = Donations::select(&context, seller, &venue.venue_id, &period.period, &days).await?;
    let batches = stream::try_unfold(Some((donations, None)), next_batch);
    DONATIONS.start(Format::from_uri(&uri), batches.boxed()).await
}

async fn next_batch(progress: Progress) -> Result<Option<(Vec<Row>, Progress)>, Problem> {
    let Some((donations, cursor)) = progress else { return Ok(None) };
    let Some(page) = donations.page(cursor, ROW_BATCH_SIZE).await? else { return Ok(None) };
    let next = page.next;
    Ok(Some((page_rows(page), next.is_some().then_some((donations, next)))))
}

pub(crate) fn page_rows(page: DonationPage) -> Vec<Row> {
    let rows = page.entries.into_iter().map(|entry| {
        vec![
            Cell::Text(local_date(entry.at_ms, &page.venue.zone).to_string()),
            Cell::Text(entry.donor),
            Cell::Text(entry.donor_email),
            Cell::Text(entry.cause),
            Cell::Money(entry.change.amount, entry.currency),
            Cell::text(entry.currency.code()),
            entry.transaction.map_or(Cell::Empty, |cause| Cell::text(cause.name())),
            Cell::Text(BookingNumber::from(entry.order).to_string()),
            Cell::text(&page.venue.name),
            Cell::Integer(entry.number as i64),
            Cell::Money(entry.change.booked, entry.currency),
        ]
    });
    rows.collect()
}
