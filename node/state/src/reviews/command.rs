//! Review commands and their results.

use marquee_ledger::{AccountId, EventId};
use marquee_schema::Stored;
use serde::Deserialize;

use super::entity::{RatingSummary, Stars};

/// A review command. All are idempotent.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Command {
    /// Creates or replaces an account's review of an event. Keeps any reply from the organizer.
    #[stored(since = 0, fields = 5)]
    Write {
        /// The reviewed event.
        event: EventId,
        /// The author's account.
        account: AccountId,
        /// The author's display name.
        author: String,
        /// The rating.
        stars: Stars,
        /// The review text.
        text: String,
    },
    /// Deletes an account's review of an event. Succeeds even if there is none.
    #[stored(since = 0, fields = 2)]
    Remove {
        /// The reviewed event.
        event: EventId,
        /// The author's account.
        account: AccountId,
    },
    /// Sets or removes the organizer's reply to a review.
    #[stored(since = 0, fields = 3)]
    Answer {
        /// The reviewed event.
        event: EventId,
        /// The review's number.
        number: u64,
        /// The reply text; `None` removes the reply.
        text: Option<String>,
    },
    /// Hides or unhides a review.
    #[stored(since = 0, fields = 4)]
    Hide {
        /// The reviewed event.
        event: EventId,
        /// The review's number.
        number: u64,
        /// The support agent who makes the change.
        by: AccountId,
        /// The reason for hiding it; `None` unhides it.
        because: Option<String>,
    },
}

/// The result of a successful command.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum Outcome {
    /// The review was stored.
    #[stored(since = 0, fields = 1)]
    Written {
        /// The review's number.
        number: u64,
    },
    /// The review was deleted, or did not exist.
    #[stored(since = 0)]
    Removed,
}

/// The reason why a command was refused. A refused command changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// No such review, or no such event.
    #[error("there is no such review")]
    #[stored(since = 0)]
    UnknownReview,
    /// The text exceeds the length limit.
    #[error("a review has at most {max} characters", max = super::entity::REVIEW_CHARS_MAX)]
    #[stored(since = 0)]
    TooLong,
}

/// A change to an event's review summary, published to all nodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Change {
    /// The reviewed event.
    pub event: EventId,
    /// The new summary.
    pub summary: RatingSummary,
}
