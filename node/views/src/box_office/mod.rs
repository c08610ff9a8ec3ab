//! The links and e-mails of phone orders.

pub mod links;
pub(crate) mod payment_link;
