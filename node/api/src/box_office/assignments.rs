//! Assigning venues to box offices.

use axum::extract::State;
use marquee_cluster::box_office::assignments;
use marquee_config::PublicUrl;
use marquee_http::extract::{Caller, Json};
use marquee_http::{App, routes};
use marquee_ledger::OfficeId;
use marquee_services::problem::Problem;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::operations::status_types::PlanStepBody;
use crate::operations::venue_names::{resolve_venue_number, venue_label};
use crate::operations::{OperatorContext, PathName};

/// A box office, with a venue to assign to it or a new staff URL.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct AssignmentForm {
    /// The number or name of the box office node.
    #[schema(example = "box-office-1")]
    to: String,
    /// The venue's number, id or unique name. Without it, only the staff URL is set.
    venue: Option<String>,
    /// The origin at which staff reach the node. It is required the first time, and applies to all venues of the node.
    #[schema(example = "https://door.example.com")]
    staff_url: Option<String>,
}

/// Assigned venues.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = Assignments)]
pub struct AssignmentsBody {
    /// Sorted by venue number.
    pub items: Vec<AssignmentBody>,
    /// Problems to check after a change.
    pub warnings: Vec<PlanStepBody>,
}

/// A venue that is assigned to a box office.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = Assignment)]
pub struct AssignmentBody {
    /// The venue's number.
    pub venue: u32,
    /// Empty if the venue was deleted.
    pub venue_name: String,
    /// Name of the box office node.
    pub node: String,
    /// `closed`, `waiting`, `opening`, `open` or `closing`.
    pub state: String,
    /// Whether the venue stays where it is until it is assigned again.
    pub is_suspended: bool,
    /// The clerks' link. Null while a suspended assignment leaves them to work through the shop.
    pub till_url: Option<String>,
}

/// List the venues that are assigned to box offices
#[utoipa::path(
    get, path = routes::ASSIGNMENTS.path, tag = "cluster",
    responses((status = 200, description = "All assigned venues", body = AssignmentsBody)),
)]
pub(crate) async fn list_assignments(
    State(app): State<App>,
    caller: Caller,
) -> Result<axum::Json<AssignmentsBody>, Problem> {
    let operator = OperatorContext::authorize(&app, &caller)?;
    Ok(axum::Json(operator.list_assignments(Vec::new())))
}

/// Assign a venue to a box office
///
/// The venue then moves to the box office when a till opens, three hours before a performance, or when a manager opens it.
/// Links to its tills and doors lead to the staff URL. Repeat the request to end a suspension.
#[utoipa::path(
    post, path = routes::ASSIGNMENTS_POST.path, tag = "cluster", request_body = AssignmentForm,
    responses((status = 200, description = "All assigned venues", body = AssignmentsBody)),
)]
pub(crate) async fn assign_venue(
    State(app): State<App>,
    caller: Caller,
    Json(form): Json<AssignmentForm>,
) -> Result<axum::Json<AssignmentsBody>, Problem> {
    let mut operator = OperatorContext::authorize(&app, &caller)?;
    let node = operator
        .resolve_node(&form.to)
        .map_err(|problem| problem.with_field_error("/to", format!("there is no node {:?}", form.to)))?;
    let venue = form.venue.as_deref().map(|venue| resolve_venue_number(&app, venue)).transpose()?;
    let url = form.staff_url.as_deref().map(|url| parse_staff_url(&app, url)).transpose()?;
    operator.await_group_of(node).await?;
    assignments::assign(&app.replica, node, url.as_ref().map(PublicUrl::as_str), venue).await?;
    tracing::info!(account = %operator.by.account, %node, venue, url = form.staff_url, "operator assigned a box office");

    let mut warnings = Vec::new();
    if let Some(url) = app.replica.context().assignments().staff_url(node) {
        if let Some(own) =
            operator.view.nodes().get(&node).filter(|own| !own.facts.http.eq_ignore_ascii_case(url))
        {
            let words = format!(
                "The staff URL is {url}, but {} calls itself {}. Set its http.public_url to the staff URL.",
                own.facts.name, own.facts.http
            );
            warnings.push(PlanStepBody::with_text("url-differs", words));
        }
        if url.starts_with("http://") {
            let words = "Without HTTPS, passwords cross the venue's network unencrypted, and phones cannot use their cameras.";
            warnings.push(PlanStepBody::with_text("no-https", words.to_owned()));
        }
    }
    Ok(axum::Json(operator.list_assignments(warnings)))
}

