//! The organizer's allotment routes: branches, their standing rules, and allotting and recalling seats.

use axum::extract::State;
use axum::http::StatusCode;
use marquee_cluster::queries::branches::BranchesOf;
use marquee_ledger::office::allotment::{
    Allotment, AllotmentStatus, Block, Branch, BranchAct, Share, StandingRule, VenueAct,
};
use marquee_ledger::office::{OfficeAct, OfficeOutcome};
use marquee_ledger::{AllotmentId, OfficeId, OrderId, PerformanceId, VenueId};
use marquee_replication::{GroupId, NodeId};
use marquee_services::office::{act, read};
use marquee_state::accounts::Role;
use marquee_state::directory;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::fields::{MINUTE_MS, NAME_CHARS_MAX, TEXT_CHARS_MAX, minutes_ms, said};
use super::staff::manager;
use crate::bookings::short;
use crate::extract::{Caller, Id, Idempotency, Json, List};
use crate::routing::Routes;
use crate::selection::Shop;
use crate::{App, Problem, kills, routes};

/// Allowed range for how many days before a performance a branch's automatic allotment is made.
pub(crate) const DAYS_AHEAD: std::ops::RangeInclusive<u32> = 1..=366;
const DAY_MS: u64 = 24 * 60 * MINUTE_MS;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api(&routes::BRANCHES, routes!(branches))
        .api(&routes::BRANCHES_POST, routes!(name_branch))
        .api(&routes::ALLOTMENTS, routes!(allotments))
        .api(&routes::ALLOTMENTS_POST, routes!(allot))
        .api(&routes::ALLOTMENT_RECALL, routes!(recall))
}

/// A counter or reseller that sells seats allotted to it.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct BranchForm {
    /// Name of the branch, recorded as the sales channel. An existing branch with this name is updated.
    name: String,
    /// Name of the node whose Raft group stores the branch's ledger. Defaults to the venue's group if new.
    node: Option<String>,
    /// Maximum number of seats allotted per performance.
    limit: Option<u32>,
    rule: Option<BranchRule>,
}

/// A rule that automatically allots a share of each performance's seats to the branch, once per performance.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct BranchRule {
    share: RowShare,
    /// Days before the start at which the seats are allotted. Defaults to 14.
    days_ahead: Option<u32>,
    /// Minutes before the start at which unsold seats are returned. Defaults to one day after the start.
    back_minutes_before: Option<u32>,
}

/// A share of the available seats in some rows. Wheelchair spaces and companion seats are never included.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct RowShare {
    /// Percentage of the seats in these rows.
    percent: u8,
    /// Row labels and ranges. Defaults to all rows.
    #[schema(example = "A-F, K")]
    rows: Option<String>,
    /// Only rows in the section with this name.
    section: Option<String>,
}

/// A branch of a venue.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Branch)]
struct BranchBody {
    /// The branch's box office id. A branch has its own members and tills.
    #[schema(value_type = String)]
    id: OfficeId,
    name: String,
    /// The node whose group holds the branch's ledger; null on a standalone node.
    node: Option<String>,
    #[schema(format = Int64)]
    limit: Option<u32>,
    rule: Option<BranchRule>,
}

/// Seats to allot to a branch. Specify either `seats` or `share`.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct AllotmentForm {
    #[schema(value_type = String)]
    branch_id: OfficeId,
    /// Seat ids, allotted all or none.
    seats: Option<Vec<String>>,
    share: Option<RowShare>,
    /// Minutes before the start at which unsold seats are returned. Defaults to one day after the start.
    back_minutes_before: Option<u32>,
}

/// Options for recalling an allotment.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct RecallForm {
    /// Take the seats back at once from a lost branch. Seats of its unreported sales may be sold twice.
    #[serde(default)]
    accept_loss: bool,
}

