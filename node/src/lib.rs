//! The `marquee` command line and the demo. It is a library with a thin binary, so that tests can parse commands.
//!
//! [`marquee_server`] runs the node itself. `docs/architecture.md` shows the layout of all crates.

pub mod cli;
