//! `/organizer/performances/{id}`: live sales of a performance. Without JavaScript, reloading shows the
//! current figures.

use askama::Template;
use axum::response::Response;
use marquee_cluster::queries::indexed::Gaps;
use marquee_cluster::replica::Failure;
use marquee_http::extract::{Id, Query};
use marquee_ledger::PerformanceId;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::change::SeatStatus;
use marquee_ledger::door::Visitors;
use marquee_services::organizations::storefronts::event_path;
use marquee_services::problem::Problem;
use marquee_services::reports::figures::SeatStatusCounts;
use marquee_services::reports::queries::revenue::RevenueTotals;
use marquee_services::reports::scope::RevenueScope;
use marquee_services::sales::{PerformanceDetails, SeatMapState};
use marquee_texts::FormattedTime;
use marquee_views::catalog::display_text::{distinct_hall_name, format_venue};
use marquee_views::catalog::preview::preview_path;

use super::add_ons::AddOnTable;
use crate::back_office::access::OrganizerContext;
use crate::back_office::localizer::Localizer;
use crate::back_office::view_models::{Badge, Breadcrumb, OccupancyBar, format_amounts, performance_badge};
use crate::box_office::reservations::{ReservationRow, reservation_rows};
use crate::door::earlier_scans::EarlierScans;
use crate::payments::balances::balances_path;
use crate::site::page_context::{NavItem, PageLayout};

/// Timeout for computing the performance's revenue.
const REVENUE_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(3);

#[derive(Template)]
#[template(path = "catalog/staff/live.html")]
struct LiveSalesPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    here: String,
    public_href: String,
    analytics_href: String,
    balances_href: String,
    title: String,
    when: FormattedTime,
    place: String,
    status: Badge,
    on_sale: String,
    cancelled: Option<RefundProgressView>,
    /// After a rescheduling: the previous start, and the number of attendance confirmations.
    moved: Option<String>,
    earlier_scans: Option<EarlierScans>,
    /// Success message shown after the performance was cancelled or rescheduled.
    success_notice: Option<String>,
    bar: OccupancyBar,
    /// The number of parties that wait for an offer, if the event has opted in.
    waiting_parties: Option<String>,
    free: String,
    held: String,
    killed: String,
    /// `None` without a general admission area.
    withheld: Option<String>,
    money: Option<SalesTotalsView>,
    admissions: AdmissionsView,
    rows: Vec<CategoryRow>,
    add_ons: AddOnTable,
    /// The sales that `add_ons` lacks.
    gaps: Gaps,
    reservations: Vec<ReservationRow>,
    is_scheduled: bool,
    has_seats: bool,
}

/// Refund progress of a cancelled performance.
struct RefundProgressView {
    reason: String,
    progress: String,
    is_done: bool,
    has_unpaid_refunds: bool,
    /// The refunded fees and donations that count for other performances.
    refunded_elsewhere: Option<String>,
}

struct SalesTotalsView {
    revenue: String,
    refunded: String,
    tickets: String,
    orders: String,
    waiting: String,
    refunds_failed: Option<String>,
}

struct AdmissionsView {
    admitted: String,
    /// Sold tickets that have not been scanned.
    missing: String,
    /// `None` unless exits or re-entries make it differ from `admitted`.
    inside: Option<String>,
}

struct CategoryRow {
    name: String,
    color: String,
    sold: String,
    held: String,
    free: String,
    killed: String,
    revenue: String,
}

/// Query parameter that the redirect sets after a cancellation or rescheduling, to show a success message.
#[derive(Debug, serde::Deserialize)]
pub(crate) struct LiveSalesQuery {
    #[serde(default)]
    done: String,
}

