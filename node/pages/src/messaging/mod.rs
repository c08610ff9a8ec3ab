//! The content of e-mails, SMS and push messages, and the pages for choosing which to receive.

mod customer_email;
mod email_branding;
pub(crate) mod email_dates;
pub mod emails;
mod embedded_tickets;
mod gift_card_refunds;
mod labels;
pub(crate) mod notifications;
pub(crate) mod optional_emails;
pub(crate) mod order_emails;
pub(crate) mod payment_alerts;
pub(crate) mod payment_link;
pub(crate) mod preferences;
mod purchase_emails;
pub(crate) mod receipt;
pub(crate) mod refund_text;
mod renewal_emails;
pub(crate) mod sms_and_push;
mod split_refunds;
mod summed_refunds;
pub(crate) mod support_emails;
pub(crate) mod transfer_emails;
pub(crate) mod unsubscribe;
pub(crate) mod waitlist_emails;
