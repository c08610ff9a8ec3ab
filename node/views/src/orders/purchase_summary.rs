//! The summary of a purchase that the till, the back office, support and the buyer all see.

use std::collections::BTreeMap;

use marquee_http::App;
use marquee_ledger::ids::CardId;
use marquee_ledger::money::Purchase;
use marquee_ledger::money::currency::PostingAccount;
use marquee_ledger::orders::history::{Actor, OrderAction};
use marquee_ledger::orders::purchase::TillMethod;
use marquee_ledger::{BookingNumber, Order, OrderId};
use marquee_services::orders::history::{is_dispute_posting, sum};
use marquee_services::problem::Problem;
use marquee_texts::Texts;
use serde::Serialize;
use utoipa::ToSchema;

use super::purchase_details::{ItemState, PurchaseDetails};
use crate::catalog::display_text::{format_seat_with_kind, title_with_formats};
use crate::catalog::start_text::format_start;
use crate::gift_cards::wording::{card_label, refund_label};
use crate::packages::pass_wording::pass_key;

/// The current tickets and the money of a purchase, worded in the request's language.
#[derive(Debug, Serialize, ToSchema)]
pub struct PurchaseSummary {
    /// The bookings that have valid tickets, oldest first. Empty if the purchase has only one booking.
    pub bookings: Vec<CurrentBooking>,
    /// Every payment, paid refund, chargeback and reversal, oldest first.
    pub payments: Vec<PurchaseAmount>,
    /// The sum of the payments, followed by the amounts that either side still owes.
    pub totals: Vec<PurchaseAmount>,
    /// The sum of the payments once both sides have paid what they owe, in minor units.
    #[serde(skip)]
    pub final_amount: i64,
}

/// A booking of a purchase with its valid tickets.
#[derive(Debug, Serialize, ToSchema)]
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
pub struct PurchaseAmount {
    /// The kind of amount, such as "Refund".
    pub label: String,
    /// The means of payment, and the time if it is known. Empty for a total.
    pub detail: String,
    /// The formatted amount with its currency.
    pub amount: String,
    /// The gift card or pass that paid or got the amount.
    #[serde(skip)]
    pub card: Option<CardId>,
}

/// Money that the seller received, or returned if the amount is negative. `kind` and `method` are message keys.
struct Movement {
    kind: &'static str,
    method: &'static str,
    at_ms: Option<u64>,
    amount: i64,
    /// A gift card or pass, whose label replaces `method`.
    card: Option<(CardId, String)>,
    /// The performance whose invoice the money is for, if the purchase has several invoices.
    invoice: Option<String>,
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
            card: None,
        };
        let mut summary =
            Self { bookings: Vec::new(), payments: Vec::new(), totals: Vec::new(), final_amount: 0 };
        for order in orders {
            if orders.len() > 1 && order.valid_tickets().next().is_some() {
                summary.bookings.extend(CurrentBooking::new(app, texts, order)?);
            }
        }
        let performance = app.selling.performance_details_or_draft(viewed.performance);
        let mut lines = orders.iter().flat_map(|order| &order.postings).flat_map(|posting| &posting.lines);
        let view = lines
            .any(|line| line.0 == PostingAccount::Bank)
            .then(|| app.selling.purchase_view(viewed))
            .transpose()?;
        let state = view.as_ref().and_then(|view| view.state());
        let mut moved = Vec::<Movement>::new();
        let has_separate_invoices = orders.iter().any(Order::has_own_invoice);
        for order in orders {
            let cards = state.map_or_else(Vec::new, |state| card_movements(texts, &state.purchase, order));
            let invoiced = if has_separate_invoices { CurrentBooking::new(app, texts, order)? } else { None };
            let invoice = invoiced.map(|booking| booking.performance);
            let own = movements(order, cards).into_iter();
            moved.extend(own.map(|movement| Movement { invoice: invoice.clone(), ..movement }));
        }
        moved.sort_by_key(|movement| movement.at_ms);
        for movement in &moved {
            let (card, label) = movement.card.clone().unzip();
            let mut detail = vec![label.unwrap_or_else(|| texts.t(movement.method).into_owned())];
            if let Some((at_ms, performance)) = movement.at_ms.zip(performance.as_ref()) {
                detail.push(texts.format_time(at_ms, &performance.zone, app.now_ms()).text);
            }
            detail.extend(movement.invoice.clone());
            summary
                .payments
                .push(PurchaseAmount { card, ..row(movement.kind, detail.join(" · "), movement.amount) });
        }
        let paid: i64 = moved.iter().map(|movement| movement.amount).sum();
        summary.totals.push(row("purchase-net-paid", String::new(), paid));
        let unpaid: i64 = orders.iter().map(Order::open_amount).sum();
        let owed: i64 = orders.iter().map(|order| -order.balance(PostingAccount::Owed)).sum();
        summary.final_amount = paid + unpaid.max(0) - owed.max(0);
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
                .map(|(_index, ticket)| format_seat_with_kind(texts, &hall, ticket.place.place))
                .collect(),
            href: None,
        }))
    }
}

