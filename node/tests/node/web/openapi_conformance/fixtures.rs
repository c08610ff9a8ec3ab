//! Fixtures that let each request get as far as validation, and the ids that refer to them.

use axum::http::Request;
use bytes::Bytes;
use http_body_util::Full;
use marquee_ledger::AccountId;
use marquee_ledger::gift_cards::products::CARD_VALUE_MAX;
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::checkout::page::add_performance;
use crate::fixtures::sales_fixture::{ORGANIZER, PASSWORD, SalesFixture};
use crate::fixtures::test_node::TestResponse;
use crate::gift_cards::sales::offer;
use crate::webhooks;
use crate::webhooks::{ENDPOINTS_PATH, MockEndpoint};

/// Concessions per price category, chosen so that the maximum number of prices can be reached.
const CONCESSION_COUNT: usize = 20;

/// A node, an account with all roles, and the resources that requests refer to.
pub(super) struct ApiFixture {
    pub(super) show: SalesFixture,
    account: AccountId,
    venue: Value,
    hall: Value,
    movie: Value,
    /// A performance in `hall` for which nothing is sold.
    performance: Value,
    /// Seat map of the performance in the `show` field, where holds and orders are placed.
    seats: Value,
    hold: Value,
    order: Value,
    card_product: String,
    /// A second performance in the hall of `show.performance`.
    later_performance: String,
    /// Serves the webhook routes. Enabling webhooks in `show` would also let it download images from example URLs.
    webhook_node: SalesFixture,
    receiver: MockEndpoint,
    endpoint: Value,
}

impl ApiFixture {
    pub(super) async fn open() -> Self {
        let show = SalesFixture::without_webhooks().await;
        let person = show.sign_up("ann@example.com", "Ann").await;
        let account = show.get("/v1/accounts/me", &[("authorization", &person)]).await.json();
        let account: AccountId = account["id"].as_str().unwrap().parse().unwrap();
        let operator = show.bearer(account, &Role::ALL);
        let make = async |path: &str, body: Value| {
            let made = show.post(path, &[("authorization", &operator)], &body).await;
            assert_eq!(made.status, 201, "{made:?}");
            made.json()
        };
        let venue = json!({
            "name": "Playhouse", "kind": "theater", "city": "Chicago", "country": "US", "time_zone": "America/Chicago",
        });
        let venue = make("/v1/venues", venue).await;
        let id = |thing: &Value| thing["id"].as_str().unwrap().to_owned();
        let hall = json!({"name": "Main", "seat_map": seat_map_drawing()});
        let hall = make(&format!("/v1/venues/{}/halls", id(&venue)), hall).await;
        let movie = make("/v1/movies", json!({"title": "Nosferatu"})).await;
        let performance = json!({
            "event_id": movie["id"], "hall_id": hall["id"], "starts_at": "2099-12-05T19:30", "currency": "USD",
            "concessions": concession_keys(), "prices": [nth_price(0)],
        });
        let performance = make("/v1/performances", performance).await;
        let order = show.book(&show.hold(&[0]).await, "card_ok").await.json();
        let hold = show.hold(&[1]).await;
        let card_product = offer(&show, &gift_card_product()).await;
        let later = add_performance(&show, &json!({"concessions": ["adult"]})).await;
        let seats = show.seat_map().await;
        let (webhook_node, webhook_bearer) = webhooks::start_node().await;
        let receiver = MockEndpoint::start(Vec::new()).await;
        let endpoint = webhooks::add_endpoint(&webhook_node, &webhook_bearer, &receiver.url).await;
        Self {
            account,
            venue,
            hall,
            movie,
            performance,
            seats,
            hold,
            order,
            card_product,
            later_performance: later.replace("/performances/", ""),
            show,
            webhook_node,
            receiver,
            endpoint,
        }
    }

    pub(super) async fn close(self) {
        self.show.close().await;
        self.webhook_node.close().await;
    }

