//! Verifies backups by restoring them into a temporary directory.

use std::path::Path;

use marquee_ledger::audit;
use marquee_replication::inspect_state;
use marquee_state::backup::GroupAudit;

use super::restore::{RestoreBackupError, RestoreSource, RestoreSummary};
use super::{DecisionReport, TemporaryRestore};

/// Restores `source` into a new subdirectory of `parent`, audits the restored ledgers, and deletes the
/// subdirectory. The summary has the results of these audits.
pub fn verify(
    source: &dyn RestoreSource,
    parent: &Path,
    excluded: &[String],
) -> Result<(RestoreSummary, DecisionReport), RestoreBackupError> {
    let mut restored = TemporaryRestore::new(source, parent, excluded)?;
    let inspection = inspect_state(&restored.store)?;
    let state = inspection.begin_read()?;
    for (group, found) in &mut restored.summary.found {
        let report = audit::audit(&state, &group.table_prefix(), &mut |_progress| {})?;
        *found = GroupAudit::new(found.rows, report);
    }
    Ok((restored.summary, restored.decisions))
}
