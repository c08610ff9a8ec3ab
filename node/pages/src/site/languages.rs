//! `/language`: selects the page language.

use axum::http::{HeaderMap, Uri, header};
use axum::response::{IntoResponse, Redirect, Response};
use marquee_http::credentials::cookies;
use marquee_http::extract::Query;
use marquee_ledger::HoldId;
use marquee_services::problem::Problem;
use marquee_texts::Locale;
use serde::Deserialize;

use crate::site::page_context::{PageContext, PostedForm, redirect_to, safe_redirect_path};

/// The language form in the footer of every page.
#[derive(Debug, Deserialize)]
pub(crate) struct LanguageForm {
    lang: String,
    /// The page to return to.
    #[serde(default)]
    back: String,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct LanguageQuery {
    /// The id of a hold, if the body is the form of its checkout.
    checkout: String,
}

/// Stores the language in a cookie and redirects back.
pub(crate) async fn set_language(
    page_context: PageContext,
    Query(query): Query<LanguageQuery>,
    headers: HeaderMap,
    posted: PostedForm<LanguageForm>,
) -> Result<Response, Problem> {
    let locale = Locale::by_tag(&posted.form.lang)
        .ok_or_else(|| Problem::invalid("/lang", "choose one of the languages shown"))?;
    let mut response = match query.checkout.parse::<HoldId>() {
        // After a 307, the browser posts the same form again, so the checkout shows everything that was typed.
        Ok(hold) if is_from_checkout(&headers, hold) => {
            Redirect::temporary(&format!("/checkout/{hold}/changes")).into_response()
        }
        Ok(hold) => redirect_to(&format!("/checkout/{hold}")),
        Err(_) => redirect_to(safe_redirect_path(&posted.form.back)),
    };
    let cookie = cookies::language_cookie(&page_context.app, locale.tag());
    response.headers_mut().extend(cookie.map(|cookie| (header::SET_COOKIE, cookie)));
    Ok(response)
}

/// Returns whether the form is on a page of this hold's checkout. A confined box office's pages may post to `/language`,
/// and must not reach another venue's checkout through its redirect.
fn is_from_checkout(headers: &HeaderMap, hold: HoldId) -> bool {
    let page = headers.get(header::REFERER).and_then(|value| Uri::try_from(value.as_bytes()).ok());
    page.is_some_and(|page| page.path().starts_with(&format!("/checkout/{hold}")))
}
