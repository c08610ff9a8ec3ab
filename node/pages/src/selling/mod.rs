//! Pages for choosing seats, paying, and managing bookings and tickets.

pub(crate) mod bank_transfer;
pub(crate) mod booking;
pub(crate) mod bookings;
pub(crate) mod cancellation;
pub(crate) mod checkout;
mod checkout_access;
mod checkout_choices;
mod checkout_form;
mod code_link;
pub(crate) mod confirmation;
pub(crate) mod consent;
pub(crate) mod documents;
pub(crate) mod downloads;
pub(crate) mod erasure;
pub(crate) mod exchange;
pub(crate) mod exchange_review;
pub mod legal;
pub(crate) mod order_summary;
mod payment_notices;
pub(crate) mod remembered_bookings;
pub(crate) mod seat_selection;
pub(crate) mod ticket;
pub(crate) mod transfers;
pub(crate) mod waiting_room;
pub(crate) mod waitlist;
pub(crate) mod wallets;
