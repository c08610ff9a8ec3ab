//! The sentences in e-mails that state what happens to an order's money.
//!
//! They describe the order at send time, so a refund that has failed since it was granted is reported as failed.

use marquee_ledger::Order;
use marquee_ledger::box_office::till::INVOICE_METHOD;
use marquee_ledger::money::quote::Payout;
use marquee_ledger::money::{OrderAccount, PurchaseState};
use marquee_ledger::orders::eligibility::DisputeState;
use marquee_ledger::orders::history::{Actor, OrderAction};
use marquee_ledger::orders::order::{RefundId, RefundStatus};
use marquee_texts::Texts;

use crate::orders::order_emails::has_blocked_tickets;

/// Describes to the buyer what a cancellation means for their money. Returns `None` if it changes nothing.
pub(crate) fn describe_cancellation(texts: Texts, order: &Order, refund: Option<RefundId>) -> Option<String> {
    if let Some(refund) = refund {
        return describe_refund(texts, order, refund);
    }
    order.is_on_invoice().then(|| match order.receivable() {
        0 => texts.t("letter-invoice-cleared").into_owned(),
        open => texts.with("letter-invoice-reduced", "amount", texts.money(open, order.currency)),
    })
}

/// States what has arrived of an awaited bank transfer, and asks for the rest by `due`.
pub fn describe_transfer_request(texts: Texts, order: &Order, due: &str, is_overdue: bool) -> String {
    let key = if is_overdue { "bank-transfer-overdue-request" } else { "bank-transfer-request" };
    let request = texts.with2(key, "amount", texts.money(order.open_amount(), order.currency), "due", due);
    match order.transfer_received() {
        0 => request,
        received => {
            let received =
                texts.with("bank-transfer-received", "amount", texts.money(received, order.currency));
            format!("{received} {request}")
        }
    }
}

/// States what the buyer is owed for a bank transfer that got no tickets, if anything.
pub(crate) fn describe_owed_transfer(texts: Texts, order: &Order) -> Option<String> {
    let owed = order.transfer_received();
    (owed > 0).then(|| texts.with("letter-refund-transfer", "amount", texts.money(owed, order.currency)))
}

/// Describes to the buyer which tickets an order replaces, and what was charged or retained for it. `replaced` names
/// the performance of those tickets, if the reader may see their order.
pub(crate) fn describe_exchange(texts: Texts, order: &Order, replaced: Option<String>) -> Vec<String> {
    let Some(replacement) = order.replacement() else { return Vec::new() };
    let mut paragraphs = vec![match replaced {
        Some(performance) => texts.with("email-exchanged-from", "performance", performance),
        None => texts.with(
            "email-exchanged-words",
            "number",
            marquee_ledger::BookingNumber::from(replacement.order),
        ),
    }];
    let amounts = [
        ("email-exchange-paid", order.amount_due()),
        ("cards-exchange-paid", order.paid_by_cards()),
        ("email-exchange-retained", replacement.fee),
    ];
    for (key, amount) in amounts.into_iter().filter(|(_key, amount)| *amount > 0) {
        paragraphs.push(texts.with(key, "amount", texts.money(amount, order.currency)));
    }
    if paragraphs.len() == 1 && replacement.refund == 0 {
        paragraphs.push(texts.t("email-exchange-even").into_owned());
    }
    paragraphs
}

/// Describes to the buyer whether and how a refund reaches them. Returns `None` for a dispute or a write-off.
pub(crate) fn describe_refund(texts: Texts, order: &Order, id: RefundId) -> Option<String> {
    describe_refund_with_amount(texts, order, id, order.refunds.get(usize::from(id.0))?.amount)
}

