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
use marquee_http::{App, api_handler, routes};
use marquee_services::problem::Problem;
use tokio::sync::OnceCell;

use crate::accounting::{balances, items, journal, statements};
use crate::accounts::{export, follows, lists, sessions};
use crate::catalog::{
    capacity, events, halls, images, performance_list, performances, publishing, repetitions, reviews,
    seating_plans, venues,
};
use crate::gift_cards::{cards, imports, products};
use crate::holds::{kills, seats};
use crate::imports::{schedule, subscribers};
use crate::messaging::{announcements, notifications, preferences, scheduled};
use crate::operations::nearest;
use crate::organizations::audit_log;
use crate::payments::gateway;
use crate::pricing::{promo_codes, terms};
use crate::reports::analytics;
use crate::tickets::wallets;
use crate::waiting_room::{queue, settings};
use crate::waitlist::{notifications as waitlist, offers};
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
        .api_route(&routes::HEALTH, api_handler!(check_health))
        .merge(accounts::router(app))
        .merge(sessions::router(app))
        .merge(accounts::second_factor::router(app))
        .merge(incoming::router(app))
        .merge(events::router(app))
        .merge(performance_list::router(app))
        .merge(publishing::router(app))
        .merge(search::router(app))
        .merge(reviews::router(app))
        .merge(follows::router(app))
        .merge(lists::router(app))
        .merge(notifications::router(app))
        .merge(preferences::router(app))
        .merge(announcements::router(app))
        .merge(scheduled::router(app))
        .merge(waitlist::router(app))
        .merge(offers::router(app))
        .merge(queue::router(app))
        .merge(settings::router(app))
        .merge(wallets::router(app))
        .merge(endpoints::router(app))
        .merge(crate::organizations::router(app))
        .merge(audit_log::router(app))
        .merge(export::router(app))
        .merge(support::router(app))
        .merge(venues::router(app))
        .merge(images::router(app))
        .merge(halls::router(app))
        .merge(seating_plans::router(app))
        .merge(schedule::router(app))
        .merge(performances::router(app))
        .merge(repetitions::router(app))
        .merge(terms::router(app))
        .merge(analytics::router(app))
        .merge(journal::router(app))
        .merge(balances::router(app))
        .merge(items::router(app))
        .merge(statements::router(app))
        .merge(kills::router(app))
        .merge(capacity::router(app))
        .merge(crate::packages::router(app))
        .merge(crate::imports::orders::router(app))
        .merge(cards::router(app))
        .merge(imports::router(app))
        .merge(subscribers::router(app))
        .merge(promo_codes::router(app))
        .merge(box_office::router(app))
        .merge(seats::router(app))
        .merge(holds::router(app))
        .merge(products::router(app))
        .merge(orders::router(app))
        .merge(tickets::router(app))
        .merge(nearest::router(app))
        .merge(operations::router(app))
        .merge(gateway::router(app))
}

/// Check that the node is running
///
/// For load balancers and for scripts that wait for the node to start.
#[utoipa::path(get, operation_id = "check_health", path = routes::HEALTH.path, tag = "node", responses((status = 204, description = "The node is running")))]
async fn check_health() -> axum::http::StatusCode {
    axum::http::StatusCode::NO_CONTENT
}
