//! Admission control: entry rules, ticket scans and attendance, shared across all gates.
//!
//! An organizer's [`AdmissionRules`] are compiled, for one gate and performance, into [`DenyCondition`]s: value ranges that deny
//! entry. The ledger and offline scanners evaluate the same conditions, so scanners need no rule logic of their
//! own.
//!
//! The ledger cannot deny an entry that an offline scanner has granted. It records the entry together with the
//! reason, if any, for which it would have been denied.
//!
//! A mistaken scan can be [undone](ScanUndo). It then counts for nothing, but stays in the ticket's history.

mod rules;

use marquee_schema::Stored;
use serde::Deserialize;

use crate::box_office::till::LATE_SALE_WINDOW_MS;
use crate::ids::{PerformanceId, TicketId};
use crate::orders::eligibility::{Action, Party, Prohibition};
use crate::orders::order::Order;

/// Maximum number of entries and exits stored per ticket. The first and the most recent ones are kept.
pub(crate) const MAX_PASSAGES_PER_TICKET: usize = 64;
/// Maximum number of scans that can be undone per ticket.
pub(crate) const MAX_UNDONE_PER_TICKET: usize = 64;
/// Maximum number of entries that a rule may allow per day. A day's entries are counted from the stored
/// passages, so they and their exits must fit into [`MAX_PASSAGES_PER_TICKET`].
pub(crate) const MAX_ENTRIES_PER_DAY: u16 = 30;
/// Upper bound of an open-ended range: JavaScript's largest safe integer.
pub(crate) const NO_UPPER_BOUND: u64 = (1 << 53) - 1;

/// Admission rules for a performance or a venue.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 5)]
pub struct AdmissionRules {
    /// Time at which the doors open, in milliseconds before the start. `None` allows entry at any earlier
    /// time.
    pub opens_ms_before: Option<u64>,
    /// Time at which the doors close, in milliseconds after the start.
    pub closes_ms_after: u64,
    /// Number of entries allowed per ticket; at least 1.
    pub entries: u16,
    /// Whether scanning out allows re-entry.
    pub has_reentry: bool,
    /// Restricted gates, as a gate name and the keys of the price categories it admits. Other gates admit all
    /// categories.
    pub gates: Vec<(String, Vec<String>)>,
    /// Whether the doors close at the performance's [default closing](crate::box_office::closing) instead of after
    /// `closes_ms_after`.
    #[stored(since = 9)]
    #[serde(default)]
    pub has_default_closing: bool,
    /// Whether `entries` applies to each [day](Scan::day) instead of to the whole performance.
    #[stored(since = 9)]
    #[serde(default)]
    pub is_per_day: bool,
}

impl Default for AdmissionRules {
    /// One entry per ticket, with re-entry after scanning out, until one day after the start.
    fn default() -> Self {
        Self {
            opens_ms_before: None,
            closes_ms_after: LATE_SALE_WINDOW_MS,
            entries: 1,
            has_reentry: true,
            gates: Vec::new(),
            has_default_closing: false,
            is_per_day: false,
        }
    }
}

impl AdmissionRules {
    /// Returns the rules that apply where the organizer has set none.
    pub(crate) fn unconfigured() -> Self {
        Self { has_default_closing: true, ..Self::default() }
    }

    /// Returns the rules for one performance, with `closes_ms_after` set from its default closing if the
    /// rules follow that.
    #[must_use]
    pub fn for_performance(mut self, starts_at_ms: u64, default_closing_ms: u64) -> Self {
        if self.has_default_closing {
            self.closes_ms_after = default_closing_ms.saturating_sub(starts_at_ms);
        }
        self
    }

    /// Compiles the conditions that deny entry at `gate`, in order of precedence. `categories` are the
    /// category keys of the hall's layout. Call it on the result of [`for_performance`](Self::for_performance).
    #[must_use]
    pub fn deny_conditions(
        &self,
        gate: &str,
        starts_at_ms: u64,
        categories: &[String],
    ) -> Vec<DenyCondition> {
        let used = match (self.is_per_day, self.has_reentry) {
            (false, false) => ScanProperty::Entries,
            (false, true) => ScanProperty::EntriesLessExits,
            (true, false) => ScanProperty::DayEntries,
            (true, true) => ScanProperty::DayEntriesLessExits,
        };
        let mut bars = vec![DenyCondition {
            fact: used,
            from: self.entries.into(),
            to: NO_UPPER_BOUND,
            denial: Denial::Used,
        }];
        if let Some(before_ms) = self.opens_ms_before {
            let to = starts_at_ms.saturating_sub(before_ms).saturating_sub(1);
            bars.push(DenyCondition { fact: ScanProperty::Time, from: 0, to, denial: Denial::TooEarly });
        }
        let from = starts_at_ms.saturating_add(self.closes_ms_after).saturating_add(1);
        bars.push(DenyCondition {
            fact: ScanProperty::Time,
            from,
            to: NO_UPPER_BOUND,
            denial: Denial::TooLate,
        });
        if let Some((_name, admitted)) =
            self.gates.iter().find(|(name, _admitted)| name.eq_ignore_ascii_case(gate))
        {
            let others = (0..).zip(categories).filter(|(_index, key)| !admitted.contains(key));
            bars.extend(others.map(|(index, _key)| DenyCondition {
                fact: ScanProperty::Category,
                from: index,
                to: index,
                denial: Denial::OtherGate,
            }));
        }
        bars
    }
}

