//! The booking page's explanations of payments, disputes, invoices and refunds.

use std::borrow::Cow;

use marquee_ledger::gift_cards::{CardCode, CardOrigin};
use marquee_ledger::money::PurchaseView;
use marquee_ledger::orders::eligibility::DisputeState;
use marquee_ledger::orders::order::{GatewayRefundState, OrderStatus, PaymentStatus, Refund, RefundStatus};
use marquee_ledger::payments::debts::DebtKind;
use marquee_ledger::pricing::OrderLine;
use marquee_ledger::{Currency, Order};
use marquee_services::orders::permissions::OrderRole;
use marquee_services::problem::Problem;
use marquee_texts::Texts;
use marquee_views::checkout::links::selection_path;
use marquee_views::gift_cards::wording::describe_credit;
use marquee_views::orders::purchase_details::PurchaseItem;
use marquee_views::payments::failure_text::{describe_payment_failure, has_failed_payment};

use crate::orders::booking::{StatusBadge, translate_reason};
use crate::site::page_context::PageContext;

/// An explanation shown in addition to the booking's status.
pub(crate) struct PaymentNotice {
    pub(crate) kind: &'static str,
    pub(crate) title: Cow<'static, str>,
    pub(crate) words: String,
    pub(crate) link: Option<NextStepLink>,
    /// The code of credit, to be scanned at a till.
    pub(crate) card_code: Option<String>,
}

pub(crate) struct NextStepLink {
    pub(crate) href: String,
    pub(crate) name: Cow<'static, str>,
}

pub(crate) struct RefundView {
    pub(crate) amount: String,
    /// Whether the buyer got the amount or will get it.
    pub(crate) is_deducted: bool,
    pub(crate) reason: String,
    pub(crate) status: StatusBadge,
}

/// Explains the state of the payment. `is_back` is set if the buyer has just returned from the external
/// payment page, possibly before the gateway has confirmed the payment.
pub(crate) fn build_payment_notice(
    texts: Texts,
    item: &PurchaseItem,
    retry_path: Option<String>,
    is_back: bool,
) -> Option<PaymentNotice> {
    let order = &item.order;
    let step = |href, name| NextStepLink { href, name: texts.t(name) };
    let again = match order.replacement() {
        Some(replacement) => step(format!("/bookings/{}", replacement.order), "exchange-open-old"),
        None if item.date.is_some() => step(selection_path(&item.performance), "choose-seats-again"),
        None => step(selection_path(&item.performance), "basket-change"),
    };
    let new_notice = |kind, title, words: &str, link| {
        Some(PaymentNotice {
            kind,
            title: texts.t(title),
            words: texts.t(words).into_owned(),
            link,
            card_code: None,
        })
    };
    match (&order.status, &order.payment) {
        _ if order.awaits_transfer() => None,
        _ if order.has_missed_transfer() => {
            new_notice("warn", "bank-transfer-ended", "bank-transfer-ended-words", Some(again))
        }
        (OrderStatus::Unfulfilled, _) if order.is_paid_by_transfer() => {
            new_notice("bad", "paid-too-late", "bank-transfer-too-late", Some(again))
        }
        (OrderStatus::AwaitingPayment, PaymentStatus::ActionRequired { .. }) if is_back => {
            new_notice("warn", "payment-under-way", "payment-under-way-words", None)
        }
        (OrderStatus::AwaitingPayment, PaymentStatus::ActionRequired { url }) => {
            let link = step(url.clone(), "go-to-your-bank");
            new_notice("warn", "bank-asks", "bank-asks-words", Some(link))
        }
        (OrderStatus::AwaitingPayment, _) => {
            new_notice("warn", "payment-under-way", "payment-under-way-words", None)
        }
        (OrderStatus::Expired, _) if !has_failed_payment(order) => {
            new_notice("warn", "payment-takes-long", "payment-takes-long-words", None)
        }
        (OrderStatus::Expired | OrderStatus::Declined, payment) => {
            let link = retry_path.map_or(again, |path| step(path, "pay-again"));
            Some(PaymentNotice {
                kind: "bad",
                title: texts.t("payment-declined"),
                words: texts.with("payment-declined-words", "said", describe_payment_failure(texts, payment)),
                link: Some(link),
                card_code: None,
            })
        }
        (OrderStatus::Unfulfilled, _) if order.replacement().is_some() => {
            new_notice("bad", "exchange-failed", "exchange-failed-words", Some(again))
        }
        (OrderStatus::Unfulfilled, _) => {
            new_notice("bad", "paid-too-late", "paid-too-late-words", Some(again))
        }
        (OrderStatus::Booked | OrderStatus::Cancelled, _) => match order.dispute_state() {
            DisputeState::Undisputed
                if order.is_charged_back() && order.tickets.iter().any(|ticket| ticket.is_charged_back) =>
            {
                new_notice("warn", "dispute-lost", "payment-charged-back-some", None)
            }
            DisputeState::Undisputed => None,
            DisputeState::Lost if order.status == OrderStatus::Booked => {
                new_notice("bad", "payment-charged-back", "payment-charged-back-unpaid", None)
            }
            DisputeState::Open if order.status == OrderStatus::Cancelled => None,
            DisputeState::Open => new_notice("bad", "payment-disputed", "payment-disputed-words", None),
            DisputeState::Lost => {
                new_notice("bad", "payment-charged-back", "payment-charged-back-words", None)
            }
        },
    }
}

