//! Listing, importing and ending renewals.

use marquee_cluster::audit_notes;
use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_ledger::command::Secret;
use marquee_ledger::packages::{
    MAX_RENEWALS, PackageAction, PackageRefusal, RENEWALS_PER_STEP, Renewal, Subscriber,
};
use marquee_ledger::{Outcome, PackageId, RenewalId};
use marquee_state::organizations::{Capability, Permission};
use marquee_state::partition::Partition;

use super::{authorize_package, published, submit};
use crate::holds::use_cases::random_secret;
use crate::packages::queries::RenewalsQuery;
use crate::{Problem, RequestContext};

/// Returns all renewals of a package to its seller's staff.
///
/// # Errors
/// If the caller is not authorized.
#[compile_once]
pub async fn list_renewals(context: &RequestContext, id: PackageId) -> Result<Vec<Renewal>, Problem> {
    renewal_page(context, id, None, usize::MAX).await
}

/// Like [`list_renewals`], for up to `limit` renewals after the cursor `after`.
///
/// # Errors
/// If the caller is not authorized.
#[compile_once]
pub async fn renewal_page(
    context: &RequestContext,
    id: PackageId,
    after: Option<RenewalId>,
    limit: usize,
) -> Result<Vec<Renewal>, Problem> {
    authorize_package(context, Permission::ViewOrders, id).await?;
    let mut renewals: Vec<Renewal> = Vec::new();
    loop {
        let after = renewals.last().map(|last| last.id).or(after);
        let page =
            query(context.replica(), id, RenewalsQuery::page(id, after, limit - renewals.len())).await?;
        let is_last = page.len() < RenewalsQuery::LIMIT;
        renewals.extend(page);
        if is_last {
            return Ok(renewals);
        }
    }
}

/// Returns a renewal to the holder of its link.
///
/// # Errors
/// `unknown-renewal`, also for a wrong secret.
#[compile_once]
pub async fn load_renewal(
    context: &RequestContext,
    id: PackageId,
    renewal: RenewalId,
    secret: Secret,
) -> Result<Renewal, Problem> {
    let found = query(context.replica(), id, RenewalsQuery::one(id, renewal)).await?.pop();
    Ok(found.filter(|found| found.secret == secret).ok_or(PackageRefusal::UnknownRenewal)?)
}

/// Keeps seats for subscribers, and returns the number of new ones. Repeating an interrupted import completes it.
///
/// # Errors
/// If the caller is not authorized, a subscriber is invalid, or the package accepts no more renewals.
#[compile_once]
pub async fn import_subscribers(
    context: &RequestContext,
    id: PackageId,
    mut subscribers: Vec<Subscriber>,
) -> Result<u32, Problem> {
    authorize_package(context, Permission::EditCatalog, id).await?;
    subscribers.iter().try_for_each(Subscriber::check)?;
    let known = list_renewals(context, id).await?;
    subscribers.retain(|subscriber| {
        known.binary_search_by_key(&subscriber.renewal_id(id), |renewal| renewal.id).is_err()
    });
    if known.len() + subscribers.len() > MAX_RENEWALS {
        return Err(PackageRefusal::TooMany.into());
    }
    let mut added = 0;
    for batch in subscribers.chunks(RENEWALS_PER_STEP) {
        let import = PackageAction::Import { subscribers: batch.to_vec(), seed: random_secret() };
        added += submit_counting(context.replica(), id, import).await?;
    }
    audit_notes::note_change(None, format!("subscribers added: {added}"));
    Ok(added)
}

/// Starts the renewal e-mails, including those for subscribers who are added later.
///
/// # Errors
/// If the caller is not authorized, or the links would not work.
#[compile_once]
pub async fn invite_subscribers(context: &RequestContext, id: PackageId) -> Result<(), Problem> {
    let offer = authorize_package(context, Permission::EditCatalog, id).await?;
    context.require_capability(Capability::Operate, offer.package.seller)?;
    if published(context.selling(), offer).is_none() {
        return Err(Problem::invalid("", "publish all performances of the series first"));
    }
    submit(context.replica(), None, id, PackageAction::Invite).await.map(drop)
}

/// Puts a renewal's seats on sale, for staff or for the subscriber who has its `secret`.
///
/// # Errors
/// If the caller is not authorized, or the seats were renewed.
#[compile_once]
pub async fn release_renewal(
    context: &RequestContext,
    id: PackageId,
    renewal: RenewalId,
    secret: Option<Secret>,
) -> Result<(), Problem> {
    if let Some(secret) = secret {
        load_renewal(context, id, renewal, secret).await?;
    } else {
        authorize_package(context, Permission::EditOrders, id).await?;
    }
    submit(context.replica(), None, id, PackageAction::Release(renewal)).await.map(drop)
}

/// Deletes a renewal with its personal data, and puts its seats on sale. Orders are not affected.
///
/// # Errors
/// If the caller is not authorized.
#[compile_once]
pub async fn erase_renewal(
    context: &RequestContext,
    id: PackageId,
    renewal: RenewalId,
) -> Result<(), Problem> {
    authorize_package(context, Permission::EditOrders, id).await?;
    submit(context.replica(), None, id, PackageAction::Erase(renewal)).await.map(drop)
}

/// Takes a package's [due steps](marquee_ledger::packages::Package::has_due_step), one log entry at a time.
///
/// # Errors
/// `unknown-package`.
#[compile_once]
pub(crate) async fn advance_renewals(replica: &Replica, id: PackageId) -> Result<(), Problem> {
    while submit_counting(replica, id, PackageAction::Advance).await? > 0 {}
    Ok(())
}

async fn submit_counting(replica: &Replica, id: PackageId, action: PackageAction) -> Result<u32, Problem> {
    let outcome = submit(replica, None, id, action).await?;
    let Outcome::Treated { count } = outcome else {
        return Err(Problem::unexpected(&outcome));
    };
    Ok(count)
}

async fn query(replica: &Replica, id: PackageId, query: RenewalsQuery) -> Result<Vec<Renewal>, Problem> {
    Ok(replica.context().query_owner(replica.id(), Partition::Venue(id.partition()), query).await?)
}
