//! Listing and resolving conflicts: sales that a box office made after its venue was taken over.

use std::ops::RangeInclusive;

use axum::extract::State;
use marquee_cluster::migration::conflicts::{differing_records, unmerged_changes};
use marquee_cluster::queries::venues::{
    ConflictList, ConflictsQuery, SeatOwnersQuery, VenueManifestQuery, order_seats,
};
use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::{Caller, Id, Json, Query};
use marquee_http::{App, routes};
use marquee_ledger::change::SeatStatus;
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::money::currency::PostingAccount;
use marquee_ledger::operations::migration::{
    Conflict, ConflictCause, ConflictOutcome, ConflictVerdict, MigrationAction, MigrationStep,
};
use marquee_ledger::orders::order::Order;
use marquee_ledger::recovery::unmerged::RecordDifference;
use marquee_ledger::{HallId, OrderId, PerformanceId, Request, VenueId};
use marquee_services::operations::{LEADER_TIMEOUT, describe_takeover};
use marquee_services::orders::view::order_status_name;
use marquee_services::problem::{Problem, kinds};
use marquee_state::catalog::migration::{self, ChangedRecord, RecordId, RecordKind};
use marquee_state::catalog::{self, Action, Actor};
use marquee_state::directory::{self, ForcedTakeover, NodeStatus, Placement};
use marquee_state::machine::{Answer, Command};
use marquee_texts::{Language, Texts};
use marquee_views::catalog::display_text::format_seat_with_kind;
use serde::Deserialize;
use utoipa::ToSchema;

use crate::operations::status_types::{CatalogChange, ConflictBody, ConflictSeat, ConflictsBody};
use crate::operations::venue_names::resolve_venue_number;
use crate::operations::{OperatorContext, PathName};
use crate::recovery::discarded::describe_difference;

/// Default number of orders listed.
const DEFAULT_PAGE_SIZE: usize = 200;
/// Allowed range of `limit`.
pub(crate) const CONFLICTS_LIMIT_RANGE: RangeInclusive<usize> = 1..=1_000;

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct ConflictsParams {
    /// List only orders placed after the order with this id.
    after: Option<String>,
    /// Maximum number of orders. Defaults to 200; values outside the range are clamped.
    limit: Option<usize>,
}

/// The resolution of a conflicting order.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct VerdictForm {
    /// `refund`, `keep` or `leave`.
    /// `refund` cancels the tickets and refunds the buyer. `keep` imports the order into the venue's new
    /// group, if its seats are available there. `leave` keeps the new group's version of an order that it
    /// already had. It also closes an order whose debt the new group rejected, once you have repaid the buyer.
    verdict: VerdictName,
}

