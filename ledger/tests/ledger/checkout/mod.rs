//! Tests of baskets, comps, guest lists and phone orders.

pub(crate) mod baskets;
mod comps;
mod guest_list;
pub(crate) mod phone_orders;
