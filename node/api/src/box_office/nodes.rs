//! A venue's box office node: its state, its opening and closing, and the offices that it offers to its staff.

use axum::extract::State;
use marquee_http::extract::{Id, Json, PagedList};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::{OfficeId, VenueId};
use marquee_services::RequestContext;
use marquee_services::box_office::clerk_offices::list_hosted_offices;
use marquee_services::box_office::nodes;
use marquee_services::box_office::nodes::BoxOfficeNodeBody;
use marquee_services::problem::Problem;
use marquee_views::references::VenueReference;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::LOCAL_OFFICES, api_handler!(list_local_offices))
        .api_route(&routes::BOX_OFFICE_NODE, api_handler!(read_box_office_node))
        .api_route(&routes::BOX_OFFICE_NODE_PUT, api_handler!(switch_box_office_node))
}

/// The state that a box office should have.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct BoxOfficeNodeForm {
    /// True moves the venue to its box office, and false moves it back to its region.
    open: bool,
}

/// A box office whose staff work on the responding node.
#[derive(Debug, Serialize, ToSchema)]
struct LocalOffice {
    #[schema(value_type = String)]
    id: OfficeId,
    venue: VenueReference,
    /// Name of the branch, if the box office is one.
    branch: Option<String>,
}

/// List this node's box offices
///
/// On a box office node, lists the venues that it is assigned to or owns, and its branches. It works offline. On other nodes,
/// the list is empty.
#[utoipa::path(
    get, path = routes::LOCAL_OFFICES.path, tag = "box office",
    responses((status = 200, description = "The box offices, sorted by venue name", body = PagedList<LocalOffice>)),
)]
async fn list_local_offices(State(app): State<App>) -> Result<axum::Json<PagedList<LocalOffice>>, Problem> {
    let items = list_hosted_offices(&app)?.into_iter().map(|office| LocalOffice {
        id: office.id,
        venue: VenueReference::new(&office.venue),
        branch: office.branch,
    });
    Ok(axum::Json(PagedList::new(items.collect(), None::<VenueId>)))
}

/// Get a venue's box office node
#[utoipa::path(
    get, path = routes::BOX_OFFICE_NODE.path, tag = "box office",
    params(("id" = String, Path, description = "The venue's id")),
    responses((status = 200, description = "The node and its state", body = BoxOfficeNodeBody)),
)]
async fn read_box_office_node(
    context: RequestContext,
    Id(venue): Id<VenueId>,
) -> Result<axum::Json<BoxOfficeNodeBody>, Problem> {
    Ok(axum::Json(nodes::read(&context, venue).await?))
}

/// Open or close a venue's box office
///
/// Returns at once, while the venue moves. An opening waits until the node is connected. A closing is rejected while a till
/// is open, the node is offline or the venue has an active waiting room.
#[utoipa::path(
    put, path = routes::BOX_OFFICE_NODE_PUT.path, tag = "box office", request_body = BoxOfficeNodeForm,
    params(("id" = String, Path, description = "The venue's id")),
    responses((status = 200, description = "The node and its state", body = BoxOfficeNodeBody)),
)]
async fn switch_box_office_node(
    context: RequestContext,
    Id(venue): Id<VenueId>,
    Json(form): Json<BoxOfficeNodeForm>,
) -> Result<axum::Json<BoxOfficeNodeBody>, Problem> {
    Ok(axum::Json(nodes::switch(&context, venue, form.open).await?))
}
