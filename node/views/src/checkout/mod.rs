//! The input of a checkout, and the links that lead to one.

pub mod input;
pub mod links;
