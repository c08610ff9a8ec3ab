//! Erasure on request: of one person in an order, or of all guest bookings of an e-mail address.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::future::join_all;
use marquee_cluster::queries::indexed::Gaps;
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::privacy::erasure::{Erasure, ErasureObstacle, ErasureScope};
use marquee_ledger::{Command, Order, OrderId, Outcome, PerformanceId, Refusal, VenueId};
use marquee_replication::GroupId;
use marquee_state::accounts::{EmailAddress, shard_of};
use marquee_state::messages::{self, has_email};
use marquee_state::partition::Partition;
use marquee_state::support;

use super::platform_erasure::ErasureRequest;
use crate::messaging::queries::GuestOrdersQuery;
use crate::orders::queries::order_list::OrderFilter;
use crate::orders::search::keywords::Keywords;
use crate::orders::search::order_search::{OrderSearchQuery, START_CURSOR};
use crate::packages::SubscriberData;
use crate::reports::scope::OrganizerScope;
use crate::sales::{SalesError, SalesService};
use crate::waitlist::offers::erase_entries;

/// The number of erased orders after which a request stops. Deferred orders do not count, so a repeat gets past them.
const ERASED_ORDERS_MAX: usize = 1_000;
/// The number of orders per query.
const READ_BATCH_SIZE: usize = 200;
/// How long a read waits for a group before its venues count as unavailable.
const READ_TIMEOUT: Duration = Duration::from_secs(5);

/// The result of erasing the guest bookings of an e-mail address.
#[derive(Debug, Default)]
pub struct GuestErasure {
    /// The orders from which the guest was erased.
    pub erased: Vec<OrderId>,
    /// The orders that keep the guest's data until their obstacle ends.
    pub deferred: Vec<(OrderId, ErasureObstacle)>,
    /// Whether data may remain, because there are more orders than one request processes, or a venue did not respond.
    pub has_more: bool,
}

/// A [`GuestErasure`] with the venues that it had to skip.
#[derive(Debug)]
pub struct GuestErasureReport {
    /// The result at the venues that responded.
    pub erasure: GuestErasure,
    /// The venues whose orders could not be read. No request is stored for them, so the caller must repeat it.
    pub unavailable_venues: Vec<VenueId>,
}

/// The orders that may have an e-mail address, and the numbers of the venues that did not respond.
#[derive(Default)]
pub(crate) struct Candidates {
    pub(crate) orders: Vec<OrderId>,
    pub(crate) unavailable: BTreeSet<u32>,
}

impl SalesService {
    /// Erases one person's data from an order. Returns the obstacle if the erasure is deferred.
    ///
    /// # Errors
    /// If the group does not respond, or the ticket or the buyer has changed since `order` was read.
    #[compile_once]
    pub async fn erase(
        &self,
        order: &Order,
        scope: ErasureScope,
    ) -> Result<Option<ErasureObstacle>, SalesError> {
        // The retention worker decides when an invoice's legal period has ended.
        let erasure = Some(Erasure { scope, invoices_before_ms: 0 });
        let command = Command::Anonymise { orders: vec![order.id], account: None, erasure };
        if self.submit(None, command).await? == (Outcome::Treated { count: 1 }) {
            return Ok(None);
        }
        if !matches!(scope, ErasureScope::Buyer { .. }) {
            return Err(Refusal::UnknownTicket.into());
        }
        let replica = &self.0.replica;
        let current = replica.context().orders(replica.id(), &[order.id]).await?.pop();
        let current =
            current.map(|(order, _receipt)| order).filter(|order| order.buyer_erasure_scope() == scope);
        let current = current.ok_or(Refusal::UnknownOrder)?;
        // If the obstacle has ended in the meantime, the request is stored all the same.
        let obstacle = current.erasure_obstacle(0).or_else(|| order.erasure_obstacle(0));
        // Only an issued invoice defers an erasure without showing in the order.
        Ok(Some(obstacle.unwrap_or(ErasureObstacle::Invoice)))
    }

    /// Erases a guest from all orders, as buyer, ticket holder or recipient of a transfer, and deletes their support
    /// conversations, season ticket renewals and customer records. Orders are found through the e-mails sent about them.
    /// All orders are searched as well, because
    /// an import sends no e-mail. A venue that does not respond is skipped, which sets [`GuestErasure::has_more`].
    ///
    /// # Errors
    /// If the e-mail address's group does not respond, or a venue fails during the erasure. Each order is erased
    /// completely or not at all, and a retry does the rest.
    pub async fn erase_guest(&self, email: &EmailAddress) -> Result<GuestErasure, SalesError> {
        Ok(self.erase_guest_with_report(email).await?.erasure)
    }

