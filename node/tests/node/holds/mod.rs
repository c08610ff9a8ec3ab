//! Tests of holds and the choice of seats.

mod api;
mod availability;
mod best_seats;
mod early_refusals;
mod seat_page;
mod standing_tickets;
pub(crate) mod unpaid_seat_limits;
