//! The stored records for reviews and per-event summaries.

use std::ops::RangeInclusive;

use marquee_ledger::{AccountId, EventId};
use marquee_schema::Stored;
use serde::Deserialize;

/// The maximum length of a review or reply, in characters.
pub const REVIEW_CHARS_MAX: usize = 2_000;
/// The range of star ratings.
pub const STARS_RANGE: RangeInclusive<u8> = 1..=5;
/// The weight of the global mean in an event's score, as a number of reviews.
const PRIOR_WEIGHT: f64 = 8.0;
/// The global mean to assume while there are no reviews at all.
const PRIOR_MEAN: f64 = 3.7;

/// A rating from one to five stars.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
#[serde(try_from = "u8", into = "u8")]
#[stored(since = 0)]
pub struct Stars(u8);

/// The error for a rating that is out of range.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("stars are a number from 1 to 5")]
pub struct InvalidStars;

impl TryFrom<u8> for Stars {
    type Error = InvalidStars;

    fn try_from(stars: u8) -> Result<Self, InvalidStars> {
        if STARS_RANGE.contains(&stars) { Ok(Self(stars)) } else { Err(InvalidStars) }
    }
}

impl From<Stars> for u8 {
    fn from(stars: Stars) -> Self {
        stars.0
    }
}

/// One person's review of an event.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 10)]
pub struct Review {
    /// The reviewed event.
    pub event: EventId,
    /// The review's number within the event. Numbers start at 1 and are never reused.
    pub number: u64,
    /// The author's account.
    pub account: AccountId,
    /// The author's display name.
    pub author: String,
    /// The rating.
    pub stars: Stars,
    /// The review text. May be empty.
    pub text: String,
    /// The creation time, in Unix milliseconds.
    pub created_ms: u64,
    /// The time of the last edit, in Unix milliseconds.
    pub updated_ms: u64,
    /// The organizer's reply.
    pub answer: Option<OrganizerReply>,
    /// The moderation record, if the review is hidden.
    pub hidden: Option<ModerationRecord>,
}

/// An organizer's reply to a review.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct OrganizerReply {
    /// The reply text.
    pub text: String,
    /// The time of the reply, in Unix milliseconds.
    pub at_ms: u64,
}

/// The moderation record of a hidden review.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct ModerationRecord {
    /// The support agent who hid it.
    pub by: AccountId,
    /// The reason for hiding it.
    pub because: String,
    /// The time it was hidden, in Unix milliseconds.
    pub at_ms: u64,
}

/// The rating histogram of an event's visible reviews.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 1)]
pub struct RatingSummary {
    /// The number of reviews with one star, two stars, and so on.
    pub counts: [u32; 5],
}

impl RatingSummary {
    /// Returns the number of reviews.
    #[must_use]
    pub fn count(&self) -> u64 {
        self.counts.iter().map(|count| u64::from(*count)).sum()
    }

    /// Returns the sum of all ratings.
    #[must_use]
    pub(crate) fn total_stars(&self) -> u64 {
        (1..).zip(self.counts).map(|(stars, count)| stars * u64::from(count)).sum()
    }

    /// Returns the mean rating, or `None` if there are no reviews.
    #[must_use]
    pub fn mean(&self) -> Option<f64> {
        let count = self.count();
        (count > 0).then(|| self.total_stars() as f64 / count as f64)
    }

    /// Returns the ranking score, from 1 to 5. It is a Bayesian average with the mean of `everybody` as its
    /// prior, so that one five-star review does not outrank a hundred good ones.
    #[must_use]
    pub fn score(&self, everybody: &Self) -> f64 {
        let prior = everybody.mean().unwrap_or(PRIOR_MEAN);
        (prior * PRIOR_WEIGHT + self.total_stars() as f64) / (PRIOR_WEIGHT + self.count() as f64)
    }

    /// Adds a rating.
    pub fn add(&mut self, stars: Stars) {
        let count = &mut self.counts[usize::from(stars.0) - 1];
        *count = count.saturating_add(1);
    }

    /// Removes a rating.
    pub fn remove(&mut self, stars: Stars) {
        let count = &mut self.counts[usize::from(stars.0) - 1];
        *count = count.saturating_sub(1);
    }

    /// Returns the sum of this summary and `other`.
    #[must_use]
    pub(crate) fn merged_with(mut self, other: &Self) -> Self {
        for (count, more) in self.counts.iter_mut().zip(other.counts) {
            *count = count.saturating_add(more);
        }
        self
    }

    /// Returns this summary minus `other`, which must be included in it.
    #[must_use]
    pub fn without(mut self, other: &Self) -> Self {
        for (count, less) in self.counts.iter_mut().zip(other.counts) {
            *count = count.saturating_sub(less);
        }
        self
    }
}
