//! `marquee demo --rush`: an on-sale with a waiting room and simulated buyers, who use the demo's HTTP API.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use axum::http::{Request, header};
use bytes::Bytes;
use http_body_util::{BodyExt, Full};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use marquee_http::waiting_room::passes::PASS_HEADER;
use serde_json::{Value, json};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::edge::EdgeUrl;
use super::{ORGANIZER_EMAIL, PASSWORD};
use crate::cli::{CliError, output};

const OPENS_IN_SECONDS: i64 = 30;
/// Each buyer takes two of the hall's 800 seats, so some are left for a person who is last in the draw.
const BUYERS: u32 = 300;
/// With this interval, most buyers take part in the draw and the rest arrive after it.
const ARRIVAL_INTERVAL: Duration = Duration::from_millis(120);
const ADMISSIONS_PER_MINUTE: u32 = 180;
/// A buyer gives up after this time, for example if the room stays paused.
const BUYER_TIMEOUT: Duration = Duration::from_secs(30 * 60);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// Attempts for each setup request, one second apart. A new cluster needs a moment to enable waiting rooms.
const SETUP_ATTEMPTS: u32 = 20;

#[derive(Clone)]
struct DemoApi {
    http: Client<HttpConnector, Full<Bytes>>,
    url: String,
    edge_url: EdgeUrl,
    /// The number of polls that the edge node has answered.
    edge_polls: Arc<AtomicU32>,
}

#[derive(Clone)]
struct Show {
    event: String,
    performance: String,
}

/// Stages the on-sale at the demo node with this URL. Reports to standard error, so `--json` stays one line.
pub(super) async fn run(url: String, edge_url: EdgeUrl) {
    let http = Client::builder(TokioExecutor::new()).build_http();
    let api = DemoApi { http, url, edge_url, edge_polls: Arc::default() };
    let show = match create_show(&api).await {
        Ok(show) => show,
        Err(error) => return output::notice(&format!("Failed to set up the rush: {}", error.words)),
    };
    let url = &api.url;
    let id = &show.performance;
    output::notice(&format!(
        "\nA sale with {BUYERS} simulated buyers opens in {OPENS_IN_SECONDS} seconds.\n  \
         Visitor    {url}/performances/{id}\n  Organizer  {url}/organizer/performances/{id}/waiting-room"
    ));
    let mut buyers = JoinSet::new();
    for number in 0..BUYERS {
        buyers.spawn(timeout(BUYER_TIMEOUT, queue_and_buy(api.clone(), show.clone(), number)));
        sleep(ARRIVAL_INTERVAL).await;
    }
    let orders = buyers.join_all().await.into_iter().filter(|result| matches!(result, Ok(Ok(())))).count();
    output::notice(&format!("The rush is over: {orders} of {BUYERS} simulated buyers placed an order."));
    let polls = api.edge_polls.load(Ordering::Relaxed);
    if polls > 0 {
        output::notice(&format!("The edge node answered {polls} of their requests while they waited."));
    }
}

