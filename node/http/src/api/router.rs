//! The API router: the routers of all resources, plus the documentation routes.

use std::future::ready;
use std::sync::Arc;

use axum::http::HeaderMap;
use axum::response::Response;
use axum::{Extension, Router};
use marquee_cluster::blocking::run_in_place;
use tokio::sync::OnceCell;

use crate::extract::IfNoneMatch;
use crate::routing::Routes;
use crate::routing::documentation::Documentation;
use crate::routing::erased_handler::routes;
use crate::web::precompressed::CachedBody;
use crate::{
    App, Problem, accounts, accounts::export, accounts::follows, accounts::lists, accounts::sessions,
    api::docs, api::openapi, catalog::events, catalog::halls, catalog::images, catalog::performances,
    catalog::repetitions, catalog::reviews, catalog::seating_plans, catalog::venues, cluster,
    cluster::nearest, messaging::announcements, messaging::notifications, messaging::preferences,
    messaging::scheduled, office, routes, search, selling::analytics, selling::bookings, selling::holds,
    selling::kills, selling::payments, selling::seats, selling::tickets, selling::waitlist, selling::wallets,
    support, webhooks::endpoints, webhooks::incoming,
};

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
        .route(&routes::PICTURE, images::serve_image);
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
        .merge(crate::selling::waitlist_offers::router(app))
        .merge(crate::selling::queue::router(app))
        .merge(crate::selling::waiting_rooms::router(app))
        .merge(wallets::router(app))
        .merge(endpoints::router(app))
        .merge(crate::organizations::router(app))
        .merge(crate::audit::search::router(app))
        .merge(export::router(app))
        .merge(support::router(app))
        .merge(venues::router(app))
        .merge(images::router(app))
        .merge(halls::router(app))
        .merge(seating_plans::router(app))
        .merge(crate::catalog::imports::router(app))
        .merge(performances::router(app))
        .merge(repetitions::router(app))
        .merge(crate::catalog::terms::router(app))
        .merge(analytics::router(app))
        .merge(crate::selling::accounting::router(app))
        .merge(crate::selling::accounting_balances::router(app))
        .merge(crate::selling::accounting_items::router(app))
        .merge(crate::selling::statements::router(app))
        .merge(kills::router(app))
        .merge(crate::selling::capacity::router(app))
        .merge(crate::selling::packages::router(app))
        .merge(crate::selling::order_imports::router(app))
        .merge(crate::selling::gift_cards::router(app))
        .merge(crate::selling::gift_card_imports::router(app))
        .merge(crate::selling::subscriber_imports::router(app))
        .merge(crate::selling::promo_codes::router(app))
        .merge(office::router(app))
        .merge(seats::router(app))
        .merge(holds::router(app))
        .merge(crate::catalog::gift_card_products::router(app))
        .merge(bookings::router(app))
        .merge(tickets::router(app))
        .merge(nearest::router(app))
        .merge(cluster::router(app))
        .merge(payments::router(app))
}

/// Check that the node is running
///
/// For load balancers and for scripts that wait for the node to start.
#[utoipa::path(get, operation_id = "health", path = routes::HEALTH.path, tag = "node", responses((status = 204, description = "The node is running")))]
async fn check_health() -> axum::http::StatusCode {
    axum::http::StatusCode::NO_CONTENT
}
