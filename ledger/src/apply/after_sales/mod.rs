//! Changes to a sold order: refunds, exchanges, transfers and corrections.

mod account_linking;
mod answers;
mod attendance_confirmations;
pub(super) mod attendees;
mod buyer_changes;
mod exchanges;
mod follow_up;
pub(super) mod history;
pub(super) mod refunds;
mod remaining_dates;
mod ticket_transfers;
