//! The content of e-mails, SMS and push messages, and the pages for choosing which to receive.

pub(crate) mod announcement_page;
pub(crate) mod notifications;
pub(crate) mod preferences;
pub(crate) mod scheduled_emails;
pub(crate) mod unsubscribe;
