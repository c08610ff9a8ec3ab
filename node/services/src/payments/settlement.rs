//! Compares the journal's gateway account with the gateway's own records for the same time.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use marquee_cluster::queries::stored_orders::OrdersByIdQuery;
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::accounting::{JournalAccount, JournalSelection};
use marquee_ledger::{Currency, OrderId, OrganizationId};
use marquee_payments::{EventId, GatewayError, IntentId};
use serde::{Deserialize, Serialize};

use super::comparison_tally::{DAY_MS, MARGIN_MS, Movement, ObjectState, OrderMovements, Tally, with_margin};
use super::gateway_jobs::{Pace, to_timestamps};
use super::merchants::{Merchant, is_unknown_to_gateway};
use crate::accounting::books::{Books, VenueBooks};
use crate::accounting::queries::books::BooksReport;
use crate::accounting::queries::journal::{JournalFilter, JournalQuery, PAGE_SIZE_MAX};
use crate::outbox::Outbox;

/// How far before the selected time the events begin, so that a refund's earlier status is known when it changes.
const LOOKBACK_MS: u64 = 7 * DAY_MS;
/// Maximum number of the seller's events per account, and of orders per venue, in one request. A job has no limit.
const REQUEST_RECORDS_MAX: usize = 50_000;
const REQUEST_TIMEOUT: Duration = Duration::from_secs(40);
/// Maximum number of differing orders that a job stores.
const JOB_DIFFERENCES_MAX: usize = 10_000;
const ORDER_BATCH_SIZE: usize = 200;

/// The journal's and the gateway's totals for the same time.
#[derive(Debug, Default)]
pub struct GatewayComparison {
    /// Payments minus refunds and chargebacks in each currency: the journal's, then the gateway's.
    pub totals: BTreeMap<Currency, (i64, i64)>,
    /// The orders whose amounts differ, mismatches first.
    pub differences: Vec<GatewayDifference>,
}

/// An order for which the journal and the gateway have different amounts in the selected time.
#[derive(Debug, Clone, Copy)]
pub struct GatewayDifference {
    /// The order, which the ledger may not have.
    pub order: OrderId,
    /// Currency of the amounts.
    pub currency: Currency,
    /// The journal's amount, in minor units.
    pub journal: i64,
    /// The gateway's amount, in minor units.
    pub gateway: i64,
    /// Whether the amounts agree once the days before and after are included, or differ only in a chargeback's date.
    pub is_timing: bool,
}

impl GatewayDifference {
    /// Returns `timing` or `mismatch`.
    #[must_use]
    pub const fn cause(&self) -> &'static str {
        if self.is_timing { "timing" } else { "mismatch" }
    }
}

/// The reason why a comparison could not be made.
#[derive(Debug, thiserror::Error)]
pub enum ComparisonError {
    /// The gateway failed to list its events.
    #[error(transparent)]
    Gateway(#[from] GatewayError),
    /// A venue's home node did not respond.
    #[error(transparent)]
    Venue(#[from] Failure),
    /// There are too many events or orders to compare in one request.
    #[error("there are too many payments to compare")]
    TooLarge,
}

impl ComparisonError {
    /// Returns the stable name that the API uses.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Gateway(_) => "gateway_unavailable",
            Self::Venue(_) => "venue_unavailable",
            Self::TooLarge => "too_many_payments",
        }
    }
}

/// The accounts and times that a comparison covers.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Scope {
    gateway: String,
    /// The seller's own account, which is read in addition to the operator's.
    account: Option<String>,
    /// The selected time at each venue, by the venue's number.
    pub(super) times: BTreeMap<u32, Range<u64>>,
}

/// The part of [`Scope::time_to_read`] that is compared in one step.
pub(super) struct Window {
    pub(crate) time: Range<u64>,
    /// The oldest window also takes the earlier disputes, which a gateway may add to every list.
    pub(super) is_oldest: bool,
    pub(super) pace: Pace,
    pub(super) reads_operator_account: bool,
}

impl Scope {
    pub(super) fn time_to_read(&self, now_ms: u64) -> Range<u64> {
        let start_ms = self.times.values().map(|time| time.start).min().unwrap_or(0);
        let end_ms = self.times.values().map(|time| time.end).max().unwrap_or(0);
        start_ms.saturating_sub(LOOKBACK_MS)..end_ms.min(now_ms).saturating_add(MARGIN_MS)
    }

