//! Verifies that each order's postings match its payment, tickets and refunds.

use crate::money::currency::PostingAccount;
use crate::money::{Amount, Line, OrderAccount, read_purchase};
use crate::orders::eligibility::{DisputeState, PaymentState};
use crate::orders::history::{Actor, OrderAction};
use crate::orders::order::{
    GatewayRefundState, Order, OrderStatus, PaymentStatus, RefundStatus, TicketStatus,
};
use crate::store::rows::OfficeRows;

/// Describes each inconsistency in an order's balances and statuses. `rows` is the record table.
pub(super) fn find_violations(order: &Order, rows: Option<&impl OfficeRows>) -> Vec<String> {
    let stored = match rows.map(|rows| read_purchase(rows, order)).transpose().map(Option::flatten) {
        Ok(purchase) => purchase,
        Err(error) => return vec![format!("{}: its purchase cannot be read: {error}", order.id)],
    };
    let account = stored.as_ref().and_then(|purchase| purchase.account(order.id));
    let mut faults = Vec::new();
    let mut check = |holds: bool, what: &str| {
        if !holds {
            faults.push(format!("{}: {what}", order.id));
        }
    };
    check(stored.is_some() == account.is_some(), "its purchase does not list it");
    for (holds, fault) in account.into_iter().flat_map(|account| account_checks(order, account)) {
        check(holds, fault);
    }
    for posting in &order.postings {
        let sum: i64 = posting.lines.iter().map(|line| line.1).sum();
        check(sum == 0, "a posting does not sum to zero");
    }
    let tickets_total: i64 = order.tickets.iter().map(|ticket| ticket.place.price).sum();
    check(tickets_total + order.extras() == order.total, "its tickets do not sum to its total");
    if let Some(pricing) = &order.pricing {
        let prices = order.tickets.iter().map(|ticket| ticket.place.price);
        check(pricing.is_consistent_with(prices, order.total), "its lines do not sum to its prices");
    }

    let first_line = |account| -> i64 {
        let lines = order.capture_posting().into_iter().flat_map(|posting| &posting.lines);
        lines.filter(|line| line.0 == account).map(|line| line.1).sum()
    };
    let is_captured = matches!(order.payment, PaymentStatus::Captured { .. });
    let captured = if is_captured { first_line(PostingAccount::Gateway) } else { 0 };
    let by_cards = stored.as_ref().map_or(0, |purchase| purchase.paid_by_cards(order.id));
    check(by_cards == order.paid_by_cards(), "its card payments differ from its postings");
    let transferred = order.invoice_payments() + by_cards;
    let refunds = |status: fn(&RefundStatus) -> bool| -> i64 {
        order.refunds.iter().filter(|refund| status(&refund.status)).map(|refund| refund.amount).sum()
    };
    let paid_otherwise = refunds(|status| *status == RefundStatus::PaidOtherwise);
    let settled = refunds(RefundStatus::is_refunded) - paid_otherwise;
    let owed = refunds(RefundStatus::is_owed);
    let sold = |account: &OrderAccount| {
        account.lines.iter().filter(|line| line.is_sold).map(|line| line.price.gross()).sum()
    };
    let valid = account.map_or_else(|| order.live_amount(), sold);
    check(
        order.balance(PostingAccount::Gateway) == captured - settled,
        "the gateway's balance is not captured less settled",
    );
    let at_tills: i64 = order.till_payments().iter().map(|payment| payment.amount).sum();
    check(
        order.till_payments().is_empty() || at_tills == order.balance(PostingAccount::Gateway),
        "its till payments do not sum to the money that the tills hold",
    );
    check(
        order.balance(PostingAccount::Bank) == transferred - paid_otherwise,
        "the bank balance differs from the invoice payments minus the refunds paid another way",
    );
    check(
        order.balance(PostingAccount::Owed) == -owed,
        "what is owed is not what was requested and not settled",
    );
    check(order.balance(PostingAccount::Sales) == -valid, "the sales are not the price of its live tickets");
    check(order.balance(PostingAccount::Fees) <= 0, "its fees are negative");
    check(order.balance(PostingAccount::Chargebacks) >= 0, "a remainder after a chargeback is not refunded");
    // A reversal also reopens the price of the tickets that a seat move has replaced.
    let replaced = order.successors().iter().map(|later| later.credit);
    let moved: i64 = if order.has_reversed_payment() { replaced.sum() } else { 0 };
    let billed = account.map_or(valid, |account| account.open().gross()) + order.paid_for_members() + moved;
    check(
        (0..=billed).contains(&order.receivable()),
        "its receivable is negative or exceeds its valid tickets",
    );
    let is_waiting = refunds(|status| *status == RefundStatus::Held) > 0;
    check(
        !is_waiting || order.dispute_state() == DisputeState::Open,
        "a refund waits without an open dispute",
    );
    // Banks and the gateway's dashboard can return money that Marquee refunds too, so only Marquee's own refunds
    // are limited. After an exchange, a dropped refund can mean that this has happened to another payment.
    let is_crossed = order.refunds.iter().any(|refund| {
        refund.status.gateway_state().is_some()
            || (refund.status == RefundStatus::Dropped && order.has_other_orders())
    });
    // A bank transfer that replaces a failed dashboard refund can draw on another payment of the purchase.
    let failed = refunds(|status| status.gateway_state() == Some(GatewayRefundState::RefundFailed));
    let replaced = if order.has_other_orders() { failed.min(paid_otherwise) } else { 0 };
    let own = refunds(|status| *status == RefundStatus::Settled)
        + (paid_otherwise - replaced)
        + if is_crossed { 0 } else { owed };
    // A branch's void returns the whole payment without knowing the venue's refunds, so each side has its own limit.
    let by_branch = order.refunds.iter().filter(|refund| match refund.actor {
        Some(Actor::Clerk { receipt: Some((till, _number)), .. }) => !till.office().is_venue_office(),
        ref other => matches!(other, Some(Actor::Reseller(_))),
    });
    let voided: i64 =
        by_branch.filter(|refund| refund.status == RefundStatus::Settled).map(|refund| refund.amount).sum();
    check(voided.max(own - voided) <= captured + transferred, "more goes back than came");

    check(
        order.has_other_orders() || order.balance(PostingAccount::Exchange) == 0,
        "it has exchange credit without an exchange",
    );
    check(
        order.valid_tickets().all(|(index, _ticket)| order.exchanged_for(index).is_none()),
        "an exchanged ticket is still valid",
    );

    let all = |wanted: TicketStatus| order.tickets.iter().all(|ticket| ticket.status == wanted);
    let is_paid = match order.payment_state() {
        // After a reversal, a transfer is an invoice, which cancellations can settle too.
        state @ (PaymentState::Paid | PaymentState::Invoiced)
            if order.is_paid_by_transfer() && order.has_reversed_payment() =>
        {
            state == PaymentState::Invoiced || order.receivable() == 0
        }
        PaymentState::Paid if order.is_paid_by_transfer() => is_transfer_settled(order),
        PaymentState::Paid | PaymentState::Invoiced => {
            captured + by_cards + first_line(PostingAccount::Receivable) == order.amount_due()
                && first_line(PostingAccount::Exchange) == order.total - order.amount_due()
        }
        PaymentState::Free => order.total == 0,
        PaymentState::Unpaid => false,
    };
    match order.status {
        OrderStatus::AwaitingPayment | OrderStatus::Expired | OrderStatus::Declined => {
            check(all(TicketStatus::Pending), "it is not paid, but a ticket is not pending");
            check(
                order.capture_posting().is_none() || is_transfer_open(order),
                "it is not paid, but money moved",
            );
        }
        OrderStatus::Booked => {
            check(is_paid, "it is booked but not paid");
            check(order.valid_tickets().next().is_some(), "it is booked but has no live ticket");
            check(
                order.tickets.iter().all(|ticket| ticket.status != TicketStatus::Pending),
                "a ticket is pending",
            );
        }
        OrderStatus::Unfulfilled => {
            check(is_captured, "it is unfulfilled but nothing came");
            check(all(TicketStatus::Cancelled), "it is unfulfilled but has a ticket");
        }
        OrderStatus::Cancelled => {
            check(is_paid, "it was cancelled but never paid");
            check(all(TicketStatus::Cancelled), "it was cancelled but has a ticket");
        }
    }
    faults
}

