//! Waiting for seats: as a party that is offered them, or for a notification.

pub mod notifications;
pub mod offers;
pub mod queries;
pub mod use_cases;
