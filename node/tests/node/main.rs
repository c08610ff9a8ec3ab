//! Integration tests of the node, over real sockets and with a real store in a temporary directory.

// The compiler needs this depth to lay out the futures of tests that open a node.
#![recursion_limit = "256"]
#![allow(clippy::unwrap_used, reason = "tests fail by panicking")]

mod accounts;
mod after_sales;
mod backward_compatibility;
mod box_office;
mod catalog;
mod cluster;
mod crate_layers;
mod decisions;
mod event_publishing;
mod fixtures;
mod gift_cards;
mod images;
mod messaging;
mod openapi_conformance;
mod organizer;
mod payments;
mod purchase_actions;
mod seller_export;
mod selling;
mod wallets;
mod web;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
