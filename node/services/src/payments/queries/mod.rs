//! Queries for payments, disputes and debts. A group's leader answers them.

pub mod debts;
pub mod disputes;
pub mod payment_list;
pub mod payments;
