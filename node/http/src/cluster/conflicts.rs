//! Listing and resolving conflicts: sales that a box office made after its venue was taken over.

use std::ops::RangeInclusive;

use axum::extract::State;
use marquee_cluster::migration::reconciling::differing;
use marquee_cluster::queries::venues::{ConflictList, Conflicts, SeatOwners, VenueItems, seats_of};
use marquee_ledger::change::SeatStatus;
use marquee_ledger::command::Place;
use marquee_ledger::migration::{Act, Conflict, End, Origin, Step, Verdict};
use marquee_ledger::money::Account;
use marquee_ledger::order::{Order, RefundStatus};
use marquee_ledger::{HallId, OrderId, PerformanceId, Request, VenueId};
use marquee_state::catalog::migration::{self, ChangedItem, ItemKind, ItemName};
use marquee_state::catalog::{self, Action, By};
use marquee_state::directory::{self, NodeStatus, Placement, Seizure};
use marquee_state::machine::{Answer, Command, encode_command};
use serde::Deserialize;
use utoipa::ToSchema;

use super::document::{CatalogChange, ConflictBody, ConflictPlace, ConflictsBody};
use super::gather::{self, HOME_MAX};
use super::moves::number_of;
use super::{Named, Office};
use crate::bookings::body::order_status;
use crate::extract::{Caller, Id, Json, Query};
use crate::instant::instant;
use crate::problem::Problem;
use crate::{App, kinds, routes};

/// Default number of orders listed.
const LIMIT_USUAL: usize = 200;
/// Allowed range of `limit`.
pub(crate) const CONFLICTS: RangeInclusive<usize> = 1..=1_000;

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(super) struct ConflictsQuery {
    /// List only orders placed after the order with this id.
    after: Option<String>,
    /// Maximum number of orders. Defaults to 200; values outside the range are clamped.
    limit: Option<usize>,
}

/// The resolution of a conflicting order.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct VerdictForm {
    /// `refund`, `keep` or `leave`.
    /// `refund` cancels the tickets and refunds the buyer. `keep` imports the order into the venue's new
    /// group, if its seats are available there. `leave` keeps the new group's version of an order that it
    /// already had.
    verdict: VerdictWord,
}

#[derive(Debug, Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
enum VerdictWord {
    Refund,
    Keep,
    Leave,
}

/// List a venue's conflicts after a takeover
///
/// Lists every order that the box office placed or changed after the copy used for the takeover. No order is
/// dropped silently: each stays listed until it is resolved. Conflicts that need no decision are resolved
/// automatically.
#[utoipa::path(
    get, path = routes::VENUE_CONFLICTS.path, tag = "cluster",
    params(("id" = String, Path, description = "The venue's number, id or unique name"), ConflictsQuery),
    responses((status = 200, description = "The orders", body = ConflictsBody)),
)]
pub(super) async fn read_conflicts(
    State(app): State<App>,
    Named(name): Named,
    caller: Caller,
    Query(query): Query<ConflictsQuery>,
) -> Result<axum::Json<ConflictsBody>, Problem> {
    let office = Office::open(&app, &caller)?;
    let venue = number_of(&app, &name)?;
    let placement = office.view.placements().get(&venue);
    let placement = *placement.ok_or_else(|| Problem::new(kinds::UNKNOWN_VENUE))?;
    let Some(seizure) = placement.seizure else { return Ok(axum::Json(ConflictsBody::default())) };
    if placement.under_seizure().is_some() {
        return Ok(axum::Json(body(&app, placement, None, &[], &[])));
    }
    let context = app.replica.context();
    let after = query.after.as_deref().map(str::parse).transpose();
    let after =
        after.map_err(|_no_id| Problem::new(kinds::INVALID_QUERY).detail("after: must be an order id"))?;
    let limit = query.limit.unwrap_or(LIMIT_USUAL).clamp(*CONFLICTS.start(), *CONFLICTS.end());
    let listed = context.query(seizure.from, Conflicts { venue, after, limit });
    let listed = tokio::time::timeout(HOME_MAX, listed).await.ok().and_then(Result::ok).flatten();
    let conflicts = listed.iter().flat_map(|list| &list.conflicts);
    let asked = conflicts.map(|(_conflict, order)| (order.performance, seats_of(order))).collect();
    let owners = context.query(placement.group, SeatOwners(asked));
    let items = context.query(placement.group, VenueItems(venue));
    let (owners, items) =
        tokio::join!(tokio::time::timeout(HOME_MAX, owners), tokio::time::timeout(HOME_MAX, items));
    let owners = owners.ok().and_then(Result::ok).unwrap_or_default();
    let items = items.ok().and_then(Result::ok).unwrap_or_default();
    Ok(axum::Json(body(&app, placement, listed, &owners, &items)))
}

