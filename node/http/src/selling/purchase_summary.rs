//! The summary of a purchase that the till, the back office, support and the buyer all see.

use marquee_ledger::commerce::{PurchaseView, Tender};
use marquee_ledger::money::PostingAccount;
use marquee_ledger::order::BANK_TRANSFER_GATEWAY;
use marquee_ledger::purchase::PurchaseRecord;
use marquee_ledger::{BookingNumber, Order, OrderId};
use marquee_texts::Texts;
use serde::Serialize;
use utoipa::ToSchema;

use crate::api::display_text::{format_seat, title_with_formats};
use crate::api::start_text::format_start;
use crate::{App, Problem};

/// The current tickets and the money of a purchase, worded in the request's language.
#[derive(Debug, Serialize, ToSchema)]
#[non_exhaustive]
pub struct PurchaseSummary {
    /// The bookings that have valid tickets, oldest first. Empty if the purchase has only one booking.
    pub bookings: Vec<CurrentBooking>,
    /// Every payment, paid refund, chargeback and reversal, by booking.
    pub payments: Vec<PurchaseAmount>,
    /// The sum of the payments, followed by the amounts that either side still owes.
    pub totals: Vec<PurchaseAmount>,
}

/// A booking of a purchase with its valid tickets.
#[derive(Debug, Serialize, ToSchema)]
#[non_exhaustive]
pub struct CurrentBooking {
    /// Unique id of the booking.
    #[schema(value_type = String)]
    pub id: OrderId,
    /// The short booking number.
    pub number: String,
    /// The title and start of the performance.
    pub performance: String,
    /// The seat or area of each valid ticket.
    pub seats: Vec<String>,
    /// The booking's URL, if a page links to it.
    #[serde(skip)]
    pub href: Option<String>,
}

/// A labeled amount in the summary of a purchase.
#[derive(Debug, Serialize, ToSchema)]
#[non_exhaustive]
pub struct PurchaseAmount {
    /// The kind of amount, and the means of payment.
    pub label: String,
    /// The formatted amount with its currency.
    pub amount: String,
}

impl PurchaseSummary {
    /// Summarizes those `orders` of a purchase that the reader may see.
    ///
    /// # Errors
    /// If a seat map cannot be read.
    pub fn new(
        app: &App,
        texts: Texts,
        purchase: &PurchaseView<'_>,
        orders: &[Order],
    ) -> Result<Self, Problem> {
        let row = |label: String, amount: i64| PurchaseAmount {
            label,
            amount: texts.money(amount, purchase.order().currency),
        };
        let mut summary = Self { bookings: Vec::new(), payments: Vec::new(), totals: Vec::new() };
        let mut paid = 0;
        for order in orders {
            if orders.len() > 1 && order.valid_tickets().next().is_some() {
                summary.bookings.extend(CurrentBooking::new(app, texts, order)?);
            }
            for (method, amount) in movements(order) {
                let kind = if amount < 0 { "purchase-money-out" } else { "purchase-money-in" };
                let method = texts.t(method_key(purchase, order, &method));
                summary.payments.push(row(format!("{} · {method}", texts.t(kind)), amount));
                paid += amount;
            }
        }
        summary.totals.push(row(texts.t("purchase-net-paid").into_owned(), paid));
        let unpaid: i64 = orders.iter().map(Order::open_amount).sum();
        let owed: i64 = orders.iter().map(|order| -order.balance(PostingAccount::Owed)).sum();
        for (key, amount) in [("purchase-unpaid", unpaid), ("purchase-owed", owed)] {
            if amount > 0 {
                summary.totals.push(row(texts.t(key).into_owned(), amount));
            }
        }
        Ok(summary)
    }
}

impl CurrentBooking {
    /// Returns `None` if this node's catalog lacks the performance.
    fn new(app: &App, texts: Texts, order: &Order) -> Result<Option<Self>, Problem> {
        let Some(details) = app.selling.performance_details_or_draft(order.performance) else {
            return Ok(None);
        };
        let hall = app.selling.seat_map(&details.performance)?;
        let start =
            format_start(texts, details.performance.schedule.starts_at_ms, &details.zone, app.now_ms());
        Ok(Some(Self {
            id: order.id,
            number: BookingNumber::from(order.id).to_string(),
            performance: format!("{}, {}", title_with_formats(texts, &details), start.text),
            seats: order
                .valid_tickets()
                .map(|(_index, ticket)| format_seat(texts, &hall, ticket.place.place))
                .collect(),
            href: None,
        }))
    }
}

/// Returns the method and amount of each movement of an order's money.
fn movements(order: &Order) -> Vec<(String, i64)> {
    let payments = PurchaseRecord::from_orders(order.id, vec![order.clone()]).payments;
    let mut movements: Vec<_> = payments.into_iter().map(|paid| (paid.method, paid.amount)).collect();
    // The record of an order with till payments lists nothing else.
    if !order.till_payments().is_empty() {
        movements.push((BANK_TRANSFER_GATEWAY.to_owned(), order.balance(PostingAccount::Bank)));
    }
    movements.retain(|(_method, amount)| *amount != 0);
    movements
}

fn method_key(purchase: &PurchaseView<'_>, order: &Order, method: &str) -> &'static str {
    match method {
        "cash" => "counter-cash",
        "card" => "counter-card",
        "invoice" | BANK_TRANSFER_GATEWAY => {
            // A till can settle these too. Only the purchase records the tenders, and only as sums.
            let payments = purchase.state().into_iter().flat_map(|state| &state.purchase.payments);
            let tenders: Vec<Tender> = payments
                .filter(|payment| payment.order == order.id)
                .map(|payment| payment.tender)
                .filter(|tender| !matches!(tender, Tender::Gateway | Tender::Elsewhere))
                .collect();
            match tenders.as_slice() {
                [Tender::Cash] => "counter-cash",
                [Tender::Terminal] => "counter-card",
                [Tender::Bank] => "purchase-by-transfer",
                [] | [Tender::Reseller] if method == "invoice" => "counter-invoice",
                _several => "purchase-by-transfer-or-till",
            }
        }
        _ if order.is_imported() => "purchase-elsewhere",
        _gateway => "purchase-online",
    }
}
