//! Turning holds into orders, and orders without a sale: comps and guest lists.

pub mod basket_use_cases;
pub(crate) mod baskets;
mod comps;
pub(crate) mod decline_limit;
pub mod guest_lines;
pub mod guest_list;
mod guest_table;
mod guest_text;
mod held_checkout;
pub mod return_urls;
mod submission;
pub mod use_cases;