    /// Returns the OpenAPI document, with the mock receiver as the example of a webhook URL.
    pub(super) async fn document(&self) -> Value {
        let mut document = self.show.get("/openapi.json", &[]).await.json();
        for schema in ["WebhookEndpointForm", "WebhookEndpointPatch"] {
            let example = format!("/components/schemas/{schema}/properties/url/example");
            *document.pointer_mut(&example).unwrap() = json!(self.receiver.url);
        }
        document
    }

    /// Sends a request to the node that serves its route.
    pub(super) async fn send(&self, mut request: Request<Full<Bytes>>) -> TestResponse {
        if !request.uri().path().starts_with(ENDPOINTS_PATH) {
            return self.show.house.send(request).await;
        }
        // On a busy machine, the test outlasts an access token.
        let bearer = self.webhook_node.bearer(ORGANIZER, &[Role::Organizer]);
        request.headers_mut().insert("authorization", bearer.parse().unwrap());
        let response = self.webhook_node.house.send(request).await;
        // Delete each new endpoint, to stay within the limit per organization.
        if response.status == 201 {
            let headers = [("authorization", bearer.as_str())];
            let deleted =
                self.webhook_node.send("DELETE", response.header("location"), &headers, &Value::Null).await;
            assert_eq!(deleted.status, 204, "{deleted:?}");
        }
        response
    }

    /// Returns an `Authorization` value for a new session, because some tested operations end sessions.
    pub(super) fn bearer(&self) -> String {
        self.show.bearer(self.account, &Role::ALL)
    }

    /// Returns the fixture value for a required parameter.
    pub(super) fn parameter_value(&self, path: &str, name: &str) -> Option<Value> {
        let resource = path.trim_start_matches("/v1/").split('/').next().unwrap_or_default();
        Some(match (name, resource) {
            ("kind", "accounts") => json!("performer"),
            ("id", "accounts") if path.contains("follows") => json!("Max Schreck"),
            ("id", "accounts") => json!("me"),
            ("event", "accounts") => self.movie["id"].clone(),
            ("id", "events") => json!(self.show.event.to_string()),
            ("id", "movies") => self.movie["id"].clone(),
            ("id", "venues" | "theaters") => self.venue["id"].clone(),
            ("id", "halls") => self.hall["id"].clone(),
            ("id", "performances")
                if path.contains("seats")
                    || ["holds", "kills", "guests", "capacity"].iter().any(|end| path.ends_with(end)) =>
            {
                json!(self.show.performance.to_string())
            }
            ("id", "performances") => self.performance["id"].clone(),
            ("id", "offices") => json!(self.show.performance.office()),
            ("id", "tills") => json!(self.show.performance.office().till(1)),
            ("number", _) => json!(1),
            ("id", "card-products") if path.ends_with("holds") => json!(self.card_product),
            ("id", "holds") => self.hold["id"].clone(),
            ("id", "bookings") => self.order["id"].clone(),
            ("id", "tickets") => self.order["tickets"][0]["id"].clone(),
            ("id", "webhook-endpoints") => self.endpoint["id"].clone(),
            ("id", _) => json!("1"),
            ("gateway", _) => json!("sandbox"),
            ("If-Match", _) => json!("*"),
            ("cursor", _) => Value::Null,
            _others => return None,
        })
    }

