//! The audit: an independent integrity check of a copy of the ledger.
//!
//! The audit reads every table except the gateway call log and the limits. It recomputes the derived data and
//! compares it with the stored values:
//!
//! - `hash_chain`: the command log's hash chain, from its rows.
//! - `seat_ownership`: seat owners and seat counts, from holds, orders and kills.
//! - `sales_totals`: the sales totals of each performance, from its orders.
//! - `money`: each order's balances, from its tickets and refunds.
//! - `promo_codes`: the counters of promo codes, from holds and orders.
//! - `stock`: the counters of tiers and add-ons, from the claims of holds and orders.
//! - `purchases`: the links, credit and disputes between the orders of a purchase.
//! - `accounting`: the accounting journal, from the orders' lines and payments.
//! - `gift_cards`: the balances of gift cards and passes, from their histories and the journal.
//! - `migrations`: the rows that may exist for migrating or migrated venues.
//! - `offices`: till receipts, attendance counts and allotments.
//! - `imported_orders`: the indexes of references and old barcodes.
//! - `documents`: the numbering of receipts, invoices and credit notes, and their sums.
//!
//! It is read-only and runs on any snapshot, including one from a node that is selling. Violations are
//! reported as readable text. An [`IncrementalCheck`] runs a subset of the checks incrementally.

mod accounting;
mod customers;
mod documents;
mod gift_cards;
mod hash_chain;
mod imported_orders;
mod incremental;
mod migrations;
mod money;
mod offices;
mod packages;
mod promo_codes;
mod purchases;
mod sales_totals;
mod scope;
mod seat_ownership;
mod stock;
mod waitlists;

use std::collections::BTreeMap;

pub use incremental::IncrementalCheck;
use redb::ReadTransaction;
use scope::Scope;

use crate::store::command_log::ChainLink;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::record;
use crate::store::tables::TableNames;

/// Maximum number of violations described in a report. Further violations are only counted.
pub const MAX_REPORTED_VIOLATIONS: usize = 1_000;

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
    /// Descriptions of the first [`MAX_REPORTED_VIOLATIONS`] violations.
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
) -> Result<Report, FatalError> {
    let names = TableNames::new(namespace);
    let mut findings = Findings { report: Report::default(), progress };
    hash_chain::check(state, &names, &mut findings)?;
    let scope = Scope { state, names: &names, arriving: None };
    seat_ownership::check(scope, &mut findings)?;
    let ledger = Reader::open(state, namespace)?;
    offices::check(&ledger, scope, &mut findings)?;
    accounting::check(&ledger, &mut findings)?;
    gift_cards::check(&ledger, &mut findings)?;
    Ok(findings.report)
}

/// Audits the rows that a migration has brought, as if the group already sold the venue. It reads only that venue's
/// orders. The hash chain and the sums of the books are left out, because no command fails on them.
///
/// # Errors
/// Fails on a storage error.
pub fn audit_arriving_venue(ledger: &Reader<'_>, venue: u32) -> Result<Report, FatalError> {
    let mut findings = Findings { report: Report::default(), progress: &mut |_progress| {} };
    let scope = Scope { state: ledger.state, names: &ledger.names, arriving: Some(venue) };
    seat_ownership::check(scope, &mut findings)?;
    offices::check(ledger, scope, &mut findings)?;
    Ok(findings.report)
}

/// Describes each venue that more than one group sells. The reports must be from the same point in time: a
/// migration that completes between two of them causes a false positive.
#[must_use]
pub fn find_ownership_conflicts(reports: &[(String, &Report)]) -> Vec<String> {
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
    pub const fn is_clean(&self) -> bool {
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

    fn add_violation(&mut self, what: impl FnOnce() -> String) {
        self.report.violations_count += 1;
        if self.report.violations.len() < MAX_REPORTED_VIOLATIONS {
            self.report.violations.push(what());
        }
    }

    fn check(&mut self, holds: bool, what: impl FnOnce() -> String) {
        if !holds {
            self.add_violation(what);
        }
    }

    /// Decodes a record. If it is corrupt, reports a violation and returns `None`.
    fn decode_or_report<T: serde::de::DeserializeOwned>(
        &mut self,
        bytes: &[u8],
        name: impl FnOnce() -> String,
    ) -> Option<T> {
        self.ok_or_report(record::decode(bytes), name)
    }

    fn ok_or_report<T>(&mut self, read: Result<T, FatalError>, name: impl FnOnce() -> String) -> Option<T> {
        read.inspect_err(|error| self.add_violation(|| format!("{}: {error}", name()))).ok()
    }

    fn report_progress(&mut self, table: &'static str, done: u64, total: u64) {
        if done.is_multiple_of(Self::RECORDS_PER_PROGRESS) || done == total {
            (self.progress)(Progress { table, done, total });
        }
    }
}
