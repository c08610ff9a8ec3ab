//! The HTTP listener, and the processing that every request and response goes through.

pub mod api_keys;
pub mod bookings_cookie;
pub(crate) mod concurrency_limits;
mod confined_relay;
pub mod content_encoding;
pub mod cookies;
pub mod csrf;
pub(crate) mod dispatch;
pub mod group_servers;
mod header_timeout;
mod idle_connections;
mod json_compression;
pub(crate) mod large_bodies;
pub mod page_cache;
pub mod page_session;
pub(crate) mod precompressed;
pub mod rate_limits;
pub(crate) mod redirect_reads;
pub(crate) mod request_pipeline;
pub mod server;
pub(crate) mod shared_cache;
pub(crate) mod shedding;
pub mod siblings;
pub mod staleness;
pub mod streaming;
pub mod tls;
pub(crate) mod trace_headers;
