//! Audit log queries, answered by the leader of the log's account shard.

use marquee_cluster::queries::ReadQuery;
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::OrganizationId;
use marquee_state::audit::{AuditCursor, AuditFilter, AuditPage};
use serde::{Deserialize, Serialize};

/// Searches one audit log.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct AuditQuery {
    /// An organization, or the platform's log.
    pub log: OrganizationId,
    /// The conditions on the entries.
    pub filter: AuditFilter,
    /// Pagination cursor: return only older entries.
    pub before: Option<AuditCursor>,
    /// Maximum number of results.
    pub limit: usize,
}

remote_query!(AuditEntries(AuditQuery) -> AuditEntries);

impl ReadQuery for AuditQuery {
    type Answer = AuditPage;

    const READS_MANY: bool = true;

    fn shards(&self) -> Vec<u32> {
        vec![self.log.partition()]
    }

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.audit().search(self.log, &self.filter, self.before, self.limit, replica.now_ms())?)
    }
}
