//! The summary of a purchase that the till, the back office, support and the buyer all see.

use marquee_ledger::history::{Actor, OrderAction};
use marquee_ledger::money::PostingAccount;
use marquee_ledger::purchase::TillMethod;
use marquee_ledger::{BookingNumber, Order, OrderId};
use marquee_services::selling::order_history::{is_dispute_posting, sum};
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
    /// Every payment, paid refund, chargeback and reversal, oldest first.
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
    /// The kind of amount, such as "Refund".
    pub label: String,
    /// The means of payment, and the time if it is known. Empty for a total.
    pub detail: String,
    /// The formatted amount with its currency.
    pub amount: String,
}

/// Money that the seller received, or returned if the amount is negative. `kind` and `method` are message keys.
struct Movement {
    kind: &'static str,
    method: &'static str,
    at_ms: Option<u64>,
    amount: i64,
}

impl PurchaseSummary {
    /// Summarizes the purchase of the `viewed` order. `orders` are those of its orders that the reader may see.
    ///
    /// # Errors
    /// If a seat map cannot be read.
    pub fn new(app: &App, texts: Texts, viewed: &Order, orders: &[Order]) -> Result<Self, Problem> {
        let row = |key: &str, detail: String, amount: i64| PurchaseAmount {
            label: texts.t(key).into_owned(),
            detail,
            amount: texts.money(amount, viewed.currency),
        };
        let mut summary = Self { bookings: Vec::new(), payments: Vec::new(), totals: Vec::new() };
        for order in orders {
            if orders.len() > 1 && order.valid_tickets().next().is_some() {
                summary.bookings.extend(CurrentBooking::new(app, texts, order)?);
            }
        }
        let performance = app.selling.performance_details_or_draft(viewed.performance);
        let mut moved: Vec<Movement> = orders.iter().flat_map(movements).collect();
        moved.sort_by_key(|movement| movement.at_ms);
        for movement in &moved {
            let mut detail = vec![texts.t(movement.method).into_owned()];
            if let Some((at_ms, performance)) = movement.at_ms.zip(performance.as_ref()) {
                detail.push(texts.format_time(at_ms, &performance.zone, app.now_ms()).text);
            }
            summary.payments.push(row(movement.kind, detail.join(" · "), movement.amount));
        }
        let paid: i64 = moved.iter().map(|movement| movement.amount).sum();
        summary.totals.push(row("purchase-net-paid", String::new(), paid));
        let unpaid: i64 = orders.iter().map(Order::open_amount).sum();
        let owed: i64 = orders.iter().map(|order| -order.balance(PostingAccount::Owed)).sum();
        for (key, amount) in [("purchase-unpaid", unpaid), ("purchase-owed", owed)] {
            if amount > 0 {
                summary.totals.push(row(key, String::new(), amount));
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

/// Returns the message key for a box office payment method.
#[must_use]
pub fn till_payment_key(order: &Order) -> &'static str {
    match order.choice.method.as_str() {
        "cash" => "counter-cash",
        "card" => "counter-card",
        "split" => "counter-split",
        _invoice => "counter-invoice",
    }
}

fn movements(order: &Order) -> Vec<Movement> {
    let mut moved = Vec::<Movement>::new();
    // A split or rounded sale lists its tenders, without times. They replace its `Gateway` postings.
    for payment in order.till_payments() {
        let method = match payment.method {
            TillMethod::Cash => "counter-cash",
            TillMethod::Card => "counter-card",
        };
        moved.push(Movement::new(method, None, payment.amount));
    }
    for posting in &order.postings {
        for &(account, amount) in &posting.lines {
            if account == PostingAccount::Bank {
                moved.push(Movement::settlement(order, posting.at_ms, amount));
            } else if account == PostingAccount::Gateway && order.till_payments().is_empty() {
                // The time of an import is not the time of its payment.
                let at_ms = (!order.is_imported()).then_some(posting.at_ms);
                let mut movement = Movement::new(sale_method(order), at_ms, amount);
                let is_dispute =
                    sum(posting, PostingAccount::Chargebacks) != 0 || is_dispute_posting(order, posting);
                if amount < 0 && order.is_imported() {
                    // The import was undone.
                    movement.kind = "purchase-reversal";
                } else if amount < 0 && is_dispute {
                    movement.kind = "dispute-lost";
                } else if amount > 0 && moved.iter().any(|earlier| earlier.amount < 0) {
                    movement.kind = "purchase-returned";
                }
                moved.push(movement);
            }
        }
    }
    moved
}

impl Movement {
    const fn new(method: &'static str, at_ms: Option<u64>, amount: i64) -> Self {
        Self { kind: if amount < 0 { "refund" } else { "payment" }, method, at_ms, amount }
    }

    /// Describes money that staff recorded after the sale. The remark of the same change tells who did what.
    fn settlement(order: &Order, at_ms: u64, amount: i64) -> Self {
        let mut movement = Self::new("purchase-by-transfer", Some(at_ms), amount);
        for (_at_ms, remark) in order.remarks().filter(|(remarked_ms, _remark)| *remarked_ms == at_ms) {
            if matches!(remark.actor, Some(Actor::Clerk { .. })) {
                movement.method = "purchase-at-till";
            } else if amount < 0 && remark.deed == OrderAction::InvoicePaid(amount) {
                movement.kind = "purchase-reversal";
            }
        }
        movement
    }
}

fn sale_method(order: &Order) -> &'static str {
    if order.is_imported() {
        "purchase-elsewhere"
    } else if order.is_paid_at_counter() {
        till_payment_key(order)
    } else {
        "purchase-online"
    }
}
