//! The queries of this feature, which a group's leader answers.

pub mod allotments;
pub mod branches;
pub mod known_customers;
pub mod phone_orders;
pub mod reservations;
