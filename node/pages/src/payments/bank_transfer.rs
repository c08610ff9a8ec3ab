//! Bank transfers at checkout and on the booking page, and withdrawing an order that awaits one.

use axum::response::Response;
use marquee_http::extract::Id;
use marquee_ledger::{BookingNumber, Order, OrderId};
use marquee_services::orders::after_sales;
use marquee_services::orders::permissions::OrderRole;
use marquee_services::problem::Problem;
use marquee_services::sales::PerformanceDetails;
use marquee_views::refunds::refund_text::describe_transfer_request;

use crate::checkout::basket::Basket;
use crate::site::page_context::{EmptyForm, PageContext, PostedForm, redirect_to};

/// The checkout's option to pay by bank transfer.
pub(crate) struct BankTransferChoice {
    /// States the due date.
    pub(crate) hint: String,
    /// False if the visitor must first sign in or verify their e-mail address.
    pub(crate) is_allowed: bool,
    pub(crate) is_chosen: bool,
}

/// The data of `bank_transfer.html`.
pub(crate) struct BankTransferSection {
    /// States the amount and the due date.
    pub(crate) request: String,
    pub(crate) instructions: String,
    pub(crate) reference: String,
    /// Action URL of the form that withdraws the order, if the visitor is its buyer.
    pub(crate) withdrawal: Option<String>,
}

impl BankTransferChoice {
    /// Returns `None` if any of the performances does not offer bank transfers, or starts too soon.
    pub(crate) fn new(
        page_context: &PageContext,
        basket: &Basket,
        is_allowed: bool,
        is_chosen: bool,
    ) -> Option<Self> {
        let now_ms = page_context.app.now_ms();
        let texts = page_context.texts();
        // `None` is less than any due date.
        let due_at_ms = basket
            .lines
            .iter()
            .map(|line| page_context.app.selling.transfer_due_at_ms(&line.details))
            .min()??;
        let due = texts.format_time(due_at_ms, &basket.first().details.zone, now_ms);
        Some(Self { hint: texts.with("bank-transfer-choose-words", "due", due.text), is_allowed, is_chosen })
    }
}

impl BankTransferSection {
    /// Returns `None` unless the order awaits a transfer.
    pub(crate) fn for_order(
        page_context: &PageContext,
        order: &Order,
        role: OrderRole,
        details: &PerformanceDetails,
    ) -> Option<Self> {
        let due = order.transfer_due()?;
        let texts = page_context.texts();
        let now_ms = page_context.app.now_ms();
        let due_at = texts.format_time(due.due_at_ms, &details.zone, now_ms);
        Some(Self {
            request: describe_transfer_request(texts, order, &due_at.text, due.due_at_ms < now_ms),
            instructions: due
                .instructions_with(page_context.app.selling.bank_details(order.performance).as_ref()),
            reference: BookingNumber::from(order.id).to_string(),
            withdrawal: (role == OrderRole::Buyer).then(|| format!("/bookings/{}/withdrawal", order.id)),
        })
    }
}

/// Withdraws an order that awaits a transfer. Does nothing if the order has since been paid or has expired.
pub(crate) async fn withdraw_order(
    page_context: PageContext,
    Id(id): Id<OrderId>,
    _posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    after_sales::withdraw_order(&page_context.context(), id).await?;
    Ok(redirect_to(&format!("/bookings/{id}")))
}
