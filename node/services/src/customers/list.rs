//! An organization's customers and their marketing consent.
//!
//! A customer is an e-mail address that has bought tickets. The sales index derives their totals from their
//! orders, so an erasure also removes the customer.

use std::time::Duration;

use futures_util::future::join_all;
use marquee_cluster::queries::indexed::{Gaps, Selection};
use marquee_compile_once::compile_once;
use marquee_ledger::{AccountId, Command, Order, OrganizationId, PerformanceId};
use marquee_state::organizations::Grant;
use tokio::time::timeout;

use crate::customers::queries::customer_list::CustomerScan;
use crate::customers::queries::customers::{Customer, CustomerCursor, CustomerOrdersQuery, customer_orders};
use crate::orders::search::keywords::Keywords;
use crate::orders::search::order_search::{OrderSearchQuery, START_CURSOR};
use crate::orders::staff_search::with_timeout;
use crate::payments::payouts::seller_of;
use crate::reports::figures::{MAX_PERFORMANCES_PER_QUERY, query_orders};
use crate::reports::scope::OrganizerScope;
use crate::sales::{SalesError, SalesService};

/// The number of orders to which a withdrawal is copied at once.
const WITHDRAWAL_BATCH_SIZE: usize = 64;
/// How long a withdrawal waits for its copies.
const WITHDRAWAL_TIMEOUT: Duration = Duration::from_secs(10);
/// A withdrawal that is repeated within this time does not start another scan.
const WITHDRAWAL_SCAN_INTERVAL_MS: u64 = 60_000;

/// The customers that match a search.
#[derive(Debug, Default)]
pub struct CustomerList {
    /// Sorted by last purchase, newest first.
    pub customers: Vec<Customer>,
    /// Whether orders are missing, because a group did not respond or is still indexing.
    pub is_partial: bool,
}

impl CustomerList {
    /// Returns up to `limit` customers after a cursor, and the cursor of the next page if there is one.
    #[must_use]
    pub fn page(&self, after: Option<CustomerCursor>, limit: usize) -> (&[Customer], Option<CustomerCursor>) {
        let start =
            self.customers.partition_point(|customer| after.is_some() && customer.last_purchase >= after);
        let rest = &self.customers[start..];
        let page = &rest[..limit.min(rest.len())];
        (page, page.last().filter(|_last| page.len() < rest.len()).and_then(|last| last.last_purchase))
    }
}

impl SalesService {
    /// Lists the customers of the grant's organization at the venues that it covers. `search` matches names and e-mail
    /// addresses, and `consent` keeps only the customers with or without marketing consent.
    #[must_use]
    pub fn scan_customers(&self, grant: &Grant, search: &str, consent: Option<bool>) -> CustomerScan {
        CustomerScan::new(self.0.replica.clone(), self.customer_selection(grant), search, consent)
    }

    /// Reads all of [`scan_customers`](Self::scan_customers) into memory. `search` also matches substrings.
    pub async fn customers(&self, grant: &Grant, search: &str, consent: Option<bool>) -> CustomerList {
        let mut scan = self.scan_customers(grant, search, consent).matching_substrings();
        let mut customers = Vec::new();
        while let Some(batch) = scan.next_batch().await {
            customers.extend(batch);
        }
        CustomerList { customers, is_partial: !scan.gaps().is_empty() }
    }

    /// Returns the name of the organization that a buyer's consent is for. It is empty if the organization has no
    /// profile yet.
    #[must_use]
    pub fn marketing_sender(&self, performance: PerformanceId) -> String {
        let seller = seller_of(&self.0.replica, performance).flatten();
        seller.map(|seller| seller.profile.name.clone()).unwrap_or_default()
    }

    /// Withdraws the marketing consent of an order's buyer for the whole organization. `by` is the account that acts
    /// on the buyer's request.
    ///
    /// The withdrawal on `order` overrides earlier consent. It is also copied to the other orders that have consent,
    /// so that it survives the erasure of `order` and is visible to members who are limited to other venues.
    ///
    /// # Errors
    /// If the ledger rejects the command for `order` or does not respond.
    #[compile_once]
    pub async fn withdraw_marketing_consent(
        &self,
        order: &Order,
        by: Option<AccountId>,
    ) -> Result<(), SalesError> {
        self.submit(None, Command::WithdrawMarketingConsent { order: order.id, by }).await?;
        let replica = &self.0.replica;
        let owner = replica.catalog_cache().read().event_or_draft(order.event).map(|event| event.stamp.owner);
        let Some(owner) = owner.filter(|_owner| !order.buyer.email.is_empty()) else { return Ok(()) };
        if timeout(WITHDRAWAL_TIMEOUT, self.copy_withdrawal(order, owner, by)).await != Ok(true) {
            tracing::warn!(order = %order.id, "failed to copy a consent withdrawal to all of the customer's orders; it still overrides them");
        }
        Ok(())
    }

