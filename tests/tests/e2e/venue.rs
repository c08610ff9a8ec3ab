//! A small venue put on sale through the API.

use serde_json::{Value, json};

use crate::client::Client;

/// A performance on sale.
pub(crate) struct TestVenue {
    pub(crate) venue: String,
    pub(crate) performance: String,
}

/// Number of seats in the hall.
pub(crate) const SEAT_COUNT: usize = 400;

impl TestVenue {
    /// Puts a performance on sale in a hall with twenty rows of twenty seats.
    pub(crate) async fn open(organizer: &Client) -> Self {
        Self::open_with_price(organizer, 4_500).await
    }

    /// Like `open`, with a price in cents.
    pub(crate) async fn open_with_price(organizer: &Client, amount: u32) -> Self {
        let venue = json!({
            "name": "Small House", "kind": "theater", "address": "1 Side Street", "city": "Chicago",
            "region": "IL", "country": "US", "zip": "60601", "time_zone": "America/Chicago"
        });
        let venue = resource_id(&organizer.post("/v1/venues", &venue).await.expect_status(201));
        let hall = json!({"name": "Main", "seat_map": {
            "price_categories": [{"key": "standard", "name": "Standard", "color": "#2f6fed"}],
            "sections": [{"key": "stalls", "name": "Stalls", "price_category": "standard", "blocks": [
                {"rows": "1-20", "seats": 20, "at": [0, 4]}
            ]}]
        }});
        let hall = resource_id(
            &organizer.post(&format!("/v1/venues/{venue}/halls"), &hall).await.expect_status(201),
        );
        let event = json!({"kind": "theatre", "title": "The Rehearsal"});
        let event = resource_id(&organizer.post("/v1/events", &event).await.expect_status(201));
        let performance = json!({
            "event_id": event, "hall_id": hall, "starts_at": "2099-05-01T19:30", "currency": "USD",
            "prices": [{"category": "standard", "amount": amount}]
        });
        let performance =
            resource_id(&organizer.post("/v1/performances", &performance).await.expect_status(201));
        Self { venue, performance }
    }

    /// Counts the seats that have the given status.
    pub(crate) async fn count_seats(&self, client: &Client, status: &str) -> usize {
        let map =
            client.get(&format!("/v1/performances/{}/seats", self.performance)).await.expect_status(200);
        let seats = map["seats"].as_array().unwrap();
        assert_eq!(seats.len(), SEAT_COUNT);
        seats.iter().filter(|seat| seat["status"] == status).count()
    }

    /// Returns the ids of the first `count` free seats.
    pub(crate) async fn free_seat_ids(&self, client: &Client, count: usize) -> Vec<String> {
        let map =
            client.get(&format!("/v1/performances/{}/seats", self.performance)).await.expect_status(200);
        let seats = map["seats"].as_array().unwrap();
        let free = seats.iter().filter(|seat| seat["status"] == "free");
        let ids: Vec<_> = free.take(count).map(|seat| seat["id"].as_str().unwrap().to_owned()).collect();
        assert_eq!(ids.len(), count, "not enough free seats");
        ids
    }

    /// Holds the best available seats and returns the hold.
    pub(crate) async fn hold(&self, client: &Client, quantity: u32) -> Value {
        let body = json!({"best_available": {"quantity": quantity}});
        client.post(&format!("/v1/performances/{}/holds", self.performance), &body).await.expect_status(201)
    }
}

/// Builds the request body that orders a hold with the given test card.
pub(crate) fn order_body(hold: &Value, card: &str) -> Value {
    json!({
        "hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": card},
        "email": "guest@example.org", "name": "Gail Guest"
    })
}

/// Returns the id of a created resource.
pub(crate) fn resource_id(made: &Value) -> String {
    made["id"].as_str().unwrap_or_else(|| panic!("the response has no id: {made}")).to_owned()
}
