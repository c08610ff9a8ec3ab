//! E-mail delivery over SMTP.
//!
//! A [`Letter`] is an outgoing e-mail with its attachments. [`Post`] sends it through the first SMTP server
//! that accepts it, and reports whether a failure is worth retrying. Circuit breakers temporarily skip
//! failing servers and recipient domains that reject everything. The caller decides what to send, to whom and
//! when, and how often to retry.
//!
//! Bounces and spam complaints are parsed by [`read`](Return::read).
//!
//! [`Catcher`] is an SMTP server that displays e-mails instead of delivering them, so that demos and tests
//! use the same code path as production.

mod catcher;
mod dkim;
mod letter;
mod post;
mod returned;
#[cfg(any(test, feature = "testing"))]
pub mod scripted;
mod server;

pub use catcher::Catcher;
pub use dkim::{InvalidKey, KeyKind, Signer, new_key};
pub use letter::{Attachment, Letter};
pub use post::{InvalidMailbox, Post, PostOptions, ServerOptions, Unsent};
pub use returned::Return;
