//! The request id and W3C trace id that link the log lines of one request, on all nodes.
//!
//! A [`TraceContext`] is a task-local value, which the log formatter reads only when it writes a line. A
//! `tracing` span would format its fields for every request. `OrderTraces` passes the context on to the
//! background work of an order.
//!
//! Marquee exports no spans, so it keeps the caller's parent id. See <https://www.w3.org/TR/trace-context/>.
//!
//! **Architecture invariant**: trace data is never part of a command or of the replicated state.

mod orders;

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, LazyLock};

use data_encoding::HEXLOWER;
use marquee_state::keys::random_bytes;
pub(crate) use orders::{OrderTraces, attached_traces, with_attached_traces};
use tokio::task::futures::TaskLocalFuture;

/// The log target of the debug lines that record each step of a booking.
pub const BOOKING_TARGET: &str = "marquee_booking";

/// Length of a version 00 `traceparent`.
const TRACEPARENT_BYTES: usize = 55;
/// Maximum length of a client-supplied request id.
const REQUEST_ID_BYTES_MAX: usize = 64;

tokio::task_local! {
    static CURRENT: Option<TraceContext>;
}

/// Runs `future` with `trace` as its [`current`] context. Tasks that it spawns do not inherit the context.
pub fn scope<F: Future>(trace: Option<TraceContext>, future: F) -> TaskLocalFuture<Option<TraceContext>, F> {
    CURRENT.scope(trace, future)
}

/// Returns the context of the request that the running task works for.
#[must_use]
pub fn current() -> Option<TraceContext> {
    CURRENT.try_with(Clone::clone).ok().flatten()
}

/// A valid `traceparent` followed by a request id. The text needs no escaping in JSON or in an HTTP header.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TraceContext(Arc<str>);

impl TraceContext {
    /// Adopts a caller's values, and generates those that are missing or invalid.
    #[must_use]
    pub fn new(traceparent: Option<&[u8]>, request_id: Option<&[u8]>) -> Self {
        let mut text = [b'-'; TRACEPARENT_BYTES + REQUEST_ID_BYTES_MAX];
        text[..2].copy_from_slice(b"00");
        text[53..55].copy_from_slice(b"00");
        if let Some(given) = traceparent.filter(|given| is_valid_traceparent(given)) {
            text[3..52].copy_from_slice(&given[3..52]);
            // Only the two lowest flags are defined, and the others must be sent as zero.
            let flags = char::from(given[54]).to_digit(16).unwrap_or_default();
            text[54] += (flags & 0b11) as u8;
        } else {
            HEXLOWER.encode_mut(next_ids().as_flattened(), &mut text[3..35]);
            text.copy_within(19..35, 36);
        }
        let id = &mut text[TRACEPARENT_BYTES..];
        let id_bytes = if let Some(given) = request_id.filter(|given| is_valid_request_id(given)) {
            id[..given.len()].copy_from_slice(given);
            given.len()
        } else {
            HEXLOWER.encode_mut(&next_ids()[0], &mut id[..16]);
            16
        };
        // Both values are validated or generated as ASCII.
        Self(std::str::from_utf8(&text[..TRACEPARENT_BYTES + id_bytes]).unwrap_or_default().into())
    }

    /// Returns the value of the `traceparent` header, in version 00.
    #[must_use]
    pub fn traceparent(&self) -> &str {
        &self.0[..TRACEPARENT_BYTES]
    }

    /// Returns the trace id, as 32 hexadecimal digits.
    #[must_use]
    pub fn trace_id(&self) -> &str {
        &self.0[3..35]
    }

    /// Returns the value of the `X-Request-Id` header.
    #[must_use]
    pub fn request_id(&self) -> &str {
        &self.0[TRACEPARENT_BYTES..]
    }
}

