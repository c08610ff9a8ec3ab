//! Pages and e-mails for signing in and managing an account.

pub(crate) mod buyer_sessions;
pub(crate) mod email_change;
pub(crate) mod follows;
pub(crate) mod lists;
pub(crate) mod profile;
pub(crate) mod recovery;
pub(crate) mod second_factor;
pub(crate) mod sessions;