#[derive(Debug, Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
#[schema(as = VerdictWord)]
enum VerdictName {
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
    params(("id" = String, Path, description = "The venue's number, id or unique name"), ConflictsParams),
    responses((status = 200, description = "The orders", body = ConflictsBody)),
)]
pub(crate) async fn read_conflicts(
    State(app): State<App>,
    PathName(name): PathName,
    caller: Caller,
    Query(query): Query<ConflictsParams>,
) -> Result<axum::Json<ConflictsBody>, Problem> {
    let office = OperatorContext::authorize(&app, &caller)?;
    let venue = resolve_venue_number(&app, &name)?;
    let placement = office.view.placements().get(&venue);
    let placement = *placement.ok_or_else(|| Problem::new(kinds::UNKNOWN_VENUE))?;
    let Some(seizure) = placement.seizure else { return Ok(axum::Json(ConflictsBody::default())) };
    if placement.takeover_in_progress().is_some() {
        return Ok(axum::Json(render_conflicts(&app, placement, None, &[], &[])));
    }
    let context = app.replica.context();
    let after = query.after.as_deref().map(str::parse).transpose();
    let after =
        after.map_err(|_no_id| Problem::new(kinds::INVALID_QUERY).detail("after: must be an order id"))?;
    let limit = query
        .limit
        .unwrap_or(DEFAULT_PAGE_SIZE)
        .clamp(*CONFLICTS_LIMIT_RANGE.start(), *CONFLICTS_LIMIT_RANGE.end());
    let listed = context.query(seizure.from, ConflictsQuery { venue, after, limit });
    let listed = tokio::time::timeout(LEADER_TIMEOUT, listed).await.ok().and_then(Result::ok).flatten();
    // Without the cards, the list would invite the operator to dismiss changes that nobody has seen.
    let records = if listed.is_some() {
        differing_records(&app.replica, seizure.from, venue).await?
    } else {
        Vec::new()
    };
    let conflicts = listed.iter().flat_map(|list| &list.conflicts);
    let asked = conflicts.map(|(_conflict, order)| (order.performance, order_seats(order))).collect();
    let owners = context.query(placement.group, SeatOwnersQuery(asked));
    let items = context.query(placement.group, VenueManifestQuery(venue));
    let (owners, items) = tokio::join!(
        tokio::time::timeout(LEADER_TIMEOUT, owners),
        tokio::time::timeout(LEADER_TIMEOUT, items)
    );
    let owners = owners.ok().and_then(Result::ok).unwrap_or_default();
    let items = items.ok().and_then(Result::ok).unwrap_or_default();
    let mut body = render_conflicts(&app, placement, listed, &owners, &items);
    body.changes.extend(records.iter().filter_map(render_record));
    Ok(axum::Json(body))
}

/// Mark a venue's conflicts as resolved
///
/// After all order conflicts are resolved, the box office still retains the venue's data if it also changed
/// halls, performances or cards. This call discards that data, and the version in the venue's new group prevails. If
/// the box office was permanently removed, its unreplicated sales are written off.
#[utoipa::path(
    post, operation_id = "mark_conflicts_resolved", path = routes::VENUE_SETTLEMENT.path, tag = "cluster",
    params(("id" = String, Path, description = "The venue's number, id or unique name")),
    responses((status = 204, description = "Recorded; the cluster applies it asynchronously")),
)]
pub(crate) async fn mark_conflicts_resolved(
    State(app): State<App>,
    PathName(name): PathName,
    caller: Caller,
) -> Result<axum::http::StatusCode, Problem> {
    let office = OperatorContext::authorize(&app, &caller)?;
    let venue = resolve_venue_number(&app, &name)?;
    let unknown = || Problem::new(kinds::UNKNOWN_CONFLICT);
    let placement = office.view.placements().get(&venue).ok_or_else(unknown)?;
    let ForcedTakeover { from, epoch, .. } = placement.unreconciled_takeover().ok_or_else(unknown)?;
    let home = office.view.groups().get(&from).and_then(|group| office.view.nodes().get(&group.preferred));
    if home.is_some_and(|home| home.status == NodeStatus::Removed) {
        // The box office node was permanently removed, so its unreplicated data is lost.
        app.replica.submit_directory(None, directory::Command::Reconcile { venue, epoch }).await??;
        tracing::warn!(account = %office.by.account, venue, "operator wrote off the unreplicated sales of a removed box office");
        return Ok(axum::http::StatusCode::NO_CONTENT);
    }
    // This command only starts deleting the venue's data at the box office; that group's leader deletes the
    // rows in the background.
    let ledger = MigrationStep { venue, epoch, act: MigrationAction::Forget { limit: 0 } };
    let step =
        migration::CatalogMigrationStep { ledger, items: Vec::new(), manifest: None, answers: Vec::new() };
    let by = Actor { account: office.by.account, operator: true };
    let command = catalog::ActionRequest { by, action: Action::Transfer(Box::new(step)) };
    let command = Command::Catalog { key: None, command: catalog::Command::Act(command) }.encode();
    let answer = app.replica.context().send_command(from, command, true).await?;
    let Answer::Catalog(result) = answer else { return Err(Problem::unexpected(&answer)) };
    result?;
    tracing::warn!(account = %office.by.account, venue, "operator marked a venue's conflicts as resolved");
    Ok(axum::http::StatusCode::NO_CONTENT)
}

