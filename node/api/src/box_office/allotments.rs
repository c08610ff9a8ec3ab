//! The organizer's allotment routes: branches, their standing rules, and allotting and recalling seats.

use axum::extract::State;
use axum::http::StatusCode;
use marquee_http::extract::{Id, IdempotencyKey, Json, PagedList};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::box_office::allotment::{
    AllotmentSeats, AllotmentStatus, AutoAllotmentRule, Branch, SeatShare,
};
use marquee_ledger::{AllotmentId, OfficeId, OrderId, PerformanceId, VenueId};
use marquee_services::RequestContext;
use marquee_services::box_office::allotments;
use marquee_services::box_office::allotments::{BranchRequest, Recall, VenueAllotment};
use marquee_services::box_office::office_overview::MINUTES_MAX;
use marquee_services::box_office::staff_access::NAME_CHARS_MAX;
use marquee_services::problem::Problem;
use marquee_services::sales::input::validate_line;
use marquee_views::holds::selection::SeatResolver;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::fields::{MINUTE_MS, TEXT_CHARS_MAX, minutes_to_ms, validate_required_line};
use crate::constraints::constraints;
use crate::holds::kills;

/// Allowed range for how many days before a performance a branch's automatic allotment is made.
const LEAD_DAYS_RANGE: std::ops::RangeInclusive<u32> = 1..=366;
const DAY_MS: u64 = 24 * 60 * MINUTE_MS;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::BRANCHES, api_handler!(list_branches))
        .api_route(&routes::BRANCHES_POST, api_handler!(upsert_branch))
        .api_route(&routes::ALLOTMENTS, api_handler!(list_allotments))
        .api_route(&routes::ALLOTMENTS_POST, api_handler!(allot_seats))
        .api_route(&routes::ALLOTMENT_RECALL, api_handler!(recall_allotment))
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
    rule: Option<AllotmentRuleBody>,
}

constraints!(BranchForm { name: non_blank_line(NAME_CHARS_MAX), limit: at_most(u32::MAX) });

/// A rule that automatically allots a share of each performance's seats to the branch, once per performance.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = BranchRule)]
struct AllotmentRuleBody {
    share: RowShare,
    /// Days before the start at which the seats are allotted. Defaults to 14.
    days_ahead: Option<u32>,
    /// Minutes before the start at which unsold seats are returned. Defaults to one day after the start.
    back_minutes_before: Option<u32>,
}

constraints!(AllotmentRuleBody {
    days_ahead: number_range(LEAD_DAYS_RANGE),
    back_minutes_before: at_most(MINUTES_MAX)
});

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

constraints!(RowShare {
    percent: number_range(1..=100),
    rows: optional_line(TEXT_CHARS_MAX),
    section: non_blank_line(TEXT_CHARS_MAX)
});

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
    /// Base URL of the branch's tills, if it is on a box office node.
    staff_url: Option<String>,
    #[schema(format = Int64)]
    limit: Option<u32>,
    rule: Option<AllotmentRuleBody>,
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

constraints!(AllotmentForm {
    branch_id: prefixed_id(OfficeId::PREFIX),
    back_minutes_before: at_most(MINUTES_MAX)
});

/// Options for recalling an allotment.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct RecallForm {
    /// Take the seats back at once from a lost branch. Seats of its unreported sales may be sold twice.
    #[serde(default)]
    accept_loss: bool,
    /// Write off an allotment that is already seized, so that the seat map can change. Every sale that the
    /// branch reports afterward is a clash.
    #[serde(default)]
    write_off: bool,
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
    /// Whether the allotment was written off after it was seized.
    written_off: bool,
    /// Number of seats originally allotted.
    seats: u32,
    /// Ids of the seats, until they are returned or written off.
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
    fn to_share(&self) -> Result<SeatShare, Problem> {
        if !(1..=100).contains(&self.percent) {
            return Err(Problem::invalid("/share/percent", "must be from 1 to 100"));
        }
        let rows = validate_line(self.rows.as_deref().unwrap_or_default(), "/share/rows", TEXT_CHARS_MAX)?;
        let ranges = rows.split([',', ';']).filter(|range| !range.trim().is_empty()).map(|range| {
            let (from, to) = range.split_once(['-', '–']).unwrap_or((range, range));
            (from.trim().to_owned(), to.trim().to_owned())
        });
        let section = self
            .section
            .as_ref()
            .map(|name| validate_required_line(name, "/share/section", TEXT_CHARS_MAX))
            .transpose()?;
        Ok(SeatShare { percent: self.percent, section, rows: ranges.collect() })
    }
}

