//! `/organizer/analytics`: sales reports for all events, one event or one performance.
//!
//! No orders are scanned: the ledger keeps sales counters, and the node that owns each venue sums them. Each
//! [`chart`] has an equivalent table.

mod attendance;
mod campaigns;
mod chart;
mod csv_export;
mod heat_map;
mod sales_pace;
mod season_sales;

use std::sync::Arc;

use askama::Template;
use axum::response::Response;
use futures_util::future::join4;
use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use marquee_cluster::queries::indexed::{Gaps, Selection};
use marquee_formats::datetime;
use marquee_http::extract::Query;
use marquee_ledger::reports::sales_totals::{CurrencySales, Day, DaySales};
use marquee_ledger::{Currency, EventId, PerformanceId};
use marquee_services::problem::Problem;
use marquee_services::reports::analysis::{SalesAnalysis, add_daily_sales, date_to_day};
use marquee_services::reports::queries::campaigns::{CampaignReport, CampaignReportQuery};
use marquee_services::reports::queries::sales_statistics::DayRange;
use marquee_services::reports::queries::totals::SalesReportQuery;
use marquee_services::reports::scope::{latest_performances, reported_selection};
use marquee_services::sales::PerformanceDetails;
use marquee_state::catalog::entity::Event;
use marquee_state::sales_index::views::campaigns::CampaignSubject;
use serde::Deserialize;

use self::attendance::AttendanceView;
use self::campaigns::CampaignTable;
use self::chart::SalesChart;
pub(crate) use self::csv_export::export_sales_csv;
use self::heat_map::HeatMap;
use self::sales_pace::PaceChart;
use self::season_sales::SeasonSales;
use crate::back_office::access::OrganizerContext;
use crate::back_office::localizer::Localizer;
use crate::back_office::view_models::Breadcrumb;
use crate::site::page_context::{NavItem, PageLayout};

/// Preset periods in days. 0 means all time.
const PRESET_PERIOD_DAYS: [u32; 5] = [1, 7, 30, 90, 0];
/// Default period of the all-events report, in days.
const DEFAULT_PERIOD_DAYS: u32 = 30;
/// If a period began fewer than this many days ago, its chart starts on the period's first day. Otherwise the
/// chart starts at the first sale.
const CHART_SPAN_DAYS_MAX: u32 = 400;
/// Number of events listed, unless the query asks for all.
const EVENTS_MAX: usize = 25;

#[derive(Template)]
#[template(path = "reports/analytics.html")]
struct AnalyticsPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    /// The last breadcrumb.
    here: String,
    title: String,
    about: String,
    /// Query parameter that identifies the report's subject, for the filter form.
    subject: Option<(&'static str, String)>,
    periods: Vec<FilterLink>,
    currencies: Vec<FilterLink>,
    currency: String,
    from: String,
    to: String,
    fault: Option<String>,
    uncounted: Option<String>,
    gaps: Gaps,
    figures: Option<PeriodTotals>,
    attendance: Option<AttendanceView>,
    chart: Option<SalesChart>,
    events: Vec<BreakdownRow>,
    all_events_href: Option<String>,
    types: Vec<BreakdownRow>,
    campaigns: Option<CampaignTable>,
    pace: Option<PaceChart>,
    heat: Option<HeatMap>,
    table_href: String,
}

/// A link to this page with a different period or currency.
struct FilterLink {
    href: String,
    name: String,
    is_chosen: bool,
}

/// Totals for the period.
struct PeriodTotals {
    sold: String,
    refunded: String,
    net: String,
    /// The parts of `net` from season tickets and from single tickets, if the period has the former.
    split: Option<(String, String)>,
    tickets: String,
    cancelled: String,
    /// Number of seat map views, and a summary of the resulting holds and orders.
    views: Option<(String, String)>,
    /// Share of holds that became orders, and its explanation.
    conversion: Option<(String, String)>,
}

/// A table row with a bar whose length is in permille.
struct BreakdownRow {
    href: String,
    name: String,
    tickets: String,
    amount: String,
    permille: i64,
}

