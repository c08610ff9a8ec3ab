//! Schemas of terms that the generator cannot derive from the forms.

use marquee_http::routes;
use serde_json::{Value, json};

/// Adds the fields of [`limited_rules`](marquee_formats::forms::limited_rules) to the schemas of the released forms.
pub(super) fn add_quantity_fields(document: &mut Value) {
    for (schema, field, description) in [
        (
            "TierForm",
            "quantity",
            "Number of tickets per performance after which the tier ends. It makes the end time optional.",
        ),
        (
            "AddOnRuleForm",
            "stock",
            "Number of units per performance, including those sold. Unlimited if omitted.",
        ),
    ] {
        document["components"]["schemas"][schema]["properties"][field] = json!({"type": ["integer", "null"], "minimum": 0, "maximum": u32::MAX, "description": description});
    }
}

/// Gives the terms of organizations and venues their own schemas, because they have no tax and choose no price list.
pub(super) fn add_base_terms_schemas(document: &mut Value) {
    let reference = |name: &str| json!(format!("#/components/schemas/{name}"));
    let schemas = &mut document["components"]["schemas"];
    let currency = schemas["PartialTermsForm"]["properties"]["currency"].take();
    schemas["PartialTermsForm"]["properties"]["currency"] =
        json!({"$ref": reference("TermsCurrency"), "description": currency["description"]});
    schemas["TermsCurrency"] = currency;
    for (name, original, omitted) in
        [("UntaxedTermsForm", "PartialTermsForm", "tax"), ("BaseTermsForm", "SharedTermsForm", "price_list")]
    {
        schemas[name] = schemas[original].clone();
        if let Some(fields) = schemas[name]["properties"].as_object_mut() {
            fields.remove(omitted);
        }
    }
    schemas["BaseTermsForm"]["properties"]["terms"]["$ref"] = reference("UntaxedTermsForm");
    for path in [routes::ORGANIZATION_TERMS.path, routes::VENUE_TERMS.path] {
        let item = &mut document["paths"][path];
        let schema = json!({"$ref": reference("BaseTermsForm")});
        item["get"]["responses"]["200"]["content"]["application/json"]["schema"].clone_from(&schema);
        item["put"]["requestBody"]["content"]["application/json"]["schema"] = schema;
    }
}
