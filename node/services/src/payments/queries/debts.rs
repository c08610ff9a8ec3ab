//! Queries for refunds that are owed but not being paid, and for orders that earlier releases left wrong.

use std::collections::BTreeSet;

use marquee_cluster::queries::ReadQuery;
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::orders::order::{RefundId, RefundStatus};
use marquee_ledger::payments::debts::{DebtKind, LegacyFault};
use marquee_ledger::{Money, Order, OrderId};
use marquee_state::partition::Partition;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

/// Number of orders read at a time.
const ORDER_BATCH_SIZE: usize = 200;
/// Maximum number of orders that one [`LegacyFaultsQuery`] reads.
const SCANNED_ORDERS_MAX: usize = 10_000;

/// Lists the debts of all venues that this group sells, in the order of [`OpenDebt::priority`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct DebtsQuery {
    /// Lists only this order's debts, including a refund that failed below feature level 9.
    pub order: Option<OrderId>,
    /// Skips debts from this time on, in Unix milliseconds. Failed refunds are never skipped.
    pub before_ms: u64,
    /// Maximum number of results.
    pub limit: usize,
}

/// A refund that is owed and that no outbox task is paying.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct OpenDebt {
    /// The order that it belongs to.
    pub order: OrderId,
    /// The refund within its order.
    pub refund: RefundId,
    /// The reason why it is not being paid.
    pub kind: DebtKind,
    /// The amount that is owed.
    pub amount: Money,
    /// Time the refund was requested, in Unix milliseconds.
    pub since_ms: u64,
    /// The gateway's error message, if the refund failed.
    pub failure: Option<String>,
}

/// Scans the orders of all venues that this group sells for faults that a release below feature level 9 left.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct LegacyFaultsQuery {
    /// Pagination cursor: scan only orders after this one.
    pub after: OrderId,
    /// Maximum number of results.
    pub limit: usize,
}

/// The result of a [`LegacyFaultsQuery`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct LegacyScan {
    /// The affected orders, oldest first.
    pub orders: Vec<LegacyOrder>,
    /// The last order that was read, if the scan stopped before the end.
    pub stopped_at: Option<OrderId>,
}

/// An order with a legacy fault or a legacy chargeback.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct LegacyOrder {
    /// The affected order.
    pub order: OrderId,
    /// The ways in which the order is wrong.
    pub faults: Vec<LegacyFault>,
    /// The gateway's ids for the disputes that were lost below feature level 9.
    pub chargebacks: Vec<String>,
}

/// Lists the chargeback balances of one order, or of all venues that this group sells.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ChargebacksQuery {
    pub(crate) order: Option<OrderId>,
    pub(crate) limit: usize,
}

/// The amounts that a lost dispute left for staff to decide about.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct OpenChargeback {
    /// The order that has the balance.
    pub order: OrderId,
    /// The part of the chargeback that no canceled ticket covers.
    pub unpaid: Money,
    /// The part of the canceled tickets' price that the bank did not return.
    pub remainder: Money,
}

remote_query!(Chargebacks(ChargebacksQuery));

impl ReadQuery for ChargebacksQuery {
    type Answer = Vec<OpenChargeback>;

    const READS_MANY: bool = true;

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let mut accounts = Vec::new();
        let mut collect = |order: &Order| {
            if order.is_charged_back() {
                accounts.push((ledger.order_account(order), order.currency));
            }
        };
        match self.order {
            Some(order) => ledger.order(order)?.iter().for_each(&mut collect),
            None => for_each_open_balance(replica, state, &mut collect)?,
        }
        let mut open = Vec::new();
        for (account, currency) in accounts {
            let account = account?;
            if account.has_chargeback_balance() && open.len() < self.limit {
                let [unpaid, remainder] =
                    [account.charged_back, account.remainder()].map(|amount| Money { amount, currency });
                open.push(OpenChargeback { order: account.order, unpaid, remainder });
            }
        }
        Ok(open)
    }
}

remote_query!(Debts(DebtsQuery) -> Debts);

impl ReadQuery for DebtsQuery {
    type Answer = Vec<OpenDebt>;

    const READS_MANY: bool = true;

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let mut debts = Vec::new();
        let mut collect = |order: &Order| {
            let is_listed = |debt: &OpenDebt| debt.kind == DebtKind::Failed || debt.since_ms < self.before_ms;
            debts.extend(OpenDebt::list(order).filter(is_listed));
        };
        match self.order {
            Some(order) => state.ledger()?.order(order)?.iter().for_each(&mut collect),
            None => for_each_open_balance(replica, state, &mut collect)?,
        }
        debts.sort_by_key(OpenDebt::priority);
        debts.truncate(self.limit);
        Ok(debts)
    }
}

