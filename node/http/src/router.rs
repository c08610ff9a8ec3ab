//! The API router: the routers of all resources, plus the documentation routes.

use axum::{Router, middleware};
use utoipa_axum::routes;

use super::extract::IfNoneMatch;
use super::openapi::Encoded;
use super::routing::Routes;
use super::{
    App, accounts, analytics, announcements, bookings, cluster, docs, events, export, follows, halls, holds,
    kills, lists, nearest, notifications, office, openapi, payments, performances, pictures, plans,
    preferences, returns, reviews, routes, search, seats, sessions, staleness, support, tickets,
    timed_messages, venues, wallets, webhook_endpoints, webhooks,
};

/// Builds the router for the API and its documentation.
///
/// # Errors
/// If the OpenAPI document cannot be generated, which is a bug that tests would catch.
pub fn router(app: &App) -> Result<Router<App>, serde_json::Error> {
    let (api, documented) = api(app).split();
    let mut document = openapi::base();
    document.merge(documented);
    let document = openapi::complete(&document)?;
    let page = Encoded::new(docs::page(&document), "text/html; charset=utf-8");
    let document = Encoded::new(serde_json::to_vec(&document)?, "application/json");
    let style = Encoded::new(docs::STYLE, "text/css; charset=utf-8");
    let serve = |encoded: Encoded| {
        move |has: IfNoneMatch| {
            let answer = encoded.answer(&has);
            async { answer }
        }
    };
    let documentation = Routes::new(app)
        .on(&routes::OPENAPI, serve(document))
        .on(&routes::DOCS, serve(page))
        .on(&routes::DOCS_STYLE, serve(style));
    let api = api.layer(middleware::from_fn_with_state(app.clone(), staleness::mark));
    let files = Routes::new(app).on(&routes::PICTURE, pictures::serve);
    Ok(api.merge(documentation.merge(files).split().0))
}

/// Merges the `router()` of every resource.
fn api(app: &App) -> Routes {
    Routes::new(app)
        .api(&routes::HEALTH, routes!(health))
        .merge(accounts::router(app))
        .merge(sessions::router(app))
        .merge(webhooks::router(app))
        .merge(events::router(app))
        .merge(super::programme::router(app))
        .merge(search::router(app))
        .merge(reviews::router(app))
        .merge(follows::router(app))
        .merge(lists::router(app))
        .merge(notifications::router(app))
        .merge(preferences::router(app))
        .merge(announcements::router(app))
        .merge(timed_messages::router(app))
        .merge(returns::router(app))
        .merge(wallets::router(app))
        .merge(webhook_endpoints::router(app))
        .merge(export::router(app))
        .merge(support::router(app))
        .merge(venues::router(app))
        .merge(pictures::router(app))
        .merge(halls::router(app))
        .merge(plans::router(app))
        .merge(performances::router(app))
        .merge(analytics::router(app))
        .merge(kills::router(app))
        .merge(office::router(app))
        .merge(seats::router(app))
        .merge(holds::router(app))
        .merge(bookings::router(app))
        .merge(tickets::router(app))
        .merge(nearest::router(app))
        .merge(cluster::router(app))
        .merge(payments::router(app))
}

/// Check that the node is running
///
/// For load balancers and for scripts that wait for the node to start.
#[utoipa::path(get, path = routes::HEALTH.path, tag = "node", responses((status = 204, description = "The node is running")))]
async fn health() -> axum::http::StatusCode {
    axum::http::StatusCode::NO_CONTENT
}
