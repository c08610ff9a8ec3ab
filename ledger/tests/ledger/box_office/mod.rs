//! Scripted tests for tills, doors and allotments.

mod after_sales;
mod allotments;
pub(crate) mod basket_till;
mod baskets;
mod doors;
mod prices;
mod rollbacks;
mod script;
mod tills;
