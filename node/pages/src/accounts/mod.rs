//! Pages for signing in, and for managing an account with its sessions, follows and lists.

pub(crate) mod buyer_sessions;
pub(crate) mod email_change;
pub(crate) mod follows;
pub(crate) mod lists;
pub(crate) mod profile;
pub(crate) mod recovery;
pub(crate) mod second_factor;
pub(crate) mod sessions;
