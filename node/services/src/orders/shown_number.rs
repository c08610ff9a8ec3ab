//! The booking number that buyers see. All tickets and e-mails of a purchase show the number of one of its orders.

use marquee_ledger::store::read::Reader;
use marquee_ledger::{FatalError, Order, OrderId};

/// Returns the order whose number stands for `order`: the first of its `purchase` that staff have not given to somebody
/// else.
pub(crate) fn numbered_order(order: &Order, purchase: &[Order]) -> OrderId {
    let own = purchase.iter().filter(|other| other.buyer.email.eq_ignore_ascii_case(&order.buyer.email));
    own.min_by_key(|other| (other.id != other.purchase_id(), other.id)).unwrap_or(order).id
}

/// Like [`numbered_order`], but reads the whole purchase only if its first order has another buyer.
pub(crate) fn read_numbered_order(ledger: &Reader<'_>, order: &Order) -> Result<OrderId, FatalError> {
    let first = order.purchase_id();
    if first == order.id || numbered_order(order, ledger.order(first)?.as_slice()) == first {
        return Ok(first);
    }
    Ok(ledger.purchase(order.id)?.map_or(order.id, |purchase| numbered_order(order, &purchase.orders)))
}