/// Describes a purchase's kind and size for staff, as in "Season ticket · 4 dates · 1 canceled". It is empty for an
/// ordinary purchase of one date.
#[must_use]
pub fn outline(texts: Texts, purchase: &PurchaseDetails) -> String {
    let mut dates = BTreeMap::new();
    for item in purchase.items.iter().filter(|item| item.date.is_some() && item.state != ItemState::Exchanged)
    {
        let state = dates.entry(item.order.performance).or_insert(item.state);
        *state = item.state.min(*state);
    }
    let is_canceled =
        |state: &&ItemState| matches!(state, ItemState::Canceled | ItemState::PerformanceCanceled);
    let canceled = dates.values().filter(is_canceled).count();
    let mut parts = Vec::new();
    if purchase.items.iter().any(|item| item.kind.is_in_package()) {
        parts.push(texts.t(pass_key("season-ticket", purchase.is_pass())).into_owned());
    }
    if dates.len() > 1 {
        parts.push(texts.count("org-purchase-dates", dates.len()));
    }
    if (1..dates.len()).contains(&canceled) {
        parts.push(texts.count("org-purchase-canceled", canceled));
    }
    parts.join(" · ")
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

/// Returns an order's payments from cards and refunds to them. A refund has the time of its request.
fn card_movements(texts: Texts, purchase: &Purchase, order: &Order) -> Vec<Movement> {
    let mut moved = Vec::new();
    for payment in purchase.card_payments.iter().filter(|payment| payment.order == order.id) {
        let card = Some((payment.card, card_label(texts, &payment.suffix, payment.visits.len())));
        moved.push(Movement { card, ..Movement::new("", None, payment.amount) });
    }
    for refund in purchase.card_refunds.iter().filter(|refund| refund.order == order.id) {
        let card = Some((refund.card, refund_label(texts, purchase, refund)));
        let at_ms = order.refunds.get(usize::from(refund.refund.0)).map(|refund| refund.requested_at_ms);
        moved.push(Movement { card, ..Movement::new("", at_ms, -refund.amount) });
    }
    moved
}

fn movements(order: &Order, mut cards: Vec<Movement>) -> Vec<Movement> {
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
                // Postings have the money of cards in the same account as transfers.
                let mut rest = amount;
                while let Some(index) = cards.iter().position(|card| card.is_part_of(rest, posting.at_ms)) {
                    rest -= cards[index].amount;
                    moved.push(Movement { at_ms: Some(posting.at_ms), ..cards.remove(index) });
                }
                moved.extend((rest != 0).then(|| Movement::settlement(order, posting.at_ms, rest)));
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
        Self {
            kind: if amount < 0 { "refund" } else { "payment" },
            method,
            at_ms,
            amount,
            card: None,
            invoice: None,
        }
    }

    fn is_part_of(&self, amount: i64, at_ms: u64) -> bool {
        (amount.min(0)..=amount.max(0)).contains(&self.amount) && self.at_ms <= Some(at_ms)
    }

    /// Describes money that staff recorded after the sale. The remark of the same change tells who did what.
    fn settlement(order: &Order, at_ms: u64, amount: i64) -> Self {
        let mut movement = Self::new("purchase-by-transfer", Some(at_ms), amount);
        for (_at_ms, remark) in order.remarks().filter(|(remarked_ms, _remark)| *remarked_ms == at_ms) {
            if matches!(remark.actor, Some(Actor::Clerk { .. })) {
                movement.method = "purchase-at-till";
            } else if amount < 0 && remark.action == OrderAction::InvoicePaid(amount) {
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
