//! `/organizer/orders/{id}/exchange`: staff exchange an order's tickets, or create a payment link for the difference.

use askama::Template;
use axum::http::{HeaderMap, Uri};
use axum::response::Response;
use marquee_http::credentials::guest_tokens;
use marquee_http::extract::{Id, Query, StorefrontUrl};
use marquee_ledger::orders::history::Actor;
use marquee_ledger::{Hold, HoldId, Order, OrderId, Outcome};
use marquee_services::box_office::office_level;
use marquee_services::checkout::use_cases::{OrderInput, book_hold};
use marquee_services::holds::use_cases::{EXCHANGE_PERMISSIONS, extend_hold, release_hold};
use marquee_services::orders::access;
use marquee_services::orders::access::ActingAs;
use marquee_services::problem::Problem;
use marquee_texts::FormattedTime;
use serde::Deserialize;

use crate::back_office::access::OrganizerContext;
use crate::exchanges::buyer_exchange::{ExchangeChoices, ExchangeFlow, FormPairs, find_field};
use crate::exchanges::review::ExchangeReview;
use crate::site::page_context::{PageLayout, PostedForm, random_token, redirect_to};

#[derive(Template)]
#[template(path = "exchanges/staff/exchange.html")]
struct ReviewPage {
    frame: PageLayout,
    back: String,
    hold: HoldId,
    review: ExchangeReview,
    /// The URL at which the buyer pays. `None` if nothing is due.
    payment_link: Option<String>,
    has_gateway: bool,
    can_extend: bool,
    until: FormattedTime,
    request: String,
}

/// Names the hold to review.
#[derive(Deserialize)]
pub(crate) struct ReviewQuery {
    hold: Option<String>,
}

/// Shows the exchange form, the seat page, or the review of a hold.
pub(crate) async fn show_exchange(
    organizer: OrganizerContext,
    Id(id): Id<OrderId>,
    uri: Uri,
    Query(query): Query<ReviewQuery>,
) -> Result<Response, Problem> {
    let (stored, details) = organizer.load_order(id)?;
    access::authorize_order(&organizer.context(), id, ActingAs::Seller, EXCHANGE_PERMISSIONS)?;
    let Some(named) = query.hold else {
        return flow(&organizer, &stored.order).show(&ExchangeChoices::parse(&uri, &[]), None);
    };
    let Some((hold_id, hold)) = find_open_hold(&organizer, id, &named)? else {
        return Ok(redirect_to(&organizer.order_path(id)));
    };
    let path = format!("/checkout/{hold_id}?key={}", guest_tokens::encode(hold.secret));
    let level = office_level(&organizer.app.replica, hold.performance.office());
    let target = organizer.app.selling.performance_or_draft(hold.performance);
    let gains_time = target.is_some_and(|target| {
        hold.link_extension_ms(target.schedule.starts_at_ms, level) > target.sale.pace.extension_ms
    });
    let page = ReviewPage {
        frame: organizer.order_page_layout(),
        back: organizer.order_path(id),
        hold: hold_id,
        review: ExchangeReview::new(&organizer.page_context, &hold, true)?
            .ok_or_else(Problem::hold_expired)?,
        payment_link: (hold.amount_due() > 0).then(|| organizer.absolute_url(&path)),
        has_gateway: organizer.app.replica.context().has_gateway(),
        can_extend: !hold.extended && gains_time,
        until: organizer.localizer.format_time(hold.expires_at_ms, &details.zone),
        request: random_token(),
    };
    organizer.render(&page)
}

/// Holds new seats. If the form names a hold, completes the exchange, or extends or releases the hold.
pub(crate) async fn submit_exchange(
    organizer: OrganizerContext,
    Id(id): Id<OrderId>,
    storefront: StorefrontUrl,
    uri: Uri,
    headers: HeaderMap,
    posted: PostedForm<FormPairs>,
) -> Result<Response, Problem> {
    let (stored, _details) = organizer.load_order(id)?;
    access::authorize_order(&organizer.context(), id, ActingAs::Seller, EXCHANGE_PERMISSIONS)?;
    let Some(named) = find_field(&posted.form, "hold") else {
        let steps = flow(&organizer, &stored.order);
        return Box::pin(steps.submit(&uri, &headers, &posted)).await;
    };
    let selling = &organizer.app.selling;
    let back = organizer.order_path(id);
    let key = posted.content_idempotency_key();
    let Some((hold_id, hold)) = find_open_hold(&organizer, id, named)? else {
        return Ok(redirect_to(&match selling.recorded_outcome(id.partition(), key).await? {
            Some(Outcome::Ordered { order, .. }) => organizer.order_path(order),
            Some(_released) => format!("{back}/exchange"),
            None => back,
        }));
    };
    if find_field(&posted.form, "release").is_some() {
        release_hold(&organizer.context(), key, hold_id, Some(hold.secret)).await?;
        return Ok(redirect_to(&format!("{back}/exchange")));
    }
    if find_field(&posted.form, "extend").is_some() {
        extend_hold(&organizer.context(), key, hold_id, Some(hold.secret)).await?;
        return Ok(redirect_to(&format!("{back}/exchange?hold={hold_id}")));
    }
    // Without a payment method, the ledger rejects an exchange for which money is due.
    let input = OrderInput::new(storefront.bookings_url());
    let order = book_hold(&organizer.context(), key, hold_id, Some(hold.secret), input).await?;
    Ok(redirect_to(&organizer.order_path(order)))
}

/// Returns whether the caller's role allows exchanges.
pub(crate) fn may_exchange(organizer: &OrganizerContext) -> bool {
    EXCHANGE_PERMISSIONS.iter().all(|permission| organizer.grant.has(*permission))
}

fn flow<'v>(organizer: &'v OrganizerContext, order: &'v Order) -> ExchangeFlow<'v> {
    ExchangeFlow {
        page_context: &organizer.page_context,
        order,
        frame: organizer.order_page_layout(),
        back: organizer.order_path(order.id),
        by: Some(organizer.grant.account),
        included: Vec::new(),
    }
}

/// Finds a hold that staff placed for this order. Returns `None` once it has ended or has been ordered.
fn find_open_hold(
    organizer: &OrganizerContext,
    order: OrderId,
    named: &str,
) -> Result<Option<(HoldId, Hold)>, Problem> {
    let id: HoldId = named.parse().map_err(|_no_id| Problem::hold_expired())?;
    let hold = organizer.app.selling.find_hold(id)?.filter(|hold| {
        let is_ours = hold.exchange.as_ref().is_some_and(|old| old.order == order && old.by != Actor::Buyer);
        is_ours && hold.order.is_none() && hold.expires_at_ms > organizer.app.now_ms()
    });
    Ok(hold.map(|hold| (id, hold)))
}
