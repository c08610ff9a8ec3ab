//! The basket and the checkout, and orders without a sale: comps and guest lists.

mod access;
mod attendees;
pub(crate) mod basket;
pub(crate) mod basket_cookie;
mod choices;
mod codes;
pub(crate) mod comps;
mod form;
pub(crate) mod gift_cards;
pub(crate) mod guest_list;
pub(crate) mod handlers;
mod lines;
mod page;
mod quantities;
mod repeats;
mod retry;
mod savings;
