//! Links guest bookings to an account once it has verified the e-mail address used for them.
//!
//! This runs whenever the account's bookings are listed. Like lost-booking recovery, it finds the bookings
//! through the messages sent to the address. Later guest bookings are therefore linked too, and no extra
//! state is needed.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use marquee_cluster::queries::accounts::AccountOrdersQuery;
use marquee_cluster::queries::messages::GuestOrdersQuery;
use marquee_cluster::replica::Failure;
use marquee_ledger::{AccountId, Command, OrderId, Request};
use marquee_state::accounts::{self, EmailAddress, shard_of};
use marquee_state::messages::has_email;
use marquee_state::partition::Partition;

use super::SalesService;

/// The number of bookings that are read and linked at a time, newest first.
const ORDER_BATCH_SIZE: usize = 200;
/// How long listing the bookings waits for linking.
const LINKING_TIMEOUT: Duration = Duration::from_secs(2);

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

    async fn try_link_guest_orders(&self, id: AccountId) -> Result<(), Failure> {
        let (context, own) = (self.0.replica.context(), self.0.replica.id());
        let account = context.account(own, id).await?.filter(|account| account.address.is_proved);
        let Some(email) = account.map(|account| account.email) else { return Ok(()) };
        let group = |shard| context.owning_group(Partition::Shard(shard), own);
        let asked = GuestOrdersQuery { of: email.clone(), limit: usize::MAX };
        let mut orders = context.query(group(shard_of(&email)), asked).await?;
        if orders.is_empty() {
            return Ok(());
        }
        let asked = AccountOrdersQuery { account: id, before: None, limit: usize::MAX };
        let known: BTreeSet<OrderId> =
            context.query(group(id.partition()), asked).await?.into_iter().collect();
        orders.retain(|order| !known.contains(order));
        for batch in orders.chunks(ORDER_BATCH_SIZE) {
            self.link_order_batch(id, &email, batch).await?;
        }
        Ok(())
    }

    async fn link_order_batch(
        &self,
        id: AccountId,
        email: &EmailAddress,
        orders: &[OrderId],
    ) -> Result<(), Failure> {
        let (context, own) = (self.0.replica.context(), self.0.replica.id());
        let mut by_venue: BTreeMap<u32, Vec<OrderId>> = BTreeMap::new();
        for (order, _receipt) in context.reachable_orders(own, orders, LINKING_TIMEOUT / 2).await.orders {
            // Recipients of a transferred ticket also have messages about the order, so check the buyer.
            if order.buyer.account.is_none() && has_email(&order.buyer, email) {
                by_venue.entry(order.id.partition()).or_default().push(order.id);
            }
        }
        for orders in by_venue.into_values() {
            let email = email.as_str().to_owned();
            let command = Command::JoinAccount { orders: orders.clone(), email, account: id };
            if let Err(refusal) = self.0.replica.submit_ledger(Request { key: None, command }).await?.result {
                tracing::warn!(account = %id, %refusal, "the ledger rejected linking guest bookings to an account");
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
        Ok(())
    }
}
