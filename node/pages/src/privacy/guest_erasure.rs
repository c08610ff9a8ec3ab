//! `/bookings/{order}/erasure` and `/tickets/{ticket}/erasure`: a guest reads the consequences of erasing their
//! personal data, then confirms.

use askama::Template;
use axum::response::Response;
use marquee_http::extract::Id;
use marquee_ledger::privacy::erasure::RetainedData;
use marquee_ledger::{OrderId, TicketId};
use marquee_services::privacy::use_cases;
use marquee_services::privacy::use_cases::{authorize_ticket_erasure, preview_booking_erasure};
use marquee_services::problem::Problem;

use crate::site::page_context::{EmptyForm, NavItem, PageContext, PageLayout, PostedForm};

#[derive(Template)]
#[template(path = "privacy/erasure.html")]
struct ErasurePage {
    frame: PageLayout,
    /// Path of the booking or ticket.
    back: String,
    is_confirmed: bool,
    retained: RetainedData,
}

/// Shows the consequences of erasing the buyer's data.
pub(crate) async fn review_booking_erasure(
    page_context: PageContext,
    Id(id): Id<OrderId>,
) -> Result<Response, Problem> {
    render(
        &page_context,
        format!("/bookings/{id}"),
        false,
        preview_booking_erasure(&page_context.context(), id)?,
    )
}

/// Erases the buyer's data.
pub(crate) async fn erase_booking(
    page_context: PageContext,
    Id(id): Id<OrderId>,
    _posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    let report = use_cases::erase_booking(&page_context.context(), id).await?;
    render(&page_context, format!("/bookings/{id}"), true, report.retained)
}

/// Shows the consequences of erasing the data of a ticket's holder or recipient.
pub(crate) async fn review_ticket_erasure(
    page_context: PageContext,
    Id(id): Id<TicketId>,
) -> Result<Response, Problem> {
    authorize_ticket_erasure(&page_context.app, id, &page_context.credentials())?;
    render(&page_context, format!("/tickets/{id}"), false, RetainedData::default())
}

/// Erases the data of a ticket's holder or recipient.
pub(crate) async fn erase_ticket(
    page_context: PageContext,
    Id(id): Id<TicketId>,
    _posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    use_cases::erase_ticket(&page_context.context(), id).await?;
    render(&page_context, format!("/tickets/{id}"), true, RetainedData::default())
}

fn render(
    page_context: &PageContext,
    back: String,
    is_confirmed: bool,
    retained: RetainedData,
) -> Result<Response, Problem> {
    page_context.render(&ErasurePage {
        frame: page_context.layout_for_path(NavItem::Bookings, &back),
        back,
        is_confirmed,
        retained,
    })
}