    /// Selects the sales of the grant's organization at the venues that it covers.
    #[must_use]
    pub fn customer_selection(&self, grant: &Grant) -> Selection {
        let owner = grant.organization.owner();
        let catalog = self.0.replica.catalog_cache().read();
        let mut selection = OrganizerScope::Of(owner).selection(&catalog);
        selection.venues.retain(|venue| grant.covers(owner, Some(*venue)));
        selection
    }

    /// Returns whether the withdrawal on `order` has reached all of the buyer's orders from `owner`.
    async fn copy_withdrawal(&self, order: &Order, owner: AccountId, by: Option<AccountId>) -> bool {
        let replica = &self.0.replica;
        let email = order.buyer.email.as_str();
        let mut selection = OrganizerScope::Of(owner).selection(&replica.catalog_cache().read());
        let mut after = None;
        let mut gaps = Gaps::default();
        let mut is_complete = true;
        loop {
            let query = CustomerOrdersQuery::consents(email, after, WITHDRAWAL_BATCH_SIZE);
            let (page, page_gaps) = customer_orders(replica, &selection, query).await;
            selection.venues.retain(|venue| !page_gaps.unreachable.contains(venue));
            gaps.merge(page_gaps);
            is_complete &= self.withdraw_on(&page.orders, by).await;
            after = page.next;
            if after.is_none() {
                break;
            }
        }
        let unindexed = if gaps.is_indexing { selection.venues } else { Vec::new() };
        is_complete &= gaps.unreachable.is_empty();
        let is_repeated = order.choice.marketing.is_some_and(|previous| {
            !previous.is_granted
                && replica.now_ms() < previous.at_ms.saturating_add(WITHDRAWAL_SCAN_INTERVAL_MS)
        });
        if !is_repeated {
            for venue in unindexed {
                is_complete &= Box::pin(self.scan_and_withdraw(owner, venue, email, by)).await;
            }
        }
        is_complete
    }

    /// Withdraws a buyer's consent at one venue without the sales index. Returns whether that succeeded.
    async fn scan_and_withdraw(
        &self,
        owner: AccountId,
        venue: u32,
        email: &str,
        by: Option<AccountId>,
    ) -> bool {
        let replica = &self.0.replica;
        let seller = Some(OrganizationId::from_owner(owner));
        let mut performances: Vec<PerformanceId> = replica
            .catalog_cache()
            .read()
            .performance_ids(seller)
            .filter(|id| id.partition() == venue)
            .collect();
        let consents = CustomerOrdersQuery::consents(email, None, WITHDRAWAL_BATCH_SIZE);
        let mut after = START_CURSOR;
        while !performances.is_empty() {
            let mut finished = performances.len().min(MAX_PERFORMANCES_PER_QUERY);
            let query = OrderSearchQuery {
                performances: performances[..finished].to_vec(),
                after,
                words: Keywords::new(email),
                limit: WITHDRAWAL_BATCH_SIZE,
            };
            let Ok(mut page) = with_timeout(query_orders(replica, query)).await else { return false };
            // Keywords also match similar e-mail addresses and the recipients of transfers.
            page.orders.retain(|order| consents.selects(order));
            if !self.withdraw_on(&page.orders, by).await {
                return false;
            }
            after = START_CURSOR;
            if let Some((performance, last)) = page.next {
                finished = performances.iter().take_while(|id| **id != performance).count();
                after = last;
            }
            performances.drain(..finished);
        }
        true
    }

    /// Returns whether the withdrawal was recorded on all of the orders.
    async fn withdraw_on(&self, orders: &[Order], by: Option<AccountId>) -> bool {
        let mut commands = Vec::new();
        for order in orders {
            commands.push(self.submit(None, Command::WithdrawMarketingConsent { order: order.id, by }));
        }
        join_all(commands).await.iter().all(Result::is_ok)
    }
}
