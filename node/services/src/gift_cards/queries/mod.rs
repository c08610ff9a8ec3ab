//! The queries of this feature, which a group's leader answers.

pub mod cards;
pub mod sales;
