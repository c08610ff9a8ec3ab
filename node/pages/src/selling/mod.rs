//! Pages for choosing seats, paying, and managing bookings and tickets.

pub(crate) mod attendees;
pub(crate) mod bank_transfer;
pub(crate) mod basket;
pub(crate) mod basket_cookie;
pub(crate) mod booking;
pub(crate) mod bookings;
pub(crate) mod cancellation;
pub(crate) mod checkout;
mod checkout_access;
mod checkout_attendees;
mod checkout_choices;
mod checkout_codes;
mod checkout_form;
mod checkout_gift_cards;
mod checkout_lines;
pub(crate) mod checkout_page;
mod checkout_quantities;
mod checkout_repeats;
mod checkout_savings;
mod code_link;
pub(crate) mod confirmation;
pub(crate) mod consent;
pub(crate) mod documents;
pub(crate) mod donations;
pub(crate) mod downloads;
pub(crate) mod email_confirmation;
pub(crate) mod erasure;
pub(crate) mod exchange;
pub(crate) mod exchange_review;
mod exchange_targets;
pub(crate) mod gift_card_balance;
pub(crate) mod gift_card_shop;
pub mod legal;
pub(crate) mod order_summary;
pub(crate) mod packages;
mod party_form;
pub(crate) mod payment_failure;
mod payment_notices;
pub(crate) mod payment_options;
pub(crate) mod performance_text;
pub(crate) mod remembered_bookings;
pub(crate) mod seat_selection;
pub(crate) mod ticket;
mod ticket_form;
pub(crate) mod transfers;
pub(crate) mod waiting_room;
pub(crate) mod waitlist;
pub(crate) mod wallets;

use marquee_http::{Problem, kinds};

/// Returns `false` if the buyer should see their form again. After `overloaded`, they only need to resubmit it.
fn needs_error_page(problem: &Problem) -> bool {
    problem.status().is_server_error() && problem.code() != kinds::OVERLOADED.code
}
