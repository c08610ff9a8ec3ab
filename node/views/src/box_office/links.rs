//! The payment links of phone orders and renewals.

use marquee_http::App;
use marquee_http::credentials::guest_tokens;
use marquee_ledger::HoldId;
use marquee_ledger::box_office::phone_orders::{PhoneOrder, link_token};
use marquee_ledger::packages::Renewal;

/// Returns the URL that opens the checkout for a reservation.
#[must_use]
pub fn payment_link_url(app: &App, id: HoldId, order: &PhoneOrder) -> String {
    format!("{}/checkout/{id}?key={}", app.shop_url(), guest_tokens::encode(link_token(order.hold.secret)))
}

/// Returns the path and query of a subscriber's link.
#[must_use]
pub fn renewal_path(renewal: &Renewal) -> String {
    format!(
        "/packages/{}/renewal?key={}.{}",
        renewal.package,
        renewal.id,
        guest_tokens::encode(renewal.secret)
    )
}