impl OpenDebt {
    /// Returns the sort key that puts failed refunds first, and older debts before newer ones.
    #[must_use]
    pub fn priority(&self) -> (bool, u64, OrderId) {
        (self.kind != DebtKind::Failed, self.since_ms, self.order)
    }

    fn list(order: &Order) -> impl Iterator<Item = Self> {
        order.debts().into_iter().map(move |debt| {
            let status = &order.refunds[usize::from(debt.refund.0)].status;
            let failure = if let RefundStatus::Failed { message } | RefundStatus::Unpaid { message } = status
            {
                Some(message.clone())
            } else {
                None
            };
            let amount = Money { amount: debt.amount, currency: order.currency };
            Self {
                order: order.id,
                refund: debt.refund,
                kind: debt.kind,
                amount,
                since_ms: debt.since_ms,
                failure,
            }
        })
    }
}

remote_query!(LegacyFaults(LegacyFaultsQuery) -> LegacyFaults);

impl ReadQuery for LegacyFaultsQuery {
    type Answer = LegacyScan;

    const READS_MANY: bool = true;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<LegacyScan, Failure> {
        let ledger = state.ledger()?;
        let migrations = ledger.migration_states()?;
        let mut orders = Vec::new();
        let mut after = self.after;
        for _batch in 0..SCANNED_ORDERS_MAX / ORDER_BATCH_SIZE {
            let batch = ledger.orders_after(after, ORDER_BATCH_SIZE)?;
            for order in &batch {
                after = order.id;
                if migrations.get(&order.id.partition()).is_some_and(|migration| !migration.is_selling()) {
                    continue;
                }
                let faults = ledger.legacy_faults(order)?;
                let chargebacks = legacy_chargebacks(order);
                if !faults.is_empty() || !chargebacks.is_empty() {
                    orders.push(LegacyOrder { order: order.id, faults, chargebacks });
                }
                if orders.len() >= self.limit {
                    return Ok(LegacyScan { orders, stopped_at: Some(after) });
                }
            }
            if batch.len() < ORDER_BATCH_SIZE {
                return Ok(LegacyScan { orders, stopped_at: None });
            }
        }
        Ok(LegacyScan { orders, stopped_at: Some(after) })
    }
}

/// The last result of [`failed_refunds`], with the versions of the ledger, directory and catalog that it read.
#[derive(Default)]
struct FailedRefundCache(Mutex<([u64; 3], Vec<OpenDebt>)>);

/// Returns the number of failed refunds that this group's venues still owe.
///
/// # Errors
/// If reading the state fails.
pub fn count_failed_refunds(replica: &Replica) -> Result<u64, Failure> {
    Ok(failed_refunds(replica)?.len() as u64)
}

/// Returns all failed refunds that this group's venues still owe. Reads the open balances only after a change.
///
/// # Errors
/// If reading the state fails.
pub fn failed_refunds(replica: &Replica) -> Result<Vec<OpenDebt>, Failure> {
    let directory_version = *replica.context().views.subscribe().borrow();
    let catalog_version = replica.catalog_cache().read().generation();
    let cache = replica.cache::<FailedRefundCache>();
    let mut cache = cache.0.lock();
    let state = replica.snapshot()?;
    let head = state.ledger()?.chain_head()?;
    let versions = [head.map_or(0, |head| head.index), directory_version, catalog_version];
    if cache.0 != versions {
        *cache =
            (versions, DebtsQuery { order: None, before_ms: 0, limit: usize::MAX }.read(replica, &state)?);
    }
    Ok(cache.1.clone())
}

/// Calls `visit` for each order with a debt or receivable at the venues that the group owns.
fn for_each_open_balance(
    replica: &Replica,
    state: &Snapshot,
    mut visit: impl FnMut(&Order),
) -> Result<(), Failure> {
    let ledger = state.ledger()?;
    let venues: BTreeSet<u32> =
        replica.catalog_cache().read().venues_all().map(|venue| venue.id.partition()).collect();
    let is_owned =
        |venue: &u32| replica.context().owning_group(Partition::Venue(*venue), replica.id()) == replica.id();
    for venue in venues.into_iter().filter(is_owned) {
        let mut after = None;
        loop {
            let orders = ledger.open_balances(venue, after, ORDER_BATCH_SIZE)?;
            orders.iter().for_each(&mut visit);
            if orders.len() < ORDER_BATCH_SIZE {
                break;
            }
            after = orders.last().map(|last| last.id);
        }
    }
    Ok(())
}

fn legacy_chargebacks(order: &Order) -> Vec<String> {
    let names = order.refunds.iter().filter_map(|refund| {
        let RefundStatus::AtGateway { name, .. } = &refund.status else { return None };
        refund.is_legacy_chargeback().then(|| name.clone())
    });
    names.collect()
}
