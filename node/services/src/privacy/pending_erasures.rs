//! Erases the guest data under a deleted account's e-mail address, if its deletion was interrupted or a venue was offline.
//!
//! That data is not linked to the account, so only the e-mail address finds it. A named record of the directory
//! stores the e-mail address and the account's name until every venue has responded, and the directory's leader retries.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use marquee_cluster::queries::indexed::Selection;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::{AccountId, levels};
use marquee_state::accounts::{Account, EmailAddress};
use marquee_state::directory::{DIRECTORY_GROUP, PENDING_ERASURES_RECORD};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::Problem;
use crate::accounts::pending_email_changes::retry_email_changes;
use crate::outbox::Outbox;
use crate::payments::gateway_jobs::{Checkpoint, decode};
use crate::privacy::erasure::ErasureOptions;
use crate::privacy::subjects::{MailboxRequest, NameLimit};
use crate::sales::SalesService;

const ROUND_INTERVAL: Duration = Duration::from_secs(5);
/// Every change rewrites the record, so its size is limited. Further deletions fail until a venue returns.
const PENDING_MAX: usize = 10_000;
/// If the account still exists this long after the request, its deletion was rejected or has failed.
const DELETION_TIMEOUT_MS: u64 = 3_600_000;
/// The number of attempts to change the record while other nodes change it too.
const ATTEMPTS_MAX: u32 = 10;

/// An entry of the record. Its fields are encoded by position, so a new one goes last and needs a default.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
struct PendingErasure {
    account: AccountId,
    email: String,
    /// The time of the deletion request, in Unix milliseconds.
    requested_ms: u64,
    /// The numbers of the venues that have not been searched yet.
    venues: BTreeSet<u32>,
    /// `None` if the entry was stored below feature level 23, where some nodes cannot decode this field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    limit: Option<NameLimit>,
}

/// Stores that an account's guest data at `venues`, and that which belongs to no venue, must be erased once it is deleted. Call it before the
/// deletion, so that a crash between the two loses nothing.
#[compile_once]
pub(crate) async fn store_pending_erasure(
    replica: &Replica,
    account: &Account,
    limit: NameLimit,
    venues: BTreeSet<u32>,
) -> Result<(), Failure> {
    let can_store_limit = replica.feature_level() >= levels::COMPLETE_ERASURES;
    // An entry without the limit could erase the other names.
    if limit.is_exceeded && !can_store_limit {
        return Ok(());
    }
    let erasure = PendingErasure {
        account: account.id,
        email: account.email.as_str().to_owned(),
        requested_ms: replica.now_ms(),
        venues,
        limit: can_store_limit.then_some(limit),
    };
    let add = |pending: &mut Vec<PendingErasure>| {
        pending.retain(|other| other.account != account.id);
        if pending.len() >= PENDING_MAX {
            tracing::error!(account = %account.id, "failed to delete an account, because too many erasures wait for offline venues; reconnect, promote or write off their groups");
            return Err(Failure::Overloaded);
        }
        pending.push(erasure.clone());
        Ok(())
    };
    update_record(replica, PENDING_ERASURES_RECORD, add).await
}

impl Outbox {
    /// Retries the pending e-mail changes and erasures. Returns at once unless this is the outbox of the directory's group.
    pub(crate) async fn run_pending_erasures(&self) {
        let replica = &self.0.replica;
        let Some(sales) = self.0.sales.get().filter(|_sales| replica.id() == DIRECTORY_GROUP) else { return };
        let mut deleted: BTreeSet<AccountId> = BTreeSet::new();
        loop {
            tokio::time::sleep(ROUND_INTERVAL).await;
            // An erasure knows only the account's last e-mail address, so the records must get it first.
            if let Err(failure) = retry_email_changes(replica).await {
                tracing::warn!(%failure, "failed to update the pending e-mail changes of accounts; will retry");
            }
            if let Err(failure) = run_round(replica, sales, &mut deleted).await {
                tracing::warn!(%failure, "failed to update the pending erasures of deleted accounts; will retry");
            }
        }
    }
}

