//! Verifies that the orders of a purchase agree with each other.

use crate::ids::OrderId;
use crate::money::currency::PostingAccount;
use crate::money::read_other_orders;
use crate::orders::order::{GatewayRefundState, Order};
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;

/// Describes each inconsistency between an order and the other orders of its purchase.
pub(super) fn find_violations(
    order: &Order,
    rows: Option<&impl OfficeRows>,
    load: impl Fn(OrderId) -> Option<Order>,
) -> Vec<String> {
    let Some(part) = order.purchase.as_ref().filter(|_part| order.has_other_orders()) else {
        return Vec::new();
    };
    let missing = |id| FatalError::contradiction(format!("{id} does not exist"));
    let others = match read_other_orders(rows, order, |id| load(id).ok_or_else(|| missing(id))) {
        Ok(others) => others,
        Err(error) => return vec![format!("{}: its purchase cannot be read: {error}", order.id)],
    };
    let find = |id| others.iter().find(|other| other.id == id);
    let is_listed = order.completed_replacement().is_none_or(|replacement| {
        find(replacement.order)
            .is_some_and(|old| old.successors().iter().any(|later| later.order == order.id))
    });
    let is_succeeded = order.successors().iter().all(|later| {
        find(later.order).and_then(Order::completed_replacement).is_some_and(|replacement| {
            (replacement.order, replacement.credit) == (order.id, later.credit)
                && replacement.tickets.iter().map(|ticket| &ticket.index).eq(&later.tickets)
        })
    });
    let credit: i64 = others.iter().chain([order]).map(|order| order.balance(PostingAccount::Exchange)).sum();
    let others_have = |state| others.iter().any(|other| other.has_gateway_state(state));
    let disputes = (others_have(GatewayRefundState::Disputed), others_have(GatewayRefundState::DisputeLost));
    let follows_payment = !order.is_basket_member()
        || find(order.purchase_id()).is_some_and(|first| {
            first.was_booked() == order.was_booked()
                && (order.has_own_invoice() || first.payment == order.payment)
        });
    let checks = [
        (follows_payment, "it was not paid and booked together with its basket"),
        (is_listed, "the order that it replaces does not list it"),
        (is_succeeded, "an exchange that it lists did not take place as recorded"),
        (credit == 0, "the exchange credit of its purchase does not sum to zero"),
        (disputes == (part.has_open_dispute, part.has_lost_dispute), "it misses a dispute of its purchase"),
        (others.iter().all(|other| other.currency == order.currency), "its purchase has several currencies"),
    ];
    let failed = checks.into_iter().filter(|(holds, _fault)| !holds);
    failed.map(|(_holds, fault)| format!("{}: {fault}", order.id)).collect()
}
