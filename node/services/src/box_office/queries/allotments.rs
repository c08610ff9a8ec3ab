//! Finds the venues whose seats a box office's branches are selling.

use marquee_cluster::queries::ReadQuery;
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::OfficeId;
use marquee_replication::GroupId;
use serde::{Deserialize, Serialize};

/// Fetches those of `venues` that have an open allotment at a branch in the group `host`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct AllottingVenuesQuery {
    /// Venue numbers.
    pub venues: Vec<u32>,
    /// The group that hosts the branches.
    pub host: GroupId,
}

remote_query!(AllottingVenues(AllottingVenuesQuery));

impl ReadQuery for AllottingVenuesQuery {
    type Answer = Vec<u32>;

    const READS_MANY: bool = true;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let mut allotting = Vec::new();
        for venue in self.venues {
            for (id, _performance) in ledger.open_allotments(OfficeId::for_venue(venue))? {
                let host = ledger.allotment(id)?.and_then(|allotment| allotment.branch.group());
                if host.map(u64::from) == Some(self.host.0) {
                    allotting.push(venue);
                    break;
                }
            }
        }
        Ok(allotting)
    }
}
