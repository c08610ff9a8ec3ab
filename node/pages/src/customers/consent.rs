//! Marketing consent at checkout and on the booking page.

use axum::response::Response;
use marquee_http::extract::Id;
use marquee_ledger::{Order, OrderId};
use marquee_services::orders::access::ActingAs;
use marquee_services::orders::after_sales;
use marquee_services::orders::permissions::OrderRole;
use marquee_services::problem::Problem;
use marquee_services::sales::PerformanceDetails;
use marquee_views::customers::consent;

use crate::site::page_context::{EmptyForm, PageContext, PostedForm, redirect_to};

/// The choice that is stored with an order, as its buyer sees it.
pub(crate) struct ConsentNotice {
    pub(crate) text: String,
    pub(crate) can_withdraw: bool,
}

/// Returns the label of the checkbox.
pub(crate) fn checkbox_label(page_context: &PageContext, details: &PerformanceDetails) -> String {
    page_context.texts().with("consent-checkbox", "organization", sender_name(page_context, details))
}

/// Returns `None` if the visitor is not the buyer, or the order stores no choice.
pub(crate) fn build_notice(
    page_context: &PageContext,
    order: &Order,
    role: OrderRole,
    details: &PerformanceDetails,
) -> Option<ConsentNotice> {
    let choice = order.choice.marketing.filter(|_choice| role == OrderRole::Buyer)?;
    let key = if choice.is_granted { "consent-notice-granted" } else { "consent-notice-withdrawn" };
    let text = page_context.texts().with(key, "organization", sender_name(page_context, details));
    Some(ConsentNotice { text, can_withdraw: choice.is_granted })
}

fn sender_name(page_context: &PageContext, details: &PerformanceDetails) -> String {
    let title = &details.event.facts.title;
    consent::sender_name(&page_context.app.selling, page_context.texts(), details.performance.id, title)
}

/// Withdraws the buyer's marketing consent.
pub(crate) async fn withdraw_consent(
    page_context: PageContext,
    Id(id): Id<OrderId>,
    _posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    after_sales::withdraw_consent(&page_context.context(), id, ActingAs::Buyer).await?;
    Ok(redirect_to(&format!("/bookings/{id}#consent")))
}
