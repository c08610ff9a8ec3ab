//! The rules for money below feature level 15. They are frozen: old logs must replay to the same hashes, faults
//! included.
//!
//! These rules write postings, and the journal stores the difference between an order's positions.

mod bank_transfers;
mod debts;
pub(crate) mod discounts;
mod dispatch;
mod disputes;
mod documents;
mod exchanges;
mod gateway_updates;
mod journal;
mod lost_payments;
mod purchases;
mod refunds;
mod sales;
mod sales_totals;
mod tills;
