//! The checks of backups and of an unconfirmed restore.

use std::time::Duration;

use marquee_cluster::context::NodeContext;
use marquee_formats::timestamps::format_timestamp;

use super::health_checks::new_finding;
use super::status_types::{ClusterStatusBody, HealthFinding};
use crate::problem::{Problem, kinds};

const NO_BACKUP: &str = "backup-none";
pub(super) const OLD_BACKUP: &str = "backup-old";

pub(super) fn is_backup_finding(code: &str) -> bool {
    code == NO_BACKUP || code == OLD_BACKUP
}

/// Reports that an installation without continuous backup has no backup, or only one that is older than `max_age`. Times
/// are Unix milliseconds. A `max_age` of zero turns the check off.
#[must_use]
pub fn check_backup_age(last_ms: Option<u64>, max_age: Duration, now_ms: u64) -> Option<HealthFinding> {
    if max_age.is_zero() {
        return None;
    }
    let Some(last_ms) = last_ms else { return Some(new_finding(NO_BACKUP, "finding-backup-none", &[])) };
    let due_ms = last_ms.saturating_add(u64::try_from(max_age.as_millis()).unwrap_or(u64::MAX));
    (now_ms > due_ms).then(|| {
        let finding = new_finding(OLD_BACKUP, "finding-backup-old", &[("at", &format_timestamp(last_ms))]);
        HealthFinding { since: Some(format_timestamp(due_ms)), ..finding }
    })
}

/// A node with an unconfirmed restore has no peers, so no other node needs to learn of it.
pub(super) fn check_restore(context: &NodeContext, cluster: &ClusterStatusBody) -> Option<HealthFinding> {
    context.is_restore_unconfirmed().then(|| {
        let named = [("config", context.config_argument())];
        let finding = new_finding("restore-unconfirmed", "finding-restore-unconfirmed", &named);
        HealthFinding { node: Some(cluster.answered_by.clone()), ..finding }
    })
}

/// Guards the steps with which a restored node takes over from the old cluster.
///
/// # Errors
/// `restore-unconfirmed`, with the command that confirms the restore.
pub fn require_confirmed_restore(context: &NodeContext) -> Result<(), Problem> {
    if !context.is_restore_unconfirmed() {
        return Ok(());
    }
    Err(Problem::new(kinds::RESTORE_UNCONFIRMED).detail(format!(
        "Nothing was changed, because this restored node may be a rehearsal. If it replaces the old cluster, run \
         `marquee restore confirm --config {}` on its machine.",
        context.config_argument()
    )))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_backup_is_missing_or_overdue_unless_the_check_is_off() {
        let code = |last_ms, max_age_ms| {
            check_backup_age(last_ms, Duration::from_millis(max_age_ms), 10_000).map(|finding| finding.code)
        };
        assert_eq!(code(None, 1_000).as_deref(), Some("backup-none"));
        assert_eq!(code(Some(8_999), 1_000).as_deref(), Some("backup-old"));
        assert_eq!([code(Some(9_000), 1_000), code(None, 0), code(Some(1), 0)], [None, None, None]);
    }
}