/// Returns whether payments and write-offs cover the total of a bank transfer.
fn is_transfer_settled(order: &Order) -> bool {
    let amount = |action| if let OrderAction::InvoiceWrittenOff(amount) = action { amount } else { 0 };
    let written_off: i64 = order.remarks().map(|(_at_ms, remark)| amount(remark.action)).sum();
    order.receivable() == 0
        && order.invoice_payments() + order.paid_by_cards() + written_off >= order.amount_due()
}

/// Returns whether a bank transfer lacks a part of its total, which is receivable only until the order ends.
fn is_transfer_open(order: &Order) -> bool {
    let shortfall = order.transfer_shortfall();
    let receivable = if order.awaits_transfer() { shortfall } else { 0 };
    order.is_unpaid_transfer()
        && (shortfall > 0 || order.is_basket_member())
        && order.receivable() == receivable
}

/// Returns the conditions for an order's stored account, each with a description of its violation.
fn account_checks(order: &Order, account: &OrderAccount) -> [(bool, &'static str); 5] {
    use crate::money::currency::PostingAccount::{Chargebacks, Fees, Goodwill, Sales};
    let is_within_price = |line: &Line| {
        let amounts = [line.retained, line.reduced, line.open(), line.price - line.open()];
        amounts.iter().all(|amount| amount.net >= 0 && amount.tax >= 0)
            && (!line.is_sold || line.retained == Amount::ZERO)
    };
    let matches_ticket = |line: &Line| {
        let Some(index) = line.ticket else { return true };
        let status = order.tickets.get(usize::from(index)).map(|ticket| ticket.status);
        line.is_sold == (status == Some(TicketStatus::Valid) || order.awaits_transfer())
    };
    let posted = -order.balance(Sales) - order.balance(Fees) - order.balance(Goodwill);
    [
        (account.lines.iter().all(is_within_price), "a line is reversed or retained beyond its amount"),
        (account.lines.iter().all(matches_ticket), "its sold lines are not those of its valid tickets"),
        (account.bad_debt >= 0 && account.forfeited >= 0, "a write-off is negative"),
        (account.charged() == posted, "its charges differ from its postings"),
        (
            (account.receivable, account.charged_back) == (order.receivable(), order.balance(Chargebacks)),
            "its unpaid amounts differ from its postings",
        ),
    ]
}
