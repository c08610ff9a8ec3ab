//! Checks the node against its OpenAPI document. Every parameter and body field is tried at the documented
//! limits, where it must be accepted, and just beyond them, where it must be rejected.

mod boundary_values;
mod fixtures;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use axum::http::{HeaderValue, Request};
use boundary_values::{BoundaryValue, ValueGenerator};
use bytes::Bytes;
use fixtures::ApiFixture;
use http_body_util::Full;
use serde_json::{Value, json};

use crate::fixtures::test_node::{TestResponse, build_request};

/// Problem codes that mean the request itself is invalid.
const INVALID_INPUT_CODES: [&str; 8] = [
    "malformed-json",
    "invalid-query",
    "invalid-header",
    "invalid-cursor",
    "invalid-body",
    "invalid",
    "empty-selection",
    "password-unfit",
];

/// Known differences between schema and validation, each with the reason why no schema can express it. An
/// entry names a field, a whole schema or a parameter, prefixed with an HTTP method if it applies to that
/// method only.
const SCHEMA_EXCEPTIONS: &[(&str, &str)] = &[
    ("cursor", "a cursor must come from the previous page"),
    ("sort", "a distance needs an origin"),
    ("radius_km", "a distance needs an origin"),
    ("zip", "the postal code must be valid in some country"),
    ("PaymentWish/return_url", "needs a Website key that allows its origin"),
    ("HoldForm/seats", "seats must be distinct"),
    ("Purchase/seats", "seats must be distinct"),
    ("x-order-token", "an invalid token is treated as absent"),
    ("x-ticket-token", "an invalid token is treated as absent"),
    ("x-hold-token", "an invalid token is treated as absent"),
    ("put VenueForm/key", "keys are immutable"),
    ("put EventForm/key", "keys are immutable"),
    ("put PerformanceForm/key", "keys are immutable"),
    ("put PerformanceForm/event_id", "the event of a performance is immutable"),
    ("put PerformanceForm/hall_id", "the hall of a performance is immutable"),
    ("EventForm/kind", "the movie routes require the kind movie"),
    ("VenueForm/country", "the country must exist"),
    ("VenueForm/city", "may be omitted only if the postal code implies it"),
    ("VenueForm/time_zone", "the zone must be in the time zone database"),
    ("PerformanceForm/currency", "the currency must be in circulation"),
    ("PerformanceForm/starts_at", "the date must exist, and the sale must end after it starts"),
    ("PerformanceForm/doors_at", "the date must exist, and doors must open before the start"),
    ("PerformanceForm/on_sale_from", "the date must exist, and the sale must end after it starts"),
    ("PerformanceForm/on_sale_until", "the date must exist, and the sale must end after it starts"),
    ("PromoCodeForm", "discount, limits, venue and currency depend on each other and on the event"),
    ("CardProductForm/currency", "the currency must be in circulation"),
    ("PackageForm", "the performances must exist, and determine the possible prices and minimum"),
    ("PackagePriceForm", "the performances must sell the category and concession"),
    ("RenewalForm", "the previous package must be a series of the same venue"),
    ("PromoPercent", "must be above 0"),
    ("TradeForm/is_exchange", "an exchange needs a sale and a return"),
    ("TillQuoteForm/is_exchange", "an exchange needs a sale and a return"),
    ("PublicationForm/at", "must be in the future"),
    ("UndoScanForm/code", "the code must name a ticket"),
    ("ContactDetailsForm/email", "the site must send e-mail"),
    ("ContactDetailsForm/bookings", "they need an e-mail address, and must be the customer's"),
    ("GuestErasureForm/attendee_bookings", "they must be ids of bookings, and need a name"),
    ("TimesForm", "the dates must exist and be in order"),
    ("RepetitionForm", "the days and times must exist, be in order, and include one of the weekdays"),
    ("RepetitionInterval/first_time", "the times must exist and be in order"),
    ("RepetitionInterval/last_time", "the times must exist and be in order"),
    ("CapacityForm/capacity", "must cover the sold and held tickets"),
    ("CapacityForm/withheld", "must fit beside the sold and held tickets"),
    ("EventCapacityForm/capacity", "must cover the sold and held tickets"),
    ("EventCapacityForm/withheld", "must fit beside the sold and held tickets"),
    ("GuestListForm/text", "each line must name a guest"),
    ("BestWish/concessions", "one is needed per ticket"),
    ("Drawing/size", "everything must fit on the canvas"),
    ("Drawing/bowls", "bowls must not overlap"),
    ("BowlForm", "lengths, sections and rows depend on each other"),
    ("BlockForm/rows", "the range must be countable"),
    ("BlockForm/wedge", "only curved rows have an angle"),
    ("BlockForm/price_category", "the category must exist"),
    ("BlockForm/seat_gap", "seats must not overlap"),
    ("CategoryForm", "the categories that sections use must exist"),
    ("FeeForm/currency", "must be the performance's currency"),
    ("AddOnRuleForm/currency", "must be the performance's currency"),
    ("PerformanceForm/donation_note", "a note needs a donation"),
    ("PartialTermsForm/donation_note", "a note needs a donation"),
    ("DonationRuleForm/currency", "must be the performance's currency"),
    ("TierForm", "a tier has exactly one end and one reduction, in the performance's currency"),
    ("GroupDiscountForm/cheapest", "must not exceed the group's size"),
    ("PriceForm/category", "the category must exist"),
    ("PriceForm/concession", "the concession must exist"),
    ("SectionForm/price_category", "the category must exist"),
    ("TablesForm", "labels must be countable, categories must exist, and chairs must not overlap"),
    ("AreaForm/price_category", "the category must exist"),
    ("SeatForm/price_category", "the category must exist"),
    ("PriceRowsForm", "rows and categories must exist"),
    ("PriceSeatsForm", "rows, seats and categories must exist"),
    ("SeatsForm", "rows and seats must exist"),
    ("WebhookEndpointForm/url", "the configuration decides which URLs are allowed"),
    ("WebhookEndpointPatch/url", "the configuration decides which URLs are allowed"),
];

