//! Orders and purchases, with their history and the rules for what may be done with them after the sale.

pub mod answers;
pub(crate) mod booking_number;
pub mod buyer_change;
pub mod buyer_correction;
pub mod eligibility;
pub mod history;
pub(crate) mod kind;
pub mod order;
pub mod purchase;
pub mod rows;
pub(crate) mod rules;
pub mod supplement;
