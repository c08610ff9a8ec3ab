//! Webhook queries, answered by the leader of the account's shard.

use marquee_ledger::AccountId;
use marquee_state::webhooks::{Kind, Kinds};
use serde::{Deserialize, Serialize};

use super::Ask;
use crate::replica::{Failure, Replica, Snapshot};

/// Fetches the event types that any of an account's webhook endpoints subscribes to.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct KindsWanted(pub AccountId);

impl Ask for KindsWanted {
    type Answer = Kinds;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let endpoints = state.webhooks().endpoints(self.0)?;
        let is_wanted = |kind: &Kind| endpoints.iter().any(|endpoint| endpoint.kinds.has(*kind));
        Ok(Kind::ALL.into_iter().filter(is_wanted).collect())
    }
}