/// Explains a failed payment whose hold a later order has taken.
pub(crate) fn build_reordered_notice(texts: Texts) -> PaymentNotice {
    PaymentNotice {
        kind: "",
        title: texts.t("payment-declined"),
        words: texts.t("payment-reordered-words").into_owned(),
        link: Some(NextStepLink { href: "/bookings".to_owned(), name: texts.t("my-bookings") }),
        card_code: None,
    }
}

/// Explains the amounts that are still open: the `invoiced` one, and each kind of owed refund.
pub(crate) fn build_balance_notices(
    texts: Texts,
    orders: &[Order],
    invoiced: i64,
    currency: Currency,
) -> Vec<PaymentNotice> {
    let debts: Vec<_> = orders.iter().flat_map(Order::debts).collect();
    let owed = |kind: DebtKind| -> i64 {
        debts.iter().filter(|debt| debt.kind == kind).map(|debt| debt.amount).sum()
    };
    let manual = if orders.iter().any(Order::is_refunded_by_transfer) {
        ("refund-by-transfer", "refund-by-transfer-words")
    } else {
        ("counter-owed", "counter-owed-words")
    };
    let balances = [
        (invoiced, ("payment-invoice-open", "payment-invoice-open-words")),
        (owed(DebtKind::Held), ("refund-held", "refund-held-words")),
        (owed(DebtKind::Failed), ("refund-still-owed", "refund-still-owed-words")),
        (owed(DebtKind::Manual), manual),
    ];
    let open = balances.into_iter().filter(|(amount, _keys)| *amount > 0);
    open.map(|(amount, (title, words))| PaymentNotice {
        kind: "warn",
        title: texts.t(title),
        words: texts.with(words, "amount", texts.money(amount, currency)),
        link: None,
        card_code: None,
    })
    .collect()
}

