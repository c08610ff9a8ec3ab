//! The thank-you notice of a recent booking, and the form with which a guest corrects the e-mail address.
//!
//! A stranger may have received the booking's link, so the link does not authorize a correction. That takes a
//! separate proof, which only the checkout hands out. The ledger limits the number and time of corrections.

use axum::http::header;
use axum::response::Response;
use marquee_http::extract::Id;
use marquee_ledger::command::Secret;
use marquee_ledger::orders::buyer_correction::BUYER_CORRECTION_WINDOW_MS;
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::{Order, OrderId};
use marquee_services::orders::after_sales;
use marquee_services::orders::permissions::OrderRole;
use marquee_services::problem::Problem;
use serde::Deserialize;

use crate::orders::booking::show_booking_with_problem;
use crate::site::page_context::{PageContext, PostedForm, random_token, redirect_to};

/// The data of the thank-you notice.
pub(crate) struct Confirmation {
    /// Whether the order replaces other tickets.
    pub(crate) is_exchange: bool,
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
        let is_mailed =
            page_context.app.settings().cluster.mail.is_enabled() && !order.buyer.email.is_empty();
        Some(Self {
            is_exchange: order.replacement().is_some(),
            email: is_mailed.then(|| order.buyer.email.clone()),
            request: can_correct(page_context, order).then(random_token),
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
    if let Some(cookie) =
        page_context.buyer_cookie(order, after_sales::buyer_proof(&page_context.app, order, secret))
    {
        response.headers_mut().append(header::SET_COOKIE, cookie);
    }
}

fn can_correct(page_context: &PageContext, order: &Order) -> bool {
    after_sales::may_correct_email(&page_context.context(), order, page_context.buyer_proof)
        && order.check_buyer_correction(page_context.app.now_ms()).is_ok()
}

/// Sends the tickets to another e-mail address with a new link and new codes, and gives this browser the new token.
pub(crate) async fn correct_email(
    page_context: PageContext,
    Id(id): Id<OrderId>,
    posted: PostedForm<EmailCorrectionForm>,
) -> Result<Response, Problem> {
    let app = &page_context.app;
    let key = posted.idempotency_key();
    let secret = posted.derive_token();
    if let Err(problem) = after_sales::correct_email(
        &page_context.context(),
        key,
        secret,
        id,
        page_context.buyer_proof,
        &posted.form.email,
    )
    .await
    {
        if problem.status().is_server_error() {
            return Err(problem);
        }
        let current = app.selling.order_with_receipt(id)?;
        return if current.is_some_and(|current| can_correct(&page_context, &current.order)) {
            show_booking_with_problem(&page_context, id, problem)
        } else {
            // The proof's cookie expires after an hour, so the buyer can get here, too. The booking page checks access.
            Ok(redirect_to(&format!("/bookings/{id}?notice=not-corrected")))
        };
    }
    let mut response = redirect_to(&format!("/bookings/{id}?notice=corrected"));
    response
        .headers_mut()
        .extend(page_context.order_cookie(id, secret).map(|cookie| (header::SET_COOKIE, cookie)));
    Ok(response)
}
