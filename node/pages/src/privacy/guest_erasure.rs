//! `/bookings/{order}/erasure` and `/tickets/{ticket}/erasure`: a guest reads the consequences of erasing their
//! personal data, then confirms.

use askama::Template;
use axum::response::Response;
use marquee_http::extract::Id;
use marquee_ledger::privacy::erasure::RetainedData;
use marquee_ledger::{OrderId, TicketId};
use marquee_services::privacy::use_cases;
use marquee_services::privacy::use_cases::ErasureReport;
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
    is_incomplete: bool,
    /// Whether guests can have the link to all their data e-mailed.
    sends_mail: bool,
}

/// Shows the consequences of erasing the buyer's data.
pub(crate) async fn review_booking_erasure(
    page_context: PageContext,
    Id(id): Id<OrderId>,
) -> Result<Response, Problem> {
    let report = use_cases::review_booking_erasure(&page_context.context(), id).await?;
    render(&page_context, format!("/bookings/{id}"), false, &report)
}

/// Erases the buyer's data.
pub(crate) async fn erase_booking(
    page_context: PageContext,
    Id(id): Id<OrderId>,
    _posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    let report = use_cases::erase_booking(&page_context.context(), id).await?;
    render(&page_context, format!("/bookings/{id}"), true, &report)
}

/// Shows the consequences of erasing the data of a ticket's holder or recipient.
pub(crate) async fn review_ticket_erasure(
    page_context: PageContext,
    Id(id): Id<TicketId>,
) -> Result<Response, Problem> {
    let report = use_cases::review_ticket_erasure(&page_context.context(), id).await?;
    render(&page_context, format!("/tickets/{id}"), false, &report)
}

/// Erases the data of a ticket's holder or recipient.
pub(crate) async fn erase_ticket(
    page_context: PageContext,
    Id(id): Id<TicketId>,
    _posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    let report = use_cases::erase_ticket(&page_context.context(), id).await?;
    render(&page_context, format!("/tickets/{id}"), true, &report)
}

fn render(
    page_context: &PageContext,
    back: String,
    is_confirmed: bool,
    report: &ErasureReport,
) -> Result<Response, Problem> {
    page_context.render(&ErasurePage {
        frame: page_context.layout_for_path(NavItem::Bookings, &back),
        back,
        is_confirmed,
        retained: report.retained,
        is_incomplete: report.is_incomplete,
        sends_mail: page_context.app.settings().cluster.mail.is_enabled(),
    })
}
