//! RFC 9457 problem documents, the response body of every failed request.
//!
//! A problem has a [`ProblemKind`] with general advice, a detail about this occurrence, the invalid fields of the
//! body, and extension members such as the list of unavailable seats.

mod error_mapping;
mod feature_refusals;
pub mod hashed_text;
pub mod kinds;
mod service_errors;

use std::borrow::Cow;
use std::fmt;
use std::time::Duration;

use axum_core::response::{IntoResponse, Response};
use http::{HeaderValue, StatusCode, header};
use marquee_cluster::replica::request_writes;
use marquee_replication::GroupId;
use marquee_state::catalog::validation::FieldFault;
use serde::Serialize;
use serde_json::{Map, Value};
use utoipa::ToSchema;

use self::kinds::ProblemKind;

/// The media type of problem documents.
pub const PROBLEM_JSON: &str = "application/problem+json";
/// Initial capacities of a response, including the headers that every response gets later. An overloaded node sends
/// mostly problems, so they should not have to grow.
const INITIAL_BODY_BYTES: usize = 768;
const INITIAL_HEADERS: usize = 12;
/// Begins the advice of every kind which promises that nothing has changed.
const NOT_PROCESSED: &str = "The request was not processed. ";
/// Replaces [`NOT_PROCESSED`] once the request has written.
const PARTLY_PROCESSED: &str = "A part of the request may have been applied. ";

/// Response extension with the problem code of an error response.
#[derive(Debug, Clone, Copy)]
pub struct ProblemCode(pub &'static str);

/// The error of a failed request.
#[derive(Debug)]
pub struct Problem(Box<ProblemInner>);

/// Whether the command that a handler submitted was applied. Every value except the default, `Sealed`, is
/// attached to the response as an extension, so that the dispatcher can retry the request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum CommandDisposition {
    /// The response is final.
    #[default]
    Sealed,
    /// This node is not the group's leader; the command was not applied.
    NotHome(GroupId),
    /// The venue is moving or has moved to another group; the command was not applied.
    Moved,
    /// The command may or may not have been applied.
    Unknown,
}

#[derive(Debug)]
struct ProblemInner {
    kind: &'static ProblemKind,
    detail: Cow<'static, str>,
    errors: Vec<FieldError>,
    members: Map<String, Value>,
    retry_after: Option<Duration>,
    fate: CommandDisposition,
}

/// An invalid value in the request body.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
pub struct FieldError {
    /// JSON pointer (RFC 6901) to the value; empty for the whole body.
    #[schema(example = "/email")]
    pub pointer: String,
    /// Reason why the value is invalid.
    pub detail: String,
    /// Line number, starting at 1. Present for uploaded documents.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub line: Option<usize>,
}

/// An error response (RFC 9457).
#[derive(Serialize, ToSchema)]
#[schema(as = Problem)]
pub struct ProblemBody<'a> {
    /// URL of the documentation for this kind of problem.
    #[schema(example = "/docs#problem-seats-taken")]
    r#type: String,
    /// Short summary, the same for every occurrence.
    title: &'a str,
    /// The HTTP status.
    #[schema(example = 409)]
    status: u16,
    /// Explanation of this occurrence, and how to resolve it. An error in a field starts with its JSON pointer.
    detail: String,
    /// Stable machine-readable code.
    #[schema(example = "seats-taken")]
    code: &'a str,
    /// The invalid values in the request body.
    #[serde(skip_serializing_if = "<[FieldError]>::is_empty")]
    errors: &'a [FieldError],
    #[serde(flatten)]
    #[schema(ignore)]
    members: &'a Map<String, Value>,
}

impl Problem {
    /// Creates a problem of this kind, without details.
    #[must_use]
    pub fn new(kind: &'static ProblemKind) -> Self {
        Self(Box::new(ProblemInner {
            kind,
            detail: Cow::Borrowed(""),
            errors: Vec::new(),
            members: Map::new(),
            retry_after: None,
            fate: CommandDisposition::Sealed,
        }))
    }

    /// Sets the sentence that describes this occurrence.
    #[must_use]
    pub fn detail(mut self, detail: impl Into<Cow<'static, str>>) -> Self {
        self.0.detail = detail.into();
        self
    }

    /// Adds an invalid field, identified by its JSON pointer.
    #[must_use]
    pub fn with_field_error(mut self, pointer: impl Into<String>, detail: impl Into<String>) -> Self {
        self.0.errors.push(FieldError { pointer: pointer.into(), detail: detail.into(), line: None });
        self
    }

    /// Adds an invalid field together with its line number in the document.
    #[must_use]
    pub fn with_field_error_at(
        mut self,
        line: usize,
        pointer: impl Into<String>,
        detail: impl Into<String>,
    ) -> Self {
        let line = Some(line);
        self.0.errors.push(FieldError { pointer: pointer.into(), detail: detail.into(), line });
        self
    }

