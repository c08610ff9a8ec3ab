//! Tests of accounts: sessions, e-mail verification, two-factor authentication, follows and lists.

pub(crate) mod access_matrix;
pub(crate) mod email_verification;
pub(crate) mod reviews_and_follows;
pub(crate) mod sessions;
pub(crate) mod two_factor;
mod watchlists;
