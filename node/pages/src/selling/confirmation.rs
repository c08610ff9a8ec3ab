//! The thank-you notice of a recent booking, and the form with which a guest corrects the e-mail address.
//!
//! A stranger may have received the booking's link, so the link does not authorize a correction. That takes a
//! separate proof, which only the checkout hands out. The ledger limits the number and time of corrections.

use axum::http::header;
use axum::response::Response;
use marquee_http::extract::Id;
use marquee_http::{App, Problem};
use marquee_ledger::buyer_correction::BUYER_CORRECTION_WINDOW_MS;
use marquee_ledger::command::Secret;
use marquee_ledger::order::OrderStatus;
use marquee_ledger::{Order, OrderId};
use marquee_services::selling::permissions::OrderRole;
use marquee_services::selling::use_cases;
use marquee_state::levels;
use serde::Deserialize;

use crate::selling::booking::show_booking_with_problem;
use crate::web::visit::{PageContext, PostedForm, hash_parts, random_token, redirect_to, truncate_hash};

/// The data of the thank-you notice.
pub(crate) struct Confirmation {
    /// The recipient of the tickets. `None` if this site sends no e-mail.
    pub(crate) email: Option<String>,
    /// The idempotency token of the correction form, if the visitor can use it.
    pub(crate) request: Option<String>,
}

/// Form that corrects the e-mail address.
#[derive(Deserialize)]
pub(crate) struct EmailCorrectionForm {
    #[serde(default)]
    email: String,
}

impl Confirmation {
    /// Returns `None` unless the visitor is the buyer of a recently booked order.
    pub(crate) fn new(page_context: &PageContext, order: &Order, role: OrderRole) -> Option<Self> {
        let now_ms = page_context.app.now_ms();
        let is_recent = now_ms.saturating_sub(order.placed_at_ms) < BUYER_CORRECTION_WINDOW_MS;
        if role != OrderRole::Buyer || order.status != OrderStatus::Booked || !is_recent {
            return None;
        }
        let is_mailed = page_context.app.settings.cluster.mail.is_enabled() && !order.buyer.email.is_empty();
        let can_correct =
            may_request_correction(page_context, order) && order.check_buyer_correction(now_ms).is_ok();
        Some(Self {
            email: is_mailed.then(|| order.buyer.email.clone()),
            request: can_correct.then(random_token),
        })
    }
}

/// Adds the proof of purchase to the response of a guest's checkout. `secret` is the order's first secret.
pub(crate) fn mark_buying_browser(
    page_context: &PageContext,
    order: OrderId,
    secret: Secret,
    response: &mut Response,
) {
    if let Some(cookie) = page_context.buyer_cookie(order, buyer_proof(&page_context.app, order, secret)) {
        response.headers_mut().append(header::SET_COOKIE, cookie);
    }
}

fn buyer_proof(app: &App, order: OrderId, secret: Secret) -> Secret {
    let hash = hash_parts(app, &[b"buying browser", &order.0.to_be_bytes(), &secret.0.to_be_bytes()]);
    Secret(truncate_hash(&hash))
}

/// Returns whether this browser placed the order and has not forgotten it, and the site supports corrections.
fn may_request_correction(page_context: &PageContext, order: &Order) -> bool {
    let app = &page_context.app;
    app.settings.cluster.mail.is_enabled()
        && app.replica.group().level() >= levels::ORDER_LINES
        && page_context.buyer_proof.is_some_and(|proof| proof == buyer_proof(app, order.id, order.original_secret()))
        // A browser that missed the response to a correction resubmits the form with the previous token.
        && page_context.credentials().token.is_some_and(|token| order.has_or_had_secret(token))
}

/// Sends the tickets to another e-mail address with a new link and new codes, and gives this browser the new token.
pub(crate) async fn correct_email(
    page_context: PageContext,
    Id(id): Id<OrderId>,
    posted: PostedForm<EmailCorrectionForm>,
) -> Result<Response, Problem> {
    let app = &page_context.app;
    let found = app
        .selling
        .order_with_receipt(id)?
        .filter(|found| may_request_correction(&page_context, &found.order));
    let Some(order) = found.map(|found| found.order) else {
        // The proof's cookie expires after an hour, so the buyer can get here, too. The booking page checks access.
        return Ok(redirect_to(&format!("/bookings/{id}?notice=not-corrected")));
    };
    let (key, secret) = (posted.idempotency_key(), posted.derive_token());
    if let Err(problem) =
        use_cases::correct_email(&page_context.context(), key, secret, order, &posted.form.email).await
    {
        if problem.status().is_server_error() {
            return Err(problem);
        }
        let current = app.selling.order_with_receipt(id)?;
        return if current.is_some_and(|current| current.order.check_buyer_correction(app.now_ms()).is_ok()) {
            show_booking_with_problem(&page_context, id, &problem)
        } else {
            Ok(redirect_to(&format!("/bookings/{id}?notice=not-corrected")))
        };
    }
    let mut response = redirect_to(&format!("/bookings/{id}?notice=corrected"));
    response
        .headers_mut()
        .extend(page_context.order_cookie(id, secret).map(|cookie| (header::SET_COOKIE, cookie)));
    Ok(response)
}
