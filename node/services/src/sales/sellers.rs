//! The seller of a purchase, which is the organization that owns the event.

use std::collections::BTreeMap;

use futures_util::future::try_join_all;
use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::{Command, EventId, Order, OrganizationId, PerformanceId};
use marquee_state::organizations::Resource;

use super::{PerformanceDetails, SalesService};
use crate::organizations::record_or_implicit;
use crate::payments::payouts::{merchant_name, ready_account};

const SITE_TERMS_PATH: &str = "/terms";

/// The party to a buyer's contract. Details that it has not entered are empty.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct LegalSeller {
    /// `None` if the operator sells in its own name.
    pub organization: Option<OrganizationId>,
    /// The name, which is never empty.
    pub name: String,
    /// The street address, on one or more lines.
    pub street_address: String,
    /// The tax or VAT number.
    pub tax_number: String,
    /// The e-mail address for buyers' questions.
    pub email: String,
    /// The phone number for buyers' questions.
    pub phone: String,
    /// The URL path of the terms of sale.
    pub terms_path: String,
}

impl SalesService {
    /// Returns the legal seller of an order, or with `None` that of an order placed now.
    ///
    /// It is the event's organization, unless that has no legal name and the operator sells in its own name. An order
    /// on a connected account keeps the name that it was placed with.
    #[must_use]
    pub fn legal_seller(&self, details: &PerformanceDetails, order: Option<&Order>) -> LegalSeller {
        let id = OrganizationId::from_owner(details.event.stamp.owner);
        let record = record_or_implicit(&self.0.replica.catalog_cache().read(), id);
        let profile = &record.profile;
        let (is_connected, recorded_name) = match order {
            Some(order) => (order.choice.connected.is_some(), order.choice.seller.clone()),
            None if ready_account(&record, self.gateway_name()).is_some() => (true, merchant_name(&record)),
            None => (false, self.seller_name()),
        };
        // A connected seller's bank transfer has that seller's name, but no connected account.
        let is_own_transfer = order.is_some_and(Order::is_paid_by_transfer)
            && recorded_name != self.seller_name()
            && (record.payout_account.is_some() || recorded_name == profile.name);
        let is_paid_directly = is_connected || is_own_transfer;
        if profile.legal_name.is_empty() && !is_paid_directly && !recorded_name.is_empty() {
            return LegalSeller {
                name: recorded_name,
                street_address: self.0.settings.load().seller_address.clone(),
                email: self.0.replica.context().settings().cluster.seller.email.clone(),
                terms_path: SITE_TERMS_PATH.to_owned(),
                ..LegalSeller::default()
            };
        }
        let brand = self.brand(id);
        let name = if is_connected && !recorded_name.is_empty() {
            recorded_name
        } else if brand.is_some() || !profile.legal_name.is_empty() {
            merchant_name(&record)
        } else {
            details.venue.facts.name.clone()
        };
        let with_terms = brand.filter(|_brand| is_paid_directly || !profile.terms.is_empty());
        LegalSeller {
            organization: Some(id),
            name,
            street_address: profile.street_address.clone(),
            tax_number: profile.tax_number.clone(),
            email: profile.contact_email.clone(),
            phone: profile.contact_phone.clone(),
            terms_path: with_terms.map_or_else(|| SITE_TERMS_PATH.to_owned(), |brand| brand.path()),
        }
    }

    /// Returns the legal name of the organization that owns an event, if it has entered one.
    #[must_use]
    pub(crate) fn seller_legal_name(&self, event: EventId) -> Option<String> {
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
pub(crate) async fn record_missing(replica: &Replica, performances: &[PerformanceId]) -> Result<(), Failure> {
    let mut submissions = Vec::new();
    for command in missing_records(replica, performances)? {
        submissions.push(replica.submit(None, command));
    }
    // The ledger rejects the command only if the venue has moved, which is returned as a failure.
    try_join_all(submissions).await.map(drop)
}

/// Returns one command for each venue. Skips the performances that the catalog copy lacks.
fn missing_records(replica: &Replica, performances: &[PerformanceId]) -> Result<Vec<Command>, Failure> {
    let snapshot = replica.snapshot()?;
    let ledger = snapshot.ledger()?;
    let catalog = replica.catalog_cache().read();
    let mut venues: BTreeMap<(u32, OrganizationId), BTreeMap<EventId, OrganizationId>> = BTreeMap::new();
    for performance in performances.iter().filter_map(|id| catalog.performance_or_draft(*id)) {
        let venue = performance.id.partition();
        let event = performance.event;
        if ledger.event_seller(venue, event)?.organization.is_none()
            && ledger.migration_state(venue)?.is_selling()
            && let Some(venue_owner) = Resource::Venue(performance.venue).organization(&catalog)
            && let Some(owner) = Resource::Event(event).organization(&catalog)
        {
            venues.entry((venue, venue_owner)).or_default().insert(event, owner);
        }
    }
    let commands = venues.into_iter().map(|((venue, venue_owner), events)| Command::RecordSellers {
        venue,
        venue_owner,
        events: events.into_iter().collect(),
    });
    Ok(commands.collect())
}
