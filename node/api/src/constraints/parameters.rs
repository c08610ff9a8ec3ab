//! Constraints on path, query and header parameters.

use std::ops::RangeInclusive;

use marquee_http::extract::PAGE_SIZE_RANGE;
use marquee_http::routes;
use marquee_ledger::ids::{
    AccountId, AllotmentId, ConversationId, EventId, HallId, HoldId, OrderId, OrganizationId, PackageId,
    PerformanceId, PriceListId, TicketId, TillId, VenueId,
};
use marquee_search::document::Kind;
use marquee_search::query::{PAGE_SIZE_MAX as RESULTS_MAX, RADIUS_KM_MAX as SEARCH_KM_MAX};
use marquee_search::text::TEXT_CHARS_MAX as SEARCH_CHARS_MAX;
use marquee_services::box_office::staff_access::NAME_CHARS_MAX;
use marquee_services::orders::seller_list;
use marquee_services::orders::view::order_status_name;
use marquee_state::accounts::event_lists::LIST_NAME_CHARS_MAX;
use marquee_state::accounts::follows::PERFORMER_CHARS_MAX;
use marquee_state::catalog::EventKind;
use marquee_state::catalog::entity::Aid;
use marquee_state::catalog::validation::{KEY_CHARS_MAX, TEXT_CHARS_MAX};
use marquee_state::organizations::OrganizationStatus;
use marquee_state::support::ConversationStatus;
use serde_json::{Value, json};

use super::values::{
    ID_SUFFIX_PATTERN, combine_constraints, comma_list_of, email_constraint, matching_pattern,
    non_blank_line, number_range, one_of, optional_line, prefixed_id, token_constraint,
};
use crate::catalog::venues::RADIUS_KM_MAX;
use crate::operations;
use crate::payments::gateway;
use crate::recovery::conflicts;
use crate::search::{FEED_RADIUS_KM_RANGE, FEED_SIZE_RANGE};