    /// Returns whether the seller may have payments on the operator's account. Covers the whole journal, because a payment
    /// of any age can be refunded in the selected time.
    pub(super) async fn needs_operator_account(&self, books: &Books) -> Result<bool, Failure> {
        if self.account.is_none() {
            return Ok(true);
        }
        for venue in &books.venues {
            if self.times.contains_key(&venue.id.partition())
                && books.read_venue(venue, BooksReport::Balances).await?.balances.has_unconnected_payments
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns the scope without the time after `last_ms`.
    pub(super) fn through(&self, last_ms: u64) -> Self {
        let mut scope = self.clone();
        scope.times.values_mut().for_each(|time| time.end = time.end.min(last_ms + 1));
        scope
    }
}

impl Window {
    const fn includes(&self, at_ms: u64) -> bool {
        at_ms < self.time.end && (self.is_oldest || at_ms >= self.time.start)
    }

    fn check_size(&self, records: usize) -> Result<(), ComparisonError> {
        if self.pace == Pace::Request && records > REQUEST_RECORDS_MAX {
            Err(ComparisonError::TooLarge)
        } else {
            Ok(())
        }
    }
}

impl Outbox {
    /// Compares the seller's gateway payments in `books` with the events of the operator's and the seller's account.
    ///
    /// # Errors
    /// If the gateway or a venue does not respond, or there is too much to compare in one request.
    pub(crate) async fn compare_settlement(
        &self,
        gateway: &str,
        books: &Books,
    ) -> Result<GatewayComparison, ComparisonError> {
        let scope = self.comparison_scope(gateway, books);
        if scope.times.is_empty() {
            return Ok(GatewayComparison::default());
        }
        let window = Window {
            time: scope.time_to_read(self.0.replica.now_ms()),
            is_oldest: true,
            pace: Pace::Request,
            reads_operator_account: true,
        };
        let compared = self.compare_window(books, &scope, &window, Tally::default());
        let tally = tokio::time::timeout(REQUEST_TIMEOUT, compared)
            .await
            .map_err(|_elapsed| ComparisonError::TooLarge)??;
        tally.to_comparison(books).await
    }

    pub(super) fn comparison_scope(&self, gateway: &str, books: &Books) -> Scope {
        let now_ms = self.0.replica.now_ms();
        let has_gateway = self.0.replica.context().has_gateway();
        let begun = books
            .venues
            .iter()
            .filter(|venue| has_gateway && !venue.time.is_empty() && venue.time.start <= now_ms);
        Scope {
            gateway: gateway.to_owned(),
            account: self.seller_account(gateway, books.seller),
            times: begun.map(|venue| (venue.id.partition(), venue.time.clone())).collect(),
        }
    }

    pub(super) fn seller_account(&self, gateway: &str, seller: OrganizationId) -> Option<String> {
        self.payout_accounts(gateway)
            .into_iter()
            .find_map(|(id, payout)| (id == seller).then_some(payout.account))
    }

    /// Adds a window to the tally of the later ones.
    #[compile_once]
    pub(super) async fn compare_window(
        &self,
        books: &Books,
        scope: &Scope,
        window: &Window,
        mut tally: Tally,
    ) -> Result<Tally, ComparisonError> {
        let mut listed = BTreeMap::new();
        if window.reads_operator_account {
            self.read_gateway(None, scope, window, &mut tally, &mut listed).await?;
        }
        if scope.account.is_some() {
            self.read_gateway(scope.account.as_deref(), scope, window, &mut tally, &mut listed).await?;
        }
        let differences_max = if window.pace == Pace::Request { usize::MAX } else { JOB_DIFFERENCES_MAX };
        for venue in &books.venues {
            let Some(time) = scope.times.get(&venue.id.partition()) else { continue };
            let mut orders = listed.remove(&venue.id.partition()).unwrap_or_default();
            read_journal(books, venue, &with_margin(time), window, &mut orders).await?;
            remove_foreign_orders(&scope.gateway, books, venue, &mut orders).await?;
            tally.add(time, &venue.zone, &orders, differences_max);
        }
        Ok(tally)
    }

    /// Adds an account's movements to `listed`, by venue. Payments at other venues are dropped as they are read.
    async fn read_gateway(
        &self,
        account: Option<&str>,
        scope: &Scope,
        window: &Window,
        tally: &mut Tally,
        listed: &mut BTreeMap<u32, OrderMovements>,
    ) -> Result<(), ComparisonError> {
        let merchant = Merchant { gateway: &scope.gateway, account };
        let client = self.require_client(merchant)?;
        let mut orders: BTreeMap<IntentId, Option<OrderId>> = BTreeMap::new();
        let mut states = Vec::new();
        let mut after = None::<EventId>;
        loop {
            let page =
                window.pace.call(|| client.dated_events(to_timestamps(&window.time), after.clone())).await?;
            for dated in &page.events {
                if let Some(text) = &dated.event.order {
                    let order = text.parse::<OrderId>().ok();
                    if order.is_none_or(|order| !scope.times.contains_key(&order.partition())) {
                        continue;
                    }
                    orders.insert(dated.event.intent.clone(), order);
                }
                states.extend(ObjectState::from_event(dated).filter(|state| window.includes(state.at_ms())));
            }
            window.check_size(states.len())?;
            after = page.next;
            if after.is_none() {
                break;
            }
        }
        for (intent, movement) in tally.movements(states) {
            if !orders.contains_key(&intent) {
                let order = match window.pace.call(|| self.order_for_intent(merchant, &intent)).await {
                    // The gateway account may also serve another shop.
                    Err(error) if is_unknown_to_gateway(&error) => None,
                    found => found?,
                };
                orders.insert(intent.clone(), order);
            }
            if let Some(order) = orders.get(&intent).copied().flatten()
                && let Some(time) = scope.times.get(&order.partition())
                && (movement.is_dispute || with_margin(time).contains(&movement.at_ms))
            {
                let [_journal, gateway] =
                    listed.entry(order.partition()).or_default().entry(order).or_default();
                gateway.push(movement);
            }
        }
        Ok(())
    }
}

impl Tally {
    /// Returns the result, once the oldest window is added.
    #[compile_once]
    pub(super) async fn to_comparison(&self, books: &Books) -> Result<GatewayComparison, ComparisonError> {
        let mut comparison = GatewayComparison::default();
        for ((_date, currency), (journal, gateway)) in &self.days {
            let total = comparison.totals.entry(*currency).or_default();
            *total = (total.0.saturating_add(*journal), total.1.saturating_add(*gateway));
        }
        for (&(order, currency), [ours, theirs]) in &self.differences {
            let journal = ours.inside;
            let gateway = theirs.inside;
            if journal != gateway {
                // Stripe dates a dispute by its opening, and the journal by its loss, which can be months later.
                let gap = ours.with_margin.abs_diff(theirs.with_margin);
                let is_timing = gap == 0
                    || (gap == theirs.chargebacks.unsigned_abs() && is_charged_back(books, order).await?);
                comparison.differences.push(GatewayDifference {
                    order,
                    currency,
                    journal,
                    gateway,
                    is_timing,
                });
            }
        }
        // The orders that were left out may be mismatches.
        if self.is_truncated && comparison.differences.iter().all(|difference| difference.is_timing) {
            return Err(ComparisonError::TooLarge);
        }
        comparison.differences.sort_by_key(|difference| difference.is_timing);
        Ok(comparison)
    }
}

/// Adds the journal's gateway movements in the part of `time` that is in the window. Fees and payouts have no order,
/// so the query omits them.
async fn read_journal(
    books: &Books,
    venue: &VenueBooks,
    time: &Range<u64>,
    window: &Window,
    orders: &mut OrderMovements,
) -> Result<(), ComparisonError> {
    let time = time.start.max(window.time.start)..time.end.min(window.time.end);
    let mut cursor = (!time.is_empty()).then_some(0);
    while let Some(after) = cursor {
        let filter =
            JournalFilter { selection: JournalSelection::Time(time.clone()), ..books.filter(venue, after) };
        let page = books.query(venue.id, JournalQuery(filter, PAGE_SIZE_MAX)).await?;
        for (_number, entry) in &page.entries {
            for line in entry.lines.iter().filter(|line| line.account == JournalAccount::Gateway) {
                let [journal, _gateway] = orders.entry(entry.order).or_default();
                journal.push(Movement {
                    at_ms: entry.at_ms,
                    amount: line.amount,
                    currency: entry.currency,
                    is_dispute: false,
                });
            }
        }
        window.check_size(orders.len())?;
        cursor = page.next;
    }
    Ok(())
}

/// Removes the orders of other organizations that sell at the venue, and those that were paid through another gateway.
/// A payment without an order stays with the venue's owner.
async fn remove_foreign_orders(
    gateway: &str,
    books: &Books,
    venue: &VenueBooks,
    orders: &mut OrderMovements,
) -> Result<(), Failure> {
    let one_sided: Vec<OrderId> = orders
        .iter()
        .filter(|(_id, sides)| sides.iter().any(Vec::is_empty))
        .map(|(id, _sides)| *id)
        .collect();
    for ids in one_sided.chunks(ORDER_BATCH_SIZE) {
        let found = books.query(venue.id, OrdersByIdQuery(ids.to_vec())).await?;
        let catalog = books.replica.catalog_cache().read();
        for id in ids {
            let order = found.iter().map(|(order, _receipt)| order).find(|order| order.id == *id);
            let is_ours = if orders.get(id).is_some_and(|[journal, _gateway]| journal.is_empty()) {
                let event = order.and_then(|order| catalog.event_or_draft(order.event));
                event.map_or(venue.is_own, |event| event.stamp.owner == books.seller.owner())
            } else {
                order.is_none_or(|order| order.choice.gateway == gateway)
            };
            if !is_ours {
                orders.remove(id);
            }
        }
    }
    Ok(())
}

/// Returns whether the ledger has recorded a lost dispute for the order.
async fn is_charged_back(books: &Books, order: OrderId) -> Result<bool, Failure> {
    let venue = books.venues.iter().find(|venue| venue.id.partition() == order.partition());
    let Some(venue) = venue else { return Ok(false) };
    let found = books.query(venue.id, OrdersByIdQuery(vec![order])).await?;
    Ok(found.iter().any(|(order, _receipt)| order.is_charged_back()))
}
