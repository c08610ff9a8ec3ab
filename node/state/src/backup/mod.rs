//! The format of a backup: compressed records in the frames of an [encrypted file](encryption).
//!
//! The `marquee-server` crate writes and restores backups.

pub mod encryption;

use std::collections::BTreeMap;

use bytes::Bytes;
use marquee_ledger::audit::Report;
use marquee_replication::{BackupHeader, GroupId, NodeId};
use serde::{Deserialize, Serialize};

/// Maximum decompressed size of a backup record: enough for a 16 MiB table row plus the other rows in the
/// same record.
const RECORD_BYTES_MAX: usize = 48 << 20;

/// The backup format version. Newer formats are rejected.
pub const FORMAT_VERSION: u16 = 3;

/// One record of a backup. The order is: the header, each group with its rows and audit result, the images,
/// the coverage, and the end marker.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum BackupRecord {
    /// The header, which describes the node.
    Beginning(BackupPreamble),
    /// The start of a group.
    Group(BackupHeader),
    /// A batch of the current group's rows.
    Rows(Bytes),
    /// The end of a group, with its row count and audit result.
    GroupEnd(GroupAudit),
    /// Marks the backup as complete.
    End,
    /// The backup failed, for this reason.
    Failed(String),
    /// A master image. Added in format 2.
    #[serde(rename = "Picture")]
    Image(Bytes),
    /// The backup's shortcomings, if any. Added in format 3.
    Coverage(BackupCoverage),
}

/// The ways in which a backup falls short of the cluster's state when the backup started. Groups that it lacks
/// entirely follow from [`BackupPreamble::groups`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupCoverage {
    /// The groups whose copy no leader confirmed, each with the time of its last entry in Unix milliseconds.
    pub stale: BTreeMap<GroupId, u64>,
    /// Descriptions of the venues and account shards that were not where the directory placed them.
    pub problems: Vec<String>,
    /// Number of images that no node could supply.
    pub images_missing: u64,
}

/// The backup's header.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct BackupPreamble {
    /// The backup format version.
    pub format: u16,
    /// The node's software version.
    pub version: String,
    /// Creation time, in Unix milliseconds.
    pub made_ms: u64,
    /// The node's id.
    pub node: NodeId,
    /// The cluster's name, or `None` for a standalone node.
    pub cluster: Option<String>,
    /// All nodes of the cluster.
    pub members: Vec<NodeId>,
    /// All groups of the cluster.
    pub groups: Vec<GroupId>,
    /// The secret keys from the node's data directory, each with its file name.
    pub keys: Vec<(String, Bytes)>,
}

/// The result of auditing a group's ledger during the backup.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupAudit {
    /// Number of rows in all of the group's tables.
    pub rows: u64,
    /// Number of orders.
    pub orders: u64,
    /// Number of valid tickets.
    pub tickets: u64,
    /// Number of invariant violations.
    pub violations: u64,
    /// Description of the first violation.
    pub first_violation: Option<String>,
}

impl GroupAudit {
    /// Summarizes the audit of a group that has `rows` rows.
    #[must_use]
    pub fn new(rows: u64, report: Report) -> Self {
        Self {
            rows,
            orders: report.orders,
            tickets: report.tickets_valid,
            violations: report.violations_count,
            first_violation: report.violations.into_iter().next(),
        }
    }
}

/// Audit results by group.
pub type GroupAudits = BTreeMap<GroupId, GroupAudit>;

/// Summary of a backup that was read.
#[derive(Debug, Clone, PartialEq)]
pub struct BackupSummary {
    /// The header.
    pub beginning: BackupPreamble,
    /// Index of each group's last log entry.
    pub entries: BTreeMap<GroupId, u64>,
    /// Each group's audit result.
    pub found: GroupAudits,
    /// `None` if the backup's format predates the record.
    pub coverage: Option<BackupCoverage>,
}

/// Decodes a compressed record. The error describes the corruption.
pub fn decode_record(compressed: &[u8]) -> Result<BackupRecord, String> {
    let plain = zstd::bulk::decompress(compressed, RECORD_BYTES_MAX).map_err(|error| error.to_string())?;
    rmp_serde::from_slice(&plain).map_err(|error| error.to_string())
}

/// The reason a sequence of records is not a usable backup.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SequenceError {
    /// The node reported this error during the backup.
    Failed(String),
    /// The backup has a newer format, written by this software version.
    Later(String),
    /// A record is not allowed at its position.
    OutOfOrder,
    /// The end marker is missing.
    Incomplete,
}

/// Checks the order of a backup's records and summarizes them.
#[derive(Debug, Default)]
pub struct RecordSequence {
    summary: Option<BackupSummary>,
    /// The group that has started and not yet ended.
    group: Option<GroupId>,
    is_complete: bool,
}

impl RecordSequence {
    /// Adds the next record.
    ///
    /// # Errors
    /// Fails if the record is out of order, reports a failure, or announces a newer format.
    pub fn add(&mut self, record: &BackupRecord) -> Result<(), SequenceError> {
        let Self { summary, group, is_complete } = self;
        match (record, summary.as_mut()) {
            (BackupRecord::Failed(why), _) => return Err(SequenceError::Failed(why.clone())),
            (BackupRecord::Beginning(beginning), None) if beginning.format > FORMAT_VERSION => {
                return Err(SequenceError::Later(beginning.version.clone()));
            }
            (BackupRecord::Beginning(beginning), None) => {
                let entries = BTreeMap::new();
                let found = GroupAudits::new();
                *summary =
                    Some(BackupSummary { beginning: beginning.clone(), entries, found, coverage: None });
            }
            (BackupRecord::Group(head), Some(summary)) if group.is_none() => {
                *group = Some(head.group);
                summary.entries.insert(head.group, head.index);
            }
            (BackupRecord::Rows(_), Some(_)) if group.is_some() => {}
            (BackupRecord::GroupEnd(found), Some(summary)) if group.is_some() => {
                summary.found.extend(group.take().map(|group| (group, found.clone())));
            }
            (BackupRecord::Image(_), Some(_)) if group.is_none() => {}
            (BackupRecord::Coverage(coverage), Some(summary)) if group.is_none() => {
                summary.coverage = Some(coverage.clone());
            }
            (BackupRecord::End, Some(_)) if group.is_none() => *is_complete = true,
            (
                BackupRecord::Beginning(_)
                | BackupRecord::Group(_)
                | BackupRecord::Rows(_)
                | BackupRecord::GroupEnd(_)
                | BackupRecord::Image(_)
                | BackupRecord::Coverage(_)
                | BackupRecord::End,
                _,
            ) => return Err(SequenceError::OutOfOrder),
        }
        Ok(())
    }

    /// Returns the summary after the last record.
    ///
    /// # Errors
    /// Fails if the end marker is missing, or if a group starts after it and does not end.
    pub fn finish(self) -> Result<BackupSummary, SequenceError> {
        let is_complete = self.is_complete && self.group.is_none();
        self.summary.filter(|_summary| is_complete).ok_or(SequenceError::Incomplete)
    }
}
