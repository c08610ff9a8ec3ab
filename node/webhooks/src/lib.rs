//! Webhooks: telling programs of organizers what happened.
//!
//! A [`Notice`] is sent by the scheme of <https://www.standardwebhooks.com>: an id that stays the same however often it is sent, the time
//! of sending, and a signature over both and the body, by a secret that only the receiver knows. Who is told what, and how often it is
//! tried, is decided elsewhere.
//!
//! An organizer names any address, so a node must not lend them its place in the network. A name is looked up once; if any of its
//! addresses is not a [public](address::is_public) one nothing is sent, and the connection goes to just the addresses that were looked
//! at. Redirects are not followed, and of an answer only its beginning is read.
//!
//! SMS and push messages go by the same scheme to the operator's [`Relay`]. The [`Downloader`] fetches pictures behind the same guard.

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
