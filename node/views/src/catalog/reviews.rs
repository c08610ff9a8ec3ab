//! The JSON form of reviews.

use marquee_formats::timestamps::format_timestamp;
use marquee_ledger::EventId;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::reviews::entity::{OrganizerReply, Review};
use serde::Serialize;
use utoipa::ToSchema;

/// The aggregate rating of an event.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Rating)]
pub struct RatingBody {
    /// Average number of stars, from 1 to 5.
    #[schema(example = 4.4)]
    pub mean: Option<f64>,
    /// Number of reviews.
    pub count: u64,
    /// Ranking score: the average, weighted toward the overall average when there are few reviews.
    #[schema(example = 4.1)]
    pub(crate) score: f64,
    /// Number of reviews with one star, two stars, and so on.
    #[schema(value_type = Vec<u32>)]
    pub(crate) counts: [u32; 5],
}

impl RatingBody {
    /// Summarizes an event's reviews. The mean and the score are rounded to two decimals.
    pub fn for_event(index: &CatalogIndex, event: EventId) -> Self {
        let rating = index.rating(event);
        let hundredths = |mean: f64| (mean * 100.0).round() / 100.0;
        Self {
            mean: rating.mean().map(hundredths),
            count: rating.count(),
            score: hundredths(index.score(event)),
            counts: rating.counts,
        }
    }
}

/// A review.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Review)]
pub struct ReviewBody {
    /// Number of the review within its event.
    pub number: u64,
    /// The author's first name and last initial.
    #[schema(example = "Ada L.")]
    pub(crate) author: String,
    /// Number of stars, from 1 to 5.
    pub stars: u8,
    /// The text of the review.
    pub text: String,
    /// Creation time.
    pub(crate) created_at: String,
    /// Time of the last edit.
    pub(crate) updated_at: String,
    /// The organizer's reply.
    pub(crate) answer: Option<ReplyBody>,
    /// Reason why the review is hidden. Visible to support and to the author.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) hidden_because: Option<String>,
}

/// An organizer's reply to a review.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ReviewAnswer)]
pub struct ReplyBody {
    /// The text of the reply.
    pub text: String,
    /// Time of the reply.
    pub(crate) at: String,
}

impl From<Review> for ReviewBody {
    fn from(review: Review) -> Self {
        let answer = |OrganizerReply { text, at_ms }| ReplyBody { text, at: format_timestamp(at_ms) };
        Self {
            number: review.number,
            author: review.author,
            stars: review.stars.into(),
            text: review.text,
            created_at: format_timestamp(review.created_ms),
            updated_at: format_timestamp(review.updated_ms),
            answer: review.answer.map(answer),
            hidden_because: review.hidden.map(|hidden| hidden.because),
        }
    }
}
