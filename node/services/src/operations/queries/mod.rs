//! Queries for the demand at on-sales. A group's leader answers them.

pub mod demand;
