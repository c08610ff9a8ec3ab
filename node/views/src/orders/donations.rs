//! An order's donation, for the booking page, the confirmation e-mail and the order export.

use marquee_http::App;
use marquee_ledger::Order;
use marquee_ledger::money::{Item, PurchaseView};
use marquee_ledger::pricing::{LineKind, OrderLine};
use marquee_texts::Texts;

/// Returns the order's donation as it was placed, before any refund.
pub fn donation_line(order: &Order) -> Option<&OrderLine> {
    order.lines().iter().find(|line| line.kind == LineKind::Donation)
}

/// Returns the order's donation after refunds, in minor units. It is 0 if the order was never booked, or if an exchange
/// below feature level 22 moved the donation to another order.
pub fn open_donation(purchase: &PurchaseView<'_>) -> i64 {
    if let Some(account) = purchase.account() {
        let donations = account.lines.iter().filter(|line| line.item == Item::Donation);
        return donations.map(|line| line.open().gross()).sum();
    }
    let order = purchase.order();
    donation_line(order).filter(|_line| order.valid_tickets().next().is_some()).map_or(0, OrderLine::amount)
}

/// Returns the donation's label followed by the lines of the seller's text, or nothing if there is no text.
pub fn donation_note_lines(app: &App, texts: Texts, order: &Order) -> Vec<String> {
    let note = app.selling.donation_note(order);
    let Some(donation) = donation_line(order).filter(|_line| !note.is_empty()) else { return Vec::new() };
    let mut lines = vec![texts.with("summary-donation", "name", &donation.name)];
    lines.extend(note.lines().filter(|line| !line.trim().is_empty()).map(str::to_owned));
    lines
}