    /// Adds an extension member to the document.
    #[must_use]
    pub fn with_extension(mut self, member: &str, value: impl Into<Value>) -> Self {
        self.0.members.insert(member.to_owned(), value.into());
        self
    }

    /// Sets the `Retry-After` header.
    #[must_use]
    pub fn retry_after(mut self, wait: Duration) -> Self {
        self.0.retry_after = Some(wait);
        self
    }

    /// Records whether the handler's command was applied, so that the dispatcher can decide whether to retry.
    #[must_use]
    pub(crate) fn with_disposition(mut self, fate: CommandDisposition) -> Self {
        self.0.fate = fate;
        self
    }

    /// Creates an `invalid` problem for a field that has the right type but an unusable value.
    #[must_use]
    pub fn invalid(pointer: &str, detail: &str) -> Self {
        Self::new(kinds::INVALID).with_field_error(pointer, detail)
    }

    /// Creates an `invalid` problem for several fields.
    #[must_use]
    pub fn invalid_fields(faults: Vec<FieldFault>) -> Self {
        let problem = Self::new(kinds::INVALID);
        faults
            .into_iter()
            .fold(problem, |problem, fault| problem.with_field_error(fault.pointer, fault.detail))
    }

    /// Creates the `unknown-…` problem for the resource type `what`, or `not-found` if there is no such code.
    #[must_use]
    pub fn not_found(what: &str) -> Self {
        Self::new(kinds::by_code(&format!("unknown-{what}")).unwrap_or(kinds::NOT_FOUND))
    }

    /// Creates the problem for an expired or unknown hold.
    #[must_use]
    pub fn hold_expired() -> Self {
        Self::new(kinds::HOLD_EXPIRED)
    }

    /// The time after which a client may repeat a request that was shed.
    pub(crate) const OVERLOAD_RETRY_SECONDS: u64 = 3;

    /// Returns the problem for a request that was shed.
    #[must_use]
    pub fn overloaded() -> Self {
        Self::new(kinds::OVERLOADED).retry_after(Duration::from_secs(Self::OVERLOAD_RETRY_SECONDS))
    }

    /// Creates the problem for a selection that exceeds the seat limit of one hold.
    #[must_use]
    pub fn too_many_seats() -> Self {
        Self::new(kinds::TOO_MANY_PLACES)
    }

    /// Creates a `forbidden` problem with the sentence `why` as its detail.
    #[must_use]
    pub fn forbidden(why: &'static str) -> Self {
        Self::new(kinds::FORBIDDEN).detail(why)
    }

    /// Logs an internal error with its causes, and returns a generic 500 problem that hides them from the
    /// client.
    #[must_use]
    pub fn internal(error: &(dyn std::error::Error + 'static)) -> Self {
        let causes: Vec<_> =
            std::iter::successors(error.source(), |cause| cause.source()).map(ToString::to_string).collect();
        tracing::error!(%error, causes = causes.join("; "), "request failed with an internal error");
        Self::new(kinds::INTERNAL)
    }

    /// Logs a result of the wrong type, which indicates a bug, and returns an internal error.
    #[must_use]
    pub fn unexpected(answer: &dyn fmt::Debug) -> Self {
        tracing::error!(?answer, "request failed: a command returned an unexpected type of result");
        Self::new(kinds::INTERNAL)
    }

    /// Returns the stable machine-readable code.
    #[must_use]
    pub fn code(&self) -> &'static str {
        self.0.kind.code
    }

    /// Returns the HTTP status.
    #[must_use]
    pub fn status(&self) -> StatusCode {
        // A test checks that every kind has a valid status.
        StatusCode::from_u16(self.0.kind.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
    }

    /// Returns the title, which pages use as a heading.
    #[must_use]
    pub fn title(&self) -> &'static str {
        self.0.kind.title
    }

    /// Returns the detail, the field errors and the advice as sentences. It omits the fields' JSON pointers, which mean
    /// nothing on a page.
    #[must_use]
    pub fn message(&self) -> String {
        self.sentences(false)
    }

    fn sentences(&self, with_pointers: bool) -> String {
        let ProblemInner { kind, detail, errors, .. } = &*self.0;
        let mut words = String::with_capacity(detail.len() + ". ".len() + kind.advice.len());
        let general: Option<(&str, &str)> = (!detail.is_empty()).then_some(("", detail.as_ref()));
        let fields = errors.iter().map(|error| (error.pointer.as_str(), error.detail.as_str()));
        for (pointer, sentence) in general.into_iter().chain(fields) {
            if with_pointers && !pointer.is_empty() {
                words.push_str(pointer);
                words.push_str(": ");
            }
            let mut letters = sentence.chars();
            words.extend(letters.next().into_iter().flat_map(char::to_uppercase));
            words.push_str(letters.as_str());
            words.push_str(if sentence.ends_with(['.', '!', '?']) { " " } else { ". " });
        }
        if self.is_after_partial_write() {
            words.push_str(PARTLY_PROCESSED);
            words.push_str(kind.advice.trim_start_matches(NOT_PROCESSED));
        } else {
            words.push_str(kind.advice);
        }
        words
    }

