//! The fields that an organization has gained since [`Organization`] was released.

use std::collections::BTreeMap;

use marquee_ledger::AccountId;
use marquee_schema::Stored;
use serde::Deserialize;

use super::entity::Organization;

/// More fields of an [`Organization`]. Both are stored and published together, and share its `version`. Every node has
/// a copy, including confined box offices, so it contains no secrets or personal data.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 13, fields = 1)]
#[non_exhaustive]
pub struct OrganizationExtension {
    /// The account that created each API key, by the key's id. Keys with an unknown creator have no entry.
    pub api_key_creators: BTreeMap<AccountId, AccountId>,
}

impl OrganizationExtension {
    pub(crate) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Drops the data about everything that `record` no longer has. Runs before every write.
    pub(super) fn prune(&mut self, record: &Organization) {
        self.api_key_creators.retain(|id, _creator| record.api_keys.iter().any(|key| key.id == *id));
    }
}
