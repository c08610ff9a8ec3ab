//! The seller of a purchase, which is the organization that owns the event.

use std::collections::BTreeMap;

use futures_util::future::try_join_all;
use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::{EventId, ExtendedCommand, Order, OrganizationId, PerformanceId};
use marquee_state::levels;
use marquee_state::organizations::Resource;

use super::SalesService;

impl SalesService {
    /// Returns the legal name of the organization that owns an event, if it has entered one.
    #[must_use]
    pub fn seller_legal_name(&self, event: EventId) -> Option<String> {
        let catalog = self.0.replica.catalog_cache().read();
        let seller = catalog.organizations().get(Resource::Event(event).organization(&catalog)?)?;
        Some(seller.profile.legal_name.clone()).filter(|name| !name.is_empty())
    }

    /// Returns the name of an order's seller, which may be empty. Without a connected account, the order stores the
    /// operator's name, which applies only if the organization has no legal name.
    #[must_use]
    pub fn order_seller_name(&self, order: &Order) -> String {
        match order.choice.connected {
            Some(_) => order.choice.seller.clone(),
            None => self.seller_legal_name(order.event).unwrap_or_else(|| order.choice.seller.clone()),
        }
    }
}

/// Records the sellers of those performances that were created below feature level 15.
pub(super) async fn record_missing(replica: &Replica, performances: &[PerformanceId]) -> Result<(), Failure> {
    if replica.group().level() < levels::TRANSACTIONS {
        return Ok(());
    }
    let mut submissions = Vec::new();
    for command in missing_records(replica, performances)? {
        submissions.push(replica.submit_extended(None, command));
    }
    // The ledger rejects the command only if the venue has moved, which is returned as a failure.
    try_join_all(submissions).await.map(drop)
}

/// Returns one command for each venue. Skips the performances that the catalog copy lacks.
fn missing_records(
    replica: &Replica,
    performances: &[PerformanceId],
) -> Result<Vec<ExtendedCommand>, Failure> {
    let snapshot = replica.snapshot()?;
    let ledger = snapshot.ledger()?;
    let catalog = replica.catalog_cache().read();
    let mut venues: BTreeMap<(u32, OrganizationId), BTreeMap<EventId, OrganizationId>> = BTreeMap::new();
    for performance in performances.iter().filter_map(|id| catalog.performance_or_draft(*id)) {
        let (venue, event) = (performance.id.partition(), performance.event);
        if ledger.event_seller(venue, event)?.organization.is_none()
            && ledger.migration_state(venue)?.is_selling()
            && let Some(venue_owner) = Resource::Venue(performance.venue).organization(&catalog)
            && let Some(owner) = Resource::Event(event).organization(&catalog)
        {
            venues.entry((venue, venue_owner)).or_default().insert(event, owner);
        }
    }
    let commands = venues.into_iter().map(|((venue, venue_owner), events)| ExtendedCommand::RecordSellers {
        venue,
        venue_owner,
        events: events.into_iter().collect(),
    });
    Ok(commands.collect())
}
