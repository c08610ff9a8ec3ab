//! Builders for the JSON Schema keywords that constrain one value.

use std::ops::RangeInclusive;

use marquee_ledger::PriceListId;
use marquee_state::accounts::email::BYTES_MAX;
use marquee_state::accounts::personal_data::ZIP_CHARS_MAX;
use serde_json::{Value, json};

use super::merge_constraint;

/// Control characters, for use in a negated character class.
const CONTROL_CHARS_PATTERN: &str = r"\x00-\x1F\x7F-\x9F";
/// Control characters, whitespace, direction overrides and the byte order mark.
const BLANK_CHARS_PATTERN: &str = r"\s\x00-\x1F\x7F-\x9F\u202A-\u202E\uFEFF";
pub(super) const ID_SUFFIX_PATTERN: &str = "[0-7][0-9a-hjkmnp-tv-z]{25}";
const DATE_TIME_PATTERN: &str = concat!(
    "(19[7-9][0-9]|2[01][0-9]{2}|2200)-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])",
    "T([01][0-9]|2[0-3]):[0-5][0-9](:[0-5][0-9])?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])?",
);

/// Combines two constraints.
pub(crate) fn combine_constraints(mut bound: Value, more: Value) -> Value {
    merge_constraint(&mut bound, more);
    bound
}

/// A string length in this range.
pub(crate) fn length_range(range: RangeInclusive<usize>) -> Value {
    json!({"minLength": range.start(), "maxLength": range.end()})
}

/// A string of at most `most` characters.
pub(crate) fn max_length(most: usize) -> Value {
    json!({ "maxLength": most })
}

/// A string in a JSON Schema format, such as `date`.
pub(crate) fn string_format(format: &str) -> Value {
    json!({ "format": format })
}

/// A string that matches `pattern`, with an example.
pub(crate) fn matching_pattern(pattern: &str, example: &str) -> Value {
    json!({"pattern": format!("^{pattern}$"), "examples": [example]})
}

/// A single line that is not blank.
pub(crate) fn non_blank_line(chars_max: usize) -> Value {
    let words = format!("^[^{CONTROL_CHARS_PATTERN}]*[^{BLANK_CHARS_PATTERN}][^{CONTROL_CHARS_PATTERN}]*$");
    combine_constraints(length_range(1..=chars_max), json!({ "pattern": words }))
}

/// A single line, possibly empty.
pub(crate) fn optional_line(chars_max: usize) -> Value {
    json!({"maxLength": chars_max, "pattern": format!("^[^{CONTROL_CHARS_PATTERN}]*$")})
}

/// Multi-line text that is not blank.
pub(crate) fn non_blank_text(chars_max: usize) -> Value {
    let words = format!(
        r"^([^{CONTROL_CHARS_PATTERN}]|\n)*[^{BLANK_CHARS_PATTERN}]([^{CONTROL_CHARS_PATTERN}]|\n)*$"
    );
    combine_constraints(length_range(1..=chars_max), json!({ "pattern": words }))
}

/// Multi-line text, possibly empty.
pub(crate) fn optional_text(chars_max: usize) -> Value {
    json!({"maxLength": chars_max, "pattern": format!(r"^([^{CONTROL_CHARS_PATTERN}]|\n)*$")})
}

/// A string equal to one of `words`.
pub(crate) fn one_of<'w>(words: impl IntoIterator<Item = &'w str>) -> Value {
    json!({"enum": words.into_iter().collect::<Vec<_>>()})
}

/// A string that is a comma-separated list of values from `words`.
pub(crate) fn comma_list_of<'w>(words: impl IntoIterator<Item = &'w str>) -> Value {
    let words: Vec<_> = words.into_iter().collect();
    let word = words.join("|");
    matching_pattern(&format!("({word})(,({word}))*"), words.first().unwrap_or(&""))
}

/// A number in this range.
pub(crate) fn number_range<T: serde::Serialize>(range: RangeInclusive<T>) -> Value {
    json!({"minimum": range.start(), "maximum": range.end()})
}

/// A number no greater than `most`.
pub(crate) fn at_most<T: serde::Serialize>(most: T) -> Value {
    json!({ "maximum": most })
}

/// A number no less than `least`.
pub(crate) fn at_least(least: i64) -> Value {
    json!({ "minimum": least })
}

/// An object with at most `most` properties.
pub(crate) fn max_properties(most: usize) -> Value {
    json!({ "maxProperties": most })
}

/// An array of at most `most` items.
pub(crate) fn max_items(most: usize) -> Value {
    json!({ "maxItems": most })
}

/// An array whose length is in `range`.
pub(crate) fn item_count(range: RangeInclusive<usize>) -> Value {
    json!({"minItems": range.start(), "maxItems": range.end()})
}

/// An array whose items satisfy `each`.
pub(crate) fn each_item(each: Value) -> Value {
    Value::from_iter([("items", each)])
}

/// An array whose length is in `range` and whose items satisfy `each`.
pub(crate) fn array_of(range: RangeInclusive<usize>, each: Value) -> Value {
    let mut bound = item_count(range);
    bound["items"] = each;
    bound
}

/// An id with this prefix; see `ledger/src/ids.rs`.
pub(crate) fn prefixed_id(prefix: &str) -> Value {
    matching_pattern(&format!("{prefix}{ID_SUFFIX_PATTERN}"), &format!("{prefix}01kc0000000000000000000000"))
}

/// An e-mail address.
pub(crate) fn email_constraint() -> Value {
    combine_constraints(length_range(5..=BYTES_MAX), json!({"format": "email"}))
}

/// A secret of 16 bytes in base64url.
pub(crate) fn token_constraint() -> Value {
    matching_pattern("[A-Za-z0-9_-]{21}[AQgw]", "3q2-7wAAAAAAAAAAAAAAAA")
}

/// An ISO 4217 code.
pub(crate) fn currency_code() -> Value {
    matching_pattern("[A-Z]{3}", "USD")
}

/// A percentage with at most four decimal places.
pub(crate) fn percentage(example: &str) -> Value {
    matching_pattern(r"(100(\.0{1,4})?|[0-9]{1,2}(\.[0-9]{1,4})?)", example)
}

/// A time as `HH:MM`.
pub(crate) fn time_of_day(example: &str) -> Value {
    matching_pattern("([01][0-9]|2[0-3]):[0-5][0-9]", example)
}

/// A local date and time, optionally with a UTC offset.
pub(crate) fn local_date_time() -> Value {
    matching_pattern(DATE_TIME_PATTERN, "2099-12-05T19:30")
}

/// An HTTP or HTTPS URL, or an empty string.
pub(crate) fn optional_url(example: &str) -> Value {
    matching_pattern(" *(https?://[A-Za-z0-9.:-]+([/?#][!-~]*)?)?", example)
}

pub(crate) fn postal_code() -> Value {
    combine_constraints(
        length_range(1..=ZIP_CHARS_MAX),
        matching_pattern("[A-Za-z0-9-]([A-Za-z0-9 -]*[A-Za-z0-9-])?", "94612"),
    )
}

pub(crate) fn seat_id() -> Value {
    matching_pattern("[0-9a-z]{4}-[0-9]{1,6}", "k7m2-118")
}

/// `auto`, `none` or the id of a price list.
pub(crate) fn price_list_choice() -> Value {
    let pattern = format!("(auto|none|{}{ID_SUFFIX_PATTERN})", PriceListId::PREFIX);
    matching_pattern(&pattern, "prl_01kc0000000000000000000000")
}
