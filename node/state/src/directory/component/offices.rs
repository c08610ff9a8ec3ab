//! Directory commands for confined box offices.

use std::collections::BTreeSet;
use std::sync::Arc;

use marquee_ledger::FatalError;
use marquee_replication::{GroupId, NodeId};

use super::{ApplyContext, ApplyError};
use crate::directory::{
    Change, ConfinedOffice, GroupKind, NodeDescription, NodeStatus, OfficeKeys, Outcome, Refusal, TokenHash,
};
use crate::levels;

impl ApplyContext<'_, '_> {
    pub(super) fn issue_office_token(
        &mut self,
        hash: &TokenHash,
        expires_ms: u64,
        venues: &[u32],
    ) -> Result<Outcome, ApplyError> {
        for venue in venues {
            self.placement(*venue)?;
        }
        self.issue_token(&office_token_key(hash), expires_ms, venues)
    }

    pub(super) fn join_office(
        &mut self,
        hash: &TokenHash,
        facts: &NodeDescription,
        keys: OfficeKeys,
    ) -> Result<Outcome, ApplyError> {
        let outcome = self.join_node(&office_token_key(hash), facts, GroupKind::Solo, Some(keys.identity))?;
        if let Outcome::Joined(node) = outcome {
            self.put_office(ConfinedOffice { node, keys, venues: BTreeSet::new(), stolen_ms: None })?;
        }
        Ok(outcome)
    }

    pub(super) fn authorize_office_venue(&mut self, venue: u32, to: GroupId) -> Result<Outcome, ApplyError> {
        if self.tables.offices.get::<ConfinedOffice>(to.0)?.is_some() {
            self.placement(venue)?;
            if self.node(NodeId(to.0))?.status == NodeStatus::Removed {
                return Err(Refusal::NodeRemoved.into());
            }
            self.add_office_venue(to, venue)?;
        }
        Ok(Outcome::Done)
    }

    pub(super) fn revoke_office(&mut self, node: NodeId) -> Result<Outcome, ApplyError> {
        let office: ConfinedOffice = self.tables.offices.get(node.0)?.ok_or(Refusal::UnknownNode)?;
        // A re-enrolled box office has a record for each former id, and its old files contain those ticket keys.
        let mut records: Vec<ConfinedOffice> = self.tables.offices.all()?;
        records.retain(|record| {
            record.node == node
                || (self.level >= levels::CLUSTER_CONTROL
                    && record.node < node
                    && record.keys.identity == office.keys.identity)
        });
        self.set_status(node, NodeStatus::Removed)?;
        for record in records {
            if record.stolen_ms.is_none() {
                self.put_office(ConfinedOffice { stolen_ms: Some(self.now_ms), ..record })?;
            }
        }
        Ok(Outcome::Done)
    }

    /// Adds a venue to a confined box office's list. Does nothing for other groups.
    pub(super) fn add_office_venue(&mut self, group: GroupId, venue: u32) -> Result<(), FatalError> {
        if let Some(mut office) = self.tables.offices.get::<ConfinedOffice>(group.0)?
            && office.stolen_ms.is_none()
            && office.venues.insert(venue)
        {
            self.put_office(office)?;
        }
        Ok(())
    }

    pub(super) fn put_office(&mut self, office: ConfinedOffice) -> Result<(), FatalError> {
        self.tables.offices.put(office.node.0, &office)?;
        self.changes.push(Change::Office(Arc::new(office)));
        Ok(())
    }
}

/// Derives the storage key of a box office token, so that using the token to join as a full node fails as an
/// unknown token.
pub(super) fn office_token_key(hash: &TokenHash) -> TokenHash {
    blake3::derive_key("marquee 2026 join token of a box office", hash)
}
