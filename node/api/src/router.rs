//! The API router: the routers of all resources, plus the documentation routes.

use std::future::ready;
use std::sync::Arc;

use axum::http::HeaderMap;
use axum::response::Response;
use axum::{Extension, Router};
use marquee_cluster::blocking::run_in_place;
use marquee_http::extract::IfNoneMatch;
use marquee_http::responses::precompressed::CachedBody;
use marquee_http::routing::Routes;
use marquee_http::routing::documentation::Documentation;
use marquee_http::routing::erased_handler::routes;
use marquee_http::{App, routes};
use marquee_services::problem::Problem;
use tokio::sync::OnceCell;

use crate::accounts::{export, follows, lists, sessions};
use crate::catalog::{events, halls, images, performances, repetitions, reviews, seating_plans, venues};
use crate::holds::{kills, seats};
use crate::messaging::{announcements, notifications, preferences, scheduled};
use crate::operations::nearest;
use crate::payments::gateway;
use crate::reports::analytics;
use crate::tickets::wallets;
use crate::waitlist::notifications as waitlist;
use crate::webhooks::{endpoints, incoming};
use crate::{accounts, box_office, docs, holds, openapi, operations, orders, search, support, tickets};

/// Builds the router for the API and its documentation.
///
/// # Errors
/// Never fails. The result type is part of the released interface.
pub fn router(app: &App) -> Result<Router<App>, serde_json::Error> {
    let mut api = api_routes(app);
    let documentation = Arc::new(api.take_documentation());
    let others = Routes::new(app)
        .route(&routes::OPENAPI, serve_json)
        .with_extension(documentation)
        .route(&routes::DOCS, docs::serve_page)
        .route(&routes::DOCS_STYLE, docs::serve_style)
        .route(&routes::DOCS_VIEWER, docs::serve_viewer)
        .route(&routes::IMAGE, images::serve_image);
    Ok(api.merge(others).into_parts().0)
}

/// Generates the OpenAPI document on first use. All groups share it, because their routers have the same routes.
async fn serve_json(
    Extension(documentation): Extension<Arc<Documentation>>,
    has: IfNoneMatch,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    static DOCUMENT: OnceCell<CachedBody> = OnceCell::const_new();
    let generate = || -> Result<CachedBody, Problem> {
        let mut document = openapi::base_document();
        document.merge(documentation.generate());
        let document = openapi::complete_document(&document).map_err(|error| Problem::internal(&error))?;
        Ok(docs::cached(document.to_string(), "application/json"))
    };
    // With `spawn_blocking`, each client that disconnects would make the next one repeat the work.
    let document = DOCUMENT.get_or_try_init(|| ready(run_in_place(generate))).await?;
    docs::respond(document, &has, &headers).await
}

/// Merges the `router()` of every resource.
fn api_routes(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::HEALTH, routes!(check_health))
        .merge(accounts::router(app))
        .merge(sessions::router(app))
        .merge(accounts::second_factor::router(app))
        .merge(incoming::router(app))
        .merge(events::router(app))
        .merge(crate::catalog::publishing::router(app))
        .merge(search::router(app))
        .merge(reviews::router(app))
        .merge(follows::router(app))
        .merge(lists::router(app))
        .merge(notifications::router(app))
        .merge(preferences::router(app))
        .merge(announcements::router(app))
        .merge(scheduled::router(app))
        .merge(waitlist::router(app))
        .merge(crate::waitlist::offers::router(app))
        .merge(crate::waiting_room::queue::router(app))
        .merge(crate::waiting_room::settings::router(app))
        .merge(wallets::router(app))
        .merge(endpoints::router(app))
        .merge(crate::organizations::router(app))
        .merge(crate::organizations::audit_log::router(app))
        .merge(export::router(app))
        .merge(support::router(app))
        .merge(venues::router(app))
        .merge(images::router(app))
        .merge(halls::router(app))
        .merge(seating_plans::router(app))
        .merge(crate::imports::schedule::router(app))
        .merge(performances::router(app))
        .merge(repetitions::router(app))
        .merge(crate::pricing::terms::router(app))
        .merge(analytics::router(app))
        .merge(crate::accounting::journal::router(app))
        .merge(crate::accounting::balances::router(app))
        .merge(crate::accounting::items::router(app))
        .merge(crate::accounting::statements::router(app))
        .merge(kills::router(app))
        .merge(crate::catalog::capacity::router(app))
        .merge(crate::packages::router(app))
        .merge(crate::imports::orders::router(app))
        .merge(crate::gift_cards::cards::router(app))
        .merge(crate::gift_cards::imports::router(app))
        .merge(crate::imports::subscribers::router(app))
        .merge(crate::pricing::promo_codes::router(app))
        .merge(box_office::router(app))
        .merge(seats::router(app))
        .merge(holds::router(app))
        .merge(crate::gift_cards::products::router(app))
        .merge(orders::router(app))
        .merge(tickets::router(app))
        .merge(nearest::router(app))
        .merge(operations::router(app))
        .merge(gateway::router(app))
}

/// Check that the node is running
///
/// For load balancers and for scripts that wait for the node to start.
#[utoipa::path(get, operation_id = "health", path = routes::HEALTH.path, tag = "node", responses((status = 204, description = "The node is running")))]
async fn check_health() -> axum::http::StatusCode {
    axum::http::StatusCode::NO_CONTENT
}