/// Query parameters of the report.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub(crate) struct ReportQuery {
    event: String,
    performance: String,
    days: String,
    from: String,
    to: String,
    currency: String,
    /// `all` lists every event.
    events: String,
    /// `campaign` or `attendance` selects the download with a row for each campaign or performance.
    per: String,
}

/// The subject of the report.
enum ReportScope {
    All,
    Event(Arc<Event>),
    Performance(Box<PerformanceDetails>),
}

/// The parsed report request.
struct ReportRequest {
    subject: ReportScope,
    selection: Selection,
    /// The currency of the last performance.
    default_currency: Option<Currency>,
    /// One of [`PRESET_PERIOD_DAYS`], or `None` for a custom date range.
    days: Option<u32>,
    period: DayRange,
    /// The elapsed days of the period, if it has a start.
    span: Option<(Day, Day)>,
    fault: Option<String>,
}

/// Shows the sales report.
pub(crate) async fn show_sales_report(
    organizer: OrganizerContext,
    Query(query): Query<ReportQuery>,
) -> Result<Response, Problem> {
    let request = ReportRequest::from_query(&organizer, &query)?;
    let (analyzed, (campaigns, campaign_gaps), (seasons, season_gaps), attendance) = join4(
        request.analyze(&organizer),
        request.campaign_report(&organizer),
        request.season_sales(&organizer),
        request.attendance_view(&organizer),
    )
    .await;
    let (analysis, mut gaps) = analyzed?;
    gaps.merge(campaign_gaps);
    gaps.merge(season_gaps);
    let seasons = seasons.unwrap_or_default();
    let currency = select_currency(&analysis, &query.currency).or(request.default_currency);
    let (pace, heat) = match &request.subject {
        ReportScope::All => (None, None),
        // Omit the heat map if a hall's home node does not respond.
        ReportScope::Event(event) => (
            None,
            heat_map::build_heat_map(&organizer, &request.selection, event.id, None)
                .await
                .unwrap_or_default(),
        ),
        ReportScope::Performance(details) => {
            let hall = Some(details.hall.id);
            (
                sales_pace::build_pace_chart(&organizer, details).await?,
                heat_map::build_heat_map(&organizer, &request.selection, details.event.id, hall).await?,
            )
        }
    };
    let localizer = &organizer.localizer;
    let ReportHeader { here, title, about, trail } = ReportHeader::new(localizer, &request.subject);
    let currencies = analysis.total.sales.keys().filter(|_| analysis.total.sales.len() > 1);
    let events_max = if query.events == "all" { usize::MAX } else { EVENTS_MAX };
    let (events, has_more_events) = match (&request.subject, currency) {
        (ReportScope::All, Some(currency)) => rows_by_event(&organizer, &analysis, currency, events_max),
        _one => (Vec::new(), false),
    };
    let page = AnalyticsPage {
        frame: organizer.layout(NavItem::Organize),
        trail,
        here,
        title,
        about,
        subject: request.subject.query_parameter(),
        periods: PRESET_PERIOD_DAYS
            .map(|days| FilterLink {
                href: query.build_url("", &[("days", &days.to_string()), ("from", ""), ("to", "")]),
                name: if days == 0 {
                    localizer.t("sales-always")
                } else {
                    localizer.count("sales-days", days.into())
                },
                is_chosen: request.days == Some(days),
            })
            .into(),
        currencies: currencies
            .map(|known| FilterLink {
                href: query.build_url("", &[("currency", known.code())]),
                name: known.code().to_owned(),
                is_chosen: Some(*known) == currency,
            })
            .collect(),
        currency: query.currency.clone(),
        from: query.from.clone(),
        to: query.to.clone(),
        fault: request.fault,
        uncounted: (analysis.total.uncounted > 0)
            .then(|| localizer.count("sales-uncounted", analysis.total.uncounted)),
        figures: currency.map(|currency| PeriodTotals::new(localizer, &analysis, &seasons, currency)),
        attendance,
        chart: currency.and_then(|currency| {
            SalesChart::new(localizer, &analysis.total.sales.get(&currency)?.days, request.span, currency)
        }),
        events,
        all_events_href: has_more_events.then(|| query.build_url("", &[("events", "all")])),
        gaps,
        types: currency
            .map(|currency| rows_by_ticket_type(localizer, &analysis, currency))
            .unwrap_or_default(),
        campaigns: currency.map(|currency| CampaignTable::new(localizer, &campaigns, currency)),
        pace,
        heat,
        table_href: query.build_url(".csv", &[]),
    };
    organizer.render(&page)
}

