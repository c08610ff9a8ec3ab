//! Lists and reopens the online sales that a rollback has paused.
//!
//! Each group records the pause for its own venues, so the command goes to every leader. It is safe to repeat.

use futures_util::future::{join_all, try_join_all};
use marquee_ledger::recovery::rollback::SalesPause;
use marquee_ledger::{Command, Outcome};
use marquee_replication::GroupId;
use marquee_state::partition::Partition;

use crate::queries::ReadQuery as _;
use crate::queries::venues::SalesPausesQuery;
use crate::replica::{Failure, Replica};

/// Reopens online sales in every group. Returns, for each group, the number of venues that were paused.
pub async fn reopen_sales(replica: &Replica) -> Vec<(GroupId, Result<u32, Failure>)> {
    let reopen = |group| async move { (group, reopen_group_sales(replica, group).await) };
    join_all(replica.selling_groups().into_iter().map(reopen)).await
}

/// Returns the time in Unix milliseconds that a reconciliation must reach back to, or `None` if no sales are paused
/// after a restore.
///
/// # Errors
/// If a group's leader does not respond.
pub async fn restore_point_ms(replica: &Replica) -> Result<Option<u64>, Failure> {
    let statuses =
        try_join_all(replica.selling_groups().into_iter().map(|group| replica.fetch_group_status(group)))
            .await?;
    Ok(statuses.iter().filter_map(|status| status.restore_point_ms).min())
}

/// Reopens online sales in one group. Returns the number of venues that were paused.
///
/// # Errors
/// If the group's leader does not respond.
pub(crate) async fn reopen_group_sales(replica: &Replica, group: GroupId) -> Result<u32, Failure> {
    // This fails quickly for a group without a leader, and spares a group without paused venues a log entry.
    if replica.fetch_group_status(group).await?.paused_venues == 0 {
        return Ok(0);
    }
    let answer = replica.submit_ledger_to_group(group, Command::ReopenSales).await?;
    Ok(if let Ok(Outcome::Treated { count }) = answer.result { count } else { 0 })
}

/// Reopens the online sales of one venue. Returns whether they were paused.
///
/// # Errors
/// If the leader of the venue's group does not respond.
pub async fn reopen_venue_sales(replica: &Replica, venue: u32) -> Result<bool, Failure> {
    let answer = replica.submit(None, Command::ReopenVenueSales { venue }).await?;
    Ok(matches!(answer.result, Ok(Outcome::Treated { count: 1 })))
}

/// Returns each group's pauses.
pub async fn list_pauses(replica: &Replica) -> Vec<(GroupId, Result<Vec<SalesPause>, Failure>)> {
    let list = |group| async move { (group, list_group_pauses(replica, group).await) };
    join_all(replica.selling_groups().into_iter().map(list)).await
}

/// Returns whether any group has a pause that `selects` accepts. The replica answers for its own group.
///
/// # Errors
/// If the leader of another group does not respond.
pub async fn has_pause(replica: &Replica, selects: impl Fn(&SalesPause) -> bool) -> Result<bool, Failure> {
    let own = SalesPausesQuery.read(replica, &replica.snapshot()?)?;
    if own.iter().any(&selects) {
        return Ok(true);
    }
    for group in replica.selling_groups() {
        if group != replica.id() && list_group_pauses(replica, group).await?.iter().any(&selects) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns whether a venue's online sales are paused.
///
/// # Errors
/// If the leader of the venue's group does not respond.
pub async fn is_venue_paused(replica: &Replica, venue: u32) -> Result<bool, Failure> {
    let group = replica.context().owning_group(Partition::Venue(venue), replica.id());
    let pauses = if group == replica.id() && replica.is_leader() {
        SalesPausesQuery.read(replica, &replica.snapshot()?)?
    } else {
        list_group_pauses(replica, group).await?
    };
    Ok(pauses.iter().any(|pause| pause.venue == venue))
}

async fn list_group_pauses(replica: &Replica, group: GroupId) -> Result<Vec<SalesPause>, Failure> {
    // This fails quickly for a group without a leader.
    if replica.fetch_group_status(group).await?.paused_venues == 0 {
        return Ok(Vec::new());
    }
    replica.context().query_owner(group, Partition::Here, SalesPausesQuery).await
}
