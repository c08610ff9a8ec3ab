//! Sales analytics for organizers.

use std::fmt::Display;
use std::str::FromStr;
use std::time::Duration;

use axum::extract::State;
use jiff::civil::Date;
use marquee_cluster::queries::indexed::{Gaps, Selection};
use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::{Access, Query};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::reports::sales_totals::{Day, DaySales};
use marquee_ledger::{Currency, EventId, OrganizationId, PerformanceId};
use marquee_services::problem::Problem;
use marquee_services::reports::analysis::{SalesAnalysis, add_daily_sales, date_to_day, day_to_date};
use marquee_services::reports::attendance::attendance_report;
use marquee_services::reports::params::{invalid_param, non_empty_param, parse_date_param};
use marquee_services::reports::queries::campaigns::{CampaignReport, CampaignReportQuery};
use marquee_services::reports::queries::sales_statistics::DayRange;
use marquee_services::reports::queries::totals::SalesReportQuery;
use marquee_services::reports::scope::{latest_performances, reported_selection};
use marquee_services::{RequestContext, kinds};
use marquee_state::organizations::{Permission, Resource};
use marquee_state::sales_index::views::campaigns::{CampaignRow, CampaignSubject};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::ANALYTICS, api_handler!(read_analytics))
        .api_route(&routes::ANALYTICS_ATTENDANCE, api_handler!(read_attendance_report))
}

/// Sales figures. Amounts are in minor units, such as cents; days are in the venue's time zone.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Analytics)]
struct AnalyticsBody {
    /// First day of the requested period.
    from: Option<String>,
    /// Last day of the requested period.
    to: Option<String>,
    /// Sales by currency.
    currencies: Vec<CurrencySalesBody>,
    /// Conversion counts for all time, regardless of the period.
    conversion: ConversionBody,
    /// Number of performances that may be missing from these figures.
    /// Their sales are still being counted or indexed, or their venue is unreachable.
    uncounted_performances: u64,
    /// Whether any sales may be missing from these figures.
    is_partial: bool,
    /// Whether the `campaigns` are incomplete, because there are more than 1,000, or more than 50,000 daily totals.
    /// Request a shorter period or one event.
    campaigns_truncated: bool,
}

/// Sales in one currency.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = CurrencyAnalytics)]
struct CurrencySalesBody {
    /// ISO 4217 code.
    #[schema(value_type = String, example = "USD")]
    currency: Currency,
    /// Totals for the whole period.
    #[serde(flatten)]
    total: SalesBody,
    /// Days with at least one sale or refund.
    days: Vec<DaySalesBody>,
    /// Events with a sale or refund in the period, best-selling first.
    events: Vec<EventSalesBody>,
    /// Currently valid tickets by price category and concession, regardless of the period.
    types: Vec<TicketTypeSalesBody>,
    /// Campaigns with a sale or refund in the period, highest net revenue first.
    campaigns: Vec<CampaignSalesBody>,
}

/// Ticket counts and revenue. Each change counts on its own day, so a figure can be negative.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = SalesFigures)]
struct SalesBody {
    /// Number of tickets sold, minus exchanged ones and those of bank transfers that ended unpaid.
    tickets: i64,
    /// Number of tickets canceled, regardless of when they were sold.
    tickets_cancelled: i64,
    /// Gross sales, including unpaid invoices and awaited bank transfers.
    sold: i64,
    /// Refunds, chargebacks and bad debts, regardless of when the tickets were sold.
    refunded: i64,
    /// `sold` minus `refunded`.
    net: i64,
}

/// Sales on one day.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = DaySales)]
struct DaySalesBody {
    /// The day.
    #[schema(example = "2026-12-05")]
    date: String,
    #[serde(flatten)]
    sales: SalesBody,
}

/// Sales of one event.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = EventSales)]
struct EventSalesBody {
    /// The event's id.
    id: String,
    /// Title of the event.
    title: String,
    #[serde(flatten)]
    sales: SalesBody,
}

/// Sales of one campaign. A parameter that the campaign lacks is empty.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = CampaignSales)]
struct CampaignSalesBody {
    /// The referring site or sender.
    utm_source: String,
    /// The channel.
    utm_medium: String,
    /// The name of the campaign.
    utm_campaign: String,
    /// Number of orders sold, minus fully exchanged ones and bank transfers that ended unpaid.
    orders: i64,
    /// Number of tickets sold, minus exchanged ones and those of bank transfers that ended unpaid.
    tickets: i64,
    /// Sales minus refunds, in minor units.
    net: i64,
}

/// Valid tickets of one price category and concession.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = TicketTypeSales)]
struct TicketTypeSalesBody {
    /// The price category's name.
    category: String,
    /// The concession's key.
    #[schema(example = "adult")]
    concession: String,
    /// Number of tickets.
    tickets: i64,
    /// Sum of the tickets' prices, in minor units.
    amount: i64,
}