async fn create_show(api: &DemoApi) -> Result<Show, CliError> {
    let text = |response: Value, field: &str| response[field].as_str().unwrap_or_default().to_owned();
    let credentials = json!({"email": ORGANIZER_EMAIL, "password": PASSWORD});
    let session = api.send("POST", "/v1/sessions", &[], &credentials).await?;
    let bearer = format!("Bearer {}", text(session, "access_token"));
    let venue = json!({
        "name": "Rush Hall", "kind": "theater", "city": "Chicago", "zip": "60601", "country": "US",
        "time_zone": "America/Chicago",
    });
    let venue = text(api.set_up("POST", "/v1/venues", &bearer, &venue).await?, "id");
    let hall = json!({"name": "Main stage", "seat_map": {
        "stage": {"shape": "stage", "label": "Stage", "outline": [[-8, 0], [8, 0], [8, 2], [-8, 2]]},
        "price_categories": [{"key": "all", "name": "Standard", "color": "#8e5bd0"}],
        "sections": [{
            "key": "floor", "name": "Floor", "price_category": "all",
            "blocks": [{"rows": "1-20", "seats": 40, "at": [0, 5]}],
        }],
    }});
    let hall = text(api.set_up("POST", &format!("/v1/venues/{venue}/halls"), &bearer, &hall).await?, "id");
    let event = json!({"kind": "concert", "title": "One Night Only"});
    let event = text(api.set_up("POST", "/v1/events", &bearer, &event).await?, "id");
    let now = jiff::Timestamp::now();
    let starts_on = jiff::Timestamp::from_second(now.as_second() + 30 * 86_400)?;
    let performance = json!({
        "event_id": event, "hall_id": hall, "currency": "USD", "prices": [{"category": "all", "amount": 4500}],
        "starts_at": starts_on.strftime("%Y-%m-%dT20:00").to_string(),
        "on_sale_from": jiff::Timestamp::from_second(now.as_second() + OPENS_IN_SECONDS)?.to_string(),
    });
    let performance = text(api.set_up("POST", "/v1/performances", &bearer, &performance).await?, "id");
    let room = json!({"admissions_per_minute": ADMISSIONS_PER_MINUTE, "require_account": false});
    api.set_up("PUT", &format!("/v1/performances/{performance}/waiting-room"), &bearer, &room).await?;
    Ok(Show { event, performance })
}

async fn queue_and_buy(api: DemoApi, show: Show, number: u32) -> Result<(), CliError> {
    let queue = format!("/v1/performances/{}/queue", show.performance);
    let mut place = api.send("POST", &queue, &[], &json!({})).await?;
    while !place["pass"].is_string() {
        let seconds = place["poll_after_seconds"].as_u64().unwrap_or(1);
        sleep(Duration::from_secs(seconds)).await;
        let poll = json!({"token": place["token"]});
        place = api.poll_queue(&queue, &poll).await?;
    }
    let order = json!({
        "performance_id": show.performance, "best_available": {"quantity": 2},
        "email": format!("buyer{number}@marquee.example"), "payment": {"method": "card_ok"},
    });
    let headers = [(PASS_HEADER, place["pass"].as_str().unwrap_or_default())];
    api.send("POST", &format!("/v1/events/{}/bookings", show.event), &headers, &order).await?;
    Ok(())
}

impl DemoApi {
    /// Prefers the edge node, and falls back to the full node as a load balancer would.
    async fn poll_queue(&self, path: &str, body: &Value) -> Result<Value, CliError> {
        let edge = self.edge_url.lock().clone().map(|url| Self { url, ..self.clone() });
        if let Some(edge) = edge
            && let Ok(response) = edge.send("POST", path, &[], body).await
        {
            self.edge_polls.fetch_add(1, Ordering::Relaxed);
            return Ok(response);
        }
        self.send("POST", path, &[], body).await
    }

    /// Sends an organizer's request, and retries it with the same idempotency key.
    async fn set_up(&self, method: &str, path: &str, bearer: &str, body: &Value) -> Result<Value, CliError> {
        let key = format!("demo-{:032x}", u128::from_be_bytes(marquee_state::keys::random_bytes()));
        let headers = [("authorization", bearer), ("idempotency-key", key.as_str())];
        for _attempt in 1..SETUP_ATTEMPTS {
            if let Ok(response) = self.send(method, path, &headers, body).await {
                return Ok(response);
            }
            sleep(Duration::from_secs(1)).await;
        }
        self.send(method, path, &headers, body).await
    }

    async fn send(
        &self,
        method: &str,
        path: &str,
        headers: &[(&str, &str)],
        body: &Value,
    ) -> Result<Value, CliError> {
        let mut request = Request::builder().method(method).uri(format!("{}{path}", self.url));
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let request = request.header(header::CONTENT_TYPE, "application/json");
        let request = request.body(Full::<Bytes>::from(body.to_string()))?;
        let response = timeout(REQUEST_TIMEOUT, self.http.request(request)).await??;
        let status = response.status();
        let bytes = response.into_body().collect().await?.to_bytes();
        if !status.is_success() {
            let problem = String::from_utf8_lossy(&bytes);
            return Err(CliError::new(format!("{method} {path} returned {status}: {problem}")));
        }
        Ok(serde_json::from_slice(&bytes)?)
    }
}
