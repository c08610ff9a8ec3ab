//! Links guest bookings to an account once it has verified the e-mail address used for them.
//!
//! This runs whenever the account's bookings are listed, and before the account is deleted. Like lost-booking
//! recovery, it finds the bookings through the messages sent to the e-mail address, and imported ones through the
//! sales index. Later guest bookings are therefore linked too, and no extra state is stored.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use marquee_cluster::queries::accounts::AccountOrdersQuery;
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::{AccountId, Command, OrderId, Request};
use marquee_state::accounts::{self, EmailAddress, shard_of};
use marquee_state::messages::has_email;
use marquee_state::partition::Partition;
use moka::sync::Cache;

use super::account_lists::GROUP_TIMEOUT;
use crate::imports::imported_buyers::find_imported_orders;
use crate::messaging::queries::GuestOrdersQuery;
use crate::sales::SalesService;

/// The number of bookings that are read and linked at a time, newest first.
const ORDER_BATCH_SIZE: usize = 200;
/// How long listing the bookings waits for linking.
const LINKING_TIMEOUT: Duration = Duration::from_secs(2);
/// How long listing the bookings waits for imported ones. Linking them then continues in the background.
const IMPORT_WAIT: Duration = Duration::from_millis(500);
/// The shortest time between two searches for an account's imported bookings.
const IMPORT_SEARCH_INTERVAL: Duration = Duration::from_secs(60);
/// The number of accounts whose last search is remembered. A forgotten account is searched again sooner.
const IMPORT_SEARCHES_MAX: u64 = 10_000;

/// The accounts whose imported bookings were searched recently. A search asks every group, so not every list runs one.
pub(crate) struct ImportSearches(Cache<AccountId, ()>);

impl ImportSearches {
    pub(crate) fn new() -> Self {
        Self(Cache::builder().max_capacity(IMPORT_SEARCHES_MAX).time_to_live(IMPORT_SEARCH_INTERVAL).build())
    }

    /// Returns whether a search is due, and if so records it.
    fn begin(&self, account: AccountId) -> bool {
        self.0.entry(account).or_insert(()).is_fresh()
    }
}

impl SalesService {
    /// Links an account's guest bookings to it. Any that fail are retried on the next call.
    pub(super) async fn link_guest_orders(&self, account: AccountId) {
        if !self.0.settings.load().writes {
            return;
        }
        let joined = tokio::time::timeout(LINKING_TIMEOUT, self.try_link_guest_orders(account)).await;
        if let Err(failure) = joined.unwrap_or(Err(Failure::OutcomeUnknown)) {
            tracing::debug!(%account, %failure, "failed to link guest bookings to an account; will retry on the next request");
        }
    }

    /// Links an account's guest bookings, so that its deletion erases them, and returns the venues that did not respond.
    /// After an error, the account must not be deleted, because bookings could be missed.
    #[compile_once]
    pub(crate) async fn link_before_deletion(&self, id: AccountId) -> Result<BTreeSet<u32>, Failure> {
        if !self.0.settings.load().writes {
            return Ok(BTreeSet::new());
        }
        let Some(email) = self.verified_email(id).await? else { return Ok(BTreeSet::new()) };
        let (mut orders, gaps) = find_imported_orders(&self.0.replica, &email, true).await;
        let mut missed_venues = gaps.unreachable.clone();
        if gaps.is_indexing {
            let scanned = self.scan_gaps(&email, &gaps).await;
            orders.extend(scanned.orders);
            missed_venues.extend(scanned.unavailable);
        }
        orders.extend(self.emailed_guest_orders(&email).await?);
        orders.retain(|order| !missed_venues.contains(&order.partition()));
        orders.sort_unstable();
        orders.dedup();
        missed_venues.extend(self.link_new_orders(id, &email, orders, GROUP_TIMEOUT).await?);
        Ok(missed_venues)
    }

