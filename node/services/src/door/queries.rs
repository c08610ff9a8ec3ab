//! The admission rules of performances, for a node that may have no replica of their venue.

use marquee_cluster::queries::ReadQuery;
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::PerformanceId;
use marquee_ledger::door::AdmissionRules;
use serde::{Deserialize, Serialize};

/// Returns the rules in effect for each performance, in the same order.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct DoorRulesQuery(Vec<PerformanceId>);

impl DoorRulesQuery {
    /// Asks for `performances`, which must be at one venue.
    #[must_use]
    pub const fn new(performances: Vec<PerformanceId>) -> Self {
        Self(performances)
    }
}

remote_query!(DoorRules(DoorRulesQuery));

impl ReadQuery for DoorRulesQuery {
    type Answer = Vec<AdmissionRules>;

    fn sold(&self) -> Vec<u32> {
        self.0.first().map(|id| id.partition()).into_iter().collect()
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        self.0.into_iter().map(|id| Ok(ledger.door_rules(id.office(), Some(id))?)).collect()
    }
}
