//! Outgoing messages and their delivery status.
//!
//! An event in a group adds a notice to that group's outbox in the same commit. The outbox then writes each
//! message to this component, in the shard of the recipient's e-mail address, whether or not the recipient has an
//! account. The message id is derived from its cause, so writing it again has no effect. The shard's leader
//! sends pending messages and records the results. A crash therefore never loses a message, and an
//! interrupted delivery is retried with the same id.
//!
//! A message stores only what it is about. Its text is rendered at send time from current data.
//!
//! An e-mail that a mail server has accepted can still bounce (`bounces`). Sending to that address is then
//! suppressed for a while.
//!
//! Accounts also see their messages in the app ([`notifications`]). Recipients can opt out of messages that
//! are not about their own purchases ([`opt_outs`]). Organizers can write to all ticket holders
//! ([`announcements`], [`recipients`]), or schedule messages before or after each performance
//! ([`scheduled`]). People who want returned tickets join a waitlist ([`waitlist`]).
//!
//! Depending on an account's [`preferences`], its notifications also go to its [`phone`] as [`sms_push`]
//! messages (SMS or push).
//!
//! [`quotas`] bound the messages that visitors can cause.
//!
//! Reading order: [`entity`], [`opt_outs`], [`notifications`], [`announcements`], [`scheduled`],
//! [`waitlist`], [`command`], `component` with its `tables`.
//!
//! **Architecture invariant**: this module does not know how messages are delivered, or whether a node can
//! deliver them at all.

pub mod announcements;
mod bounces;
pub mod command;
mod component;
mod direct;
pub mod entity;
pub mod notifications;
pub mod opt_outs;
pub mod phone;
pub mod preferences;
pub mod quotas;
pub mod recipients;
pub mod refund_alerts;
pub mod scheduled;
pub mod sms_push;
mod stored;
mod tables;
#[cfg(test)]
mod tests;
pub mod waitlist;
pub mod waitlist_notice;

pub use announcements::{Announcement, AnnouncementContent};
pub use command::{Change, Command, DeliveryFeedback, Outcome, Refusal};
pub use component::Messages;
pub use direct::{BoxOfficeNotice, DirectEmail, DirectSubject, HostNotice};
pub use entity::{HeldTickets, Message, MessageDraft, MessageId, MessageStatus, MessageSubject};
pub use notifications::{NewNotification, Notification, NotificationContent};
pub use opt_outs::{MailboxId, OptOutScope, OptOuts, Topic};
pub use recipients::{
    Recipient, announcement_recipients, buyer_recipient, has_email, order_recipients, receives_announcements,
    receives_reminders, recipients_for_tickets, reminder_recipients, transfer_recipient,
};
pub use refund_alerts::RefundAlert;
pub use scheduled::{MessageAudience, ScheduledMessage, ScheduledMessageSpec};
pub use stored::StoredMessage;
pub use tables::Snapshot;
pub use waitlist::{WaitlistEntry, WaitlistMember, WaitlistProgress};