    async fn try_link_guest_orders(&self, id: AccountId) -> Result<(), Failure> {
        let Some(email) = self.verified_email(id).await? else { return Ok(()) };
        let is_due = self.0.import_searches.begin(id);
        let imports = is_due.then(|| tokio::spawn(self.clone().link_imported_orders(id, email.clone())));
        let orders = self.emailed_guest_orders(&email).await?;
        self.link_new_orders(id, &email, orders, LINKING_TIMEOUT / 2).await?;
        if let Some(task) = imports {
            _ = tokio::time::timeout(IMPORT_WAIT, task).await;
        }
        Ok(())
    }

    async fn link_imported_orders(self, account: AccountId, email: EmailAddress) {
        let (orders, _gaps) = find_imported_orders(&self.0.replica, &email, false).await;
        if let Err(failure) = self.link_new_orders(account, &email, orders, GROUP_TIMEOUT).await {
            tracing::debug!(%account, %failure, "failed to link imported bookings to an account; will retry on a later request");
        }
    }

    async fn verified_email(&self, id: AccountId) -> Result<Option<EmailAddress>, Failure> {
        let account = self.0.replica.context().account(self.0.replica.id(), id).await?;
        Ok(account.filter(|account| account.address.is_proved).map(|account| account.email))
    }

    async fn emailed_guest_orders(&self, email: &EmailAddress) -> Result<Vec<OrderId>, Failure> {
        let context = self.0.replica.context();
        let group = context.owning_group(Partition::Shard(shard_of(email)), self.0.replica.id());
        context.query(group, GuestOrdersQuery { of: email.clone(), limit: usize::MAX }).await
    }

    /// Links those of `orders` that the account lacks, and whose groups respond within `wait`. Returns the numbers of
    /// the venues whose orders it had to skip.
    #[compile_once]
    async fn link_new_orders(
        &self,
        id: AccountId,
        email: &EmailAddress,
        mut orders: Vec<OrderId>,
        wait: Duration,
    ) -> Result<BTreeSet<u32>, Failure> {
        let mut skipped: BTreeSet<u32> = BTreeSet::new();
        if orders.is_empty() {
            return Ok(skipped);
        }
        let context = self.0.replica.context();
        let group = context.owning_group(Partition::Shard(id.partition()), self.0.replica.id());
        let asked = AccountOrdersQuery { account: id, before: None, limit: usize::MAX };
        let known: BTreeSet<OrderId> = context.query(group, asked).await?.into_iter().collect();
        orders.retain(|order| !known.contains(order));
        for batch in orders.chunks(ORDER_BATCH_SIZE) {
            skipped.extend(self.link_order_batch(id, email, batch, wait).await?);
        }
        Ok(skipped)
    }

    async fn link_order_batch(
        &self,
        id: AccountId,
        email: &EmailAddress,
        orders: &[OrderId],
        wait: Duration,
    ) -> Result<BTreeSet<u32>, Failure> {
        let context = self.0.replica.context();
        let own = self.0.replica.id();
        let mut by_venue: BTreeMap<u32, Vec<OrderId>> = BTreeMap::new();
        let read = context.reachable_orders(own, orders, wait).await;
        let mut skipped: BTreeSet<u32> = read.unavailable.iter().map(|order| order.partition()).collect();
        for (order, _receipt) in read.orders {
            // Recipients of a transferred ticket also have messages about the order, so check the buyer.
            if order.buyer.account.is_none() && has_email(&order.buyer, email) {
                by_venue.entry(order.id.partition()).or_default().push(order.id);
            }
        }
        for (venue, orders) in by_venue {
            let email = email.as_str().to_owned();
            let command = Command::JoinAccount { orders: orders.clone(), email, account: id };
            if let Err(refusal) = self.0.replica.submit_ledger(Request { key: None, command }).await?.result {
                tracing::warn!(account = %id, %refusal, "the ledger rejected linking guest bookings to an account");
                skipped.insert(venue);
                continue;
            }
            // The venue's outbox also indexes these orders, but the caller needs them in the list now.
            for order in orders {
                let command = accounts::Command::IndexOrder { account: id, order };
                if let Err(refusal) = self.0.replica.submit_accounts(None, command).await? {
                    tracing::warn!(account = %id, %order, %refusal, "adding a guest booking to its account's index was rejected");
                }
            }
        }
        Ok(skipped)
    }
}
