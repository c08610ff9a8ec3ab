//! `/language`: selects the page language.

use axum::http::header;
use axum::response::Response;
use marquee_http::credentials::cookies;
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

/// Stores the language in a cookie and redirects back.
pub(crate) async fn set_language(
    page_context: PageContext,
    posted: PostedForm<LanguageForm>,
) -> Result<Response, Problem> {
    let locale = Locale::by_tag(&posted.form.lang)
        .ok_or_else(|| Problem::invalid("/lang", "choose one of the languages shown"))?;
    let mut response = redirect_to(safe_redirect_path(&posted.form.back));
    let cookie = cookies::language_cookie(&page_context.app, locale.tag());
    response.headers_mut().extend(cookie.map(|cookie| (header::SET_COOKIE, cookie)));
    Ok(response)
}
