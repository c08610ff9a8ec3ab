//! Compares the journal's gateway account with the gateway's own records for the same time.
//!
//! The two sides stamp a movement a little apart. Both are therefore also summed for a margin around the selected time.
//! An order that agrees once the margin is included differs only in timing.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use jiff::Timestamp;
use marquee_cluster::queries::accounting::{JournalFilter, JournalQuery, PAGE_SIZE_MAX};
use marquee_cluster::queries::orders::OrdersByIdQuery;
use marquee_cluster::replica::Failure;
use marquee_ledger::accounting::{JournalAccount, JournalSelection};
use marquee_ledger::{Currency, OrderId};
use marquee_payments::{
    DatedEvent, DisputeStatus, EventKind, FailureOutcome, GatewayError, IntentId, IntentStatus, RefundStatus,
};

use super::Outbox;
use super::merchants::Merchant;
use crate::accounting::{Books, VenueBooks};

const DAY_MS: u64 = 86_400_000;
const MARGIN_MS: u64 = DAY_MS;
/// How far before the selected time the events begin, so that a refund's earlier status is known when it changes.
const LOOKBACK_MS: u64 = 7 * DAY_MS;
/// Maximum number of events per gateway account, and of orders.
const RECORDS_MAX: usize = 50_000;
const ORDER_BATCH_SIZE: usize = 200;
const TIMEOUT: Duration = Duration::from_secs(40);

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

/// One side's sums for an order.
#[derive(Default, Clone, Copy)]
struct Sums {
    inside: i64,
    with_margin: i64,
    /// The gateway's lost disputes, whatever their time.
    chargebacks: i64,
}

impl Sums {
    fn add(&mut self, time: &Range<u64>, at_ms: u64, amount: i64) {
        if time.contains(&at_ms) {
            self.inside = self.inside.saturating_add(amount);
        }
        if with_margin(time).contains(&at_ms) {
            self.with_margin = self.with_margin.saturating_add(amount);
        }
    }
}

type OrderSums = BTreeMap<(OrderId, Currency), Sums>;

/// A change to the balance at the gateway.
struct Movement {
    intent: IntentId,
    at_ms: u64,
    currency: Currency,
    amount: i64,
    is_dispute: bool,
}

impl Outbox {
    /// Compares the seller's gateway payments in `books` with the events of the operator's and the seller's account.
    ///
    /// # Errors
    /// If the gateway or a venue does not respond, or there is too much to compare.
    pub async fn compare_settlement(
        &self,
        gateway: &str,
        books: &Books,
    ) -> Result<GatewayComparison, ComparisonError> {
        let compared = tokio::time::timeout(TIMEOUT, Box::pin(self.compare_books(gateway, books))).await;
        compared.map_err(|_elapsed| ComparisonError::TooLarge)?
    }

