//! Fields shared by box office requests: names, reasons, minutes and the language.

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use marquee_http::App;
use marquee_services::box_office::office_overview::MINUTES_MAX;
use marquee_services::problem::Problem;
use marquee_services::sales::input::validate_line;
use marquee_texts::{Language, Texts};

/// Maximum length of a reason or note.
pub(crate) const TEXT_CHARS_MAX: usize = 300;
pub(crate) const MINUTE_MS: u64 = 60_000;

/// Translations for the request's `Accept-Language`.
pub(crate) struct RequestLanguage(pub(crate) Texts);

impl FromRequestParts<App> for RequestLanguage {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _app: &App) -> Result<Self, Problem> {
        Ok(Self(Texts::for_language(Language::negotiate(&parts.headers, None))))
    }
}

/// Validates and trims a required single-line text.
pub(crate) fn validate_required_line(text: &str, pointer: &str, chars_max: usize) -> Result<String, Problem> {
    let text = validate_line(text, pointer, chars_max)?.trim().to_owned();
    if text.is_empty() { Err(Problem::invalid(pointer, "must not be empty")) } else { Ok(text) }
}

pub(crate) fn minutes_to_ms(minutes: u32, pointer: &str) -> Result<u64, Problem> {
    if minutes > MINUTES_MAX {
        return Err(Problem::invalid(pointer, &format!("must be at most {MINUTES_MAX}")));
    }
    Ok(u64::from(minutes) * MINUTE_MS)
}
