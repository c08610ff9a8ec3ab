//! Directory commands for placement rules and for retiring groups.

use std::sync::Arc;

use marquee_replication::{GroupId, NodeId};

use super::{ApplyContext, ApplyError};
use crate::directory::{
    Change, DIRECTORY_GROUP, GroupKind, GroupRecord, NodeStatus, Outcome, Placement, PlacementRule,
    PlacementRules, Refusal,
};

impl ApplyContext<'_, '_> {
    pub(super) fn set_placement_rule(
        &mut self,
        region: &str,
        rule: Option<PlacementRule>,
    ) -> Result<Outcome, ApplyError> {
        let before = self.tables.rules.get::<PlacementRules>(0)?.unwrap_or_default();
        let after = before.with_rule(region, rule);
        if after != before {
            self.tables.rules.put(0, &after)?;
            self.changes.push(Change::Rules(Arc::new(after)));
        }
        Ok(Outcome::Done)
    }

    pub(super) fn retire_group(&mut self, id: GroupId) -> Result<Outcome, ApplyError> {
        if self.tables.retired.get::<GroupId>(id.0)?.is_some() {
            return Ok(Outcome::Done);
        }
        let group = self.group(id)?.ok_or(Refusal::UnknownGroup)?;
        let is_retirable = id != DIRECTORY_GROUP
            && group.kind == GroupKind::Shared
            && self.node(NodeId(id.0))?.status == NodeStatus::Removed;
        let placements: Vec<Placement> = self.tables.placements.all()?;
        let shards = self.tables.shards()?;
        let is_assigned = shards.groups.contains(&id)
            || shards.moving.is_some_and(|moving| moving.from == id || moving.to == id)
            || placements.iter().any(|placement| placement.group == id || placement.moving_to == Some(id));
        if !is_retirable || is_assigned {
            return Err(Refusal::GroupInUse.into());
        }

        // No refusals past this point.
        self.put_group(GroupRecord { replicas: Vec::new(), ..group })?;
        self.tables.retired.put(id.0, &id)?;
        self.changes.push(Change::Retired(id));
        Ok(Outcome::Done)
    }
}
