//! Value constraints in the OpenAPI document: lengths, ranges, item counts and patterns.
//!
//! Each limit is a constant next to the check that enforces it, and is referenced here by field name.
//! `utoipa` attributes accept only literals, which would drift from the checks, so the constraints are merged
//! into the generated document instead. If a schema or field named here is missing from the document, the
//! node fails to start. Tests send a node values on both sides of every limit.

mod drawings;
mod offices;
mod organizations;
mod parameters;
mod sales_rules;
mod schemas;
mod terms;

use std::ops::RangeInclusive;

use marquee_state::accounts::email::BYTES_MAX;
use serde_json::{Map, Value, json};

/// Control characters, for use in a negated character class.
const CONTROL_CHARS_PATTERN: &str = r"\x00-\x1F\x7F-\x9F";
/// Control characters, whitespace, direction overrides and the byte order mark.
const BLANK_CHARS_PATTERN: &str = r"\s\x00-\x1F\x7F-\x9F\u202A-\u202E\uFEFF";

/// Adds the constraints to the OpenAPI document.
///
/// # Errors
/// A message that names the missing schema or field.
pub(crate) fn add_openapi_constraints(document: &mut Value) -> Result<(), String> {
    for (schema, fields) in schemas::schema_constraints()
        .into_iter()
        .chain(drawings::drawing_constraints())
        .chain(sales_rules::sales_rule_constraints())
        .chain(terms::terms_constraints())
        .chain(offices::box_office_constraints())
        .chain(organizations::organization_constraints())
    {
        let known = &mut document["components"]["schemas"][schema];
        let Value::Object(fields) = fields else { return Err(format!("{schema} has no fields")) };
        for (field, bound) in fields {
            // An empty field name means that the constraint applies to the schema itself.
            let place = match field.as_str() {
                "" => Some(&mut *known),
                field => known.pointer_mut(&format!("/properties/{field}")),
            };
            merge_constraint(
                place.ok_or_else(|| format!("the OpenAPI document has no field {schema}/{field}"))?,
                bound,
            );
        }
    }
    terms::add_quantity_fields(document);
    terms::add_base_terms_schemas(document);
    for (path, item) in document["paths"].as_object_mut().into_iter().flatten() {
        for operation in item.as_object_mut().into_iter().flat_map(Map::values_mut) {
            let parameters = operation.get_mut("parameters").and_then(Value::as_array_mut);
            for parameter in parameters.into_iter().flatten() {
                let name = parameter["name"].as_str().unwrap_or_default();
                if let Some(bound) = parameters::parameter_constraint(path, name) {
                    merge_constraint(&mut parameter["schema"], bound);
                }
            }
        }
    }
    Ok(())
}

/// Merges a constraint into a schema.
fn merge_constraint(schema: &mut Value, bound: Value) {
    // A nullable value is a `oneOf` of null and the real schema; constrain the latter.
    let choices = schema.get_mut("oneOf").and_then(Value::as_array_mut);
    if let Some(meant) =
        choices.and_then(|choices| choices.iter_mut().find(|choice| choice["type"] != "null"))
    {
        return merge_constraint(meant, bound);
    }
    let may_be_null = schema["type"].as_array().is_some_and(|types| types.contains(&json!("null")));
    let Value::Object(members) = bound else { return };
    for (member, value) in members {
        if value.is_null() {
            if let Some(schema) = schema.as_object_mut() {
                schema.remove(&member);
            }
        } else if member == "items" {
            merge_constraint(&mut schema["items"], value);
        } else {
            schema[&member] = value;
            if member == "enum"
                && may_be_null
                && let Some(words) = schema["enum"].as_array_mut()
            {
                words.push(Value::Null);
            }
        }
    }
}

/// Combines two constraints.
fn combine_constraints(mut bound: Value, more: Value) -> Value {
    merge_constraint(&mut bound, more);
    bound
}

/// A string length in this range.
fn length_range(range: RangeInclusive<usize>) -> Value {
    json!({"minLength": range.start(), "maxLength": range.end()})
}

/// A string that matches `pattern`, with an example.
fn matching_pattern(pattern: &str, example: &str) -> Value {
    json!({"pattern": format!("^{pattern}$"), "examples": [example]})
}

