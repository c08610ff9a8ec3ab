//! Tests of orders after their sale.

mod booking_lookup;
mod bookings;
mod confirmation;
mod follow_up;
mod orders_tab;
mod purchase_actions;
pub(crate) mod purchase_page;
mod staff_pages;
