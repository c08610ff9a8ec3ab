//! Routes for baskets, comps and guest lists.

pub(crate) mod baskets;
pub mod comps;
pub(crate) mod guest_list;
