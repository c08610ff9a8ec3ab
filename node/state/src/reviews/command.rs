//! What can be asked of the reviews, and what they answer.

use marquee_ledger::{AccountId, EventId};
use marquee_schema::Stored;
use serde::Deserialize;

use super::entity::{Stars, Summary};

/// What is asked. Every command may be repeated.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Command {
    /// Writes a person's review of an event, or writes it anew. An answer stays.
    #[stored(since = 0, fields = 5)]
    Write {
        /// Of which event.
        event: EventId,
        /// Whose.
        account: AccountId,
        /// The name that readers see.
        author: String,
        /// How good it was.
        stars: Stars,
        /// Some words.
        text: String,
    },
    /// Takes a person's review of an event back. That there is none is no mistake.
    #[stored(since = 0, fields = 2)]
    Remove {
        /// Of which event.
        event: EventId,
        /// Whose.
        account: AccountId,
    },
    /// Answers a review for the organizer, or takes the answer back.
    #[stored(since = 0, fields = 3)]
    Answer {
        /// Of which event.
        event: EventId,
        /// Which review.
        number: u64,
        /// The words.
        text: Option<String>,
    },
    /// Hides a review, or shows it again.
    #[stored(since = 0, fields = 4)]
    Hide {
        /// Of which event.
        event: EventId,
        /// Which review.
        number: u64,
        /// Who of support does it.
        by: AccountId,
        /// Why it is hidden; none to show it again.
        because: Option<String>,
    },
}

/// What came of a command that was not refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum Outcome {
    /// It stands there under this number.
    #[stored(since = 0, fields = 1)]
    Written {
        /// The review's number.
        number: u64,
    },
    /// It is gone, or never was.
    #[stored(since = 0)]
    Removed,
}

/// Why a command was not carried out. A refusal touches nothing.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// No such review, or no such event.
    #[error("there is no such review")]
    #[stored(since = 0)]
    UnknownReview,
    /// More characters than a review has.
    #[error("a review has at most {max} characters", max = super::entity::TEXT_MAX)]
    #[stored(since = 0)]
    TooLong,
}

/// What changed, for all nodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Change {
    /// Of which event.
    pub event: EventId,
    /// All its reviews.
    pub summary: Summary,
}
