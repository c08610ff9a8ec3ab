//! Settling owed refunds and invoices, and listing a venue's open balances and returns of used tickets.

use std::collections::BTreeSet;

use jiff::civil::Date;
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::money::{OrderAccount, PaymentReversal, RefundsPayment};
use marquee_ledger::payments::bank_transfer::BankPayment;
use marquee_ledger::payments::debts::{DebtAction, DebtSettlement};
use marquee_ledger::{Command, Order, OrderId, PerformanceId, Refusal, RequestKey, VenueId};
use marquee_state::accounts::Role;
use marquee_state::organizations::{Permission, Resource};

use crate::orders::access::{ActingAs, authorize_order, authorize_performance};
use crate::reports::queries::revenue::try_for_each_order;
use crate::sales::input::{validate_reason, validate_required_reason};
use crate::{Problem, RequestContext, kinds};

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
    let (named, _role) = authorize_order(context, order, ActingAs::Seller, &[Permission::SettleBalances])?;
    let reason = validate_settlement_reason(action, reason)?;
    // A payment or write-off can name any order that shares the debt.
    let billed = context.selling().billed_order(&named)?;
    let order = if action == DebtAction::WriteOffInvoice && billed.is_on_invoice() {
        billed.payer_id()
    } else if matches!(action, DebtAction::InvoicePaid(_)) {
        billed.id
    } else {
        order
    };
    Ok(context.selling().settle_debt(key, DebtSettlement { order, action, reason, by }).await?)
}

/// Records that all [payable debts](Order::payable_debts) of an order's purchase were paid. `amount` is the sum that
/// was paid, in minor units.
///
/// # Errors
/// If the caller is not authorized or the reason is invalid; `no-debt` if nothing is owed, or another amount.
#[compile_once]
pub async fn mark_refunds_paid(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: OrderId,
    amount: Option<i64>,
    reason: &str,
) -> Result<(), Problem> {
    let by = context.account()?.account;
    authorize_order(context, id, ActingAs::Seller, &[Permission::SettleBalances])?;
    if amount.is_some_and(|amount| amount < 1) {
        return Err(Problem::invalid("/amount", "must be greater than zero"));
    }
    let payment = RefundsPayment::new(id, amount, validate_required_reason(reason)?, by);
    let command = Command::MarkRefundsPaid(Box::new(payment));
    context.replica().context().traces.record(id);
    match context.replica().submit(key, command).await?.result {
        Ok(_done) => Ok(()),
        Err(Refusal::AmountMismatch) => {
            Err(Problem::new(kinds::NO_DEBT).detail("the purchase's refunds do not add up to this amount"))
        }
        Err(refusal) => Err(refusal.into()),
    }
}

/// Records a payment of an invoice or bank transfer. `value_date` is a day at the venue, such as `2026-12-01`.
///
/// # Errors
/// Like [`settle_balance`], or if the value date is malformed or out of range.
#[compile_once]
pub async fn record_payment(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: OrderId,
    amount: Option<i64>,
    value_date: Option<&str>,
    reason: &str,
) -> Result<(), Problem> {
    let Some(value_date) = value_date else {
        return settle_balance(context, key, id, DebtAction::InvoicePaid(amount), reason).await;
    };
    let by = context.account()?.account;
    let (order, _role) = authorize_order(context, id, ActingAs::Seller, &[Permission::SettleBalances])?;
    let reason = validate_required_reason(reason)?;
    let details = context
        .selling()
        .performance_details_or_draft(order.performance)
        .ok_or_else(|| Problem::not_found("performance"))?;
    let day: Date = value_date
        .parse()
        .map_err(|_no_date| Problem::invalid("/value_date", "must be a day such as 2026-12-01"))?;
    let start = details.zone.to_timestamp(day.at(0, 0, 0, 0)).ok();
    let value_at_ms = start
        .and_then(|start| u64::try_from(start.as_millisecond()).ok())
        .ok_or_else(|| Problem::new(kinds::VALUE_DATE_OUT_OF_RANGE))?;
    let billed = context.selling().billed_order(&order)?.id;
    let command = Command::RecordPayment(Box::new(BankPayment::new(billed, amount, value_at_ms, reason, by)));
    context.replica().context().traces.record(id);
    context.replica().submit(key, command).await?.result?;
    Ok(())
}

