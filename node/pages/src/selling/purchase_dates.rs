//! The performances of a basket on its booking pages, with a link to the tickets of each.

use marquee_http::Problem;
use marquee_http::api::display_text::title_with_formats;
use marquee_http::api::start_text::format_start;
use marquee_http::selling::guest_tokens;
use marquee_ledger::Order;
use marquee_ledger::order::OrderStatus;
use marquee_ledger::terms::PerformanceStatus;
use marquee_services::office::read_ledger;
use marquee_services::selling::PerformanceDetails;
use marquee_services::selling::order_view::OrderView;
use marquee_services::selling::permissions::is_same_guest;
use marquee_texts::Texts;

use super::exchange_review::guest_path;
use crate::web::visit::PageContext;

/// One row of `purchase_dates.html`.
pub(super) struct PurchaseDate {
    pub(super) title: String,
    /// The start and the number of tickets. Empty for a card.
    pub(super) detail: String,
    /// `None` for the booking that is shown, and before the payment.
    pub(super) href: Option<String>,
    /// Whether the booking or its performance is canceled.
    pub(super) is_canceled: bool,
}

impl PurchaseDate {
    /// Lists those of a purchase's `orders` that the visitor may open. Empty unless `viewed` was bought with others.
    pub(super) fn list(page_context: &PageContext, viewed: &Order, orders: &[Order]) -> Vec<Self> {
        if !viewed.may_be_in_basket() || !orders.iter().any(Order::is_basket_member) {
            return Vec::new();
        }
        let texts = page_context.texts();
        let selling = &page_context.app.selling;
        let mut orders = orders.to_vec();
        orders.retain(|order| !OrderView::new(order).is_exchanged);
        selling.sort_by_start(&mut orders);
        let has_token = page_context.credentials().token == Some(viewed.secret);
        let dates = orders.iter().filter_map(|order| {
            // The booking from an exchange has its own token.
            let exchanged = || (has_token && is_same_guest(viewed, order)).then(|| guest_path(order));
            let href = booking_path(page_context, order).or_else(exchanged)?;
            let details = selling.performance_details_or_draft(order.performance)?;
            let detail = (!details.is_undated()).then(|| {
                let starts_at_ms = details.performance.schedule.starts_at_ms;
                let start = format_start(texts, starts_at_ms, &details.zone, page_context.app.now_ms());
                format!(
                    "{} · {}",
                    start.text,
                    texts.count("summary-tickets", OrderView::new(order).ticket_count)
                )
            });
            let is_canceled = order.status == OrderStatus::Cancelled
                || details.performance.status == PerformanceStatus::Cancelled;
            Some(Self {
                title: title_with_formats(texts, &details),
                detail: detail.unwrap_or_default(),
                href: (order.id != viewed.id && has_own_page(order)).then_some(href),
                is_canceled,
            })
        });
        dates.collect()
    }
}

/// Returns the title and start of a performance, or the name of a card product.
pub(crate) fn describe_performance(texts: Texts, details: &PerformanceDetails, now_ms: u64) -> String {
    let title = title_with_formats(texts, details);
    if details.is_undated() {
        return title;
    }
    format!(
        "{title}, {}",
        format_start(texts, details.performance.schedule.starts_at_ms, &details.zone, now_ms).text
    )
}

/// Takes titles with their refund terms. States the terms once if they are all equal, and otherwise for each title.
pub(crate) fn merge_terms(terms: Vec<(String, String)>) -> Vec<String> {
    let are_equal = terms.iter().all(|(_title, text)| *text == terms[0].1);
    let lines =
        terms.into_iter().map(|(title, text)| if are_equal { text } else { format!("{title}: {text}") });
    let mut lines: Vec<String> = lines.collect();
    lines.dedup();
    lines
}

/// Returns the orders that were placed together with `order`, starting with the one that carries the payment.
pub(super) fn checkout_orders(page_context: &PageContext, order: &Order) -> Result<Vec<Order>, Problem> {
    if !order.may_be_in_basket() {
        return Ok(vec![order.clone()]);
    }
    Ok(read_ledger(&page_context.app.replica, |ledger| ledger.checkout_orders(order))?)
}

/// Until a basket is booked, only the page of the order that carries the payment can explain its state.
pub(super) fn has_own_page(order: &Order) -> bool {
    !order.is_basket_member() || matches!(order.status, OrderStatus::Booked | OrderStatus::Cancelled)
}

/// Returns the URL path of another booking, if the visitor's credentials open it. A guest's cookie covers only one path.
pub(super) fn booking_path(page_context: &PageContext, order: &Order) -> Option<String> {
    let credentials = page_context.credentials();
    page_context.app.selling.order_role(order, &credentials)?;
    let key = credentials.token.map(|token| format!("?key={}", guest_tokens::encode(token)));
    Some(format!("/bookings/{}{}", order.id, key.unwrap_or_default()))
}