/// Shows the live sales of a performance.
pub(crate) async fn show_live_sales(
    organizer: OrganizerContext,
    Id(id): Id<PerformanceId>,
    Query(LiveSalesQuery { done }): Query<LiveSalesQuery>,
) -> Result<Response, Problem> {
    let details = organizer.load_performance(id)?;
    let app = organizer.app.clone();
    // Reading a stadium's seats takes milliseconds, so use a blocking thread.
    let read = move || -> Result<_, Failure> {
        let seats = app.selling.current_seats(id)?;
        let visitors = app.selling.visitors(id)?;
        Ok((seats, visitors))
    };
    let read = tokio::task::spawn_blocking(read).await.map_err(|_stopped| Failure::Stopping)?;
    let (seats, visitors) = read?;
    let seats = seats.ok_or_else(|| Problem::not_found("performance"))?;
    let takings = organizer.app.selling.revenue(RevenueScope::Performance(id), REVENUE_TIMEOUT).await;
    let (add_ons, gaps) = AddOnTable::load(&organizer, RevenueScope::Performance(id)).await?;
    let reservations = reservation_rows(&organizer, &details)?;
    let cancelled = RefundProgressView::load(&organizer, &details, takings.as_deref()).await?;
    let page = build_page(&organizer, &details, &seats, visitors, takings.as_deref(), reservations, &done);
    let waiting = organizer.app.selling.count_waiting_parties(id)?;
    let waiting_parties =
        details.event.facts.waitlist_offers.then(|| organizer.localizer.format_number(waiting.into()));
    let earlier_scans = EarlierScans::after_rescheduling(&organizer, id).await?;
    let areas = organizer.app.selling.area_counts(id)?;
    let counts = SeatStatusCounts::from_performance(&seats.performance).with_withheld(&areas);
    let bar = OccupancyBar::new(&organizer.localizer, Some(counts));
    let withheld: u64 = areas.iter().map(|area| u64::from(area.withheld)).sum();
    let withheld = (!areas.is_empty()).then(|| organizer.localizer.format_number(withheld));
    organizer.render(&LiveSalesPage {
        bar,
        withheld,
        cancelled,
        earlier_scans,
        waiting_parties,
        add_ons,
        gaps,
        ..page
    })
}

fn build_page(
    organizer: &OrganizerContext,
    details: &PerformanceDetails,
    seats: &SeatMapState,
    visitors: Visitors,
    takings: Option<&RevenueTotals>,
    reservations: Vec<ReservationRow>,
    done: &str,
) -> LiveSalesPage {
    let localizer = &organizer.localizer;
    let performance = &details.performance;
    let event = &details.event;
    let counts = SeatStatusCounts::from_performance(&seats.performance);
    let hall = distinct_hall_name(details);
    let venue = format_venue(details);
    let schedule = performance.schedule;
    let when = localizer.format_time(schedule.starts_at_ms, &details.zone);
    let from = localizer.format_time(schedule.on_sale_from_ms, &details.zone);
    let until = localizer.format_time(schedule.on_sale_until_ms, &details.zone);
    let is_scheduled = performance.status == PerformanceStatus::Scheduled;
    LiveSalesPage {
        frame: organizer.layout(NavItem::Organize),
        trail: vec![
            Breadcrumb::dashboard(localizer),
            Breadcrumb::new(format!("/organizer/events/{}", event.id), event.facts.title.clone()),
        ],
        here: format!("/organizer/performances/{}", performance.id),
        public_href: preview_path(event).unwrap_or_else(|| {
            if schedule.is_planned() {
                event_path(&organizer.app.replica.catalog_cache().read(), event)
            } else {
                format!("/performances/{}", performance.id)
            }
        }),
        analytics_href: format!("/organizer/analytics?performance={}", performance.id),
        balances_href: format!("{}?performance={}", balances_path(performance.venue), performance.id),
        title: event.facts.title.clone(),
        place: if hall.is_empty() { venue } else { format!("{hall}, {venue}") },
        status: performance_badge(&organizer.app, localizer, performance, Some(counts), event.is_draft()),
        on_sale: if schedule.is_planned() {
            localizer.t("org-status-not-yet")
        } else {
            localizer.with2("org-on-sale-span", "from", &from.text, "until", &until.text)
        },
        when,
        cancelled: None,
        earlier_scans: None,
        moved: performance.moved_from_ms.filter(|_from| is_scheduled).map(|from_ms| {
            let before = localizer.format_time(from_ms, &details.zone);
            let coming = localizer.count("org-coming", seats.performance.coming.into());
            format!("{} {coming}", localizer.with("org-moved-from", "before", &before.text))
        }),
        success_notice: match done {
            "cancelled" => Some(localizer.t("org-told-cancelled")),
            "capacity" => Some(localizer.t("capacity-saved")),
            "rescheduled" => Some(localizer.t("org-told-rescheduled")),
            "scans-undone" => Some(localizer.t("scans-undone")),
            "scans-kept" => Some(localizer.t("scans-kept")),
            _nothing => None,
        },
        bar: OccupancyBar::new(localizer, Some(counts)),
        withheld: None,
        waiting_parties: None,
        add_ons: AddOnTable::default(),
        gaps: Gaps::default(),
        free: localizer.format_number(counts.free.into()),
        held: localizer.format_number(counts.held.into()),
        killed: localizer.format_number(counts.killed.into()),
        money: takings.map(|takings| SalesTotalsView {
            revenue: format_amounts(localizer, takings, Some(performance.sale.currency), |sums| sums.net),
            refunded: format_amounts(localizer, takings, Some(performance.sale.currency), |sums| {
                sums.refunded
            }),
            tickets: localizer.format_number(takings.tickets),
            orders: localizer.format_number(takings.booked),
            waiting: localizer.format_number(takings.waiting),
            refunds_failed: (takings.refunds_failed > 0)
                .then(|| localizer.count("org-refunds-failed", takings.refunds_failed)),
        }),
        admissions: AdmissionsView::new(localizer, visitors, counts.booked),
        rows: category_rows(organizer, details, seats, takings),
        reservations,
        is_scheduled,
        has_seats: details.has_seats(),
    }
}

