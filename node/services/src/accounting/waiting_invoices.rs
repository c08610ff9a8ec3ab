//! Issues waiting invoices once their seller has completed its profile.
//!
//! A profile and its seller's venues can be in different groups, so each group's leader watches its catalog copy.

use std::collections::BTreeSet;
use std::time::Duration;

use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::accounting::documents::{IssueMode, MissingContent};
use marquee_ledger::{OrganizationId, VenueId};

use crate::sales::{SalesError, SalesService};

const CHECK_INTERVAL: Duration = Duration::from_secs(3);
const SELLER_DETAILS: [MissingContent; 3] =
    [MissingContent::SellerName, MissingContent::SellerAddress, MissingContent::SellerTaxNumber];

/// Checks a venue's waiting invoices once for each complete version of a profile, while this node is the leader.
#[compile_once]
pub async fn run_invoice_worker(selling: SalesService) {
    let worker = selling.0.replica.register_worker("invoices");
    let start = || async {
        let mut checked = BTreeSet::new();
        loop {
            let complete = complete_profiles(&selling);
            let round = async {
                for &(seller, venue, _version) in complete.difference(&checked) {
                    issue_waiting(&selling, seller, venue).await?;
                    tokio::task::yield_now().await;
                }
                Ok::<(), Failure>(())
            };
            let result = worker.try_round(round).await;
            match result {
                Ok(()) => checked = complete,
                Err(error) => tracing::warn!(%error, "failed to issue waiting invoices; will retry"),
            }
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    };
    worker.run_on_leader(start).await;
}

/// Returns each seller that has all details for an invoice, with each of its venues and its record's version.
fn complete_profiles(selling: &SalesService) -> BTreeSet<(OrganizationId, VenueId, u64)> {
    let catalog = selling.0.replica.catalog_cache().read();
    let mut complete = BTreeSet::new();
    for (seller, venue) in catalog.sellers_and_venues() {
        let Some(record) = catalog.organizations().get(seller) else { continue };
        let details =
            [&record.profile.legal_name, &record.profile.street_address, &record.profile.tax_number];
        if details.iter().all(|detail| !detail.is_empty()) {
            complete.insert((seller, venue, record.version));
        }
    }
    complete
}

async fn issue_waiting(
    selling: &SalesService,
    seller: OrganizationId,
    venue: VenueId,
) -> Result<(), Failure> {
    let mut waiting = match selling.waiting_invoices(venue, seller) {
        Err(Failure::Moved { .. }) => return Ok(()),
        result => result?,
    };
    // Without a billing address the buyer would get a receipt instead, which is for the seller to decide.
    waiting.retain(|invoice| {
        SELLER_DETAILS.iter().any(|detail| invoice.missing.contains(detail))
            && !invoice.missing.contains(&MissingContent::BillingAddress)
    });
    for invoice in waiting {
        let Some(found) = selling.order_with_receipt(invoice.order)? else { continue };
        match selling.request_invoice(None, IssueMode::Requested, &found.order, String::new(), "").await {
            Ok(_missing) => {}
            Err(SalesError::Failed(failure)) => return Err(failure),
            Err(error) => {
                tracing::warn!(order = %invoice.order, %error, "failed to issue an invoice; it keeps waiting");
            }
        }
    }
    Ok(())
}
