//! The downloads of personal data, and the e-mail with a guest's link to theirs.

pub(crate) mod download;
pub mod guest;
