//! `/organizer/analytics`: sales reports for all events, one event or one performance.
//!
//! No orders are scanned: the ledger keeps sales counters, and the node that owns each venue sums them. Each
//! [`chart`] has an equivalent table.

mod chart;
mod heat;
mod pace;
mod table;

use std::sync::Arc;

use askama::Template;
use axum::response::Response;
use chart::Chart;
use heat::Heat;
use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use marquee_cluster::books::sales::Period;
use marquee_formats::moments;
use marquee_http::Problem;
use marquee_http::analytics::Whose;
use marquee_http::extract::Query;
use marquee_ledger::turnover::{Day, DaySales};
use marquee_ledger::{Currency, EventId, PerformanceId};
use marquee_services::selling::Showing;
use marquee_services::selling::books::analysis::{Analysis, add_days, day_of};
use marquee_state::catalog::entity::{Event, Performance};
use pace::Pace;
use serde::Deserialize;
pub(super) use table::download;

use super::super::visit::{Frame, Here, Visit};
use super::rights::Desk;
use super::say::Say;
use super::shown::Crumb;

/// Preset periods in days. 0 means all time.
const PERIODS: [u32; 4] = [7, 30, 90, 0];
/// Default period of the all-events report, in days.
const DAYS_USUAL: u32 = 30;
/// If a period began fewer than this many days ago, its chart starts on the period's first day. Otherwise the
/// chart starts at the first sale.
const SPAN_MAX: u32 = 400;
/// Maximum number of events listed.
const EVENTS_MAX: usize = 25;

#[derive(Template)]
#[template(path = "organizer/analytics.html")]
struct AnalyticsPage {
    frame: Frame,
    trail: Vec<Crumb>,
    /// The last breadcrumb.
    here: String,
    title: String,
    about: String,
    /// Query parameter that identifies the report's subject, for the filter form.
    subject: Option<(&'static str, String)>,
    periods: Vec<Choice>,
    currencies: Vec<Choice>,
    currency: String,
    from: String,
    to: String,
    fault: Option<String>,
    uncounted: Option<String>,
    figures: Option<Figures>,
    chart: Option<Chart>,
    events: Vec<Line>,
    types: Vec<Line>,
    pace: Option<Pace>,
    heat: Option<Heat>,
    table_href: String,
}

/// A link to this page with a different period or currency.
struct Choice {
    href: String,
    name: String,
    is_chosen: bool,
}

/// Totals for the period.
struct Figures {
    sold: String,
    refunded: String,
    net: String,
    tickets: String,
    cancelled: String,
    /// Number of seat map views, and a summary of the resulting holds and orders.
    views: Option<(String, String)>,
    /// Share of holds that became orders, and its explanation.
    conversion: Option<(String, String)>,
}

/// A table row with a bar whose length is in permille.
struct Line {
    href: String,
    name: String,
    tickets: String,
    amount: String,
    permille: i64,
}

/// Query parameters of the report.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub(super) struct Wish {
    event: String,
    performance: String,
    days: String,
    from: String,
    to: String,
    currency: String,
}

/// The subject of the report.
enum Subject {
    All,
    Event(Arc<Event>),
    Performance(Box<Showing>),
}

/// The parsed report request.
struct Asked {
    subject: Subject,
    performances: Vec<Arc<Performance>>,
    /// One of [`PERIODS`], or `None` for a custom date range.
    days: Option<u32>,
    period: Period,
    /// The elapsed days of the period, if it has a start.
    span: Option<(Day, Day)>,
    fault: Option<String>,
}