/// End a venue's assignment
///
/// The venue stays where it is, and no longer moves by itself.
#[utoipa::path(
    delete, path = routes::ASSIGNMENT_DELETE.path, tag = "cluster",
    params(("id" = String, Path, description = "The venue's number, id or unique name")),
    responses((status = 200, description = "The remaining assigned venues", body = AssignmentsBody)),
)]
pub(crate) async fn unassign_venue(
    State(app): State<App>,
    PathName(name): PathName,
    caller: Caller,
) -> Result<axum::Json<AssignmentsBody>, Problem> {
    let operator = OperatorContext::authorize(&app, &caller)?;
    let venue = resolve_venue_number(&app, &name)?;
    assignments::unassign(&app.replica, venue).await?;
    tracing::info!(account = %operator.by.account, venue, "operator ended an assignment");
    let warning = app.offline_node(OfficeId::for_venue(venue)).map(|node| {
        let words = format!(
            "The box office {node} still owns venue {}, so online sales depend on it. To change that, run \
             `marquee cluster move {venue} --to NODE`.",
            venue_label(&app, venue)
        );
        PlanStepBody::with_text("box-office-owns-venue", words)
    });
    Ok(axum::Json(operator.list_assignments(Vec::from_iter(warning))))
}

fn parse_staff_url(app: &App, text: &str) -> Result<PublicUrl, Problem> {
    let url = PublicUrl::try_from(text.to_ascii_lowercase())
        .map_err(|error| Problem::invalid("/staff_url", &error.to_string()))?;
    if app.replica.context().shop_names().hosts().any(|host| host == url.host()) {
        return Err(Problem::invalid("/staff_url", "this is a host name of the shop"));
    }
    Ok(url)
}

/// Suspends the venue's assignment, if it has one, and returns the warning about that. With `is_plan`, only warns.
pub(crate) async fn suspend_assignment(
    app: &App,
    venue: u32,
    is_plan: bool,
) -> Result<Option<PlanStepBody>, Problem> {
    if !is_plan {
        assignments::suspend(&app.replica, venue).await?;
    }
    Ok(app.replica.context().assignments().office_of(venue).map(|_node| {
        let words = format!(
            "This suspends the assignment of venue {} to its box office. `marquee cluster status` then shows how \
             to resume it.",
            venue_label(app, venue)
        );
        PlanStepBody::with_text("assignment-suspended", words)
    }))
}

impl OperatorContext<'_> {
    fn list_assignments(&self, warnings: Vec<PlanStepBody>) -> AssignmentsBody {
        let assignments = self.app.replica.context().assignments();
        let catalog = self.app.replica.catalog_cache().read();
        let describe = |venue: u32| {
            let status = assignments.status(&self.view, venue)?;
            let office = OfficeId::for_venue(venue);
            Some(AssignmentBody {
                venue,
                venue_name: catalog
                    .venue_by_number(venue)
                    .map(|venue| venue.facts.name.clone())
                    .unwrap_or_default(),
                node: self.view.nodes().get(&assignments.office_of(venue)?)?.facts.name.clone(),
                state: status.state.name().to_owned(),
                is_suspended: status.is_suspended,
                till_url: assignments
                    .staff_url_of(&self.view, office)
                    .map(|url| format!("{url}/till?office={office}")),
            })
        };
        AssignmentsBody { items: assignments.venues().filter_map(describe).collect(), warnings }
    }
}
