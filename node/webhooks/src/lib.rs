//! Outgoing webhooks, which notify organizers' endpoints of events.
//!
//! A [`Notice`] is sent as specified by <https://www.standardwebhooks.com>: with an id that stays the same
//! across retries, a timestamp, and a signature over both and the body, made with the endpoint's secret. The
//! caller decides which endpoints receive which events and how often to retry.
//!
//! Organizers can enter any URL, so requests are protected against server-side request forgery (SSRF). The
//! host name is resolved once. If any of its IP addresses is not [public](address::is_public), nothing is
//! sent. The connection uses the checked addresses, which prevents DNS rebinding. Redirects are not followed,
//! and only the start of a response is read.
//!
//! SMS and push messages are sent to the operator's [`Relay`] in the same format. The [`Downloader`] fetches
//! images with the same SSRF protection.

pub mod address;
mod download;
mod notice;
mod relay;
mod sender;

pub use address::{Reach, UnfitUrl, check};
pub use download::{DownloadError, Downloader};
pub use notice::{Amount, Data, Notice};
pub use relay::{Dispatch, InvalidRelay, Relay};
pub use sender::{Answer, Receiver, Sender, Unanswered, secret_text};
