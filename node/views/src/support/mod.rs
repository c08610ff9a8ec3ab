//! Support conversations and their e-mails.

pub mod bodies;
mod emails;