impl ReportRequest {
    async fn analyze(&self, organizer: &OrganizerContext) -> Result<(SalesAnalysis, Gaps), Problem> {
        let selling = &organizer.app.selling;
        let event = match &self.subject {
            ReportScope::All => None,
            ReportScope::Event(event) => Some(event.id),
            ReportScope::Performance(details) => {
                let performance = std::slice::from_ref(&details.performance);
                return Ok((selling.analyze_sales(performance, self.period).await?, Gaps::default()));
            }
        };
        Ok(selling.sales_report(&self.selection, SalesReportQuery::new(event, self.period)).await)
    }

    async fn campaign_report(&self, organizer: &OrganizerContext) -> (CampaignReport, Gaps) {
        let query = CampaignReportQuery::new(self.index_subject(), self.period);
        organizer.app.selling.campaign_report(&self.selection, query).await
    }

    fn index_subject(&self) -> CampaignSubject {
        match &self.subject {
            ReportScope::All => CampaignSubject::All,
            ReportScope::Event(event) => CampaignSubject::Event(event.id),
            ReportScope::Performance(details) => CampaignSubject::Performance(details.performance.id),
        }
    }

    fn from_query(organizer: &OrganizerContext, query: &ReportQuery) -> Result<Self, Problem> {
        let no_id = |_wrong| Problem::not_found("page");
        let catalog = || organizer.app.replica.catalog_cache().read();
        let select = |event: Option<EventId>| {
            let selection =
                reported_selection(&organizer.context(), organizer.grant.organization, None, event)?;
            let last = latest_performances(&catalog(), &selection, event).next().cloned();
            Ok::<_, Problem>((selection, last))
        };
        let (subject, (selection, last)) = if !query.performance.is_empty() {
            let id = query.performance.parse::<PerformanceId>().map_err(no_id)?;
            let details = organizer.load_performance(id)?;
            let selected = (Selection::new(None, [id.partition()]), Some(Arc::clone(&details.performance)));
            (ReportScope::Performance(Box::new(details)), selected)
        } else if !query.event.is_empty() {
            let id = query.event.parse::<EventId>().map_err(no_id)?;
            let selected = select(Some(id))?;
            let event = catalog().event_or_draft(id).cloned().ok_or_else(|| Problem::not_found("event"))?;
            (ReportScope::Event(event), selected)
        } else {
            (ReportScope::All, select(None)?)
        };
        let default = if matches!(subject, ReportScope::All) { DEFAULT_PERIOD_DAYS } else { 0 };
        let zone = last.as_ref().map_or(TimeZone::UTC, |last| catalog().time_zone(last.venue));
        let today = current_day(organizer.localizer.now_ms(), &zone);
        let mut days = None;
        let mut fault = None;
        let period = match (parse_date_field("from", query), parse_date_field("to", query)) {
            (Ok(None), Ok(None)) => {
                let known = PRESET_PERIOD_DAYS.into_iter().find(|days| days.to_string() == query.days);
                let chosen = known.unwrap_or(default);
                days = Some(chosen);
                match chosen {
                    0 => DayRange::ALL_TIME,
                    _ => DayRange { from: today.saturating_sub(chosen - 1), until: Day::MAX },
                }
            }
            (Ok(from), Ok(to)) => {
                let period =
                    DayRange { from: from.map_or(0, date_to_day), until: to.map_or(Day::MAX, date_to_day) };
                if period.from > period.until {
                    fault = Some(organizer.localizer.t("sales-fault-order"));
                }
                period
            }
            (Err(()), _) | (_, Err(())) => {
                fault = Some(organizer.localizer.t("org-filter-from-fault"));
                DayRange::ALL_TIME
            }
        };
        let period = if fault.is_some() { DayRange::ALL_TIME } else { period };
        // A period that starts long ago would give a mostly empty chart.
        let is_short = period.from > 0 && today.saturating_sub(period.from) < CHART_SPAN_DAYS_MAX;
        let span = is_short.then(|| (period.from, period.until.min(today).max(period.from)));
        let default_currency = last.map(|last| last.sale.currency);
        Ok(Self { subject, selection, default_currency, days, period, span, fault })
    }
}

