//! Corrections of a sold order that involve no money.

mod account_linking;
mod answers;
mod attendance_confirmations;
mod buyer_changes;
mod follow_up;
pub(crate) mod history;
