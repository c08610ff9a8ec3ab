//! Accounts, sessions, organizations and personal data.

pub(crate) mod access_matrix;
pub(crate) mod email_verification;
mod reviews_and_follows;
pub(crate) mod sessions;
mod two_factor;
mod watchlists;
