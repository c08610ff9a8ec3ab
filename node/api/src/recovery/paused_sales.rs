//! Listing and reopening the online sales that a rollback has paused.

use std::collections::BTreeMap;

use axum::extract::State;
use marquee_cluster::recovery::paused_sales;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::{Caller, IdempotencyKey};
use marquee_http::{App, routes};
use marquee_services::operations::require_confirmed_restore;
use marquee_services::problem::{Problem, kinds};
use marquee_services::recovery::discarded::has_discarded_tickets;
use marquee_state::accounts::Role;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::operations::PathName;
use crate::operations::status_types::{GroupReopeningBody, SalesReopeningBody};
use crate::operations::venue_names::resolve_venue_number;

/// The venues whose online sales are paused.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
#[schema(as = ClusterSalesPauses)]
pub struct SalesPausesBody {
    /// The paused venues of the groups that responded.
    pub venues: Vec<SalesPauseBody>,
    /// Ids of the groups that did not respond.
    pub unreachable_groups: Vec<String>,
    /// Whether the payment gateway is turned off, so that no payment for a lost order can still arrive.
    #[serde(default)]
    pub has_no_gateway: bool,
}

/// A venue whose online sales are paused.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = ClusterSalesPause)]
pub struct SalesPauseBody {
    /// The venue's number, or 0 for the promo codes of events.
    pub venue: u32,
    /// The venue's name.
    pub name: String,
    /// Time after which sales may be missing.
    pub lost_since: String,
    /// Whether the venue was restored from a backup.
    pub restored: bool,
}

/// List the venues whose online sales are paused
///
/// A restore, a forced recovery and a takeover pause the online sales of the venues that may have lost sales.
#[utoipa::path(
    get, operation_id = "list_sales_pauses", path = routes::SALES_PAUSES.path, tag = "cluster",
    responses((status = 200, description = "The paused venues", body = SalesPausesBody)),
)]
pub(crate) async fn list_sales_pauses(
    State(app): State<App>,
    caller: Caller,
) -> Result<axum::Json<SalesPausesBody>, Problem> {
    caller.require(Role::Operator)?;
    let groups = paused_sales::list_pauses(&app.replica).await;
    let catalog = app.replica.catalog_cache().read();
    let mut names: BTreeMap<u32, &str> =
        catalog.venues_all().map(|venue| (venue.id.partition(), venue.facts.name.as_str())).collect();
    // A rollback also pauses the partition that stores events.
    names.entry(0).or_insert("(promo codes of events)");
    let has_no_gateway = !app.replica.context().has_gateway();
    let mut body = SalesPausesBody { has_no_gateway, ..SalesPausesBody::default() };
    for (group, pauses) in groups {
        match pauses {
            Ok(pauses) => body.venues.extend(pauses.iter().map(|pause| SalesPauseBody {
                venue: pause.venue,
                name: names.get(&pause.venue).copied().unwrap_or_default().to_owned(),
                lost_since: format_timestamp(pause.lost_since_ms),
                restored: pause.follows_restore,
            })),
            Err(_failure) => body.unreachable_groups.push(group.to_string()),
        }
    }
    Ok(axum::Json(body))
}

/// Reopen a venue's online sales
///
/// The seats of lost sales can then be sold again, so reconcile with the payment gateway and enter lost till sales
/// first. The request is safe to repeat.
#[utoipa::path(
    post, operation_id = "reopen_venue_sales", path = routes::VENUE_SALES_REOPENING.path, tag = "cluster",
    params(("id" = String, Path, description = "The venue's number, id or unique name")),
    responses((status = 200, description = "The result for the venue's group", body = SalesReopeningBody)),
)]
pub(crate) async fn reopen_venue_sales(
    State(app): State<App>,
    PathName(name): PathName,
    caller: Caller,
    _harmless_twice: IdempotencyKey,
) -> Result<axum::Json<SalesReopeningBody>, Problem> {
    let by = *caller.require(Role::Operator)?;
    require_confirmed_restore(app.replica.context())?;
    let venue = resolve_venue_number(&app, &name)?;
    let exists = app.replica.catalog_cache().read().venue_by_number(venue).is_some();
    if !exists {
        return Err(Problem::new(kinds::UNKNOWN_VENUE));
    }
    check_no_discarded_tickets(&app, Some(venue)).await?;
    let was_paused = paused_sales::reopen_venue_sales(&app.replica, venue).await?;
    tracing::warn!(account = %by.account, venue, was_paused, "operator reopened a venue's online sales");
    let group = app.replica.context().views.current().group_of_venue(venue).to_string();
    let groups = vec![GroupReopeningBody { group, venues: was_paused.into(), error: None }];
    Ok(axum::Json(SalesReopeningBody { groups }))
}

/// Reopen the online sales of all venues
///
/// The seats of lost sales can then be sold again, so reconcile with the payment gateway and enter lost till sales
/// first. An unreachable group stays paused, and the response gives the reason. The request is safe to repeat.
#[utoipa::path(
    post, operation_id = "reopen_sales", path = routes::SALES_REOPENING.path, tag = "cluster",
    responses((status = 200, description = "The result for each group", body = SalesReopeningBody)),
)]
pub(crate) async fn reopen_sales(
    State(app): State<App>,
    caller: Caller,
    _harmless_twice: IdempotencyKey,
) -> Result<axum::Json<SalesReopeningBody>, Problem> {
    let by = *caller.require(Role::Operator)?;
    require_confirmed_restore(app.replica.context())?;
    check_no_discarded_tickets(&app, None).await?;
    let results = paused_sales::reopen_sales(&app.replica).await;
    tracing::warn!(account = %by.account, ?results, "operator reopened online sales");
    let groups = results.into_iter().map(|(group, result)| GroupReopeningBody {
        group: group.to_string(),
        error: result.as_ref().err().map(ToString::to_string),
        venues: result.unwrap_or(0),
    });
    Ok(axum::Json(SalesReopeningBody { groups: groups.collect() }))
}

async fn check_no_discarded_tickets(app: &App, venue: Option<u32>) -> Result<(), Problem> {
    if has_discarded_tickets(&app.replica, venue).await {
        return Err(Problem::new(kinds::IN_CONFLICT).detail(
            "The restore discarded bookings whose seats would be sold again, so no sales were reopened. Run \
             `marquee payments reconcile --plan`, and follow the steps that it prints.",
        ));
    }
    Ok(())
}