/// Like [`describe_refund`], for the sum of several refunds that are paid like this one.
pub(super) fn describe_refund_with_amount(
    texts: Texts,
    order: &Order,
    id: RefundId,
    amount: i64,
) -> Option<String> {
    use marquee_ledger::orders::order::GatewayRefundState::{
        DisputeLost, DisputeWon, Disputed, RefundFailed, Refunded,
    };
    let refund = order.refunds.get(usize::from(id.0))?;
    let amount = texts.money(amount, order.currency);
    // Below feature level 9, an invoice was recorded as paid whether or not it was.
    let may_be_unpaid = order.choice.method == INVOICE_METHOD && order.sold_by().is_none();
    let is_paid_at_till = order.remarks().any(|(_at_ms, remark)| {
        remark.action == OrderAction::RefundPaidOtherwise(id)
            && matches!(remark.actor, Some(Actor::Clerk { .. }))
    });
    let key = match &refund.status {
        RefundStatus::Requested | RefundStatus::Settled => match order.payout() {
            // The refund reached the gateway before the dispute was opened.
            Payout::Gateway | Payout::AfterDispute => "letter-refund-words",
            Payout::BankTransfer => "letter-refund-transfer",
            Payout::BoxOffice if may_be_unpaid => "letter-refund-invoice-unknown",
            Payout::BoxOffice if refund.status.is_refunded() => "counter-paid-back-words",
            Payout::BoxOffice => "counter-owed-words",
        },
        RefundStatus::Held => "letter-refund-held",
        RefundStatus::Retried if order.payout() == Payout::AfterDispute => "letter-refund-held",
        RefundStatus::Retried | RefundStatus::AtGateway { act: Refunded, .. } => "letter-refund-words",
        RefundStatus::Failed { .. }
        | RefundStatus::Unpaid { .. }
        | RefundStatus::AtGateway { act: RefundFailed, .. } => {
            let failed = texts.with("letter-refund-failed-words", "amount", amount);
            return Some(format!("{failed} {}", texts.t("letter-refund-still-owed")));
        }
        RefundStatus::Dropped if order.has_reversed_payment() => return None,
        RefundStatus::Dropped => "letter-refund-dropped",
        RefundStatus::PaidOtherwise if is_paid_at_till => "counter-paid-back-words",
        RefundStatus::PaidOtherwise => "letter-refund-paid-otherwise",
        RefundStatus::WrittenOff
        | RefundStatus::AtGateway { act: Disputed | DisputeWon | DisputeLost, .. } => {
            return None;
        }
    };
    Some(texts.with(key, "amount", amount))
}

/// Describes to the organizer the current state of the tickets and refunds of a disputed order and its purchase.
pub(crate) fn describe_dispute_effects(
    texts: Texts,
    order: &Order,
    state: Option<&PurchaseState>,
) -> Vec<String> {
    let orders = state.map_or(std::slice::from_ref(order), |state| state.orders.as_slice());
    let accounts = || state.into_iter().flat_map(|state| &state.purchase.accounts);
    let refunds = || orders.iter().flat_map(|order| &order.refunds);
    let has_valid = orders.iter().any(|order| order.valid_tickets().next().is_some());
    let has_canceled = orders.iter().flat_map(|order| &order.tickets).any(|ticket| ticket.is_charged_back);
    let is_unpaid = accounts().any(|account| account.charged_back > 0);
    let is_suspended =
        orders.iter().any(has_blocked_tickets) && (!is_unpaid || order.dispute_state() == DisputeState::Open);
    let tickets = match (has_valid, has_canceled) {
        _ if is_suspended => "letter-dispute-tickets-blocked",
        (true, true) => "email-dispute-some-canceled",
        (true, false) if order.is_charged_back() => "email-dispute-none-canceled",
        (true, false) => "letter-dispute-tickets-valid",
        (false, true) => "letter-dispute-tickets-cancelled",
        (false, false) => "letter-dispute-tickets-none",
    };
    let total = |counts: fn(&RefundStatus) -> bool| -> i64 {
        refunds().filter(|refund| counts(&refund.status)).map(|refund| refund.amount).sum()
    };
    let sent =
        total(|status| *status == RefundStatus::Requested || (status.is_refunded() && !status.is_dispute()));
    let funds: i64 = state
        .map_or_else(|| order.net_revenue(), |state| orders.iter().map(|payer| state.funds(payer)).sum());
    let amounts = [
        ("letter-dispute-refunds-held", total(|status| *status == RefundStatus::Held)),
        ("letter-dispute-refunds-sent", sent),
        ("letter-dispute-refunds-failed", total(|status| matches!(status, RefundStatus::Unpaid { .. }))),
        ("letter-dispute-overpaid", -funds),
        ("email-dispute-unpaid", accounts().map(|account| account.charged_back).sum::<i64>()),
        ("email-dispute-remainder", accounts().map(OrderAccount::remainder).sum::<i64>()),
    ];
    let mut paragraphs = vec![texts.t(tickets).into_owned()];
    if refunds().any(|refund| refund.status == RefundStatus::Dropped) {
        paragraphs.push(texts.t("letter-dispute-refunds-dropped").into_owned());
    }
    for (key, amount) in amounts {
        if amount > 0 {
            paragraphs.push(texts.with(key, "amount", texts.money(amount, order.currency)));
        }
    }
    paragraphs
}

