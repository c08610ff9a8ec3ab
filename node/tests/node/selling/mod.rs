//! The sale, from the waiting room to the tickets.

mod availability;
pub(crate) mod baskets;
mod best_seats;
mod bookings;
mod campaigns;
pub(crate) mod checkout_page;
mod confirmation;
pub(crate) mod documents;
mod early_refusals;
mod forecast;
mod holds;
pub(crate) mod order_imports;
mod order_input;
pub(crate) mod order_lines;
mod phone_orders;
pub(crate) mod promo_codes;
mod redirect_reads;
mod repeated_checkout;
pub(crate) mod season_pages;
mod seat_page;
mod sellers;
mod standing_tickets;
mod stock;
pub(crate) mod unpaid_seat_limits;
pub(crate) mod visitor_quotas;
mod waiting_rooms;
mod waitlist_offers;
