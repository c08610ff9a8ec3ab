//! The links and e-mails of ticket transfers.

pub(crate) mod emails;
pub(crate) mod links;