    /// Like [`erase_guest`](Self::erase_guest), but also returns the venues that were skipped.
    #[compile_once]
    pub(crate) async fn erase_guest_with_report(
        &self,
        email: &EmailAddress,
    ) -> Result<GuestErasureReport, SalesError> {
        let replica = &self.0.replica;
        let context = self.0.replica.context();
        let shard = context.owning_group(Partition::Shard(shard_of(email)), replica.id());
        let query = GuestOrdersQuery { of: email.clone(), limit: usize::MAX };
        let mut found = Candidates { orders: context.query(shard, query).await?, ..Candidates::default() };
        Box::pin(self.search_for_email(email, &mut found)).await;
        let Candidates { orders: mut ids, mut unavailable } = found;
        ids.sort_unstable();
        ids.dedup();
        let mut erasure = GuestErasure::default();
        for batch in ids.chunks(READ_BATCH_SIZE) {
            if erasure.erased.len() >= ERASED_ORDERS_MAX {
                erasure.has_more = true;
                break;
            }
            let mut batch = batch.to_vec();
            batch.retain(|id| !unavailable.contains(&id.partition()));
            let read = context.reachable_orders(replica.id(), &batch, READ_TIMEOUT).await;
            unavailable.extend(read.unavailable.iter().map(|id| id.partition()));
            for (order, _receipt) in read.orders {
                self.erase_guest_from(&order, email, &mut erasure).await?;
            }
        }
        let mut selection = self.seller_selection(None);
        selection.venues.retain(|venue| !unavailable.contains(venue));
        let mut subscriber = SubscriberData::find(replica, &selection, email).await;
        subscriber.renewals.retain(|(_package, renewal)| renewal.buyer.account.is_none());
        unavailable.extend(subscriber.erase(replica).await);
        selection.venues.retain(|venue| !unavailable.contains(venue));
        unavailable.extend(
            self.erase_customers_by_email(&selection, email, ErasureRequest::Guest, &mut erasure).await,
        );
        // Neither command is ever rejected.
        _ = Box::pin(replica.submit_support(None, support::Command::forget_guest(email.clone()))).await?;
        // A repeat finds the waitlist entries through the messages, so those stay until the entries are gone.
        if let Err(failure) = Box::pin(erase_entries(replica, email, None)).await {
            tracing::warn!(%failure, "failed to erase a guest's waitlist entries; the request must be repeated");
            erasure.has_more = true;
        } else {
            _ = Box::pin(replica.submit_messages(messages::Command::forget_recipient(email, None))).await?;
        }
        erasure.has_more |= !unavailable.is_empty();
        let catalog = replica.catalog_cache().read();
        let unavailable_venues =
            unavailable.into_iter().filter_map(|number| Some(catalog.venue_by_number(number)?.id)).collect();
        Ok(GuestErasureReport { erasure, unavailable_venues })
    }

    /// Erases a guest from one order, and adds the outcome to `erasure`.
    async fn erase_guest_from(
        &self,
        order: &Order,
        email: &EmailAddress,
        erasure: &mut GuestErasure,
    ) -> Result<(), SalesError> {
        let scopes = guest_scopes(order, email);
        if !order.people().any(|who| has_email(who, email)) {
            // A former buyer or holder is left only in the e-mail records. The command is never rejected.
            let command = messages::Command::forget_recipient(email, Some(order.id));
            _ = self.0.replica.submit_messages(command).await?;
        }
        let mut obstacle = None;
        for scope in &scopes {
            obstacle = obstacle.or(Box::pin(self.erase(order, *scope)).await?);
        }
        match obstacle {
            Some(obstacle) => erasure.deferred.push((order.id, obstacle)),
            None if scopes.is_empty() => {}
            None => erasure.erased.push(order.id),
        }
        Ok(())
    }

    /// Adds all orders that have an e-mail address to `found`. An erasure must miss none, so it scans the gaps of the
    /// sales index.
    async fn search_for_email(&self, email: &EmailAddress, found: &mut Candidates) {
        let selection = OrganizerScope::All.selection(&self.0.replica.catalog_cache().read());
        let filter = OrderFilter::matching(email.as_str());
        let mut cursor = None;
        let mut gaps = Gaps::default();
        loop {
            let page = self.list_orders(&selection, &filter, cursor, READ_BATCH_SIZE).await;
            for order in &page.orders {
                found
                    .orders
                    .extend(order.people().any(|person| has_email(person, email)).then_some(order.id));
            }
            gaps.merge(page.gaps);
            cursor = page.next;
            if cursor.is_none() {
                break;
            }
        }
        if !gaps.is_empty() {
            let scanned = self.scan_gaps(email, &gaps).await;
            found.orders.extend(scanned.orders);
            found.unavailable.extend(scanned.unavailable);
        }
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

/// Returns the scopes that erase a guest from an order.
fn guest_scopes(order: &Order, email: &EmailAddress) -> Vec<ErasureScope> {
    let is_guest = |who: &Buyer| who.account.is_none() && has_email(who, email);
    let mut scopes = Vec::new();
    for (ticket, known) in (0..=u8::MAX).zip(&order.tickets) {
        let serial = known.serial;
        if known.offered.as_ref().is_some_and(is_guest) {
            scopes.push(ErasureScope::Recipient { ticket, serial });
        }
        if known.transferred.as_ref().is_some_and(|transferred| is_guest(&transferred.holder)) {
            scopes.push(order.holder_erasure_scope(ticket));
        }
    }
    scopes.extend(is_guest(&order.buyer).then(|| order.buyer_erasure_scope()));
    scopes
}
