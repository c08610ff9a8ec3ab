//! The use cases of [season tickets](marquee_ledger::packages). Each also fails if the venue's group does not respond.

mod holds;
mod impact;
mod lookup;
pub mod queries;
pub mod renewal_notices;
mod renewal_prices;
mod renewals;
pub mod seat_moves;
pub mod subscriber_notices;
mod subscribers;

use std::time::Duration;

pub use holds::{PackageHoldInput, hold_package};
use marquee_cluster::audit_notes;
use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_ledger::packages::{
    Package, PackageAction, PackageCommand, PackageDefinition, PackageOffer, PackageRefusal,
};
use marquee_ledger::{Command, EventId, Outcome, PackageId, PerformanceId, RequestKey};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::keys::random_bytes;
use marquee_state::organizations::{Capability, Denial, Grant, Permission, Resource};
use marquee_state::partition::Partition;
use moka::sync::Cache;
use queries::PackagesQuery;
pub use renewal_prices::RenewalPrices;
pub(crate) use renewals::advance_renewals;
pub use renewals::{
    erase_renewal, import_subscribers, invite_subscribers, list_renewals, load_renewal, release_renewal,
    renewal_page,
};
pub use subscribers::{
    find_other_tickets, give_added_date, list_subscriptions, release_added_date, take_added_date,
};

use crate::context::access;
use crate::sales::SalesService;
use crate::{NodeServices, Problem, RequestContext, kinds};

const LIST_TIMEOUT: Duration = Duration::from_millis(500);
/// An unknown performance with an older id does not exist, so no request waits for it.
const CATALOG_LAG_MAX_MS: u64 = 60_000;

/// The recent results of [`listed_packages`], by venue and event.
pub(super) struct EventPackages(Cache<(u32, EventId), Vec<PackageOffer>>);

impl EventPackages {
    pub(super) fn new() -> Self {
        Self(Cache::builder().max_capacity(1_000).time_to_live(Duration::from_secs(10)).build())
    }
}

/// Returns the [`public_packages`] for a shop page, or none if the venue is slow to respond. Those of an event are
/// cached for a few seconds, so that the crowd at an on-sale does not query the venue's group.
#[compile_once]
pub async fn listed_packages(
    node: &dyn NodeServices,
    venue: u32,
    event: Option<EventId>,
) -> Vec<PackageOffer> {
    let cache = &node.selling().0.event_packages.0;
    if let Some(offers) = event.and_then(|event| cache.get(&(venue, event))) {
        return offers;
    }
    let answer = tokio::time::timeout(LIST_TIMEOUT, public_packages(node, venue, event)).await;
    let offers = answer.ok().and_then(Result::ok).unwrap_or_default();
    if let Some(event) = event {
        cache.insert((venue, event), offers.clone());
    }
    offers
}

/// Returns the published packages of a venue whose sale has not ended, optionally only those that include an event.
/// The data may lag behind the leader's.
#[compile_once]
pub async fn public_packages(
    node: &dyn NodeServices,
    venue: u32,
    event: Option<EventId>,
) -> Result<Vec<PackageOffer>, Problem> {
    let replica = node.replica();
    let mut offers =
        replica.query_nearest(Partition::Venue(venue), PackagesQuery::venue(venue, event).upcoming()).await?;
    offers.retain(|offer| {
        !offer.prices.is_empty() && replica.now_ms() < offer.package.definition.on_sale_until_ms
    });
    Ok(offers.into_iter().filter_map(|offer| published(node.selling(), offer)).collect())
}

/// Returns a published package, even outside its sales period.
///
/// # Errors
/// `unknown-package`.
#[compile_once]
pub async fn public_package(node: &dyn NodeServices, id: PackageId) -> Result<PackageOffer, Problem> {
    let offer = find_package(node.replica(), id).await?;
    Ok(published(node.selling(), offer).ok_or(PackageRefusal::Unknown)?)
}

/// Returns the packages at a venue that the caller may view as staff.
#[compile_once]
pub async fn managed_packages(context: &RequestContext, venue: u32) -> Result<Vec<PackageOffer>, Problem> {
    let claims = context.account()?;
    let mut offers = query_packages(context.replica(), venue, PackagesQuery::venue(venue, None)).await?;
    offers.retain(|PackageOffer { package, .. }| {
        let seller = Resource::AnyVenueOf(package.seller);
        context.is_allowed(Permission::View, seller)
            && access::authorize(context.replica(), claims, Permission::View, seller)
                .is_ok_and(|grant| covers(&grant, package))
    });
    Ok(offers)
}

/// Returns a package to its seller's staff.
///
/// # Errors
/// `unknown-package`, or the reason for the denial.
#[compile_once]
pub async fn managed_package(context: &RequestContext, id: PackageId) -> Result<PackageOffer, Problem> {
    authorize_package(context, Permission::View, id).await
}

/// Returns a package if the caller has a permission for it.
///
/// # Errors
/// `unknown-package`, or the reason for the denial.
#[compile_once]
pub(crate) async fn authorize_package(
    context: &RequestContext,
    permission: Permission,
    id: PackageId,
) -> Result<PackageOffer, Problem> {
    context.account()?;
    let offer = find_package(context.replica(), id).await?;
    let grant = context.authorize(permission, Resource::AnyVenueOf(offer.package.seller))?;
    if !covers(&grant, &offer.package) {
        return Err(Denial::Venue.into());
    }
    audit_notes::note_organization(Some(offer.package.seller));
    Ok(offer)
}