    /// Returns the fixture value for a schema or for one of its fields.
    pub(super) fn schema_value(&self, of: &str) -> Option<Value> {
        let seats = &self.seats["seats"];
        Some(match of {
            "AccountPatch" => json!({"current_password": PASSWORD}),
            "AccountPatch/current_password" => json!(PASSWORD),
            "Deletion" => json!({"current_password": "another"}),
            "EventForm" | "NewEventForm" => json!({"kind": "movie", "title": "Nosferatu"}),
            "VenueForm" => json!({
                "kind": "theater", "name": "Fox", "city": "Oakland", "country": "US", "time_zone": "America/Los_Angeles",
            }),
            "Drawing" => seat_map_drawing(),
            "PerformanceForm" => json!({
                "event_id": self.movie["id"], "hall_id": self.hall["id"], "starts_at": "2099-12-05T19:30",
                "currency": "USD", "concessions": concession_keys(), "prices": [nth_price(0)],
            }),
            "PriceForm" | "TermsPriceForm" => nth_price(0),
            "PartialTermsForm" | "UntaxedTermsForm" => json!({"currency": "USD", "prices": [nth_price(0)]}),
            "PerformanceTermsForm" => json!({"overrides": self.schema_value("PartialTermsForm")}),
            "PerformanceForm/concessions" => json!(concession_keys()),
            "PercentValue" => json!("19"),
            "TierForm" => json!({"name": "Early bird", "hours_before": 24, "percent_off": "10"}),
            "PriceForm/category" => json!("c0"),
            "PriceForm/concession" => json!("k0"),
            "SeatWish" | "SeatWish/seat" | "SeatWish/id" => seats[2]["id"].clone(),
            "Selection" | "HoldForm" => json!({"seats": [seats[2]["id"]]}),
            "CompForm" => json!({"seats": [seats[5]["id"]], "email": "ada@example.com", "reason": "Press"}),
            "GuestErasureForm" => json!({"email": "nobody@example.com"}),
            "ScanResetForm" => json!({"before": "2000-01-01T00:00:00Z"}),
            "GuestListForm" => json!({"guests": [self.nth_value("GuestForm", 0)]}),
            "CardProductForm" => gift_card_product(),
            "Basket" => json!({"holds": [self.nth_value("BasketHold", 0)], "payment": {"method": "card_ok"}}),
            "PackageForm" => json!({
                "name": "Fridays", "performance_ids": [self.show.performance, self.later_performance],
                "prices": [{"category": "best", "concession": "adult", "amount": 6_000}],
            }),
            "TillBasketSaleForm" => json!({"tickets": [self.schema_value("SaleForm")]}),
            "TillPaymentLinkForm" => {
                json!({"sale": {"tickets": [self.schema_value("SaleForm")], "name": "Eve", "email": "eve@example.com"}})
            }
            "RepetitionForm" => {
                json!({"from": "2099-03-01", "until": "2099-03-01", "times": ["10:00"], "shares_hall": true})
            }
            "CardHoldForm" => json!({"amount": 1000}),
            "PromoCodeForm" => json!({"code": "SPRING", "percent_off": "20"}),
            "AreaPlaces" => json!({"area": self.seats["areas"][0]["id"], "quantity": 1}),
            "Purchase" => json!({
                "performance_id": self.show.performance.to_string(), "seats": [seats[3]["id"]],
                "payment": {"method": "card_ok"},
            }),
            "Booking" => json!({
                "hold_id": self.hold["id"], "hold_token": self.hold["token"], "payment": {"method": "card_ok"},
            }),
            "ExchangeForm" => json!({"selection": self.schema_value("Selection")}),
            "PaymentWish/gateway" => json!("sandbox"),
            "KillForm/seats[]" | "ReviveForm/seats[]" => seats[4]["id"].clone(),
            "Cancellation/tickets[]" | "ExchangeForm/tickets[]" => self.order["tickets"][0]["id"].clone(),
            "RefundSettlement" => json!({"action": "retry", "reason": "The card was replaced"}),
            "MemberForm" => json!({"name": "Kim", "duty": "clerk", "password": PASSWORD}),
            "ScanForm" | "UndoScanForm" => json!({"code": self.order["tickets"][0]["code"]}),
            "SaleForm" => {
                json!({"performance_id": self.show.performance, "selection": self.schema_value("Selection")})
            }
            "TradeForm" => {
                json!({"sale": self.schema_value("SaleForm"), "tender": "cash", "card": 1, "note": "School"})
            }
            "AllotmentForm" => json!({"branch_id": self.show.performance.office(), "share": {"percent": 1}}),
            "SectionForm" => nth_section(0),
            "BlockForm" => json!({"rows": "A", "seats": 3, "at": [100, 100]}),
            "PriceRowsForm" => json!({"rows": "A", "price_category": "c0"}),
            "PriceSeatsForm" => json!({"rows": "A", "seats": "1", "price_category": "c0"}),
            "SeatsForm" => json!({"rows": "A", "seats": "1"}),
            "TablesForm" => json!({"labels": "1", "chairs": 4, "at": [50, 50], "columns": 1, "radius": 10}),
            "BowlForm" => json!({
                "first_number": 101, "field": [60, 40], "distance": 5, "rows": "1-2", "sides": [2, 2], "corners": 1,
                "price_long": "c0", "price_short": "c0", "price_corner": "c0",
            }),
            _others => return None,
        })
    }