/// Takes back recorded payments of an invoice or bank transfer, by default as much as possible.
///
/// # Errors
/// If the caller is not authorized, or the reason or amount is invalid.
#[compile_once]
pub async fn reverse_payment(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: OrderId,
    amount: Option<i64>,
    reason: &str,
) -> Result<(), Problem> {
    let by = context.account()?.account;
    let (order, _role) = authorize_order(context, id, ActingAs::Seller, &[Permission::SettleBalances])?;
    let billed = context.selling().billed_order(&order)?.id;
    let reversal = PaymentReversal::new(billed, amount, validate_required_reason(reason)?, by);
    let command = Command::ReversePayment(Box::new(reversal));
    context.replica().context().traces.record(id);
    context.replica().submit(key, command).await?.result?;
    Ok(())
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
pub enum BalanceList {
    /// Orders with an unpaid invoice, an awaited bank transfer, an owed refund or a balance from a chargeback.
    Open,
    /// The same for one performance, whose organizer need not own the venue. This reads all of its orders.
    OpenOf(PerformanceId),
    /// Orders of which used tickets were canceled.
    UsedReturns,
}

/// Returns up to `limit` orders that the caller may manage, with the cursor of the next page.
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
    let selling = context.selling();
    let is_support = context.account()?.roles.may_act_as(Role::Support);
    if context.replica().catalog_cache().read().venue(venue).is_none() {
        return Err(Problem::not_found("venue"));
    }
    if let BalanceList::OpenOf(performance) = list {
        authorize_performance(context, Permission::ViewOrders, performance)?;
    } else if !is_support {
        context.authorize(Permission::ViewOrders, Resource::Venue(venue))?;
    }
    // Another organization's event can play at the venue.
    let is_visible = |order: &Order| selling.may_manage_order(order, &context.credentials());
    let mut orders = match list {
        BalanceList::Open | BalanceList::UsedReturns => {
            let mut visible = Vec::new();
            let mut cursor = after;
            loop {
                let batch = if matches!(list, BalanceList::Open) {
                    selling.open_balances(venue, cursor, limit + 1)?
                } else {
                    selling.used_returns(venue, cursor, limit + 1)?
                };
                cursor = batch.get(limit).map(|last| last.id);
                visible.extend(batch.into_iter().filter(is_visible));
                if cursor.is_none() || visible.len() > limit {
                    break visible;
                }
            }
        }
        BalanceList::OpenOf(performance) => {
            // Unlike the venue's index, a scan also finds refunds that failed below feature level 9.
            let snapshot = selling.venue_snapshot(venue.partition())?;
            let mut open = Vec::new();
            let ledger = snapshot.ledger()?;
            let mut charged_back = Vec::new();
            let mut payers = BTreeSet::new();
            try_for_each_order(&ledger, performance, |order| {
                payers.extend(
                    ledger
                        .refunds_owed_for(order)?
                        .iter()
                        .map(|refund| refund.payer)
                        .filter(|payer| *payer != order.id),
                );
                let is_in_page = open.len() <= limit && Some(order.id) > after;
                if is_in_page && order.has_open_balance() {
                    open.push(order.clone());
                } else if is_in_page && order.is_charged_back() {
                    charged_back.push(order.clone());
                }
                Ok(())
            })?;
            for payer in payers.into_iter().filter(|payer| Some(*payer) > after) {
                open.extend(
                    ledger.order(payer).map_err(Failure::from)?.filter(|payer| !payer.debts().is_empty()),
                );
            }
            for order in charged_back {
                if selling.purchase_view(&order)?.account().is_some_and(OrderAccount::has_chargeback_balance)
                {
                    open.push(order);
                }
            }
            open.retain(is_visible);
            open.sort_by_key(|order| order.id);
            open.dedup_by_key(|order| order.id);
            open
        }
    };
    let has_more = orders.len() > limit;
    orders.truncate(limit);
    let next = orders.last().filter(|_last| has_more).map(|last| last.id);
    Ok((orders, next))
}