/// Fields that name something that must exist. A well-formed value may be rejected, but unlike with
/// `SCHEMA_EXCEPTIONS`, a server error or an accepted malformed value still fails the test.
const LOOKUP_FIELDS: [&str; 11] = [
    "CapacityForm/area",
    "EventCapacityForm/area",
    "EventCapacityForm/performance_ids",
    "GuestListForm/area",
    "GuestListForm/section",
    "PerformanceForm/price_list",
    "PerformanceTermsForm/price_list",
    "SharedTermsForm/price_list",
    "ListConditionsForm/venues",
    "TermsCurrency",
    "RefundWish/lines",
];

/// Returns the entry of `SCHEMA_EXCEPTIONS` that covers a field or parameter, if any.
fn find_exception(method: &str, of: &str) -> Option<&'static str> {
    let of_method = format!("{method} {of}");
    let fits = |rule: &&str| [of, of.split('/').next().unwrap_or_default(), &of_method].contains(rule);
    SCHEMA_EXCEPTIONS.iter().map(|(rule, _why)| *rule).find(fits)
}

/// The parameters and body of a request.
#[derive(Debug, Clone, Default)]
struct RequestInput {
    /// Keyed by location (path, query or header) and name.
    parameters: BTreeMap<(String, String), Value>,
    body: Value,
}

impl RequestInput {
    fn to_request(&self, method: &str, path: &str, bearer: &str) -> Option<Request<Full<Bytes>>> {
        let mut address = path.to_owned();
        let mut query = String::new();
        let mut headers = Vec::new();
        for ((place, name), value) in &self.parameters {
            let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
            match place.as_str() {
                // An empty path segment would select a different route.
                "path" if text.is_empty() => return None,
                "path" => address = address.replace(&format!("{{{name}}}"), &percent_encode(&text)),
                "query" => write!(query, "&{name}={}", percent_encode(&text)).unwrap(),
                _header => headers.push((name, HeaderValue::from_str(&text).ok()?)),
            }
        }
        let mut request =
            build_request(method, &format!("{address}?{query}")).header("authorization", bearer);
        for (name, value) in headers {
            request = request.header(name.as_str(), value);
        }
        if self.body.is_null() {
            return Some(request.body(Full::default()).unwrap());
        }
        Some(
            request
                .header("content-type", "application/json")
                .body(Full::from(self.body.to_string()))
                .unwrap(),
        )
    }
}

fn percent_encode(text: &str) -> String {
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-._~".contains(&byte);
    text.bytes()
        .map(|byte| if plain(byte) { char::from(byte).to_string() } else { format!("%{byte:02X}") })
        .collect()
}

/// Describes how the response to a boundary request contradicts the document, if it does.
fn find_mismatch(edge: &BoundaryValue, answer: &TestResponse) -> Option<&'static str> {
    let code = (answer.status.as_u16() >= 400)
        .then(|| answer.json()["code"].as_str().unwrap_or_default().to_owned());
    // Cluster operations are unavailable on this standalone node.
    if code.as_deref() == Some("no-cluster") {
        return None;
    }
    let is_wrong_input = code.as_ref().is_some_and(|code| INVALID_INPUT_CODES.contains(&code.as_str()));
    match edge.is_allowed {
        true if answer.status.is_server_error() => Some("fails"),
        true => is_wrong_input.then_some("is rejected"),
        // Any error counts, because another check may fail first, for example if the resource is missing or
        // in the wrong state.
        false => code.is_none().then_some("is not rejected"),
    }
}

