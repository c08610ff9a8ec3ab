//! Changes the sales limits of all groups.
//!
//! Each group stores its own limits, so a change is sent to every leader. A group that does not respond keeps
//! its old limits and is reported; the operator can repeat the change. With replicated settings, those decide, and each
//! leader copies their limits to its log.

use std::time::Duration;

use futures_util::future::join_all;
use marquee_config::{InvalidSetting, Settings, SharedSettings};
use marquee_ledger::{Command, Limits, Refusal};
use marquee_replication::GroupId;

use crate::replica::{Failure, Replica};

/// Interval at which a leader compares its limits with the replicated settings.
const CHECK_INTERVAL: Duration = Duration::from_secs(2);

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
    pub(crate) fn from_settings(settings: &Settings) -> Self {
        let selling = &settings.cluster.selling;
        Self {
            places_per_hold: Some(selling.places_per_hold.into()),
            holds_per_buyer: Some(selling.holds_per_buyer.into()),
        }
    }

    /// A limit above the range of its setting becomes the maximum.
    pub(crate) fn to_settings(self) -> Result<SharedSettings, InvalidSetting> {
        let mut settings = SharedSettings::default();
        for (name, limit) in
            [("places_per_hold", self.places_per_hold), ("holds_per_buyer", self.holds_per_buyer)]
        {
            if let Some(limit) = limit {
                let limit = u16::try_from(limit).unwrap_or(u16::MAX);
                settings.assign(&format!("cluster.selling.{name}"), &limit.to_string())?;
            }
        }
        Ok(settings)
    }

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

/// Keeps the group's limits equal to the replicated settings while this node leads it. Runs until dropped.
pub async fn follow_settings(replica: Replica) {
    let context = replica.context();
    let mut changes = context.watch_settings();
    loop {
        if replica.is_leader() && context.has_replicated_settings() {
            let change = LimitsChange::from_settings(&context.settings());
            let limits = replica.current_limits();
            if change.apply_to(limits) != limits
                && let Err(error) = change_group_limits(&replica, replica.id(), change, false).await
            {
                tracing::warn!(group = %replica.id(), %error, "failed to change the hold limits; will retry");
            }
        }
        _ = tokio::time::timeout(CHECK_INTERVAL, changes.changed()).await;
    }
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