/// Seats that a branch has or had the right to sell.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Allotment)]
struct AllotmentBody {
    #[schema(value_type = String)]
    id: AllotmentId,
    #[schema(value_type = String)]
    performance_id: PerformanceId,
    #[schema(value_type = String)]
    branch_id: OfficeId,
    /// `allotted`, `recalled` (return requested), `reclaimed` (returned) or `seized` (taken back by force).
    status: &'static str,
    /// Number of seats originally allotted.
    seats: u32,
    /// Ids of the seats, until they are returned.
    seat_ids: Vec<String>,
    /// Number of seats that the branch has reported as sold.
    sold: u32,
    back_minutes_before: Option<u64>,
    /// Conflicting bookings that need manual attention.
    /// Either their seats were gone when the branch reported them, or the branch voided them after they had
    /// been used or cancelled at the venue.
    #[schema(value_type = Vec<String>)]
    clashes: Vec<OrderId>,
}

impl RowShare {
    fn to_share(&self) -> Result<Share, Problem> {
        if !(1..=100).contains(&self.percent) {
            return Err(Problem::invalid("/share/percent", "must be from 1 to 100"));
        }
        let rows = short(self.rows.as_deref().unwrap_or_default(), "/share/rows", TEXT_CHARS_MAX)?;
        let ranges = rows.split([',', ';']).filter(|range| !range.trim().is_empty()).map(|range| {
            let (from, to) = range.split_once(['-', '–']).unwrap_or((range, range));
            (from.trim().to_owned(), to.trim().to_owned())
        });
        let section =
            self.section.as_ref().map(|name| said(name, "/share/section", TEXT_CHARS_MAX)).transpose()?;
        Ok(Share { percent: self.percent, section, rows: ranges.collect() })
    }
}

impl BranchRule {
    fn to_rule(&self) -> Result<StandingRule, Problem> {
        let days = Some(self.days_ahead.unwrap_or(14)).filter(|days| DAYS_AHEAD.contains(days));
        let days = days.ok_or_else(|| {
            Problem::invalid("/rule/days_ahead", &format!("must be from 1 to {}", DAYS_AHEAD.end()))
        })?;
        Ok(StandingRule {
            share: self.share.to_share()?,
            from_ms_before: u64::from(days) * DAY_MS,
            back_ms_before: back_ms(self.back_minutes_before)?,
        })
    }
}

impl From<StandingRule> for BranchRule {
    fn from(StandingRule { share, from_ms_before, back_ms_before }: StandingRule) -> Self {
        let ranges: Vec<_> = share
            .rows
            .into_iter()
            .map(|(from, to)| if from == to { from } else { format!("{from}-{to}") })
            .collect();
        Self {
            share: RowShare {
                percent: share.percent,
                rows: (!ranges.is_empty()).then(|| ranges.join(", ")),
                section: share.section,
            },
            days_ahead: Some((from_ms_before / DAY_MS) as u32),
            back_minutes_before: back_ms_before.map(|ms| (ms / MINUTE_MS) as u32),
        }
    }
}

impl BranchBody {
    fn new(app: &App, (id, branch): (OfficeId, Branch)) -> Self {
        let view = app.replica.context().views.now();
        // A group has the same number as the node that founded it.
        let node = view.members().find(|node| Some(node.id.0) == id.group().map(u64::from));
        Self {
            id,
            name: branch.name,
            node: node.map(|node| node.facts.name.clone()),
            limit: branch.limit,
            rule: branch.rule.map(Into::into),
        }
    }
}