/// A condition that denies entry if a value is within a range. An unknown value never denies entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DenyCondition {
    /// The value to test.
    pub fact: ScanProperty,
    /// Inclusive lower bound of the range.
    pub from: u64,
    /// Inclusive upper bound of the range.
    pub to: u64,
    /// The reason to report.
    pub denial: Denial,
}

/// A numeric property of a scan.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ScanProperty {
    /// Time of the scan, in Unix milliseconds.
    Time,
    /// The index of the ticket's price category.
    Category,
    /// Number of entries made with the ticket.
    Entries,
    /// Number of entries minus exits made with the ticket.
    EntriesLessExits,
    /// [`DayAttendance::entries`] on the day of the scan.
    DayEntries,
    /// [`DayAttendance::inside`] on the day of the scan.
    DayEntriesLessExits,
}

/// The reason a scan is denied.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum Denial {
    /// The ticket has no entries left.
    #[stored(since = 7)]
    Used,
    /// The code is malformed or its signature is invalid.
    #[stored(since = 7)]
    Forged,
    /// The ticket is for another venue.
    #[stored(since = 7)]
    NotHere,
    /// The ticket is for a performance that this door is not admitting.
    #[stored(since = 7)]
    OtherDate,
    /// The code is signed, but the ledger has no such ticket.
    #[stored(since = 7)]
    Unknown,
    /// The ticket or the performance was cancelled.
    #[stored(since = 7)]
    Cancelled,
    /// The code is outdated, because the ticket was transferred or reissued.
    #[stored(since = 7)]
    #[serde(rename = "GivenAway")]
    Transferred,
    /// The payment is disputed, or the venue has blocked the order.
    #[stored(since = 7)]
    Blocked,
    /// The doors are not open yet.
    #[stored(since = 7)]
    TooEarly,
    /// The doors have closed.
    #[stored(since = 7)]
    TooLate,
    /// This gate does not admit the ticket's price category.
    #[stored(since = 7)]
    OtherGate,
    /// An exit was scanned without a matching entry.
    #[stored(since = 7)]
    NotInside,
}

impl Order {
    /// Returns the reason why a scanned code is invalid for this order, or `None` if it is valid. `index` and
    /// `serial` come from the code. Door rules are not considered.
    #[must_use]
    pub fn denial_reason(&self, index: u8, serial: u32) -> Option<Denial> {
        let Some(ticket) = self.tickets.get(usize::from(index)) else { return Some(Denial::Unknown) };
        match self.permits(Action::Admit, Party::Scanner, index.into(), false) {
            Ok(()) => (ticket.serial != serial).then_some(Denial::Transferred),
            Err(Prohibition::NotPaid) => Some(Denial::Unknown),
            Err(Prohibition::TicketCancelled) => Some(Denial::Cancelled),
            Err(Prohibition::TicketUsed) => Some(Denial::Used),
            Err(Prohibition::TicketOffered | Prohibition::TicketTransferred) => Some(Denial::Transferred),
            Err(
                Prohibition::Disputed
                | Prohibition::SoldAtCounter
                | Prohibition::InvoiceUnpaid
                | Prohibition::NeedsPermission(_)
                | Prohibition::WrongParty,
            ) => Some(Denial::Blocked),
        }
    }
}

/// A door operation.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum DoorCommand {
    /// Sets the rules for one performance, or with `None` the venue's default rules.
    #[stored(since = 7, fields = 2)]
    SetRules(Option<PerformanceId>, AdmissionRules),
    /// Validates and records a scan. Idempotent through the scan's own key.
    #[stored(since = 7)]
    Scan(Scan),
    /// Undoes a mistaken entry or exit.
    #[stored(since = 9)]
    Undo(ScanUndo),
}

/// A request to undo a scan. An entry cannot be undone while the exit that followed it still counts.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 9, fields = 4)]
pub struct ScanUndo {
    /// The ticket that was scanned.
    pub ticket: TicketId,
    /// The performance that the scan was recorded for.
    pub performance: PerformanceId,
    /// The [`Scan::key`] of the scan; repeating the request then changes nothing. `None` selects the scan that
    /// the ledger received last, among those that still count.
    pub key: Option<u128>,
    /// The name of the staff member who undoes the scan, or the account id of the venue's manager.
    pub by: String,
}

