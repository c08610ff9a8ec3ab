//! Erasure of personal data, by a guest or by staff.

pub(crate) mod customer_erasure;
pub(crate) mod guest_erasure;
