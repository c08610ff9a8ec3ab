//! The audit: an independent integrity check of a copy of the ledger.
//!
//! The audit reads every table except the gateway call log and the limits. It recomputes the derived data and
//! compares it with the stored values:
//!
//! - `chain`: the journal's hash chain, from its rows.
//! - `places`: seat owners and seat counts, from holds, orders and kills.
//! - `sold`: the sales totals of each performance, from its orders.
//! - `money`: each order's balances, from its tickets and refunds.
//! - `transit`: the rows that may exist for migrating or migrated venues.
//! - `offices`: till receipts, attendance counts and allotments.
//!
//! It is read-only and runs on any snapshot, including one from a node that is selling. Violations are
//! reported as readable text. A [`Patrol`] runs a subset of the checks incrementally.

mod chain;
mod money;
mod offices;
mod patrol;
mod places;
mod sold;
mod transit;

use std::collections::BTreeMap;

pub use patrol::Patrol;
use redb::ReadTransaction;

use crate::broken::Broken;
use crate::journal::ChainLink;
use crate::record;
use crate::tables::Names;

/// Maximum number of violations described in a report. Further violations are only counted.
pub const VIOLATIONS_TOLD_MAX: usize = 1_000;

/// The result of an audit.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Report {
    /// Number of journal entries.
    pub entries: u64,
    /// Number of responses in the journal.
    pub answers: u64,
    /// Number of performances, past and upcoming.
    pub performances: u64,
    /// Number of open holds.
    pub holds: u64,
    /// Number of orders.
    pub orders: u64,
    /// Number of valid tickets.
    pub tickets_valid: u64,
    /// Number of outbox tasks.
    pub tasks: u64,
    /// The venues that this ledger sells, each with the epoch of its placement.
    pub sold_here: BTreeMap<u32, u64>,
    /// The last link of the hash chain.
    pub head: Option<ChainLink>,
    /// Descriptions of the first [`VIOLATIONS_TOLD_MAX`] violations.
    pub violations: Vec<String>,
    /// Total number of violations.
    pub violations_count: u64,
}

/// Progress of a running audit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Progress {
    /// Name of the table being read.
    pub table: &'static str,
    /// Number of its records read so far.
    pub done: u64,
    /// Total number of its records.
    pub total: u64,
}

/// Audits the ledger whose tables are in `namespace`. Calls `progress` every few thousand records.
///
/// # Errors
/// Fails on a storage error. Corrupt or inconsistent records are reported as violations, not as errors.
pub fn audit(
    state: &ReadTransaction,
    namespace: &str,
    progress: &mut dyn FnMut(Progress),
) -> Result<Report, Broken> {
    let names = Names::new(namespace);
    let mut findings = Findings { report: Report::default(), progress };
    chain::check(state, &names, &mut findings)?;
    places::check(state, &names, &mut findings)?;
    offices::check(&crate::read::Reader::open(state, namespace)?, &mut findings)?;
    Ok(findings.report)
}

/// Describes each venue that more than one group sells. The reports must be from the same point in time: a
/// migration that completes between two of them causes a false positive.
#[must_use]
pub fn contested(reports: &[(String, &Report)]) -> Vec<String> {
    let mut sellers: BTreeMap<u32, Vec<String>> = BTreeMap::new();
    for (name, report) in reports {
        for (venue, epoch) in &report.sold_here {
            sellers.entry(*venue).or_default().push(format!("{name} at epoch {epoch}"));
        }
    }
    let contested = sellers.into_iter().filter(|(_venue, sellers)| sellers.len() > 1);
    contested
        .map(|(venue, sellers)| format!("venue {venue} is sold by {}", sellers.join(" and by ")))
        .collect()
}

impl Report {
    /// Returns whether the audit found no violations.
    #[must_use]
    pub const fn is_whole(&self) -> bool {
        self.violations_count == 0
    }
}

/// The report being built.
struct Findings<'p> {
    report: Report,
    progress: &'p mut dyn FnMut(Progress),
}

impl Findings<'_> {
    const RECORDS_PER_PROGRESS: u64 = 4_096;

    fn violated(&mut self, what: impl FnOnce() -> String) {
        self.report.violations_count += 1;
        if self.report.violations.len() < VIOLATIONS_TOLD_MAX {
            self.report.violations.push(what());
        }
    }

    fn check(&mut self, holds: bool, what: impl FnOnce() -> String) {
        if !holds {
            self.violated(what);
        }
    }

    /// Decodes a record. If it is corrupt, reports a violation and returns `None`.
    fn decoded<T: serde::de::DeserializeOwned>(
        &mut self,
        bytes: &[u8],
        name: impl FnOnce() -> String,
    ) -> Option<T> {
        self.sound(record::decode(bytes), name)
    }

    fn sound<T>(&mut self, read: Result<T, Broken>, name: impl FnOnce() -> String) -> Option<T> {
        read.inspect_err(|error| self.violated(|| format!("{}: {error}", name()))).ok()
    }

    fn step(&mut self, table: &'static str, done: u64, total: u64) {
        if done.is_multiple_of(Self::RECORDS_PER_PROGRESS) || done == total {
            (self.progress)(Progress { table, done, total });
        }
    }
}