/// The conversion funnel from views to holds to purchases, for all time.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Conversion)]
struct ConversionBody {
    /// Number of seat map page views recorded.
    views: u64,
    /// Number of online holds recorded.
    holds: u64,
    /// Number of holds that became purchases.
    bought: u64,
}

/// Filters for the sales figures.
#[derive(Debug, Default, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct AnalyticsQuery {
    /// Only this event.
    event: Option<String>,
    /// First day, such as `2026-12-01`.
    from: Option<String>,
    /// Last day, inclusive.
    to: Option<String>,
    /// Only this currency.
    currency: Option<String>,
    /// For operators: only the events of this account. Defaults to all organizers.
    organizer: Option<String>,
}

/// Attendance by performance.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = AttendanceReport)]
struct AttendanceReportBody {
    /// At most 20,000 performances.
    performances: Vec<PerformanceAttendanceBody>,
    /// Whether earlier performances were left out. Request a shorter period.
    is_truncated: bool,
    /// Whether performances are missing, because their venue is unreachable.
    is_partial: bool,
}

/// The attendance of one performance.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ReportedAttendance)]
struct PerformanceAttendanceBody {
    /// The performance's id.
    id: String,
    /// The event's id.
    event_id: String,
    /// Title of the event.
    title: String,
    /// Start of the performance.
    starts_at: String,
    /// Number of valid tickets.
    tickets: u32,
    /// Number of tickets that were checked in, even if they were canceled since.
    admitted: u32,
    /// Number of valid tickets that were not checked in. Null before the end, and if no ticket was scanned.
    no_shows: Option<u32>,
}

/// Filters for the attendance.
#[derive(Debug, Default, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct AttendanceQuery {
    /// Only this event.
    event: Option<String>,
    /// Only this performance, regardless of the event and the period.
    performance: Option<String>,
    /// First day, such as `2026-12-01`.
    from: Option<String>,
    /// Last day, inclusive.
    to: Option<String>,
    /// For operators: only the events of this account. Defaults to all organizers.
    organizer: Option<String>,
}

/// Get sales analytics
///
/// For organizers, covering their own events. Returns totals by currency, day, event, ticket type and campaign,
/// including the most recent sales.
#[utoipa::path(
    operation_id = "read_analytics",
    get, path = routes::ANALYTICS.path, tag = "organizing", params(AnalyticsQuery),
    responses((status = 200, description = "The sales figures", body = AnalyticsBody)),
)]
async fn read_analytics(
    context: RequestContext,
    State(app): State<App>,
    Access(grant): Access,
    Query(query): Query<AnalyticsQuery>,
) -> Result<axum::Json<AnalyticsBody>, Problem> {
    let named = parse_organizer(query.organizer.as_deref())?;
    let event = parse_id::<EventId>("event", query.event.as_deref())?;
    let from = parse_date_param("from", &query.from)?;
    let to = parse_date_param("to", &query.to)?;
    let period = day_range(from, to)?;
    let currency =
        non_empty_param(&query.currency).map(|code| code.to_uppercase().parse::<Currency>()).transpose();
    let currency = currency.map_err(|wrong| invalid_param("currency", &format!("{wrong}")))?;
    let selection = reported_selection(&context, grant.organization, named, event)?;
    let subject = event.map_or(CampaignSubject::All, CampaignSubject::Event);
    let ((analysis, mut gaps), (campaigns, campaign_gaps)) = tokio::join!(
        app.selling.sales_report(&selection, SalesReportQuery::new(event, period)),
        app.selling.campaign_report(&selection, CampaignReportQuery::new(subject, period)),
    );
    if !gaps.unreachable.is_empty() && gaps.unreachable.len() == selection.venues.len() {
        let problem = Problem::new(kinds::NOT_HOME).detail("none of the report's venues could be reached");
        return Err(problem.retry_after(Duration::from_secs(1)));
    }
    gaps.merge(campaign_gaps);
    let wanted = |known: &Currency| currency.is_none_or(|wanted| wanted == *known);
    let currencies = analysis.total.sales.keys().copied().filter(wanted);
    Ok(axum::Json(AnalyticsBody {
        currencies: currencies
            .map(|currency| CurrencySalesBody::new(&app, &analysis, &campaigns, currency))
            .collect(),
        from: from.map(|day| day.to_string()),
        to: to.map(|day| day.to_string()),
        conversion: ConversionBody {
            views: analysis.total.views,
            holds: analysis.total.holds,
            bought: analysis.total.holds_bought,
        },
        uncounted_performances: analysis.total.uncounted
            + count_performances_in_gaps(&app, selection, event, &gaps),
        is_partial: analysis.total.uncounted > 0 || !gaps.is_empty(),
        campaigns_truncated: campaigns.is_truncated,
    }))
}

