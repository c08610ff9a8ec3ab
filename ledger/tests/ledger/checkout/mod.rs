//! Tests of baskets, checkout and comps.

pub(crate) mod baskets;
mod comps;
mod guest_list;
pub(crate) mod phone_orders;