    async fn compare_books(
        &self,
        gateway: &str,
        books: &Books,
    ) -> Result<GatewayComparison, ComparisonError> {
        let now_ms = self.0.replica.now_ms();
        let mut comparison = GatewayComparison::default();
        let times: BTreeMap<u32, Range<u64>> = books
            .venues
            .iter()
            .map(|venue| (venue.id.partition(), venue.time.clone()))
            .filter(|(_venue, time)| !time.is_empty() && time.start <= now_ms)
            .collect();
        if times.is_empty() {
            return Ok(comparison);
        }
        let (mut journaled, mut listed) = (OrderSums::new(), OrderSums::new());
        let payout = self.payout_accounts(gateway).into_iter().find(|(id, _payout)| *id == books.seller);
        self.sum_events(Merchant::operator(gateway), &times, &mut listed).await?;
        if let Some((_id, payout)) = &payout {
            self.sum_events(Merchant { gateway, account: Some(&payout.account) }, &times, &mut listed)
                .await?;
        }
        for venue in &books.venues {
            let Some(time) = times.get(&venue.id.partition()) else { continue };
            sum_journal(books, venue, time, &mut journaled).await?;
            remove_other_sellers(books, venue, &journaled, &mut listed).await?;
            remove_other_gateways(gateway, books, venue, &mut journaled, &listed).await?;
        }
        let keys: BTreeSet<(OrderId, Currency)> = journaled.keys().chain(listed.keys()).copied().collect();
        for key @ (order, currency) in keys {
            let [ours, theirs] =
                [&journaled, &listed].map(|sums| sums.get(&key).copied().unwrap_or_default());
            let (journal, gateway) = (ours.inside, theirs.inside);
            let total = comparison.totals.entry(currency).or_default();
            *total = (total.0.saturating_add(journal), total.1.saturating_add(gateway));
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
        comparison.differences.sort_by_key(|difference| difference.is_timing);
        Ok(comparison)
    }

    /// Adds an account's movements for orders at the venues in `times`.
    async fn sum_events(
        &self,
        merchant: Merchant<'_>,
        times: &BTreeMap<u32, Range<u64>>,
        sums: &mut OrderSums,
    ) -> Result<(), ComparisonError> {
        let client = self.require_client(merchant)?;
        let start_ms = times.values().map(|time| time.start).min().unwrap_or(0).saturating_sub(LOOKBACK_MS);
        let end_ms = times.values().map(|time| with_margin(time).end).max().unwrap_or(0);
        let end_ms = end_ms.min(self.0.replica.now_ms().saturating_add(MARGIN_MS));
        let [start, end] = [start_ms, end_ms]
            .map(|at_ms| Timestamp::from_millisecond(at_ms as i64).unwrap_or(Timestamp::MAX));
        let (mut events, mut after) = (Vec::new(), None);
        loop {
            let page = client.dated_events(start..end, after).await?;
            if events.len() + page.events.len() > RECORDS_MAX {
                return Err(ComparisonError::TooLarge);
            }
            events.extend(page.events);
            after = page.next;
            if after.is_none() {
                break;
            }
        }
        let mut orders: BTreeMap<IntentId, Option<OrderId>> = BTreeMap::new();
        for DatedEvent { event, .. } in &events {
            if let Some(order) = &event.order {
                orders.insert(event.intent.clone(), order.parse().ok());
            }
        }
        for Movement { intent, at_ms, currency, amount, is_dispute } in movements(&events) {
            if !orders.contains_key(&intent) {
                let order = match self.order_for_intent(merchant, &intent).await {
                    // The gateway account may also serve another shop.
                    Err(error) if error.outcome() == FailureOutcome::Refused => None,
                    found => found?,
                };
                orders.insert(intent.clone(), order);
            }
            if let Some(order) = orders.get(&intent).copied().flatten()
                && let Some(time) = times.get(&order.partition())
                && (is_dispute || with_margin(time).contains(&at_ms))
            {
                let sum = sums.entry((order, currency)).or_default();
                sum.add(time, at_ms, amount);
                if is_dispute {
                    sum.chargebacks = sum.chargebacks.saturating_add(amount);
                }
            }
        }
        Ok(())
    }
}

async fn sum_journal(
    books: &Books,
    venue: &VenueBooks,
    time: &Range<u64>,
    sums: &mut OrderSums,
) -> Result<(), ComparisonError> {
    let mut cursor = Some(0);
    while let Some(after) = cursor {
        let selection = JournalSelection::Time(with_margin(time));
        let filter = JournalFilter { selection, ..books.filter(venue, after) };
        let page = books.query(venue.id, JournalQuery(filter, PAGE_SIZE_MAX)).await?;
        for (_number, entry) in &page.entries {
            for line in entry.lines.iter().filter(|line| line.account == JournalAccount::Gateway) {
                sums.entry((entry.order, entry.currency)).or_default().add(time, entry.at_ms, line.amount);
            }
        }
        if sums.len() > RECORDS_MAX {
            return Err(ComparisonError::TooLarge);
        }
        cursor = page.next;
    }
    Ok(())
}

/// Removes the orders of other organizations that sell at the venue. A payment without an order stays with the venue's
/// owner.
async fn remove_other_sellers(
    books: &Books,
    venue: &VenueBooks,
    journaled: &OrderSums,
    listed: &mut OrderSums,
) -> Result<(), Failure> {
    let unknown: Vec<(OrderId, Currency)> = listed
        .keys()
        .filter(|key| key.0.partition() == venue.id.partition() && !journaled.contains_key(*key))
        .copied()
        .collect();
    for keys in unknown.chunks(ORDER_BATCH_SIZE) {
        let query = OrdersByIdQuery(keys.iter().map(|key| key.0).collect());
        let found = books.query(venue.id, query).await?;
        let catalog = books.replica.catalog_cache().read();
        for key in keys {
            let order = found.iter().find(|(order, _receipt)| order.id == key.0);
            let event = order.and_then(|(order, _receipt)| catalog.event_or_draft(order.event));
            if !event.map_or(venue.is_own, |event| event.stamp.owner == books.seller.owner()) {
                listed.remove(key);
            }
        }
    }
    Ok(())
}

/// Removes the orders that were paid through another gateway, such as one that the operator used before.
async fn remove_other_gateways(
    gateway: &str,
    books: &Books,
    venue: &VenueBooks,
    journaled: &mut OrderSums,
    listed: &OrderSums,
) -> Result<(), Failure> {
    let unlisted: Vec<OrderId> = journaled
        .keys()
        .filter(|key| key.0.partition() == venue.id.partition() && !listed.contains_key(*key))
        .map(|key| key.0)
        .collect();
    for ids in unlisted.chunks(ORDER_BATCH_SIZE) {
        let found = books.query(venue.id, OrdersByIdQuery(ids.to_vec())).await?;
        for (order, _receipt) in found.iter().filter(|(order, _receipt)| order.choice.gateway != gateway) {
            journaled.remove(&(order.id, order.currency));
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

const fn with_margin(time: &Range<u64>) -> Range<u64> {
    time.start.saturating_sub(MARGIN_MS)..time.end.saturating_add(MARGIN_MS)
}

/// Turns events, which repeat an object's state in any order, into changes of the balance. Like the journal, it counts
/// a refund once it has succeeded, and a dispute once it is lost.
fn movements(events: &[DatedEvent]) -> Vec<Movement> {
    let mut states = Vec::new();
    for DatedEvent { event, created_ms, intent_amount } in events {
        let (object, money, sign): (&str, _, i64) = match (&event.kind, intent_amount) {
            (EventKind::Intent(IntentStatus::Succeeded), Some(amount)) => (event.intent.as_str(), amount, 1),
            (EventKind::Intent(_), _) => continue,
            (EventKind::Refund(refund), _) => match refund.status {
                RefundStatus::Succeeded => (refund.id.as_str(), &refund.amount, -1),
                RefundStatus::Failed { .. } => (refund.id.as_str(), &refund.amount, 0),
                RefundStatus::Pending => continue,
            },
            (EventKind::Dispute(dispute), _) => match dispute.status {
                DisputeStatus::Lost => (dispute.id.as_str(), &dispute.amount, -1),
                DisputeStatus::Won => (dispute.id.as_str(), &dispute.amount, 0),
                DisputeStatus::Inquiry | DisputeStatus::Open => continue,
            },
        };
        let Ok(currency) = money.currency.parse::<Currency>() else { continue };
        let is_dispute = matches!(event.kind, EventKind::Dispute(_));
        states.push((
            *created_ms,
            money.minor.saturating_mul(sign),
            object,
            currency,
            &event.intent,
            is_dispute,
        ));
    }
    // At the same time, a failed refund or won dispute sorts after the amount that it reverses.
    states.sort_unstable();
    let (mut effects, mut movements) = (BTreeMap::new(), Vec::new());
    for (created_ms, effect, object, currency, intent, is_dispute) in states {
        let amount = effect.saturating_sub(effects.insert(object, effect).unwrap_or(0));
        if amount != 0 {
            let at_ms = u64::try_from(created_ms).unwrap_or(0);
            movements.push(Movement { intent: intent.clone(), at_ms, currency, amount, is_dispute });
        }
    }
    movements
}

#[cfg(test)]
mod tests {
    use marquee_payments::{EventId, GatewayEvent, Money, Refund, RefundId};

    use super::*;

    #[test]
    fn repeated_and_reordered_refund_events_move_the_amount_once() {
        let event = |created_ms, status| {
            let (intent, amount) = (IntentId::new("pi"), Money { minor: 700, currency: "USD".to_owned() });
            let refund =
                Refund { id: RefundId::new("re"), intent: intent.clone(), key: None, amount, status };
            let event = GatewayEvent {
                id: EventId::new("evt"),
                intent,
                order: None,
                kind: EventKind::Refund(refund),
            };
            DatedEvent { event, created_ms, intent_amount: None }
        };
        let events = [
            event(9, RefundStatus::Failed { code: String::new() }),
            event(9, RefundStatus::Succeeded),
            event(5, RefundStatus::Succeeded),
            event(1, RefundStatus::Pending),
        ];
        let moved: Vec<_> =
            movements(&events).iter().map(|movement| (movement.at_ms, movement.amount)).collect();
        assert_eq!(moved, [(5, -700), (9, 700)]);
    }
}