impl PendingErasure {
    /// Erases the data at the venues that respond, and returns the entry for the remaining work, or `None` if it is finished. `offline` collects the venues
    /// that did not respond, so that a round waits for each only once. `deleted` collects the accounts that are
    /// gone, so that they are not looked up in every round while their venues are offline.
    async fn attempt(
        &self,
        replica: &Replica,
        sales: &SalesService,
        offline: &mut BTreeSet<u32>,
        deleted: &mut BTreeSet<AccountId>,
    ) -> Result<Option<Self>, Problem> {
        let Ok(email) = self.email.parse::<EmailAddress>() else { return Ok(None) };
        let view = replica.context().views.current();
        let mut next = self.clone();
        next.venues.retain(|venue| !view.is_written_off(view.group_of_venue(*venue)));
        let is_overdue = replica.now_ms().saturating_sub(self.requested_ms) > DELETION_TIMEOUT_MS;
        // A rejected deletion must expire even while its venues are offline, or such entries would fill the record.
        let may_be_abandoned = is_overdue && !deleted.contains(&self.account);
        if !next.venues.is_empty() && next.venues.is_subset(offline) && !may_be_abandoned {
            return Ok(Some(next));
        }
        if replica.context().account(replica.id(), self.account).await?.is_some() {
            return Ok((!is_overdue).then_some(next));
        }
        deleted.insert(self.account);
        let online = Selection::new(None, next.venues.difference(offline).copied());
        let request = MailboxRequest::Account(self.account, self.requested_ms);
        let mut unknown = NameLimit::default();
        let limit = next.limit.as_mut().unwrap_or(&mut unknown);
        let data = sales.find_remaining_data(&email, online, request, limit).await?;
        offline.extend(&data.gaps.venues);
        // Unlike linking an order to the account, this erasure is repeated after a restore.
        sales.erase_data(&data, ErasureOptions::default()).await?;
        next.venues.retain(|venue| offline.contains(venue));
        Ok((!next.venues.is_empty() || data.gaps.has_others).then_some(next))
    }
}

#[compile_once]
async fn run_round(
    replica: &Replica,
    sales: &SalesService,
    deleted: &mut BTreeSet<AccountId>,
) -> Result<(), Failure> {
    let record = replica.snapshot()?.directory().named_record(PENDING_ERASURES_RECORD)?;
    let erasures: Vec<PendingErasure> = decode(PENDING_ERASURES_RECORD, &record)?;
    if erasures.is_empty() {
        deleted.clear();
    }
    let mut offline: BTreeSet<u32> = BTreeSet::new();
    let mut progress: BTreeMap<AccountId, (PendingErasure, Option<PendingErasure>)> = BTreeMap::new();
    for erasure in erasures {
        match erasure.attempt(replica, sales, &mut offline, deleted).await {
            Ok(Some(next)) if next == erasure => {}
            Ok(next) => {
                progress.insert(erasure.account, (erasure, next));
            }
            Err(problem) => {
                tracing::warn!(account = %erasure.account, code = problem.code(), "failed to erase a deleted account's guest data; will retry");
            }
        }
    }
    if progress.is_empty() {
        return Ok(());
    }
    let advance = |pending: &mut Vec<PendingErasure>| {
        pending.retain_mut(|erasure| {
            // An entry that a later request has replaced stays.
            match progress.get(&erasure.account).filter(|(attempted, _next)| attempted == erasure) {
                Some((_attempted, Some(next))) => erasure.clone_from(next),
                Some((_attempted, None)) => return false,
                None => {}
            }
            true
        });
        Ok(())
    };
    update_record(replica, PENDING_ERASURES_RECORD, advance).await
}

/// Changes a list of jobs in a named record of the directory.
pub(crate) async fn update_record<T: Serialize + DeserializeOwned>(
    replica: &Replica,
    name: &str,
    change: impl Fn(&mut Vec<T>) -> Result<(), Failure>,
) -> Result<(), Failure> {
    for _attempt in 0..ATTEMPTS_MAX {
        let mut record = Checkpoint::<Vec<T>>::load(replica, name.to_owned()).await?;
        change(&mut record.value)?;
        if record.save(replica).await? {
            return Ok(());
        }
    }
    Err(Failure::Overloaded)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_stored_encoding_is_stable() {
        const STORED: &[u8] =
            b"\x91\x94\xc4\x10\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\x07\xada@example.com\xcd\x03\xe8\x92\x02\x03";
        let mut pending = vec![PendingErasure {
            account: AccountId(7),
            email: "a@example.com".to_owned(),
            requested_ms: 1_000,
            venues: BTreeSet::from([2, 3]),
            limit: None,
        }];
        assert_eq!(rmp_serde::to_vec(&pending).unwrap(), STORED);
        let decoded: Vec<PendingErasure> = rmp_serde::from_slice(STORED).unwrap();
        // The type has no `Debug`, so that its e-mail address cannot be logged.
        assert!(decoded == pending);

        pending[0].limit = Some(NameLimit { name: "Al".to_owned(), is_exceeded: true });
        let stored = [&b"\x91\x95"[..], &STORED[2..], &b"\x92\xa2Al\xc3"[..]].concat();
        assert_eq!(rmp_serde::to_vec(&pending).unwrap(), stored);
        assert!(rmp_serde::from_slice::<Vec<PendingErasure>>(&stored).unwrap() == pending);
    }
}
