//! Packages, subscriptions and renewals in words and in e-mails.

pub mod offer;
pub mod pass_wording;
pub mod renewal_body;
pub(crate) mod renewal_emails;
pub mod seat_moves;
mod subscriber_notices;
pub(crate) mod subscription_codes;