impl AllotmentRuleBody {
    fn to_rule(&self) -> Result<AutoAllotmentRule, Problem> {
        let days = Some(self.days_ahead.unwrap_or(14)).filter(|days| LEAD_DAYS_RANGE.contains(days));
        let days = days.ok_or_else(|| {
            Problem::invalid("/rule/days_ahead", &format!("must be from 1 to {}", LEAD_DAYS_RANGE.end()))
        })?;
        Ok(AutoAllotmentRule {
            share: self.share.to_share()?,
            from_ms_before: u64::from(days) * DAY_MS,
            back_ms_before: return_lead_ms(self.back_minutes_before)?,
        })
    }
}

impl From<AutoAllotmentRule> for AllotmentRuleBody {
    fn from(AutoAllotmentRule { share, from_ms_before, back_ms_before }: AutoAllotmentRule) -> Self {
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
        let view = app.replica.context().views.current();
        // A group has the same number as the node that founded it.
        let node = view.members().find(|node| Some(node.id.0) == id.group().map(u64::from));
        Self {
            id,
            name: branch.name,
            node: node.map(|node| node.facts.name.clone()),
            staff_url: app.staff_url(id),
            limit: branch.limit,
            rule: branch.rule.map(Into::into),
        }
    }
}

impl From<VenueAllotment> for AllotmentBody {
    fn from(VenueAllotment { allotment, seat_ids }: VenueAllotment) -> Self {
        Self {
            id: allotment.id,
            performance_id: allotment.performance,
            branch_id: allotment.branch,
            status: match allotment.status {
                AllotmentStatus::Allotted => "allotted",
                AllotmentStatus::Recalled => "recalled",
                AllotmentStatus::Reclaimed => "reclaimed",
                AllotmentStatus::Seized => "seized",
            },
            written_off: allotment.is_written_off,
            seats: allotment.seats,
            seat_ids,
            sold: allotment.sold,
            back_minutes_before: allotment.back_ms_before.map(|ms| ms / MINUTE_MS),
            clashes: allotment.clashes,
        }
    }
}

impl BranchForm {
    fn into_request(self) -> Result<BranchRequest, Problem> {
        let branch = Branch {
            name: validate_required_line(&self.name, "/name", NAME_CHARS_MAX)?,
            limit: self.limit,
            rule: self.rule.map(|rule| rule.to_rule()).transpose()?,
        };
        Ok(BranchRequest { branch, node: self.node })
    }
}

impl AllotmentForm {
    fn to_terms(
        &self,
        app: &App,
        performance: PerformanceId,
    ) -> Result<(AllotmentSeats, Option<u64>), Problem> {
        let shop = SeatResolver::for_published(app, performance)?;
        let block = match (&self.seats, &self.share) {
            (Some(seats), None) => AllotmentSeats::Seats(kills::parse_seat_ids(shop.map.id_prefix(), seats)?),
            (None, Some(share)) => AllotmentSeats::Share(share.to_share()?),
            (None, None) | (Some(_), Some(_)) => {
                return Err(Problem::invalid("", "specify exactly one of \"seats\" and \"share\""));
            }
        };
        Ok((block, return_lead_ms(self.back_minutes_before)?))
    }
}

fn return_lead_ms(minutes: Option<u32>) -> Result<Option<u64>, Problem> {
    minutes.map(|minutes| minutes_to_ms(minutes, "/back_minutes_before")).transpose()
}

