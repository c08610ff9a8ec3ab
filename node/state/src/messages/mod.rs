//! Outgoing messages and their delivery status.
//!
//! An event in a group adds a notice to that group's outbox in the same commit. The outbox then writes each
//! message to this part, in the shard of the recipient's e-mail address, whether or not the recipient has an
//! account. The message id is derived from its cause, so writing it again has no effect. The shard's leader
//! sends pending messages and records the results. A crash therefore never loses a message, and an
//! interrupted delivery is retried with the same id.
//!
//! A message stores only what it is about. Its text is rendered at send time from current data.
//!
//! An e-mail that a mail server has accepted can still bounce (`returned`). Sending to that address is then
//! suppressed for a while.
//!
//! Accounts also see their messages in the app ([`notifications`]). Recipients can opt out of messages that
//! are not about their own purchases ([`choices`]). Organizers can write to all ticket holders
//! ([`announcements`], [`recipients`]), or schedule messages before or after each performance ([`timed`]).
//! People who want returned tickets join a waitlist ([`wishes`]).
//!
//! Depending on an account's [`preferences`], its notifications also go to its [`phone`] as [`short`]
//! messages (SMS or push).
//!
//! Reading order: [`entity`], [`choices`], [`notifications`], [`announcements`], [`timed`], [`wishes`],
//! [`command`], `part` with its `tables`.
//!
//! **Architecture invariant**: this module does not know how messages are delivered, or whether a node can
//! deliver them at all.

pub mod announcements;
pub mod choices;
pub mod command;
pub mod entity;
pub mod notifications;
mod part;
pub mod phone;
pub mod preferences;
pub mod recipients;
mod returned;
pub mod short;
mod tables;
#[cfg(test)]
mod tests;
pub mod timed;
pub mod wishes;

pub use announcements::{Announced, Announcement};
pub use choices::{Chooser, Mailbox, Topic, Unwanted};
pub use command::{Change, Command, Outcome, Refusal, Return};
pub use entity::{About, Draft, Held, Message, MessageId, State};
pub use notifications::{Note, Noted, Notification};
pub use part::Messages;
pub use recipients::{Recipient, buyer_among, holder_of, is_at, recipients_among, recipients_of};
pub use tables::Snapshot;
pub use timed::{Readers, Timed, TimedMessage};
pub use wishes::{Calls, Wish, Wisher};