/// Resolve a conflicting order
///
/// A verdict is final unless it fails. If `keep` fails because the seats
/// were sold to someone else, or the gateway cannot pay a `refund`, you can submit another verdict.
#[utoipa::path(
    post, operation_id = "resolve_conflict", path = routes::ORDER_VERDICT.path, tag = "cluster", request_body = VerdictForm,
    params(("id" = String, Path, description = "The order")),
    responses((status = 204, description = "Recorded; the cluster applies it asynchronously")),
)]
pub(crate) async fn resolve_conflict(
    State(app): State<App>,
    Id(order): Id<OrderId>,
    caller: Caller,
    Json(form): Json<VerdictForm>,
) -> Result<axum::http::StatusCode, Problem> {
    let office = OperatorContext::authorize(&app, &caller)?;
    let unknown = || Problem::new(kinds::UNKNOWN_CONFLICT);
    let placement = office.view.placements().get(&order.partition()).ok_or_else(unknown)?;
    let ForcedTakeover { from, epoch, .. } = placement.unreconciled_takeover().ok_or_else(unknown)?;
    let verdict = match form.verdict {
        VerdictName::Refund => ConflictVerdict::Refund,
        VerdictName::Keep => ConflictVerdict::Keep,
        VerdictName::Leave => ConflictVerdict::Leave,
    };
    let step =
        MigrationStep { venue: order.partition(), epoch, act: MigrationAction::Judge { order, verdict } };
    let command = marquee_ledger::Command::Transfer(Box::new(step));
    let command = Command::Ledger(Request { key: None, command });
    let answer = app.replica.context().send_command(from, command.encode(), true).await?;
    let Answer::Ledger(answer) = answer else { return Err(Problem::unexpected(&answer)) };
    answer.result?;
    tracing::warn!(account = %office.by.account, %order, ?verdict, "operator resolved a conflicting order");
    Ok(axum::http::StatusCode::NO_CONTENT)
}

fn render_conflicts(
    app: &App,
    placement: Placement,
    listed: Option<ConflictList>,
    owners: &[Option<Vec<(u8, u128)>>],
    items: &[(RecordId, u128)],
) -> ConflictsBody {
    let index = app.replica.catalog_cache().read();
    let venue = index.venue_by_number(placement.venue);
    let name = venue.map(|venue| venue.facts.name.as_str()).unwrap_or_default();
    let takeover = describe_takeover(placement, name, listed.as_ref().map(|list| list.open));
    let Some(ConflictList { conflicts, is_end, changed, .. }) = listed else {
        return ConflictsBody { takeover, ..ConflictsBody::default() };
    };
    let last = conflicts.last().map(|(_conflict, order)| order.id.to_string());
    let bodies = conflicts.iter().enumerate().map(|(nth, (conflict, order))| {
        let owners = owners.get(nth).and_then(Option::as_deref).unwrap_or_default();
        render_conflict(app, conflict, order, owners)
    });
    ConflictsBody {
        takeover,
        conflicts: bodies.collect(),
        next: last.filter(|_last| !is_end),
        changes: unmerged_changes(changed, items).map(|item| render_catalog_change(&item)).collect(),
    }
}

fn render_catalog_change(item: &ChangedRecord) -> CatalogChange {
    let (kind, id) = match item.name.kind {
        RecordKind::Venue => ("venue", VenueId(item.name.id).to_string()),
        RecordKind::Hall | RecordKind::Map => ("hall", HallId(item.name.id).to_string()),
        RecordKind::Performance => ("performance", PerformanceId(item.name.id).to_string()),
    };
    CatalogChange {
        kind: kind.to_owned(),
        id,
        name: item.label.clone(),
        updated_at: format_timestamp(item.updated_ms),
    }
}

