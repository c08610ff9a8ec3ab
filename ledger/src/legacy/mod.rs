//! The money rules of lower feature levels. They are frozen: old logs must replay to the same hashes, faults included.
//!
//! - [`steps`] lists each step of the current rules that a level added or changed, with its frozen result. To change a
//!   money rule, make it a method, add its entry there, and call it through [`Steps`].
//! - [`dispatch`] chooses between whole operations, where the rules below level 15 share nothing with the current ones.
//!   A sale does not pass through it: its methods call their frozen predecessors themselves.
//! - The other modules are the rules below level 15. They write postings, and the journal stores the difference between
//!   an order's positions.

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
pub(crate) mod quotes;
mod refunds;
mod sales;
mod sales_totals;
mod steps;
mod tills;

pub(crate) use self::steps::Steps;
