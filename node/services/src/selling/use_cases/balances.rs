//! Settling owed refunds and invoices, and listing a venue's open balances and returns of used tickets.

use marquee_cluster::reports::revenue::for_each_order;
use marquee_compile_once::compile_once;
use marquee_ledger::debts::{DebtAction, DebtSettlement};
use marquee_ledger::{Order, OrderId, PerformanceId, RequestKey, VenueId};
use marquee_state::accounts::Role;
use marquee_state::organizations::{Permission, Resource};

use super::{ActingAs, authorize_order, authorize_performance, validate_reason, validate_required_reason};
use crate::{Problem, RequestContext};

/// Retries, records or writes off an owed refund or an invoice.
///
/// # Errors
/// If the caller is not authorized, the reason is invalid, or the ledger rejects the action.
#[compile_once]
pub async fn settle_balance(
    context: &RequestContext,
    key: Option<RequestKey>,
    order: OrderId,
    action: DebtAction,
    reason: &str,
) -> Result<(), Problem> {
    let by = context.account()?.account;
    authorize_order(context, order, ActingAs::Seller, &[Permission::SettleBalances])?;
    let reason = validate_settlement_reason(action, reason)?;
    Ok(context.selling().settle_debt(key, DebtSettlement { order, action, reason, by }).await?)
}

/// Validates the reason for a settlement. Only a retry may have an empty one.
///
/// # Errors
/// `invalid` at `/reason`.
pub fn validate_settlement_reason(action: DebtAction, reason: &str) -> Result<String, Problem> {
    if let DebtAction::Retry(_) = action { validate_reason(reason) } else { validate_required_reason(reason) }
}

/// A list of a venue's orders that need the organizer's attention.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub enum BalanceList {
    /// Orders with an unpaid invoice, an awaited bank transfer or an owed refund.
    Open,
    /// The same for one performance, whose organizer need not own the venue. This reads all of its orders.
    OpenOf(PerformanceId),
    /// Orders of which used tickets were canceled.
    UsedReturns,
}

/// Reads up to `limit` orders, and returns those that the caller may manage, with the cursor of the next page.
///
/// # Errors
/// If the caller is not authorized, or the venue is moving to another group.
pub fn list_balances(
    context: &RequestContext,
    venue: VenueId,
    list: BalanceList,
    after: Option<OrderId>,
    limit: usize,
) -> Result<(Vec<Order>, Option<OrderId>), Problem> {
    let (selling, is_support) = (context.selling(), context.account()?.roles.may_act_as(Role::Support));
    if context.replica().catalog_cache().read().venue(venue).is_none() {
        return Err(Problem::not_found("venue"));
    }
    if let BalanceList::OpenOf(performance) = list {
        authorize_performance(context, Permission::ViewOrders, performance)?;
    } else if !is_support {
        context.authorize(Permission::ViewOrders, Resource::Venue(venue))?;
    }
    let mut orders = match list {
        BalanceList::Open => selling.open_balances(venue, after, limit + 1)?,
        BalanceList::UsedReturns => selling.used_returns(venue, after, limit + 1)?,
        BalanceList::OpenOf(performance) => {
            // Unlike the venue's index, a scan also finds refunds that failed below feature level 9.
            let (snapshot, mut open) = (selling.venue_snapshot(venue.partition())?, Vec::new());
            for_each_order(&snapshot.ledger()?, performance, |order| {
                if open.len() <= limit && Some(order.id) > after && order.has_open_balance() {
                    open.push(order.clone());
                }
            })?;
            open
        }
    };
    let has_more = orders.len() > limit;
    orders.truncate(limit);
    let next = orders.last().filter(|_last| has_more).map(|last| last.id);
    // Another organization's event can play at the venue.
    orders.retain(|order| selling.may_manage_order(order, &context.credentials()));
    Ok((orders, next))
}