impl AllotmentBody {
    fn new(app: &App, allotment: Allotment) -> Result<Self, Problem> {
        let Allotment { id, performance, branch, seats, sold, back_ms_before, status, clashes, .. } =
            allotment;
        let (tag, lots) = (
            Shop::open(app, performance)?.map.tag(),
            read(&app.replica, |ledger| ledger.lots(performance.office(), id))?,
        );
        let status = match status {
            AllotmentStatus::Allotted => "allotted",
            AllotmentStatus::Recalled => "recalled",
            AllotmentStatus::Reclaimed => "reclaimed",
            AllotmentStatus::Seized => "seized",
        };
        let seat_ids = lots.iter().map(|lot| tag.seat(lot.seat).to_string()).collect();
        Ok(Self {
            id,
            performance_id: performance,
            branch_id: branch,
            status,
            seats,
            seat_ids,
            sold,
            back_minutes_before: back_ms_before.map(|ms| ms / MINUTE_MS),
            clashes,
        })
    }

    fn of(app: &App, id: AllotmentId) -> Result<axum::Json<Self>, Problem> {
        let allotment = read(&app.replica, |ledger| ledger.allotment(id))?
            .ok_or_else(|| Problem::not_found("allotment"))?;
        Self::new(app, allotment).map(axum::Json)
    }
}

fn back_ms(minutes: Option<u32>) -> Result<Option<u64>, Problem> {
    minutes.map(|minutes| minutes_ms(minutes, "/back_minutes_before")).transpose()
}

/// List a venue's branches
#[utoipa::path(
    get, path = routes::BRANCHES.path, tag = "box office",
    params(("id" = String, Path, description = "The venue's id")),
    responses((status = 200, description = "All branches of the venue", body = List<BranchBody>)),
)]
async fn branches(
    State(app): State<App>,
    Id(id): Id<VenueId>,
    caller: Caller,
) -> Result<axum::Json<List<BranchBody>>, Problem> {
    manager(&app, &caller, OfficeId::own(id.partition()))?;
    let all = read(&app.replica, |ledger| ledger.branches(id.partition()))?.into_iter();
    Ok(axum::Json(List::new(all.map(|branch| BranchBody::new(&app, branch)).collect(), None::<()>)))
}

/// Create or update a branch
///
/// The branch's node must be reachable; if it is not, repeat the request later. Only an operator can put a
/// branch on a box office node.
#[utoipa::path(
    post, path = routes::BRANCHES_POST.path, tag = "box office", request_body = BranchForm,
    params(("id" = String, Path, description = "The venue's id")),
    responses((status = 200, description = "The branch", body = BranchBody)),
)]
async fn name_branch(
    State(app): State<App>,
    Id(venue): Id<VenueId>,
    caller: Caller,
    _harmless_twice: Idempotency,
    Json(form): Json<BranchForm>,
) -> Result<axum::Json<BranchBody>, Problem> {
    let (replica, office) = (&app.replica, OfficeId::own(venue.partition()));
    manager(&app, &caller, office)?;
    let branch = Branch {
        name: said(&form.name, "/name", NAME_CHARS_MAX)?,
        limit: form.limit,
        rule: form.rule.map(|rule| rule.to_rule()).transpose()?,
    };
    let known =
        replica.context().query_venue(replica.id(), office.venue(), &BranchesOf(office.venue())).await?;
    let known =
        known.into_iter().find_map(|(id, known)| id.group().filter(|_group| known.name == branch.name));
    let view = replica.context().views.now();
    let usual = known.map_or_else(|| view.group_of_venue(office.venue()), |group| GroupId(group.into()));
    let group = form.node.map_or(Some(usual), |name| {
        view.members().find(|node| node.facts.name == name.trim()).map(|node| GroupId(node.id.0))
    });
    let group = group
        .ok_or_else(|| Problem::not_found("node").error("/node", "the cluster has no node with this name"))?;
    if group != usual && view.is_box_office(NodeId(group.0)) {
        // A box office node may belong to another organizer, so only an operator may choose one.
        caller.require(Role::Operator)?;
    }
    let outcome =
        act(replica, None, office, OfficeAct::Venue(VenueAct::Name(group.0 as u32, branch.clone()))).await?;
    if view.office_of(group).is_some_and(|confined| !confined.has(office.venue())) {
        caller.require(Role::Operator)?;
        replica.directory(None, directory::Command::Entrust { venue: office.venue(), to: group }).await??;
    }
    let Some(OfficeOutcome::Branch(id)) = outcome else { return Err(Problem::unexpected(&outcome)) };
    act(replica, None, id, OfficeAct::Branch(BranchAct::Found(branch.name.clone()))).await?;
    Ok(axum::Json(BranchBody::new(&app, (id, branch))))
}