/// Shows the sales report.
pub(super) async fn analytics(visit: Visit, Query(wish): Query<Wish>) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let asked = Asked::read(&desk, &wish)?;
    let analysis = desk.visit.app.selling.analysis(&asked.performances, asked.period).await?;
    let currency = chosen(&analysis, &wish.currency, &asked.performances);
    let (pace, heat) = match &asked.subject {
        Subject::All => (None, None),
        // Omit the heat map if a hall's home node does not respond.
        Subject::Event(event) => (None, heat::heat(&desk, event.id, None).await.unwrap_or_default()),
        Subject::Performance(showing) => {
            let hall = Some(showing.hall.id);
            (pace::pace(&desk, showing).await?, heat::heat(&desk, showing.event.id, hall).await?)
        }
    };
    let say = &desk.say;
    let Head { here, title, about, trail } = Head::new(say, &asked.subject);
    let currencies = analysis.total.sales.keys().filter(|_| analysis.total.sales.len() > 1);
    let page = AnalyticsPage {
        frame: desk.visit.frame(Here::Organize),
        trail,
        here,
        title,
        about,
        subject: asked.subject.parameter(),
        periods: PERIODS
            .map(|days| Choice {
                href: wish.address("", &[("days", &days.to_string()), ("from", ""), ("to", "")]),
                name: if days == 0 { say.t("sales-always") } else { say.count("sales-days", days.into()) },
                is_chosen: asked.days == Some(days),
            })
            .into(),
        currencies: currencies
            .map(|known| Choice {
                href: wish.address("", &[("currency", known.code())]),
                name: known.code().to_owned(),
                is_chosen: Some(*known) == currency,
            })
            .collect(),
        currency: wish.currency.clone(),
        from: wish.from.clone(),
        to: wish.to.clone(),
        fault: asked.fault,
        uncounted: (analysis.total.uncounted > 0)
            .then(|| say.count("sales-uncounted", analysis.total.uncounted)),
        figures: currency.map(|currency| Figures::new(say, &analysis, currency)),
        chart: currency.and_then(|currency| {
            Chart::new(say, &analysis.total.sales.get(&currency)?.days, asked.span, currency)
        }),
        events: match (&asked.subject, currency) {
            (Subject::All, Some(currency)) => event_lines(&desk, &analysis, currency),
            _one => Vec::new(),
        },
        types: currency.map(|currency| type_lines(say, &analysis, currency)).unwrap_or_default(),
        pace,
        heat,
        table_href: wish.address(".csv", &[]),
    };
    desk.visit.show(&page)
}

impl Asked {
    fn read(desk: &Desk, wish: &Wish) -> Result<Self, Problem> {
        let no_id = |_wrong| Problem::not_found("page");
        let catalog = || desk.visit.app.replica.catalog_copy().read();
        let whose = if desk.sees_all() { Whose::All } else { Whose::Of(desk.writer.by().account) };
        let (subject, performances) = if !wish.performance.is_empty() {
            let id = wish.performance.parse::<PerformanceId>().map_err(no_id)?;
            let showing = desk.showing(id)?;
            let performances = vec![Arc::clone(&showing.performance)];
            (Subject::Performance(Box::new(showing)), performances)
        } else if !wish.event.is_empty() {
            let event = desk.event(wish.event.parse::<EventId>().map_err(no_id)?)?;
            let performances = whose.performances(&catalog(), Some(event.id));
            (Subject::Event(event), performances)
        } else {
            (Subject::All, whose.performances(&catalog(), None))
        };
        let usual = if matches!(subject, Subject::All) { DAYS_USUAL } else { 0 };
        let zone = performances.last().map_or(TimeZone::UTC, |last| catalog().zone(last.venue));
        let today = today(desk.say.now_ms(), &zone);
        let (mut days, mut fault) = (None, None);
        let period = match (day("from", wish), day("to", wish)) {
            (Ok(None), Ok(None)) => {
                let known = PERIODS.into_iter().find(|days| days.to_string() == wish.days);
                let chosen = known.unwrap_or(usual);
                days = Some(chosen);
                match chosen {
                    0 => Period::ALWAYS,
                    _ => Period { from: today.saturating_sub(chosen - 1), until: Day::MAX },
                }
            }
            (Ok(from), Ok(to)) => {
                let period = Period { from: from.map_or(0, day_of), until: to.map_or(Day::MAX, day_of) };
                if period.from > period.until {
                    fault = Some(desk.say.t("sales-fault-order"));
                }
                period
            }
            (Err(()), _) | (_, Err(())) => {
                fault = Some(desk.say.t("org-filter-from-fault"));
                Period::ALWAYS
            }
        };
        let period = if fault.is_some() { Period::ALWAYS } else { period };
        // A period that starts long ago would give a mostly empty chart.
        let is_short = period.from > 0 && today.saturating_sub(period.from) < SPAN_MAX;
        let span = is_short.then(|| (period.from, period.until.min(today).max(period.from)));
        Ok(Self { subject, performances, days, period, span, fault })
    }
}

impl Subject {
    fn parameter(&self) -> Option<(&'static str, String)> {
        match self {
            Self::All => None,
            Self::Event(event) => Some(("event", event.id.to_string())),
            Self::Performance(showing) => Some(("performance", showing.performance.id.to_string())),
        }
    }
}

