//! The answer to "Can I buy it?" for every list, badge and button.

use marquee_cluster::availability::PublicAvailability;
use marquee_http::App;
use marquee_ledger::EventId;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_state::catalog::entity::Performance;
use marquee_texts::Texts;

/// Maximum number of performances that are checked for an event's state.
const PERFORMANCES_MAX: usize = 60;

/// The state of a performance's online sale. The most promising state for a buyer sorts first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum SaleState {
    OnSale,
    NotYet,
    /// There is no gateway, and no other way to pay online.
    BoxOffice,
    SoldOut,
    /// The seller is suspended or cannot take payments.
    Stopped,
    Ended,
    Cancelled,
}

impl SaleState {
    /// The start does not matter, because a sale can continue after it. A draft is never stopped, so that its preview
    /// looks like the published page.
    pub(crate) fn of(app: &App, performance: &Performance, is_sold_out: bool, now_ms: u64) -> Self {
        let is_published = app.replica.catalog_cache().read().is_published(performance);
        if performance.status == PerformanceStatus::Cancelled {
            Self::Cancelled
        } else if now_ms >= performance.schedule.sold_until_ms() {
            Self::Ended
        } else if is_published && app.selling.is_online_sale_stopped(performance.id) {
            Self::Stopped
        } else if now_ms < performance.schedule.on_sale_from_ms {
            Self::NotYet
        } else if is_sold_out {
            Self::SoldOut
        } else if app.selling.is_sold_only_at_box_office(performance.id) {
            Self::BoxOffice
        } else {
            Self::OnSale
        }
    }

    /// Returns why the public cannot buy tickets for a performance in this state, or `None` if it can.
    pub(crate) fn notice(
        self,
        app: &App,
        texts: Texts,
        performance: &Performance,
        now_ms: u64,
    ) -> Option<String> {
        Some(match self {
            Self::OnSale => return None,
            Self::NotYet => {
                let zone = app.replica.catalog_cache().read().time_zone(performance.venue);
                let opening = texts.format_time(performance.schedule.on_sale_from_ms, &zone, now_ms);
                texts.with("on-sale-from", "when", opening.text)
            }
            Self::SoldOut => texts.t("sold-out").into_owned(),
            Self::Stopped => texts.t("sale-is-stopped").into_owned(),
            Self::BoxOffice => texts.t("box-office-only").into_owned(),
            Self::Ended => texts.t("sale-is-over").into_owned(),
            Self::Cancelled => texts.t("cancelled").into_owned(),
        })
    }
}

/// Returns a note if the public can buy only wheelchair spaces, or nothing without a promo code. It replaces the
/// notice of [`SaleState::OnSale`] and [`SaleState::SoldOut`].
pub(crate) fn availability_note(texts: Texts, availability: &PublicAvailability) -> Option<String> {
    if availability.needs_code() {
        Some(texts.t("promo-code-required").into_owned())
    } else if availability.is_sold_out() && availability.has_tickets() {
        Some(texts.t("sold-out-except-wheelchair").into_owned())
    } else {
        None
    }
}

/// Returns the label of a sold-out performance in a list of dates, or `None` if it is not sold out.
pub(crate) fn sold_out_label(texts: Texts, availability: &PublicAvailability) -> Option<String> {
    let label = || availability_note(texts, availability).unwrap_or_else(|| texts.t("sold-out").into_owned());
    availability.is_sold_out().then(label)
}

/// Returns why none of an event's listed performances can be bought, or `None` if one may be on sale.
pub(crate) fn event_sale_notice(app: &App, texts: Texts, event: EventId, now_ms: u64) -> Option<String> {
    let catalog = app.replica.catalog_cache().read();
    let mut listed = catalog.listed_showtimes(event, now_ms);
    let mut closed = Vec::new();
    for performance in listed.by_ref().take(PERFORMANCES_MAX) {
        let availability = app.replica.context().spread.public_availability(performance, now_ms);
        let state = SaleState::of(app, performance, availability.is_sold_out(), now_ms);
        if state == SaleState::OnSale {
            return None;
        }
        closed.push((state, performance, availability));
    }
    let (state, performance, availability) =
        closed.into_iter().min_by_key(|(state, _performance, availability)| {
            (*state, *state == SaleState::SoldOut && !availability.has_tickets())
        })?;
    // Only a stop is known to apply to the performances that were not checked.
    if state != SaleState::Stopped && listed.next().is_some() {
        return None;
    }
    if state == SaleState::SoldOut {
        return sold_out_label(texts, &availability);
    }
    state.notice(app, texts, performance, now_ms)
}
