//! Operator routes for the changes that a restore discarded.

use axum::extract::State;
use marquee_http::extract::{Caller, IdempotencyKey, Json, Query};
use marquee_http::{App, routes};
use marquee_ledger::ids::CardId;
use marquee_ledger::recovery::discarded::{ChangeId, ChangeSummary, Difference, PARTNERS_MAX};
use marquee_ledger::recovery::unmerged::{CardChange, CardVersion, RecordDifference, UnmergedRecord};
use marquee_ledger::{OrderId, PackageId, PerformanceId};
use marquee_services::operations::require_confirmed_restore;
use marquee_services::problem::{Problem, kinds};
use marquee_services::recovery::discarded::{adopt_available, list_changes, resolve_change};
use marquee_state::accounts::Role;
use marquee_views::references::MoneyBody;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

const PAGE_SIZE: usize = 200;

/// The entry in a reconciliation's `unreadable` list while a change is open. Clients that do not know discarded changes
/// then report no match either.
pub const OPEN_CHANGES: &str =
    "discarded changes: adopt or dismiss those that GET /v1/payments/discarded lists";

/// One page of the changes that a restore discarded.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
#[schema(as = DiscardedChanges)]
pub struct DiscardedChangesBody {
    /// At most 200 changes, by venue and then oldest first.
    pub items: Vec<DiscardedChangeBody>,
    /// Ids of the groups that did not respond. Their changes are not listed.
    pub unreachable_groups: Vec<String>,
    /// Value to send as `cursor` for the next page; null on the last page.
    pub next_cursor: Option<String>,
}

/// A purchase, performance, card or series that changed after the restore point.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = DiscardedChange)]
pub struct DiscardedChangeBody {
    /// The id of the purchase's first order, the canceled performance, the card or the series.
    pub id: String,
    /// The canceled performance, or that of the purchase's latest order. Empty for other changes.
    pub performance_id: String,
    /// The purchase's orders, of which each exchange adds one. Empty for other changes.
    #[schema(value_type = Vec<String>)]
    pub order_ids: Vec<OrderId>,
    /// The parts that the ledger lacks: `order`, `payment` (also a cancellation or refund), `transfer`, `scan`,
    /// `contact`, `canceled_performance`, `card`, `subscriber_contact` or `customer`.
    /// Empty if the change is explained, for example by a rebooking. `unreadable_log` stands
    /// for all changes of a venue, if the restore could not read them.
    pub differences: Vec<String>,
    /// The number of valid tickets that the purchase has now.
    pub tickets_now: u64,
    /// The number of valid tickets that it had in the discarded history.
    pub tickets_discarded: u64,
    /// Its payments minus its refunds in the discarded history; null for a performance.
    pub paid: Option<MoneyBody>,
    /// For `card`, `subscriber_contact` and `customer`, the difference in English; otherwise null. These changes cannot be adopted:
    /// staff repeat them, and you then dismiss them.
    #[serde(default)]
    pub description: Option<String>,
}

/// The result of a decision on a discarded change.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = DiscardedChangeResolution)]
pub struct ChangeResolutionBody {
    /// `adopted`, `dismissed`, `explained` (no difference remained) or `not_adopted` (the change stays listed).
    #[schema(example = "adopted")]
    pub outcome: String,
    /// For `not_adopted`, the reason.
    pub reason: Option<String>,
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct DiscardedChangesParams {
    /// The `next_cursor` of the previous page.
    cursor: Option<String>,
}

/// The way to resolve a discarded change.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(super) enum DiscardedChangeAction {
    /// Apply the change to the restored ledger.
    Adopt,
    /// Like `adopt`, but cancel and refund each order whose seats are taken, unless it is an exchange. Ignores
    /// `together_with`.
    AdoptAvailable,
    /// Keep the restored state.
    Dismiss,
}

/// A decision on a discarded change.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct DiscardedChangeForm {
    /// The `id` of the change.
    #[schema(example = "ord_01kc0000000000000000000000")]
    change: String,
    /// Whether to adopt or dismiss the change.
    action: DiscardedChangeAction,
    /// The ids of up to 200 other changes. Those that have this purchase's seats are adopted in the same step, and
    /// are then listed as explained. Use it for purchases that took each other's seats.
    #[serde(default)]
    #[schema(max_items = 200)]
    together_with: Vec<String>,
}

/// List the changes that a restore discarded
///
/// Lists the purchases, canceled performances and changes to cards that the archive has and the restored state lacked. A reconciliation is
/// complete only when this list is empty.
#[utoipa::path(
    get, operation_id = "list_discarded_changes", path = routes::PAYMENTS_DISCARDED.path, tag = "cluster", params(DiscardedChangesParams),
    responses((status = 200, description = "One page of changes", body = DiscardedChangesBody)),
)]
pub(crate) async fn list_discarded_changes(
    State(app): State<App>,
    caller: Caller,
    Query(query): Query<DiscardedChangesParams>,
) -> Result<axum::Json<DiscardedChangesBody>, Problem> {
    caller.require(Role::Operator)?;
    let first =
        query.cursor.map(|cursor| parse_id(&cursor).ok_or_else(|| Problem::new(kinds::INVALID_CURSOR)));
    let list = list_changes(&app.replica, first.transpose()?, PAGE_SIZE + 1).await;
    Ok(axum::Json(DiscardedChangesBody {
        items: list.changes.iter().take(PAGE_SIZE).map(render_change).collect(),
        unreachable_groups: list.unreachable.iter().map(ToString::to_string).collect(),
        next_cursor: list.changes.get(PAGE_SIZE).map(format_id),
    }))
}

