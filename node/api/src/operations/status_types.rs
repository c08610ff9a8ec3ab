//! JSON types for cluster status and changes, shared by the API and the CLI.

use marquee_cluster::migration::progress::MoveProgress;
use marquee_cluster::placement::planning::Plan;
use marquee_replication::NodeId;
use marquee_services::operations::status_types::{HoldLimitsBody, TakeoverBody};
use marquee_state::directory::Placement;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::OperatorContext;
use super::venue_names::venue_label;

/// Sales that a box office made after its venue was taken over.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = VenueConflicts)]
pub struct ConflictsBody {
    /// The takeover; null if there was none or it is fully resolved.
    pub takeover: Option<TakeoverBody>,
    /// The conflicting orders, oldest first.
    pub conflicts: Vec<ConflictBody>,
    /// Order id to send as `after` for the next page; null on the last page.
    pub next: Option<String>,
    /// Catalog changes at the box office that the venue's new group does not have.
    pub changes: Vec<CatalogChange>,
}

/// A catalog item that the box office changed and that differs or is missing in the venue's new group.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = CatalogChange)]
pub struct CatalogChange {
    /// `venue`, `hall`, `performance`, `card` or `package`.
    #[schema(example = "performance")]
    pub kind: String,
    /// Id of the item.
    pub id: String,
    /// Name of the item; empty for a performance. For a card or package, the difference in English.
    pub name: String,
    /// The time of the change.
    pub updated_at: String,
}

/// An order that is missing or outdated in the venue's new group.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = OrderConflict)]
pub struct ConflictBody {
    /// The order.
    #[schema(example = "ord_01kc0000000000000000000000")]
    pub order: String,
    /// `late` if the order was never replicated; `changed` if the venue's new group has an older version.
    #[schema(example = "late")]
    pub origin: String,
    /// The order's status at the box office.
    #[schema(example = "booked")]
    pub status: String,
    /// The performance.
    pub performance: String,
    /// Time at which the order was placed.
    pub placed_at: String,
    /// The buyer's e-mail address.
    pub email: String,
    /// The buyer's name.
    pub name: String,
    /// Currency of the amounts.
    #[schema(example = "USD")]
    pub currency: String,
    /// Order total, in minor units.
    pub total: i64,
    /// Amount captured and not yet refunded.
    pub captured: i64,
    /// Amount of the refunds that are pending, held or failed.
    pub refunding: i64,
    /// Seats of the valid tickets, with their status in the venue's new group.
    pub places: Vec<ConflictSeat>,
    /// `refund`, `keep` or `leave`; null until a verdict is given.
    pub verdict: Option<String>,
    /// Reason why the last verdict could not be carried out.
    pub objection: Option<String>,
    /// `refunded`, `kept`, `left`, `same` or `void`; null while unresolved.
    pub end: Option<String>,
}

/// A seat of a conflicting order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = ConflictPlace)]
pub struct ConflictSeat {
    /// Display label of the seat or area.
    #[schema(example = "Stalls, row C, seat 12")]
    pub place: String,
    /// Status in the venue's new group: `free`, `held`, `booked`, `killed`, `own` or `unknown`.
    /// `own` means that this order has the seat there. `unknown` is used for general admission, and while the
    /// group is unreachable.
    #[schema(example = "booked")]
    pub there: String,
    /// Id of a different order that has booked the seat in the venue's new group.
    pub order: Option<String>,
}

/// The result of changing the hold limits.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = ClusterLimitsChange)]
pub struct LimitsChangeBody {
    /// True if the change was applied; false for a plan.
    pub decided: bool,
    /// Each group with its new limits.
    pub groups: Vec<GroupLimitsBody>,
}

/// A group's limits after a change.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = ClusterGroupLimits)]
pub struct GroupLimitsBody {
    /// The group.
    #[schema(example = "g2")]
    pub group: String,
    /// The new limits; null if the group was unreachable or rejected the change.
    pub limits: Option<HoldLimitsBody>,
    /// Reason why the limits were not changed.
    pub unchanged_because: Option<String>,
}

/// The result of reopening online sales after a restore.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = ClusterSalesReopening)]
pub struct SalesReopeningBody {
    /// The result for each group.
    pub groups: Vec<GroupReopeningBody>,
}

/// The result of reopening one group's online sales.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = ClusterGroupReopening)]
pub struct GroupReopeningBody {
    /// The group's id.
    #[schema(example = "g2")]
    pub group: String,
    /// Number of venues whose sales this request reopened.
    pub venues: u32,
    /// Reason why the group may still be paused; null on success.
    pub error: Option<String>,
}

/// A cluster change that was accepted, or the plan for one.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = ClusterChange)]
pub struct ChangePlanBody {
    /// True if the change was accepted; false for a plan.
    /// The cluster carries out the steps automatically, in order.
    pub decided: bool,
    /// The resulting steps.
    pub steps: Vec<PlanStepBody>,
    /// Warnings about the risks of the change.
    pub warnings: Vec<PlanStepBody>,
}

/// A step of a change, or a warning.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = ClusterStep)]
pub struct PlanStepBody {
    /// Stable machine-readable code.
    #[schema(example = "home-moves")]
    pub kind: String,
    /// Description in English.
    pub words: String,
    /// The affected group.
    pub group: Option<String>,
    /// The source node or group.
    pub from: Option<String>,
    /// The destination node or group.
    pub to: Option<String>,
}

