//! Reports for organizers, read from a group's ledger: order search, revenue and sales statistics.
//!
//! Reports scan the ledger's tables in key order, in chunks, and write nothing. A search stops after
//! [`LOOKED_MAX`] orders and returns a cursor.

pub mod finding;
pub mod minutes;
pub mod sales;
pub mod takings;

/// Maximum number of orders that one request scans.
pub const LOOKED_MAX: usize = 20_000;
/// Number of orders read at a time.
const CHUNK: usize = 500;
