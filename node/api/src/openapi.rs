//! The OpenAPI 3.1 document, generated from the registered handlers.
//!
//! Each handler documents its own parameters and responses. This module adds what they have in common: the
//! default problem response, the authentication scheme, and the `Idempotency-Key` header.

use marquee_http::extract::KEY_BYTES_MAX;
use marquee_http::routes;
use marquee_http::routing::RouteFlag;
use marquee_services::problem::{FieldError, PROBLEM_JSON, ProblemBody};
use serde::ser::Error;
use serde_json::{Value, json};
use utoipa::OpenApi;

use crate::catalog::event_request::describe_added_fields;
use crate::constraints;
use crate::docs::descriptions;

const DESCRIPTION: &str = include_str!("docs/introduction.md");

#[derive(OpenApi)]
#[openapi(
    info(title = "Marquee", description = DESCRIPTION),
    components(schemas(ProblemBody<'_>, FieldError)),
    tags(
        (name = "catalog", description = "Browse and search venues, events and performances."),
        (name = "selling", description = "Seats, holds, bookings and tickets."),
        (name = "performances", description = "Join or leave the waiting list of a performance."),
        (name = "reviews", description = "Ratings and reviews of events, replies and moderation."),
        (name = "accounts", description = "Sign-up, sessions, profile and notifications."),
        (name = "support", description = "Conversations between customers and support."),
        (name = "organizing", description = "For organizers: manage venues, events, prices and sales."),
        (name = "box office", description = "Tills, doors and allotments. Send a member key as a bearer token, like an access token."),
        (name = "cluster", description = "For operators: nodes, replication groups and venue placement."),
        (name = "node", description = "Node health, nearest-node lookup and incoming webhooks."),
    ),
)]
struct BaseDocument;

/// Returns the document without any paths.
pub(crate) fn base_document() -> utoipa::openapi::OpenApi {
    BaseDocument::openapi()
}

/// Adds the parts that all operations share, and the value constraints.
///
/// # Errors
/// If the document cannot be serialized or lacks a constrained field. Tests would catch either.
pub(crate) fn complete_document(document: &utoipa::openapi::OpenApi) -> Result<Value, serde_json::Error> {
    let mut document = serde_json::to_value(document)?;
    document["components"]["securitySchemes"] = json!({
        "access_token": {
            "type": "http", "scheme": "bearer",
            "description": "The access_token returned by POST /v1/sessions. Guests do not need one.",
        },
    });
    // Authentication is optional at this level; routes that require it return 401.
    document["security"] = json!([{}, {"access_token": []}]);
    document["components"]["parameters"]["IdempotencyKey"] = json!({
        "name": "Idempotency-Key", "in": "header", "required": false,
        "description": "Makes the request safe to retry. Use visible ASCII characters, preferably a UUID. A guest whose \
         key is shorter than 21 characters must retry from the same IP address.",
        "schema": {"type": "string", "minLength": 1, "maxLength": KEY_BYTES_MAX, "pattern": "^[!-~]+$"},
    });
    let problem = json!({
        "description": "A problem document",
        "content": {PROBLEM_JSON: {"schema": {"$ref": "#/components/schemas/Problem"}}},
    });
    document["components"]["responses"]["Problem"] = problem;
    for (method, operation) in operations_mut(&mut document) {
        operation["responses"]["default"] = json!({"$ref": "#/components/responses/Problem"});
        add_file_schemas(operation);
        if method == "post" {
            add_parameter(operation, "IdempotencyKey");
        }
    }
    describe_conditional_reads(&mut document);
    describe_website_routes(&mut document);
    // Mark these bodies as optional here, because `utoipa` can do so only by also allowing `null`, which the
    // handler rejects.
    document["paths"][routes::ACCOUNT_DELETE.path]["delete"]["requestBody"]["required"] = json!(false);
    document["paths"][routes::PERFORMANCE_QUEUE_POST.path]["post"]["requestBody"]["required"] = json!(false);
    // Copy the schemas into responses before the constraints are added. Constraints apply to requests, and
    // stored data may exceed them.
    let schemas = document["components"]["schemas"].clone();
    fix_flattened_schemas(&mut document, &schemas);
    describe_added_fields(&mut document);
    constraints::add_openapi_constraints(&mut document).map_err(serde_json::Error::custom)?;
    require_kind_of_new_events(&mut document);
    descriptions::add_to(&mut document);
    Ok(document)
}

