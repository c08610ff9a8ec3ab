//! Who comes in: once, whichever gate they try.
//!
//! What an organizer says ([`Rules`]) is compiled for a gate and a performance into [`Bar`]s: ranges of a fact that refuse. The
//! ledger and a scanner that is cut off go through the same bars, so that a scanner knows no rule of its own.
//!
//! Whom such a scanner let in is inside, rightly or not: the passage is kept, with the objection that the ledger would have had.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::ids::{PerformanceId, TicketId};
use crate::order::{Order, TicketStatus};

/// How many passages of a ticket are kept: the first, and the latest.
pub const PASSAGES_MAX: usize = 64;
/// The end of a range that has none: the largest number that scripts count exactly.
pub const ENDLESS: u64 = (1 << 53) - 1;

/// Who is let in, when and where.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 5)]
pub struct Rules {
    /// How long before the start the first one comes in; none for any time.
    pub opens_ms_before: Option<u64>,
    /// How long after the start the last one does.
    pub closes_ms_after: u64,
    /// How often a ticket admits; at least once.
    pub entries: u16,
    /// Whether a scanned exit gives an entry back.
    pub has_reentry: bool,
    /// Gates by name that admit only some price categories, by key. All other gates admit all.
    pub gates: Vec<(String, Vec<String>)>,
}

impl Default for Rules {
    /// Once, and again after an exit, until a day after the start.
    fn default() -> Self {
        Self {
            opens_ms_before: None,
            closes_ms_after: 24 * 3_600_000,
            entries: 1,
            has_reentry: true,
            gates: Vec::new(),
        }
    }
}

impl Rules {
    /// What refuses an entry at a gate, in the order in which it is said. `categories` are the keys of the hall's layout.
    #[must_use]
    pub fn bars(&self, gate: &str, starts_at_ms: u64, categories: &[String]) -> Vec<Bar> {
        let used = if self.has_reentry { Fact::EntriesLessExits } else { Fact::Entries };
        let mut bars = vec![Bar { fact: used, from: self.entries.into(), to: ENDLESS, denial: Denial::Used }];
        if let Some(before_ms) = self.opens_ms_before {
            let to = starts_at_ms.saturating_sub(before_ms).saturating_sub(1);
            bars.push(Bar { fact: Fact::Time, from: 0, to, denial: Denial::TooEarly });
        }
        let from = starts_at_ms.saturating_add(self.closes_ms_after).saturating_add(1);
        bars.push(Bar { fact: Fact::Time, from, to: ENDLESS, denial: Denial::TooLate });
        if let Some((_name, admitted)) =
            self.gates.iter().find(|(name, _admitted)| name.eq_ignore_ascii_case(gate))
        {
            let others = (0..).zip(categories).filter(|(_index, key)| !admitted.contains(key));
            bars.extend(others.map(|(index, _key)| Bar {
                fact: Fact::Category,
                from: index,
                to: index,
                denial: Denial::OtherGate,
            }));
        }
        bars
    }
}

/// Refuses an entry if a fact lies in a range. A fact that is not known refuses nothing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Bar {
    /// What is looked at.
    pub fact: Fact,
    /// The first value that refuses.
    pub from: u64,
    /// The last one.
    pub to: u64,
    /// What is said then.
    pub denial: Denial,
}

/// A number that is known of a scan.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fact {
    /// Milliseconds since 1970.
    Time,
    /// The index of the ticket's price category.
    Category,
    /// How often the ticket came in.
    Entries,
    /// How often it came in and did not leave.
    EntriesLessExits,
}

/// Why somebody is not let in.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum Denial {
    /// The ticket has admitted as often as it does.
    #[stored(since = 7)]
    Used,
    /// The code is none of ours.
    #[stored(since = 7)]
    Forged,
    /// It is another venue's.
    #[stored(since = 7)]
    NotHere,
    /// It is for another performance than those of this door.
    #[stored(since = 7)]
    OtherDate,
    /// The code is signed, but the ledger has no such ticket.
    #[stored(since = 7)]
    Unknown,
    /// The ticket was given back, or the performance called off.
    #[stored(since = 7)]
    Cancelled,
    /// The ticket has another code: it changed hands.
    #[stored(since = 7)]
    GivenAway,
    /// Its payment is disputed, or the house has blocked it.
    #[stored(since = 7)]
    Blocked,
    /// The doors are not open yet.
    #[stored(since = 7)]
    TooEarly,
    /// They are closed.
    #[stored(since = 7)]
    TooLate,
    /// This gate does not admit its price category.
    #[stored(since = 7)]
    OtherGate,
    /// Who leaves with it did not come in with it.
    #[stored(since = 7)]
    NotInside,
}

impl Order {
    /// Why the code of a ticket with this serial does not admit, whatever the rules.
    #[must_use]
    pub fn denial(&self, index: u8, serial: u32) -> Option<Denial> {
        let Some(ticket) = self.tickets.get(usize::from(index)) else { return Some(Denial::Unknown) };
        match ticket.status {
            TicketStatus::Pending => Some(Denial::Unknown),
            TicketStatus::Cancelled => Some(Denial::Cancelled),
            TicketStatus::Valid if self.is_blocked() => Some(Denial::Blocked),
            TicketStatus::Valid => {
                (ticket.serial != serial || ticket.offered.is_some()).then_some(Denial::GivenAway)
            }
        }
    }
}

/// Something that is done at the doors.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum DoorAct {
    /// Sets the rules of a performance, or of all that have none of their own.
    #[stored(since = 7, fields = 2)]
    SetRules(Option<PerformanceId>, Rules),
    /// Lets somebody pass, or not. Idempotent by its own key.
    #[stored(since = 7)]
    Scan(Scan),
}

/// A code that was shown, and whose signature is good.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 7)]
pub struct Scan {
    /// Tells it from every other scan: a scanner whose question got no answer reports the same scan later.
    pub key: u128,
    /// The ticket that the code names.
    pub ticket: TicketId,
    /// The performance that it names.
    pub performance: PerformanceId,
    /// The serial that it names.
    pub serial: u32,
    /// The gate's name; may be empty.
    pub gate: String,
    /// Whether they leave.
    pub is_exit: bool,
    /// When a scanner let them pass by itself, in milliseconds since 1970; none if it waits for the answer.
    pub passed_at_ms: Option<u64>,
}

/// What the door says.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 3)]
pub struct Verdict {
    /// None if they may pass.
    pub denial: Option<Denial>,
    /// The earliest other entry with this ticket.
    pub first: Option<Passage>,
    /// The performance's visitors after it.
    pub count: Visitors,
}

/// How a ticket was used.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 4)]
pub struct Attendance {
    /// How often it came in.
    pub entries: u32,
    /// How often it left; never more.
    pub exits: u32,
    /// In the order in which the ledger heard of them; at most [`PASSAGES_MAX`].
    pub passages: Vec<Passage>,
    /// When it heard of the last one, in milliseconds since 1970.
    pub changed_at_ms: u64,
}

/// Somebody went through a gate.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 5)]
pub struct Passage {
    /// See [`Scan::key`].
    pub key: u128,
    /// When, in milliseconds since 1970.
    pub at_ms: u64,
    /// Where.
    pub gate: String,
    /// Whether they left.
    pub is_exit: bool,
    /// Why they would have been refused, if the ledger had been asked.
    pub objection: Option<Denial>,
}

/// How many came to a performance.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 3)]
pub struct Visitors {
    /// Tickets that were used.
    pub admitted: u32,
    /// Entries less exits.
    pub inside: u32,
    /// Entries that the ledger would have refused.
    pub objections: u32,
}
