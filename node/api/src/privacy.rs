//! Erasure of guests' personal data, by the guests themselves or by support.

use marquee_http::extract::{Id, IdempotencyKey, Json};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::privacy::erasure::ErasureObstacle;
use marquee_ledger::{EventId, OrderId, PerformanceId, TicketId, VenueId};
use marquee_services::RequestContext;
use marquee_services::privacy::use_cases;
use marquee_services::privacy::use_cases::{ErasureReport, GuestErasureRequest};
use marquee_services::problem::Problem;
use marquee_services::sales::input::NAME_CHARS_MAX;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::constraints::constraints;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::BOOKING_ERASURE, api_handler!(erase_booking))
        .api_route(&routes::TICKET_ERASURE, api_handler!(erase_ticket))
        .api_route(&routes::GUEST_ERASURES, api_handler!(erase_guest))
}

/// The result of an erasure in one order.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Erasure)]
struct ErasureBody {
    /// The order that contained the data.
    #[schema(value_type = String)]
    order_id: OrderId,
    /// `erased`, or `deferred` if the order or an invoice still names the person. The rest is then erased automatically later.
    #[schema(example = "erased")]
    status: &'static str,
    /// The reason for deferring: an unsettled `payment`, `dispute` or `refund`, or an `invoice` within its legal period.
    reason: Option<&'static str>,
    /// The data that stays in the purchase for now: `contact` (name and e-mail address) until its money is settled,
    /// `invoice_recipient` until the legal period ends, and a pseudonymous `ticket_count` until the sale ends. Absent
    /// when support erases a guest from all bookings.
    #[serde(skip_serializing_if = "Option::is_none")]
    retained: Option<Vec<&'static str>>,
    /// Present and true if support conversations and wallet passes stay, because the server could not reach them. Support
    /// or the guest's e-mailed link can erase them.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    has_more: bool,
}

/// The guest to erase.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct GuestErasureForm {
    /// The guest's e-mail address. Required unless there is an `attendee_name`.
    #[serde(default)]
    #[schema(example = "ada@example.com")]
    email: String,
    /// Has no effect, because the orders of all venues are always searched.
    #[serde(default)]
    #[expect(dead_code, reason = "documented requests send it")]
    search_all_orders: bool,
    /// A name to find on tickets, whoever bought them, and on guest list entries without an e-mail address. Other people
    /// can have the same name, so it is only removed from `attendee_bookings`.
    #[serde(default)]
    attendee_name: String,
    /// The bookings that lose `attendee_name`. Take them from the `attendee_matches` of an earlier response.
    #[serde(default)]
    #[schema(value_type = Vec<String>)]
    attendee_bookings: Vec<OrderId>,
}

constraints!(GuestErasureForm { email: email_constraint(), attendee_name: optional_line(NAME_CHARS_MAX) });

/// A booking that has an attendee's name.
#[derive(Debug, Serialize, ToSchema)]
struct AttendeeMatch {
    /// The booking.
    #[schema(value_type = String)]
    order_id: OrderId,
    /// The event.
    #[schema(value_type = String)]
    event_id: EventId,
    /// The performance.
    #[schema(value_type = String)]
    performance_id: PerformanceId,
    /// The buyer's name; may be empty.
    buyer_name: String,
}

/// The result of erasing a guest.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = GuestErasure)]
struct GuestErasureBody {
    /// The orders from which the e-mail address or the attendee's name was erased.
    orders: Vec<ErasureBody>,
    /// The bookings that still have `attendee_name`, because `attendee_bookings` does not list them.
    attendee_matches: Vec<AttendeeMatch>,
    /// Whether data may remain, because a venue or server did not respond. If so, repeat the request.
    has_more: bool,
    /// The venues whose orders could not be read, for example because their box office is offline. Nothing there is
    /// erased until you repeat the request while they are online.
    #[schema(value_type = Vec<String>)]
    unavailable_venues: Vec<VenueId>,
}

impl ErasureBody {
    fn new(order_id: OrderId, obstacle: Option<ErasureObstacle>) -> Self {
        let status = if obstacle.is_some() { "deferred" } else { "erased" };
        Self {
            order_id,
            status,
            reason: obstacle.map(ErasureObstacle::as_str),
            retained: None,
            has_more: false,
        }
    }

