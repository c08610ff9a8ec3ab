//! Places that a request names: who is reading, and what is answered when nobody knows the place.

use marquee_search::places::{Country, Listed, Located, Reader, UnknownPlace};
use marquee_texts::Texts;

use crate::kinds;
use crate::problem::Problem;

/// Who reads pages in these texts. The API knows no reader: its answers are shared among all who ask the same.
#[must_use]
pub fn reader(texts: Texts) -> Reader {
    Reader { country: texts.country().and_then(Country::new), near: None }
}

/// The place of a `zip` parameter.
///
/// # Errors
/// `unknown-zip` with near ones.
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
