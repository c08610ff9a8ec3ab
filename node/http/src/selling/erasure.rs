//! Erasure of guests' personal data, by the guests themselves or by support.

use axum::extract::State;
use axum::http::HeaderMap;
use marquee_ledger::erasure::{ErasureObstacle, ErasureScope};
use marquee_ledger::{Order, OrderId, TicketId};
use marquee_services::selling::permissions::{CallerCredentials, OrderRole, TicketRole};
use marquee_state::accounts::email::NotAnEmailAddress;
use marquee_state::accounts::{EmailAddress, Role};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::extract::{Caller, Id, IdempotencyKey, Json};
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::selling::bookings::load_authorized_order;
use crate::selling::tickets::load_authorized_ticket;
use crate::{App, Problem, routes, selling::guest_tokens};

const HAS_ACCOUNT: &str = "this data belongs to an account; delete the account to erase it";

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::BOOKING_ERASURE, routes!(erase_booking))
        .api_route(&routes::TICKET_ERASURE, routes!(erase_ticket))
        .api_route(&routes::GUEST_ERASURES, routes!(erase_guest))
}

/// The result of an erasure in one order.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Erasure)]
struct ErasureBody {
    /// The order that contained the data.
    #[schema(value_type = String)]
    order_id: OrderId,
    /// `erased`, or `deferred` if the data stays for now and is erased automatically later.
    #[schema(example = "erased")]
    status: &'static str,
    /// The reason for deferring: an unsettled `payment`, `dispute` or `refund`, or an `invoice` within its legal period.
    reason: Option<&'static str>,
}

/// The guest to erase.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct GuestErasureForm {
    /// The guest's e-mail address.
    #[schema(example = "ada@example.com")]
    email: String,
    /// Whether to search all orders, which is slow. It also finds orders about which no e-mail was sent. If e-mail is
    /// disabled, all orders are always searched.
    #[serde(default)]
    search_all_orders: bool,
}

/// The result of erasing a guest.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = GuestErasure)]
struct GuestErasureBody {
    /// The orders that contained the e-mail address.
    orders: Vec<ErasureBody>,
    /// Whether the e-mail address has more orders than one request processes. If so, repeat the request.
    has_more: bool,
}

impl ErasureBody {
    fn new(order_id: OrderId, obstacle: Option<ErasureObstacle>) -> Self {
        let status = if obstacle.is_some() { "deferred" } else { "erased" };
        Self { order_id, status, reason: obstacle.map(ErasureObstacle::as_str) }
    }
}

/// Checks that the caller may erase the buyer of an order, and returns the order with the scope to erase.
///
/// # Errors
/// `unknown-order` or `forbidden`.
pub fn authorize_booking_erasure(
    app: &App,
    id: OrderId,
    caller: &CallerCredentials,
) -> Result<(Order, ErasureScope), Problem> {
    let (proved, role) = load_authorized_order(app, id, caller)?;
    let is_support = caller.account.is_some_and(|(_account, roles)| roles.may_act_as(Role::Support));
    if role != OrderRole::Buyer && !is_support {
        return Err(Problem::forbidden("only the buyer and support can erase a booking's personal data"));
    }
    if proved.order.buyer.account.is_some() {
        return Err(Problem::forbidden(HAS_ACCOUNT));
    }
    let scope = proved.order.buyer_erasure_scope();
    Ok((proved.order, scope))
}

/// Checks that the caller received the ticket or its offer as a guest, and returns the order with the scope to erase.
///
/// # Errors
/// `unknown-ticket` or `forbidden`.
pub fn authorize_ticket_erasure(
    app: &App,
    id: TicketId,
    caller: &CallerCredentials,
) -> Result<(Order, ErasureScope), Problem> {
    let (order, ticket, role) = load_authorized_ticket(app, id, caller)?;
    let known = &order.tickets[usize::from(ticket)];
    let serial = known.serial;
    let scope = match (role, &known.gift) {
        (TicketRole::Invited, _) => ErasureScope::Recipient { ticket, serial },
        (TicketRole::Holder, Some(gift)) if gift.holder.account.is_some() => {
            return Err(Problem::forbidden(HAS_ACCOUNT));
        }
        (TicketRole::Holder, Some(_)) => order.holder_erasure_scope(ticket),
        (TicketRole::Holder, None) | (TicketRole::Of(_), _) => {
            return Err(Problem::forbidden(
                "only the recipient of a transferred ticket can erase their data",
            ));
        }
    };
    Ok((order, scope))
}

