//! Counts open payment disputes of any age.

use marquee_cluster::queries::indexed::{IndexQuery, Selection};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Snapshot};
use marquee_ledger::OrderId;
use marquee_state::sales_index::SalesIndex;
use serde::{Deserialize, Serialize};

/// Summarizes the open disputes of each venue that has any.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct OpenDisputesQuery;

/// The open disputes of one venue.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct VenueDisputes {
    /// The venue's number.
    pub venue: u32,
    /// Number of disputed payments.
    pub count: u64,
    /// The order with the oldest dispute.
    pub oldest: OrderId,
}

remote_query!(OpenDisputes(Indexed<OpenDisputesQuery>));

impl IndexQuery for OpenDisputesQuery {
    type Answer = Vec<VenueDisputes>;

    fn read(
        self,
        selection: &Selection,
        index: &SalesIndex,
        _state: &Snapshot,
    ) -> Result<Self::Answer, Failure> {
        let mut venues = Vec::new();
        for &venue in &selection.venues {
            let disputes = index.open_disputes(&[venue], selection.seller)?;
            if let Some(oldest) = disputes.first() {
                venues.push(VenueDisputes { venue, count: disputes.len() as u64, oldest: oldest.order });
            }
        }
        Ok(venues)
    }

    fn is_trusted(answer: &Self::Answer, venues: &[u32]) -> bool {
        answer.iter().all(|open| venues.contains(&open.venue) && open.oldest.partition() == open.venue)
    }
}