impl RefundProgressView {
    /// Returns `None` for a scheduled performance.
    async fn load(
        organizer: &OrganizerContext,
        details: &PerformanceDetails,
        takings: Option<&RevenueTotals>,
    ) -> Result<Option<Self>, Failure> {
        let performance = &details.performance;
        if performance.status == PerformanceStatus::Scheduled {
            return Ok(None);
        }
        let localizer = &organizer.localizer;
        let app = organizer.app.clone();
        let id = performance.id;
        // The totals count a refund for the order that has the payment, which may be for another performance.
        let counted = tokio::task::spawn_blocking(move || app.selling.sum_cancellation_refunds(id));
        let refunds = counted.await.map_err(|_stopped| Failure::Stopping)??;
        let unpaid = refunds.unpaid as u64;
        let left = takings.map_or(0, |takings| takings.booked);
        let is_done = takings.is_some() && left == 0 && unpaid == 0;
        let progress = match (takings, is_done) {
            (None, _) => localizer.t("org-counting"),
            (Some(_), true) => localizer.t("org-cancelled-all-refunded"),
            (Some(_), false) => {
                let left = localizer.format_number(left);
                let unpaid = localizer.format_number(unpaid);
                localizer.with2("org-cancelled-progress", "orders", &left, "refunds", &unpaid)
            }
        };
        let reason = performance.cancelled_because.clone();
        let amount = refunds.for_other_performances;
        let refunded_elsewhere =
            (amount > 0).then(|| localizer.format_money(amount, performance.sale.currency));
        Ok(Some(Self { reason, progress, is_done, has_unpaid_refunds: unpaid > 0, refunded_elsewhere }))
    }
}

impl AdmissionsView {
    fn new(localizer: &Localizer, visitors: Visitors, sold: u32) -> Self {
        let number = |count: u32| localizer.format_number(count.into());
        Self {
            admitted: number(visitors.admitted),
            missing: number(sold.saturating_sub(visitors.admitted)),
            inside: (visitors.inside != visitors.admitted).then(|| number(visitors.inside)),
        }
    }
}

/// Returns seat counts and revenue by price category.
fn category_rows(
    organizer: &OrganizerContext,
    details: &PerformanceDetails,
    seats: &SeatMapState,
    takings: Option<&RevenueTotals>,
) -> Vec<CategoryRow> {
    let localizer = &organizer.localizer;
    let map = &seats.map.map;
    let mut counts = vec![SeatStatusCounts::default(); map.categories.len()];
    for (status, category) in seats.availability.statuses.iter().zip(&map.seats.categories) {
        let Some(count) = counts.get_mut(usize::from(*category)) else { continue };
        match status {
            SeatStatus::Free => count.free += 1,
            SeatStatus::Held => count.held += 1,
            SeatStatus::Booked => count.booked += 1,
            SeatStatus::Killed => count.killed += 1,
        }
    }
    for (area, known) in map.areas.iter().zip(&seats.performance.areas) {
        let Some(count) = counts.get_mut(usize::from(area.category)) else { continue };
        count.free += known.free;
        count.held += known.held;
        count.booked += known.booked;
    }
    let currency = details.performance.sale.currency;
    let rows = (0u8..).zip(&map.categories).zip(counts).map(|((index, category), counts)| {
        let number = |places: u32| localizer.format_number(places.into());
        let brought = takings.map(|takings| takings.categories.get(&index).copied().unwrap_or_default());
        CategoryRow {
            name: category.name.clone(),
            color: category.color.clone(),
            sold: number(counts.booked),
            held: number(counts.held),
            free: number(counts.free),
            killed: number(counts.killed),
            revenue: brought
                .map_or_else(|| "…".to_owned(), |brought| localizer.format_money(brought.amount, currency)),
        }
    });
    rows.collect()
}
