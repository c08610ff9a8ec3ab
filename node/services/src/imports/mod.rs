//! Imports from files: schedules, orders, subscribers and gift cards.

pub mod card_file;
pub mod imported_buyers;
pub mod order_file;
pub mod orders;
pub mod queries;
pub mod schedule;
