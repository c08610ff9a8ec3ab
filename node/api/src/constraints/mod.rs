//! Value constraints in the OpenAPI document: lengths, ranges, item counts and patterns.
//!
//! Each limit is a constant next to the check that enforces it. `utoipa` attributes accept only literals, which would
//! drift from the checks, so a body declares its limits with [`constraints!`], and they are merged into the generated
//! document. If a declared schema or field is missing from the document, the node fails to start. Tests send a node
//! values on both sides of every limit.

mod parameters;
mod terms;
pub(crate) mod values;

use std::borrow::Cow;

use serde_json::{Map, Value, json};

/// Publishes the limits of a request body in the OpenAPI document. It does not enforce them.
///
/// `constraints!(Type { field: constraint })` constrains fields by their serialized names, and
/// `constraints!(Type = constraint)` the whole value. The builders of [`values`] are in scope. Write it directly below
/// the type or, for a type of another crate, in the module that accepts the body. Constrain each field only once,
/// because declarations are applied in no particular order.
macro_rules! constraints {
    ($body:ident { $($field:ident: $constraint:expr),+ $(,)? }) => {
        constraints!(@register $body, $(concat!("/properties/", stringify!($field)) => $constraint),+);
    };
    ($body:ident = $constraint:expr) => {
        constraints!(@register $body, "" => $constraint);
    };
    (@register $body:ident, $($pointer:expr => $constraint:expr),+) => {
        ::inventory::submit!($crate::constraints::BodyConstraints {
            schema: <$body as utoipa::ToSchema>::name,
            constraints: || {
                #[allow(unused_imports, reason = "a constraint may be plain JSON")]
                use $crate::constraints::values::*;
                vec![$(($pointer, $constraint)),+]
            },
        });
    };
}
pub(crate) use constraints;

/// One use of [`constraints!`].
pub(crate) struct BodyConstraints {
    /// Returns the name of the body's schema.
    pub(crate) schema: fn() -> Cow<'static, str>,
    /// Returns each constraint with a JSON pointer into the schema.
    pub(crate) constraints: fn() -> Vec<(&'static str, Value)>,
}

inventory::collect!(BodyConstraints);

/// Adds the constraints to the OpenAPI document.
///
/// # Errors
/// A message that names the missing schema or field.
pub(crate) fn add_openapi_constraints(document: &mut Value) -> Result<(), String> {
    for body in inventory::iter::<BodyConstraints> {
        let schema = (body.schema)();
        for (pointer, constraint) in (body.constraints)() {
            let target = document
                .pointer_mut(&format!("/components/schemas/{schema}{pointer}"))
                .ok_or_else(|| format!("the OpenAPI document has no field {schema}{pointer}"))?;
            merge_constraint(target, constraint);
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

#[cfg(test)]
mod tests {
    use super::values::{array_of, one_of};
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