    /// Returns the kind to report to the client. A temporary failure after a write has an unknown outcome.
    #[must_use]
    pub fn reported_kind(&self) -> &'static ProblemKind {
        let is_in_doubt = self.status() == StatusCode::SERVICE_UNAVAILABLE && self.is_after_partial_write();
        if is_in_doubt { kinds::OUTCOME_UNKNOWN } else { self.0.kind }
    }

    /// Returns whether the kind's promise that nothing has changed holds only for the request's last command.
    fn is_after_partial_write(&self) -> bool {
        self.0.kind.advice.starts_with(NOT_PROCESSED) && request_writes::has_written()
    }

    /// Returns the invalid fields of the body.
    #[must_use]
    pub fn errors(&self) -> &[FieldError] {
        &self.0.errors
    }

    /// Returns a member that was added with [`with_extension`](Self::with_extension).
    #[must_use]
    pub fn extension(&self, name: &str) -> Option<&Value> {
        self.0.members.get(name)
    }
}

impl IntoResponse for Problem {
    fn into_response(self) -> Response {
        let status = self.status();
        let ProblemInner { errors, members, retry_after, fate, .. } = &*self.0;
        let kind = self.reported_kind();
        let body = ProblemBody {
            r#type: ["/docs#problem-", kind.code].concat(),
            title: kind.title,
            status: kind.status,
            detail: self.sentences(true),
            code: kind.code,
            errors,
            members,
        };
        let mut json = Vec::with_capacity(INITIAL_BODY_BYTES);
        // Cannot fail: all map keys are strings and all numbers are valid JSON.
        _ = serde_json::to_writer(&mut json, &body);
        let mut response = Response::new(json.into());
        *response.status_mut() = status;
        response.extensions_mut().insert(ProblemCode(kind.code));
        if *fate != CommandDisposition::Sealed {
            response.extensions_mut().insert(*fate);
        }
        let headers = response.headers_mut();
        headers.reserve(INITIAL_HEADERS);
        headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(PROBLEM_JSON));
        if let Some(wait) = retry_after {
            let seconds = wait.as_millis().div_ceil(1_000).max(1);
            headers
                .insert(header::RETRY_AFTER, HeaderValue::from(u64::try_from(seconds).unwrap_or(u64::MAX)));
        }
        if status == StatusCode::UNAUTHORIZED {
            headers.insert(header::WWW_AUTHENTICATE, auth_challenge(kind));
        }
        response
    }
}

/// Returns the `WWW-Authenticate` challenge (RFC 6750).
fn auth_challenge(kind: &ProblemKind) -> HeaderValue {
    HeaderValue::from_static(match kind.code {
        "token-expired" | "token-invalid" | "session-ended" => {
            r#"Bearer realm="marquee", error="invalid_token""#
        }
        _others => r#"Bearer realm="marquee""#,
    })
}

#[cfg(test)]
mod tests {
    use http_body_util::BodyExt;

    use super::*;

    #[tokio::test]
    async fn document_contains_detail_and_advice() {
        let response = Problem::new(kinds::SEATS_TAKEN)
            .detail("2 of the seats are taken")
            .with_extension("seats", vec![12, 13])
            .retry_after(Duration::from_millis(1_200))
            .into_response();
        assert_eq!(response.status(), 409);
        assert_eq!(response.headers()[header::CONTENT_TYPE], PROBLEM_JSON);
        assert_eq!(response.headers()[header::RETRY_AFTER], "2");
        let body = response.into_body().collect().await.unwrap().to_bytes();
        let body: Value = serde_json::from_slice(&body).unwrap();
        assert_eq!(
            body,
            serde_json::json!({
                "type": "/docs#problem-seats-taken",
                "title": "Some of the seats are no longer available",
                "status": 409,
                "detail": "2 of the seats are taken. Choose seats other than those in \"seats\"; held seats may \
                 become available again within minutes.",
                "code": "seats-taken",
                "seats": [12, 13],
            })
        );
    }

    #[tokio::test]
    async fn only_the_document_names_the_invalid_fields() {
        let problem = Problem::invalid("/title", "must not be empty")
            .with_field_error("/prices/0/amount", "is required")
            .with_field_error("", "is too long");
        assert!(problem.message().starts_with("Must not be empty. Is required. Is too long. "));
        let body = problem.into_response().into_body().collect().await.unwrap().to_bytes();
        let body: Value = serde_json::from_slice(&body).unwrap();
        let expected = "/title: Must not be empty. /prices/0/amount: Is required. Is too long. ";
        assert!(body["detail"].as_str().unwrap().starts_with(expected), "{body}");
    }

    #[test]
    fn not_found_uses_the_code_of_the_resource_type() {
        assert_eq!(Problem::not_found("performance").code(), "unknown-performance");
        assert_eq!(Problem::not_found("page").code(), "not-found");
    }
}
