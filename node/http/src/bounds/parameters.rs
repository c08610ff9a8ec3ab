//! Constraints on path, query and header parameters.

use std::ops::RangeInclusive;

use marquee_ledger::ids::{
    AccountId, AllotmentId, ConversationId, EventId, HallId, HoldId, OrderId, PerformanceId, TicketId,
    TillId, VenueId,
};
use marquee_search::document::Kind;
use marquee_search::query::{LIMIT_MAX as RESULTS_MAX, RADIUS_KM_MAX as SEARCH_KM_MAX};
use marquee_search::text::TEXT_CHARS_MAX as SEARCH_CHARS_MAX;
use marquee_state::accounts::follows::PERFORMER_CHARS_MAX;
use marquee_state::accounts::lists::LIST_NAME_CHARS_MAX;
use marquee_state::catalog::EventKind;
use marquee_state::catalog::checks::{KEY_CHARS_MAX, TEXT_CHARS_MAX};
use marquee_state::catalog::entity::Aid;
use marquee_state::support::State;
use serde_json::{Value, json};

use super::{ID_DIGITS, id, like, line, line_or_none, number, one_of, some_of, token, with};
use crate::extract::PAGE_ITEMS;
use crate::office::fields::NAME_CHARS_MAX;
use crate::search::{FEED_ITEMS, FEED_KM};
use crate::venues::RADIUS_KM_MAX;
use crate::{cluster, payments, routes};

/// Returns the constraint on parameter `name` of `path`, or `None` if any text is allowed.
pub(super) fn of(path: &str, name: &str) -> Option<Value> {
    let is = |route: &crate::routing::Route| route.path == path;
    let is_search = is(&routes::SEARCH);
    Some(match name {
        "id" => return named(path),
        "kind" if is(&routes::FOLLOW_PUT) => one_of(["event", "venue", "performer"]),
        "kind" if is_search => some_of(Kind::ALL.iter().map(|kind| kind.word())),
        "kind" if path.contains("/movies") => one_of([EventKind::Movie.word()]),
        "kind" => one_of(EventKind::ALL.iter().map(|kind| kind.word())),
        "limit" if is_search => integer(1..=RESULTS_MAX),
        "limit" if is(&routes::WHATS_NEXT) => integer(FEED_ITEMS),
        "limit" if is(&routes::VENUE_CONFLICTS) => integer(cluster::CONFLICTS),
        "limit" => integer(PAGE_ITEMS),
        "delivery" => like("whd_[0-9a-f]{32}", "whd_0197f3a0b2c44d5e8f90a1b2c3d4e5f6"),
        "days" => integer(payments::DAYS),
        "after" if is(&routes::PAYMENTS_RECONCILIATION) => like("[A-Za-z0-9_]+", "evt_1"),
        "venues" => integer(0..=cluster::VENUES_MAX),
        // Search cursors and list cursors are both base64url.
        "cursor" => like("[A-Za-z0-9_-]+", "kgcB"),
        "after" | "order_id" => id(OrderId::PREFIX),
        "performance_id" if path.starts_with("/v1/offices/") => id(PerformanceId::PREFIX),
        "list" => line(LIST_NAME_CHARS_MAX),
        "gate" => line_or_none(NAME_CHARS_MAX),
        "event" => id(EventId::PREFIX),
        "organizer" => id(AccountId::PREFIX),
        "radius_km" if is_search => {
            json!({"type": "number", "exclusiveMinimum": 0, "maximum": SEARCH_KM_MAX})
        }
        "radius_km" if is(&routes::WHATS_NEXT) => with(json!({"type": "number"}), number(FEED_KM)),
        "radius_km" => with(json!({"type": "number"}), number(0.0..=RADIUS_KM_MAX)),
        "point" | "near" => {
            let degrees = |most: &str| format!(r"[+-]?({most}(\.0+)?|DEGREES(\.[0-9]+)?)");
            let (lat, lon) = (degrees("90"), degrees("180"));
            let lat = lat.replace("DEGREES", "[0-8]?[0-9]");
            let lon = lon.replace("DEGREES", "(1[0-7][0-9]|[0-9]?[0-9])");
            like(&format!("{lat},{lon}"), "40.7,-74.0")
        }
        // Analytics are reported by day.
        "from" | "to" if is(&routes::ANALYTICS) => json!({"format": "date"}),
        "from" | "to" => json!({
            "type": null,
            "anyOf": [{"type": "string", "format": "date"}, {"type": "string", "format": "date-time"}],
        }),
        "q" if is_search || is(&routes::SUGGEST) => json!({"maxLength": SEARCH_CHARS_MAX}),
        "price_max" => like(r"[0-9]{1,12}(\.[0-9]{1,2})?", "49.50"),
        "currency" => like("[A-Za-z]{3}", "USD"),
        "available" | "facets" => json!({"type": "boolean"}),
        "accessibility" => some_of(["wheelchair"].into_iter().chain(Aid::ALL.iter().map(|aid| aid.word()))),
        "sort" => one_of(["relevance", "date", "distance", "price", "rating"]),
        "size" => one_of(["a4", "home", "receipt"]),
        "message" => like("msg_[0-9a-f]{32}", "msg_8f0000000000000000000000000000a1"),
        "name" => line(TEXT_CHARS_MAX),
        "key" => line(KEY_CHARS_MAX),
        "state" if is(&routes::SUPPORT) => one_of(State::ALL.iter().map(|state| state.word())),
        "x-hold-token" | "x-order-token" | "x-ticket-token" | "x-conversation-token" => token(),
        "If-Match" => like(r#"(\*|(W/)?"[0-9]+(-[0-9a-f]+)?")"#, "\"1\""),
        _any_text => return None,
    })
}

fn integer(range: RangeInclusive<usize>) -> Value {
    with(json!({"type": "integer"}), number(range))
}

/// Returns the constraint on `{id}` in a path.
fn named(path: &str) -> Option<Value> {
    let resource = path.trim_start_matches("/v1/");
    Some(match resource.split('/').next().unwrap_or_default() {
        "accounts" if path.contains("follows") => line(PERFORMER_CHARS_MAX),
        "accounts" => like(&format!("(me|{}{ID_DIGITS})", AccountId::PREFIX), "me"),
        "sessions" => like("ses_[0-9a-f]{32}", "ses_0197f3a0b2c44d5e8f90a1b2c3d4e5f6"),
        "events" | "movies" => id(EventId::PREFIX),
        "venues" | "theaters" => id(VenueId::PREFIX),
        "halls" => id(HallId::PREFIX),
        "performances" => id(PerformanceId::PREFIX),
        "tills" => id(TillId::PREFIX),
        "allotments" => id(AllotmentId::PREFIX),
        "holds" | "reservations" => id(HoldId::PREFIX),
        "bookings" => id(OrderId::PREFIX),
        "tickets" => id(TicketId::PREFIX),
        "support" => id(ConversationId::PREFIX),
        "webhook-endpoints" => like("whe_[0-9a-f]{32}", "whe_0197f3a0b2c44d5e8f90a1b2c3d4e5f6"),
        "cluster" if resource.starts_with("cluster/conflicts/") => id(OrderId::PREFIX),
        "cluster" if resource.starts_with("cluster/groups/") => like("g?[0-9]{1,9}", "g1"),
        _names => return None,
    })
}