#[cfg(test)]
mod tests {
    use marquee_ledger::box_office::till::COUNTER_GATEWAY;
    use marquee_ledger::catalog::terms::RefundPolicy;
    use marquee_ledger::command::{PaymentChoice, PricedSeat, SeatOrArea, Secret};
    use marquee_ledger::money::currency::PostingAccount;
    use marquee_ledger::money::currency::PostingAccount::{Bank, Chargebacks, Gateway, Receivable, Sales};
    use marquee_ledger::orders::order::{
        Buyer, GatewayRefundState, OrderStatus, PaymentStatus, Posting, Refund, Ticket, TicketStatus,
    };
    use marquee_ledger::{EventId, HoldId, OrderId, PerformanceId};
    use marquee_state::messages::{order_recipients, reminder_recipients};
    use marquee_texts::Language;

    use super::*;

    /// Returns an order with one valid ticket for $50, whose payment was posted to `account`.
    fn sample_order(gateway: &str, method: &str, account: PostingAccount) -> Order {
        let place = PricedSeat { place: SeatOrArea::Area(0), category: 0, concession: 0, price: 5_000 };
        Order {
            id: OrderId(1),
            performance: PerformanceId(1),
            event: EventId(1),
            hold: HoldId(1),
            buyer: Buyer {
                email: "ada@example.com".to_owned(),
                language: "en".to_owned(),
                ..Buyer::default()
            },
            secret: Secret(1),
            placed_at_ms: 0,
            status: OrderStatus::Booked,
            choice: PaymentChoice {
                gateway: gateway.to_owned(),
                method: method.to_owned(),
                return_url: String::new(),
                seller: String::new(),
                connected: None,
                marketing: None,
                checkout: None,
            },
            payment: PaymentStatus::Captured { at_ms: 0 },
            intent: None,
            currency: "USD".parse().unwrap(),
            total: 5_000,
            tickets: vec![Ticket::new(place, TicketStatus::Valid)],
            refund_policy: RefundPolicy { until_ms_before: 0, share_basis_points: 0, halves_up: true },
            cancel_until_ms: 0,
            refunds: Vec::new(),
            postings: vec![transfer(account, Sales, 5_000)],
            customers: Vec::new(),
            charge_task: None,
            changed_at_index: 0,
            whole_until_ms: 0,
            pricing: None,
            details: None,
            purchase: None,
        }
    }

    fn transfer(debit: PostingAccount, credit: PostingAccount, amount: i64) -> Posting {
        Posting { at_ms: 0, lines: vec![(debit, amount), (credit, -amount)], remark: None }
    }

    fn refund(status: RefundStatus) -> Refund {
        Refund {
            amount: 5_000,
            reason: String::new(),
            requested_at_ms: 0,
            status,
            task: None,
            by: None,
            actor: None,
            epoch: 0,
        }
    }

