//! Changes the sales limits of all groups.
//!
//! Each group stores its own limits, so a change is sent to every leader. A group that does not respond keeps
//! its old limits and is reported; the operator can repeat the change.

use futures_util::future::join_all;
use marquee_ledger::{Command, Limits, Refusal};
use marquee_replication::GroupId;

#[doc(hidden)]
pub use crate::compat::limits::*;
use crate::replica::{Failure, Replica};

/// A change of limits. Fields that are `None` keep their value.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct LimitsChange {
    /// Maximum seats in one hold.
    pub places_per_hold: Option<u32>,
    /// Maximum concurrent holds per buyer; 0 means no limit.
    pub holds_per_buyer: Option<u32>,
}

/// The reason a group's limits were not changed.
#[derive(Debug, thiserror::Error)]
pub enum LimitsChangeError {
    /// The request to the group's leader failed.
    #[error(transparent)]
    Failed(#[from] Failure),
    /// The ledger rejected the limits as invalid.
    #[error(transparent)]
    Refused(#[from] Refusal),
}

impl LimitsChange {
    /// Returns `limits` with this change applied.
    #[must_use]
    pub fn apply_to(self, limits: Limits) -> Limits {
        Limits {
            places_per_hold_max: self.places_per_hold.unwrap_or(limits.places_per_hold_max),
            holds_per_holder_max: self.holds_per_buyer.unwrap_or(limits.holds_per_holder_max),
            ..limits
        }
    }
}

/// Applies `change` to each group and returns the resulting limits. With `is_plan`, only computes them.
pub async fn change_limits(
    replica: &Replica,
    groups: impl IntoIterator<Item = GroupId>,
    change: LimitsChange,
    is_plan: bool,
) -> Vec<(GroupId, Result<Limits, LimitsChangeError>)> {
    join_all(
        groups
            .into_iter()
            .map(|group| async move { (group, change_group_limits(replica, group, change, is_plan).await) }),
    )
    .await
}

async fn change_group_limits(
    replica: &Replica,
    group: GroupId,
    change: LimitsChange,
    is_plan: bool,
) -> Result<Limits, LimitsChangeError> {
    let status = replica.fetch_group_status(group).await?;
    let before = status.limits.ok_or(Failure::TooNew { group, level: status.level })?;
    let after = change.apply_to(before);
    if after != before && !is_plan {
        replica.submit_ledger_to_group(group, Command::SetLimits(after)).await?.result?;
    }
    Ok(after)
}