/// A single line that is not blank.
fn non_blank_line(chars_max: usize) -> Value {
    let words = format!("^[^{CONTROL_CHARS_PATTERN}]*[^{BLANK_CHARS_PATTERN}][^{CONTROL_CHARS_PATTERN}]*$");
    combine_constraints(length_range(1..=chars_max), json!({ "pattern": words }))
}

/// A single line, possibly empty.
fn optional_line(chars_max: usize) -> Value {
    json!({"maxLength": chars_max, "pattern": format!("^[^{CONTROL_CHARS_PATTERN}]*$")})
}

/// Multi-line text that is not blank.
fn non_blank_text(chars_max: usize) -> Value {
    let words = format!(
        r"^([^{CONTROL_CHARS_PATTERN}]|\n)*[^{BLANK_CHARS_PATTERN}]([^{CONTROL_CHARS_PATTERN}]|\n)*$"
    );
    combine_constraints(length_range(1..=chars_max), json!({ "pattern": words }))
}

/// Multi-line text, possibly empty.
fn optional_text(chars_max: usize) -> Value {
    json!({"maxLength": chars_max, "pattern": format!(r"^([^{CONTROL_CHARS_PATTERN}]|\n)*$")})
}

/// A string equal to one of `words`.
fn one_of<'w>(words: impl IntoIterator<Item = &'w str>) -> Value {
    json!({"enum": words.into_iter().collect::<Vec<_>>()})
}

/// A string that is a comma-separated list of values from `words`.
fn comma_list_of<'w>(words: impl IntoIterator<Item = &'w str>) -> Value {
    let words: Vec<_> = words.into_iter().collect();
    let word = words.join("|");
    matching_pattern(&format!("({word})(,({word}))*"), words.first().unwrap_or(&""))
}

/// A number in this range.
fn number_range<T: serde::Serialize>(range: RangeInclusive<T>) -> Value {
    json!({"minimum": range.start(), "maximum": range.end()})
}

/// A number no greater than `most`.
fn at_most<T: serde::Serialize>(most: T) -> Value {
    json!({ "maximum": most })
}

/// An array whose length is in `range` and whose items satisfy `each`.
fn array_of(range: RangeInclusive<usize>, each: Value) -> Value {
    let mut bound = json!({"minItems": range.start(), "maxItems": range.end()});
    bound["items"] = each;
    bound
}

/// An id with this prefix; see `ledger/src/ids.rs`.
fn prefixed_id(prefix: &str) -> Value {
    matching_pattern(&format!("{prefix}{ID_SUFFIX_PATTERN}"), &format!("{prefix}01kc0000000000000000000000"))
}

const ID_SUFFIX_PATTERN: &str = "[0-7][0-9a-hjkmnp-tv-z]{25}";

/// An e-mail address.
fn email_constraint() -> Value {
    combine_constraints(length_range(5..=BYTES_MAX), json!({"format": "email"}))
}

/// A secret of 16 bytes in base64url.
fn token_constraint() -> Value {
    matching_pattern("[A-Za-z0-9_-]{21}[AQgw]", "3q2-7wAAAAAAAAAAAAAAAA")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn constraints_apply_to_the_non_null_schema() {
        let mut nullable = json!({"type": ["string", "null"]});
        merge_constraint(&mut nullable, one_of(["a", "b"]));
        assert_eq!(nullable, json!({"type": ["string", "null"], "enum": ["a", "b", null]}));
        let mut choice = json!({"oneOf": [{"type": "null"}, {"type": "array", "items": {"type": "string"}}]});
        merge_constraint(&mut choice, array_of(0..=3, json!({"maxLength": 5})));
        let meant = json!({"type": "array", "minItems": 0, "maxItems": 3, "items": {"type": "string", "maxLength": 5}});
        assert_eq!(choice["oneOf"][1], meant);
    }

    #[test]
    fn missing_field_is_an_error() {
        let reported = add_openapi_constraints(&mut json!({"components": {"schemas": {}}})).unwrap_err();
        assert!(reported.starts_with("the OpenAPI document has no field "), "{reported}");
    }
}
