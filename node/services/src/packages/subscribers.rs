//! Listing subscriptions, and their seats on the dates that a series gained.

use std::collections::BTreeSet;

use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::packages::{
    ActiveSubscription, AddedDateRequest, AddedDateStatus, PackageAction, RENEWALS_PER_STEP,
};
use marquee_ledger::{OrderId, PackageId, PerformanceId, RequestKey};
use marquee_state::organizations::{Capability, Permission};

use super::{authorize_package, submit};
use crate::box_office::read_ledger;
use crate::holds::use_cases::random_secret;
use crate::reports::queries::revenue::try_for_each_order;
use crate::{Problem, RequestContext};

/// Maximum number of subscribers to whom one request gives tickets.
const GIFTS_MAX: usize = 200;

/// Returns all active subscriptions of a package to its seller's staff. Runs on the venue's leader.
///
/// # Errors
/// If the caller is not authorized.
#[compile_once]
pub async fn list_subscriptions(
    context: &RequestContext,
    id: PackageId,
) -> Result<Vec<ActiveSubscription>, Problem> {
    let package = authorize_package(context, Permission::ViewOrders, id).await?.package;
    let ids = read_ledger(context.replica(), |ledger| ledger.subscription_ids(&package))?;
    let mut subscriptions = Vec::new();
    for batch in ids.chunks(RENEWALS_PER_STEP) {
        subscriptions.extend(read_ledger(context.replica(), |ledger| {
            ledger.subscriptions(&package, batch, context.now_ms())
        })?);
        tokio::task::yield_now().await;
    }
    Ok(subscriptions)
}

/// Returns the first orders of those `subscriptions` that already have tickets for an added date: by an exchange, or in
/// another purchase with the same e-mail address. Runs on the venue's leader, and checks no permission.
///
/// # Errors
/// If reading the ledger fails.
pub fn find_other_tickets(
    context: &RequestContext,
    performance: PerformanceId,
    subscriptions: &[ActiveSubscription],
) -> Result<BTreeSet<OrderId>, Failure> {
    let state = context.replica().snapshot()?;
    let ledger = state.ledger()?;
    let mut found: BTreeSet<OrderId> = BTreeSet::new();
    let mut emails: BTreeSet<String> = BTreeSet::new();
    try_for_each_order(&ledger, performance, |order| {
        let sale = ledger.order_supplement(order.id)?.package;
        if order.valid_tickets().next().is_some() && sale.as_ref().is_none_or(|sale| sale.added_to.is_none())
        {
            found.extend(sale.and_then(|sale| sale.orders.first().map(|first| first.1)));
            emails.insert(order.buyer.email.to_lowercase());
        }
        Ok(())
    })?;
    emails.remove("");
    let buyers = subscriptions.iter().filter(|known| emails.contains(&known.buyer.email.to_lowercase()));
    found.extend(buyers.map(|known| known.first_order));
    Ok(found)
}

/// Gives a subscriber their seats on an added date for free, or reserves them for sale at a till.
///
/// # Errors
/// If the caller is not authorized, the seller is not active, or no seats are kept.
#[compile_once]
pub async fn take_added_date(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: PackageId,
    subscription: OrderId,
    performance: PerformanceId,
    is_free: bool,
) -> Result<(), Problem> {
    let seller = authorize_package(context, Permission::EditOrders, id).await?.package.seller;
    context.require_capability(Capability::Operate, seller)?;
    let mut request = AddedDateRequest::new(subscription, performance, random_secret());
    request.comp_by = is_free.then_some(context.account()?.account);
    submit(context.replica(), key, id, PackageAction::TakeAddedDate(request)).await.map(drop)
}

/// Gives an added date to up to 200 subscribers whose seats are all kept on it, and who have no other tickets for it.
/// Repeating the call continues.
///
/// # Errors
/// As for [`take_added_date`]. The earlier subscribers keep their tickets.
#[compile_once]
pub async fn give_added_date(
    context: &RequestContext,
    id: PackageId,
    performance: PerformanceId,
) -> Result<(), Problem> {
    authorize_package(context, Permission::EditOrders, id).await?;
    let mut subscriptions = list_subscriptions(context, id).await?;
    let kept = (performance, AddedDateStatus::Kept(Vec::new()));
    subscriptions.retain(|subscription| subscription.added_dates.contains(&kept));
    let ticketed = find_other_tickets(context, performance, &subscriptions)?;
    subscriptions.retain(|subscription| !ticketed.contains(&subscription.first_order));
    subscriptions.truncate(GIFTS_MAX);
    for subscription in subscriptions {
        take_added_date(context, None, id, subscription.first_order, performance, true).await?;
    }
    Ok(())
}

/// Puts the seats that one subscription or all of them have on an added date on sale.
///
/// # Errors
/// If the caller is not authorized, or the subscriber has a ticket.
#[compile_once]
pub async fn release_added_date(
    context: &RequestContext,
    id: PackageId,
    subscription: Option<OrderId>,
    performance: PerformanceId,
) -> Result<(), Problem> {
    authorize_package(context, Permission::EditOrders, id).await?;
    submit(context.replica(), None, id, PackageAction::ReleaseAddedDate { performance, subscription })
        .await
        .map(drop)
}