/// Erase a guest's data from a booking
///
/// For the guest who bought it, and support. Permanently removes the buyer's name and e-mail address, and the records of
/// the e-mails about the booking. The tickets and the order token stay valid, but the buyer is no longer notified of a
/// cancellation or time change, and a lost token cannot be recovered. People who accepted a ticket keep their data.
/// If money is unsettled or the booking is an invoice, nothing is erased now, and everything is erased when that ends.
#[utoipa::path(
    post, operation_id = "erase_booking", path = routes::BOOKING_ERASURE.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The order"),
        ("x-order-token" = Option<String>, Header, description = "A guest's order token"),
    ),
    responses((status = 200, description = "The data was erased, or its erasure is deferred", body = ErasureBody)),
)]
async fn erase_booking(
    State(app): State<App>,
    Id(id): Id<OrderId>,
    caller: Caller,
    _harmless_twice: IdempotencyKey,
    headers: HeaderMap,
) -> Result<axum::Json<ErasureBody>, Problem> {
    let credentials = guest_tokens::caller_credentials(&caller, &headers);
    let (order, scope) = authorize_booking_erasure(&app, id, &credentials)?;
    let obstacle = Box::pin(app.selling.erase(&order, scope)).await?;
    Ok(axum::Json(ErasureBody::new(id, obstacle)))
}

/// Erase a guest's data from a transferred ticket
///
/// For the guest who holds the ticket or was offered it. Permanently removes their name and e-mail address from this
/// ticket. The ticket or offer and its token stay valid, but the guest is no longer notified of changes.
#[utoipa::path(
    post, operation_id = "erase_ticket", path = routes::TICKET_ERASURE.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The ticket"),
        ("x-ticket-token" = Option<String>, Header, description = "The guest's ticket token, or the token of the offer"),
    ),
    responses((status = 200, description = "The data was erased", body = ErasureBody)),
)]
async fn erase_ticket(
    State(app): State<App>,
    Id(id): Id<TicketId>,
    caller: Caller,
    _harmless_twice: IdempotencyKey,
    headers: HeaderMap,
) -> Result<axum::Json<ErasureBody>, Problem> {
    let credentials = guest_tokens::caller_credentials(&caller, &headers);
    let (order, scope) = authorize_ticket_erasure(&app, id, &credentials)?;
    let obstacle = Box::pin(app.selling.erase(&order, scope)).await?;
    Ok(axum::Json(ErasureBody::new(order.id, obstacle)))
}

/// Erase a guest from all bookings
///
/// For support. Erases the guest with this e-mail address as buyer, ticket holder and recipient of transfers, and
/// deletes their support conversations. Data that belongs to an account is left; delete the account instead.
/// After an error, repeat the request.
#[utoipa::path(
    post, operation_id = "erase_guest", path = routes::GUEST_ERASURES.path, tag = "support",
    request_body = GuestErasureForm,
    responses((status = 200, description = "The affected orders", body = GuestErasureBody)),
)]
async fn erase_guest(
    State(app): State<App>,
    caller: Caller,
    _harmless_twice: IdempotencyKey,
    Json(form): Json<GuestErasureForm>,
) -> Result<axum::Json<GuestErasureBody>, Problem> {
    let by = caller.require(Role::Support)?.account;
    let email: EmailAddress = form
        .email
        .parse()
        .map_err(|error: NotAnEmailAddress| Problem::invalid("/email", &error.to_string()))?;
    let result = Box::pin(app.selling.erase_guest(&email, form.search_all_orders)).await?;
    tracing::info!(%by, erased = result.erased.len(), deferred = result.deferred.len(), "support erased a guest");
    let erased = result.erased.iter().map(|order| ErasureBody::new(*order, None));
    let deferred = result.deferred.iter().map(|(order, obstacle)| ErasureBody::new(*order, Some(*obstacle)));
    Ok(axum::Json(GuestErasureBody { orders: erased.chain(deferred).collect(), has_more: result.has_more }))
}