/// Returns the constraint on parameter `name` of `path`, or `None` if any text is allowed.
pub(super) fn parameter_constraint(path: &str, name: &str) -> Option<Value> {
    let is = |route: &marquee_http::routing::Route| route.path == path;
    let is_search = is(&routes::SEARCH);
    let is_orders = is(&routes::ORGANIZATION_ORDERS);
    let is_catalog_list = is(&routes::PERFORMANCE_LIST)
        || [routes::EVENTS.path, routes::MOVIES.path].iter().any(|list| path.starts_with(list));
    Some(match name {
        _ if is(&routes::IMPORTS) => return None,
        "id" => return path_id_constraint(path),
        "kind" if is(&routes::FOLLOW_PUT) => one_of(["event", "venue", "performer"]),
        "kind" if is_search => comma_list_of(Kind::ALL.iter().map(|kind| kind.word())),
        "kind" if path.contains("/movies") => one_of([EventKind::Movie.word()]),
        "kind" => one_of(EventKind::ALL.iter().map(|kind| kind.word())),
        "limit" if is_search => integer_range(1..=RESULTS_MAX),
        "limit" if is(&routes::WHATS_NEXT) => integer_range(FEED_SIZE_RANGE),
        "limit" if is(&routes::VENUE_CONFLICTS) => integer_range(conflicts::CONFLICTS_LIMIT_RANGE),
        "limit" if is(&routes::PAYMENTS) => integer_range(1..=gateway::LISTED_PAYMENTS_MAX),
        "limit" => integer_range(PAGE_SIZE_RANGE),
        "refund" => integer_range(0..=usize::from(u16::MAX)),
        "delivery" => matching_pattern("whd_[0-9a-f]{32}", "whd_0197f3a0b2c44d5e8f90a1b2c3d4e5f6"),
        "document" => matching_pattern("[0-9]+-[0-9]+-[0-9]+(-[0-9A-F]+)?-[0-9]{5,}", "7-1-2027-00012"),
        "days" => integer_range(gateway::RECONCILE_DAYS_RANGE),
        "after" if is(&routes::PAYMENTS_RECONCILIATION) => matching_pattern("[A-Za-z0-9_]+", "evt_1"),
        "venues" => integer_range(0..=operations::MAX_LISTED_VENUES),
        // Search cursors and list cursors are both base64url.
        "cursor" => matching_pattern("[A-Za-z0-9_-]+", "kgcB"),
        "after" | "order_id" => prefixed_id(OrderId::PREFIX),
        "performance_id" if is(&routes::OFFICE_BOOKINGS) => performance_list(""),
        "performances" if path.contains("/door/") => performance_list(r"(\.[A-Za-z0-9._-]*)?"),
        "performance_id" if path.starts_with("/v1/offices/") => prefixed_id(PerformanceId::PREFIX),
        "venue_id" if is_catalog_list || path.contains("/promo-codes/") => prefixed_id(VenueId::PREFIX),
        "event_id" if is_catalog_list => prefixed_id(EventId::PREFIX),
        "q" if is_orders => json!({"maxLength": seller_list::SEARCH_CHARS_MAX}),
        "event_id" if is_orders || is(&routes::CUSTOMERS) || is(&routes::PEOPLE) => {
            prefixed_id(EventId::PREFIX)
        }
        "venue_id" if is_orders || is(&routes::TERMS_UPDATES) => prefixed_id(VenueId::PREFIX),
        "status" if is_orders => one_of(seller_list::STATUSES.map(order_status_name)),
        "channel" if is_orders => one_of(seller_list::channel_names()),
        "from" | "to" if is_orders => json!({"format": "date"}),
        "list" => non_blank_line(LIST_NAME_CHARS_MAX),
        "gate" => optional_line(NAME_CHARS_MAX),
        "package_id" if is(&routes::CUSTOMERS) || is(&routes::PEOPLE) => {
            matching_pattern(&format!("(any|{}{ID_SUFFIX_PATTERN})", PackageId::PREFIX), "any")
        }
        "package_id" => prefixed_id(PackageId::PREFIX),
        "event" => prefixed_id(EventId::PREFIX),
        "performance" if is(&routes::ANALYTICS_ATTENDANCE) => prefixed_id(PerformanceId::PREFIX),
        "organizer" => prefixed_id(AccountId::PREFIX),
        "radius_km" if is_search => {
            json!({"type": "number", "exclusiveMinimum": 0, "maximum": SEARCH_KM_MAX})
        }
        "radius_km" if is(&routes::WHATS_NEXT) => {
            combine_constraints(json!({"type": "number"}), number_range(FEED_RADIUS_KM_RANGE))
        }
        "radius_km" => combine_constraints(json!({"type": "number"}), number_range(0.0..=RADIUS_KM_MAX)),
        "point" | "near" => {
            let degrees = |most: &str| format!(r"[+-]?({most}(\.0+)?|DEGREES(\.[0-9]+)?)");
            let lat = degrees("90");
            let lon = degrees("180");
            let lat = lat.replace("DEGREES", "[0-8]?[0-9]");
            let lon = lon.replace("DEGREES", "(1[0-7][0-9]|[0-9]?[0-9])");
            matching_pattern(&format!("{lat},{lon}"), "40.7,-74.0")
        }
        "venue_id" if path.starts_with("/v1/accounting/") => prefixed_id(VenueId::PREFIX),
        "period" if path.starts_with("/v1/accounting/") => matching_pattern("[0-9]{1,18}", "1"),
        "gateway" | "background" if is(&routes::ACCOUNTING_SETTLEMENT) => json!({"type": "boolean"}),
        "from" | "to" if path.starts_with("/v1/accounting/") => json!({"format": "date"}),
        "as_of" | "last_purchase_from" | "last_purchase_to" => json!({"format": "date"}),
        // Reports cover whole days.
        "from" | "to" if path.starts_with(routes::ANALYTICS.path) || is(&routes::VENUE_REPORTS) => {
            json!({"format": "date"})
        }
        "from" | "to" | "since" => json!({
            "type": null,
            "anyOf": [{"type": "string", "format": "date"}, {"type": "string", "format": "date-time"}],
        }),
        "q" if is_search || is(&routes::SUGGEST) => json!({"maxLength": SEARCH_CHARS_MAX}),
        "price_max" => matching_pattern(r"[0-9]{1,12}(\.[0-9]{1,2})?", "49.50"),
        "currency" => matching_pattern("[A-Za-z]{3}", "USD"),
        "all_entries" | "available" | "facets" => json!({"type": "boolean"}),
        "accessibility" => {
            comma_list_of(["wheelchair"].into_iter().chain(Aid::ALL.iter().map(|aid| aid.word())))
        }
        "audience" if is_search => matching_pattern(
            "(children|adults|adults-only|rated-pg|(age|rated)-(1?[0-9]|2[0-5]))",
            "children",
        ),
        "time_of_day" if is_search => {
            let time = "([01][0-9]|2[0-3]):[0-5][0-9]";
            matching_pattern(&format!("({time}-({time})?|-{time})"), "18:00-20:30")
        }
        "sort" => one_of(["relevance", "date", "distance", "price", "rating"]),
        "size" => one_of(["a4", "home", "receipt"]),
        "message" => matching_pattern("msg_[0-9a-f]{32}", "msg_8f0000000000000000000000000000a1"),
        "name" => non_blank_line(TEXT_CHARS_MAX),
        "key" => non_blank_line(KEY_CHARS_MAX),
        "email" if is(&routes::ACCOUNT_SEARCH) => email_constraint(),
        "status" if is(&routes::ORGANIZATIONS) => {
            one_of(OrganizationStatus::ALL.map(OrganizationStatus::name))
        }
        "state" if is(&routes::SUPPORT) => one_of(ConversationStatus::ALL.iter().map(|state| state.as_str())),
        "x-hold-token" | "x-order-token" | "x-ticket-token" | "x-conversation-token" => token_constraint(),
        "If-Match" => matching_pattern(r#"(\*|(W/)?"[0-9]+(-[0-9a-f]+)?")"#, "\"1\""),
        _any_text => return None,
    })
}

/// Performance ids that are separated by commas. Each is followed by the pattern `suffix`.
fn performance_list(suffix: &str) -> Value {
    let prefix = PerformanceId::PREFIX;
    let entry = format!("{prefix}{ID_SUFFIX_PATTERN}{suffix}");
    matching_pattern(&format!("{entry}(,{entry})*"), &format!("{prefix}01kc0000000000000000000000"))
}

fn integer_range(range: RangeInclusive<usize>) -> Value {
    combine_constraints(json!({"type": "integer"}), number_range(range))
}

/// Returns the constraint on `{id}` in a path.
fn path_id_constraint(path: &str) -> Option<Value> {
    let resource = path.trim_start_matches("/v1/");
    Some(match resource.split('/').next().unwrap_or_default() {
        "accounts" if path.contains("follows") => non_blank_line(PERFORMER_CHARS_MAX),
        "accounts" => matching_pattern(&format!("(me|{}{ID_SUFFIX_PATTERN})", AccountId::PREFIX), "me"),
        "sessions" => matching_pattern("ses_[0-9a-f]{32}", "ses_0197f3a0b2c44d5e8f90a1b2c3d4e5f6"),
        "events" | "movies" => prefixed_id(EventId::PREFIX),
        "venues" | "theaters" => prefixed_id(VenueId::PREFIX),
        "organizations" => prefixed_id(OrganizationId::PREFIX),
        "halls" => prefixed_id(HallId::PREFIX),
        "performances" | "card-products" => prefixed_id(PerformanceId::PREFIX),
        "packages" => prefixed_id(PackageId::PREFIX),
        "price-lists" => prefixed_id(PriceListId::PREFIX),
        "gift-cards" => prefixed_id(marquee_ledger::ids::CardId::PREFIX),
        "tills" => prefixed_id(TillId::PREFIX),
        "allotments" => prefixed_id(AllotmentId::PREFIX),
        "holds" | "reservations" => prefixed_id(HoldId::PREFIX),
        "bookings" => prefixed_id(OrderId::PREFIX),
        "customers" => {
            let [order, package, renewal] =
                [OrderId::PREFIX, PackageId::PREFIX, marquee_ledger::RenewalId::PREFIX]
                    .map(|prefix| format!("{prefix}{ID_SUFFIX_PATTERN}"));
            matching_pattern(&format!("({order}|{package}\\.{renewal})"), "ord_01kc0000000000000000000000")
        }
        "tickets" => prefixed_id(TicketId::PREFIX),
        "support" => prefixed_id(ConversationId::PREFIX),
        "webhook-endpoints" => matching_pattern("whe_[0-9a-f]{32}", "whe_0197f3a0b2c44d5e8f90a1b2c3d4e5f6"),
        "cluster" if resource.starts_with("cluster/conflicts/") => prefixed_id(OrderId::PREFIX),
        "cluster" if resource.starts_with("cluster/groups/") => matching_pattern("g?[0-9]{1,9}", "g1"),
        _names => return None,
    })
}
