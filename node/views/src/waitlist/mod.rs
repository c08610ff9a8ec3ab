//! The wording, links and e-mails of waitlists.

mod emails;
pub mod links;
pub mod wording;
