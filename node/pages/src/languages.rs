//! `/language`: selects the page language.

use axum::http::header;
use axum::response::Response;
use marquee_http::{Problem, cookies};
use marquee_texts::Language;
use serde::Deserialize;

use super::visit::{Posted, Visit, go_to, local};

/// The language form in the footer of every page.
#[derive(Debug, Deserialize)]
pub(super) struct LanguageForm {
    lang: String,
    /// The page to return to.
    #[serde(default)]
    back: String,
}

/// Stores the language in a cookie and redirects back.
pub(super) async fn choose(visit: Visit, posted: Posted<LanguageForm>) -> Result<Response, Problem> {
    let language = Language::by_tag(&posted.form.lang)
        .ok_or_else(|| Problem::invalid("/lang", "choose one of the languages shown"))?;
    let mut response = go_to(local(&posted.form.back));
    let cookie = cookies::language(&visit.app, language.tag());
    response.headers_mut().extend(cookie.map(|cookie| (header::SET_COOKIE, cookie)));
    Ok(response)
}
