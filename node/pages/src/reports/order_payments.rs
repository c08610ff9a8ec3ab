//! The channel, payment method and money by tender in the order exports.

use marquee_ledger::Order;
use marquee_ledger::accounting::Method;
use marquee_ledger::money::currency::PostingAccount;
use marquee_ledger::money::{Payment, Tender};
use marquee_ledger::orders::history::Actor;

use super::order_reader::ExportedOrder;
use crate::back_office::spreadsheet::Cell;

pub(super) fn channel_name(order: &Order) -> &'static str {
    if order.is_imported() {
        return "import";
    }
    if !order.is_paid_at_counter() {
        return if order.is_comp() { "organizer" } else { "online" };
    }
    match order.sold_by() {
        Some(Actor::Reseller(_)) => "reseller",
        Some(Actor::Clerk { receipt: Some((till, _)), .. }) if !till.office().is_venue_office() => "branch",
        Some(_) | None => "box_office",
    }
}

/// Names a single method only if it covers the order's whole total.
pub(super) fn method_name(order: &Order) -> &str {
    if order.paid_by_cards() > 0 {
        let is_whole = order.paid_by_cards() >= order.amount_due().max(order.total);
        if is_whole { Method::StoredValue.name() } else { Method::Split.name() }
    } else if !order.is_basket_member() && order.amount_due() < order.total {
        if order.amount_due() == 0 { "exchange_credit" } else { Method::Split.name() }
    } else if let method @ (Method::Reseller | Method::Elsewhere) = Method::chosen_for(order) {
        method.name()
    } else if order.is_paid_at_counter() {
        &order.choice.method
    } else if order.is_comp() {
        "comp"
    } else if order.total == 0 {
        "free"
    } else {
        // The method of an online order is the gateway's token, which means nothing to an accountant.
        &order.choice.gateway
    }
}

/// Returns the columns from `paid_gateway` to `cash_rounding`.
pub(super) fn tender_cells(exported: &ExportedOrder) -> [Cell; 8] {
    let order = &exported.order;
    let paid = |tender| paid_through(&exported.payments, tender);
    let rounding =
        exported.settled_rounding + order.till_payments().iter().map(|payment| payment.rounding).sum::<i64>();
    let amounts = [
        paid(Tender::Gateway),
        paid(Tender::Cash) + rounding,
        paid(Tender::Terminal),
        paid(Tender::Bank),
        paid(Tender::Reseller),
        paid_by_other_orders(exported) - basket_share(exported),
        exported.refunds_owed,
        rounding,
    ];
    amounts.map(|amount| Cell::Money(amount, order.currency))
}

/// Returns the amount that another order of the basket paid for this one, after paid refunds. It is negative for that order.
pub(super) fn basket_share(exported: &ExportedOrder) -> i64 {
    let order = &exported.order;
    if order.is_in_basket() { paid_by_other_orders(exported) + order.exchanged_amount() } else { 0 }
}

/// The postings move a refund to the order that has the payment when it is granted, but an export only once it is paid.
fn paid_by_other_orders(exported: &ExportedOrder) -> i64 {
    let order = &exported.order;
    order.balance(PostingAccount::Exchange) + order.balance(PostingAccount::Owed) + exported.refunds_owed
}

pub(super) fn tender_cell(order: &Order, payments: &[Payment], tender: Tender) -> Cell {
    Cell::Money(paid_through(payments, tender), order.currency)
}

fn paid_through(payments: &[Payment], tender: Tender) -> i64 {
    payments.iter().filter(|payment| payment.tender == tender).map(|payment| payment.held).sum()
}
