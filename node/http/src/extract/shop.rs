//! Extracts the [`Shop`] of a request from its host and its route's `{slug}`.

use std::collections::BTreeMap;

use axum::extract::{FromRequestParts, Path};
use axum::http::request::Parts;
use marquee_services::organizations::storefronts::Shop;
use marquee_services::problem::{Problem, kinds};

use crate::App;
use crate::pipeline::seller_hosts;

impl FromRequestParts<App> for Shop {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let parameters = Path::<BTreeMap<String, String>>::from_request_parts(parts, app).await;
        let Path(parameters) = parameters.map_err(|_not_utf8| Problem::new(kinds::NOT_FOUND))?;
        let root = Self::at_root(&app.replica, seller_hosts::from_headers(&parts.headers).as_ref());
        match parameters.get("slug") {
            Some(slug) => root.storefront(&app.replica, slug),
            None => Ok(root),
        }
    }
}
