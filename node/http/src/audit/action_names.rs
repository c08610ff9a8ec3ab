//! The names of audited actions.

use axum::http::Method;

use crate::routing::{Auditing, Route};

/// Returns the action's name: the path's fixed segments, followed by a verb. Pages use the API's nouns.
pub(super) fn action_name(route: &Route) -> String {
    let mut words: Vec<&str> = route
        .path
        .split('/')
        .filter(|segment| {
            !matches!(*segment, "" | "v1" | "organizer" | "operator") && !segment.starts_with('{')
        })
        .map(|segment| match segment.split('.').next().unwrap_or(segment) {
            "orders" => "bookings",
            "letters" => "emails",
            "webhooks" => "webhook-endpoints",
            word => word,
        })
        .collect();
    if words.starts_with(&["support", "bookings"]) {
        words.remove(0);
    }
    let form_verb = match words.last().copied() {
        Some("new") => Some("create"),
        Some("edit") => Some("update"),
        Some("deletion") => Some("delete"),
        _ => None,
    };
    let verb = if route.method.is_safe() {
        if route.policy().auditing == Auditing::Export { "export" } else { "view" }
    } else if let Some(verb) = form_verb {
        words.pop();
        verb
    } else if route.method == Method::DELETE {
        "delete"
    } else if route.method != Method::POST || route.path.ends_with('}') {
        "update"
    } else if route.is_api() {
        "create"
    } else {
        "submit"
    };
    words.push(verb);
    words.join(".")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::routes;

    #[test]
    fn privileged_routes_have_readable_actions() {
        for (route, action) in [
            (&routes::ORGANIZATION_MEMBER_PUT, "organizations.members.update"),
            (&routes::VENUE_DELETE, "venues.delete"),
            (&routes::ORGANIZER_VENUE_DELETION, "venues.delete"),
            (&routes::ORGANIZER_VENUE_POST, "venues.update"),
            (&routes::BOOKING_REFUNDS, "bookings.refunds.create"),
            (&routes::SUPPORT_ORDER, "bookings.view"),
            (&routes::ORGANIZER_EVENT_ORDERS_TABLE, "events.bookings.export"),
            (&routes::OFFICE_MEMBERS_POST, "offices.members.create"),
        ] {
            assert_ne!(route.policy().auditing, Auditing::Off, "{route:?}");
            assert_eq!(action_name(route), action);
        }
    }

    #[test]
    fn purchases_till_sales_and_scans_are_not_audited() {
        for route in [
            &routes::BOOKINGS,
            &routes::PAGE_HOLD,
            &routes::PAGE_CHECKOUT_POST,
            &routes::TILL_TRADES,
            &routes::CHECKINS,
        ] {
            assert_eq!(route.policy().auditing, Auditing::Off, "{route:?}");
        }
    }
}
