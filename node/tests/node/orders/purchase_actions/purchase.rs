//! The test's record of a purchase: the state that the product must store and show.

use jiff::civil::Date;
use marquee_http::credentials::guest_tokens;
use marquee_ledger::ids::CardId;
use marquee_ledger::{BookingNumber, OrderId, TicketId};
use serde_json::Value;

use super::reading::dollars;
use super::table::Payment;
use super::theater::Theater;
use crate::box_office::expect_str;

pub(super) struct Purchase {
    pub(super) package: Option<&'static str>,
    pub(super) payment: Payment,
    /// `None` once the buyer's data is erased.
    pub(super) buyer: Option<Person>,
    /// The path of the link in the buyer's confirmation.
    pub(super) link: String,
    /// The items in the order of their sale.
    pub(super) items: Vec<Item>,
    pub(super) money: Money,
    /// The id of the gift card that paid.
    pub(super) paying_card: Option<String>,
    /// The id of next season's series.
    pub(super) next_sequence: Option<String>,
    /// Whether next season's series keeps seats for the buyer.
    pub(super) has_renewal: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Person {
    pub(super) name: String,
    pub(super) email: String,
}

/// The tickets for one performance, or a gift card.
#[derive(Clone)]
pub(super) struct Item {
    pub(super) order: OrderId,
    pub(super) title: &'static str,
    /// The id of the performance or of the card product.
    pub(super) performance: String,
    /// `None` for a gift card.
    pub(super) day: Option<Date>,
    /// The price of all its tickets, in cents.
    pub(super) price: i64,
    pub(super) tickets: Vec<Ticket>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Ticket {
    pub(super) id: TicketId,
    pub(super) row: String,
    pub(super) seat: String,
    pub(super) is_valid: bool,
    pub(super) is_used: bool,
    /// The e-mail address of the person who received the ticket by transfer.
    pub(super) holder: Option<String>,
    pub(super) attendee: Option<String>,
    /// The ticket's own code, if the buyer may use it. For a gift card that has its full value, the end of its code.
    pub(super) code: Option<String>,
    pub(super) series_code: Option<String>,
}

/// The amounts of a whole purchase, in cents.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Money {
    /// Refunds that the gateway has paid.
    pub(super) refunded: i64,
    /// Refunds that staff have yet to pay.
    pub(super) owed: i64,
    /// The unpaid part of the invoices.
    pub(super) due: i64,
    /// The balance of the gift card that paid.
    pub(super) card_balance: i64,
}

impl Purchase {
    pub(super) fn buyer(&self) -> &Person {
        self.buyer.as_ref().expect("the buyer is not erased")
    }

    pub(super) fn remove_attendees(&mut self) {
        for ticket in self.items.iter_mut().flat_map(|item| &mut item.tickets) {
            ticket.attendee = None;
        }
    }

    pub(super) fn total(&self) -> i64 {
        self.items.iter().map(|item| item.price).sum()
    }

    /// Returns the items that have a valid ticket, by date. A gift card comes last.
    pub(super) fn current_items(&self) -> Vec<&Item> {
        let mut items: Vec<&Item> = self.items.iter().filter(|item| item.is_current()).collect();
        items.sort_by_key(|item| item.day.unwrap_or(Date::MAX));
        items
    }

    /// Records that an item is canceled and refunded.
    pub(super) fn refund(&mut self, item: usize) {
        self.items[item].end();
        self.return_money(self.items[item].price);
    }

    /// Records that an amount returns the way it came.
    pub(super) fn return_money(&mut self, amount: i64) {
        match self.payment {
            Payment::Online | Payment::Link => self.money.refunded += amount,
            Payment::Cash | Payment::Elsewhere => self.money.owed += amount,
            Payment::Invoice => self.money.due -= amount,
            Payment::GiftCard => self.money.card_balance += amount,
        }
    }

    /// Returns the text with which an e-mail states a refund. An unpaid invoice is reduced instead.
    pub(super) fn refund_text(&self, amount: i64) -> String {
        if self.payment == Payment::Invoice { "invoice".to_owned() } else { dollars(amount) }
    }
}

impl Person {
    /// Returns a person whose name and e-mail address are no part of anyone else's.
    pub(super) fn new(theater: &Theater) -> Self {
        let number = theater.unique_number();
        Self { name: format!("Ada Guest{number:04}"), email: format!("guest{number:04}@example.com") }
    }
}

impl Item {
    pub(super) fn is_current(&self) -> bool {
        self.tickets.iter().any(|ticket| ticket.is_valid)
    }

    pub(super) fn end(&mut self) {
        for ticket in &mut self.tickets {
            ticket.is_valid = false;
            ticket.withhold_codes();
        }
    }

    pub(super) fn number(&self) -> String {
        BookingNumber::from(self.order).to_string()
    }

    /// Returns the day as pages and e-mails write it. It is empty for a gift card.
    pub(super) fn date(&self) -> String {
        self.day.map(|day| day.strftime("%b %-d, %Y").to_string()).unwrap_or_default()
    }

    /// Returns the path of the guest's link to this item's booking.
    pub(super) fn link(&self, theater: &Theater) -> String {
        format!("/bookings/{}?key={}", self.order, guest_tokens::encode(theater.order(self.order).secret))
    }

    pub(super) fn staff_path(&self) -> String {
        format!("/organizer/orders/{}", self.order)
    }

    /// Returns the item's booking as the API shows it to the seller.
    pub(super) async fn booking(&self, theater: &Theater) -> Value {
        theater.seller.get(&format!("bookings/{}", self.order)).await
    }

    /// Replaces the recorded tickets with the stored ones, which must all be valid and keep their attendees.
    pub(super) async fn load_tickets(&mut self, theater: &Theater) {
        let stored = self.stored_tickets(theater, &self.booking(theater).await).await;
        for (recorded, stored) in self.tickets.iter().zip(&stored) {
            assert_eq!(stored.attendee, recorded.attendee, "the attendee for {}", self.title);
        }
        self.tickets = stored;
        assert!(
            self.tickets.iter().all(|ticket| ticket.is_valid && ticket.code.is_some()),
            "{:?}",
            self.tickets
        );
    }

    pub(super) async fn stored_tickets(&self, theater: &Theater, booking: &Value) -> Vec<Ticket> {
        let mut tickets = Vec::new();
        for body in booking["tickets"].as_array().unwrap() {
            let text = |pointer: &str| body.pointer(pointer).and_then(Value::as_str).map(str::to_owned);
            let mut ticket = Ticket {
                id: expect_str(&body["id"]).parse().unwrap(),
                row: text("/row").unwrap_or_default(),
                seat: text("/number").unwrap_or_default(),
                is_valid: body["status"] == "valid",
                is_used: body["used"] == true,
                holder: text("/holder/email"),
                attendee: text("/attendee"),
                code: text("/code"),
                series_code: text("/series_barcode"),
            };
            if self.day.is_none() {
                let card = theater.seller.get(&format!("gift-cards/{}", CardId::sold_as(ticket.id))).await;
                let has_value = card["status"] == "active" && card["balance"] == self.price;
                ticket.code = has_value.then(|| expect_str(&card["suffix"]).to_owned());
            }
            tickets.push(ticket);
        }
        tickets
    }
}

impl Ticket {
    /// Returns the code that the buyer's page must show.
    pub(super) fn shown_code(&self) -> Option<&str> {
        self.series_code.as_deref().or(self.code.as_deref())
    }

    pub(super) fn withhold_codes(&mut self) {
        self.code = None;
        self.series_code = None;
    }
}