impl ReportScope {
    fn query_parameter(&self) -> Option<(&'static str, String)> {
        match self {
            Self::All => None,
            Self::Event(event) => Some(("event", event.id.to_string())),
            Self::Performance(details) => Some(("performance", details.performance.id.to_string())),
        }
    }
}

impl ReportQuery {
    /// Builds the URL of this report with some parameters replaced.
    fn build_url(&self, ending: &str, others: &[(&str, &str)]) -> String {
        let own = [
            ("event", &self.event),
            ("performance", &self.performance),
            ("days", &self.days),
            ("from", &self.from),
            ("to", &self.to),
            ("currency", &self.currency),
            ("events", &self.events),
        ];
        let mut query = form_urlencoded::Serializer::new(String::new());
        for (name, value) in own {
            let other = others.iter().find(|(other, _value)| *other == name).map(|(_name, value)| *value);
            let value = other.unwrap_or(value);
            if !value.is_empty() {
                query.append_pair(name, value);
            }
        }
        format!("/organizer/analytics{ending}?{}", query.finish())
    }
}

/// Parses the `from` or `to` date field.
fn parse_date_field(name: &str, query: &ReportQuery) -> Result<Option<Date>, ()> {
    let text = if name == "from" { &query.from } else { &query.to };
    match text.trim() {
        "" => Ok(None),
        text => datetime::parse_date(text, None).map(Some).map_err(|_no_date| ()),
    }
}

pub(crate) fn current_day(now_ms: u64, zone: &TimeZone) -> Day {
    let now = i64::try_from(now_ms).ok().and_then(|now| Timestamp::from_millisecond(now).ok());
    date_to_day(zone.to_datetime(now.unwrap_or(Timestamp::MAX)).date())
}

/// Returns the currency to show: the requested one, else the one with the most tickets sold.
fn select_currency(analysis: &SalesAnalysis, query: &str) -> Option<Currency> {
    let wanted = query.parse().ok().filter(|wanted| analysis.total.sales.contains_key(wanted));
    let tickets = |sales: &CurrencySales| sales.types.values().map(|sold| sold.tickets).sum::<i64>();
    let most = analysis.total.sales.iter().max_by_key(|(_currency, sales)| tickets(sales));
    wanted.or_else(|| most.map(|(currency, _sales)| *currency))
}

/// Page title and breadcrumbs.
struct ReportHeader {
    here: String,
    title: String,
    about: String,
    trail: Vec<Breadcrumb>,
}

impl ReportHeader {
    fn new(localizer: &Localizer, subject: &ReportScope) -> Self {
        let organizer = Breadcrumb::dashboard(localizer);
        let all = Breadcrumb::new("/organizer/analytics", localizer.t("sales-title"));
        match subject {
            ReportScope::All => {
                let title = localizer.t("sales-title");
                Self { here: title.clone(), title, about: localizer.t("sales-about"), trail: vec![organizer] }
            }
            ReportScope::Event(event) => {
                let title = event.facts.title.clone();
                Self { here: title.clone(), title, about: String::new(), trail: vec![organizer, all] }
            }
            ReportScope::Performance(details) => {
                let title = details.event.facts.title.clone();
                let of_event = format!("/organizer/analytics?event={}", details.event.id);
                let when =
                    localizer.format_time(details.performance.schedule.starts_at_ms, &details.zone).text;
                let about = format!("{when} · {}", details.venue.facts.name);
                let trail = vec![organizer, all, Breadcrumb::new(of_event, title.clone())];
                Self { here: when, title, about, trail }
            }
        }
    }
}

