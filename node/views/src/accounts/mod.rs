//! An account's records, its export and its security e-mails.

pub mod bodies;
mod emails;
pub mod event_lists;
pub mod export;
pub mod second_factor;
