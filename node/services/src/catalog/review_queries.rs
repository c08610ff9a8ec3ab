//! The reviews on an event's page, answered by the group that stores events.

use marquee_cluster::queries::{ConfinedAccess, ReadQuery};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::EventId;
use marquee_state::reviews::Review;
use serde::{Deserialize, Serialize};

const REVIEWS_MAX: usize = 10;

/// Fetches the latest visible reviews of an event.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct LatestReviewsQuery(EventId);

impl LatestReviewsQuery {
    /// Creates the query for an event.
    #[must_use]
    pub const fn new(event: EventId) -> Self {
        Self(event)
    }
}

/// The part of a review that any visitor, and therefore a confined box office, may read.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct PublicReview {
    /// The author's display name.
    pub author: String,
    /// The rating, from 1 to 5.
    pub stars: u8,
    /// The time of the last edit, in Unix milliseconds.
    pub updated_ms: u64,
    /// The review text. May be empty.
    pub text: String,
    /// The organizer's reply.
    pub reply: Option<String>,
}

remote_query!(LatestReviews(LatestReviewsQuery));

impl ReadQuery for LatestReviewsQuery {
    type Answer = Vec<PublicReview>;

    const CONFINED_ACCESS: ConfinedAccess<Self> = Some(|_query, _sender| true);

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let publish = |review: Review| PublicReview {
            author: review.author,
            stars: review.stars.into(),
            updated_ms: review.updated_ms,
            text: review.text,
            reply: review.answer.map(|reply| reply.text),
        };
        Ok(state.reviews().list(self.0, None, REVIEWS_MAX, false)?.into_iter().map(publish).collect())
    }
}
