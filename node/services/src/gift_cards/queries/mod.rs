//! Queries for gift cards and their sales. A group's leader answers them.

pub mod cards;
pub mod sales;
