//! End-to-end tests that run the `marquee` binary in separate processes, with real sockets and a real disk.
//!
//! `tests/run` builds the binary first. Set `MARQUEE_BIN` to test another one, such as a release build.

#![allow(clippy::unwrap_used, reason = "tests fail by panicking")]

mod archive;
mod backup;
mod bad_input;
mod chaos;
mod client;
mod cluster;
mod commands;
mod crash;
mod demo;
mod docs;
mod doctor;
mod fuzz;
mod mail;
mod offline_start;
mod private_ca;
mod process;
mod purchase;
mod recovery;
mod request_tracing;
mod scale;
mod settings;
mod setup;
mod shutdown;
mod venue;
