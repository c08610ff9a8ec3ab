//! The steps that fill a [`PersonalData`]. A step notes a group that does not respond in the list's gaps, and later
//! steps skip its venues.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::future::join_all;
use marquee_cluster::queries::RemoteQuery;
use marquee_cluster::queries::indexed::{Gaps, Selection};
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::accounting::donors::Donor;
use marquee_ledger::{AccountId, Order, OrderId, OrganizationId, PerformanceId, levels};
use marquee_replication::GroupId;
use marquee_state::accounts::EmailAddress;
use marquee_state::directory::SHARD_COUNT;
use marquee_state::messages::{WaitlistMember, has_email};
use marquee_state::partition::Partition;
use marquee_state::support::Requester;

use super::inventory::{PersonalData, WaitingPerson};
use super::queries::{
    NotifiedEntriesQuery, PlaceholderQuery, RequesterThreadsQuery, VenueRecordsQuery, WalletPassesQuery,
};
use crate::customers::queries::email_records::{EmailCustomer, EmailCustomersQuery};
use crate::orders::queries::order_list::OrderFilter;
use crate::orders::search::keywords::Keywords;
use crate::orders::search::order_search::{OrderSearchQuery, START_CURSOR};
use crate::organizations::payouts::payment_blocks::seller_id;
use crate::sales::SalesService;
use crate::waitlist::offers::find_joined_parties;

/// The number of orders per query.
const READ_BATCH_SIZE: usize = 200;
/// How long a read waits for a group before it counts as unavailable.
const READ_TIMEOUT: Duration = Duration::from_secs(5);

/// A search in progress.
pub(crate) struct Search<'a> {
    pub(crate) selling: &'a SalesService,
    /// The seller and the venues that are still searched.
    pub(crate) selection: Selection,
    pub(crate) data: PersonalData,
}

/// The orders that may have an e-mail address, and the numbers of the venues that did not respond.
#[derive(Default)]
pub(crate) struct Candidates {
    pub(crate) orders: Vec<OrderId>,
    pub(crate) unavailable: BTreeSet<u32>,
}

impl<'a> Search<'a> {
    pub(crate) fn new(selling: &'a SalesService, selection: Selection) -> Self {
        Self { selling, selection, data: PersonalData::default() }
    }

