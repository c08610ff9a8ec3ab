//! Routes for waitlists.

pub(crate) mod notifications;
pub mod offers;
