//! `/bookings/{order}/erasure` and `/tickets/{ticket}/erasure`: a guest reads the consequences of erasing their
//! personal data, then confirms.

use std::borrow::Cow;

use askama::Template;
use axum::response::Response;
use marquee_http::Problem;
use marquee_http::extract::Id;
use marquee_http::selling::erasure::{authorize_booking_erasure, authorize_ticket_erasure};
use marquee_ledger::erasure::{ErasureObstacle, ErasureScope};
use marquee_ledger::{Order, OrderId, TicketId};
use marquee_services::office::read_ledger;

use crate::web::visit::{EmptyForm, NavItem, PageContext, PageLayout, PostedForm};

#[derive(Template)]
#[template(path = "erasure.html")]
struct ErasurePage {
    frame: PageLayout,
    /// Path of the booking or ticket.
    back: String,
    is_confirmed: bool,
    /// The reason why the erasure is or would be deferred.
    obstacle: Option<Cow<'static, str>>,
}

/// Shows the consequences of erasing the buyer's data.
pub(crate) async fn review_booking_erasure(
    visit: PageContext,
    Id(id): Id<OrderId>,
) -> Result<Response, Problem> {
    let (order, _scope) = authorize_booking_erasure(&visit.app, id, &visit.credentials())?;
    let obstacle = read_ledger(&visit.app.replica, |ledger| ledger.erasure_obstacle(&order, 0))?;
    render(&visit, format!("/bookings/{id}"), false, obstacle)
}

/// Erases the buyer's data.
pub(crate) async fn erase_booking(
    visit: PageContext,
    Id(id): Id<OrderId>,
    _posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    let (order, scope) = authorize_booking_erasure(&visit.app, id, &visit.credentials())?;
    erase(&visit, &order, scope, format!("/bookings/{id}")).await
}

/// Shows the consequences of erasing the data of a ticket's holder or recipient.
pub(crate) async fn review_ticket_erasure(
    visit: PageContext,
    Id(id): Id<TicketId>,
) -> Result<Response, Problem> {
    authorize_ticket_erasure(&visit.app, id, &visit.credentials())?;
    render(&visit, format!("/tickets/{id}"), false, None)
}

/// Erases the data of a ticket's holder or recipient.
pub(crate) async fn erase_ticket(
    visit: PageContext,
    Id(id): Id<TicketId>,
    _posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    let (order, scope) = authorize_ticket_erasure(&visit.app, id, &visit.credentials())?;
    erase(&visit, &order, scope, format!("/tickets/{id}")).await
}

async fn erase(
    visit: &PageContext,
    order: &Order,
    scope: ErasureScope,
    back: String,
) -> Result<Response, Problem> {
    let obstacle = Box::pin(visit.app.selling.erase(order, scope)).await?;
    render(visit, back, true, obstacle)
}

fn render(
    visit: &PageContext,
    back: String,
    is_confirmed: bool,
    obstacle: Option<ErasureObstacle>,
) -> Result<Response, Problem> {
    let obstacle = obstacle.map(|obstacle| {
        visit.texts().t(match obstacle {
            ErasureObstacle::Payment | ErasureObstacle::Dispute | ErasureObstacle::Refund => {
                "erasure-waits-money"
            }
            ErasureObstacle::Invoice => "erasure-waits-invoice",
        })
    });
    visit.render(&ErasurePage { frame: visit.layout(NavItem::Bookings), back, is_confirmed, obstacle })
}
