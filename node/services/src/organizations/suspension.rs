//! Stops the new sales of a suspended organization before they are proposed.
//!
//! The check reads this node's catalog copy. An offline box office therefore keeps selling until it reconnects.

use marquee_cluster::replica::Replica;
use marquee_ledger::office::OfficeCommand;
use marquee_ledger::office::allotment::BranchCommand;
use marquee_ledger::office::till::{DeskCommand, Operation, TillCommand};
use marquee_ledger::{PerformanceId, RequestKey};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::organizations::{OrganizationId, OrganizationStatus};

use crate::selling::SalesError;

/// Returns whether the organization that sells a performance is suspended.
#[must_use]
pub fn is_suspended(catalog: &CatalogIndex, performance: PerformanceId) -> bool {
    let organizations = catalog.organizations();
    organizations.has_suspended()
        && catalog
            .performance_or_draft(performance)
            .and_then(|known| catalog.event_or_draft(known.event))
            .is_some_and(|event| {
                organizations.status(OrganizationId::from_owner(event.stamp.owner))
                    == OrganizationStatus::Suspended
            })
}

/// Returns the performance whose seats an office command sells or reserves.
pub(crate) fn performance_sold_by(command: &OfficeCommand) -> Option<PerformanceId> {
    if let OfficeCommand::Till(
        _,
        TillCommand::Ring { operation: Operation::Trade(trade) | Operation::Exchange(trade), .. },
    ) = command
    {
        trade.sale.as_ref().map(|sale| sale.performance)
    } else if let OfficeCommand::Desk(DeskCommand::Reserve { performance, .. }) = command {
        Some(*performance)
    } else if let OfficeCommand::Branch(BranchCommand::Resell(sale)) = command {
        Some(sale.performance)
    } else {
        None
    }
}

/// Rejects a suspended organization's sale, unless it may be the retry of one that was made before the suspension.
pub(crate) async fn refuse_unless_retry(
    replica: &Replica,
    key: Option<RequestKey>,
    partition: u32,
) -> Result<(), SalesError> {
    let group = replica.group();
    let is_new = match key {
        None => true,
        Some(key) => {
            group.proposal_barrier().await.is_ok()
                && group.inspect(|machine| machine.is_key_unused(partition, key)).await
        }
    };
    if is_new { Err(SalesError::Suspended) } else { Ok(()) }
}
