//! A cached count of open support conversations. Every page shows it as a badge, so it is not computed per
//! request.

use std::time::Duration;

use marquee_cluster::books::finding::Words;
use marquee_cluster::queries::support::ConversationWish;
use marquee_cluster::replica::Replica;
use marquee_ledger::AccountId;
use marquee_state::accounts::Claims;
use marquee_state::support::State;
use moka::future::Cache;

use super::{Error, Reach, list_to_help};

/// The cap on the count.
pub const COUNTED_MAX: usize = 100;
/// How long a count is cached.
const KEPT: Duration = Duration::from_secs(10);
/// The maximum number of cached counts.
const KEPT_MAX: u64 = 10_000;

/// The cached count per organizer, and one shared by all support staff. Clones share the cache.
#[derive(Clone)]
pub struct Waiting(Cache<Option<AccountId>, usize>);

impl Default for Waiting {
    fn default() -> Self {
        Self(Cache::builder().time_to_live(KEPT).max_capacity(KEPT_MAX).build())
    }
}

impl Waiting {
    /// Returns the number of open conversations that the caller may handle, up to [`COUNTED_MAX`]. It is 0
    /// for a caller who is not an agent.
    ///
    /// # Errors
    /// If the conversations cannot be listed.
    pub async fn count(&self, replica: &Replica, by: &Claims) -> Result<usize, Error> {
        let own = match Reach::of(by.account, by.roles) {
            Some(Reach::All) => None,
            Some(Reach::Own(account)) => Some(account),
            None => return Ok(0),
        };
        if let Some(known) = self.0.get(&own).await {
            return Ok(known);
        }
        let wish = ConversationWish {
            state: State::Open,
            seller: None,
            assignee: None,
            words: Words::default(),
            after: None,
            limit: COUNTED_MAX,
        };
        let count = list_to_help(replica, by, wish).await?.conversations.len();
        self.0.insert(own, count).await;
        Ok(count)
    }
}
