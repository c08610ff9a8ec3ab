//! Directory commands for confined box offices.

use std::collections::BTreeSet;
use std::sync::Arc;

use marquee_ledger::Broken;
use marquee_replication::{GroupId, NodeId};

use super::{Step, Stop};
use crate::directory::{
    Change, GroupKind, NodeFacts, NodeStatus, Office, OfficeKeys, Outcome, Refusal, TokenHash,
};

impl Step<'_, '_> {
    pub(super) fn issue_office_token(&mut self, hash: &TokenHash, expires_ms: u64) -> Result<Outcome, Stop> {
        self.issue_token(&kept_as(hash), expires_ms)
    }

    pub(super) fn join_office(
        &mut self,
        hash: &TokenHash,
        facts: &NodeFacts,
        keys: OfficeKeys,
    ) -> Result<Outcome, Stop> {
        let outcome = self.join(&kept_as(hash), facts, GroupKind::Solo, Some(keys.identity))?;
        if let Outcome::Joined(node) = outcome {
            self.put_office(Office { node, keys, venues: BTreeSet::new(), stolen_ms: None })?;
        }
        Ok(outcome)
    }

    pub(super) fn entrust(&mut self, venue: u32, to: GroupId) -> Result<Outcome, Stop> {
        if self.tables.offices.get::<Office>(to.0)?.is_some() {
            self.placement(venue)?;
            if self.node(NodeId(to.0))?.status == NodeStatus::Removed {
                return Err(Refusal::NodeRemoved.into());
            }
            self.add_venue(to, venue)?;
        }
        Ok(Outcome::Done)
    }

    pub(super) fn shut_out(&mut self, node: NodeId) -> Result<Outcome, Stop> {
        let office: Office = self.tables.offices.get(node.0)?.ok_or(Refusal::UnknownNode)?;
        self.set_status(node, NodeStatus::Removed)?;
        if office.stolen_ms.is_none() {
            self.put_office(Office { stolen_ms: Some(self.now_ms), ..office })?;
        }
        Ok(Outcome::Done)
    }

    /// Adds a venue to a confined box office's list. Does nothing for other groups.
    pub(super) fn add_venue(&mut self, group: GroupId, venue: u32) -> Result<(), Broken> {
        if let Some(mut office) = self.tables.offices.get::<Office>(group.0)?
            && office.stolen_ms.is_none()
            && office.venues.insert(venue)
        {
            self.put_office(office)?;
        }
        Ok(())
    }

    fn put_office(&mut self, office: Office) -> Result<(), Broken> {
        self.tables.offices.put(office.node.0, &office)?;
        self.changes.push(Change::Office(Arc::new(office)));
        Ok(())
    }
}

/// Derives the storage key of a box office token, so that using the token to join as a full node fails as an
/// unknown token.
fn kept_as(hash: &TokenHash) -> TokenHash {
    blake3::derive_key("marquee 2026 join token of a box office", hash)
}
