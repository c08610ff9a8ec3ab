//! Holds: choosing and pricing seats, promo codes, ticket limits and waitlists.

mod code_access;
mod code_returns;
mod declined_holds;
pub(super) mod hold_preview;
pub(super) mod hold_resizing;
pub(super) mod lifecycle;
mod party_seating;
pub(super) mod pricing;
pub(super) mod promo_codes;
pub(super) mod seat_selection;
pub(super) mod ticket_limits;
pub(super) mod waitlist;
