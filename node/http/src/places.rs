//! Resolves the locations in requests, and reports unknown ones.

use marquee_search::places::{Country, Listed, Located, Reader, UnknownPlace};
use marquee_texts::Texts;

use crate::kinds;
use crate::problem::Problem;

/// Returns a parser for place names and postal codes that prefers the country of the visitor's locale. API
/// routes do not use it, because their responses are cached and shared between callers.
#[must_use]
pub fn reader(texts: Texts) -> Reader {
    Reader { country: texts.country().and_then(Country::new), near: None }
}

/// Resolves a `zip` parameter.
///
/// # Errors
/// `unknown-zip`, with nearby codes.
pub(crate) fn of_zip(text: &str, listed: &dyn Listed) -> Result<Located, Problem> {
    Reader::default().code(text, listed).map_err(|unknown| refused(&unknown))
}

pub(crate) fn refused(unknown: &UnknownPlace) -> Problem {
    let near: Vec<String> = match unknown {
        UnknownPlace::Zip(zip) => zip.near.iter().map(ToString::to_string).collect(),
        UnknownPlace::Code | UnknownPlace::City => Vec::new(),
    };
    Problem::new(kinds::UNKNOWN_ZIP).detail(unknown.to_string()).with("near", near)
}
