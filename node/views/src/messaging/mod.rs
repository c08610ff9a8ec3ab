//! Composes e-mails, SMS, push messages and notifications. Each feature has the content of its own e-mails.

pub mod bodies;
pub(crate) mod email_branding;
pub mod email_dates;
pub mod emails;
pub(crate) mod labels;
pub mod notification_text;
pub(crate) mod optional_emails;
pub mod preferences;
mod sms_and_push;