    /// Returns the `nth` of a series of distinct values of a schema.
    pub(super) fn nth_value(&self, of: &str, nth: usize) -> Option<Value> {
        Some(match of {
            "PriceForm" | "TermsPriceForm" => nth_price(nth),
            "ConcessionForm" | "PartialTermsForm/concessions[]" | "UntaxedTermsForm/concessions[]" => {
                json!(format!("k{nth}"))
            }
            "BasketHold" => json!({"hold_id": format!("hld_01kc{nth:022}")}),
            "GuestForm" => json!({"name": format!("Guest {nth}")}),
            "AddOnRuleForm" => json!({"key": format!("a{nth}"), "name": "Parking", "amount": 500}),
            "QuestionRuleForm" => json!({"key": format!("q{nth}"), "label": "Any allergies?"}),
            "AreaForm" => json!({
                "key": format!("a{nth}"), "name": format!("Area {nth}"), "capacity": 10, "outline": [[0, 0], [9, 0], [9, 9]],
            }),
            "CategoryForm" => nth_category(nth),
            "SectionForm" => nth_section(nth),
            "SeatForm" => json!({"number": (nth + 1).to_string(), "x": nth, "y": -10}),
            _others => return None,
        })
    }

    /// Returns `usual` without the fields that are mutually exclusive with `field`.
    pub(super) fn without_alternatives(&self, of: &str, field: &str, default: &Value) -> Value {
        let alternatives: &[&str] = match of {
            "Selection" | "HoldForm" | "Purchase" | "CompForm" => &["seats", "best_available", "areas"],
            "GuestListForm" => &["guests", "text"],
            "RepetitionForm" => &["times", "interval"],
            "SaleForm" => &["selection", "reservation_id"],
            "TradeForm" => &["sale", "basket"],
            "TillBasketSaleForm" => &["tickets", "packages", "cards"],
            "AllotmentForm" => &["seats", "share"],
            "BlockForm" => &["seats", "seats_by_row", "wedge"],
            _others => &[],
        };
        let mut value = default.clone();
        if alternatives.contains(&field) {
            value.as_object_mut().unwrap().retain(|name, _| !alternatives.contains(&name.as_str()));
        }
        value
    }
}

fn concession_keys() -> Vec<String> {
    (0..CONCESSION_COUNT).map(|nth| format!("k{nth}")).collect()
}

/// Returns a price with a distinct category and concession for each `nth`. The first omits the concession,
/// which defaults to the first one.
fn nth_price(nth: usize) -> Value {
    let category = format!("c{}", nth / CONCESSION_COUNT);
    match nth {
        0 => json!({"category": category, "amount": 1_000}),
        _ => {
            json!({"category": category, "concession": format!("k{}", nth % CONCESSION_COUNT), "amount": 1_000})
        }
    }
}

fn nth_category(nth: usize) -> Value {
    json!({"key": format!("c{nth}"), "name": format!("Category {nth}"), "color": "#336699"})
}

fn nth_section(nth: usize) -> Value {
    json!({
        "key": format!("s{nth}"), "name": format!("Section {nth}"), "price_category": "c0",
        "blocks": [{"rows": "A", "seats": 1, "at": [2 * nth, 5]}],
    })
}

fn seat_map_drawing() -> Value {
    json!({
        "price_categories": (0..25).map(nth_category).collect::<Vec<_>>(),
        "sections": [nth_section(0)],
    })
}

fn gift_card_product() -> Value {
    json!({"name": "Card", "currency": "USD", "gift_card": {"min_amount": 1, "max_amount": CARD_VALUE_MAX}})
}