/// Adopt or dismiss a discarded change
///
/// Both e-mail the buyer, unless only scans differ. Resolve the purchases and reconcile with the gateway before you adopt
/// a canceled performance, which refunds its remaining orders. A resolved change no longer exists.
#[utoipa::path(
    post, operation_id = "resolve_discarded_change", path = routes::PAYMENTS_DISCARDED_RESOLUTION.path, tag = "cluster", request_body = DiscardedChangeForm,
    responses((status = 200, description = "The result", body = ChangeResolutionBody)),
)]
pub(crate) async fn resolve_discarded_change(
    State(app): State<App>,
    caller: Caller,
    _idempotency: IdempotencyKey,
    Json(form): Json<DiscardedChangeForm>,
) -> Result<axum::Json<ChangeResolutionBody>, Problem> {
    let operator = caller.require(Role::Operator)?.account;
    require_confirmed_restore(app.replica.context())?;
    if form.together_with.len() > PARTNERS_MAX {
        return Err(Problem::invalid(
            "/together_with",
            &format!("at most {PARTNERS_MAX} changes per request"),
        ));
    }
    let id = parse_id(&form.change).ok_or_else(|| Problem::not_found("discarded change"))?;
    let partners: Option<Vec<ChangeId>> = form.together_with.iter().map(|text| parse_id(text)).collect();
    let partners = partners.ok_or_else(|| Problem::not_found("discarded change"))?;
    let resolution = match form.action {
        DiscardedChangeAction::Adopt => resolve_change(&app.replica, operator, id, true, partners).await?,
        DiscardedChangeAction::AdoptAvailable => adopt_available(&app.replica, operator, id).await?,
        DiscardedChangeAction::Dismiss => resolve_change(&app.replica, operator, id, false, partners).await?,
    };
    tracing::info!(account = %operator, change = %form.change, ?resolution, "operator decided on a discarded change");
    Ok(axum::Json(ChangeResolutionBody { outcome: resolution.outcome.to_owned(), reason: resolution.reason }))
}

/// Describes a card, a series' subscribers or a customer to the operator, whose staff must repeat the lost changes.
pub(crate) fn describe_difference(difference: &RecordDifference) -> String {
    match difference {
        RecordDifference::Card(lost, current) => format!(
            "Lost version: {}. Current version: {}.",
            describe_card(lost),
            current.as_ref().map_or_else(|| "none".to_owned(), describe_card)
        ),
        RecordDifference::Subscribers(_package, subscribers) => {
            let names: Vec<String> = subscribers.iter().map(|(name, _at_ms)| format!("{name:?}")).collect();
            format!("Corrected contact details are missing for: {}.", names.join(", "))
        }
        RecordDifference::Customer(id, changes) => {
            let names: Vec<&str> = changes.iter().map(|(change, _at_ms)| change.name()).collect();
            format!("These changes to customer {id} are missing: {}.", names.join(", "))
        }
    }
}

fn describe_card(card: &CardVersion) -> String {
    let mut changes: Vec<String> = Vec::new();
    for CardChange { event, amount, .. } in &card.changes {
        let name = event.name().replace('_', " ");
        changes.push(if *amount == 0 {
            name
        } else {
            // "spent" already says that the balance fell.
            let amount = if name == "spent" { amount.abs() } else { *amount };
            format!("{name} {}", MoneyBody::new(amount, card.balance.currency))
        });
    }
    format!(
        "{} ending in {}, balance {} ({})",
        if card.is_blocked { "blocked card" } else { "card" },
        card.suffix.escape_debug(),
        MoneyBody::new(card.balance.amount, card.balance.currency),
        if changes.is_empty() { "unchanged".to_owned() } else { changes.join(", ") }
    )
}

fn parse_id(text: &str) -> Option<ChangeId> {
    let purchase = text.parse::<OrderId>().map(ChangeId::from);
    let id = purchase
        .or_else(|_error| text.parse::<PerformanceId>().map(ChangeId::from))
        .or_else(|_error| text.parse::<CardId>().map(ChangeId::from))
        .or_else(|_error| text.parse::<PackageId>().map(ChangeId::from));
    id.ok()
}

fn format_id(change: &ChangeSummary) -> String {
    let first_order = change.orders.iter().find(|order| ChangeId::from(**order) == change.id);
    let record = change.record.as_ref().map(UnmergedRecord::id);
    record.or_else(|| first_order.map(ToString::to_string)).unwrap_or_else(|| change.performance.to_string())
}

fn render_change(change: &ChangeSummary) -> DiscardedChangeBody {
    DiscardedChangeBody {
        id: format_id(change),
        performance_id: if change.differences.contains(&Difference::UnreadableLog) || change.record.is_some()
        {
            String::new()
        } else {
            change.performance.to_string()
        },
        order_ids: change.orders.clone(),
        differences: change.differences.iter().map(|difference| difference.name().to_owned()).collect(),
        tickets_now: change.tickets_now,
        tickets_discarded: change.tickets_discarded,
        paid: change.paid.map(|paid| MoneyBody::new(paid.amount, paid.currency)),
        description: change.record_difference.as_ref().map(describe_difference),
    }
}
