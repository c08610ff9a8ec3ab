//! The keys, tokens and cookies with which requests identify their callers.

pub mod api_keys;
pub mod bookings_cookie;
pub mod cookies;
pub mod csrf;
pub mod guest_tokens;
pub mod page_session;
pub(crate) mod staff_policy;
