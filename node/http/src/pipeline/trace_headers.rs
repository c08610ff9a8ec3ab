//! Reads and writes a request's [`TraceContext`] as HTTP headers.

use axum::http::{HeaderMap, HeaderName, HeaderValue};
use marquee_cluster::trace::TraceContext;

pub(crate) const X_REQUEST_ID: HeaderName = HeaderName::from_static("x-request-id");
const TRACEPARENT: HeaderName = HeaderName::from_static("traceparent");

/// Continues the caller's trace or starts one. A repeated `traceparent` header is invalid.
pub(crate) fn read(headers: &HeaderMap) -> TraceContext {
    let mut traceparents = headers.get_all(TRACEPARENT).iter();
    let traceparent = traceparents.next().filter(|_first| traceparents.next().is_none());
    TraceContext::new(
        traceparent.map(HeaderValue::as_bytes),
        headers.get(X_REQUEST_ID).map(HeaderValue::as_bytes),
    )
}

/// Returns the headers of a request to another node, with `trace` in place of the client's values.
pub(crate) fn replace<'h>(
    headers: &'h HeaderMap,
    trace: Option<&'h TraceContext>,
) -> impl Iterator<Item = (&'h str, &'h [u8])> {
    let others = headers.iter().filter(|(name, _value)| **name != TRACEPARENT && **name != X_REQUEST_ID);
    let own = trace.into_iter().flat_map(|trace| {
        [("traceparent", trace.traceparent().as_bytes()), ("x-request-id", trace.request_id().as_bytes())]
    });
    others.map(|(name, value)| (name.as_str(), value.as_bytes())).chain(own)
}

/// Like [`replace`], in place.
pub(crate) fn write(headers: &mut HeaderMap, trace: &TraceContext) {
    headers.insert(TRACEPARENT, to_value(trace.traceparent()));
    headers.insert(X_REQUEST_ID, to_value(trace.request_id()));
}

/// Converts a part of a [`TraceContext`], which is always a valid header value.
pub(crate) fn to_value(text: &str) -> HeaderValue {
    HeaderValue::from_str(text).unwrap_or(HeaderValue::from_static("0"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repeated_traceparent_starts_a_new_trace() {
        let mut headers = HeaderMap::new();
        let sent = TraceContext::new(None, None);
        write(&mut headers, &sent);
        assert_eq!(read(&headers), sent);
        headers.append(TRACEPARENT, to_value(sent.traceparent()));
        assert_ne!(read(&headers).trace_id(), sent.trace_id());
        assert_eq!(replace(&headers, Some(&sent)).count(), 2);
    }
}
