//! Payments in words, and the alerts for sellers.

mod alert_emails;
pub mod failure_text;
pub mod status_text;