    pub(crate) fn replica(&self) -> &'a Replica {
        &self.selling.0.replica
    }

    /// Records that venues did not respond.
    pub(crate) fn skip_venues(&mut self, venues: impl IntoIterator<Item = u32>) {
        self.data.gaps.venues.extend(venues);
        self.selection.venues.retain(|venue| !self.data.gaps.venues.contains(venue));
    }

    /// Returns the orders in which anybody has an e-mail address, and the `listed` ones. It adds none to the list. With a
    /// `name`, it may skip the orders of other names.
    #[compile_once]
    pub(crate) async fn find_orders(
        &mut self,
        email: &EmailAddress,
        name: &str,
        mut listed: Vec<OrderId>,
    ) -> Vec<Order> {
        let is_named = |order: &Order| order.people().any(|person| has_email(person, email));
        let filter = OrderFilter::matching(format!("{name} {}", email.as_str()).trim_start());
        let mut found = BTreeMap::new();
        let mut cursor = None;
        let mut is_indexing = false;
        loop {
            let page = self.selling.list_orders(&self.selection, &filter, cursor, READ_BATCH_SIZE).await;
            found.extend(page.orders.into_iter().filter(is_named).map(|order| (order.id, order)));
            is_indexing |= page.gaps.is_indexing;
            self.skip_venues(page.gaps.unreachable);
            cursor = page.next;
            if cursor.is_none() {
                break;
            }
        }
        if is_indexing {
            let gaps = Gaps { is_indexing, ..Gaps::default() };
            let mut scanned = self.selling.scan_gaps(email, &gaps).await;
            scanned.unavailable.retain(|venue| self.selection.venues.contains(venue));
            self.skip_venues(scanned.unavailable);
            listed.extend(scanned.orders);
        }
        listed.retain(|id| !found.contains_key(id));
        let replica = self.replica();
        for batch in listed.chunks(READ_BATCH_SIZE) {
            let mut batch = batch.to_vec();
            batch.retain(|id| self.selection.venues.contains(&id.partition()));
            let read = replica.context().reachable_orders(replica.id(), &batch, READ_TIMEOUT).await;
            self.skip_venues(read.unavailable.iter().map(|id| id.partition()));
            found.extend(read.orders.into_iter().map(|(order, _receipt)| (order.id, order)));
        }
        found.into_values().rev().collect()
    }

    /// Returns whether too many names share an e-mail address to read the records of all of them.
    #[compile_once]
    pub(crate) async fn is_placeholder(&mut self, email: &EmailAddress) -> bool {
        if !self.has_all_queries() {
            return false;
        }
        let query = PlaceholderQuery::new(email.clone());
        let (groups, gaps) = self.replica().query_index(&self.selection, query).await;
        self.skip_venues(gaps.unreachable);
        groups.contains(&true)
    }

    /// Returns all sellers' customers who have an e-mail address as any of theirs. It adds none to the list.
    #[compile_once]
    pub(crate) async fn find_customers(&mut self, email: &EmailAddress) -> Vec<EmailCustomer> {
        let query = EmailCustomersQuery::new(email.as_str().to_owned());
        let (groups, gaps) = self.replica().query_index(&self.selection, query).await;
        self.skip_venues(gaps.unreachable);
        groups.into_iter().flatten().collect()
    }

    /// Returns the donors who have an e-mail address. It adds none to the list.
    pub(crate) async fn find_donors(&mut self, email: &EmailAddress) -> Vec<Donor> {
        let (donors, unreachable) = self.selling.find_donors(&self.selection, email).await;
        self.skip_venues(unreachable);
        donors
    }

    /// Adds the waiting parties of an e-mail address, and the reservations whose payment link went to it.
    #[compile_once]
    pub(crate) async fn add_venue_records(&mut self, email: &EmailAddress) {
        let mut parties = Vec::new();
        if self.has_all_queries() {
            let query = VenueRecordsQuery::new(email.clone());
            let (groups, gaps) = self.replica().query_index(&self.selection, query).await;
            self.skip_venues(gaps.unreachable);
            for group in groups {
                self.data.reservations.extend(group.reservations);
                parties.extend(group.parties);
            }
        } else {
            parties = self.or_gap(find_joined_parties(self.replica(), email).await);
        }
        let entries =
            parties.into_iter().map(|(performance, entry)| (performance, WaitingPerson::Party(entry)));
        self.data.waitlist_entries.extend(entries);
    }

    /// Adds the conversations of an account, or with `None` those of the guest who has `email`.
    #[compile_once]
    pub(crate) async fn add_conversations(&mut self, email: &EmailAddress, account: Option<AccountId>) {
        let requester =
            Requester { account, email: email.clone(), name: String::new(), language: String::new() };
        let read = self.replica().query_shard(requester.shard(), RequesterThreadsQuery::new(requester));
        let result = tokio::time::timeout(READ_TIMEOUT, read).await.unwrap_or(Err(Failure::OutcomeUnknown));
        if !matches!(result, Err(Failure::TooNew { .. })) {
            let threads = self.or_gap(result);
            self.data.conversations.extend(threads);
        }
    }

    /// Adds the entries on the waitlists that only notify. Each list is in the shard of its performance.
    #[compile_once]
    pub(crate) async fn add_notified_entries(&mut self, members: Vec<WaitlistMember>) {
        if !self.has_all_queries() || members.is_empty() {
            return;
        }
        let replica = self.replica();
        let mut partitions = BTreeMap::new();
        for shard in (0..SHARD_COUNT).map(Partition::Shard) {
            partitions.insert(replica.context().owning_group(shard, replica.id()), shard);
        }
        let query = NotifiedEntriesQuery::new(members);
        for result in join_all(partitions.into_values().map(|shard| ask(replica, shard, query.clone()))).await
        {
            for (performance, entry) in self.or_gap(result) {
                self.data.waitlist_entries.push((performance, WaitingPerson::Notified(entry)));
            }
        }
    }

    /// Adds the wallet passes of the listed orders and tickets, and returns the finished list.
    #[compile_once]
    pub(crate) async fn finish(mut self) -> PersonalData {
        let mut query = WalletPassesQuery::default();
        self.data.orders.iter().for_each(|order| query.add_buyer(order));
        for ticket in self.data.received_tickets.iter().filter(|ticket| !ticket.is_offer()) {
            query.add_holder(&ticket.order, ticket.index);
        }
        if self.has_all_queries() && !query.is_empty() {
            self.data.wallet_passes = self.or_gap(ask(self.replica(), WalletPassesQuery::OWNER, query).await);
        }
        self.data.conversations.sort_by_key(|thread| Reverse(thread.conversation.id));
        self.data
    }

    /// During a rolling upgrade, a leader may lack the queries of [`queries`](super::queries).
    fn has_all_queries(&self) -> bool {
        self.replica().feature_level() >= levels::COMPLETE_ERASURES
    }

    fn or_gap<T: Default>(&mut self, result: Result<T, Failure>) -> T {
        result.unwrap_or_else(|failure| {
            tracing::warn!(%failure, "failed to search a group for a person's data; reporting the result as incomplete");
            self.data.gaps.has_others = true;
            T::default()
        })
    }
}

