//! Request body extractors. They enforce size limits and report the exact location of parse errors.

use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, HttpBody};
use axum::extract::{FromRequest, Request};
use axum::http::request::Parts;
use axum::http::{HeaderMap, header};
use bytes::Bytes;
use http_body_util::BodyExt;
use marquee_formats::forms::deserialize::to_json_pointer;
use marquee_services::problem::{Problem, kinds};
use serde::de::DeserializeOwned;

use super::caller::client_ip;
use super::idempotency::RequestFingerprint;
use super::json_size::{JsonLimits, JsonSizeError};
use crate::App;
use crate::limits::body_budget::BodyReservation;
use crate::routing::BodyLimit as Size;

/// How long a rejected body is drained before the response is sent.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(5);

/// An [`Extension`](axum::Extension) that raises a route's body size limit above `limits.body`.
#[derive(Debug, Clone, Copy)]
pub(crate) struct UploadLimit(pub(crate) Size);

/// The unparsed request body.
#[derive(Debug)]
pub struct RawBody(pub Bytes);

impl FromRequest<App> for RawBody {
    type Rejection = Problem;

    async fn from_request(request: Request, app: &App) -> Result<Self, Problem> {
        let (parts, body) = request.into_parts();
        let size = parts.extensions.get::<UploadLimit>().map_or(Size::Small, |upload| upload.0);
        let bytes = read_body(app, &parts, body, size).await?;
        if let Some(keyed) = parts.extensions.get::<Arc<RequestFingerprint>>() {
            keyed.hash_body(&bytes);
        }
        Ok(Self(bytes))
    }
}

/// Reads a body, up to the limit for `size`. It counts toward the node's memory budget until the bytes are dropped.
///
/// # Errors
/// `body-too-large`, `overloaded` if the budget is used up, or `request-timeout` if the body does not arrive in time.
pub(crate) async fn read_body(
    app: &App,
    parts: &Parts,
    mut body: Body,
    size: Size,
) -> Result<Bytes, Problem> {
    let limits = &app.settings.limits;
    let limit = match size {
        Size::Small => limits.body.as_usize(),
        Size::Large => limits.upload.as_usize(),
        Size::Photo => marquee_images::UPLOAD_BYTES_MAX,
    };
    let announced = parts.headers.get(header::CONTENT_LENGTH);
    let announced: Option<usize> = announced.and_then(|length| length.to_str().ok()?.parse().ok());
    let result = if announced.is_some_and(|length| length > limit) {
        Err(body_too_large(limit))
    } else {
        // Anybody can send a small body, so its announced length reserves no memory.
        let capacity = announced.filter(|_length| size != Size::Small).unwrap_or(0);
        let reserve = |bytes: usize| app.limits.reserve_body(client_ip(parts), bytes);
        tokio::time::timeout(limits.request_timeout / 2, collect_limited(&mut body, capacity, limit, reserve))
            .await
            .map_err(|_elapsed| Problem::new(kinds::REQUEST_TIMEOUT))?
    };
    if result.is_err() {
        // A client that is still sending when the connection closes may never see the response.
        let patience = DRAIN_TIMEOUT.min(limits.request_timeout / 4);
        _ = tokio::time::timeout(patience, drain(body, limit.max(limits.upload.as_usize()))).await;
    }
    result
}

/// Reads and discards up to `bytes_max` bytes of a body.
async fn drain(mut body: Body, bytes_max: usize) {
    let mut bytes = 0;
    while let Some(Ok(frame)) = body.frame().await {
        bytes += frame.data_ref().map_or(0, Bytes::len);
        if bytes > bytes_max {
            return;
        }
    }
}

/// A buffer that keeps its part of the memory budget for as long as it exists.
struct ReservedBuffer {
    bytes: Vec<u8>,
    _reservation: Option<BodyReservation>,
}

