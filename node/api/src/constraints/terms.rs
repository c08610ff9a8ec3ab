//! Constraints on price lists, card products and inherited terms.

use marquee_formats::forms::recurrence::WEEKDAYS;
use marquee_formats::forms::terms::{REFUND_HOURS_MAX, TIMEOUT_MINUTES_MAX};
use marquee_http::routes;
use marquee_ledger::gift_cards::products::{
    CARD_VALUE_MAX, CARDS_PER_ORDER_MAX, MESSAGE_CHARS_MAX, NAME_CHARS_MAX, SUGGESTED_AMOUNTS_MAX, VISITS_MAX,
};
use marquee_ledger::pricing::MAX_RULES;
use marquee_ledger::{PriceListId, VenueId};
use marquee_state::catalog::entity::Format;
use marquee_state::catalog::rules::INSTRUCTIONS_CHARS_MAX;
use marquee_state::catalog::validation::{
    CONCESSIONS_MAX, PRICE_MAX, PRICES_MAX, REFUND_PERCENT_MAX, TEXT_CHARS_MAX,
};
use serde_json::{Value, json};

use super::{
    ID_SUFFIX_PATTERN, array_of, at_most, matching_pattern, non_blank_line, number_range, one_of,
    optional_text, prefixed_id,
};

/// Returns the field constraints of each schema, by schema name.
pub(super) fn terms_constraints() -> Vec<(&'static str, Value)> {
    let line = || non_blank_line(TEXT_CHARS_MAX);
    let card_value = || number_range(1..=CARD_VALUE_MAX);
    let list = || json!({"maxItems": MAX_RULES});
    let minutes = |least: u32| number_range(least..=TIMEOUT_MINUTES_MAX);
    let time = |example: &str| matching_pattern("([01][0-9]|2[0-3]):[0-5][0-9]", example);
    let pattern = format!("(auto|none|{}{ID_SUFFIX_PATTERN})", PriceListId::PREFIX);
    let choice = || json!({"price_list": matching_pattern(&pattern, "prl_01kc0000000000000000000000")});
    vec![
        (
            "PartialTermsForm",
            json!({
                "currency": matching_pattern("[A-Z]{3}", "USD"), "concessions": array_of(1..=CONCESSIONS_MAX, line()),
                "prices": {"maxItems": PRICES_MAX}, "hidden_concessions": {"maxProperties": CONCESSIONS_MAX},
                "refund_until_hours_before": at_most(REFUND_HOURS_MAX),
                "refund_share_percent": at_most(REFUND_PERCENT_MAX), "ticket_limit": at_most(u16::MAX),
                "hold_minutes": minutes(1), "extension_minutes": minutes(0), "payment_minutes": minutes(1),
                "fees": list(), "tiers": list(), "group_discounts": list(), "add_ons": list(), "questions": list(),
                "donation_note": {"maxLength": INSTRUCTIONS_CHARS_MAX},
            }),
        ),
        (
            "TermsPriceForm",
            json!({"category": line(), "concession": line(), "amount": number_range(0..=PRICE_MAX)}),
        ),
        (
            "CardProductForm",
            json!({
                "name": non_blank_line(NAME_CHARS_MAX), "currency": matching_pattern("[A-Z]{3}", "USD"),
                "valid_days": number_range(1..=u16::MAX),
            }),
        ),
        (
            "GiftCardOffer",
            json!({
                "suggested_amounts": array_of(0..=SUGGESTED_AMOUNTS_MAX, card_value()),
                "min_amount": card_value(), "max_amount": card_value(),
            }),
        ),
        (
            "PassOffer",
            json!({
                "visits": number_range(1..=VISITS_MAX),
                "visit_value": number_range(1..=CARD_VALUE_MAX / i64::from(VISITS_MAX)),
                "visits_per_performance": number_range(1..=VISITS_MAX),
            }),
        ),
        (
            "GiftCardForm",
            json!({"visits": number_range(1..=VISITS_MAX), "visits_per_performance": number_range(1..=VISITS_MAX)}),
        ),
        (
            "CardHoldForm",
            json!({
                "amount": card_value(), "quantity": number_range(1..=CARDS_PER_ORDER_MAX),
                "message": optional_text(MESSAGE_CHARS_MAX),
            }),
        ),
        ("PriceListForm", json!({"name": line()})),
        (
            "ListConditionsForm",
            json!({
                "venues": {"items": prefixed_id(VenueId::PREFIX)}, "weekdays": {"items": one_of(WEEKDAYS.map(|day| day.0))},
                "formats": {"items": one_of(Format::ALL.iter().map(|format| format.word()))},
            }),
        ),
        ("TimeRangeForm", json!({"from": time("22:00"), "until": time("02:00")})),
        ("SharedTermsForm", choice()),
        ("PerformanceTermsForm", choice()),
        ("PerformanceForm", choice()),
    ]
}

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
