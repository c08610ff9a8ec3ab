//! The status of an order's payment in words.

use marquee_ledger::Order;
use marquee_ledger::orders::order::PaymentStatus;
use marquee_texts::Texts;

use crate::gift_cards::wording::with_card_part;
use crate::orders::purchase_summary::till_payment_key;

/// Describes how an order was paid, or the state of its payment.
pub fn describe_payment(texts: Texts, order: &Order) -> String {
    let key = match &order.payment {
        PaymentStatus::Free if order.replacement().is_some() => "exchange-paid-by-credit",
        PaymentStatus::Free if order.total > 0 => "invoicing-tender-gift-card",
        PaymentStatus::Free => "payment-free",
        _ if order.awaits_transfer() => "bank-transfer-awaited",
        _ if order.has_missed_transfer() => "bank-transfer-ended",
        PaymentStatus::Pending => "payment-pending",
        PaymentStatus::ActionRequired { .. } => "payment-action-required",
        PaymentStatus::Captured { .. } if order.is_paid_at_counter() => till_payment_key(order),
        PaymentStatus::Captured { .. } if order.is_imported() => "payment-imported",
        PaymentStatus::Captured { .. } if order.is_paid_by_transfer() => "payment-transferred",
        PaymentStatus::Captured { .. } => "payment-captured",
        PaymentStatus::Invoiced => "payment-invoiced",
        PaymentStatus::Declined { .. } => return texts.t("order-declined").into_owned(),
    };
    with_card_part(texts, order, texts.t(key).into_owned())
}
