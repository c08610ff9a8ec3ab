//! Box office command handlers. See [`office`](crate::office) for the model.

mod allotting;
mod branches;
mod desk;
mod door;
mod members;
mod reports;
mod tills;
mod trades;

pub(super) use desk::RESERVED;

use super::{Decided, LedgerEntry, Stop};
use crate::command::Outcome;
use crate::ids::OfficeId;
use crate::office::allotment::BranchAct;
use crate::office::rows::{Founded, OfficeRows, group_scope};
use crate::office::{OfficeAct, OfficeOutcome, OfficeRefusal};
use crate::refusal::Refusal;

impl LedgerEntry<'_> {
    pub(super) fn office(&mut self, office: OfficeId, act: &OfficeAct) -> Decided {
        if !office.is_own() && !matches!(act, OfficeAct::Branch(BranchAct::Found(_))) {
            self.branch_name(office)?;
        }
        match (act, office.is_own()) {
            (OfficeAct::Member(act), _) => self.member(office, act),
            (OfficeAct::Till(number, act), _) => self.till(office.till(*number), act),
            (OfficeAct::Desk(act), true) => self.desk(office, act),
            (OfficeAct::Door(act), true) => self.door(office, act),
            (OfficeAct::Venue(act), true) => self.allotting(office, act),
            (OfficeAct::Branch(act), false) => self.branch(office, act),
            (OfficeAct::Desk(_) | OfficeAct::Door(_) | OfficeAct::Venue(_), false)
            | (OfficeAct::Branch(_), true) => Err(OfficeRefusal::OtherOffice.into()),
        }
    }

    fn branch_name(&self, branch: OfficeId) -> Result<String, Stop> {
        let founded = self.tables.offices.one(group_scope(branch.partition()), branch.0)?;
        founded.map(|Founded(name)| name).ok_or_else(|| unknown("branch"))
    }
}

impl From<OfficeRefusal> for Stop {
    fn from(refusal: OfficeRefusal) -> Self {
        Self::Refused(Refusal::Office(refusal))
    }
}

impl From<OfficeOutcome> for Outcome {
    fn from(outcome: OfficeOutcome) -> Self {
        Self::Office(Box::new(outcome))
    }
}

fn unknown(what: &str) -> Stop {
    OfficeRefusal::Unknown(what.to_owned()).into()
}

fn invalid(why: impl Into<String>) -> Stop {
    Refusal::Invalid(why.into()).into()
}

/// Returns the `unknown` error if `partition` is not the office's venue, so that an office cannot access
/// another venue's data in the same ledger.
fn check_venue(office: OfficeId, partition: u32, unknown: Refusal) -> Result<(), Refusal> {
    if partition == office.venue() { Ok(()) } else { Err(unknown) }
}
