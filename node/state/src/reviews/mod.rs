//! Event reviews by attendees.
//!
//! A *review* is a star rating with optional text, from someone who had a ticket to a past performance. Each
//! person has at most one review per event, and can edit or delete it. The organizer can add one reply, and
//! support can hide the review, giving a reason. Hidden reviews do not count toward the rating.
//!
//! Reviews are a [component](Reviews) of the group that owns the events, so a review and the event's [`RatingSummary`]
//! change in the same log entry. Summaries are distributed to all nodes with the catalog; review texts are
//! read from the event's home node. Before a review is written, the account's shard records which event it is
//! for, so that deleting the account also deletes its reviews.
//!
//! A handful of reviews is weak evidence, so events are ranked by a Bayesian average that pulls toward the
//! global mean; see [`RatingSummary::score`].
//!
//! Reading order: [`entity`], [`command`], `component` with its `tables`.
//!
//! **Architecture invariant**: this module does not deal with JSON or status codes. The service layer checks
//! permissions; this component only keeps reviews and summaries consistent.

pub mod command;
mod component;
pub mod entity;
mod tables;
#[cfg(test)]
mod tests;

pub use command::{Command, Outcome, Refusal};
pub use component::Reviews;
pub use entity::{RatingSummary, Review, Stars};
pub use tables::Snapshot;
