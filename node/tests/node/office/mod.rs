//! The box office API.

mod branches;
mod devices;
mod doors;
mod tills;

use std::net::SocketAddr;
use std::time::Duration;

use marquee_config::{ByteSize, PasswordCost, Settings};
use marquee_ledger::{OfficeId, PerformanceId};
use marquee_node::accounts::Role;
use serde_json::{Value, json};

use crate::house::{self, Answer, ask};
use crate::show::{ORGANIZER, PASSWORD, Show, Terms};
use crate::town::guarded;

/// An API client with a bearer token for one node.
#[derive(Clone)]
struct Person {
    at: SocketAddr,
    bearer: String,
}

impl Person {
    async fn keyed(&self, key: Option<&str>, method: &str, path: &str, body: Value) -> Answer {
        let headers = [("authorization", self.bearer.as_str()), ("idempotency-key", key.unwrap_or_default())];
        let headers = headers.into_iter().filter(|(_name, value)| !value.is_empty());
        let request = headers
            .fold(ask(method, &format!("/v1/{path}")), |request, (name, value)| request.header(name, value));
        house::send(
            self.at,
            house::json(request, &if body.is_null() { String::new() } else { body.to_string() }),
        )
        .await
    }

    async fn tries(&self, method: &str, path: &str, body: Value) -> Answer {
        self.keyed(None, method, path, body).await
    }

    async fn does(&self, method: &str, path: &str, body: Value) -> Value {
        let answer = self.tries(method, path, body).await;
        assert!(answer.status.is_success(), "{method} {path}: {answer:?}");
        if answer.body.is_empty() { Value::Null } else { answer.json() }
    }

    async fn posts(&self, path: &str, body: Value) -> Value {
        self.does("POST", path, body).await
    }

    async fn reads(&self, path: &str) -> Value {
        self.does("GET", path, Value::Null).await
    }

    /// Polls `path` until the value at the JSON pointer equals `wanted`.
    async fn awaits(&self, path: &str, pointer: &str, wanted: Value) {
        guarded(&format!("{pointer} of {path} is {wanted}"), async {
            while self.tries("GET", path, Value::Null).await.json().pointer(pointer) != Some(&wanted) {
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        })
        .await;
    }

    fn stranger(&self) -> Self {
        Self { at: self.at, bearer: String::new() }
    }

    fn with_key(&self, given: &Value) -> Self {
        Self { at: self.at, bearer: format!("Bearer {}", text(&given["key"])) }
    }

    /// Adds a device to an office and redeems its setup code.
    async fn sets_up(&self, office: OfficeId, member: Value) -> Self {
        let member = self.posts(&format!("offices/{office}/members"), member).await;
        self.with_key(
            &self
                .stranger()
                .posts(&format!("offices/{office}/keys"), json!({"code": member["setup"]["code"]}))
                .await,
        )
    }

    async fn hires(&self, office: OfficeId) {
        self.posts(
            &format!("offices/{office}/members"),
            json!({"name": "Kim", "duty": "clerk", "password": PASSWORD}),
        )
        .await;
    }

    /// Signs in as the clerk and opens the first till.
    async fn begins_shift(&self, office: OfficeId) -> Self {
        let shift = json!({"name": " kim", "password": PASSWORD});
        let clerk = self.with_key(&self.stranger().posts(&format!("offices/{office}/shifts"), shift).await);
        clerk.posts(&till(office, "/opening"), json!({"currency": "USD", "float": 10_000})).await;
        clerk
    }

    async fn sells(&self, office: OfficeId, performance: PerformanceId, quantity: u8) -> Value {
        self.posts(&till(office, "/trades"), json!({"sale": best(performance, quantity), "tender": "cash"}))
            .await["booking"]
            .take()
    }

    /// Submits a scan and returns the reason for refusal if there is one, otherwise the result.
    async fn scans(&self, scan: Value) -> String {
        let verdict = self.posts("checkins", scan).await;
        text(verdict.get("reason").unwrap_or(&verdict["result"])).to_owned()
    }
}

/// Sets up a performance on sale with its box office, its organizer and a clerk at an open till.
async fn counter(mut settings: Settings) -> (Show, OfficeId, Person, Person) {
    settings.cluster.accounts.password =
        PasswordCost { memory: ByteSize::kib(64), iterations: 1, parallelism: 1 };
    let show = Show::with(Terms { hold_ms: 600_000, ticket_limit: 0 }, settings).await;
    let organizer = Person { at: show.house.address, bearer: show.bearer(ORGANIZER, &[Role::Organizer]) };
    let office = show.performance.office();
    organizer.hires(office).await;
    let clerk = organizer.begins_shift(office).await;
    (show, office, organizer, clerk)
}

fn till(office: OfficeId, rest: &str) -> String {
    format!("tills/{}{rest}", office.till(1))
}

fn best(performance: PerformanceId, quantity: u8) -> Value {
    json!({"performance_id": performance, "selection": {"best_available": {"quantity": quantity}}, "name": "Zoë Müller"})
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value} is not a string"))
}