async fn ask<Q: RemoteQuery>(replica: &Replica, owner: Partition, query: Q) -> Result<Q::Answer, Failure> {
    let answer = replica.context().query_owner(replica.id(), owner, query);
    tokio::time::timeout(READ_TIMEOUT, answer).await.unwrap_or(Err(Failure::OutcomeUnknown))
}

impl SalesService {
    /// Returns the organization that sells a performance.
    pub(crate) fn performance_seller(&self, performance: PerformanceId) -> Option<OrganizationId> {
        seller_id(&self.0.replica.catalog_cache().read(), performance)
    }

    /// Reads all orders that the sales index may lack, to find those with an e-mail address.
    pub(crate) async fn scan_gaps(&self, email: &EmailAddress, gaps: &Gaps) -> Candidates {
        let scans = self.performances_in_gaps(gaps).into_values();
        let mut found = Candidates::default();
        for scanned in join_all(scans.map(|venues| self.scan_group(email, venues))).await {
            found.orders.extend(scanned.orders);
            found.unavailable.extend(scanned.unavailable);
        }
        found
    }

    /// Returns the performances whose orders the sales index may lack, by group and venue.
    fn performances_in_gaps(&self, gaps: &Gaps) -> BTreeMap<GroupId, BTreeMap<u32, Vec<PerformanceId>>> {
        let replica = &self.0.replica;
        let mut by_venue: BTreeMap<u32, Vec<PerformanceId>> = BTreeMap::new();
        {
            let catalog = replica.catalog_cache().read();
            // Drafts and planned performances can have imported orders.
            for id in catalog.performance_ids(None) {
                by_venue.entry(id.partition()).or_default().push(id);
            }
        }
        by_venue.retain(|venue, _performances| gaps.is_indexing || gaps.unreachable.contains(venue));
        let mut by_group: BTreeMap<GroupId, BTreeMap<u32, Vec<PerformanceId>>> = BTreeMap::new();
        for (venue, performances) in by_venue {
            let group = replica.context().owning_group(Partition::Venue(venue), replica.id());
            by_group.entry(group).or_default().insert(venue, performances);
        }
        by_group
    }

    /// Scans the venues of one group. After a failure, the remaining venues count as unavailable too.
    #[compile_once]
    async fn scan_group(
        &self,
        email: &EmailAddress,
        venues: BTreeMap<u32, Vec<PerformanceId>>,
    ) -> Candidates {
        let mut found = Candidates::default();
        for (venue, performances) in venues {
            if !found.unavailable.is_empty() {
                found.unavailable.insert(venue);
            } else if let Err(failure) = self.scan_venue(email, performances, &mut found.orders).await {
                tracing::debug!(venue, %failure, "failed to search a venue for a guest; reporting it as unavailable");
                found.unavailable.insert(venue);
            }
        }
        found
    }

    /// Adds a venue's orders that have an e-mail address to `found`. They may include similar ones.
    async fn scan_venue(
        &self,
        email: &EmailAddress,
        performances: Vec<PerformanceId>,
        found: &mut Vec<OrderId>,
    ) -> Result<(), Failure> {
        let replica = &self.0.replica;
        let words = Keywords::new(email.as_str());
        let mut query = OrderSearchQuery { performances, after: START_CURSOR, words, limit: READ_BATCH_SIZE };
        while let Some(first) = query.performances.first().copied() {
            let read = replica.context().query_performances(replica.id(), first, &query);
            let page =
                tokio::time::timeout(READ_TIMEOUT, read).await.unwrap_or(Err(Failure::OutcomeUnknown))?;
            found.extend(page.orders.iter().map(|order| order.id));
            let Some((performance, after)) = page.next else { break };
            let done = query.performances.iter().take_while(|id| **id != performance).count();
            query.performances.drain(..done);
            query.after = after;
        }
        Ok(())
    }
}
