//! Which routes are audited, and the names of their actions.

use axum::http::Method;
use marquee_state::organizations::Permission;

use crate::routes;
use crate::routing::{AccessRule, Route};

/// Paths that customers share with sellers and support staff.
const CUSTOMER_DATA_PATHS: [&str; 7] = [
    "/v1/accounts/{id}",
    "/v1/bookings/{id}",
    "/v1/support",
    "/v1/tickets/{id}",
    "/bookings/{id}",
    "/support",
    "/tickets/{id}",
];
/// Paths on which any account can create or join an organization.
const JOINING_PATHS: [&str; 4] = ["/v1/organizations", "/v1/invitations/", "/sell", "/invitations/"];

/// Returns whether a request to the route can create an entry. Tills and doors have their own journal.
pub(crate) fn is_audited(route: &Route) -> bool {
    if route.method.is_safe() {
        return has_personal_data(route) || is_export(route);
    }
    match route.who {
        AccessRule::Organizer | AccessRule::Support | AccessRule::Operator => true,
        AccessRule::Holder | AccessRule::SignedIn => {
            route.permission.is_some() || has_personal_data(route) || is_under(route, &JOINING_PATHS)
        }
        AccessRule::Anyone | AccessRule::Staff => false,
    }
}

fn is_under(route: &Route, prefixes: &[&str]) -> bool {
    prefixes.iter().any(|prefix| route.path.starts_with(*prefix))
}

fn has_personal_data(route: &Route) -> bool {
    if route.who == AccessRule::Anyone || route.index == routes::SUPPORT_WAITING.index {
        return false;
    }
    let others = [&routes::OFFICE_BOOKINGS, &routes::DOOR_NAMES, &routes::VENUE_CONFLICTS];
    route.who == AccessRule::Support
        || matches!(
            route.permission,
            Some(
                Permission::ViewOrders
                    | Permission::EditOrders
                    | Permission::Refund
                    | Permission::SettleBalances
            )
        )
        || is_under(route, &CUSTOMER_DATA_PATHS)
        || others.iter().any(|other| other.index == route.index)
}

/// Returns whether the route downloads personal data in bulk, which is recorded for members too.
pub(super) fn is_export(route: &Route) -> bool {
    (route.path.ends_with(".csv") || route.path.ends_with(".xlsx"))
        && (has_personal_data(route)
            || route.who == AccessRule::Operator
            || route.permission == Some(Permission::ViewAuditLog))
}

pub(super) fn is_page(route: &Route) -> bool {
    !route.path.starts_with("/v1/")
}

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
        if is_export(route) { "export" } else { "view" }
    } else if let Some(verb) = form_verb {
        words.pop();
        verb
    } else if route.method == Method::DELETE {
        "delete"
    } else if route.method != Method::POST || route.path.ends_with('}') {
        "update"
    } else if is_page(route) {
        "submit"
    } else {
        "create"
    };
    words.push(verb);
    words.join(".")
}

#[cfg(test)]
mod tests {
    use super::*;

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
            assert!(is_audited(route), "{route:?}");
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
            assert!(!is_audited(route), "{route:?}");
        }
    }
}
