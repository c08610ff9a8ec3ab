//! The section of the booking page that has a purchase's amounts, payments and refunds.

use marquee_ledger::money::granting_orders;
use marquee_ledger::orders::order::{OrderStatus, Refund, RefundStatus};
use marquee_ledger::{Order, OrderId};
use marquee_services::problem::Problem;
use marquee_texts::FormattedTime;
use marquee_views::orders::donations::{donation_line, donation_note_lines, open_donation};
use marquee_views::orders::order_summary::{OrderSummary, SummaryRow};
use marquee_views::orders::purchase_details::{ItemState, PurchaseDetails, PurchaseItem};
use marquee_views::orders::purchase_summary::PurchaseSummary;
use marquee_views::payments::status_text::describe_payment;

use super::access::OpenedPurchase;
use crate::payments::notices::{RefundView, refund_view};
use crate::site::page_context::PageContext;

/// The data of `booking_money.html`. The total of `summary`, the `exchanges`, the deducted `refunds` and the `adjustment`
/// add up to the totals of `history`.
pub(super) struct MoneySection {
    pub(crate) placed: FormattedTime,
    /// How the checkout was paid.
    pub(crate) payment: String,
    /// The checkout as it was placed.
    pub(crate) summary: OrderSummary,
    /// The seller's text for a donation that was not refunded.
    pub(crate) donation_note: Vec<String>,
    pub(crate) is_tax_recorded: bool,
    /// The [amounts of exchanges](exchange_amounts), each with the name of its item.
    pub(crate) exchanges: Vec<(SummaryRow, Option<String>)>,
    /// Each with the name of its item.
    pub(crate) refunds: Vec<(RefundView, Option<String>)>,
    /// The changes without a line of their own, such as a reduced invoice or cash rounding.
    pub(crate) adjustment: Option<SummaryRow>,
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
        let mut listed: i64 =
            if together.len() > 1 { together.iter().map(|order| order.total).sum() } else { order.total };
        let row = |key: &str, amount: i64| {
            let sign = if amount < 0 { "−" } else { "" };
            SummaryRow {
                label: texts.t(key).into_owned(),
                amount: format!("{sign}{}", texts.money(amount.abs(), order.currency)),
            }
        };
        let mut exchanges = Vec::new();
        for (key, amount, item) in exchange_amounts(order, paid) {
            listed += amount;
            let item = item.and_then(|id| purchase.details.item(id));
            exchanges.push((row(key, amount), item.map(PurchaseItem::label)));
        }
        let mut refunds = Vec::new();
        for (payer, refund, item) in purchase_refunds(paid, &purchase.details) {
            let Some(view) = refund_view(texts, payer, refund) else { continue };
            if view.is_deducted {
                listed -= refund.amount;
            }
            refunds.push((view, item));
        }
        // The total of an order that was never booked is not owed.
        let was_booked = matches!(order.status, OrderStatus::Booked | OrderStatus::Cancelled);
        let rest = history.final_amount - listed;
        let adjustment = (was_booked && rest != 0).then(|| {
            let is_reduction = rest < 0 && paid.iter().any(Order::is_on_invoice);
            row(if is_reduction { "purchase-invoice-reduced" } else { "purchase-adjustment" }, rest)
        });
        let has_history = has_history || adjustment.is_some() || !exchanges.is_empty();
        Ok(Self {
            placed: texts.format_time(order.placed_at_ms, &first.performance.zone, app.now_ms()),
            payment: describe_payment(texts, together.first().unwrap_or(order)),
            summary,
            donation_note,
            is_tax_recorded: order.pricing.is_some(),
            exchanges,
            refunds,
            adjustment,
            history: has_history.then_some(history),
        })
    }
}

/// Returns the amounts that exchanges add to the total of the `first` visible order, each with the key of its label and
/// the order that it is for. If `first` is itself an exchange, they begin with its credit and the original checkout.
fn exchange_amounts(first: &Order, paid: &[Order]) -> Vec<(&'static str, i64, Option<OrderId>)> {
    let mut amounts = Vec::new();
    if let Some(replaced) = first.completed_replacement() {
        let original = paid.iter().filter(|other| other.replacement().is_none());
        amounts.push(("exchange-paid-by-credit", -replaced.credit, None));
        amounts.push(("purchase-original-order", original.map(|other| other.total).sum::<i64>(), None));
    }
    for new in paid.iter().filter(|other| other.id != first.id) {
        let extra = new.completed_replacement().map_or(0, |replaced| new.total - replaced.credit);
        amounts.push(("exchange-refund-reason", extra, Some(new.id)));
    }
    amounts.retain(|(_key, amount, _order)| *amount != 0);
    amounts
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
