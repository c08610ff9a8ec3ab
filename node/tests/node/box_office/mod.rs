//! Tests of the box office: its staff, tills, phone orders, branches and reports.

mod account_email;
mod assignments;
mod back_office;
mod baskets;
pub(crate) mod branches;
pub(crate) mod credentials;
mod devices;
pub(crate) mod emails;
mod exchanges;
mod gift_card_controls;
mod invoices;
mod offline;
mod order_pages;
mod order_search;
mod phone_orders;
mod prices;
mod purchase_lookup;
mod reports;
mod returns;
mod seat_kinds;
mod statements;
mod tills;

use std::net::SocketAddr;
use std::time::Duration;

use marquee_config::Settings;
use marquee_ledger::{OfficeId, PerformanceId};
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::fixtures::sales_fixture::{HoldTerms, ORGANIZER, PASSWORD, SalesFixture};
use crate::fixtures::test_cluster::with_timeout;
use crate::fixtures::test_node::{self, TestResponse, build_request};

/// An API client with a bearer token for one node.
#[derive(Clone)]
pub(crate) struct OfficeClient {
    pub(crate) at: SocketAddr,
    pub(crate) bearer: String,
}

impl OfficeClient {
    pub(crate) async fn send_with_key(
        &self,
        key: Option<&str>,
        method: &str,
        path: &str,
        body: Value,
    ) -> TestResponse {
        let headers = [("authorization", self.bearer.as_str()), ("idempotency-key", key.unwrap_or_default())];
        let headers = headers.into_iter().filter(|(_name, value)| !value.is_empty());
        let request = headers
            .fold(build_request(method, &format!("/v1/{path}")), |request, (name, value)| {
                request.header(name, value)
            });
        test_node::send(
            self.at,
            test_node::with_json_body(
                request,
                &if body.is_null() { String::new() } else { body.to_string() },
            ),
        )
        .await
    }

    pub(crate) async fn send(&self, method: &str, path: &str, body: Value) -> TestResponse {
        self.send_with_key(None, method, path, body).await
    }

    pub(crate) async fn send_ok(&self, method: &str, path: &str, body: Value) -> Value {
        let answer = self.send(method, path, body).await;
        assert!(answer.status.is_success(), "{method} {path}: {answer:?}");
        if answer.body.is_empty() { Value::Null } else { answer.json() }
    }

    pub(crate) async fn post(&self, path: &str, body: Value) -> Value {
        self.send_ok("POST", path, body).await
    }

    pub(crate) async fn get(&self, path: &str) -> Value {
        self.send_ok("GET", path, Value::Null).await
    }

    /// Polls `path` until the value at the JSON pointer equals `wanted`.
    pub(crate) async fn poll_until(&self, path: &str, pointer: &str, wanted: Value) {
        with_timeout(&format!("{pointer} of {path} is {wanted}"), async {
            while self.send("GET", path, Value::Null).await.json().pointer(pointer) != Some(&wanted) {
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        })
        .await;
    }

    pub(crate) fn anonymous(&self) -> Self {
        Self { at: self.at, bearer: String::new() }
    }

    pub(crate) fn with_key(&self, given: &Value) -> Self {
        Self { at: self.at, bearer: format!("Bearer {}", expect_str(&given["key"])) }
    }

    /// Adds a device to an office and redeems its setup code.
    pub(crate) async fn set_up_device(&self, office: OfficeId, member: Value) -> Self {
        let member = self.post(&format!("offices/{office}/members"), member).await;
        self.with_key(
            &self
                .anonymous()
                .post(&format!("offices/{office}/keys"), json!({"code": member["setup"]["code"]}))
                .await,
        )
    }

    pub(crate) async fn add_clerk(&self, office: OfficeId) {
        self.post(
            &format!("offices/{office}/members"),
            json!({"name": "Kim", "duty": "clerk", "password": PASSWORD}),
        )
        .await;
    }

    /// Signs in as the clerk and opens the first till.
    pub(crate) async fn begin_shift(&self, office: OfficeId) -> Self {
        let shift = json!({"name": " kim", "password": PASSWORD});
        let clerk = self.with_key(&self.anonymous().post(&format!("offices/{office}/shifts"), shift).await);
        clerk.post(&till_path(office, "/opening"), json!({"currency": "USD", "float": 10_000})).await;
        clerk
    }

    pub(crate) async fn sell(&self, office: OfficeId, performance: PerformanceId, quantity: u8) -> Value {
        self.post(
            &till_path(office, "/trades"),
            json!({"sale": best_seats_sale(performance, quantity), "tender": "cash"}),
        )
        .await["booking"]
            .take()
    }

    /// Submits a scan and returns its verdict. The fixtures' performances are days away, so a scan that names none is
    /// repeated at a door for its ticket's performance.
    pub(crate) async fn check_in(&self, mut scan: Value) -> Value {
        let verdict = self.post("checkins", scan.clone()).await;
        if verdict["reason"] != "other_date" || scan.get("performance_ids").is_some() {
            return verdict;
        }
        scan["performance_ids"] = json!([verdict["ticket"]["performance_id"]]);
        self.post("checkins", scan).await
    }

    /// Like [`check_in`](Self::check_in), and returns the reason for refusal if there is one, otherwise the result.
    pub(crate) async fn scan(&self, scan: Value) -> String {
        let verdict = self.check_in(scan).await;
        expect_str(verdict.get("reason").unwrap_or(&verdict["result"])).to_owned()
    }
}

/// Sets up a performance on sale with its box office, its organizer and a clerk at an open till.
pub(crate) async fn set_up_box_office(
    settings: Settings,
) -> (SalesFixture, OfficeId, OfficeClient, OfficeClient) {
    let show = SalesFixture::open_with(HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, settings).await;
    let (office, organizer, clerk) = open_till(&show).await;
    (show, office, organizer, clerk)
}

/// Returns the venue's box office, its organizer and a clerk at an open till.
pub(crate) async fn open_till(show: &SalesFixture) -> (OfficeId, OfficeClient, OfficeClient) {
    let organizer =
        OfficeClient { at: show.house.address, bearer: show.bearer(ORGANIZER, &[Role::Organizer]) };
    let office = show.performance.office();
    organizer.add_clerk(office).await;
    let clerk = organizer.begin_shift(office).await;
    (office, organizer, clerk)
}

pub(crate) fn till_path(office: OfficeId, rest: &str) -> String {
    format!("tills/{}{rest}", office.till(1))
}

pub(crate) fn best_seats_sale(performance: PerformanceId, quantity: u8) -> Value {
    json!({"performance_id": performance, "selection": {"best_available": {"quantity": quantity}}, "name": "Zoë Müller"})
}

pub(crate) fn expect_str(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value} is not a string"))
}
