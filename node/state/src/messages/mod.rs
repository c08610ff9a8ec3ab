//! Messages: what people are written, and what became of it.
//!
//! What happened in a group leaves a notice in its own outbox, in the same commit. From there each message is written here, into the
//! shard of its recipient's address, whether they have an account or not, under an id that is made of its cause: who writes it
//! again writes nothing. The home of the shard sends what waits, and notes what became of it. So a message is lost by no crash; and
//! one whose sending was cut off is sent again under the same name.
//!
//! A message says what it is about, not what it says: that is put in words when it is sent, from what is so then.
//!
//! What a mail server has taken may come back all the same (`returned`): the address is left alone for a while then.
//!
//! An account also finds in the product what it was told ([`notifications`]). What is not about a purchase of one's own is written
//! only to who wants it ([`choices`]). Organizers write to all who have tickets ([`announcements`], [`recipients`]), also at a set time
//! before or after each date ([`timed`]). Who waits for returned tickets stands in a line ([`wishes`]).
//!
//! What an account is told also goes to its [`phone`], as a [`short`] message, if its [`preferences`] say so.
//!
//! Reading order: [`entity`], [`choices`], [`notifications`], [`announcements`], [`timed`], [`wishes`], [`command`], `part` with its
//! `tables`.
//!
//! **Architecture invariant**: nothing here knows who delivers a message, or whether a node has anybody to do it.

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