/// List a performance's allotments
#[utoipa::path(
    get, path = routes::ALLOTMENTS.path, tag = "box office",
    params(("id" = String, Path, description = "The performance's id")),
    responses((status = 200, description = "All current and past allotments", body = List<AllotmentBody>)),
)]
async fn allotments(
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    caller: Caller,
) -> Result<axum::Json<List<AllotmentBody>>, Problem> {
    manager(&app, &caller, id.office())?;
    let all = read(&app.replica, |ledger| ledger.allotments(id))?.into_iter();
    Ok(axum::Json(List::new(
        all.map(|allotment| AllotmentBody::new(&app, allotment)).collect::<Result<_, _>>()?,
        None::<()>,
    )))
}

/// Allot seats to a branch
///
/// The venue stops selling the seats immediately. The branch can sell them once it receives the allotment,
/// within a second if it is online.
#[utoipa::path(
    post, path = routes::ALLOTMENTS_POST.path, tag = "box office", request_body = AllotmentForm,
    params(("id" = String, Path, description = "The performance's id")),
    responses((status = 201, description = "The allotment", body = AllotmentBody)),
)]
async fn allot(
    State(app): State<App>,
    Id(performance): Id<PerformanceId>,
    caller: Caller,
    key: Idempotency,
    Json(form): Json<AllotmentForm>,
) -> Result<(StatusCode, axum::Json<AllotmentBody>), Problem> {
    manager(&app, &caller, performance.office())?;
    let shop = Shop::open(&app, performance)?;
    let block = match (&form.seats, &form.share) {
        (Some(seats), None) => Block::Seats(kills::seats(shop.map.tag(), seats)?),
        (None, Some(share)) => Block::Share(share.to_share()?),
        (None, None) | (Some(_), Some(_)) => {
            return Err(Problem::invalid("", "specify exactly one of \"seats\" and \"share\""));
        }
    };
    let allot = VenueAct::Allot {
        branch: form.branch_id,
        performance,
        block,
        back_ms_before: back_ms(form.back_minutes_before)?,
    };
    let outcome = act(&app.replica, key.key(), performance.office(), OfficeAct::Venue(allot))
        .await
        .map_err(|not_done| shop.problem(not_done))?;
    let Some(OfficeOutcome::Allotted(id)) = outcome else { return Err(Problem::unexpected(&outcome)) };
    Ok((StatusCode::CREATED, AllotmentBody::of(&app, id)?))
}

/// Recall an allotment
///
/// The seats go back on sale at the venue once the branch has released them and reported all its sales.
#[utoipa::path(
    post, path = routes::ALLOTMENT_RECALL.path, tag = "box office", request_body = RecallForm,
    params(("id" = String, Path, description = "The allotment's id")),
    responses((status = 200, description = "The allotment", body = AllotmentBody)),
)]
async fn recall(
    State(app): State<App>,
    Id(id): Id<AllotmentId>,
    caller: Caller,
    Json(form): Json<RecallForm>,
) -> Result<axum::Json<AllotmentBody>, Problem> {
    let office = OfficeId::own(id.partition());
    manager(&app, &caller, office)?;
    if form.accept_loss {
        tracing::warn!(%id, by = ?caller.account_id(), "seizing an allotment without the branch's confirmation; unreported sales may conflict");
    }
    act(
        &app.replica,
        None,
        office,
        OfficeAct::Venue(if form.accept_loss { VenueAct::Seize(id) } else { VenueAct::Recall(id) }),
    )
    .await?;
    AllotmentBody::of(&app, id)
}
