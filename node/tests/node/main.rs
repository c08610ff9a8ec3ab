//! Integration tests of the node, over real sockets and with a real store in a temporary directory.
//!
//! Most modules test the feature that they are named after. `fixtures` has the nodes and mocks that they share.

// The compiler needs this depth to lay out the futures of tests that open a node.
#![recursion_limit = "256"]
#![allow(clippy::unwrap_used, reason = "tests fail by panicking")]

mod accounting;
mod accounts;
mod back_office;
mod box_office;
mod catalog;
mod checkout;
mod customers;
mod decisions;
mod door;
mod exchanges;
mod fixtures;
mod gift_cards;
mod holds;
mod imports;
mod messaging;
mod operations;
mod orders;
mod organizations;
mod packages;
mod payments;
mod pricing;
mod privacy;
mod recovery;
mod refunds;
mod reports;
mod search;
mod support;
mod tickets;
mod tidy;
mod transfers;
mod waiting_room;
mod waitlist;
mod web;
mod webhooks;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
