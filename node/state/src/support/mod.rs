//! Support conversations between customers and agents.
//!
//! A conversation is stored in its requester's shard: that of their account, or of their e-mail address for
//! guests. Its id contains the shard, so any node can route to it. A conversation is open, answered or
//! closed, and a new message from the requester reopens it.
//!
//! When a message must be sent by e-mail, the same commit queues it next to the conversation. The shard's
//! leader hands it to the [messages](crate::messages) component, which may be in another group, and only then
//! dequeues it.
//!
//! Reading order: [`entity`], [`command`], `component` with its `tables`.
//!
//! **Architecture invariant**: this module does not check permissions. The service layer does that before it
//! submits a command.

pub mod command;
mod component;
pub mod entity;
mod tables;
#[cfg(test)]
mod tests;

pub use command::{Change, Command, Outcome, Refusal};
pub use component::Support;
pub use entity::{Author, Conversation, ConversationStatus, Requester, SupportMessage};
pub use tables::{QueueCursor, Snapshot};
