//! Limits the e-mail addresses that a seller imports, so that an import cannot serve as a mailing list.
//!
//! An e-mail address counts once per order, because each order can cause e-mails. The allowance never rejects a
//! ticket, whose seat would then be sold again.

use std::collections::BTreeSet;
use std::time::Duration;

use futures_util::future::join_all;
use marquee_cluster::replica::Replica;
use marquee_ledger::imports::ImportStatus;
use marquee_ledger::{OrganizationId, VenueId};
use marquee_state::partition::Partition;

use super::FileOrder;
use crate::imports::queries::ImportsQuery;
use crate::packages::queries::PackagesQuery;
use crate::packages::query_packages;

/// A venue that takes longer is not counted, so that an offline box office does not stop imports at other venues.
const VENUE_TIMEOUT: Duration = Duration::from_secs(2);
/// An undone import still counts a tenth. A venue can repeat its import, but not e-mail one list after another forever.
const UNDONE_DIVISOR: u64 = 10;

/// Removes the e-mail addresses of the new orders that exceed the seller's allowance.
pub(super) async fn apply_allowance(replica: &Replica, seller: OrganizationId, orders: &mut [FileOrder]) {
    if orders.iter().any(FileOrder::has_new_recipient) {
        let left = remaining(replica, seller).await;
        orders
            .iter_mut()
            .filter(|entry| entry.has_new_recipient())
            .skip(left)
            .for_each(FileOrder::remove_email);
    }
}

/// Returns the number of e-mail addresses that the seller can still import, with orders or subscribers.
pub(super) async fn remaining(replica: &Replica, seller: OrganizationId) -> usize {
    let max = allowance(replica, seller);
    if max == 0 {
        return usize::MAX;
    }
    let mut queries = Vec::new();
    for venue in venues(replica, seller) {
        queries.push(used_at(replica, seller, venue));
    }
    let used: u64 = join_all(queries).await.into_iter().sum();
    usize::try_from(max.saturating_sub(used)).unwrap_or(usize::MAX)
}

/// Returns 0 for no limit.
fn allowance(replica: &Replica, seller: OrganizationId) -> u64 {
    let settings = replica.context().settings();
    let catalog = replica.catalog_cache().read();
    let configured = match catalog.organizations().get(seller) {
        Some(record) if record.is_signed_up() => settings.cluster.catalog.signed_up_imported_emails,
        Some(_) | None => settings.cluster.catalog.imported_emails,
    };
    catalog.organizations().supplement(seller).controls.imported_emails_max.unwrap_or(configured)
}

pub(super) fn venues(replica: &Replica, seller: OrganizationId) -> BTreeSet<u32> {
    replica.catalog_cache().read().venues_played_by(seller).map(VenueId::partition).collect()
}

async fn used_at(replica: &Replica, seller: OrganizationId, venue: u32) -> u64 {
    let query = ImportsQuery::new(venue, seller, None, usize::MAX);
    let answer = replica.context().query_owner(replica.id(), Partition::Venue(venue), query);
    let Ok(Ok(imports)) = tokio::time::timeout(VENUE_TIMEOUT, answer).await else {
        tracing::warn!(venue, "failed to count a venue's imported e-mail addresses; continuing without them");
        return 0;
    };
    let offers = query_packages(replica, venue, PackagesQuery::venue(venue, None)).await.unwrap_or_default();
    let own = offers.iter().filter(|offer| offer.package.seller == seller);
    let counts = imports.iter().map(|import| {
        if import.status == ImportStatus::Undone {
            import.emails.min(import.kept_orders).max(import.emails / UNDONE_DIVISOR)
        } else {
            import.emails
        }
    });
    counts.chain(own.map(|offer| u64::from(offer.package.imported_emails))).sum()
}
