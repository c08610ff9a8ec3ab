//! Accounts, sessions, organizations and personal data.

pub(crate) mod access_matrix;
mod bounded_deletion;
mod customers;
pub(crate) mod email_verification;
pub(crate) mod erasure;
mod operator_setup;
pub(crate) mod organization_status;
pub(crate) mod organizations;
mod reviews_and_follows;
pub(crate) mod sessions;
mod two_factor;
mod watchlists;
