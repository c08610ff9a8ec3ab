//! Accepts connections, and speaks TLS and HTTP.

pub(crate) mod connection_admission;
mod header_timeout;
pub mod host_names;
mod idle_connections;
mod proxy_protocol;
pub mod server;
pub mod tls;
