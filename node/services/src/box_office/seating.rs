//! A performance with the seat map from which staff's seat labels are worded.

use std::sync::Arc;

use marquee_ledger::PerformanceId;
use marquee_state::catalog::entity::Performance;

use crate::catalog::hall::HallMap;
use crate::{NodeServices, Problem};

/// A performance and its seat map, from this node's catalog copy.
#[derive(Clone)]
pub struct Seating {
    /// The performance, or the card product that is sold like one.
    pub performance: Arc<Performance>,
    /// The version of the hall's seat map that the performance uses.
    pub map: Arc<HallMap>,
}

impl Seating {
    /// Also finds the performances of draft events. Sold tickets must scan and print even if this node's catalog does
    /// not show the event as published yet.
    pub fn published_or_draft(node: &dyn NodeServices, id: PerformanceId) -> Result<Self, Problem> {
        Self::new(node, node.selling().performance_or_draft(id))
    }

    pub(super) fn published(node: &dyn NodeServices, id: PerformanceId) -> Result<Self, Problem> {
        Self::new(node, node.selling().performance(id))
    }

    fn new(node: &dyn NodeServices, performance: Option<Arc<Performance>>) -> Result<Self, Problem> {
        let performance = performance.ok_or_else(|| Problem::not_found("performance"))?;
        Ok(Self { map: node.selling().seat_map(&performance)?, performance })
    }
}
