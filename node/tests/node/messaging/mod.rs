//! Tests of e-mail, SMS, push messages and notifications.

mod email_bounces;
pub(crate) mod holder_notifications;
pub(crate) mod notifications;
mod payment_notifications;
mod purchase_emails;
mod scheduled_notifications;
mod sms_and_push;
pub(crate) mod transactional_email;
