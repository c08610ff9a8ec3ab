//! Checks that a live installation is backed up, and that a restore was confirmed.

use marquee_cluster::membership::identity::ClusterMembership;
use marquee_server::backup::is_restore_unconfirmed;
use marquee_server::node::system_clock;
use marquee_server::workers::health_monitor::{ARCHIVE_LAG_MAX, last_backup_ms};
use marquee_services::operations::check_backup_age;
use marquee_state::secret_files::SecretFiles;

use super::Target;
use super::report::{Finding, Status};
use crate::cli::serve::is_box_office;

pub(super) fn check_backups(target: &Target) -> Vec<Finding> {
    if is_restore_unconfirmed(target.data_dir()) {
        return vec![Finding::warning(
            "this node was restored, and holds back its payments, messages and continuous backup",
            "if it replaces the old cluster, run `marquee restore confirm`",
        )];
    }
    let settings = &target.settings;
    let node = target.running();
    let is_live = node.is_some_and(|node| node.has_no_gateway) || !settings.cluster.payments.is_test_mode();
    if !is_live || is_box_office(settings) {
        return Vec::new();
    }
    if settings.cluster.archive.location.is_some() {
        return vec![match node.map(|node| node.archive_lag) {
            None => Finding::skipped("continuous backup is configured, and is checked while the node runs"),
            Some(lag) if lag > ARCHIVE_LAG_MAX => Finding::failed(
                format!("continuous backup has been behind for {} seconds", lag.as_secs()),
                "search the node's log for `failed to archive`",
            ),
            Some(_lag) => Finding::ok("continuous backup is on"),
        }];
    }
    let max_age = settings.storage.backup_max_age;
    if max_age.is_zero() {
        return vec![Finding::skipped("the check is off because storage.backup_max_age is 0")];
    }
    let last_ms = last_backup_ms(target.data_dir()).max(node.and_then(|node| node.last_backup_ms));
    let Some(finding) = check_backup_age(last_ms, max_age, system_clock()()) else {
        return vec![Finding::ok("the last backup is recent")];
    };
    // Only a running node learns of the backups that are taken on other nodes.
    let status = if node.is_none() && has_peers(target) { Status::Warning } else { Status::Failed };
    vec![Finding::problem(status, finding.words, finding.action)]
}

fn has_peers(target: &Target) -> bool {
    let files = SecretFiles::from_settings(&target.settings.storage);
    let Ok(Some(member)) = ClusterMembership::read_with(target.data_dir(), &files) else { return false };
    member.peers().iter().any(|(peer, _address)| !member.is_confined_office(*peer))
}
