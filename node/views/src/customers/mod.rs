//! A customer's details, export and e-mails.

pub mod bodies;
pub mod consent;
pub(crate) mod emails;
pub mod export;
pub mod links;
