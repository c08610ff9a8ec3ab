//! Every node's copy of the assignments, which outlasts a restart so that a box office has it offline.

use std::sync::Arc;
use std::time::Duration;

use marquee_compile_once::compile_once;
use marquee_replication::NodeId;
use marquee_state::directory::{DIRECTORY_GROUP, GroupKind};
use marquee_state::partition::Partition;
use serde::{Deserialize, Serialize};

use super::{Assignments, RECORD_NAME};
use crate::blocking::run_in_place;
use crate::context::NodeContext;
use crate::local_records::LocalRecords;
use crate::queries::{ConfinedAccess, ReadQuery};
use crate::remote_query;
use crate::replica::{Failure, Replica, Snapshot};

const REFRESH_INTERVAL: Duration = Duration::from_secs(1);

/// The record's version and the time of its last change. A restore can repeat the version alone.
type Revision = (u64, u64);

/// Fetches the assignments, unless the caller has their current revision.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct AssignmentsQuery {
    known: Option<Revision>,
    /// Limits the result to one box office. A confined one must name itself.
    pub(crate) office: Option<NodeId>,
}

remote_query!(Assignments(AssignmentsQuery));

impl ReadQuery for AssignmentsQuery {
    type Answer = Option<(Revision, Assignments)>;

    const CONFINED_ACCESS: ConfinedAccess<Self> = Some(|query, sender| query.office == Some(sender.node()));

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let record = state.directory().named_record(RECORD_NAME)?;
        let revision = (record.version, record.changed_ms);
        if self.known == Some(revision) {
            return Ok(None);
        }
        let mut assignments = Assignments::decode(&record)?;
        if let Some(office) = self.office {
            assignments.staff_urls.retain(|node, _url| *node == office);
            assignments.venues.retain(|_venue, assignment| assignment.office == office);
        }
        Ok(Some((revision, assignments)))
    }
}

/// Loads the copy that this node stored before it stopped. It blocks.
pub fn load_stored_copy(context: &NodeContext) {
    context.replace_assignments(LocalRecords::of_node(context).read(RECORD_NAME).unwrap_or_default());
}

/// Keeps the copy of the node `own` current, until dropped.
#[compile_once]
pub async fn run_copy_worker(context: Arc<NodeContext>, own: NodeId) {
    let worker = context.workers.register(None, "assignments");
    worker.run(|| follow_directory(&context, own)).await;
}

async fn follow_directory(context: &NodeContext, own: NodeId) {
    let records = LocalRecords::of_node(context);
    let mut known = None;
    let mut stored = context.assignments();
    loop {
        let view = context.views.current();
        if view.groups().values().any(|group| group.kind == GroupKind::Solo) {
            let query = AssignmentsQuery { known, office: view.offices().contains_key(&own).then_some(own) };
            let before = context.assignments();
            match context.query_owner(DIRECTORY_GROUP, Partition::Directory, query).await {
                // A request on this node has stored a version meanwhile, which may be the later one.
                Ok(_) if !Arc::ptr_eq(&before, &context.assignments()) => known = None,
                Ok(Some((revision, assignments))) => {
                    known = Some(revision);
                    context.replace_assignments(assignments);
                }
                Ok(None) => {}
                Err(failure) => {
                    tracing::debug!(%failure, "failed to fetch the assignments of box offices; will retry")
                }
            }
        }
        let current = context.assignments();
        if current != stored {
            match run_in_place(|| records.write(RECORD_NAME, &*current)) {
                Ok(()) => stored = current,
                Err(error) => {
                    tracing::warn!(%error, "failed to store the assignments of box offices; will retry")
                }
            }
        }
        tokio::time::sleep(REFRESH_INTERVAL).await;
    }
}
