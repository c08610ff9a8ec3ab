//! Moving a subscriber to other seats for all remaining dates.

use marquee_cluster::audit_notes;
use marquee_compile_once::compile_once;
use marquee_ledger::orders::history::Actor;
use marquee_ledger::packages::{SeatMoveRefusal, SeatMoveRequest};
use marquee_ledger::{Command, OrderId, Refusal, RequestKey};

use crate::holds::use_cases::EXCHANGE_PERMISSIONS;
use crate::orders::access::{ActingAs, authorize_order};
use crate::{NodeServices, Problem, RequestContext, kinds};

/// Like `move_subscriber_as`, for a member of the seller or for support.
///
/// # Errors
/// Also if the caller may not exchange the order's tickets.
#[compile_once]
pub async fn move_subscriber(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: OrderId,
    seats: &[String],
) -> Result<Result<(), SeatMoveRefusal>, Problem> {
    authorize_order(context, id, ActingAs::Seller, EXCHANGE_PERMISSIONS)?;
    let by = Actor::Account(context.account()?.account);
    let result = move_subscriber_as(context.node(), key, id, seats, by).await?;
    if result.is_ok() {
        audit_notes::note_change(None, format!("new seats: {}", seats.join(", ")));
    }
    Ok(result)
}

/// Moves the subscription of an order to the seats with these ids. The caller has authorized `by`, and words the
/// ledger's refusal in their language.
///
/// # Errors
/// If the order or a seat does not exist, or if the ledger does not respond.
#[compile_once]
pub(crate) async fn move_subscriber_as(
    node: &dyn NodeServices,
    key: Option<RequestKey>,
    id: OrderId,
    seats: &[String],
    by: Actor,
) -> Result<Result<(), SeatMoveRefusal>, Problem> {
    let selling = node.selling();
    let order = selling.order_with_receipt(id)?.ok_or_else(|| Problem::not_found("order"))?.order;
    let series = selling.movable_subscription(id, node.replica().now_ms())?;
    // Without a date to move, the ledger still has the outcome of a retried request.
    let date = series.map_or(order.performance, |series| series.dates[0].performance);
    let performance = selling.performance_or_draft(date).ok_or_else(|| Problem::not_found("performance"))?;
    let hall = selling.seat_map(&performance)?;
    let mut indices = Vec::new();
    for seat in seats {
        indices.push(hall.seat_index(seat).ok_or_else(|| {
            Problem::new(kinds::UNKNOWN_SEAT)
                .detail("the seat is not in the seat map of the subscriber's next performance")
                .with_extension("performance_id", date.to_string())
                .with_extension("seat", seat.clone())
        })?);
    }
    let command = Command::MoveSubscriber(Box::new(SeatMoveRequest::new(id, indices, by)));
    match node.replica().submit(key, command).await?.result {
        Ok(_moved) => Ok(Ok(())),
        Err(Refusal::SeatMove(refusal)) => Ok(Err(refusal)),
        Err(refusal) => Err(refusal.into()),
    }
}