fn render_record(difference: &RecordDifference) -> Option<CatalogChange> {
    let (kind, id, updated_ms) = match difference {
        RecordDifference::Card(lost, _current) => ("card", lost.id.to_string(), lost.changes.last()?.at_ms),
        RecordDifference::Subscribers(package, subscribers) => {
            ("package", package.to_string(), subscribers.iter().map(|(_name, at_ms)| *at_ms).max()?)
        }
        RecordDifference::Customer(id, changes) => {
            ("customer", id.to_string(), changes.iter().map(|(_change, at_ms)| *at_ms).max()?)
        }
    };
    let name = describe_difference(difference);
    Some(CatalogChange { kind: kind.to_owned(), id, name, updated_at: format_timestamp(updated_ms) })
}

pub(super) fn render_conflict(
    app: &App,
    conflict: &Conflict,
    order: &Order,
    owners: &[(u8, u128)],
) -> ConflictBody {
    let refunding = order.refunds.iter().filter(|refund| refund.status.is_owed());
    ConflictBody {
        order: order.id.to_string(),
        origin: match conflict.origin {
            ConflictCause::Late => "late",
            ConflictCause::Changed => "changed",
        }
        .to_owned(),
        status: order_status_name(order.status).to_owned(),
        performance: order.performance.to_string(),
        placed_at: format_timestamp(order.placed_at_ms),
        email: order.buyer.email.clone(),
        name: order.buyer.name.clone(),
        currency: order.currency.to_string(),
        total: order.total,
        captured: order.balance(PostingAccount::Gateway),
        refunding: refunding.map(|refund| refund.amount).sum(),
        places: render_conflict_seats(app, order, owners),
        verdict: conflict.verdict.map(|verdict| verdict_name(verdict).to_owned()),
        objection: conflict.objection.clone(),
        end: conflict.end.map(|end| resolution_name(end).to_owned()),
    }
}

fn render_conflict_seats(app: &App, order: &Order, owners: &[(u8, u128)]) -> Vec<ConflictSeat> {
    let map = app
        .selling
        .performance_details_or_draft(order.performance)
        .and_then(|shown| app.selling.seat_map(&shown.performance).ok());
    let mut owners = owners.iter();
    let place = |place: SeatOrArea| match place {
        SeatOrArea::Seat(seat) => {
            let texts = Texts::for_language(Language::English);
            let label = map.as_ref().map(|map| format_seat_with_kind(texts, map, place));
            let label = label.filter(|label| !label.is_empty());
            let (there, order) = seat_status_in_new_group(order.id, owners.next().copied());
            ConflictSeat { place: label.unwrap_or_else(|| format!("seat {seat}")), there, order }
        }
        SeatOrArea::Area(area) => {
            let label = map.as_ref().and_then(|map| map.area(area).map(|(area, _section)| area.name.clone()));
            let place = label.unwrap_or_else(|| format!("area {area}"));
            ConflictSeat { place, there: "unknown".to_owned(), order: None }
        }
    };
    order.valid_tickets().map(|(_index, ticket)| ticket.place.place).map(place).collect()
}

/// Returns a seat's status in the Raft group that took over the venue, and the id of any other order that has
/// booked the seat in that group.
fn seat_status_in_new_group(order: OrderId, owned: Option<(u8, u128)>) -> (String, Option<String>) {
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

const fn verdict_name(verdict: ConflictVerdict) -> &'static str {
    match verdict {
        ConflictVerdict::Refund => "refund",
        ConflictVerdict::Keep => "keep",
        ConflictVerdict::Leave => "leave",
    }
}

const fn resolution_name(end: ConflictOutcome) -> &'static str {
    match end {
        ConflictOutcome::Refunded => "refunded",
        ConflictOutcome::Kept => "kept",
        ConflictOutcome::Left => "left",
        ConflictOutcome::Same => "same",
        ConflictOutcome::Void => "void",
    }
}
