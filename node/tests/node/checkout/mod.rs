//! Tests of baskets, checkout and comps.

pub(crate) mod baskets;
mod guest_list;
mod order_input;
pub(crate) mod page;
mod redirect_reads;
mod repeated_checkout;
pub(crate) mod visitor_quotas;
