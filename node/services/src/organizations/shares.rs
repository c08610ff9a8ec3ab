//! Sets and enforces the terms of shared venues. The checks read this node's catalog copy, so they work offline.

use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_formats::forms::share_terms::{OVERLAP_FAULT, check_start};
use marquee_ledger::box_office::member::ClerkPermission;
use marquee_ledger::box_office::till::{Operation, Tender};
use marquee_ledger::{OfficeId, Order, OrderId, OrganizationId, PerformanceId, VenueId};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::command::{Action, PerformanceOffer};
use marquee_state::catalog::validation::FieldFaults;
use marquee_state::organizations::{
    Edit, Permission, Resource, ShareTerms, TillConsent, VenueShare, share_terms,
};

use super::use_cases::load;
use crate::box_office::read_ledger;
use crate::catalog::durations::starting_in_added_time;
use crate::{Problem, RequestContext};

/// Lists the shares in which an organization is the host or the guest. A guest also sees ended shares at whose venues
/// it has performances.
///
/// # Errors
/// If the caller is not a member.
pub fn list(context: &RequestContext, id: OrganizationId) -> Result<Vec<(VenueShare, ShareTerms)>, Problem> {
    context.authorize(Permission::View, Resource::Organization(id))?;
    let catalog = context.replica().catalog_cache().read();
    let mut shares = Vec::new();
    for host in catalog.organizations().all() {
        shares.extend(host.shares.iter().copied().filter(|share| host.id == id || share.guest == id));
    }
    for venue in catalog.venues_played_by(id) {
        let share = VenueShare { venue, guest: id };
        if Resource::Venue(share.venue).organization(&catalog) != Some(id) && !shares.contains(&share) {
            shares.push(share);
        }
    }
    Ok(shares.into_iter().map(|share| (share, share_terms(&catalog, share))).collect())
}

/// As the host, sets whether a guest's performances may overlap others.
///
/// # Errors
/// If the caller may not edit the catalog, or the share does not exist.
#[compile_once]
pub async fn allow_overlap(
    context: &RequestContext,
    id: OrganizationId,
    share: VenueShare,
    allows: bool,
) -> Result<(), Problem> {
    if !load(context, id, Permission::EditCatalog).await?.shares.contains(&share) {
        return Err(Problem::not_found("share"));
    }
    let detail = format!("venue={} guest={} allows_overlap={allows}", share.venue, share.guest);
    let edit = Edit::AllowOverlap(share, allows);
    context.organizations().apply_validated(None, context.account()?, id, edit, detail).await?;
    Ok(())
}

/// As a guest, sets the rights of a venue's tills.
///
/// # Errors
/// If the caller may not edit the catalog, or the organization is not a guest at the venue.
#[compile_once]
pub async fn set_till_consent(
    context: &RequestContext,
    id: OrganizationId,
    venue: VenueId,
    consent: TillConsent,
) -> Result<(), Problem> {
    context.authorize(Permission::EditCatalog, Resource::Organization(id))?;
    if !list(context, id)?.iter().any(|(share, _terms)| (share.venue, share.guest) == (venue, id)) {
        return Err(Problem::not_found("share"));
    }
    let detail = format!("venue={venue} till_refunds={} till_comps={}", consent.refunds, consent.comps);
    let edit = Edit::TillConsent(venue, consent);
    context.organizations().apply_validated(None, context.account()?, id, edit, detail).await?;
    Ok(())
}

/// Returns the permissions that no clerk has for a till operation, because it concerns a guest that has not consented.
///
/// # Errors
/// If storage fails.
pub(crate) fn withheld_permissions(
    replica: &Replica,
    office: OfficeId,
    operation: &Operation,
) -> Result<Vec<ClerkPermission>, Failure> {
    let mut withheld = Vec::new();
    let (Operation::Transact(till_transaction) | Operation::Exchange(till_transaction)) = operation else {
        return Ok(withheld);
    };
    if let (Some(sale), Tender::Free { .. }) = (&till_transaction.sale, &till_transaction.tender)
        && lacks_comp_consent(replica, sale.performance)
    {
        withheld.push(ClerkPermission::Comp);
    }
    // A branch can return only its own sales.
    if let Some(back) =
        till_transaction.back.as_ref().filter(|back| office == OfficeId::for_venue(back.order.partition()))
        && lacks_refund_consent(replica, back.order)?
    {
        withheld.extend([ClerkPermission::Refund, ClerkPermission::Void]);
    }
    Ok(withheld)
}

pub(crate) fn lacks_comp_consent(replica: &Replica, performance: PerformanceId) -> bool {
    terms_of_performance(replica, performance).is_some_and(|terms| !terms.consent.comps)
}

/// Returns whether a till's refund for the order needs a consent that its guest seller has not given.
pub(crate) fn lacks_refund_consent(replica: &Replica, id: OrderId) -> Result<bool, Failure> {
    let needs_consent = |order: &Order| {
        !order.is_paid_at_counter()
            && terms_of_performance(replica, order.performance).is_some_and(|terms| !terms.consent.refunds)
    };
    // After an exchange, a refund can draw on any payment of the purchase.
    let purchase = read_ledger(replica, |ledger| ledger.purchase(id))?;
    Ok(purchase.is_some_and(|purchase| purchase.orders.iter().any(needs_consent)))
}

fn terms_of_performance(replica: &Replica, id: PerformanceId) -> Option<ShareTerms> {
    let catalog = replica.catalog_cache().read();
    let venue = catalog.performance_or_draft(id)?.venue;
    let guest = Resource::Performance(id).organization(&catalog)?;
    Some(share_terms(&catalog, VenueShare { venue, guest }))
}

/// Applies the host's terms to an action of `guest` whose hall occupancy is already set.
pub(crate) fn check_schedule(
    catalog: &CatalogIndex,
    guest: OrganizationId,
    action: &mut Action,
    faults: &mut FieldFaults,
) {
    let (venue, before, schedule) = if let Action::CreatePerformance { hall, offer, .. } = action {
        (catalog.hall(*hall).map(|hall| hall.venue), None, &mut offer.schedule)
    } else if let Action::UpdatePerformance {
        performance, offer: PerformanceOffer { schedule, .. }, ..
    }
    | Action::Reschedule { performance, schedule, .. } = action
    {
        let before = catalog.performance_or_draft(*performance);
        (before.map(|before| before.venue), before, schedule)
    } else {
        return;
    };
    let Some(venue) = venue else { return };
    let terms = share_terms(catalog, VenueShare { venue, guest });
    check_start(terms, before.map(AsRef::as_ref), schedule.starts_at_ms, schedule.shares_hall(), faults);
    let Some(before) = before.filter(|_before| !terms.allows_overlap) else { return };
    if before.schedule.starts_at_ms == schedule.starts_at_ms {
        if starting_in_added_time(catalog, before, schedule.occupied_until_ms()).next().is_some() {
            faults.add("/starts_at", OVERLAP_FAULT);
        }
    } else if let Some(occupancy) = &mut schedule.occupancy {
        // An earlier permission does not cover the new time.
        occupancy.is_shared = false;
    }
}
