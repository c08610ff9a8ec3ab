//! Erases a deleted account's renewals and customer records, and its guest orders at the venues that were offline during its deletion.
//!
//! These are not linked to the account, so only its e-mail address finds them. A named record of the directory
//! stores the e-mail address until every venue has responded, and the directory's leader retries.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use marquee_cluster::queries::indexed::Selection;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::orders::history::OrderAction;
use marquee_ledger::{AccountId, Order};
use marquee_state::accounts::EmailAddress;
use marquee_state::directory::{DIRECTORY_GROUP, PENDING_ERASURES_RECORD};
use marquee_state::messages::has_email;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::accounts::pending_email_changes::retry_email_changes;
use crate::orders::queries::order_list::OrderFilter;
use crate::outbox::Outbox;
use crate::packages::SubscriberData;
use crate::payments::gateway_jobs::{Checkpoint, decode};
use crate::privacy::erasure::GuestErasure;
use crate::privacy::platform_erasure::ErasureRequest;
use crate::sales::SalesService;

const ROUND_INTERVAL: Duration = Duration::from_secs(5);
/// Every change rewrites the record, so its size is limited. Further deletions fail until a venue returns.
const PENDING_MAX: usize = 10_000;
/// If the account still exists this long after the request, its deletion was rejected or has failed.
const DELETION_TIMEOUT_MS: u64 = 3_600_000;
/// The number of orders per query.
const PAGE_SIZE: usize = 200;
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
}

/// Stores that the guest orders and renewals of `email` at `venues` must be erased once `account` is deleted. Call it before the
/// deletion, so that a crash between the two loses nothing.
#[compile_once]
pub(crate) async fn store_pending_erasure(
    replica: &Replica,
    account: AccountId,
    email: &EmailAddress,
    venues: BTreeSet<u32>,
) -> Result<(), Failure> {
    let erasure =
        PendingErasure { account, email: email.as_str().to_owned(), requested_ms: replica.now_ms(), venues };
    let add = |pending: &mut Vec<PendingErasure>| {
        pending.retain(|other| other.account != account);
        if pending.len() >= PENDING_MAX {
            tracing::error!(%account, "failed to delete an account, because too many erasures wait for offline venues; reconnect, promote or write off their groups");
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
    /// Erases the orders at the venues that respond, and returns the venues that remain. `offline` collects the venues
    /// that did not respond, so that a round waits for each only once. `deleted` collects the accounts that are
    /// gone, so that they are not looked up in every round while their venues are offline.
    async fn attempt(
        &self,
        replica: &Replica,
        sales: &SalesService,
        offline: &mut BTreeSet<u32>,
        deleted: &mut BTreeSet<AccountId>,
    ) -> Result<BTreeSet<u32>, Failure> {
        let Ok(email) = self.email.parse::<EmailAddress>() else { return Ok(BTreeSet::new()) };
        let view = replica.context().views.current();
        let mut venues = self.venues.clone();
        venues.retain(|venue| !view.is_written_off(view.group_of_venue(*venue)));
        let is_overdue = replica.now_ms().saturating_sub(self.requested_ms) > DELETION_TIMEOUT_MS;
        // A rejected deletion must expire even while its venues are offline, or such entries would fill the record.
        let may_be_abandoned = is_overdue && !deleted.contains(&self.account);
        if venues.is_subset(offline) && !may_be_abandoned {
            return Ok(venues);
        }
        if replica.context().account(replica.id(), self.account).await?.is_some() {
            return Ok(if is_overdue { BTreeSet::new() } else { venues });
        }
        deleted.insert(self.account);
        let online = Selection::new(None, venues.difference(offline).copied());
        let mut subscriber = SubscriberData::find(replica, &online, &email).await;
        subscriber.renewals.retain(|(_package, renewal)| {
            renewal.buyer.account.is_none_or(|account| account == self.account)
                && renewal.previous_order.is_none_or(|order| order.millis() <= self.requested_ms)
        });
        offline.extend(subscriber.erase(replica).await);
        let filter = OrderFilter::matching(email.as_str());
        let mut cursor = None;
        let online = Selection::new(None, venues.difference(offline).copied());
        let request = ErasureRequest::Account(self.account, self.requested_ms);
        let mut unfinished =
            sales.erase_customers_by_email(&online, &email, request, &mut GuestErasure::default()).await;
        loop {
            let selection = Selection::new(None, venues.difference(offline).copied());
            let page = sales.list_orders(&selection, &filter, cursor, PAGE_SIZE).await;
            offline.extend(page.gaps.unreachable);
            if page.gaps.is_indexing {
                unfinished.extend(selection.venues);
            }
            for order in page.orders {
                // Unlike linking the order to the account, this erasure is repeated after a restore.
                if self.covers(&order, &email)
                    && let Err(error) = sales.erase(&order, order.buyer_erasure_scope()).await
                {
                    tracing::warn!(order = %order.id, %error, "failed to erase a deleted account's guest order; will retry");
                    unfinished.insert(order.id.partition());
                }
            }
            cursor = page.next;
            if cursor.is_none() {
                venues.retain(|venue| offline.contains(venue) || unfinished.contains(venue));
                return Ok(venues);
            }
        }
    }

    /// Returns whether the order's buyer is a guest who already had this e-mail address at the time of the request.
    fn covers(&self, order: &Order, email: &EmailAddress) -> bool {
        // An imported order has its original time of sale, and the id of a branch's order has the allotment's time.
        let created_ms = order.id.millis().max(order.placed_at_ms);
        let has_later_buyer = order.remarks().any(|(at_ms, remark)| {
            at_ms > self.requested_ms && matches!(remark.action, OrderAction::BuyerChanged { .. })
        });
        created_ms <= self.requested_ms
            && !has_later_buyer
            && order.buyer.account.is_none()
            && has_email(&order.buyer, email)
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
    let mut progress: BTreeMap<AccountId, (PendingErasure, BTreeSet<u32>)> = BTreeMap::new();
    for erasure in erasures {
        match erasure.attempt(replica, sales, &mut offline, deleted).await {
            Ok(venues) if venues == erasure.venues => {}
            Ok(venues) => {
                progress.insert(erasure.account, (erasure, venues));
            }
            Err(failure) => {
                tracing::debug!(account = %erasure.account, %failure, "failed to check whether an account was deleted; will retry");
            }
        }
    }
    if progress.is_empty() {
        return Ok(());
    }
    let advance = |pending: &mut Vec<PendingErasure>| {
        for erasure in pending.iter_mut() {
            // An entry that a later request has replaced stays.
            if let Some((attempted, venues)) = progress.get(&erasure.account)
                && *attempted == *erasure
            {
                erasure.venues.clone_from(venues);
            }
        }
        pending.retain(|erasure| !erasure.venues.is_empty());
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
        let pending = vec![PendingErasure {
            account: AccountId(7),
            email: "a@example.com".to_owned(),
            requested_ms: 1_000,
            venues: BTreeSet::from([2, 3]),
        }];
        assert_eq!(rmp_serde::to_vec(&pending).unwrap(), STORED);
        let decoded: Vec<PendingErasure> = rmp_serde::from_slice(STORED).unwrap();
        // The type has no `Debug`, so that its e-mail address cannot be logged.
        assert!(decoded == pending);
    }
}