/// A scan of a ticket code whose signature has been verified.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 7)]
pub struct Scan {
    /// Unique id of the scan, for deduplication: a scanner that gets no response reports the same scan again
    /// later.
    pub key: u128,
    /// The ticket id in the code.
    pub ticket: TicketId,
    /// The performance id in the code.
    pub performance: PerformanceId,
    /// The version number in the code, which changes when the ticket is transferred or reissued.
    pub serial: u32,
    /// The gate's name; may be empty.
    pub gate: String,
    /// Whether this is an exit scan.
    pub is_exit: bool,
    /// Time at which an offline scanner let the person pass, in Unix milliseconds. `None` if the scanner is
    /// waiting for the ledger's decision.
    pub passed_at_ms: Option<u64>,
    /// The name of the staff member who scanned, or the account id of the venue's manager.
    #[stored(since = 9)]
    #[serde(default)]
    pub by: String,
    /// Start (inclusive) and end (exclusive) of the venue's day on which the scan happened, in Unix
    /// milliseconds. The ledger has no time zone database. With `None`, all entries count as that day's.
    #[stored(since = 9)]
    #[serde(default)]
    pub day: Option<(u64, u64)>,
}

/// The result of a scan.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 3)]
pub struct ScanResult {
    /// The reason for denial, or `None` if the person may pass.
    pub denial: Option<Denial>,
    /// The first time that this ticket was used to enter, not counting this scan.
    pub first: Option<GatePassage>,
    /// The performance's attendance counts after the scan.
    pub count: Visitors,
}

/// Entry and exit history of a ticket.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 4)]
pub struct TicketAttendance {
    /// Number of entries.
    pub entries: u32,
    /// Number of exits. Never exceeds `entries`.
    pub exits: u32,
    /// Up to `MAX_PASSAGES_PER_TICKET` entries and exits, in the order in which the ledger received them.
    pub passages: Vec<GatePassage>,
    /// Time at which the ledger received the last entry, exit or undo, in Unix milliseconds.
    pub changed_at_ms: u64,
    /// The scans that were undone, in that order. The other fields do not include them.
    #[stored(since = 9)]
    #[serde(default)]
    pub undone: Vec<UndoneScan>,
}

impl TicketAttendance {
    /// Returns whether the ticket counts as used: it has an entry that was not undone.
    #[must_use]
    pub const fn is_used(&self) -> bool {
        self.entries > 0
    }

    /// Returns the earliest entry that still counts.
    #[must_use]
    pub fn first_entry(&self) -> Option<&GatePassage> {
        self.passages.iter().filter(|passage| !passage.is_exit).min_by_key(|passage| passage.at_ms)
    }

    /// Returns all stored scans in chronological order, each with its undo if it was undone.
    #[must_use]
    pub fn scans(&self) -> Vec<(&GatePassage, Option<&UndoneScan>)> {
        let undone = self.undone.iter().map(|undone| (&undone.passage, Some(undone)));
        let mut scans: Vec<_> = undone.chain(self.passages.iter().map(|passage| (passage, None))).collect();
        scans.sort_by_key(|(passage, _undone)| passage.at_ms);
        scans
    }

    /// Counts the entries from `from_ms` (inclusive) to `until_ms` (exclusive).
    #[must_use]
    pub fn on_day(&self, from_ms: u64, until_ms: u64) -> DayAttendance {
        let mut day = DayAttendance::default();
        for passage in self.passages.iter().filter(|passage| (from_ms..until_ms).contains(&passage.at_ms)) {
            if passage.is_exit {
                day.inside = day.inside.saturating_sub(1);
            } else {
                day.entries += 1;
                day.inside += 1;
            }
        }
        day
    }
}

/// The use of a ticket on one day.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct DayAttendance {
    /// Number of entries on that day.
    pub entries: u32,
    /// Number of those entries that no exit has followed. The exit of a guest who stayed overnight does not
    /// earn an extra entry.
    pub inside: u32,
}

/// A scan that was undone.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 9, fields = 3)]
pub struct UndoneScan {
    /// The entry or exit as it was recorded.
    pub passage: GatePassage,
    /// See [`ScanUndo::by`].
    pub by: String,
    /// Time of the undo, in Unix milliseconds.
    pub at_ms: u64,
}

/// One entry or exit through a gate.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 5)]
pub struct GatePassage {
    /// See [`Scan::key`].
    pub key: u128,
    /// Time of the passage, in Unix milliseconds.
    pub at_ms: u64,
    /// Name of the gate.
    pub gate: String,
    /// Whether this was an exit.
    pub is_exit: bool,
    /// For an offline scan, the reason for which the ledger would have denied entry.
    pub objection: Option<Denial>,
    /// See [`Scan::by`]. Empty for scans recorded below feature level 9.
    #[stored(since = 9)]
    #[serde(default)]
    pub by: String,
}

/// Attendance counts of a performance.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 3)]
pub struct Visitors {
    /// Number of tickets used at least once.
    pub admitted: u32,
    /// Number of entries minus exits.
    pub inside: u32,
    /// Number of offline entries that the ledger would have denied.
    pub objections: u32,
}