/// Get attendance and no-shows
///
/// Lists the performances that start in the period and have started or admitted somebody, latest first. Canceled
/// performances are left out.
#[utoipa::path(
    get, path = routes::ANALYTICS_ATTENDANCE.path, tag = "organizing", params(AttendanceQuery),
    responses((status = 200, description = "The attendance", body = AttendanceReportBody)),
)]
async fn read_attendance_report(
    context: RequestContext,
    Access(grant): Access,
    Query(query): Query<AttendanceQuery>,
) -> Result<axum::Json<AttendanceReportBody>, Problem> {
    let named = parse_organizer(query.organizer.as_deref())?;
    let mut event = parse_id::<EventId>("event", query.event.as_deref())?;
    let mut subject = event.map_or(CampaignSubject::All, CampaignSubject::Event);
    if let Some(id) = parse_id::<PerformanceId>("performance", query.performance.as_deref())? {
        let known =
            context.selling().performance_or_draft(id).ok_or_else(|| Problem::not_found("performance"))?;
        context.authorize(Permission::ViewSales, Resource::Performance(id))?;
        event = Some(known.event);
        subject = CampaignSubject::Performance(id);
    }
    let period = day_range(parse_date_param("from", &query.from)?, parse_date_param("to", &query.to)?)?;
    let selection = reported_selection(&context, grant.organization, named, event)?;
    let report = attendance_report(context.replica(), &selection, subject, period, usize::MAX).await;
    let performances = report.rows.into_iter().map(|row| PerformanceAttendanceBody {
        id: row.performance.id.to_string(),
        event_id: row.performance.event.to_string(),
        title: row.title,
        starts_at: format_timestamp(row.performance.schedule.starts_at_ms),
        tickets: row.tickets,
        admitted: row.admitted,
        no_shows: row.no_shows,
    });
    Ok(axum::Json(AttendanceReportBody {
        performances: performances.collect(),
        is_truncated: report.is_truncated,
        is_partial: !report.gaps.is_empty(),
    }))
}

fn parse_id<T: FromStr<Err: Display>>(name: &str, text: Option<&str>) -> Result<Option<T>, Problem> {
    let id = text.map(str::trim).filter(|text| !text.is_empty()).map(str::parse::<T>).transpose();
    id.map_err(|wrong| invalid_param(name, &wrong.to_string()))
}

/// Accepts the id of an organization or of its owner.
fn parse_organizer(text: Option<&str>) -> Result<Option<OrganizationId>, Problem> {
    parse_id::<OrganizationId>("organizer", text)
        .or_else(|_other_kind| Ok(parse_id("organizer", text)?.map(OrganizationId::from_owner)))
}

fn day_range(from: Option<Date>, to: Option<Date>) -> Result<DayRange, Problem> {
    let period = DayRange { from: from.map_or(0, date_to_day), until: to.map_or(Day::MAX, date_to_day) };
    if period.from > period.until {
        return Err(invalid_param("to", "the last day is before the first day"));
    }
    Ok(period)
}

fn count_performances_in_gaps(
    app: &App,
    mut selection: Selection,
    event: Option<EventId>,
    gaps: &Gaps,
) -> u64 {
    selection.venues.retain(|venue| gaps.is_indexing || gaps.unreachable.contains(venue));
    latest_performances(&app.replica.catalog_cache().read(), &selection, event).count() as u64
}

impl CurrencySalesBody {
    fn new(app: &App, analysis: &SalesAnalysis, campaigns: &CampaignReport, currency: Currency) -> Self {
        let days = analysis.total.sales.get(&currency).map(|sales| &sales.days);
        let mut total = DaySales::default();
        add_daily_sales(&mut total, days.into_iter().flatten().map(|(_day, sold)| sold));
        let catalog = app.replica.catalog_cache().read();
        let title =
            |event| catalog.event_or_draft(event).map(|event| event.facts.title.clone()).unwrap_or_default();
        let events = analysis.events.get(&currency).into_iter().flatten();
        let types = analysis.types.get(&currency).into_iter().flatten();
        Self {
            currency,
            total: total.into(),
            campaigns: campaigns.rows_in(currency).cloned().map(CampaignSalesBody::from).collect(),
            days: days
                .into_iter()
                .flatten()
                .map(|(day, sold)| DaySalesBody {
                    date: day_to_date(*day).to_string(),
                    sales: (*sold).into(),
                })
                .collect(),
            events: events
                .map(|(event, sold)| EventSalesBody {
                    id: event.to_string(),
                    title: title(*event),
                    sales: (*sold).into(),
                })
                .collect(),
            types: types
                .map(|(kind, sold)| TicketTypeSalesBody {
                    category: kind.category.clone(),
                    concession: kind.concession.clone(),
                    tickets: sold.tickets,
                    amount: sold.amount,
                })
                .collect(),
        }
    }
}

impl From<CampaignRow> for CampaignSalesBody {
    fn from((key, sales): CampaignRow) -> Self {
        Self {
            utm_source: key.source,
            utm_medium: key.medium,
            utm_campaign: key.name,
            orders: sales.orders,
            tickets: sales.tickets,
            net: sales.net,
        }
    }
}

impl From<DaySales> for SalesBody {
    fn from(DaySales { tickets, cancelled, sold, refunded }: DaySales) -> Self {
        Self { tickets, tickets_cancelled: cancelled, sold, refunded, net: sold - refunded }
    }
}
