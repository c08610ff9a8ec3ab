//! Authorization for an order, a ticket or a performance.

use marquee_ledger::{Order, OrderId, PerformanceId, TicketId};
use marquee_state::organizations::{Capability, Permission, Resource};

use crate::catalog::hall::SeatIdPrefix;
use crate::orders::lifecycle::OrderWithReceipt;
use crate::orders::permissions::{CallerCredentials, OrderRole, TicketRole};
use crate::{NodeServices, Problem, RequestContext};

/// The side of an order for which the caller wants to act.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ActingAs {
    /// Only the buyer may act.
    Buyer,
    /// Only staff may act. Members may act on orders that they bought, but support agents may not.
    Seller,
    /// The buyer acts as the buyer, and anybody else for the seller.
    Either,
}

impl ActingAs {
    /// Converts the API's `as_seller` option.
    #[must_use]
    pub const fn seller_if(as_seller: bool) -> Self {
        if as_seller { Self::Seller } else { Self::Either }
    }
}

/// Loads an order and the role in which the caller acts. A member who acts for the seller needs all `permissions`.
///
/// # Errors
/// `unknown-order` if the caller may not read the order; otherwise `forbidden`.
pub fn authorize_order(
    context: &RequestContext,
    id: OrderId,
    acting: ActingAs,
    permissions: &[Permission],
) -> Result<(Order, OrderRole), Problem> {
    let (OrderWithReceipt { order, .. }, role) =
        load_authorized_order(context.node(), id, &context.credentials())?;
    if acting == ActingAs::Buyer && role != OrderRole::Buyer {
        return Err(Problem::forbidden("only the buyer can do this here"));
    }
    if acting == ActingAs::Seller && role == OrderRole::Buyer {
        if !context.selling().may_manage_order(&order, &context.credentials()) {
            tracing::info!(order = %id, account = ?context.account_id(), "order change rejected: the caller is not the organizer or support");
            return Err(Problem::forbidden("only the event's organizer and support can do this"));
        }
        for permission in permissions {
            context.authorize(*permission, Resource::sale(&order))?;
        }
        return Ok((order, OrderRole::Seller));
    }
    for permission in permissions {
        context.authorize_seller(*permission, &order, role)?;
        restrict_member_link(context.node(), &order, &context.credentials(), permission.capability())?;
    }
    Ok((order, role))
}

/// A member's booking link acts as the buyer, but the organization's restrictions apply to it.
pub(crate) fn restrict_member_link(
    node: &dyn NodeServices,
    order: &Order,
    credentials: &CallerCredentials,
    capability: Capability,
) -> Result<(), Problem> {
    if !credentials.token.is_some_and(|token| node.selling().is_member_link(order, token)) {
        return Ok(());
    }
    let restriction = node.replica().catalog_cache().read().restriction(capability, Resource::sale(order));
    restriction.map_or(Ok(()), |restriction| Err(restriction.into()))
}

/// Loads an order and the caller's role in it, such as buyer or seller.
///
/// # Errors
/// `unknown-order`, also if the caller may not read it.
pub fn load_authorized_order(
    node: &dyn NodeServices,
    id: OrderId,
    credentials: &CallerCredentials,
) -> Result<(OrderWithReceipt, OrderRole), Problem> {
    let unknown = || Problem::not_found("order");
    let stored = node.selling().order_with_receipt(id)?.ok_or_else(unknown)?;
    let Some(role) = node.selling().order_role(&stored.order, credentials) else {
        tracing::info!(order = %id, account = ?credentials.account.map(|known| known.0), "order access denied: the order does not belong to the caller");
        return Err(unknown());
    };
    Ok((stored, role))
}

/// Loads a ticket's order, the ticket's index in it, and the caller's relation to the ticket.
///
/// # Errors
/// `unknown-ticket`, also if the caller may not read it.
pub fn load_authorized_ticket(
    node: &dyn NodeServices,
    id: TicketId,
    credentials: &CallerCredentials,
) -> Result<(Order, u8, TicketRole), Problem> {
    let unknown = || Problem::not_found("ticket");
    let index = id.index().ok_or_else(unknown)?;
    let order = node.selling().order_with_receipt(id.order())?.ok_or_else(unknown)?.order;
    if !order.kind().is_admission() || usize::from(index) >= order.tickets.len() {
        return Err(unknown());
    }
    let Some(role) = node.selling().ticket_role(&order, index, credentials) else {
        tracing::info!(ticket = %id, account = ?credentials.account.map(|known| known.0), "ticket access denied: the ticket does not belong to the caller");
        return Err(unknown());
    };
    Ok((order, index, role))
}

/// Checks that the caller has a permission for the performance, and returns the prefix of its seat ids.
///
/// # Errors
/// `unknown-performance`, or the reason for the denial.
pub fn authorize_performance(
    context: &RequestContext,
    permission: Permission,
    id: PerformanceId,
) -> Result<SeatIdPrefix, Problem> {
    let performance =
        context.selling().performance_or_draft(id).ok_or_else(|| Problem::not_found("performance"))?;
    context.authorize(permission, Resource::Performance(id))?;
    Ok(SeatIdPrefix::new(performance.hall, performance.seat_map_version))
}
