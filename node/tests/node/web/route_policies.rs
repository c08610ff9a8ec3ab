//! Invariants of the route table's policy columns, and their effect on requests.

use marquee_cluster::load::WorkClass;
use marquee_http::routes;
use marquee_http::routing::{AccessRule, Auditing, Caching, RouteFlag, Shedding};
use marquee_state::accounts::Role;
use serde_json::json;

use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};

#[test]
fn only_public_reads_are_cached_or_indexed() {
    for route in routes::ALL.iter().filter(|route| route.who != AccessRule::Anyone || !route.method.is_safe())
    {
        assert_eq!(route.policy().caching, Caching::NoStore, "{route:?}");
        assert!(!route.has(RouteFlag::Indexed), "{route:?}");
    }
}

#[test]
fn kinds_and_flags_fit_their_routes() {
    for route in routes::ALL {
        assert!(route.is_api() || !route.path.starts_with("/v1/"), "{route:?}");
        assert!(!route.has(RouteFlag::GuestForm) || route.who == AccessRule::Anyone, "{route:?}");
        assert!(!route.has(RouteFlag::OwnData) || route.who == AccessRule::Organizer, "{route:?}");
        assert_eq!(route.has(RouteFlag::Xlsx), route.path.contains(".xlsx"), "{route:?}");
        assert!(!route.has(RouteFlag::AnyKey) || route.method.is_safe(), "{route:?}");
        let is_for_guests = route.is_api() && matches!(route.who, AccessRule::Anyone | AccessRule::Holder);
        assert!(!route.has(RouteFlag::Website) || is_for_guests, "{route:?}");
    }
}

#[test]
fn privileged_changes_and_support_reads_are_audited() {
    for route in routes::ALL {
        let is_read = route.method.is_safe();
        let is_privileged = route.who.required_role().is_some()
            || (route.permission.is_some() && route.who != AccessRule::Staff);
        let fits = match route.policy().auditing {
            Auditing::Off => route.who != AccessRule::Support && (is_read || !is_privileged),
            Auditing::Change(_) | Auditing::Import(_) => !is_read,
            Auditing::Read(_) | Auditing::Export(_) => is_read,
        };
        assert!(fits, "{route:?}");
    }
}

#[test]
fn purchases_till_sales_and_scans_are_not_audited() {
    for route in [
        &routes::BOOKINGS,
        &routes::PAGE_HOLD,
        &routes::PAGE_CHECKOUT_POST,
        &routes::TILL_TRANSACTIONS,
        &routes::CHECKINS,
    ] {
        assert_eq!(route.policy().auditing, Auditing::Off, "{route:?}");
    }
}

#[test]
fn buyers_tills_and_doors_are_never_shed() {
    for route in routes::ALL {
        let fits = match route.policy().shedding {
            Shedding::Never | Shedding::Order => true,
            Shedding::Report => {
                route.method.is_safe() && !matches!(route.who, AccessRule::Holder | AccessRule::Staff)
            }
            Shedding::Browse | Shedding::SignUp | Shedding::Hold => route.who == AccessRule::Anyone,
        };
        assert!(fits, "{route:?}");
    }
    for route in [
        &routes::HEALTH,
        &routes::WEBHOOK,
        &routes::SESSIONS_POST,
        &routes::TICKET_KEYS,
        &routes::PERFORMANCE_SEATS,
        &routes::EVENT_SEATS,
        &routes::PAGE_DOOR,
        &routes::PAGE_TILL,
        &routes::ASSET,
    ] {
        assert_eq!(route.work_class(), None, "{route:?}");
    }
    for route in [&routes::PAGE_EVENTS, &routes::PAGE_EVENT, &routes::SEARCH, &routes::EVENTS] {
        assert_eq!(route.work_class(), Some(WorkClass::Browsing), "{route:?}");
    }
}

#[test]
fn passes_documents_and_spreadsheets_cost_the_same() {
    for route in routes::ALL {
        let has_any = |parts: &[&str]| parts.iter().any(|part| route.path.contains(part));
        if route.who == AccessRule::Staff {
            // A clerk's successful request is credited back as one request.
            assert_eq!(route.cost(), 1, "{route:?}");
        } else if has_any(&[".csv", ".xlsx"]) {
            assert_eq!((route.cost(), route.policy().shedding), (4, Shedding::Report), "{route:?}");
        } else if has_any(&[".pdf", ".pkpass", "/passes/", "/wallets/", "/google-wallet"]) {
            assert_eq!(route.cost(), 4, "{route:?}");
        } else {
            assert!(matches!(route.cost(), 1 | 4), "{route:?}");
        }
    }
}

#[tokio::test]
async fn overloaded_node_sheds_reports_and_serves_holds() {
    let fixture = SalesFixture::open().await;
    let bearer = fixture.bearer(ORGANIZER, &[Role::Organizer]);
    let headers = [("authorization", bearer.as_str())];
    assert_eq!(fixture.get("/v1/customers", &headers).await.status, 200);

    fixture.house.app.replica.context().load.shed_up_to(Some(WorkClass::Browsing));
    for path in ["/v1/customers", "/v1/analytics", "/v1/accounting/journal"] {
        fixture.get(path, &headers).await.assert_problem(503, "overloaded");
    }
    assert_eq!(fixture.get("/organizer/customers.csv", &headers).await.status, 503);
    let one_seat = json!({"best_available": {"quantity": 1}});
    assert_eq!(fixture.post(&fixture.performance_path("holds"), &[], &one_seat).await.status, 201);
    fixture.close().await;
}
