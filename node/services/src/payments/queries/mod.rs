//! The queries of this feature, which a group's leader answers.

pub mod debts;
pub mod disputes;
pub mod payment_list;
pub mod payments;
