//! A till's lookups of packages, renewals and cards, and its seat moves. The lookups read only this node's data, so they
//! work offline.

use std::sync::Arc;

use marquee_compile_once::compile_once;
use marquee_ledger::box_office::member::ClerkPermission;
use marquee_ledger::customers::contact::ContactDetails;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::gift_cards::products::CardProduct;
use marquee_ledger::gift_cards::{CardRefusal, CardState, CardStatus};
use marquee_ledger::orders::history::Actor;
use marquee_ledger::packages::{Package, PackageOffer, Renewal, SeatMoveRefusal};
use marquee_ledger::{OfficeId, OrderId, PackageId, PerformanceId, Refusal, RenewalId, RequestKey};

use crate::box_office::contact_privacy::DetailsGuard;
use crate::box_office::seating::Seating;
use crate::box_office::staff_access::{StaffPermission, TillClerk, authorize, require_venue};
use crate::box_office::{Parsed, office_level, read_ledger, run_blocking, search};
use crate::catalog::hall::HallMap;
use crate::gift_cards::{find_card_for_clerk, parse_code};
use crate::orders::search::keywords::Keywords;
use crate::organizations::shares::lacks_refund_consent;
use crate::packages::seat_moves;
use crate::{NodeServices, Problem, RequestContext, kinds};

/// The products that a till sells besides single tickets.
pub struct ProductsOnSale {
    /// The packages that are on sale or can be renewed, each with whether subscribers can renew now.
    pub packages: Vec<(PackageOffer, bool)>,
    /// The gift cards and passes that are on sale.
    pub cards: Vec<(PerformanceId, Arc<CardProduct>)>,
}

/// A subscriber who has not renewed yet.
pub struct OpenRenewal {
    /// The series to renew.
    pub package: Package,
    /// The subscriber and last season's seats.
    pub renewal: Renewal,
    /// The seat map of the series' last performance.
    pub map: Arc<HallMap>,
    /// The subscriber's contact details, as far as the caller may see them.
    pub contact: ContactDetails,
}

/// Lists the packages, gift cards and passes of the till's venue.
pub fn list_products(clerk: &TillClerk) -> Result<ProductsOnSale, Problem> {
    let number = clerk.own_venue()?;
    let replica = clerk.context.replica();
    let now_ms = replica.now_ms();
    let level = office_level(replica, clerk.till.office());
    let mut packages = read_ledger(replica, |ledger| {
        let mut offers = Vec::new();
        for package in ledger.packages(number)? {
            let has_renewals = package.accepts_renewals(now_ms);
            if has_renewals || package.check_on_sale(now_ms).is_ok() {
                offers.push((ledger.package_offer_at_level(level, package, now_ms)?, has_renewals));
            }
        }
        Ok(offers)
    })?;
    packages.retain(|(offer, _has_renewals)| !offer.prices.is_empty());
    let venue = require_venue(replica, clerk.till.office())?.id;
    let catalog = replica.catalog_cache().read();
    let on_sale = catalog.card_products(venue).filter(|(_id, product)| product.is_on_sale);
    let cards = on_sale.map(|(id, product)| (id, Arc::clone(product))).collect();
    Ok(ProductsOnSale { packages, cards })
}

/// Returns up to `limit` open renewals whose subscriber's name or e-mail address matches `words`.
#[compile_once]
pub async fn find_renewals(
    clerk: &TillClerk,
    id: PackageId,
    words: String,
    after: Parsed<Option<RenewalId>>,
    limit: usize,
) -> Result<Vec<OpenRenewal>, Problem> {
    let venue = clerk.own_venue()?;
    let package = read_ledger(clerk.context.replica(), |ledger| ledger.package(id))?;
    let package = package
        .filter(|package| package.id.partition() == venue)
        .ok_or_else(|| Problem::not_found("package"))?;
    let guard = DetailsGuard::new(&clerk.staff, clerk.till.office(), !Keywords::new(&words).is_empty());
    let after = after?;
    run_blocking(&clerk.context, move |node| {
        let found = search::find_open_renewals(node.replica(), id, &words, after, limit)?;
        found.into_iter().map(|renewal| OpenRenewal::load(node, &guard, package.clone(), renewal)).collect()
    })
    .await
}

/// Returns the gift card or pass with this code. One that cannot pay gets the same error as in a sale.
pub fn check_balance(clerk: &TillClerk, code: &str) -> Result<CardState, Problem> {
    let venue = clerk.own_venue()?;
    let state = find_card_for_clerk(clerk.context.selling(), venue, &clerk.staff.name, &parse_code(code)?)??;
    if state.status != CardStatus::Active {
        return Err(CardRefusal::Unusable(state.status).into());
    }
    Ok(state)
}

/// Moves a subscriber to other seats, for a clerk who may refund. `id` is any order of the subscription.
#[compile_once]
pub async fn move_subscriber(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: OrderId,
    seats: &[String],
) -> Result<Result<(), SeatMoveRefusal>, Problem> {
    let staff = authorize(context, OfficeId::for_venue(id.partition()), StaffPermission::Counter)?;
    staff.permissions.require(ClerkPermission::Refund).map_err(Refusal::from)?;
    if lacks_refund_consent(context.replica(), id)? {
        return Err(Problem::new(kinds::GUEST_CONSENT_REQUIRED));
    }
    let by = Actor::Clerk { name: staff.name, receipt: None };
    seat_moves::move_subscriber_as(context.node(), key, id, seats, by).await
}

impl OpenRenewal {
    pub(crate) fn load(
        node: &dyn NodeServices,
        guard: &DetailsGuard,
        package: Package,
        renewal: Renewal,
    ) -> Result<Self, Problem> {
        let performance =
            package.definition.performances.last().ok_or_else(|| Problem::not_found("package"))?;
        let map = Seating::published_or_draft(node, *performance)?.map;
        let record = CustomerRecord::Renewal(package.id, renewal.id);
        let contact = guard.show_buyer(node, package.seller, record, &renewal.buyer)?;
        Ok(Self { package, renewal, map, contact })
    }
}