/// Mark a venue's conflicts as resolved
///
/// After all order conflicts are resolved, the box office still retains the venue's data if it also changed
/// halls or performances. This call discards that data, and the version in the venue's new group prevails. If
/// the box office was permanently removed, its unreplicated sales are written off.
#[utoipa::path(
    post, path = routes::VENUE_SETTLEMENT.path, tag = "cluster",
    params(("id" = String, Path, description = "The venue's number, id or unique name")),
    responses((status = 204, description = "Recorded; the cluster applies it asynchronously")),
)]
pub(super) async fn settle(
    State(app): State<App>,
    Named(name): Named,
    caller: Caller,
) -> Result<axum::http::StatusCode, Problem> {
    let office = Office::open(&app, &caller)?;
    let venue = number_of(&app, &name)?;
    let unknown = || Problem::new(kinds::UNKNOWN_CONFLICT);
    let placement = office.view.placements().get(&venue).ok_or_else(unknown)?;
    let Seizure { from, epoch, .. } = placement.seized().ok_or_else(unknown)?;
    let home = office.view.groups().get(&from).and_then(|group| office.view.nodes().get(&group.preferred));
    if home.is_some_and(|home| home.status == NodeStatus::Removed) {
        // The box office node was permanently removed, so its unreplicated data is lost.
        app.replica.directory(None, directory::Command::Reconcile { venue, epoch }).await??;
        tracing::warn!(account = %office.by.account, venue, "operator wrote off the unreplicated sales of a removed box office");
        return Ok(axum::http::StatusCode::NO_CONTENT);
    }
    // This command only starts deleting the venue's data at the box office; that group's leader deletes the
    // rows in the background.
    let ledger = Step { venue, epoch, act: Act::Forget { limit: 0 } };
    let step = migration::Step { ledger, items: Vec::new(), manifest: None, answers: Vec::new() };
    let by = By { account: office.by.account, operator: true };
    let command = catalog::Command { by, action: Action::Transfer(Box::new(step)) };
    let command = encode_command(&Command::Catalog { key: None, command });
    let answer = app.replica.context().command(from, command, true).await?;
    let Answer::Catalog(result) = answer else { return Err(Problem::unexpected(&answer)) };
    result?;
    tracing::warn!(account = %office.by.account, venue, "operator marked a venue's conflicts as resolved");
    Ok(axum::http::StatusCode::NO_CONTENT)
}

/// Resolve a conflicting order
///
/// The verdict is final: an order marked for refund can no longer be kept. If `keep` fails because the seats
/// were sold to someone else, you can submit another verdict.
#[utoipa::path(
    post, path = routes::ORDER_VERDICT.path, tag = "cluster", request_body = VerdictForm,
    params(("id" = String, Path, description = "The order")),
    responses((status = 204, description = "Recorded; the cluster applies it asynchronously")),
)]
pub(super) async fn judge(
    State(app): State<App>,
    Id(order): Id<OrderId>,
    caller: Caller,
    Json(form): Json<VerdictForm>,
) -> Result<axum::http::StatusCode, Problem> {
    let office = Office::open(&app, &caller)?;
    let unknown = || Problem::new(kinds::UNKNOWN_CONFLICT);
    let placement = office.view.placements().get(&order.partition()).ok_or_else(unknown)?;
    let Seizure { from, epoch, .. } = placement.seized().ok_or_else(unknown)?;
    let verdict = match form.verdict {
        VerdictWord::Refund => Verdict::Refund,
        VerdictWord::Keep => Verdict::Keep,
        VerdictWord::Leave => Verdict::Leave,
    };
    let step = Step { venue: order.partition(), epoch, act: Act::Judge { order, verdict } };
    let command = marquee_ledger::Command::Transfer(Box::new(step));
    let command = Command::Ledger(Request { key: None, command });
    let answer = app.replica.context().command(from, encode_command(&command), true).await?;
    let Answer::Ledger(answer) = answer else { return Err(Problem::unexpected(&answer)) };
    answer.result?;
    tracing::warn!(account = %office.by.account, %order, ?verdict, "operator resolved a conflicting order");
    Ok(axum::http::StatusCode::NO_CONTENT)
}

