//! View models shared by the organizer pages.

use marquee_http::App;
use marquee_ledger::Currency;
use marquee_services::reports::figures::SeatStatusCounts;
use marquee_services::reports::queries::revenue::{RevenueAmounts, RevenueTotals};
use marquee_services::sales::PerformanceDetails;
use marquee_state::catalog::entity::Performance;
use marquee_texts::FormattedTime;

use super::localizer::Localizer;
use crate::catalog::sale_state::SaleState;

/// A breadcrumb.
#[derive(Clone)]
pub(crate) struct Breadcrumb {
    pub(crate) href: String,
    pub(crate) name: String,
}

impl Breadcrumb {
    pub(crate) fn new(href: impl Into<String>, name: impl Into<String>) -> Self {
        Self { href: href.into(), name: name.into() }
    }

    /// Returns the root of a trail. It is displayed as the sidebar page that the trail belongs to.
    pub(crate) fn dashboard(localizer: &Localizer) -> Self {
        Self::new("/organizer", localizer.t("org-organize"))
    }

    /// Returns the breadcrumbs of the pages below a performance.
    pub(crate) fn performance_trail(
        localizer: &Localizer,
        details: &PerformanceDetails,
        when: &FormattedTime,
    ) -> Vec<Self> {
        let event = &details.event;
        let performance = &details.performance;
        vec![
            Self::dashboard(localizer),
            Self::new(format!("/organizer/events/{}", event.id), event.facts.title.clone()),
            Self::new(format!("/organizer/performances/{}", performance.id), when.text.clone()),
        ]
    }
}

/// An occupancy bar. `sold_end` and `held_end` are the positions at which its two segments end, in
/// thousandths of the capacity.
pub(crate) struct OccupancyBar {
    pub(crate) sold_end: u32,
    pub(crate) held_end: u32,
    pub(crate) words: String,
}

impl OccupancyBar {
    pub(crate) fn new(localizer: &Localizer, counts: Option<SeatStatusCounts>) -> Self {
        let Some(counts) = counts else {
            return Self { sold_end: 0, held_end: 0, words: localizer.t("org-not-known") };
        };
        let capacity = u64::from(counts.capacity.max(1));
        let end = |places: u32| (u64::from(places) * 1_000 / capacity) as u32;
        let sold = localizer.format_number(counts.booked.into());
        let of = localizer.format_number(counts.capacity.into());
        Self {
            sold_end: end(counts.booked),
            held_end: end(counts.booked.saturating_add(counts.held)),
            words: localizer.with2("org-sold-of", "sold", &sold, "capacity", &of),
        }
    }
}

/// A status badge.
pub(crate) struct Badge {
    /// Stable machine-readable name.
    pub(crate) key: &'static str,
    /// Translated label.
    pub(crate) name: String,
    /// CSS class.
    pub(crate) kind: &'static str,
}

/// Returns the status badge of a performance for its seller.
pub(crate) fn performance_badge(
    app: &App,
    localizer: &Localizer,
    performance: &Performance,
    counts: Option<SeatStatusCounts>,
    is_draft: bool,
) -> Badge {
    let now_ms = localizer.now_ms();
    let schedule = performance.schedule;
    // Held seats may return, so they are not yet a sell-out for the seller.
    let is_full = counts.is_some_and(|counts| counts.held == 0 && counts.capacity > 0)
        && app.replica.public_availability(performance, now_ms).is_sold_out();
    let (key, kind, name) = match SaleState::of(app, performance, is_full, now_ms) {
        SaleState::Cancelled => ("cancelled", "bad", localizer.t("org-status-cancelled")),
        SaleState::Ended if schedule.starts_at_ms <= now_ms => ("over", "", localizer.t("org-status-over")),
        _ if is_draft || schedule.is_planned() => ("draft", "warn", localizer.t("draft-label")),
        SaleState::Ended => ("sale-over", "", localizer.t("org-status-sale-over")),
        SaleState::Stopped => ("stopped", "warn", localizer.t("sale-is-stopped")),
        SaleState::BoxOffice => ("on-sale", "good", localizer.t("box-office-only")),
        SaleState::NotYet => ("not-yet", "warn", localizer.t("org-status-not-yet")),
        SaleState::SoldOut => ("sold-out", "good", localizer.t("org-status-sold-out")),
        SaleState::OnSale => ("on-sale", "good", localizer.t("org-status-on-sale")),
    };
    Badge { key, name, kind }
}

/// Formats the non-zero amount of each currency, joined by ` + `. If there is none, formats zero in the
/// default currency `usual`.
pub(crate) fn format_amounts(
    localizer: &Localizer,
    takings: &RevenueTotals,
    default: Option<Currency>,
    of: impl Fn(&RevenueAmounts) -> i64,
) -> String {
    let amounts = takings.money.iter().filter(|(_, sums)| of(sums) != 0);
    let amounts: Vec<String> =
        amounts.map(|(currency, sums)| localizer.format_money(of(sums), *currency)).collect();
    match (amounts.is_empty(), default) {
        (true, Some(currency)) => localizer.format_money(0, currency),
        (true, None) => "0".to_owned(),
        (false, _) => amounts.join(" + "),
    }
}