/// Shows the unspent credit from a purchase's refunds. Staff do not see its code, even with a booking link.
pub(crate) fn build_credit_notices(
    page_context: &PageContext,
    view: &PurchaseView<'_>,
    venue: &str,
) -> Result<Vec<PaymentNotice>, Problem> {
    if view.state().is_none_or(|state| state.purchase.card_refunds.is_empty()) {
        return Ok(Vec::new());
    }
    let app = &page_context.app;
    let texts = page_context.texts();
    let caller = page_context.credentials();
    let order = view.order();
    let is_buyer = app.selling.order_role(order, &caller) == Some(OrderRole::Buyer)
        && caller.token.is_none_or(|token| !app.selling.is_member_link(order, token));
    let mut notices = Vec::new();
    for state in app.selling.purchase_gift_cards(order, app.now_ms())? {
        let card = &state.card;
        let is_own = view
            .orders()
            .iter()
            .any(|payer| Some(payer.id) == card.order && payer.buyer.email == order.buyer.email);
        if card.origin == CardOrigin::Credit && card.balance > 0 && is_own {
            let code = card.code_for_buyer().filter(|_code| is_buyer);
            notices.push(PaymentNotice {
                kind: "good",
                title: texts.t("cards-origin-credit"),
                card_code: code.as_ref().map(CardCode::reveal),
                words: describe_credit(texts, &texts.money(card.balance, card.currency), venue, code),
                link: None,
            });
        }
    }
    Ok(notices)
}

/// Lists the add-ons and donations that outlive the tickets of another booking of the purchase.
pub(crate) fn build_extras_notice(texts: Texts, inherited: &[OrderLine]) -> Option<PaymentNotice> {
    let label = |line: &OrderLine| match line.add_on() {
        Some((_key, quantity)) => format!("{quantity} × {}", line.name),
        None => texts.with("summary-donation", "name", &line.name),
    };
    (!inherited.is_empty()).then(|| PaymentNotice {
        kind: "good",
        title: texts.t("booking-inherited-extras"),
        words: inherited.iter().map(label).collect::<Vec<_>>().join("; "),
        link: None,
        card_code: None,
    })
}

/// Returns `None` for a refund that a later one replaces, so that its amount is not listed twice.
pub(crate) fn refund_view(texts: Texts, order: &Order, refund: &Refund) -> Option<RefundView> {
    let (key, name, kind) = match refund.status {
        RefundStatus::Retried => return None,
        // The money of an expired order paid for its tickets after all, or was recorded by mistake.
        RefundStatus::Dropped if order.is_paid_by_transfer() || order.has_reversed_payment() => return None,
        RefundStatus::Requested if order.is_refunded_by_transfer() => {
            ("requested", "refund-by-transfer", "warn")
        }
        RefundStatus::Requested if order.is_paid_at_counter() => ("requested", "counter-owed", "warn"),
        RefundStatus::Requested => ("requested", "refund-requested", "warn"),
        RefundStatus::Settled => ("settled", "refund-settled", "good"),
        RefundStatus::PaidOtherwise => ("paid_otherwise", "refund-settled", "good"),
        RefundStatus::Held => ("held", "refund-held", "warn"),
        RefundStatus::Failed { .. } | RefundStatus::Unpaid { .. } => ("failed", "refund-failed", "bad"),
        RefundStatus::Dropped => ("dropped", "refund-dropped", "warn"),
        RefundStatus::WrittenOff => ("written_off", "refund-not-paid", "bad"),
        RefundStatus::AtGateway { act, .. } => match act {
            GatewayRefundState::Refunded => ("settled", "refund-settled", "good"),
            GatewayRefundState::RefundFailed => ("failed", "refund-failed", "bad"),
            GatewayRefundState::Disputed => ("disputed", "dispute-open", "warn"),
            GatewayRefundState::DisputeWon => ("dispute_won", "dispute-won", "bad"),
            GatewayRefundState::DisputeLost => ("dispute_lost", "dispute-lost", "good"),
        },
    };
    Some(RefundView {
        is_deducted: !matches!(
            refund.status,
            RefundStatus::Dropped
                | RefundStatus::WrittenOff
                | RefundStatus::AtGateway {
                    act: GatewayRefundState::RefundFailed
                        | GatewayRefundState::Disputed
                        | GatewayRefundState::DisputeWon,
                    ..
                }
        ),
        amount: texts.money(refund.amount, order.currency),
        reason: translate_reason(texts, &refund.reason),
        status: StatusBadge { key, name: texts.t(name), kind },
    })
}