impl AsRef<[u8]> for ReservedBuffer {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

/// Copies each frame as it arrives. Joining the frames at the end would need twice the memory. Calls `reserve` with
/// the buffer's new size before each allocation.
async fn collect_limited(
    body: &mut Body,
    capacity: usize,
    limit: usize,
    reserve: impl Fn(usize) -> Result<BodyReservation, Problem>,
) -> Result<Bytes, Problem> {
    let mut bytes = Vec::new();
    let mut reservation: Option<BodyReservation> = None;
    while let Some(frame) = body.frame().await {
        // After an error, the client has disconnected and will not see the response.
        let frame = frame.map_err(|_gone| Problem::new(kinds::REQUEST_TIMEOUT))?;
        let Ok(data) = frame.into_data() else { continue };
        if data.len() > limit - bytes.len() {
            return Err(body_too_large(limit));
        }
        // Most bodies are one frame. So is one that was forwarded or read by a middleware, and is already counted.
        if bytes.is_empty() && body.is_end_stream() {
            return Ok(data);
        }
        let needed = bytes.len() + data.len();
        if needed > bytes.capacity() {
            let grown = if needed <= capacity { capacity } else { needed.next_power_of_two().min(limit) };
            drop(reservation.take());
            reservation = Some(reserve(grown)?);
            bytes.reserve_exact(grown - bytes.len());
        }
        bytes.extend_from_slice(&data);
    }
    Ok(Bytes::from_owner(ReservedBuffer { bytes, _reservation: reservation }))
}

fn body_too_large(limit: usize) -> Problem {
    Problem::new(kinds::BODY_TOO_LARGE)
        .detail(format!("the limit is {limit} bytes"))
        .with_extension("max", limit)
}

/// A JSON body parsed as `T`. The request types reject unknown fields.
#[derive(Debug)]
pub struct Json<T>(pub T);

impl<T: DeserializeOwned> FromRequest<App> for Json<T> {
    type Rejection = Problem;

    async fn from_request(request: Request, app: &App) -> Result<Self, Problem> {
        parse_json(&read_json_body(request, app).await?).map(Self)
    }
}

/// Like [`Json`], with the tighter list limits of a batch.
#[derive(Debug)]
pub struct BatchJson<T>(pub T);

impl<T: DeserializeOwned> FromRequest<App> for BatchJson<T> {
    type Rejection = Problem;

    async fn from_request(request: Request, app: &App) -> Result<Self, Problem> {
        parse_json_within(&read_json_body(request, app).await?, JsonLimits::BATCH).map(Self)
    }
}

async fn read_json_body(request: Request, app: &App) -> Result<Bytes, Problem> {
    if !media_type(request.headers()).is_some_and(is_json) {
        return Err(Problem::new(kinds::UNSUPPORTED_MEDIA_TYPE)
            .detail("this route requires application/json")
            .with_extension("accepts", "application/json"));
    }
    RawBody::from_request(request, app).await.map(|body| body.0)
}

/// Parses JSON. A syntax error reports its line and column; a schema error also reports its JSON pointer. A
/// document with more items than any valid request is rejected before it is parsed.
pub fn parse_json<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, Problem> {
    parse_json_within(bytes, JsonLimits::DEFAULT)
}

fn parse_json_within<T: DeserializeOwned>(bytes: &[u8], limits: JsonLimits) -> Result<T, Problem> {
    limits.check(bytes).map_err(|error| match error {
        JsonSizeError::TooLarge { pointer, detail } => Problem::invalid(&pointer, &detail),
        JsonSizeError::Malformed(error) => json_error_problem(&error, String::new()),
    })?;
    let mut source = serde_json::Deserializer::from_slice(bytes);
    let value = serde_path_to_error::deserialize(&mut source).map_err(|error| {
        let at = to_json_pointer(error.path());
        json_error_problem(error.inner(), at)
    })?;
    source.end().map_err(|error| json_error_problem(&error, String::new()))?;
    Ok(value)
}

fn json_error_problem(error: &serde_json::Error, pointer: String) -> Problem {
    let line = error.line();
    let column = error.column();
    if error.is_data() {
        let words = error.to_string();
        // Strip the position from the message, because the pointer, line and column have their own fields.
        let words = words.strip_suffix(&format!(" at line {line} column {column}")).unwrap_or(&words);
        Problem::new(kinds::INVALID_BODY)
            .with_field_error(pointer, words)
            .with_extension("line", line)
            .with_extension("column", column)
    } else {
        let words = error.to_string();
        Problem::new(kinds::MALFORMED_JSON)
            .detail(words)
            .with_extension("line", line)
            .with_extension("column", column)
    }
}

fn media_type(headers: &HeaderMap) -> Option<&str> {
    let media = headers.get(header::CONTENT_TYPE)?.to_str().ok()?;
    Some(media.split(';').next().unwrap_or_default().trim())
}

fn is_json(media: &str) -> bool {
    let media = media.to_ascii_lowercase();
    media == "application/json" || (media.starts_with("application/") && media.ends_with("+json"))
}

#[cfg(test)]
mod tests {
    use marquee_config::Limits;
    use serde::Deserialize;

    use super::*;
    use crate::limits::body_budget::BodyBudget;

    #[derive(Debug, Deserialize)]
    #[serde(deny_unknown_fields)]
    #[allow(dead_code, reason = "the tests only inspect parse errors")]
    struct OuterBody {
        list: Vec<NestedItem>,
    }