/// Creates a package, or replaces the one with this id. A worker continues a renewal that needs several steps.
///
/// # Errors
/// If the caller may not edit every performance, or the definition is invalid.
#[compile_once]
pub async fn save_package(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: Option<PackageId>,
    definition: PackageDefinition,
) -> Result<PackageId, Problem> {
    let mut seller = None;
    if let Some(id) = id {
        seller = Some(authorize_package(context, Permission::EditCatalog, id).await?.package.seller);
    }
    definition.check()?;
    // A performance that was just created through another node may not have arrived yet.
    let is_recent = |id: &&PerformanceId| context.now_ms().abs_diff(id.millis()) < CATALOG_LAG_MAX_MS;
    let recent: Vec<&PerformanceId> = definition.performances.iter().filter(is_recent).collect();
    let has_all =
        |catalog: &CatalogIndex| recent.iter().all(|id| catalog.performance_or_draft(**id).is_some());
    context.replica().context().await_catalog(&has_all).await;
    for performance in &definition.performances {
        context.selling().performance_or_draft(*performance).ok_or(PackageRefusal::InvalidPerformances)?;
        let owner =
            context.authorize(Permission::EditCatalog, Resource::Performance(*performance))?.organization;
        if *seller.get_or_insert(owner) != owner {
            return Err(PackageRefusal::InvalidPerformances.into());
        }
    }
    let seller = seller.ok_or(PackageRefusal::InvalidPerformances)?;
    context.require_capability(Capability::SetUp, seller)?;
    let venue = definition.performances[0].partition();
    let id = id.unwrap_or_else(|| {
        PackageId::from_parts(context.now_ms(), venue, u64::from_be_bytes(random_bytes()))
    });
    let outcome = submit(context.replica(), key, id, PackageAction::Save { seller, definition }).await?;
    // A retry gets the id of the first attempt.
    let Outcome::PackageSaved(id) = outcome else { return Err(Problem::unexpected(&outcome)) };
    audit_notes::note_change(Some(seller), format!("package {id}"));
    Ok(id)
}

/// Deletes a package.
///
/// # Errors
/// If the caller is not authorized, or the package has subscribers.
#[compile_once]
pub async fn delete_package(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: PackageId,
) -> Result<(), Problem> {
    authorize_package(context, Permission::EditCatalog, id).await?;
    submit(context.replica(), key, id, PackageAction::Delete).await.map(drop)
}

/// Submits a change without checking any permission.
///
/// # Errors
/// If the ledger rejects it.
#[compile_once]
pub async fn submit(
    replica: &Replica,
    key: Option<RequestKey>,
    id: PackageId,
    action: PackageAction,
) -> Result<Outcome, Problem> {
    Ok(replica.submit(key, command(id, action)).await?.result?)
}

/// Reads a package from its leader without checking any permission.
///
/// # Errors
/// `unknown-package`.
#[compile_once]
pub async fn find_package(replica: &Replica, id: PackageId) -> Result<PackageOffer, Problem> {
    Ok(query_packages(replica, id.partition(), PackagesQuery::one(id))
        .await?
        .pop()
        .ok_or(PackageRefusal::Unknown)?)
}

pub(super) async fn query_packages(
    replica: &Replica,
    venue: u32,
    query: PackagesQuery,
) -> Result<Vec<PackageOffer>, Problem> {
    Ok(replica.context().query_owner(replica.id(), Partition::Venue(venue), query).await?)
}

fn command(id: PackageId, action: PackageAction) -> Command {
    Command::Package(Box::new(PackageCommand::new(id, action)))
}

fn covers(grant: &Grant, package: &Package) -> bool {
    grant.covers(package.seller.owner(), Some(package.id.partition()))
}

/// Hides a package while one of its remaining performances is a draft, only planned, or taken down.
pub(super) fn published(selling: &SalesService, offer: PackageOffer) -> Option<PackageOffer> {
    let is_published = |id: &PerformanceId| {
        selling.performance_details(*id).is_some()
            && selling
                .0
                .replica
                .catalog_cache()
                .read()
                .allows(Capability::BePublic, Resource::Performance(*id))
    };
    (offer.dates.iter().all(is_published) && offer.package.definition.performances.iter().any(is_published))
        .then_some(offer)
}

impl From<PackageRefusal> for Problem {
    fn from(refusal: PackageRefusal) -> Self {
        let invalid = |pointer: &str| Self::invalid(pointer, &refusal.to_string());
        match refusal {
            PackageRefusal::Unknown => Self::new(kinds::UNKNOWN_PACKAGE),
            PackageRefusal::UnknownRenewal => Self::new(kinds::UNKNOWN_RENEWAL),
            PackageRefusal::Incomplete => Self::new(kinds::PACKAGE_INCOMPLETE),
            PackageRefusal::InUse => Self::new(kinds::PACKAGE_IN_USE),
            PackageRefusal::RenewalClosed => Self::new(kinds::RENEWAL_CLOSED),
            PackageRefusal::NoReservedSeats => Self::new(kinds::NO_RESERVED_SEATS),
            PackageRefusal::InvalidName => invalid("/name"),
            PackageRefusal::InvalidDescription => invalid("/description"),
            PackageRefusal::InvalidPerformances
            | PackageRefusal::SeatMapsDiffer
            | PackageRefusal::DateNotUpcoming => invalid("/performance_ids"),
            PackageRefusal::InvalidPrices => invalid("/prices"),
            PackageRefusal::InvalidMinimum => invalid("/min_events"),
            PackageRefusal::InvalidSalesPeriod => invalid("/on_sale_until"),
            PackageRefusal::InvalidRenewal => invalid("/renewal"),
            PackageRefusal::InvalidSubscriber | PackageRefusal::OtherSeats | PackageRefusal::TooMany => {
                invalid("")
            }
        }
    }
}