/// Progress of a venue move.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = VenueMove)]
pub struct VenueMoveBody {
    /// The venue's number.
    pub venue: u32,
    /// The group that owns the venue.
    #[schema(example = "g1")]
    pub group: String,
    /// Increases with every completed or canceled move of the venue, and with every attempt at a takeover.
    pub epoch: u64,
    /// The destination group.
    #[schema(example = "g2")]
    pub moving_to: Option<String>,
    /// `copying`, `frozen`, `clearing`, `done` or `called-off`; null if no leader knows the phase of the latest move.
    /// Sales continue during `copying`, pause while `frozen`, and resume in the new group during `clearing`.
    #[schema(example = "copying")]
    pub phase: Option<String>,
    /// Number of the current attempt.
    pub attempt: u64,
    /// Number of database rows copied to the destination group.
    pub rows_sent: u64,
    /// Duration of the sales pause in milliseconds; null until it has ended.
    pub frozen_ms: Option<u64>,
    /// Reason for the last interruption. The move resumes automatically.
    pub halted: Option<String>,
}

/// A token that lets one node join the cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = JoinToken)]
pub struct JoinTokenBody {
    /// The token, shown only once; null for a plan.
    pub token: Option<String>,
    /// Expiry of the single-use token.
    pub expires_at: String,
    /// Host and port of a cluster node for the new node to contact.
    #[schema(example = "203.0.113.7:7400")]
    pub address: String,
}

impl PlanStepBody {
    pub(crate) fn with_text(kind: &str, words: String) -> Self {
        Self { kind: kind.to_owned(), words, ..Self::default() }
    }
}

impl VenueMoveBody {
    pub(crate) fn new(placement: Placement, progress: Option<MoveProgress>) -> Self {
        let reported = progress.clone().unwrap_or_default();
        Self {
            venue: placement.venue,
            group: placement.group.to_string(),
            epoch: placement.epoch,
            moving_to: placement.moving_to.map(|to| to.to_string()),
            phase: progress.map(|progress| progress.phase.name().to_owned()),
            attempt: reported.attempt,
            rows_sent: reported.sent,
            frozen_ms: reported.frozen_ms,
            halted: reported.halted,
        }
    }
}

/// The result of a takeover drill, which simulates the loss of a venue's box office on a copy.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = ClusterDrill)]
pub struct TakeoverDrillBody {
    /// The steps that a real takeover would take now.
    pub plan: ChangePlanBody,
    /// Ledger entries by which the replica lags behind the box office; null if the box office is unreachable.
    pub entries_behind: Option<u64>,
    /// Number of real orders in the replica that the drill took over.
    pub orders: u64,
    /// Number of valid tickets in the orders that the drill took over.
    pub tickets: u64,
    /// Duration of the takeover in milliseconds, excluding network and disk time.
    pub takeover_ms: u64,
    /// Simulated conflicting orders and their outcomes; empty if nothing is on sale.
    pub conflicts: Vec<ConflictBody>,
    /// Failures found. The drill passed if this is empty.
    pub failures: Vec<String>,
}

impl ChangePlanBody {
    pub(crate) fn new(plan: &Plan, operator: &OperatorContext<'_>, decided: bool) -> Self {
        use marquee_cluster::placement::planning::{PlanStep, PlanWarning};
        let view = &operator.view;
        let node = |node: NodeId| Some(node.to_string());
        let step = |step: &PlanStep| {
            let (group, from, to) = match *step {
                PlanStep::Rests(of) | PlanStep::Goes(of) | PlanStep::Distrusted(of) => (None, node(of), None),
                PlanStep::Works(of) => (None, None, node(of)),
                PlanStep::WritesOff(group) => (Some(group), None, None),
                PlanStep::Copies { group, to } => (Some(group), None, node(to)),
                PlanStep::Drops { group, from } => (Some(group), node(from), None),
                PlanStep::Moves { group, from, to } => (Some(group), from.and_then(node), node(to)),
                PlanStep::Seizes { from, to, .. } => (None, Some(from.to_string()), Some(to.to_string())),
                PlanStep::Reconciles { group, node: to, right } => (Some(group), node(right), node(to)),
                PlanStep::Transfers { from, to, .. } => (None, Some(from.to_string()), Some(to.to_string())),
            };
            let kind = step.kind().to_owned();
            let words = step.describe_with_venues(view, &|venue| venue_label(operator.app, venue));
            PlanStepBody { kind, words, group: group.map(|group| group.to_string()), from, to }
        };
        let warning = |warning: &PlanWarning| {
            let group = match warning {
                PlanWarning::AlreadySo | PlanWarning::BetterCopy { .. } => None,
                PlanWarning::HomeStays { group, .. }
                | PlanWarning::SoloStays { group, .. }
                | PlanWarning::SoloLost { group }
                | PlanWarning::NoQuorum { group, .. }
                | PlanWarning::TooFew { group, .. }
                | PlanWarning::Even { group, .. }
                | PlanWarning::OneRegion { group, .. }
                | PlanWarning::NobodyHome { group }
                | PlanWarning::Loss { group, .. }
                | PlanWarning::ComparesLater { group, .. }
                | PlanWarning::Waits { group, .. } => Some(group.to_string()),
            };
            let kind = warning.kind().to_owned();
            let words = warning.describe(view);
            PlanStepBody { kind, words, group, from: None, to: None }
        };
        Self {
            decided,
            steps: plan.steps.iter().map(step).collect(),
            warnings: plan.warnings.iter().map(warning).collect(),
        }
    }
}
