//! Builds a group's router, and keeps the node responsive meanwhile, because that is slow.

use axum::Router;
use axum::extract::Request;
use axum::http::StatusCode;
use axum::response::IntoResponse;
use futures_util::FutureExt;
use marquee_http::App;
use tokio::sync::oneshot;
use tower::ServiceExt;

/// Builds the router of the API and the pages.
///
/// # Errors
/// If the OpenAPI document cannot be serialized.
pub fn complete_router(app: &App) -> Result<Router, serde_json::Error> {
    Ok(marquee_pages::router(app.clone(), marquee_api::router::router(app)?))
}

/// Returns a router that holds its requests until it is sent the real one.
pub(super) fn pending_router() -> (oneshot::Sender<Router>, Router) {
    let (finished, built) = oneshot::channel::<Router>();
    let built = built.shared();
    let forward = move |request: Request| async move {
        match built.await {
            Ok(router) => router.oneshot(request).await.into_response(),
            Err(_abandoned) => StatusCode::SERVICE_UNAVAILABLE.into_response(),
        }
    };
    (finished, Router::new().fallback(forward))
}

#[cfg(test)]
mod tests {
    use axum::body::Body;
    use axum::extract::Path;
    use axum::routing::get;

    use super::*;

    #[tokio::test]
    async fn early_request_is_answered_by_the_finished_router() {
        let (finished, router) = pending_router();
        let mut response = router.oneshot(Request::get("/holds/7").body(Body::empty()).unwrap()).boxed();
        assert!((&mut response).now_or_never().is_none());
        finished.send(Router::new().route("/holds/{id}", get(async |Path(id): Path<String>| id))).unwrap();
        assert_eq!(axum::body::to_bytes(response.await.unwrap().into_body(), 100).await.unwrap(), "7");
    }
}
