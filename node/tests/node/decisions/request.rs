//! Sends a request that is written as one line, and reduces the response to a decision.

use std::net::SocketAddr;

use axum::http::{HeaderName, HeaderValue};
use bytes::Bytes;
use http_body_util::Full;

use super::split_word;
use crate::catalog::images::generate_gif;
use crate::fixtures::test_node::{TestResponse, build_request, try_send_unlogged};

/// The decision for each start of a response's summary. The first match counts, and no match means `failed`.
const DECISIONS: &str = "403:csrf=failed 401=denied 403=denied 404=denied 303::/sign-in?then=denied 303::/sell=denied \
    400=invalid 415=invalid 422=invalid 409=conflict 410=conflict 412=conflict 2=accepted 3=accepted";

pub(super) struct Outcome {
    /// `accepted`, `denied`, `invalid`, `conflict` or `failed`.
    pub(super) decision: String,
    /// `STATUS:PROBLEM-CODE:LOCATION`.
    pub(super) summary: String,
    pub(super) response: TestResponse,
}

impl Outcome {
    /// Returns the decision and the error message, for a test failure.
    pub(super) fn describe(&self) -> String {
        let body = String::from_utf8_lossy(&self.response.body);
        let start = body.find("role=\"alert\"").or_else(|| body.find("<main")).unwrap_or_default();
        let words: Vec<&str> = body[start..].split_whitespace().take(60).collect();
        format!("{} ({}) {:.600}", self.decision, self.summary, words.join(" "))
    }
}

/// Sends `METHOD PATH [+HEADER:VALUE]... [BODY] [=> SUMMARY=DECISION...]` as an API client or as a browser.
/// The body `@image` stands for an image file. In an API body that is not JSON, `\n` is a line break. In a header,
/// `%20` is a space.
pub(super) async fn send_line(
    node: SocketAddr,
    token: &str,
    organization: Option<&str>,
    line: &str,
) -> Outcome {
    let (line, own_decisions) = line.split_once(" => ").unwrap_or((line, ""));
    let (method, rest) = split_word(line);
    let (path, mut body) = split_word(rest);
    let is_api = path.starts_with("/v1/");
    let bearer = format!("Bearer {token}");
    let cookie = format!("marquee_access={token}");
    let mut headers: Vec<(&str, &str)> = if is_api {
        vec![("content-type", "application/json"), ("if-match", "*")]
    } else {
        vec![
            ("content-type", "application/x-www-form-urlencoded"),
            ("accept", "text/html"),
            ("sec-fetch-site", "same-origin"),
        ]
    };
    if !token.is_empty() {
        let is_bearer = is_api || token.starts_with("mqk");
        headers.push(if is_bearer {
            ("authorization", bearer.as_str())
        } else {
            ("cookie", cookie.as_str())
        });
    }
    headers.extend(organization.map(|id| ("marquee-organization", id)));
    while let Some(rest) = body.strip_prefix('+') {
        let (header, rest) = split_word(rest);
        headers.push(header.split_once(':').unwrap());
        body = rest;
    }
    let body = match (method, is_api) {
        ("GET", _) => String::new(),
        (_, true) if body.is_empty() => "{}".to_owned(),
        (_, true) if body.starts_with(['{', '[']) => body.to_owned(),
        (_, true) => body.replace("\\n", "\n"),
        (_, false) => format!("csrf=&{body}"),
    };
    let body = if body == "@image" { generate_gif(320, 320) } else { body.into_bytes() };
    // The body of an event stream never ends.
    let method = if path.ends_with("/stream") { "HEAD" } else { method };
    let mut request = build_request(method, path).body(Full::<Bytes>::from(body)).unwrap();
    for (name, value) in headers {
        let value = HeaderValue::from_str(&value.replace("%20", " ")).unwrap();
        request.headers_mut().insert(name.parse::<HeaderName>().unwrap(), value);
    }
    let response = try_send_unlogged(node, request).await.unwrap_or_else(|error| panic!("{line}: {error}"));
    let summary =
        format!("{}:{}:{}", response.status.as_u16(), problem_code(&response), response.header("location"));
    let decision = own_decisions
        .split_whitespace()
        .chain(DECISIONS.split_whitespace())
        .map(|rule| rule.rsplit_once('=').unwrap())
        .find(|(start, _decision)| summary.starts_with(*start))
        .map_or("failed", |(_start, decision)| decision)
        .to_owned();
    Outcome { decision, summary, response }
}

fn problem_code(response: &TestResponse) -> &str {
    if response.status.is_success() {
        return "";
    }
    let marker =
        if response.header("content-type").contains("json") { "\"code\":\"" } else { "data-code=\"" };
    let body = std::str::from_utf8(&response.body).unwrap_or_default();
    body.split_once(marker).and_then(|(_before, rest)| rest.split('"').next()).unwrap_or_default()
}