impl Wish {
    /// Builds the URL of this report with some parameters replaced.
    fn address(&self, ending: &str, others: &[(&str, &str)]) -> String {
        let own = [
            ("event", &self.event),
            ("performance", &self.performance),
            ("days", &self.days),
            ("from", &self.from),
            ("to", &self.to),
            ("currency", &self.currency),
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
fn day(name: &str, wish: &Wish) -> Result<Option<Date>, ()> {
    let text = if name == "from" { &wish.from } else { &wish.to };
    match text.trim() {
        "" => Ok(None),
        text => moments::read_day(text, None).map(Some).map_err(|_no_date| ()),
    }
}

fn today(now_ms: u64, zone: &TimeZone) -> Day {
    let now = i64::try_from(now_ms).ok().and_then(|now| Timestamp::from_millisecond(now).ok());
    day_of(zone.to_datetime(now.unwrap_or(Timestamp::MAX)).date())
}

/// Returns the currency to show: the requested one, else the one with the most tickets sold.
fn chosen(analysis: &Analysis, wish: &str, performances: &[Arc<Performance>]) -> Option<Currency> {
    let wanted = wish.parse().ok().filter(|wanted| analysis.total.sales.contains_key(wanted));
    let tickets =
        |sales: &marquee_ledger::turnover::Sales| sales.types.values().map(|sold| sold.tickets).sum::<i64>();
    let most = analysis.total.sales.iter().max_by_key(|(_currency, sales)| tickets(sales));
    let usual = || performances.last().map(|last| last.sale.currency);
    wanted.or_else(|| most.map(|(currency, _sales)| *currency)).or_else(usual)
}

/// Page title and breadcrumbs.
struct Head {
    here: String,
    title: String,
    about: String,
    trail: Vec<Crumb>,
}

impl Head {
    fn new(say: &Say, subject: &Subject) -> Self {
        let (desk, all) = (Crumb::desk(say), Crumb::new("/organizer/analytics", say.t("sales-title")));
        match subject {
            Subject::All => {
                let title = say.t("sales-title");
                Self { here: title.clone(), title, about: say.t("sales-about"), trail: vec![desk] }
            }
            Subject::Event(event) => {
                let title = event.facts.title.clone();
                Self { here: title.clone(), title, about: String::new(), trail: vec![desk, all] }
            }
            Subject::Performance(showing) => {
                let title = showing.event.facts.title.clone();
                let of_event = format!("/organizer/analytics?event={}", showing.event.id);
                let when = say.when(showing.performance.schedule.starts_at_ms, &showing.zone).text;
                let about = format!("{when} · {}", showing.venue.facts.name);
                let trail = vec![desk, all, Crumb::new(of_event, title.clone())];
                Self { here: when, title, about, trail }
            }
        }
    }
}

impl Figures {
    fn new(say: &Say, analysis: &Analysis, currency: Currency) -> Self {
        let mut all = DaySales::default();
        let days = analysis.total.sales.get(&currency).into_iter().flat_map(|sales| sales.days.values());
        add_days(&mut all, days);
        let (holds, bought) = (analysis.total.holds, analysis.total.holds_bought);
        let views = (analysis.total.views > 0).then(|| {
            let words =
                say.with2("sales-views-words", "holds", &say.number(holds), "bought", &say.number(bought));
            (say.number(analysis.total.views), words)
        });
        let conversion = (holds > 0).then(|| {
            let words = say.with2(
                "sales-conversion-words",
                "bought",
                &say.number(bought),
                "holds",
                &say.number(holds),
            );
            // The value is at most 1,000, so the cast is lossless.
            (say.share((bought * 1_000 / holds).min(1_000) as u32), words)
        });
        Self {
            sold: say.money(all.sold, currency),
            refunded: say.money(all.refunded, currency),
            net: say.money(all.sold - all.refunded, currency),
            tickets: say.number(all.tickets.unsigned_abs()),
            cancelled: say.number(all.cancelled.unsigned_abs()),
            views,
            conversion,
        }
    }
}

fn event_lines(desk: &Desk, analysis: &Analysis, currency: Currency) -> Vec<Line> {
    let say = &desk.say;
    let events = analysis.events.get(&currency).map_or(&[][..], Vec::as_slice);
    let most = events.iter().map(|(_event, sold)| sold.sold).max().unwrap_or(0).max(1);
    let catalog = desk.visit.app.replica.catalog_copy().read();
    let lines = events.iter().take(EVENTS_MAX).map(|(event, sold)| Line {
        href: format!("/organizer/analytics?event={event}"),
        name: catalog.event_or_draft(*event).map(|event| event.facts.title.clone()).unwrap_or_default(),
        tickets: say.number(sold.tickets.unsigned_abs()),
        amount: say.money(sold.sold, currency),
        permille: sold.sold * 1_000 / most,
    });
    lines.collect()
}

fn type_lines(say: &Say, analysis: &Analysis, currency: Currency) -> Vec<Line> {
    let types = analysis.types.get(&currency).map_or(&[][..], Vec::as_slice);
    let most = types.iter().map(|(_kind, sold)| sold.amount).max().unwrap_or(0).max(1);
    let lines = types.iter().map(|(kind, sold)| Line {
        href: String::new(),
        name: format!("{}, {}", kind.category, say.concession(&kind.concession)),
        tickets: say.number(sold.tickets.unsigned_abs()),
        amount: say.money(sold.amount, currency),
        permille: sold.amount * 1_000 / most,
    });
    lines.collect()
}
