//! Finding, refunding, exchanging and transferring sold tickets.

mod booking_lookup;
mod exchange_pages;
mod exchanges;
mod follow_up;
pub(crate) mod purchase_page;
mod refunds;
mod ticket_transfers;
