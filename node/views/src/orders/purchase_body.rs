//! JSON representation of the purchase that an order belongs to.

use marquee_ledger::ids::CardId;
use marquee_ledger::money::{Item, OrderAccount, Purchase};
use marquee_ledger::orders::purchase::PurchaseRecord;
use marquee_ledger::{BookingNumber, Currency, Order, OrderId, OrderKind, PerformanceId, TicketId};
use marquee_services::orders::view::order_status_name;
use serde::Serialize;
use utoipa::ToSchema;

use crate::references::MoneyBody;

/// The orders that exchanges link, and their payments.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = PurchaseRecord)]
pub struct PurchaseBody {
    /// Id of the first order, which identifies the purchase.
    #[schema(value_type = String)]
    id: OrderId,
    /// The orders, oldest first.
    bookings: Vec<PurchaseOrderBody>,
    /// The money that was paid and refunded, by order. Refunds that are still owed are not listed.
    payments: Vec<PurchasePaymentBody>,
    /// The sum of each order's payments by tender, oldest first. Omitted during an upgrade from `a98196b`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    tenders: Vec<PurchaseTenderBody>,
    /// The payments from gift cards and passes, followed by the refunds to them and to credit. Omitted if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    gift_cards: Vec<PurchaseCardAmount>,
}

/// An amount that a gift card, credit or pass paid or got.
#[derive(Debug, Serialize, ToSchema)]
struct PurchaseCardAmount {
    /// Id of the card.
    id: String,
    /// The amount. It is negative for a refund.
    amount: MoneyBody,
    /// Whether the refund created the card, as credit. Omitted if not.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_credit: bool,
}

/// An order of a purchase.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = PurchaseOrder)]
struct PurchaseOrderBody {
    /// Unique id of the order.
    #[schema(value_type = String)]
    id: OrderId,
    /// The booking number.
    number: String,
    /// `booked`, or `cancelled` once all of its tickets are canceled or exchanged.
    status: &'static str,
    /// The performance.
    #[schema(value_type = String)]
    performance_id: PerformanceId,
    /// Total price, including the credit of exchanged tickets.
    total: MoneyBody,
    /// The state of the order's `lines`, in the same sequence. Omitted during an upgrade from `a98196b`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    lines: Vec<PurchaseLineBody>,
}

/// One movement of money in a purchase.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = PurchasePayment)]
struct PurchasePaymentBody {
    /// The order that the payment belongs to.
    #[schema(value_type = String)]
    booking_id: OrderId,
    /// The name of the gateway, `bank_transfer`, or the means of payment at a till: `cash`, `card` or `invoice`.
    /// Gift cards, credit and passes have `gift_card`.
    method: String,
    /// The amount. It is negative for a refund or chargeback.
    amount: MoneyBody,
}

/// The money that one order took through one tender.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = PurchaseTender)]
struct PurchaseTenderBody {
    /// The order that took the payment.
    #[schema(value_type = String)]
    booking_id: OrderId,
    /// The means of payment, such as `gateway`, `cash`, `terminal`, `bank` or `reseller`.
    tender: &'static str,
    /// The money that arrived, minus paid refunds and chargebacks.
    amount: MoneyBody,
}

/// The current state of an order line.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = PurchaseLine)]
struct PurchaseLineBody {
    /// `ticket`, `ticket_fee`, `order_fee`, `add_on` or `donation`.
    kind: &'static str,
    /// Id of the gift card or pass that a `ticket` line sells. Omitted for an admission.
    #[serde(skip_serializing_if = "Option::is_none")]
    gift_card_id: Option<String>,
    /// The name of the fee, add-on, cause or discount; may be empty.
    name: String,
    /// The ticket that the line belongs to.
    #[schema(value_type = Option<String>)]
    ticket_id: Option<TicketId>,
    /// Whether the line is sold and not canceled. An add-on or donation can outlive the tickets of its own order.
    active: bool,
    /// The price after refunds, or the retained part of a canceled line. No more than this can be refunded.
    open_amount: MoneyBody,
}

/// The amounts that a lost dispute left for staff to decide about.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ChargebackBalance)]
pub struct ChargebackBalanceBody {
    /// The part of the chargeback that no canceled ticket covers. Record its payment or write it off, like an invoice.
    unpaid: MoneyBody,
    /// The part of the canceled tickets' price that the bank did not return. Refund it, or keep it with a write-off.
    remainder: MoneyBody,
}

impl PurchaseBody {
    /// `totals` is `None` below feature level 15.
    pub fn new(record: PurchaseRecord, totals: Option<&Purchase>, currency: Currency) -> Self {
        let bookings = record.orders.iter().map(|order| {
            let account = totals.and_then(|totals| totals.account(order.id));
            PurchaseOrderBody {
                id: order.id,
                number: BookingNumber::from(order.id).to_string(),
                status: order_status_name(order.status),
                performance_id: order.performance,
                total: MoneyBody::new(order.total, currency),
                lines: account.map_or_else(Vec::new, |account| render_lines(order, account)),
            }
        });
        let payments = record.payments.into_iter().map(|payment| PurchasePaymentBody {
            booking_id: payment.order,
            method: payment.method,
            amount: MoneyBody::new(payment.amount, currency),
        });
        let tenders =
            totals.into_iter().flat_map(|totals| &totals.payments).map(|payment| PurchaseTenderBody {
                booking_id: payment.order,
                tender: payment.tender.name(),
                amount: MoneyBody::new(payment.held, currency),
            });
        let cards = totals.into_iter().flat_map(|totals| {
            let paid = totals.card_payments.iter().map(|payment| (payment.card, payment.amount, false));
            paid.chain(
                totals.card_refunds.iter().map(|refund| (refund.card, -refund.amount, refund.is_credit)),
            )
        });
        Self {
            id: record.id,
            gift_cards: cards
                .map(|(id, amount, is_credit)| PurchaseCardAmount {
                    is_credit,
                    id: id.to_string(),
                    amount: MoneyBody::new(amount, currency),
                })
                .collect(),
            bookings: bookings.collect(),
            payments: payments.collect(),
            tenders: tenders.collect(),
        }
    }
}

impl ChargebackBalanceBody {
    /// Returns `None` unless a chargeback has left the order with a balance.
    pub fn for_account(account: Option<&OrderAccount>, currency: Currency) -> Option<Self> {
        account.filter(|account| account.has_chargeback_balance()).map(|account| Self {
            unpaid: MoneyBody::new(account.charged_back, currency),
            remainder: MoneyBody::new(account.remainder(), currency),
        })
    }
}

fn render_lines(order: &Order, account: &OrderAccount) -> Vec<PurchaseLineBody> {
    let lines = account.lines.iter().enumerate().map(|(index, line)| PurchaseLineBody {
        // Released clients know no other kinds.
        kind: if line.item == Item::StoredValue { "ticket" } else { line.item.name() },
        gift_card_id: line
            .ticket
            .filter(|_ticket| order.kind() == OrderKind::GiftCardSale)
            .map(|ticket| CardId::sold_as(order.id.ticket(ticket)).to_string()),
        name: order.lines().get(index).map_or_else(String::new, |ordered| ordered.name.clone()),
        ticket_id: line.ticket.map(|ticket| order.id.ticket(ticket)),
        active: line.is_sold,
        open_amount: MoneyBody::new(line.open().gross(), order.currency),
    });
    lines.collect()
}