    fn from_report(order_id: OrderId, report: &ErasureReport) -> Self {
        Self {
            retained: Some(report.retained.names()),
            has_more: report.is_incomplete,
            ..Self::new(order_id, report.obstacle)
        }
    }
}

/// Erase a guest's data from a booking
///
/// For the guest who bought it, and support. Permanently removes the buyer's name and e-mail address, and the records of
/// the e-mails about the booking. The tickets and the order token stay valid, but the buyer is no longer notified of a
/// cancellation or time change, and a lost token cannot be recovered. People who accepted a ticket keep their data.
/// The erasure covers the checkout answers, the bookings that exchanges link to this one, the declined attempts to pay
/// for it, and the support conversations about these. The response lists the data that is erased only later.
#[utoipa::path(
    post, operation_id = "erase_booking", path = routes::BOOKING_ERASURE.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The order"),
        ("x-order-token" = Option<String>, Header, description = "A guest's order token"),
    ),
    responses((status = 200, description = "The data was erased, or its erasure is deferred", body = ErasureBody)),
)]
async fn erase_booking(
    Id(id): Id<OrderId>,
    context: RequestContext,
    _harmless_twice: IdempotencyKey,
) -> Result<axum::Json<ErasureBody>, Problem> {
    let report = use_cases::erase_booking(&context, id).await?;
    Ok(axum::Json(ErasureBody::from_report(id, &report)))
}

/// Erase a guest's data from a transferred ticket
///
/// For the guest who holds the ticket or was offered it. Permanently removes their name and e-mail address from this
/// ticket, and deletes their support conversations about it. The ticket or offer and its token stay valid, but the guest
/// is no longer notified of changes.
#[utoipa::path(
    post, operation_id = "erase_ticket", path = routes::TICKET_ERASURE.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The ticket"),
        ("x-ticket-token" = Option<String>, Header, description = "The guest's ticket token, or the token of the offer"),
    ),
    responses((status = 200, description = "The data was erased", body = ErasureBody)),
)]
async fn erase_ticket(
    Id(id): Id<TicketId>,
    context: RequestContext,
    _harmless_twice: IdempotencyKey,
) -> Result<axum::Json<ErasureBody>, Problem> {
    let report = use_cases::erase_ticket(&context, id).await?;
    Ok(axum::Json(ErasureBody::from_report(id.order(), &report)))
}

/// Erase a guest from all bookings
///
/// For support. Erases the guest with this e-mail address as buyer, ticket holder and recipient of transfers, and
/// deletes their conversations, renewals, reservations and waiting list entries. Data that belongs to an account is left;
/// delete the account instead. To erase an attendee, send the name, review `attendee_matches`, and then send both.
/// Offline venues are skipped and listed. After an error, or while `has_more` is true, repeat the request.
#[utoipa::path(
    post, operation_id = "erase_guest", path = routes::GUEST_ERASURES.path, tag = "support",
    request_body = GuestErasureForm,
    responses((status = 200, description = "The affected orders", body = GuestErasureBody)),
)]
async fn erase_guest(
    context: RequestContext,
    _harmless_twice: IdempotencyKey,
    Json(form): Json<GuestErasureForm>,
) -> Result<axum::Json<GuestErasureBody>, Problem> {
    let request = GuestErasureRequest {
        email: form.email,
        attendee: form.attendee_name,
        attendee_orders: form.attendee_bookings,
    };
    let report = use_cases::erase_guest(&context, request).await?;
    let outcome = report.outcome;
    let erased = outcome.erased.iter().map(|order| ErasureBody::new(*order, None));
    let deferred = outcome.deferred.iter().map(|(order, obstacle)| ErasureBody::new(*order, Some(*obstacle)));
    let matches = report.attendee_matches.into_iter().map(|order| AttendeeMatch {
        order_id: order.id,
        event_id: order.event,
        performance_id: order.performance,
        buyer_name: order.buyer.name,
    });
    Ok(axum::Json(GuestErasureBody {
        orders: erased.chain(deferred).collect(),
        attendee_matches: matches.collect(),
        has_more: !outcome.gaps.is_empty(),
        unavailable_venues: report.unavailable_venues,
    }))
}
