//! A cached count of open support conversations. Every page shows it as a badge, so it is not computed per
//! request.

use std::time::Duration;

use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_ledger::{AccountId, OrganizationId};
use marquee_state::accounts::Claims;
use marquee_state::support::ConversationStatus;
use moka::future::Cache;

use super::{AgentScope, Error, list_for_agent};
use crate::orders::search::keywords::Keywords;
use crate::support::queries::ConversationSearchQuery;

/// The cap on the count.
pub(crate) const MAX_COUNT: usize = 100;
/// How long a count is cached.
const CACHE_TTL: Duration = Duration::from_secs(10);
/// The maximum number of cached counts.
const CACHE_CAPACITY: u64 = 10_000;

/// The cached count per organizer, and one shared by all support staff. Clones share the cache.
#[derive(Clone)]
pub struct OpenCountCache(Cache<Option<AccountId>, usize>);

impl Default for OpenCountCache {
    fn default() -> Self {
        Self(Cache::builder().time_to_live(CACHE_TTL).max_capacity(CACHE_CAPACITY).build())
    }
}

impl OpenCountCache {
    /// Returns the number of open conversations that the caller may handle, up to `MAX_COUNT`. It is 0
    /// for a caller who is not an agent.
    ///
    /// # Errors
    /// If the conversations cannot be listed.
    pub async fn count(&self, replica: &Replica, by: &Claims) -> Result<usize, Error> {
        self.count_for(replica, by, None).await
    }

    /// Like [`count`](Self::count), for the organization that the caller has selected.
    ///
    /// # Errors
    /// If the conversations cannot be listed.
    #[compile_once]
    pub async fn count_for(
        &self,
        replica: &Replica,
        by: &Claims,
        selected: Option<OrganizationId>,
    ) -> Result<usize, Error> {
        let own = match AgentScope::for_selection(replica, by, selected) {
            Some(AgentScope::All) => None,
            Some(AgentScope::Own(account)) => Some(account),
            None => return Ok(0),
        };
        if let Some(known) = self.0.get(&own).await {
            return Ok(known);
        }
        let wish = ConversationSearchQuery {
            state: ConversationStatus::Open,
            seller: own,
            assignee: None,
            words: Keywords::default(),
            after: None,
            limit: MAX_COUNT,
        };
        let count = list_for_agent(replica, by, wish).await?.conversations.len();
        self.0.insert(own, count).await;
        Ok(count)
    }
}