/// Checks the format `version-traceid-parentid-flags`. A version above 00 may append further fields.
fn is_valid_traceparent(text: &[u8]) -> bool {
    let Some((known, rest)) = text.split_at_checked(TRACEPARENT_BYTES) else { return false };
    let version = &known[..2];
    let trace_id = &known[3..35];
    let parent_id = &known[36..52];
    let flags = &known[53..];
    let is_hex = |field: &[u8]| field.iter().all(|digit| matches!(digit, b'0'..=b'9' | b'a'..=b'f'));
    let is_zero = |field: &[u8]| field.iter().all(|digit| *digit == b'0');
    [known[2], known[35], known[52]] == [b'-'; 3]
        && [version, trace_id, parent_id, flags].into_iter().all(is_hex)
        && version != b"ff"
        && !is_zero(trace_id)
        && !is_zero(parent_id)
        && rest.first().is_none_or(|next| *next == b'-' && !is_zero(version))
}

fn is_valid_request_id(id: &[u8]) -> bool {
    (1..=REQUEST_ID_BYTES_MAX).contains(&id.len())
        && id.iter().all(|byte| byte.is_ascii_alphanumeric() || b"-_.:".contains(byte))
}

/// Returns two ids that are evenly distributed and unique in this process, without a system call. They are not
/// secret.
fn next_ids() -> [[u8; 8]; 2] {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    static SEEDS: LazyLock<u128> = LazyLock::new(|| u128::from_be_bytes(random_bytes()));
    let seeds = *SEEDS;
    let number = NEXT.fetch_add(1, Ordering::Relaxed);
    [seeds as u64, (seeds >> 64) as u64].map(|seed| {
        // Each step is reversible, so different numbers give different ids.
        let id = seed.wrapping_add(number).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        (id ^ (id >> 32)).to_be_bytes()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const TRACE_ID: &str = "5e1f0c2d9a7b48368c41d07e92ab63f5";
    const PARENT_ID: &str = "71c3e08b5d2f94a6";

    fn adopt(traceparent: &str) -> TraceContext {
        TraceContext::new(Some(traceparent.as_bytes()), None)
    }

    #[test]
    fn valid_traceparent_is_kept_as_version_00() {
        for (version, end, flags) in [("00", "01", "01"), ("00", "fc", "00"), ("7a", "0b-more", "03")] {
            let trace = adopt(&format!("{version}-{TRACE_ID}-{PARENT_ID}-{end}"));
            assert_eq!(trace.traceparent(), format!("00-{TRACE_ID}-{PARENT_ID}-{flags}"));
            assert_eq!(trace.trace_id(), TRACE_ID);
        }
    }

    #[test]
    fn invalid_traceparent_starts_a_new_trace() {
        let mut started = std::collections::BTreeSet::new();
        for invalid in [
            String::new(),
            format!("00-{TRACE_ID}-{PARENT_ID}-1"),
            format!("00-{TRACE_ID}-{PARENT_ID}-0x"),
            format!("00-{TRACE_ID}-{PARENT_ID}-01-more"),
            format!("01-{TRACE_ID}-{PARENT_ID}-01more"),
            format!("ff-{TRACE_ID}-{PARENT_ID}-01"),
            format!("00-{TRACE_ID}_{PARENT_ID}-01"),
            format!("00-{}-{PARENT_ID}-01", TRACE_ID.to_uppercase()),
            format!("00-{}-{PARENT_ID}-01", "0".repeat(32)),
            format!("00-{TRACE_ID}-{}-01", "0".repeat(16)),
        ] {
            let trace = adopt(&invalid);
            assert!(is_valid_traceparent(trace.traceparent().as_bytes()), "{trace:?}");
            assert!(!invalid.contains(trace.trace_id()), "{invalid}");
            assert!(started.insert(trace.trace_id().to_owned()), "{trace:?}");
        }
    }

    #[test]
    fn request_id_is_replaced_unless_it_is_safe_to_log() {
        let longest = "a".repeat(64);
        let too_long = "a".repeat(65);
        for (id, is_kept) in [(&*longest, true), (&*too_long, false), ("", false), ("a\"b", false)] {
            assert_eq!(TraceContext::new(None, Some(id.as_bytes())).request_id() == id, is_kept, "{id}");
        }
    }
}
