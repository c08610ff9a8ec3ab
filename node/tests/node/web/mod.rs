//! HTTP, DNS, host names, routes and the behavior that all pages share.

mod api_operations;
mod dns;
mod dns_geoip;
mod endpoints;
mod host_names;
mod http_server;
mod languages;
mod nearest_node;
mod openapi_conformance;
mod page_cache;
mod page_session;
pub(crate) mod pages;
pub(crate) mod proxy_protocol;
mod repeated_forms;
mod route_policies;
mod routes;
mod shared_network;
