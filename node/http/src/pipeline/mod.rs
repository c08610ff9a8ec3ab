//! The steps between a request's arrival and its handler, which may be on another node.

mod confined_relay;
pub(crate) mod dispatch;
pub mod group_servers;
mod public_reads;
mod redirect_reads;
pub(crate) mod request_pipeline;
pub mod request_secrets;
pub mod seller_hosts;
pub mod siblings;
pub mod staleness;
pub(crate) mod trace_headers;
