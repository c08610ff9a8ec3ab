//! Routes for notifications, announcements, scheduled messages and message preferences.

pub mod announcements;
pub mod notifications;
pub mod preferences;
pub mod scheduled;
