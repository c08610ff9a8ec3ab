//! The order lines in a `booking.paid` webhook.
//!
//! Lines never change, so they are read when the webhook is sent instead of being copied into every delivery.

use std::time::Duration;

use marquee_cluster::replica::Replica;
use marquee_ledger::Order;
use marquee_ledger::pricing::{OrderLine, TaxTotal, tax_totals};
use marquee_state::webhooks::{WebhookEvent, WebhookEventType};
use marquee_webhooks::{Amount, BookingPrices, PayloadLine, PayloadTaxTotal};

use crate::tickets::wallets::fetch_orders;

/// An offline box office must not hold up its organizer's webhooks for longer than this.
const READ_TIMEOUT: Duration = Duration::from_secs(2);

/// Returns `None` for other events, if the order has no lines, or if its venue does not respond.
pub(super) async fn fetch_prices(replica: &Replica, event: &WebhookEvent) -> Option<BookingPrices> {
    let id = event.order.filter(|_order| event.kind == WebhookEventType::BookingPaid)?;
    let Ok(Ok(orders)) = tokio::time::timeout(READ_TIMEOUT, fetch_orders(replica, vec![id])).await else {
        tracing::warn!(order = %id, "failed to read an order; sending its webhook without lines");
        return None;
    };
    booking_prices(orders.first()?)
}

fn booking_prices(order: &Order) -> Option<BookingPrices> {
    let pricing = order.pricing.as_deref()?;
    let money = |amount| Amount { amount, currency: order.currency.to_string() };
    let line = |line: &OrderLine| PayloadLine {
        kind: line.kind.name(),
        name: (!line.name.is_empty()).then(|| line.name.clone()),
        ticket_index: line.ticket(),
        key: line.add_on().map(|(key, _quantity)| key.to_owned()),
        quantity: line.add_on().map_or(1, |(_key, quantity)| quantity),
        list_price: money(line.list_price),
        discount: money(line.discount),
        net: money(line.net),
        tax: money(line.tax),
        total: money(line.amount()),
        tax_rate_percent: line.tax_rate.map(|rate| rate.to_string()),
    };
    let sum = |sum: TaxTotal| PayloadTaxTotal {
        rate_percent: sum.rate.map(|rate| rate.to_string()),
        net: money(sum.net),
        tax: money(sum.tax),
    };
    Some(BookingPrices {
        net: money(order.total - pricing.tax_amount()),
        tax: money(pricing.tax_amount()),
        tax_totals: tax_totals(&pricing.lines).into_iter().map(sum).collect(),
        promo_code: pricing.code.as_ref().map(|used| used.code.clone()),
        lines: pricing.lines.iter().map(line).collect(),
    })
}
