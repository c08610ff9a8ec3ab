//! Admits a confined box office that survived a restore, and decides who sells each of its venues.

use std::collections::BTreeSet;

use marquee_ledger::FatalError;
use marquee_replication::{GroupId, NodeId};

use super::offices::office_token_key;
use super::{ApplyContext, ApplyError};
use crate::directory::{
    ConfinedOffice, ForcedTakeover, GroupKind, GroupRecord, NodeDescription, NodeRecord, NodeStatus,
    OfficeClaims, OfficeKeys, Outcome, Placement, Refusal, TokenHash, VenueClaim,
};

/// The most moves that a venue can have made since the backup. It keeps a box office from exhausting the epochs.
const LOST_EPOCHS_MAX: u64 = 10_000;
/// The highest former node id that is reserved. It keeps a box office from exhausting the ids.
const FORMER_NODE_MAX: u64 = 1 << 20;

impl ApplyContext<'_, '_> {
    pub(super) fn reenroll_office(
        &mut self,
        token: &TokenHash,
        facts: &NodeDescription,
        keys: OfficeKeys,
        claims: &OfficeClaims,
    ) -> Result<Outcome, ApplyError> {
        let issued = self.tables.token(&office_token_key(token))?.ok_or(Refusal::UnknownToken)?;
        let mut records: Vec<ConfinedOffice> = self.tables.offices.all()?;
        records.retain(|office| office.keys.identity == keys.identity);
        if records.iter().any(|office| office.stolen_ms.is_some()) {
            return Err(Refusal::OfficeNotRestored.into());
        }
        let office = records.last();
        if let Some(office) = office
            && let Some(group) = self.tables.groups.get::<GroupRecord>(office.node.0)?
        {
            let record = self.node(office.node)?;
            if record.founds.is_some() && record.status != NodeStatus::Removed {
                // Only a re-enrolled node has a group before its first start, so this is a retry.
                return self.reenrollment_outcome(office.node, office.keys);
            }
            if group.preferred == office.node {
                return Err(Refusal::OfficeNotRestored.into());
            }
        }
        // The former id is reserved before the join, so the join must not be able to fail.
        if issued.used_by.is_some() {
            return Err(Refusal::TokenUsed.into());
        }
        if issued.expires_ms < self.now_ms {
            return Err(Refusal::TokenExpired.into());
        }
        self.check_name_available(&facts.name, None)?;
        let restored = office.map(ConfinedOffice::group);
        let is_new = |venue: &u32| office.is_none_or(|office| !office.venues.contains(venue));
        let mut unverified: BTreeSet<u32> = claims.branch_venues.iter().copied().filter(is_new).collect();
        let mut accepted = Vec::new();
        for claim in &claims.venues {
            let placement = self.placement(claim.venue)?;
            if let Some(to) = placement.moving_to {
                return Err(Refusal::AlreadyMoving { to }.into());
            }
            if placement.seizure.is_some() {
                return Err(Refusal::InConflict.into());
            }
            if is_new(&claim.venue) || (Some(placement.group) != restored && claim.epoch >= placement.epoch) {
                unverified.insert(claim.venue);
            }
            accepted.push((claim, placement));
        }
        if office.is_none() && unverified.is_empty() {
            return Err(Refusal::NoRestoredVenue.into());
        }
        if unverified.iter().any(|venue| !issued.venues.contains(venue)) {
            return Err(Refusal::UnconfirmedVenues(unverified.into_iter().collect()).into());
        }

        // No refusals past this point.
        let former = match restored {
            Some(group) => group,
            None => self.record_former_office(facts, keys, claims)?,
        };
        // The former record's key verifies the tickets that are already printed.
        for venue in unverified {
            self.add_office_venue(former, venue)?;
        }
        let Outcome::Joined(node) = self.join_office(token, facts, keys)? else {
            return Err(Refusal::TokenUsed.into());
        };
        self.create_group(node, GroupKind::Solo)?;
        for (claim, before) in accepted {
            if let Some(after) = placement_after_claim(claim, before, former, node) {
                self.add_office_venue(GroupId(node.0), claim.venue)?;
                self.put_placement(after)?;
            }
        }
        self.reenrollment_outcome(node, keys)
    }

    /// Records a box office that joined after the backup as a removed node without a group. Its tickets name its
    /// former id, so the record gets that id unless another node has taken it.
    fn record_former_office(
        &mut self,
        facts: &NodeDescription,
        keys: OfficeKeys,
        claims: &OfficeClaims,
    ) -> Result<GroupId, FatalError> {
        let is_free = (1..=FORMER_NODE_MAX).contains(&claims.former.0)
            && self.tables.nodes.get::<NodeRecord>(claims.former.0)?.is_none();
        let id = if is_free { claims.former } else { self.tables.next_node_id()? };
        self.tables.skip_node_ids(id)?;
        let facts = facts.clone();
        let joined_ms = self.now_ms;
        self.put_node(NodeRecord { id, facts, status: NodeStatus::Removed, joined_ms, founds: None })?;
        let keys = OfficeKeys { ticket: claims.ticket_key, ..keys };
        self.put_office(ConfinedOffice { node: id, keys, venues: BTreeSet::new(), stolen_ms: None })?;
        Ok(GroupId(id.0))
    }

    fn reenrollment_outcome(&self, node: NodeId, keys: OfficeKeys) -> Result<Outcome, ApplyError> {
        let mut placements: Vec<Placement> = self.tables.placements.all()?;
        placements.retain(|placement| placement.seizure.is_some_and(|takeover| takeover.by == node));
        Ok(Outcome::OfficeReenrolled { node, keys, placements })
    }
}

/// A venue returns to the box office if it is still in the `restored` copy of its group, or if its owner has no later
/// epoch. Otherwise it stays with its owner. Either way, the other side yields as after a takeover.
fn placement_after_claim(
    claim: &VenueClaim,
    before: Placement,
    restored: GroupId,
    node: NodeId,
) -> Option<Placement> {
    let group = GroupId(node.0);
    let takeover = |from, epoch| {
        Some(ForcedTakeover { from, by: node, epoch, base: Some(claim.base), is_overtaking: false })
    };
    let is_latest = before.group == restored || claim.epoch >= before.epoch;
    if is_latest && claim.is_owner && claim.epoch <= before.epoch + LOST_EPOCHS_MAX {
        let epoch = before.epoch.max(claim.epoch) + 1;
        return Some(Placement { group, epoch, seizure: takeover(before.group, epoch), ..before });
    }
    (claim.epoch < before.epoch).then(|| Placement { seizure: takeover(group, claim.epoch + 1), ..before })
}
