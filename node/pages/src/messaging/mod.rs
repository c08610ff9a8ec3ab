//! Notifications, message preferences and unsubscribing, and a seller's announcements and scheduled e-mails. The
//! content of messages is in `marquee-views`.

pub(crate) mod announcement_page;
pub(crate) mod notifications;
pub(crate) mod preferences;
pub(crate) mod scheduled_emails;
pub(crate) mod unsubscribe;
