//! Applies the commands for [box offices](crate::box_office): members, tills, payments and allotments.

mod allotments;
mod branch_reports;
mod branches;
mod card_payments;
mod drawers;
mod members;
mod payouts;
mod phone_orders;
mod reservations;
mod sale_pricing;
mod settlements;
mod till_transactions;
mod tills;

pub(crate) use reservations::RESERVATION_HOLDER;

pub(crate) use self::till_transactions::CheckedReturn;
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::box_office::allotment::BranchCommand;
use crate::box_office::{OfficeCommand, OfficeOutcome, OfficeRefusal};
use crate::command::Outcome;
use crate::ids::OfficeId;
use crate::refusal::Refusal;
use crate::store::rows::{HostedBranch, OfficeRows, group_scope};

impl LedgerEntry<'_> {
    pub(crate) fn apply_office_command(&mut self, office: OfficeId, act: &OfficeCommand) -> CommandResult {
        if !office.is_venue_office() && !matches!(act, OfficeCommand::Branch(BranchCommand::Found(_))) {
            self.branch_name(office)?;
        }
        match (act, office.is_venue_office()) {
            (OfficeCommand::Member(act), _) => self.apply_member_command(office, act),
            (OfficeCommand::Till(number, act), _) => self.apply_till_command(office.till(*number), act),
            (OfficeCommand::Desk(act), true) => self.apply_desk_command(office, act),
            (OfficeCommand::Door(act), true) => self.apply_door_command(office, act),
            (OfficeCommand::Venue(act), true) => self.apply_allotment_command(office, act),
            (OfficeCommand::Branch(act), false) => self.apply_branch_command(office, act),
            (OfficeCommand::Desk(_) | OfficeCommand::Door(_) | OfficeCommand::Venue(_), false)
            | (OfficeCommand::Branch(_), true) => Err(OfficeRefusal::OtherOffice.into()),
        }
    }

    fn branch_name(&self, branch: OfficeId) -> Result<String, ApplyError> {
        let founded = self.tables.offices.one(group_scope(branch.partition()), branch.0)?;
        founded.map(|HostedBranch(name)| name).ok_or_else(|| not_found_refusal("branch"))
    }
}

impl From<OfficeRefusal> for ApplyError {
    fn from(refusal: OfficeRefusal) -> Self {
        Self::Refused(Refusal::Office(refusal))
    }
}

impl From<OfficeOutcome> for Outcome {
    fn from(outcome: OfficeOutcome) -> Self {
        Self::Office(Box::new(outcome))
    }
}

pub(crate) fn not_found_refusal(what: &str) -> ApplyError {
    OfficeRefusal::Unknown(what.to_owned()).into()
}

pub(crate) fn invalid_refusal(why: impl Into<String>) -> ApplyError {
    Refusal::Invalid(why.into()).into()
}

/// Returns the `unknown` error if `partition` is not the office's venue, so that an office cannot access
/// another venue's data in the same ledger.
pub(crate) fn check_same_venue(office: OfficeId, partition: u32, unknown: Refusal) -> Result<(), Refusal> {
    if partition == office.venue() { Ok(()) } else { Err(unknown) }
}
