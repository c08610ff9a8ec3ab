//! Notifies a venue's owners of a new clerk or reseller.
//!
//! A box office node may be offline for days and restart meanwhile, so it stores each notice until a full node has
//! queued it. The full node checks the notice before it sends it.

use std::io;
use std::time::Duration;

use marquee_cluster::local_records::LocalRecords;
use marquee_cluster::public_cache::offline_copy;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::{OfficeId, OrganizationId};
use marquee_state::messages::{MessageDraft, MessageSubject};
use marquee_state::organizations::Permission;

use super::staff::office_venue;
use crate::NodeServices;
use crate::organizations::owner_notices::OwnerNotice;
use crate::organizations::recipients;

const RECORD_PREFIX: &str = "member-notice-";
const CHECK_INTERVAL: Duration = Duration::from_secs(2);

/// The organization, the venue's number, and the cause that makes the e-mail unique.
type PendingNotice = (OrganizationId, u32, String);

/// Sends or stores the notice about the member `number`.
pub(super) async fn notify_owners(
    node: &dyn NodeServices,
    host: OrganizationId,
    office: OfficeId,
    number: u64,
) {
    let replica = node.replica();
    let cause = format!("{office} {number}");
    if !offline_copy::is_enabled(replica) {
        OwnerNotice::OfficeMemberAdded.send(node, host, cause.as_bytes()).await;
    } else if replica.context().queues_email() {
        let notice: PendingNotice = (host, office.venue(), cause);
        let records = LocalRecords::of_node(replica.context());
        let name = format!("{RECORD_PREFIX}{office}-{number}");
        let stored = tokio::task::spawn_blocking(move || records.write(&name, &notice)).await;
        if let Err(error) = stored.unwrap_or_else(|panic| Err(io::Error::other(panic))) {
            tracing::error!(%office, number, %error, "failed to store the notice about a new member; it is not sent");
        }
    }
}

/// Forwards a box office node's stored notices until it is dropped. Returns at once on other nodes.
#[compile_once]
pub async fn run_notice_worker(replica: Replica) {
    if !offline_copy::is_enabled(&replica) {
        return;
    }
    let worker = replica.context().workers.register(None, "member-notices");
    let records = LocalRecords::of_node(replica.context());
    let start = || async {
        replica.context().spread.wait_until_loaded().await;
        loop {
            // Box offices are expected to go offline, so an error is not a failure of the worker.
            if let Err(failure) = forward_notices(&replica, &records).await {
                tracing::debug!(%failure, "failed to forward a notice about a new member; will retry");
            }
            worker.record_success();
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    };
    worker.run(start).await;
}

async fn forward_notices(replica: &Replica, records: &LocalRecords) -> Result<(), Failure> {
    for name in records.names(RECORD_PREFIX) {
        if let Some((host, venue, cause)) = records.read::<PendingNotice>(&name) {
            for owner in recipients(replica, host, Permission::ManageTeam) {
                OwnerNotice::OfficeMemberAdded
                    .queue(replica, host, owner, cause.as_bytes(), Some(venue))
                    .await?;
            }
        }
        if let Err(error) = records.remove(&name) {
            tracing::warn!(%name, %error, "failed to delete a forwarded notice; will retry");
        }
    }
    Ok(())
}

/// Returns whether a box office's notice is anything but the one about a new member, to an owner of its venue.
pub(crate) async fn is_forged(replica: &Replica, draft: &MessageDraft) -> Result<bool, Failure> {
    let (MessageSubject::OrganizationDecision { .. }, Some(performance)) = (&draft.about, draft.performance)
    else {
        return Ok(false);
    };
    // The venue may not have reached this node yet. After an error, the e-mail is retried.
    let venue = office_venue(replica, performance.office()).ok_or(Failure::OutcomeUnknown)?;
    let host = OrganizationId::from_owner(venue.stamp.owner);
    if OwnerNotice::from_draft(draft) != Some((OwnerNotice::OfficeMemberAdded, host)) {
        return Ok(true);
    }
    let account = replica.context().account_by_email(replica.id(), &draft.to).await?;
    Ok(account.is_none_or(|account| !recipients(replica, host, Permission::ManageTeam).contains(&account.id)))
}