    fn dispute(act: GatewayRefundState) -> Refund {
        refund(RefundStatus::AtGateway { name: "dp_1".to_owned(), act })
    }

    fn english() -> Texts {
        Texts::for_language(Language::English)
    }

    #[test]
    fn refund_is_described_by_its_status_and_payout() {
        let online = sample_order("sandbox", "card_ok", Gateway);
        let cash = sample_order(COUNTER_GATEWAY, "cash", Gateway);
        let legacy_invoice = sample_order(COUNTER_GATEWAY, INVOICE_METHOD, Gateway);
        let mut paid_invoice = sample_order(COUNTER_GATEWAY, INVOICE_METHOD, Receivable);
        paid_invoice.postings.push(transfer(Bank, Receivable, 5_000));
        for (order, status, expected) in [
            (&online, RefundStatus::Requested, "to your original payment method"),
            (&online, RefundStatus::Held, "has decided the dispute"),
            (&online, RefundStatus::Unpaid { message: String::new() }, "still owed to you"),
            (&online, RefundStatus::Dropped, "already returned"),
            (&online, RefundStatus::PaidOtherwise, "another way"),
            (&cash, RefundStatus::Requested, "collect it at the venue"),
            (&cash, RefundStatus::Settled, "The box office has refunded"),
            (&legacy_invoice, RefundStatus::Requested, "If you have not paid"),
            (&paid_invoice, RefundStatus::Requested, "by bank transfer"),
        ] {
            let order = Order { refunds: vec![refund(status)], ..order.clone() };
            let text = describe_cancellation(english(), &order, Some(RefundId(0))).unwrap();
            assert!(text.contains(expected) && text.contains("$50.00"), "{expected}: {text}");
        }
    }

    #[test]
    fn cancellation_reduces_an_unpaid_invoice() {
        let mut order = sample_order(COUNTER_GATEWAY, INVOICE_METHOD, Receivable);
        order.postings.push(transfer(Sales, Receivable, 2_000));
        let text = describe_cancellation(english(), &order, None).unwrap();
        assert!(text.contains("$30.00") && text.contains("left to pay"), "{text}");
        order.postings.push(transfer(Sales, Receivable, 3_000));
        let text = describe_cancellation(english(), &order, None).unwrap();
        assert!(text.contains("Nothing is left to pay"), "{text}");
        assert_eq!(
            describe_cancellation(english(), &sample_order("sandbox", "card_ok", Gateway), None),
            None
        );
    }

    #[test]
    fn dispute_email_states_what_happened_to_tickets_and_refunds() {
        let mut order = sample_order("sandbox", "card_ok", Gateway);
        order.tickets[0].status = TicketStatus::Cancelled;
        order.refunds = vec![dispute(GatewayRefundState::DisputeWon), refund(RefundStatus::Requested)];
        let text = describe_dispute_effects(english(), &order, None).join(" ");
        assert!(text.contains("no valid tickets") && text.contains("$50.00"), "{text}");
        assert!(!text.contains("more than they paid"), "{text}");

        order.refunds = vec![refund(RefundStatus::Settled), dispute(GatewayRefundState::DisputeLost)];
        order.postings.extend([transfer(Sales, Gateway, 5_000), transfer(Chargebacks, Gateway, 5_000)]);
        let text = describe_dispute_effects(english(), &order, None).join(" ");
        assert!(text.contains("more than they paid"), "{text}");
    }

    #[test]
    fn holders_of_disputed_tickets_are_not_reminded() {
        let mut order = sample_order("sandbox", "card_ok", Gateway);
        assert_eq!(reminder_recipients(&order).len(), 1);
        order.refunds.push(dispute(GatewayRefundState::Disputed));
        assert!(has_blocked_tickets(&order) && reminder_recipients(&order).is_empty());
        assert_eq!(order_recipients(&order).len(), 1, "they are still notified of changes");
    }
}
