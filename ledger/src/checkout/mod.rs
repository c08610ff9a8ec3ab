//! The input with which holds and baskets become orders, and orders without a sale: comps and guest lists.

pub mod basket;
pub mod comps;
pub mod guest_list;
pub mod input;
pub mod order_input;
pub(crate) mod rules;
