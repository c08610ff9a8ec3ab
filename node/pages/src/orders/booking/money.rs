//! The section of the booking page that has a purchase's amounts, payments and refunds.

use marquee_ledger::Order;
use marquee_ledger::money::granting_orders;
use marquee_ledger::orders::order::{Refund, RefundStatus};
use marquee_services::problem::Problem;
use marquee_texts::FormattedTime;
use marquee_views::orders::donations::{donation_line, donation_note_lines, open_donation};
use marquee_views::orders::order_summary::OrderSummary;
use marquee_views::orders::purchase_details::{ItemState, PurchaseDetails, PurchaseItem};
use marquee_views::orders::purchase_summary::PurchaseSummary;
use marquee_views::payments::status_text::describe_payment;

use super::access::OpenedPurchase;
use crate::payments::notices::{RefundView, refund_view};
use crate::site::page_context::PageContext;

/// The data of `booking_money.html`.
pub(super) struct MoneySection {
    pub(crate) placed: FormattedTime,
    /// How the checkout was paid.
    pub(crate) payment: String,
    /// The checkout as it was placed.
    pub(crate) summary: OrderSummary,
    /// The seller's text for a donation that was not refunded.
    pub(crate) donation_note: Vec<String>,
    pub(crate) is_tax_recorded: bool,
    /// Each with the name of its item.
    pub(crate) refunds: Vec<(RefundView, Option<String>)>,
    /// Every payment with the totals. `None` if that adds nothing to the checkout's payment.
    pub(crate) history: Option<PurchaseSummary>,
}

impl MoneySection {
    pub(crate) fn new(page_context: &PageContext, purchase: &OpenedPurchase) -> Result<Self, Problem> {
        let app = &page_context.app;
        let texts = page_context.texts();
        let first = purchase.details.item(purchase.details.id).ok_or_else(|| Problem::not_found("order"))?;
        let order = &first.order;
        let paid = &purchase.paid_orders;
        let together = page_context.app.selling.checkout_orders(order)?;
        let taxes = app.selling.tax_descriptions(&first.performance);
        let summary = if together.len() > 1 {
            OrderSummary::for_orders(texts, &together, order.currency, &taxes)
        } else {
            OrderSummary::for_purchase(texts, &app.selling.purchase_view(order)?, &taxes)
        };
        let mut donation_note = Vec::new();
        for donor in paid.iter().filter(|paid| donation_line(paid).is_some() && !paid.is_unpaid_transfer()) {
            if open_donation(&app.selling.purchase_view(donor)?) > 0 {
                donation_note.extend(donation_note_lines(app, texts, donor));
            }
        }
        let history = PurchaseSummary::new(app, texts, order, paid)?;
        let has_history = paid.len() > together.len()
            || history.payments.len() > 1
            || purchase.has_separate_invoices()
            || paid.iter().any(|order| order.paid_by_cards() > 0 || !order.refunds.is_empty());
        Ok(Self {
            placed: texts.format_time(order.placed_at_ms, &first.performance.zone, app.now_ms()),
            payment: describe_payment(texts, together.first().unwrap_or(order)),
            summary,
            donation_note,
            is_tax_recorded: order.pricing.is_some(),
            refunds: purchase_refunds(paid, &purchase.details)
                .into_iter()
                .filter_map(|(payer, refund, item)| Some((refund_view(texts, payer, refund)?, item)))
                .collect(),
            history: has_history.then_some(history),
        })
    }
}

/// Returns the refunds of a purchase's `orders`, oldest first. Each comes with the order whose payment it draws on, and
/// with the name of the item that it is for, if `purchase` has several.
pub(crate) fn purchase_refunds<'o>(
    orders: &'o [Order],
    purchase: &PurchaseDetails,
) -> Vec<(&'o Order, &'o Refund, Option<String>)> {
    let mut refunds = Vec::new();
    for payer in orders.iter().filter(|payer| !payer.refunds.is_empty()) {
        for (refund, order) in payer.refunds.iter().zip(granting_orders(payer, orders)) {
            // A refund at the gateway, or of a failed checkout, is about the whole payment.
            let is_for_item =
                purchase.items.len() > 1 && !matches!(refund.status, RefundStatus::AtGateway { .. });
            let item = purchase.item(order).filter(|item| is_for_item && item.state != ItemState::Failed);
            refunds.push((payer, refund, item.map(PurchaseItem::label)));
        }
    }
    refunds.sort_by_key(|(_payer, refund, _item)| refund.requested_at_ms);
    refunds
}