impl PeriodTotals {
    fn new(
        localizer: &Localizer,
        analysis: &SalesAnalysis,
        seasons: &SeasonSales,
        currency: Currency,
    ) -> Self {
        let mut all = DaySales::default();
        let days = analysis.total.sales.get(&currency).into_iter().flat_map(|sales| sales.days.values());
        add_daily_sales(&mut all, days);
        let holds = analysis.total.holds;
        let bought = analysis.total.holds_bought;
        let views = (analysis.total.views > 0).then(|| {
            let words = localizer.with2(
                "sales-views-words",
                "holds",
                &localizer.format_number(holds),
                "bought",
                &localizer.format_number(bought),
            );
            (localizer.format_number(analysis.total.views), words)
        });
        let conversion = (holds > 0).then(|| {
            let words = localizer.with2(
                "sales-conversion-words",
                "bought",
                &localizer.format_number(bought),
                "holds",
                &localizer.format_number(holds),
            );
            // The value is at most 1,000, so the cast is lossless.
            (localizer.format_permille((bought * 1_000 / holds).min(1_000) as u32), words)
        });
        let season_days = seasons.range((currency, 0)..=(currency, Day::MAX)).map(|(_day, net)| *net);
        let split = season_days.reduce(|sum, net| sum + net).map(|net| {
            (
                localizer.format_money(net, currency),
                localizer.format_money(all.sold - all.refunded - net, currency),
            )
        });
        Self {
            split,
            sold: localizer.format_money(all.sold, currency),
            refunded: localizer.format_money(all.refunded, currency),
            net: localizer.format_money(all.sold - all.refunded, currency),
            tickets: localizer.format_signed(all.tickets),
            cancelled: localizer.format_signed(all.cancelled),
            views,
            conversion,
        }
    }
}

/// Returns the rows of the best-selling events, and whether more follow.
fn rows_by_event(
    organizer: &OrganizerContext,
    analysis: &SalesAnalysis,
    currency: Currency,
    limit: usize,
) -> (Vec<BreakdownRow>, bool) {
    let localizer = &organizer.localizer;
    let events = analysis.events.get(&currency).map_or(&[][..], Vec::as_slice);
    let most = events.iter().map(|(_event, sold)| sold.sold).max().unwrap_or(0).max(1);
    let catalog = organizer.app.replica.catalog_cache().read();
    let lines = events.iter().take(limit).map(|(event, sold)| BreakdownRow {
        href: format!("/organizer/analytics?event={event}"),
        name: catalog.event_or_draft(*event).map(|event| event.facts.title.clone()).unwrap_or_default(),
        tickets: localizer.format_signed(sold.tickets),
        amount: localizer.format_money(sold.sold, currency),
        permille: sold.sold.max(0) * 1_000 / most,
    });
    (lines.collect(), events.len() > limit)
}

fn rows_by_ticket_type(
    localizer: &Localizer,
    analysis: &SalesAnalysis,
    currency: Currency,
) -> Vec<BreakdownRow> {
    let types = analysis.types.get(&currency).map_or(&[][..], Vec::as_slice);
    let most = types.iter().map(|(_kind, sold)| sold.amount).max().unwrap_or(0).max(1);
    let lines = types.iter().map(|(kind, sold)| BreakdownRow {
        href: String::new(),
        name: format!("{}, {}", kind.category, localizer.concession_label(&kind.concession)),
        tickets: localizer.format_signed(sold.tickets),
        amount: localizer.format_money(sold.amount, currency),
        permille: sold.amount * 1_000 / most,
    });
    lines.collect()
}
