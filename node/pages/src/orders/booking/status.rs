//! The status of an order in words.

use std::borrow::Cow;

use marquee_ledger::Order;
use marquee_ledger::money::EXCHANGE_REFUND_REASON;
use marquee_ledger::orders::order::{OrderStatus, PaymentStatus};
use marquee_services::orders::view::OrderView;
use marquee_services::problem::hashed_text;
use marquee_services::refunds::use_cases::{CANCELLED_BY_BUYER, CANCELLED_BY_ORGANIZER};
use marquee_texts::Texts;
use marquee_views::orders::purchase_details::PurchaseDetails;
use marquee_views::payments::failure_text::has_failed_payment;

/// A status badge.
pub(crate) struct StatusBadge {
    /// Stable machine-readable name.
    pub(crate) key: &'static str,
    /// Translated label.
    pub(crate) name: Cow<'static, str>,
    /// CSS class.
    pub(crate) kind: &'static str,
}

/// Returns the status badge of an order.
pub(crate) fn order_status_badge(texts: Texts, order: &Order) -> StatusBadge {
    let (name, kind) = match order.status {
        OrderStatus::AwaitingPayment => ("order-awaiting-payment", "warn"),
        OrderStatus::Expired if !has_failed_payment(order) => ("order-lapsed", "warn"),
        OrderStatus::Booked => ("order-booked", "good"),
        OrderStatus::Expired | OrderStatus::Declined => ("order-declined", "bad"),
        OrderStatus::Unfulfilled => ("order-unfulfilled", "bad"),
        OrderStatus::Cancelled if OrderView::new(order).is_exchanged => ("exchange-status", ""),
        OrderStatus::Cancelled => ("order-cancelled", "bad"),
    };
    StatusBadge { key: OrderView::new(order).status, name: texts.t(name), kind }
}

/// Translates the reason for a cancellation or refund. Reasons are stored verbatim, and only a few have translations.
pub(crate) fn translate_reason(texts: Texts, words: &str) -> String {
    let key = match words {
        EXCHANGE_REFUND_REASON => "exchange-refund-reason",
        CANCELLED_BY_BUYER => "cancelled-by-buyer",
        CANCELLED_BY_ORGANIZER => "cancelled-by-organizer",
        _others => return hashed_text::display(words),
    };
    texts.t(key).into_owned()
}

/// Returns the heading of a purchase's page.
pub(super) fn headline(texts: Texts, purchase: &PurchaseDetails) -> String {
    let leading = purchase.leading_item();
    let order = &leading.order;
    let key = match order.status {
        OrderStatus::Booked | OrderStatus::Cancelled
            if purchase.items.iter().any(|item| item.kind.is_in_package()) =>
        {
            return purchase.title.clone();
        }
        OrderStatus::Booked if leading.date.is_some() => "your-tickets",
        OrderStatus::Booked => "card-sale-headline",
        OrderStatus::AwaitingPayment if order.awaits_transfer() => "bank-transfer-headline",
        OrderStatus::AwaitingPayment => match order.payment {
            PaymentStatus::ActionRequired { .. } => "one-more-step",
            PaymentStatus::Pending
            | PaymentStatus::Free
            | PaymentStatus::Captured { .. }
            | PaymentStatus::Invoiced
            | PaymentStatus::Declined { .. } => "paying",
        },
        OrderStatus::Expired if !has_failed_payment(order) => "still-waiting",
        OrderStatus::Expired | OrderStatus::Declined => "not-paid",
        OrderStatus::Unfulfilled => "seats-were-gone",
        OrderStatus::Cancelled if OrderView::new(order).is_exchanged => "exchange-headline",
        OrderStatus::Cancelled => "cancelled-booking",
    };
    texts.t(key).into_owned()
}
