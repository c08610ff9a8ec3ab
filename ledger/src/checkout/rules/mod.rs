//! Turning holds and baskets into orders, and booking the sale.

mod basket_fees;
mod baskets;
mod comps;
mod guest_list;
mod order_checks;
pub(crate) mod orders;
mod sales;
