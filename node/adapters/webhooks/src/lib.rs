//! Outgoing webhooks, which notify organizers' endpoints of events.
//!
//! A [`WebhookPayload`] is sent as specified by <https://www.standardwebhooks.com>: with an id that stays the same
//! across retries, a timestamp, and a signature over both and the body, made with the endpoint's secret. The
//! caller decides which endpoints receive which events and how often to retry.
//!
//! Organizers can enter any URL, so requests are protected against server-side request forgery (SSRF). The
//! host name is resolved once. If any of its IP addresses is not public, nothing is
//! sent. The connection uses the checked addresses, which prevents DNS rebinding. Redirects are not followed,
//! and only the start of a response is read.
//!
//! SMS and push messages are sent to the operator's [`SmsPushRelay`] in the same format. The [`Downloader`] fetches
//! images with the same SSRF protection.

mod download;
mod payload;
mod relay;
mod sender;
mod ssrf;

pub use download::{DownloadError, Downloader};
pub use payload::{Amount, BookingPrices, PayloadData, PayloadLine, PayloadTaxTotal, WebhookPayload};
pub use relay::{RelayConfigError, RelayMessage, SmsPushRelay};
pub use sender::{NoResponseError, ReceiverResponse, WebhookClient, WebhookTarget, format_secret};
pub use ssrf::{DestinationPolicy, check_url};
