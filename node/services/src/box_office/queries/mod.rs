//! Queries for allotments, branches, known customers, phone orders and reservations. A group's leader answers them.

pub mod allotments;
pub mod branches;
pub mod known_customers;
pub mod phone_orders;
pub mod reservations;
