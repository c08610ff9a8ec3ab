//! The forms of the booking page that act on tickets.

use axum::extract::Path;
use axum::response::Response;
use marquee_http::extract::Id;
use marquee_ledger::ids::TICKETS_PER_ORDER_MAX;
use marquee_ledger::{OrderId, TicketId};
use marquee_services::orders::after_sales;
use marquee_services::problem::Problem;
use marquee_services::transfers::use_cases;

use super::show_booking_with_problem;
use crate::site::page_context::{EmptyForm, PageContext, PostedForm, redirect_to};
use crate::transfers::buyer_transfer;
use crate::transfers::buyer_transfer::{CANCELED_NOTICE, TransferForm};

/// Records that the buyer will attend the rescheduled performance.
pub(crate) async fn confirm_attendance(
    page_context: PageContext,
    Id(id): Id<OrderId>,
    _posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    after_sales::confirm_attendance(&page_context.context(), id).await?;
    Ok(redirect_to(&format!("/bookings/{id}#moved")))
}

/// Starts the transfer of one of the booking's tickets.
pub(crate) async fn start_transfer(
    page_context: PageContext,
    Path((order, index)): Path<(String, u8)>,
    posted: PostedForm<TransferForm>,
) -> Result<Response, Problem> {
    let id = parse_ticket_id(&order, index)?;
    let offered = buyer_transfer::offer_ticket(&page_context, id, posted).await;
    redirect_or_show_error(&page_context, id, offered, &format!("#{id}"))
}

/// Cancels a pending transfer.
pub(crate) async fn cancel_transfer(
    page_context: PageContext,
    Path((order, index)): Path<(String, u8)>,
    posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    let id = parse_ticket_id(&order, index)?;
    let canceled = use_cases::cancel_transfer(&page_context.context(), posted.idempotency_key(), id).await;
    redirect_or_show_error(&page_context, id, canceled, &format!("?notice={CANCELED_NOTICE}"))
}

fn parse_ticket_id(order: &str, index: u8) -> Result<TicketId, Problem> {
    let order: OrderId = order.parse().map_err(|_no_id| Problem::not_found("order"))?;
    let is_ticket = usize::from(index) < TICKETS_PER_ORDER_MAX;
    is_ticket.then(|| order.ticket(index)).ok_or_else(|| Problem::not_found("ticket"))
}

/// Redirects to the booking page with the query or fragment `suffix`, or shows the page with the error.
fn redirect_or_show_error(
    page_context: &PageContext,
    id: TicketId,
    done: Result<(), Problem>,
    suffix: &str,
) -> Result<Response, Problem> {
    match done {
        Ok(()) => Ok(redirect_to(&format!("/bookings/{}{suffix}", id.order()))),
        Err(problem) => show_booking_with_problem(page_context, id.order(), problem),
    }
}
