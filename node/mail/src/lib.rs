//! E-mail.
//!
//! A [`Letter`] is what somebody gets: texts and files. The [`Post`] hands it to the first of its servers that takes it, and tells
//! whether it is worth trying again. Servers that fail, and domains that refuse all letters, are left out for a while. Who writes, to whom
//! and when is decided elsewhere; so is how often it is tried.
//!
//! What comes back is [`read`](Return::read): that a letter was not delivered, or that its reader complains.
//!
//! The [`Catcher`] is a mail server that delivers nothing: it shows what was sent, for demos and tests, so that both go the way that
//! real mail goes.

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
