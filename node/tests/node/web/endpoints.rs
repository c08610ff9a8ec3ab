//! Checks that the API serves every operation that `docs/requirements.md` requires.

use crate::fixtures::test_node::TestNode;

/// Each required operation and the routes that implement it.
const ENDPOINTS: &[(&str, &[(&str, &str)])] = &[
    ("Sign up", &[("post", "/v1/accounts")]),
    ("Sign in", &[("post", "/v1/sessions")]),
    ("Sign out", &[("delete", "/v1/sessions/current")]),
    ("Read or delete an account", &[("get", "/v1/accounts/{id}"), ("delete", "/v1/accounts/{id}")]),
    ("List movies", &[("get", "/v1/movies")]),
    (
        "Read a movie's details and seats",
        &[("get", "/v1/movies/{id}/details"), ("get", "/v1/movies/{id}/seats")],
    ),
    ("List events", &[("get", "/v1/events")]),
    (
        "Read an event's details and seats",
        &[
            ("get", "/v1/events/{id}/details"),
            ("get", "/v1/events/{id}/seats"),
            ("get", "/v1/performances/{id}/seats"),
        ],
    ),
    ("Find theaters by postal code", &[("get", "/v1/theaters"), ("get", "/v1/venues")]),
    ("List a theater's movies", &[("get", "/v1/theaters/{id}/movies")]),
    ("Search, and read the feed", &[("get", "/v1/search"), ("get", "/v1/suggest"), ("get", "/v1/feed")]),
    ("Book tickets", &[("post", "/v1/events/{id}/bookings"), ("post", "/v1/bookings")]),
    ("Cancel a booking", &[("post", "/v1/bookings/{id}/cancellation")]),
    ("Refund a booking", &[("post", "/v1/bookings/{id}/refunds")]),
    ("Create a movie or an event", &[("post", "/v1/movies"), ("post", "/v1/events")]),
    ("Create several events at once", &[("post", "/v1/events/batch")]),
    ("Rate an event", &[("get", "/v1/events/{id}/reviews"), ("put", "/v1/events/{id}/reviews/mine")]),
    ("Contact support", &[("post", "/v1/support"), ("post", "/v1/support/{id}/messages")]),
    ("List notifications", &[("get", "/v1/notifications")]),
    ("Ask to be notified about a movie", &[("post", "/v1/movies/{id}/notify")]),
    (
        "Follow an event, venue or performer",
        &[("get", "/v1/accounts/me/follows"), ("put", "/v1/accounts/me/follows/{kind}/{id}")],
    ),
    ("Read sales figures", &[("get", "/v1/analytics")]),
];

#[tokio::test]
async fn every_required_operation_is_served() {
    let house = TestNode::start().await;
    let document = house.get("/openapi.json").await.json();
    let page = include_str!("../../../../docs/requirements.md");
    for (name, routes) in ENDPOINTS {
        for (method, path) in *routes {
            let operation = &document["paths"][*path][*method];
            assert!(operation["summary"].is_string(), "{name} maps to {method} {path}, which is not served");
        }
        assert!(page.contains(&format!("\n| {name} |")), "the documentation does not list {name}");
    }
    house.close().await;
}
