//! Tests of organizations and their storefronts.

mod access_control;
pub(crate) mod branding;
pub(crate) mod seller_hosts;
mod sellers;
pub(crate) mod shared_venue;
mod shop_names;
pub(crate) mod status;
pub(crate) mod storefronts;
pub(crate) mod teams;
mod website_keys;
