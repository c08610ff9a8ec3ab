//! E-mail, SMS and push messages: scheduling, queueing, delivery and preferences.

pub mod announcements;
pub mod bounces;
pub mod email_delivery;
pub mod email_preferences;
pub mod follower_notifications;
pub(crate) mod forwarding;
pub mod inbox;
pub(crate) mod notice_retries;
pub mod notice_scope;
pub mod organizer_messages;
pub mod preferences;
pub mod queries;
pub mod queueing;
pub mod quotas;
pub mod reminders;
pub mod scheduled;
pub mod seller_opt_outs;
pub mod sms_and_push;
pub mod subjects;
