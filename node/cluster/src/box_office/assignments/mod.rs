//! Assignments of venues to box offices.
//!
//! An assigned venue moves to its box office when that *opens*, and back to a regional group when it *closes*. Both
//! switches are ordinary [moves](crate::migration), so ownership never changes on a timeout. A worker opens a box
//! office, but only a person closes it: a computer that was switched off could not hand the venue back.
//!
//! One named record of the directory holds all assignments. **Architecture invariant**: a switch and its entry in that
//! record are one directory command, so an operator who has suspended an assignment cannot be overtaken by a switch.
//!
//! | module | purpose |
//! |---|---|
//! | `status` | derives where a venue sells, and where its staff work |
//! | `requests` | the changes that operators and managers make |
//! | `activity` | reads the open tills, waiting rooms and branches of venues |
//! | `opening` | the worker that opens box offices |
//! | `local_copy` | every node's copy of the record |

mod activity;
mod local_copy;
mod opening;
mod requests;
mod status;

use std::collections::BTreeMap;

use bytes::Bytes;
use marquee_ledger::FatalError;
use marquee_replication::{GroupId, NodeId};
use marquee_state::directory::{Change, Command, NamedRecord, Placement};
use serde::{Deserialize, Serialize};

pub use self::activity::{has_no_copy, is_copy_of_closed_office, is_unused};
pub use self::local_copy::{load_stored_copy, run_copy_worker};
pub use self::opening::run_opening_worker;
pub use self::requests::{AssignmentError, assign, close, open, suggested_staff_url, suspend, unassign};
pub use self::status::{BoxOfficeState, BoxOfficeStatus};
use crate::replica::{Failure, Replica};

const RECORD_NAME: &str = "box-office-assignments";

/// The assignments of all venues. A box office's copy has only its own.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Assignments {
    /// The origin at which a box office's staff reach it. Only an operator sets it, because the box office could claim any
    /// URL in its own description.
    staff_urls: BTreeMap<NodeId, String>,
    /// By venue number.
    venues: BTreeMap<u32, Assignment>,
}

/// All times are the directory's, in Unix milliseconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct Assignment {
    office: NodeId,
    /// The group that last sold the venue while the box office was closed.
    region: Option<GroupId>,
    /// Set by an operator's move or takeover, until the venue is assigned again.
    is_suspended: bool,
    /// Performances whose lead time began earlier do not open the box office again.
    closed_ms: u64,
    /// Whether a manager has asked for an opening that has not succeeded yet.
    is_requested: bool,
    /// Since when the box office should be open, but is not.
    due_since_ms: Option<u64>,
    switch: Option<Switch>,
    last_switch: Option<FinishedSwitch>,
    /// The number of openings that failed in a row.
    failures: u32,
}

/// A move that opens or closes a box office.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct Switch {
    /// The venue's epoch once the move has succeeded or was canceled.
    epoch: u64,
    to: GroupId,
    began_ms: u64,
}

/// The result of an opening or closing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct FinishedSwitch {
    /// False for a closing.
    pub is_opening: bool,
    /// False if the move was canceled.
    pub is_complete: bool,
    /// The time from the request to the end of the move.
    pub duration_ms: u64,
    /// In Unix milliseconds.
    pub ended_ms: u64,
}

impl Assignments {
    /// Returns the origin that an operator has set for a box office, without a trailing slash.
    #[must_use]
    pub fn staff_url(&self, node: NodeId) -> Option<&str> {
        self.staff_urls.get(&node).map(String::as_str)
    }

    /// Returns the box office that a venue is assigned to, even if the assignment is suspended.
    #[must_use]
    pub fn office_of(&self, venue: u32) -> Option<NodeId> {
        self.venues.get(&venue).map(|assignment| assignment.office)
    }

    /// Iterates over the numbers of the assigned venues.
    pub fn venues(&self) -> impl Iterator<Item = u32> {
        self.venues.keys().copied()
    }

    fn decode(record: &NamedRecord) -> Result<Self, Failure> {
        if record.version == 0 {
            return Ok(Self::default());
        }
        rmp_serde::from_slice(&record.value).map_err(|error| {
            Failure::Broken(FatalError::Damaged { what: format!("box office assignments: {error}") })
        })
    }

    /// Replaces the record if it still has `expected_version`. If `switch` has a venue's placement and a destination, the
    /// same command begins that move, provided that the placement is current. Returns whether the directory accepted it.
    async fn store(
        &self,
        replica: &Replica,
        expected_version: u64,
        switch: Option<(Placement, GroupId)>,
    ) -> Result<bool, Failure> {
        let value = Bytes::from(rmp_serde::to_vec_named(self).expect("encoding plain data cannot fail"));
        let Some((placement, to)) = switch else {
            return replica.put_named_record(RECORD_NAME, expected_version, value).await;
        };
        let command = Command::ApplyAndPutRecord {
            name: RECORD_NAME.to_owned(),
            expected_version,
            value,
            unchanged: vec![Change::Placement(placement)],
            command: Box::new(Command::BeginMove { venue: placement.venue, to }),
        };
        Ok(replica.submit(None, command).await?.is_ok())
    }
}

impl Assignment {
    const fn new(office: NodeId) -> Self {
        Self {
            office,
            region: None,
            is_suspended: false,
            closed_ms: 0,
            is_requested: false,
            due_since_ms: None,
            switch: None,
            last_switch: None,
            failures: 0,
        }
    }

    const fn office_group(&self) -> GroupId {
        GroupId(self.office.0)
    }

    const fn begin_switch(&mut self, placement: Placement, to: GroupId, now_ms: u64) {
        self.switch = Some(Switch { epoch: placement.epoch + 1, to, began_ms: now_ms });
    }

    /// Records the result of the switch if `placement` shows that it has ended.
    fn finish_switch(&mut self, placement: Placement, now_ms: u64) {
        let Some(switch) = self.switch.take_if(|switch| switch.epoch <= placement.epoch) else { return };
        let is_opening = switch.to == self.office_group();
        let is_complete = placement.group == switch.to;
        let duration_ms = now_ms.saturating_sub(switch.began_ms);
        self.last_switch = Some(FinishedSwitch { is_opening, is_complete, duration_ms, ended_ms: now_ms });
        self.failures = if is_opening && !is_complete { self.failures.saturating_add(1) } else { 0 };
    }
}
