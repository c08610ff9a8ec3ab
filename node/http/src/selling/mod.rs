//! Routes for seats, holds, bookings, payments and tickets.

pub mod accounting;
pub(crate) mod accounting_balances;
pub mod analytics;
pub mod bookings;
pub mod checkout_input;
pub mod comparison_job;
#[doc(hidden)]
mod compat;
pub mod customers;
pub mod debts;
pub mod discarded;
pub mod document_pdf;
pub mod documents;
pub mod erasure;
pub mod exchanges;
pub mod guest_tokens;
pub(crate) mod holds;
pub mod kills;
pub mod lines;
pub mod lost_payments;
pub(crate) mod order_imports;
pub mod payments;
pub mod promo_codes;
pub mod purchase_summary;
pub mod queue;
pub mod remote_seat_maps;
pub mod seats;
pub(crate) mod selection;
pub(crate) mod statements;
pub mod ticket_pdf;
pub mod tickets;
mod unfinished_imports;
pub mod waiting_rooms;
pub mod waitlist;
pub mod waitlist_offers;
pub mod wallets;