/// Adds a string or binary schema to each body that has none, so that client generators treat it as a file.
fn add_file_schemas(operation: &mut Value) {
    for pointer in ["/requestBody/content", "/responses/200/content"] {
        let content = operation.pointer_mut(pointer).and_then(Value::as_object_mut);
        for (media_type, body) in content.into_iter().flatten().filter(|(_, body)| body["schema"].is_null()) {
            body["schema"] = match media_type.starts_with("text/") {
                true => json!({"type": "string"}),
                false => json!({"type": "string", "format": "binary"}),
            };
        }
    }
}

fn describe_conditional_reads(document: &mut Value) {
    document["components"]["parameters"]["IfNoneMatch"] = json!({
        "name": "If-None-Match", "in": "header", "required": false,
        "description": "The `ETag` of a cached response. If it is still current, the status is 304.",
        "schema": {"type": "string"},
    });
    for route in routes::ALL.iter().filter(|route| route.has(RouteFlag::ETag)) {
        let operation = &mut document["paths"][route.path]["get"];
        add_parameter(operation, "IfNoneMatch");
        if operation["responses"]["304"].is_null() {
            operation["responses"]["304"] = json!({"description": "The cached response is still current"});
        }
    }
}

fn describe_website_routes(document: &mut Value) {
    document["components"]["parameters"]["VisitorIp"] = json!({
        "name": "Marquee-Visitor-IP", "in": "header", "required": false,
        "description": "The IP address of the website's visitor. A Website key must send it with a `POST`. Ignored for other callers.",
        "schema": {"type": "string"},
    });
    for route in routes::ALL.iter().filter(|route| route.has(RouteFlag::Website)) {
        let method = route.method.as_str().to_ascii_lowercase();
        add_parameter(&mut document["paths"][route.path][method.as_str()], "VisitorIp");
    }
}

/// Corrects the `allOf` schemas that `utoipa` generates for `#[serde(flatten)]`. A value must satisfy each
/// part of an `allOf` separately, so valid responses would otherwise fail validation.
fn fix_flattened_schemas(value: &mut Value, schemas: &Value) {
    let target = |reference: &Value| {
        let name = reference["$ref"].as_str()?.rsplit('/').next()?;
        schemas[name].as_object().cloned()
    };
    for part in value.get_mut("allOf").and_then(Value::as_array_mut).into_iter().flatten() {
        if let Some(mut schema) = target(part)
            && schema.remove("additionalProperties") == Some(Value::Bool(false))
        {
            // A request form inside a response must allow the response's other fields.
            *part = schema.into();
        } else if let Some(mut schema) = target(&part["oneOf"][0])
            && part["oneOf"][1]["type"] == "null"
        {
            // A flattened `None` omits its fields; it is never `null`.
            schema.remove("required");
            *part = schema.into();
        }
    }
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| fix_flattened_schemas(item, schemas)),
        Value::Object(members) => {
            members.values_mut().for_each(|member| fix_flattened_schemas(member, schemas))
        }
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

/// Adds the schema `NewEventForm`, an `EventForm` with a required `kind`. The field is optional only when
/// creating a movie or updating an event.
fn require_kind_of_new_events(document: &mut Value) {
    let reference = json!({"$ref": "#/components/schemas/NewEventForm"});
    let schemas = &mut document["components"]["schemas"];
    let mut form = schemas["EventForm"].clone();
    let kind = &mut form["properties"]["kind"];
    kind["type"] = json!("string");
    if let Some(kinds) = kind["enum"].as_array_mut() {
        kinds.retain(Value::is_string);
    }
    push_to_array(&mut form["required"], json!("kind"));
    schemas["NewEventForm"] = form;
    schemas["EventBatch"]["properties"]["events"]["items"] = reference.clone();
    for route in [&routes::EVENTS_POST, &routes::DRAFTS_POST] {
        let body = &mut document["paths"][route.path]["post"]["requestBody"];
        body["content"]["application/json"]["schema"] = reference.clone();
    }
}

fn add_parameter(operation: &mut Value, name: &str) {
    push_to_array(&mut operation["parameters"], json!({"$ref": format!("#/components/parameters/{name}")}));
}

/// Appends to an array that may not exist yet.
fn push_to_array(array: &mut Value, item: Value) {
    match array.as_array_mut() {
        Some(items) => items.push(item),
        None => *array = Value::Array(vec![item]),
    }
}

fn operations_mut(document: &mut Value) -> impl Iterator<Item = (&String, &mut Value)> {
    let paths = document.get_mut("paths").and_then(Value::as_object_mut);
    let items = paths.into_iter().flat_map(|paths| paths.values_mut().filter_map(Value::as_object_mut));
    items.flatten().filter(|(method, _operation)| {
        matches!(method.as_str(), "get" | "put" | "post" | "patch" | "delete" | "head" | "options" | "trace")
    })
}
