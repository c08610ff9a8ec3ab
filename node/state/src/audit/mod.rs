//! The audit log: an append-only record of privileged actions.
//!
//! Each organization has a log in its account shard. [`PLATFORM_LOG`] holds the actions of operators and support
//! staff. No command changes or deletes an entry; it expires after `RETENTION_MS`.
//!
//! **Architecture invariant**: entries contain ids, but no secrets, names or e-mail addresses, so erasure need not
//! visit them.

mod component;
mod entity;
mod tables;
#[cfg(test)]
mod tests;

pub use component::{Audit, Command, ENTRIES_MAX, Outcome, Refusal, TEXT_BYTES_MAX};
pub use entity::{AuditCursor, AuditEntry, AuditFilter, AuditPage, Capacity};
use marquee_ledger::OrganizationId;
pub use tables::Snapshot;

/// The id of the platform's log, which is stored in account shard 0.
pub const PLATFORM_LOG: OrganizationId = OrganizationId(0);
/// How long an entry is kept: 400 days, so that a yearly review sees a whole year.
pub(crate) const RETENTION_MS: u64 = 400 * 24 * 3_600_000;