#[tokio::test]
async fn validation_matches_the_openapi_document() {
    let world = Box::pin(ApiFixture::open()).await;
    let document = world.document().await;
    let mut maker = ValueGenerator::new(&document, &world);
    let operations = document["paths"].as_object().unwrap().iter().flat_map(|(path, item)| {
        item.as_object()
            .unwrap()
            .iter()
            .map(move |(method, operation)| (method.as_str(), path.as_str(), operation))
    });
    let mut operations: Vec<_> = operations.collect();
    // Run destructive operations last, because the others need the resources.
    operations.sort_by_key(|(method, path, _)| {
        (
            path.contains("/sessions") || path.ends_with("/roles"),
            *method == "delete",
            path.ends_with("cancellation"),
            // A payment link takes only some baskets, so their schemas must be tested in a trade or quote.
            path.ends_with("/payment-links"),
            // Guests take the remaining seats.
            path.ends_with("/guests"),
        )
    });
    let mut mistakes = BTreeSet::new();
    let mut excused = BTreeSet::new();
    let mut asked = 0;
    // A schema shared by several bodies is tested only in the first.
    let mut tried = BTreeSet::new();
    for (method, path, operation) in operations {
        // Skip the seat stream, which never ends, and the seating plan routes, whose schema is a third
        // party's.
        if path.ends_with("/stream") || path.ends_with("/plans") || path.ends_with("/plan.json") {
            continue;
        }
        // An import needs a file as its body.
        if path == "/v1/imports"
            || path.ends_with("/gift-card-imports")
            || path.ends_with("/subscriber-imports")
            || (method, path) == ("post", "/v1/order-imports")
        {
            continue;
        }
        let mut default = RequestInput::default();
        let mut edges: Vec<(RequestInput, BoundaryValue, &str)> = Vec::new();
        let parameters = operation["parameters"].as_array().into_iter().flatten();
        let parameters: Vec<_> = parameters
            .map(|parameter| {
                let reference = parameter["$ref"].as_str();
                reference.map_or(parameter, |reference| document.pointer(&reference[1..]).unwrap())
            })
            .collect();
        let named = |parameter: &Value| {
            let [place, name] = ["in", "name"].map(|member| parameter[member].as_str().unwrap().to_owned());
            (place, name)
        };
        for parameter in &parameters {
            if parameter["required"] == true {
                let (_, name) = named(parameter);
                let value = world.parameter_value(path, &name);
                let value = value.unwrap_or_else(|| maker.valid_value(&parameter["schema"], &name));
                default.parameters.insert(named(parameter), value);
            }
        }
        let body = &operation["requestBody"]["content"]["application/json"]["schema"];
        if !body.is_null() {
            default.body = maker.valid_value(body, path);
        }
        for parameter in &parameters {
            let (place, name) = named(parameter);
            for edge in maker.boundary_values(&parameter["schema"], &name) {
                // A blank query parameter is treated as absent.
                if place == "query"
                    && !edge.is_allowed
                    && edge.value.as_str().is_some_and(|text| text.trim().is_empty())
                {
                    continue;
                }
                let mut asked = default.clone();
                asked.parameters.insert((place.clone(), name.clone()), edge.value.clone());
                edges.push((asked, edge, if place == "query" { "query" } else { "path" }));
            }
        }
        if !body.is_null() {
            let bodies = maker.boundary_values(body, path).into_iter();
            edges
                .extend(bodies.map(|edge| {
                    (RequestInput { body: edge.value.clone(), ..default.clone() }, edge, "body")
                }));
        }
        let own = body["$ref"].as_str().and_then(|reference| reference.rsplit('/').next()).unwrap_or(path);
        let is_own = |edge: &BoundaryValue| !edge.of.contains('/') || edge.of.starts_with(&format!("{own}/"));
        edges.retain(|(_, edge, place)| *place != "body" || is_own(edge) || !tried.contains(&edge.of));
        tried.extend(edges.iter().map(|(_, edge, _)| edge.of.clone()));
        // Send the invalid requests first, because they change nothing.
        edges.sort_by_key(|(_, edge, _)| edge.is_allowed);
        for (at, edge, place) in edges {
            let Some(request) = at.to_request(&method.to_uppercase(), path, &world.bearer()) else {
                continue;
            };
            let answer = world.send(request).await;
            asked += 1;
            let Some(what) = find_mismatch(&edge, &answer) else { continue };
            let lookup = LOOKUP_FIELDS.into_iter().find(|field| what == "is rejected" && edge.of == *field);
            if let Some(rule) = lookup.or_else(|| find_exception(method, &edge.of)) {
                excused.insert(rule);
                continue;
            }
            let reported = if answer.body.is_empty() { json!(answer.status.as_u16()) } else { answer.json() };
            let errors = if reported["errors"].is_null() { &reported["detail"] } else { &reported["errors"] };
            let value = if place == "body" { at.body.to_string() } else { edge.value.to_string() };
            let value: String = value.chars().take(300).collect();
            mistakes.insert(format!("{} {what} by {method} {path}: {value}\n    {errors}", edge.of));
        }
    }
    let reported: Vec<_> = mistakes.into_iter().collect();
    assert!(
        reported.is_empty(),
        "{} of {asked} responses contradict the document:\n{}",
        reported.len(),
        reported.join("\n")
    );
    let idle: Vec<_> = SCHEMA_EXCEPTIONS
        .iter()
        .map(|(of, _why)| *of)
        .chain(LOOKUP_FIELDS)
        .filter(|of| !excused.contains(of))
        .collect();
    assert!(idle.is_empty(), "these exceptions are no longer needed: {idle:?}");
    world.close().await;
}
