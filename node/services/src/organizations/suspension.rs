//! Stops the new sales of a suspended organization or a taken-down event before they are proposed.
//!
//! The check reads this node's catalog copy. An offline box office therefore keeps selling until it reconnects.

use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::box_office::OfficeCommand;
use marquee_ledger::box_office::allotment::BranchCommand;
use marquee_ledger::box_office::till::{DeskCommand, Operation, TillCommand};
use marquee_ledger::{Order, OrderId, PerformanceId, RequestKey};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::organizations::{Capability, Resource};

use crate::sales::SalesError;

/// Returns whether a performance is off sale because of its organization's status or a takedown.
#[must_use]
pub fn is_suspended(catalog: &CatalogIndex, performance: PerformanceId) -> bool {
    !catalog.allows(Capability::Sell, Resource::Performance(performance))
}

/// Returns whether a till would refund a gateway payment of an organization whose refunds are frozen.
pub(crate) fn is_frozen_return(replica: &Replica, command: &OfficeCommand) -> Result<bool, Failure> {
    let OfficeCommand::Till(
        _,
        TillCommand::Ring {
            operation: Operation::Transact(till_transaction) | Operation::Exchange(till_transaction),
            ..
        },
    ) = command
    else {
        return Ok(false);
    };
    till_transaction.back.as_ref().map_or(Ok(false), |returned| is_refund_frozen(replica, returned.order))
}

pub(crate) fn is_refund_frozen(replica: &Replica, id: OrderId) -> Result<bool, Failure> {
    let is_frozen = |order: &Order| {
        !order.is_paid_without_gateway()
            && !replica.catalog_cache().read().allows(Capability::Refund, Resource::sale(order))
    };
    // After an exchange, a refund can draw on any payment of the purchase.
    let purchase = replica.snapshot()?.ledger()?.purchase(id)?;
    Ok(purchase.is_some_and(|purchase| purchase.orders.iter().any(is_frozen)))
}

/// Returns the performance whose seats an office command sells or reserves.
pub(crate) fn performance_sold_by(command: &OfficeCommand) -> Option<PerformanceId> {
    if let OfficeCommand::Till(
        _,
        TillCommand::Ring {
            operation: Operation::Transact(till_transaction) | Operation::Exchange(till_transaction),
            ..
        },
    ) = command
    {
        till_transaction.sale.as_ref().map(|sale| sale.performance)
    } else if let OfficeCommand::Desk(DeskCommand::Reserve { performance, .. }) = command {
        Some(*performance)
    } else if let OfficeCommand::Branch(BranchCommand::Resell(sale)) = command {
        Some(sale.performance)
    } else {
        None
    }
}

/// Rejects a suspended organization's sale, unless it is the retry of one that was made before the suspension.
pub(crate) async fn refuse_unless_retry(
    replica: &Replica,
    key: Option<RequestKey>,
    partition: u32,
) -> Result<(), SalesError> {
    match key {
        Some(key) if !replica.is_key_unused(partition, key).await? => Ok(()),
        Some(_) | None => Err(SalesError::Suspended),
    }
}
