//! A venue's box office node: its state, its opening and closing, and the offices that it offers to its staff.

use axum::extract::State;
use marquee_ledger::{OfficeId, VenueId};
use marquee_services::RequestContext;
use marquee_services::office::clerk_offices::list_hosted_offices;
use marquee_services::office::nodes::{self, BoxOfficeNodeBody};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::api::references::VenueReference;
use crate::extract::{Id, Json, PagedList};
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::{App, Problem, routes};

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::LOCAL_OFFICES, routes!(list_local_offices))
        .api_route(&routes::BOX_OFFICE_NODE, routes!(read_box_office_node))
        .api_route(&routes::BOX_OFFICE_NODE_PUT, routes!(switch_box_office_node))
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

impl App {
    /// Returns the base URL of an office's tills and doors, or `None` if they work through the shop.
    #[must_use]
    pub fn staff_url(&self, office: OfficeId) -> Option<String> {
        let context = self.replica.context();
        context.assignments().staff_url_of(&context.views.current(), office)
    }

    /// Returns the id of the box office node on which an office's tills can sell without the internet right now.
    #[must_use]
    pub fn offline_node(&self, office: OfficeId) -> Option<String> {
        let context = self.replica.context();
        context.assignments().offline_node(&context.views.current(), office).map(|node| node.to_string())
    }

    pub(super) fn is_disconnected_box_office(&self) -> bool {
        let view = self.replica.context().views.current();
        self.is_box_office()
            && !view.members().any(|node| !view.is_box_office(node.id) && self.is_peer_alive(node.id))
    }
}