    #[derive(Debug, Deserialize)]
    #[serde(deny_unknown_fields)]
    #[allow(dead_code, reason = "the tests only inspect parse errors")]
    struct NestedItem {
        #[serde(rename = "a/b~c")]
        number: u8,
    }

    async fn collect(
        budget: &Arc<BodyBudget>,
        mut body: Body,
        capacity: usize,
        limit: usize,
    ) -> Result<Bytes, Problem> {
        let reserve = |bytes: usize| budget.reserve(None, bytes).ok_or_else(Problem::overloaded);
        collect_limited(&mut body, capacity, limit, reserve).await
    }

    #[tokio::test]
    async fn announced_and_chunked_bodies_use_the_budget_until_they_are_dropped() {
        const MIB: usize = 1 << 20;
        let budget = BodyBudget::new(&Limits::default());
        let _others = budget.reserve(None, 255 * MIB).unwrap();
        let body = |kib: usize| {
            let frames = (0..kib).map(|_frame| Ok::<_, std::io::Error>(vec![7_u8; 1_024]));
            Body::from_stream(futures_util::stream::iter(frames))
        };
        for announced in [MIB, 0] {
            let upload = collect(&budget, body(1_024), announced, MIB).await.unwrap();
            assert_eq!(collect(&budget, body(65), announced, MIB).await.unwrap_err().code(), "overloaded");
            assert!(collect(&budget, body(64), 0, MIB).await.is_ok(), "a small body passes");
            assert!(collect(&budget, Body::from(upload), MIB, MIB).await.is_ok(), "a body counts once");
        }
    }

    #[tokio::test]
    async fn frames_are_joined_up_to_the_limit() {
        for (limit, expected) in [(5, Ok(Bytes::from("abcde"))), (4, Err("body-too-large"))] {
            let frames = futures_util::stream::iter(["ab", "", "cde"].map(Ok::<_, std::io::Error>));
            let result =
                collect(&BodyBudget::new(&Limits::default()), Body::from_stream(frames), 0, limit).await;
            assert_eq!(result.map_err(|problem| problem.code()), expected);
        }
    }

    #[tokio::test]
    async fn body_that_is_already_in_memory_is_not_copied() {
        let upload = Bytes::from(vec![7; 100]);
        let collected = collect(&BodyBudget::new(&Limits::default()), Body::from(upload.clone()), 100, 100)
            .await
            .unwrap();
        assert_eq!(collected.as_ptr(), upload.as_ptr());
    }

    fn assert_parse_error(body: &str, code: &str, place: &str) {
        let problem = parse_json::<OuterBody>(body.as_bytes()).unwrap_err();
        let place_of = |problem: &Problem| match problem.errors() {
            [error] => error.pointer.clone(),
            _none => {
                let number = |name| problem.extension(name).and_then(serde_json::Value::as_u64).unwrap();
                format!("{}:{}", number("line"), number("column"))
            }
        };
        assert_eq!((problem.code(), place_of(&problem).as_str()), (code, place), "{body}");
    }

    #[test]
    fn parse_errors_report_their_location() {
        assert_parse_error("", "malformed-json", "1:0");
        assert_parse_error("{\n  \"list\": [,]}", "malformed-json", "2:12");
        assert_parse_error("{\"list\": []} x", "malformed-json", "1:14");
        assert_parse_error("{\"list\": [", "malformed-json", "1:10");
        assert_parse_error("[]", "invalid-body", "");
        assert_parse_error("{}", "invalid-body", "");
        assert_parse_error(
            "{\"list\": [{\"a/b~c\": 1}, {\"a/b~c\": 256}]}",
            "invalid-body",
            "/list/1/a~1b~0c",
        );
        assert_parse_error("{\"list\": [{\"a/b~c\": \"1\"}]}", "invalid-body", "/list/0/a~1b~0c");
        assert_parse_error("{\"list\": [], \"other\": 1}", "invalid-body", "/other");
    }

    #[test]
    fn long_lists_are_rejected_before_their_items_are_parsed() {
        for (limits, count) in [(JsonLimits::BATCH, 501), (JsonLimits::DEFAULT, 120_001)] {
            let body = format!("{{\"list\": [{}0]}}", "0,".repeat(count - 1));
            let problem = parse_json_within::<OuterBody>(body.as_bytes(), limits).unwrap_err();
            assert_eq!((problem.code(), problem.errors()[0].pointer.as_str()), ("invalid", "/list"));
        }
    }

    #[test]
    fn a_deep_body_does_not_exhaust_the_stack() {
        let deep = "[".repeat(100_000);
        let problem = parse_json::<serde_json::Value>(deep.as_bytes()).unwrap_err();
        assert_eq!(problem.code(), "malformed-json");
    }
}
