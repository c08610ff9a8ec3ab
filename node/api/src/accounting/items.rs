//! Routes for the list of donations and for net ticket revenue by event.

use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::{Access, PagedList, Pagination, Query};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::money::TransactionCause;
use marquee_ledger::{BookingNumber, Currency, EventId, OrderId, VenueId};
use marquee_services::RequestContext;
use marquee_services::accounting::books::JournalCursor;
use marquee_services::accounting::items::{Donations, TicketRevenueReport};
use marquee_services::accounting::settlement::local_date;
use marquee_services::problem::Problem;
use marquee_services::reports::params::ReportPeriod;
use marquee_views::accounting::params::{PeriodChoice, VenueChoice};
use serde::Serialize;
use utoipa::ToSchema;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::ACCOUNTING_DONATIONS, api_handler!(list_donations))
        .api_route(&routes::ACCOUNTING_TICKET_REVENUE, api_handler!(read_ticket_revenue))
}

/// A donation, or a change to one. Amounts are in minor units, such as cents.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = DonationEntry)]
struct DonationEntryBody {
    /// The day of the journal entry, in the venue's time zone.
    date: String,
    /// Time of the journal entry.
    posted_at: String,
    /// The name of the buyer, or of the former buyer if the order was handed over; may be empty.
    donor: String,
    /// That person's e-mail address; may be empty.
    donor_email: String,
    /// The name of the appeal when the donation was made.
    cause: String,
    /// The amount that was given. A refund is negative.
    amount: i64,
    /// The credit to the journal's `donations` account. It differs from `amount` if only a part of a donation is refunded.
    booked_amount: i64,
    /// ISO 4217 code.
    #[schema(value_type = String, example = "USD")]
    currency: Currency,
    /// The journal entry's `cause`, such as `sale` or `cancellation`; null if it has none.
    transaction: Option<&'static str>,
    /// The order that has the donation.
    #[schema(value_type = String)]
    booking_id: OrderId,
    /// The order's booking number.
    booking_number: String,
    /// The venue whose journal has the entry.
    #[schema(value_type = String)]
    venue_id: VenueId,
    /// The entry's number in that journal.
    entry: u64,
}

/// Ticket revenue by event, from the journal entries of some days or of a closed period.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = TicketRevenueReport)]
struct TicketRevenueBody {
    /// First day.
    from: String,
    /// Last day.
    to: String,
    /// One item for each event and currency, by title.
    events: Vec<EventTicketRevenueBody>,
    /// Ids of the venues that did not respond. All figures omit them.
    unavailable_venues: Vec<String>,
}

/// The ticket revenue of one event, without fees, add-ons and donations. Amounts are in minor units, such as cents.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = EventTicketRevenue)]
struct EventTicketRevenueBody {
    /// The event.
    #[schema(value_type = String)]
    event_id: EventId,
    /// The event's current title.
    title: String,
    /// ISO 4217 code.
    #[schema(value_type = String, example = "USD")]
    currency: Currency,
    /// Sales minus cancellations, without tax. It equals the journal's `tickets` account.
    ticket_sales: i64,
    /// The refunds for tickets that stayed valid, without tax.
    ticket_refunds: i64,
    /// `ticket_sales` minus `ticket_refunds`.
    net_revenue: i64,
    /// The revenue of imported orders, with tax. It is not part of `net_revenue`.
    imported_sales: i64,
}

/// List donations
///
/// Returns the journal entries that change a donation, by venue and number, each with its donor and cause. Refunds are
/// negative. A page can be short or empty without being the last.
#[utoipa::path(
    get, operation_id = "list_donations", path = routes::ACCOUNTING_DONATIONS.path, tag = "organizing",
    params(VenueChoice, PeriodChoice, ReportPeriod, Pagination),
    responses((status = 200, description = "A page of donations", body = PagedList<DonationEntryBody>)),
)]
async fn list_donations(
    context: RequestContext,
    Access(grant): Access,
    Query(venue): Query<VenueChoice>,
    Query(period): Query<PeriodChoice>,
    Query(days): Query<ReportPeriod>,
    page: Pagination,
) -> Result<axum::Json<PagedList<DonationEntryBody>>, Problem> {
    let donations =
        Donations::select(&context, grant.organization, &venue.venue_id, &period.period, &days).await?;
    let cursor: Option<JournalCursor> = page.decode_cursor()?;
    let Some(found) = donations.page(cursor, page.limit).await? else {
        return Ok(axum::Json(PagedList::new(Vec::new(), None::<JournalCursor>)));
    };
    let items = found.entries.into_iter().map(|entry| DonationEntryBody {
        date: local_date(entry.at_ms, &found.venue.zone).to_string(),
        posted_at: format_timestamp(entry.at_ms),
        donor: entry.donor,
        donor_email: entry.donor_email,
        cause: entry.cause,
        amount: entry.change.amount,
        booked_amount: entry.change.booked,
        currency: entry.currency,
        transaction: entry.transaction.map(TransactionCause::name),
        booking_id: entry.order,
        booking_number: BookingNumber::from(entry.order).to_string(),
        venue_id: found.venue.id,
        entry: entry.number,
    });
    Ok(axum::Json(PagedList::new(items.collect(), found.next)))
}

/// Get net ticket revenue by event
///
/// Sums the tickets in the journal entries of the organization's events, without tax, fees, add-ons and donations.
#[utoipa::path(
    get, operation_id = "read_ticket_revenue", path = routes::ACCOUNTING_TICKET_REVENUE.path, tag = "organizing",
    params(VenueChoice, PeriodChoice, ReportPeriod),
    responses((status = 200, description = "The report", body = TicketRevenueBody)),
)]
async fn read_ticket_revenue(
    context: RequestContext,
    Access(grant): Access,
    Query(venue): Query<VenueChoice>,
    Query(period): Query<PeriodChoice>,
    Query(days): Query<ReportPeriod>,
) -> Result<axum::Json<TicketRevenueBody>, Problem> {
    let report =
        TicketRevenueReport::load(&context, grant.organization, &venue.venue_id, &period.period, &days)
            .await?;
    let events = report.events.into_iter().map(|event| EventTicketRevenueBody {
        event_id: event.event,
        title: event.title,
        currency: event.currency,
        ticket_sales: event.revenue.sales,
        ticket_refunds: event.revenue.reductions,
        net_revenue: event.revenue.net(),
        imported_sales: event.revenue.imported,
    });
    Ok(axum::Json(TicketRevenueBody {
        from: report.from.to_string(),
        to: report.to.to_string(),
        events: events.collect(),
        unavailable_venues: report.unreachable.iter().map(|(venue, _failure)| venue.id.to_string()).collect(),
    }))
}