/// List a venue's branches
#[utoipa::path(
    get, operation_id = "list_branches", path = routes::BRANCHES.path, tag = "box office",
    params(("id" = String, Path, description = "The venue's id")),
    responses((status = 200, description = "All branches of the venue", body = PagedList<BranchBody>)),
)]
async fn list_branches(
    State(app): State<App>,
    Id(id): Id<VenueId>,
    context: RequestContext,
) -> Result<axum::Json<PagedList<BranchBody>>, Problem> {
    let all = allotments::list_branches(&context, id)?.into_iter();
    Ok(axum::Json(PagedList::new(all.map(|branch| BranchBody::new(&app, branch)).collect(), None::<()>)))
}

/// Create or update a branch
///
/// The branch's node must be reachable; if it is not, repeat the request later. Only an operator can put a
/// branch on a box office node.
#[utoipa::path(
    post, operation_id = "name_branch", path = routes::BRANCHES_POST.path, tag = "box office", request_body = BranchForm,
    params(("id" = String, Path, description = "The venue's id")),
    responses((status = 200, description = "The branch", body = BranchBody)),
)]
async fn upsert_branch(
    State(app): State<App>,
    Id(venue): Id<VenueId>,
    context: RequestContext,
    _harmless_twice: IdempotencyKey,
    Json(form): Json<BranchForm>,
) -> Result<axum::Json<BranchBody>, Problem> {
    let saved = allotments::save_branch(&context, venue, form.into_request()).await?;
    Ok(axum::Json(BranchBody::new(&app, saved)))
}

/// List a performance's allotments
#[utoipa::path(
    get, operation_id = "list_allotments", path = routes::ALLOTMENTS.path, tag = "box office",
    params(("id" = String, Path, description = "The performance's id")),
    responses((status = 200, description = "All current and past allotments", body = PagedList<AllotmentBody>)),
)]
async fn list_allotments(
    Id(id): Id<PerformanceId>,
    context: RequestContext,
) -> Result<axum::Json<PagedList<AllotmentBody>>, Problem> {
    let all = allotments::list_allotments(&context, id)?;
    Ok(axum::Json(PagedList::new(all.into_iter().map(Into::into).collect(), None::<()>)))
}

/// Allot seats to a branch
///
/// The venue stops selling the seats immediately. The branch can sell them once it receives the allotment,
/// within a second if it is online.
#[utoipa::path(
    post, operation_id = "allot_seats", path = routes::ALLOTMENTS_POST.path, tag = "box office", request_body = AllotmentForm,
    params(("id" = String, Path, description = "The performance's id")),
    responses((status = 201, description = "The allotment", body = AllotmentBody)),
)]
async fn allot_seats(
    State(app): State<App>,
    Id(performance): Id<PerformanceId>,
    context: RequestContext,
    key: IdempotencyKey,
    Json(form): Json<AllotmentForm>,
) -> Result<(StatusCode, axum::Json<AllotmentBody>), Problem> {
    let terms = form.to_terms(&app, performance);
    let allotment = allotments::allot(&context, key.key(), form.branch_id, performance, terms).await?;
    Ok((StatusCode::CREATED, axum::Json(allotment.into())))
}

/// Recall an allotment
///
/// The seats go back on sale at the venue once the branch has released them and reported all its sales.
#[utoipa::path(
    post, operation_id = "recall_allotment", path = routes::ALLOTMENT_RECALL.path, tag = "box office", request_body = RecallForm,
    params(("id" = String, Path, description = "The allotment's id")),
    responses((status = 200, description = "The allotment", body = AllotmentBody)),
)]
async fn recall_allotment(
    Id(id): Id<AllotmentId>,
    context: RequestContext,
    Json(form): Json<RecallForm>,
) -> Result<axum::Json<AllotmentBody>, Problem> {
    let how = if form.write_off {
        Recall::WriteOff
    } else if form.accept_loss {
        Recall::Seize
    } else {
        Recall::Request
    };
    Ok(axum::Json(allotments::recall(&context, id, how).await?.into()))
}