fn body(
    app: &App,
    placement: Placement,
    listed: Option<ConflictList>,
    owners: &[Option<Vec<(u8, u128)>>],
    items: &[(ItemName, u128)],
) -> ConflictsBody {
    let index = app.replica.catalog_copy().read();
    let venue = index.venues_all().find(|venue| venue.id.partition() == placement.venue);
    let name = venue.map(|venue| venue.facts.name.as_str()).unwrap_or_default();
    let takeover = gather::takeover(placement, name, listed.as_ref().map(|list| list.open));
    let Some(ConflictList { conflicts, is_end, changed, .. }) = listed else {
        return ConflictsBody { takeover, ..ConflictsBody::default() };
    };
    let last = conflicts.last().map(|(_conflict, order)| order.id.to_string());
    let bodies = conflicts.iter().enumerate().map(|(nth, (conflict, order))| {
        let owners = owners.get(nth).and_then(Option::as_deref).unwrap_or_default();
        conflict_body(app, conflict, order, owners)
    });
    ConflictsBody {
        takeover,
        conflicts: bodies.collect(),
        next: last.filter(|_last| !is_end),
        changes: differing(changed, items).map(|item| change_body(&item)).collect(),
    }
}

fn change_body(item: &ChangedItem) -> CatalogChange {
    let (kind, id) = match item.name.kind {
        ItemKind::Venue => ("venue", VenueId(item.name.id).to_string()),
        ItemKind::Hall | ItemKind::Map => ("hall", HallId(item.name.id).to_string()),
        ItemKind::Performance => ("performance", PerformanceId(item.name.id).to_string()),
    };
    CatalogChange {
        kind: kind.to_owned(),
        id,
        name: item.label.clone(),
        updated_at: instant(item.updated_ms),
    }
}

pub(super) fn conflict_body(
    app: &App,
    conflict: &Conflict,
    order: &Order,
    owners: &[(u8, u128)],
) -> ConflictBody {
    let refunding = order.refunds.iter().filter(|refund| refund.status == RefundStatus::Requested);
    ConflictBody {
        order: order.id.to_string(),
        origin: match conflict.origin {
            Origin::Late => "late",
            Origin::Changed => "changed",
        }
        .to_owned(),
        status: order_status(order.status).to_owned(),
        performance: order.performance.to_string(),
        placed_at: instant(order.placed_at_ms),
        email: order.buyer.email.clone(),
        name: order.buyer.name.clone(),
        currency: order.currency.to_string(),
        total: order.total,
        captured: order.balance(Account::Gateway),
        refunding: refunding.map(|refund| refund.amount).sum(),
        places: places(app, order, owners),
        verdict: conflict.verdict.map(|verdict| verdict_word(verdict).to_owned()),
        objection: conflict.objection.clone(),
        end: conflict.end.map(|end| end_word(end).to_owned()),
    }
}

fn places(app: &App, order: &Order, owners: &[(u8, u128)]) -> Vec<ConflictPlace> {
    let map = app
        .selling
        .showing_or_draft(order.performance)
        .and_then(|shown| app.selling.map_of(&shown.performance).ok());
    let mut owners = owners.iter();
    let place = |place: Place| match place {
        Place::Seat(seat) => {
            let label = map.as_ref().and_then(|map| {
                let label = map.seat(seat)?;
                Some(format!("{}, row {}, seat {}", label.section, label.row, label.number))
            });
            let (there, order) = there(order.id, owners.next().copied());
            ConflictPlace { place: label.unwrap_or_else(|| format!("seat {seat}")), there, order }
        }
        Place::Area(area) => {
            let label = map.as_ref().and_then(|map| map.area(area).map(|(area, _section)| area.name.clone()));
            let place = label.unwrap_or_else(|| format!("area {area}"));
            ConflictPlace { place, there: "unknown".to_owned(), order: None }
        }
    };
    order.valid_tickets().map(|(_index, ticket)| ticket.place.place).map(place).collect()
}

/// Returns a seat's status in the Raft group that took over the venue, and the id of any other order that has
/// booked the seat in that group.
fn there(order: OrderId, owned: Option<(u8, u128)>) -> (String, Option<String>) {
    let Some((status, owner)) = owned else { return ("unknown".to_owned(), None) };
    match SeatStatus::from_byte(status) {
        Some(SeatStatus::Free) => ("free".to_owned(), None),
        Some(SeatStatus::Held) => ("held".to_owned(), None),
        Some(SeatStatus::Booked) if owner == order.0 => ("own".to_owned(), None),
        Some(SeatStatus::Booked) => ("booked".to_owned(), Some(OrderId(owner).to_string())),
        Some(SeatStatus::Killed) => ("killed".to_owned(), None),
        None => ("unknown".to_owned(), None),
    }
}

const fn verdict_word(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Refund => "refund",
        Verdict::Keep => "keep",
        Verdict::Leave => "leave",
    }
}

const fn end_word(end: End) -> &'static str {
    match end {
        End::Refunded => "refunded",
        End::Kept => "kept",
        End::Left => "left",
        End::Same => "same",
        End::Void => "void",
    }
}
