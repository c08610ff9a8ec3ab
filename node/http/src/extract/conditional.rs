//! Conditional requests (RFC 9110, section 13): cache validation for reads, optimistic locking for writes.

use std::convert::Infallible;

use axum::extract::{FromRequestParts, OptionalFromRequestParts};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use marquee_services::problem::{Problem, kinds};

use crate::App;

/// An entity tag.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ETag(String);

impl ETag {
    /// Returns the tag for a version of a mutable resource.
    pub fn from_version(version: u64) -> Self {
        Self(format!("\"{version}\""))
    }

    /// Returns the tag for a response that combines a versioned resource with unversioned data, such as seat
    /// availability or the next performance. `If-Match` compares only the version.
    pub(crate) fn from_version_and_body(version: u64, answer: &[u8]) -> Self {
        Self(format!("W/\"{version}-{}\"", &blake3::hash(answer).to_hex()[..16]))
    }

    /// Returns a weak tag that is a hash of `parts`. It has no version, so it cannot be used with `If-Match`.
    pub fn from_parts(parts: &[&[u8]]) -> Self {
        let mut hasher = blake3::Hasher::new();
        for part in parts {
            hasher.update(&(part.len() as u64).to_le_bytes()).update(part);
        }
        Self(format!("W/\"{}\"", &hasher.finalize().to_hex()[..24]))
    }

    /// Returns the tag as a header value.
    pub fn to_header_value(&self) -> HeaderValue {
        // Tags contain only visible ASCII characters, so this cannot fail.
        HeaderValue::try_from(&self.0).unwrap_or(HeaderValue::from_static("W/\"\""))
    }
}

/// The `If-None-Match` header.
#[derive(Debug)]
pub struct IfNoneMatch(Option<HeaderValue>);

impl FromRequestParts<App> for IfNoneMatch {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _app: &App) -> Result<Self, Infallible> {
        Ok(Self::from_headers(&parts.headers))
    }
}

impl IfNoneMatch {
    pub(crate) fn from_headers(headers: &HeaderMap) -> Self {
        Self(headers.get(header::IF_NONE_MATCH).cloned())
    }

    /// Returns whether the client already has this tag. The comparison is weak, so compression does not
    /// affect it.
    pub fn matches(&self, tag: &ETag) -> bool {
        let listed = self.0.as_ref().and_then(|tags| tags.to_str().ok()).unwrap_or_default();
        listed
            .split(',')
            .map(str::trim)
            .any(|listed| listed == "*" || strip_weak_prefix(listed) == strip_weak_prefix(&tag.0))
    }

    /// Returns the response with its `ETag`, or 304 if the client already has it.
    pub fn respond<R: IntoResponse>(&self, tag: &ETag, answer: impl FnOnce() -> R) -> Response {
        let mut response = if self.matches(tag) {
            StatusCode::NOT_MODIFIED.into_response()
        } else {
            answer().into_response()
        };
        response.headers_mut().insert(header::ETAG, tag.to_header_value());
        response
    }
}

/// The `If-Match` header: the version that a write applies to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum IfMatch {
    /// `*`: any version.
    Any,
    /// Exactly this version.
    Version(u64),
}

impl IfMatch {
    /// Returns the required version, or `None` for `*`.
    pub const fn version(self) -> Option<u64> {
        match self {
            Self::Any => None,
            Self::Version(version) => Some(version),
        }
    }
}

impl FromRequestParts<App> for IfMatch {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _app: &App) -> Result<Self, Problem> {
        let Some(header) = parts.headers.get(header::IF_MATCH) else {
            return Err(Problem::new(kinds::PRECONDITION_REQUIRED));
        };
        let tag = header.to_str().unwrap_or_default().trim();
        if tag == "*" {
            return Ok(Self::Any);
        }
        // An entity tag that this server could not have issued matches no version.
        let words = strip_weak_prefix(tag).strip_prefix('"').and_then(|tag| tag.strip_suffix('"'));
        // The version may be followed by a hash of the response body.
        let version = words.and_then(|words| words.split('-').next()?.parse().ok());
        version.map(Self::Version).ok_or_else(|| Problem::new(kinds::PRECONDITION_FAILED))
    }
}

impl OptionalFromRequestParts<App> for IfMatch {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Option<Self>, Problem> {
        if parts.headers.contains_key(header::IF_MATCH) {
            <Self as FromRequestParts<App>>::from_request_parts(parts, app).await.map(Some)
        } else {
            Ok(None)
        }
    }
}

/// Strips the weak validator prefix `W/`, which a proxy may have added. The version in the tag is exact
/// either way.
fn strip_weak_prefix(tag: &str) -> &str {
    tag.strip_prefix("W/").unwrap_or(tag)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tags_are_found_in_lists_and_compared_weakly() {
        let has =
            |tags: &'static str, tag: &ETag| IfNoneMatch(Some(HeaderValue::from_static(tags))).matches(tag);
        let tag = ETag::from_version(7);
        assert!(has("\"6\", \"7\"", &tag) && has("W/\"7\"", &tag) && has("*", &tag));
        assert!(!has("\"77\"", &tag) && !has("7", &tag) && !IfNoneMatch(None).matches(&tag));
        assert_ne!(ETag::from_parts(&[b"ab", b"c"]), ETag::from_parts(&[b"a", b"bc"]));
    }
}
