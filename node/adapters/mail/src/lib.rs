//! E-mail delivery over SMTP.
//!
//! A [`Email`] is an outgoing e-mail with its attachments. [`Mailer`] sends it through the first SMTP server
//! that accepts it, and reports whether a failure is worth retrying. Circuit breakers temporarily skip
//! failing servers and recipient domains that reject everything. The caller decides what to send, to whom and
//! when, and how often to retry.
//!
//! Bounces and spam complaints are parsed by [`parse`](BounceReport::parse).
//!
//! [`MailCatcher`] is an SMTP server that displays e-mails instead of delivering them, so that demos and tests
//! use the same code path as production.

mod bounces;
mod catcher;
mod dkim;
mod email;
mod mailer;
#[cfg(any(test, feature = "testing"))]
pub mod mock_smtp;
mod rejection;
mod send_metrics;
mod server;
mod tls;

pub use bounces::BounceReport;
pub use catcher::MailCatcher;
pub use dkim::{KeyKind, Signer, new_key};
pub use email::{Attachment, Email};
pub use mailer::{Mailer, MailerConfigError, MailerOptions, SendError, ServerOptions};
