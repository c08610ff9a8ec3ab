//! Orders and purchases, as pages, e-mails and the API show them.

pub mod body;
pub mod donations;
pub mod history;
pub mod lines;
pub(crate) mod order_emails;
pub mod order_summary;
pub mod performance_text;
pub mod purchase_body;
pub mod purchase_details;
mod purchase_emails;
pub mod purchase_summary;
pub(crate) mod receipt;
