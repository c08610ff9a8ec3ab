//! Integration tests of the node, over real sockets and with a real store in a temporary directory.

// The compiler needs this depth to lay out the futures of tests that open a node.
#![recursion_limit = "256"]
#![allow(clippy::unwrap_used, reason = "tests fail by panicking")]

mod accounting;
mod back_office;
mod checkout;
mod customers;
mod door;
mod exchanges;
mod holds;
mod imports;
mod operations;
mod orders;
mod organizations;
mod packages;
mod pricing;
mod privacy;
mod recovery;
mod refunds;
mod reports;
mod search;
mod support;
mod tickets;
mod transfers;
mod waiting_room;
mod waitlist;
mod webhooks;
mod accounts;
mod backward_compatibility;
mod box_office;
mod catalog;
mod crate_layers;
mod decisions;
mod fixtures;
mod gift_cards;
mod messaging;
mod openapi_conformance;
mod payments;
mod purchase_actions;
mod web;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
