//! The download and erasure of personal data, by the person or by staff.

pub(crate) mod account_deletion;
pub(crate) mod customer_erasure;
pub(crate) mod guest_data;
pub(crate) mod guest_erasure;
