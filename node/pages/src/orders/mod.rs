//! Bookings as their buyers see them, and orders as staff see them.

pub(crate) mod booking;
pub(crate) mod bookings;
pub(crate) mod confirmation;
pub(crate) mod remembered_bookings;
pub(crate) mod staff;
