//! Places orders within the quotas for free bookings. The unpaid-seat limit does not bound them, because a free
//! order is booked at once.

use marquee_compile_once::compile_once;
use marquee_ledger::command::{HoldRequest, OrderRequest, PaymentChoice, Selection};
use marquee_ledger::order::{Buyer, PaymentStatus};
use marquee_ledger::waiting_room::RoomPass;
use marquee_ledger::{Hold, OrderId, RequestKey};
use marquee_services::quotas::Quotas;
use marquee_services::selling::SalesError;

use crate::App;
use crate::problem::Problem;
use crate::web::rate_limits::ClientNetwork;

/// Places an order for a hold's seats. `network` is `None` for exempt clients.
///
/// # Errors
/// `free-seat-limit` or `message-quota` if the hold is free and a quota is used up. Also fails if the ledger
/// rejects the order.
#[compile_once]
pub async fn place_order(
    app: &App,
    network: Option<ClientNetwork>,
    key: Option<RequestKey>,
    mut request: OrderRequest,
) -> Result<OrderId, Problem> {
    if let Some(network) = network {
        // The ledger handles a missing hold: it replays a retry and rejects anything else.
        let hold = app.selling.find_hold(request.hold)?.filter(|hold| hold.secret == request.secret);
        // The order is tied to the total that is checked here, so a concurrent change cannot make it free.
        let mut total = hold.as_ref().map(Hold::total);
        if app.selling.has_order_lines() {
            let checkout = request.payment.checkout.get_or_insert_default();
            total = checkout.expected_total.or(total);
            checkout.expected_total = total;
        }
        if let Some(hold) = hold.filter(|hold| total == Some(0) && hold.exchange.is_none()) {
            let seats = u32::try_from(hold.places.len()).unwrap_or(u32::MAX);
            let performance = hold.performance;
            // Boxed, so that paid orders do not carry this large future.
            return Box::pin(async move {
                let quotas = Quotas::for_free_booking(app, network, performance, seats, &request.buyer).await;
                let order = async { app.selling.place_order(key, request).await.map_err(Problem::from) };
                quotas.enforce(key, order).await
            })
            .await;
        }
    }
    app.selling.place_order(key, request).await.map_err(Problem::from)
}

/// Returns the quotas for holding and booking in one step. They are empty if the request cannot be free.
pub(super) async fn purchase_quotas<'a>(
    app: &'a App,
    network: Option<ClientNetwork>,
    hold: &HoldRequest,
    buyer: &Buyer,
) -> Result<Quotas<'a>, Problem> {
    let Some(network) = network else { return Ok(Quotas::none(app)) };
    let Some(seats) = app.selling.seat_count_if_free(hold)? else { return Ok(Quotas::none(app)) };
    Ok(Quotas::for_free_booking(app, network, hold.performance, seats, buyer).await)
}

/// Completes a purchase that exceeds a quota for free bookings, if its seats cost money after all. Returns `None`
/// if they are free. With options, discounts or best-available seats in any category, the total is known only once the
/// seats are held.
pub(super) async fn buy_unless_free(
    app: &App,
    network: Option<ClientNetwork>,
    key: Option<RequestKey>,
    hold: HoldRequest,
    (buyer, payment): (Buyer, PaymentChoice),
    pass: Option<RoomPass>,
) -> Result<Option<OrderId>, SalesError> {
    let may_cost_money = hold.options.is_some()
        || app.selling.may_be_discounted_to_zero(&hold)
        || matches!(&hold.selection, Selection::BestAvailable(best) if best.category.is_none());
    if !may_cost_money {
        return Ok(None);
    }
    // The order uses the request's idempotency key, so the hold needs another one.
    let (secret, hold_key) = (hold.secret, key.map(|key| RequestKey { id: !key.id, ..key }));
    let held = app.selling.place_hold_with_pass(network, hold_key, hold, pass).await?;
    let result = if held.total.amount > 0 {
        let request = OrderRequest { hold: held.hold, secret, buyer, payment };
        app.selling.place_order(key, request).await.map(Some)
    } else {
        Ok(None)
    };
    if matches!(result, Ok(None) | Err(SalesError::Refused(_) | SalesError::Suspended))
        && let Err(error) = app.selling.release_hold(None, held.hold, secret).await
    {
        tracing::debug!(hold = %held.hold, ?error, "failed to release an unused hold; it will expire");
    }
    result
}

/// Returns whether a purchase certainly booked no free seats: it was rejected, or the ledger chose seats that
/// cost money.
pub(super) fn booked_no_free_seats(app: &App, result: &Result<OrderId, Problem>) -> bool {
    match result {
        Ok(id) => matches!(
            app.selling.order_with_receipt(*id),
            Ok(Some(found)) if !matches!(found.order.payment, PaymentStatus::Free)
        ),
        Err(problem) => problem.status().is_client_error(),
    }
}
