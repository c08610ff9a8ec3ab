//! The venue's side of allotments: granting seats to branches and reclaiming them. The venue stores allotted
//! seats as killed (off sale), and rejects commands to put them back on sale.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use super::{check_same_venue, invalid_refusal, not_found_refusal};
use crate::apply::state_updates::FREE_SEAT;
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::box_office::allotment::{
    Allotment, AllotmentCommand, AllotmentSeats, AllotmentStatus, AllottedSeat, BRANCHES_MAX, Branch,
    BranchRequest, MAX_ALLOTMENT_SEATS, RecoveredSales, SeatShare,
};
use crate::box_office::{OfficeOutcome, OfficeRefusal};
use crate::catalog::layout::{Layout, SeatIndex};
use crate::catalog::rules::setup::{killed_by, require_free_seats};
use crate::catalog::terms::Terms;
use crate::command::{Outcome, SeatOrArea};
use crate::holds::inventory::Inventory;
use crate::ids::{AllotmentId, GROUP_PARTITION_FLAG, OfficeId, OrderId, PerformanceId};
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::{AllotmentIndexEntry, AllottedSeatList, OfficeRows, OpenAllotment};
use crate::store::tables;
use crate::store::tables::{KillRecord, id_key};

/// Minimum number of seats that a percentage allotment takes from each row that it uses, so that a family can
/// sit together.
const MIN_SEATS_PER_ROW: usize = 4;

impl LedgerEntry<'_> {
    pub(super) fn apply_allotment_command(
        &mut self,
        office: OfficeId,
        act: &AllotmentCommand,
    ) -> CommandResult {
        match act {
            AllotmentCommand::Name(group, branch) => self.register_branch(office, *group, branch),
            AllotmentCommand::Allot { branch, performance, block, back_ms_before } => {
                let known = self.load_branch(office, *branch, *performance)?;
                let seats = match block {
                    AllotmentSeats::Seats(seats) => {
                        require_free_seats(self.scheduled_inventory(*performance)?, seats)?
                    }
                    AllotmentSeats::Share(share) => self.resolve_share(*performance, share, usize::MAX)?,
                };
                let max = self.remaining_branch_quota(*branch, &known, *performance)?;
                if seats.len() > max as usize {
                    return Err(OfficeRefusal::AllotmentLimit { max }.into());
                }
                self.create_allotment((*branch, &known), *performance, seats, *back_ms_before, false)
            }
            AllotmentCommand::Recall(id) => self.set_allotment_status(office, *id, AllotmentStatus::Recalled),
            AllotmentCommand::Seize(id) => self.set_allotment_status(office, *id, AllotmentStatus::Seized),
            AllotmentCommand::WriteOff(id) => self.write_off_allotment(office, *id),
            AllotmentCommand::Claim(branch, performance, claim) => {
                let known = self.load_branch(office, *branch, *performance)?;
                match claim {
                    BranchRequest::ByRule => self.allot_by_rule(*branch, &known, *performance),
                    BranchRequest::Report(id, first, entries) => {
                        let allotment = self.load_claimed_allotment(*branch, *performance, *id)?;
                        self.apply_branch_report(allotment, *first, entries)
                    }
                    BranchRequest::Reclaim(id, entries) => {
                        let allotment = self.load_claimed_allotment(*branch, *performance, *id)?;
                        if allotment.reported != *entries {
                            return Err(Refusal::Incomplete.into());
                        }
                        self.save_allotment(&Allotment { status: AllotmentStatus::Reclaimed, ..allotment })?;
                        Ok(Outcome::Done)
                    }
                }
            }
        }
    }

    /// The restored copy of a branch returns its allotments without the lost sales, so a closed allotment counts as
    /// seized here: each sale gets its seats if they are still free, and is a clash otherwise.
    pub(crate) fn recover_branch_sales(&mut self, sales: &RecoveredSales) -> CommandResult {
        let office = OfficeId::for_venue(sales.branch.venue());
        let group = sales.branch.group().ok_or_else(|| not_found_refusal("branch"))?;
        check_same_venue(office, sales.performance.partition(), Refusal::UnknownPerformance)?;
        let mut allotment = self.load_claimed_allotment(sales.branch, sales.performance, sales.allotment)?;
        if !allotment.is_open() {
            let terms = &self.inventory(sales.performance)?.offer.terms;
            allotment.is_written_off |=
                (terms.hall, terms.layout_version) != (sales.hall, sales.layout_version);
            allotment.status = AllotmentStatus::Seized;
        }
        let outcome = self.apply_recovered_report(allotment, sales.first, &sales.entries)?;
        // All checks passed; no rejection past this point.
        let stored = self.tables.offices.one::<Allotment>(office.0, sales.allotment.0)?;
        if let Some(seized) = stored.filter(|stored| stored.status == AllotmentStatus::Seized) {
            self.save_allotment(&Allotment { status: AllotmentStatus::Reclaimed, ..seized })?;
        }
        let branches = self.tables.offices.all::<Branch>(office.0)?;
        if branches.len() < BRANCHES_MAX && branches.iter().all(|(id, _branch)| *id != sales.branch.0) {
            // Reports need a name. The suffix leaves the original one free for the branch's successor.
            let branch = Branch { name: format!("{} (g{group})", sales.name), limit: Some(0), rule: None };
            self.tables.offices.put_record(office.0, sales.branch.0, &branch)?;
        }
        Ok(outcome)
    }

    /// Returns whether a branch may have unreported sales for this performance.
    pub(crate) fn is_allotted(&self, performance: PerformanceId) -> Result<bool, FatalError> {
        let allotments = self.tables.offices.allotments(performance)?;
        Ok(allotments.iter().any(|allotment| allotment.status != AllotmentStatus::Reclaimed))
    }

    /// Rejects a change of layout or currency that would change the meaning of a branch's pending reports.
    pub(crate) fn check_amendable(
        &self,
        performance: PerformanceId,
        before: &Terms,
        after: &Terms,
    ) -> Result<(), ApplyError> {
        let is_replanned = (before.hall, before.layout_version) != (after.hall, after.layout_version);
        let fixes_layout = |allotment: &Allotment| {
            let awaits_reports = allotment.status == AllotmentStatus::Seized && !allotment.is_written_off;
            allotment.is_open() || (self.guards_counter_sales && awaits_reports)
        };
        // A written-off allotment still fixes the currency, in which its clashes are refunded.
        let is_in_the_way = (is_replanned
            && self.tables.offices.allotments(performance)?.iter().any(fixes_layout))
            || (before.currency != after.currency && self.is_allotted(performance)?);
        if is_in_the_way { Err(OfficeRefusal::Allotted.into()) } else { Ok(()) }
    }

    /// Rejects putting killed seats back on sale if they are off sale because they are allotted to a branch.
    pub(crate) fn check_revivable(&self, performance: PerformanceId, kill: u128) -> Result<(), ApplyError> {
        let listed = self.tables.offices.one::<AllotmentIndexEntry>(performance.0, kill)?;
        listed.map_or(Ok(()), |AllotmentIndexEntry| Err(OfficeRefusal::Allotted.into()))
    }

    fn register_branch(&mut self, office: OfficeId, group: u32, branch: &Branch) -> CommandResult {
        let branches = self.tables.offices.all::<Branch>(office.0)?;
        let id = match branches.iter().find(|(_id, known)| known.name == branch.name) {
            Some((id, _known)) if OfficeId(*id).group() == Some(group) => OfficeId(*id),
            Some(_elsewhere) => return Err(Refusal::AlreadyExists.into()),
            None if branches.len() >= BRANCHES_MAX => {
                return Err(invalid_refusal(format!("a venue has at most {BRANCHES_MAX} branches")));
            }
            None => {
                let next_ms = branches.last().map_or(1, |(id, _last)| OfficeId(*id).millis() + 1);
                OfficeId::from_parts(
                    next_ms.max(self.at.now_ms),
                    GROUP_PARTITION_FLAG | group,
                    office.venue().into(),
                )
            }
        };
        // All checks passed; no rejection past this point.
        self.tables.offices.put_record(office.0, id.0, branch)?;
        Ok(OfficeOutcome::Branch(id).into())
    }

    fn load_branch(
        &self,
        office: OfficeId,
        branch: OfficeId,
        performance: PerformanceId,
    ) -> Result<Branch, ApplyError> {
        check_same_venue(office, performance.partition(), Refusal::UnknownPerformance)?;
        self.tables.offices.one(office.0, branch.0)?.ok_or_else(|| not_found_refusal("branch"))
    }

    /// Returns the maximum number of seats of a performance that the branch's next allotment may have.
    fn remaining_branch_quota(
        &self,
        id: OfficeId,
        branch: &Branch,
        performance: PerformanceId,
    ) -> Result<u32, FatalError> {
        let own = self
            .tables
            .offices
            .allotments(performance)?
            .into_iter()
            .filter(|allotment| allotment.branch == id);
        let has: u32 =
            own.map(|allotment| if allotment.is_open() { allotment.seats } else { allotment.sold }).sum();
        Ok(branch
            .limit
            .map_or(MAX_ALLOTMENT_SEATS, |limit| limit.saturating_sub(has).min(MAX_ALLOTMENT_SEATS)))
    }

    fn allot_by_rule(&mut self, id: OfficeId, branch: &Branch, performance: PerformanceId) -> CommandResult {
        let mut allotments = self.tables.offices.allotments(performance)?.into_iter();
        if let Some(known) = allotments.find(|known| known.branch == id && known.is_by_rule) {
            return Ok(OfficeOutcome::Allotted(known.id).into());
        }
        let rule = branch.rule.as_ref().ok_or_else(|| not_found_refusal("rule"))?;
        let seats = self.resolve_share(
            performance,
            &rule.share,
            self.remaining_branch_quota(id, branch, performance)? as usize,
        )?;
        self.create_allotment((id, branch), performance, seats, rule.back_ms_before, true)
    }

    fn resolve_share(
        &mut self,
        performance: PerformanceId,
        share: &SeatShare,
        max: usize,
    ) -> Result<Vec<SeatIndex>, ApplyError> {
        let terms = &self.scheduled_inventory(performance)?.offer.terms;
        let hall = terms.hall;
        let version = terms.layout_version;
        let layout = self.load_layout(hall, version)?;
        let seats = select_share_seats(self.inventory(performance)?, &layout, share, max);
        if seats.is_empty() {
            Err(invalid_refusal("this hall has no such rows, or no seat of them is free"))
        } else {
            Ok(seats)
        }
    }

    /// Creates an allotment. `seats` must be free and sorted; this function never rejects.
    fn create_allotment(
        &mut self,
        (branch, known): (OfficeId, &Branch),
        performance: PerformanceId,
        seats: Vec<SeatIndex>,
        back_ms_before: Option<u64>,
        is_by_rule: bool,
    ) -> CommandResult {
        let id = AllotmentId(self.next_id(performance));
        self.numbers.id += seats.len() as u64;
        let inventory = self.inventory_mut(performance)?;
        inventory.transition_seats(
            seats.iter().map(|seat| SeatOrArea::Seat(*seat)),
            FREE_SEAT,
            killed_by(id.0),
        )?;
        let plan = &inventory.plan;
        let lot = |seat: &SeatIndex| {
            let planned = plan.seats[*seat as usize];
            let row = plan.rows[plan.row_of[*seat as usize] as usize];
            AllottedSeat {
                seat: *seat,
                section: row.section,
                category: planned.category,
                kind: planned.kind,
                apart: planned.apart,
            }
        };
        let mut lots: Vec<AllottedSeat> = seats.iter().map(lot).collect();
        lots.sort_by_key(|lot| plan.row_of[lot.seat as usize]);
        self.tables.offices.put_record(performance.office().0, id.0, &AllottedSeatList(lots))?;
        self.tables.offices.put_record(performance.office().0, id.0, &OpenAllotment(performance))?;
        let count = seats.len() as u32;
        let status = AllotmentStatus::Allotted;
        self.save_kill(
            id.0,
            &KillRecord { performance, reason: known.name.clone(), at_ms: self.at.now_ms, seats },
        )?;
        self.save_allotment(&Allotment {
            id,
            performance,
            branch,
            seats: count,
            sold: 0,
            reported: 0,
            back_ms_before,
            is_by_rule,
            status,
            clashes: Vec::new(),
            is_written_off: false,
        })?;
        Ok(OfficeOutcome::Allotted(id).into())
    }

    /// Sets the status of an open allotment. A closed allotment is left unchanged.
    fn set_allotment_status(
        &mut self,
        office: OfficeId,
        id: AllotmentId,
        status: AllotmentStatus,
    ) -> CommandResult {
        let allotment: Allotment =
            self.tables.offices.one(office.0, id.0)?.ok_or_else(|| not_found_refusal("allotment"))?;
        if allotment.is_open() {
            if status == AllotmentStatus::Seized {
                // A lost branch never reports the confirmations.
                self.release_branch_sales(id, allotment.seats, &[])?;
            }
            self.save_allotment(&Allotment { status, ..allotment })?;
        }
        Ok(Outcome::Done)
    }

    /// Writes off a seized allotment. One that the branch has returned in the meantime is left unchanged.
    fn write_off_allotment(&mut self, office: OfficeId, id: AllotmentId) -> CommandResult {
        let allotment: Allotment =
            self.tables.offices.one(office.0, id.0)?.ok_or_else(|| not_found_refusal("allotment"))?;
        if allotment.is_open() {
            return Err(invalid_refusal("only a seized allotment can be written off"));
        }
        if allotment.status == AllotmentStatus::Seized {
            self.save_allotment(&Allotment { is_written_off: true, ..allotment })?;
        }
        Ok(Outcome::Done)
    }

    /// Returns the allotment that a branch's request refers to. If a rollback of the venue may have lost the
    /// record, returns a placeholder with the status `Seized`.
    fn load_claimed_allotment(
        &mut self,
        branch: OfficeId,
        performance: PerformanceId,
        id: AllotmentId,
    ) -> Result<Allotment, ApplyError> {
        self.inventory(performance)?;
        let may_be_lost = (self.migration_state(branch.venue()).epoch > 0
            || self.rollback_epoch(branch.venue()) > 0)
            && id == AllotmentId::from_parts(id.millis(), branch.venue(), OrderId(id.0).counter())
            && tables::read_record::<KillRecord>(&*self.tables.kills, id.0)?.is_none();
        match self.tables.offices.one::<Allotment>(performance.office().0, id.0)? {
            Some(known) if (known.branch, known.performance) == (branch, performance) => Ok(known),
            None if may_be_lost => Ok(Allotment {
                id,
                performance,
                branch,
                seats: 0,
                sold: 0,
                reported: 0,
                back_ms_before: None,
                is_by_rule: false,
                status: AllotmentStatus::Seized,
                clashes: Vec::new(),
                is_written_off: false,
            }),
            Some(_) | None => Err(not_found_refusal("allotment")),
        }
    }

    /// Stores an allotment. If it is closed, puts its unsold seats back on sale.
    pub(super) fn save_allotment(&mut self, allotment: &Allotment) -> Result<(), FatalError> {
        let id = allotment.id.0;
        let performance = allotment.performance;
        let office = performance.office().0;
        self.tables.offices.put_record(office, id, allotment)?;
        self.tables.offices.put_record(performance.0, id, &AllotmentIndexEntry)?;
        if allotment.is_open() {
            return Ok(());
        }
        if let Some(kill) = tables::read_record::<KillRecord>(&*self.tables.kills, id)? {
            self.inventory_mut(performance)?.transition_seats(
                kill.seats.into_iter().map(SeatOrArea::Seat),
                killed_by(id),
                FREE_SEAT,
            )?;
            self.tables.kills.remove(&id_key(id))?;
        }
        if allotment.status == AllotmentStatus::Reclaimed {
            self.tables.offices.delete_record::<AllottedSeatList>(office, id)?;
        }
        self.tables.offices.delete_record::<OpenAllotment>(office, id)
    }
}

/// Selects up to `max` vacant seats for a percentage allotment and returns them sorted. Seats are taken from
/// the start of each row, spread across the rows as evenly as vacancies allow.
fn select_share_seats(
    inventory: &Inventory,
    layout: &Layout,
    share: &SeatShare,
    max: usize,
) -> Vec<SeatIndex> {
    let mut by_section: BTreeMap<u16, Vec<(&str, Range<SeatIndex>)>> = BTreeMap::new();
    let mut first = 0;
    for row in &layout.rows {
        let seats = first..first + row.seats.len() as SeatIndex;
        first = seats.end;
        let section = &layout.sections[usize::from(row.section)];
        if share.section.as_ref().is_none_or(|wanted| wanted.eq_ignore_ascii_case(section)) {
            by_section.entry(row.section).or_default().push((&row.label, seats));
        }
    }
    let mut rows = Vec::new();
    for section in by_section.values() {
        let position =
            |wanted: &str| section.iter().position(|(label, _seats)| label.eq_ignore_ascii_case(wanted));
        let ends: Vec<_> =
            share.rows.iter().filter_map(|(from, to)| position(from).zip(position(to))).collect();
        let is_named = |nth: &usize| {
            share.rows.is_empty()
                || ends.iter().any(|(from, to)| (from.min(to)..=from.max(to)).contains(&nth))
        };
        rows.extend((0..section.len()).filter(is_named).map(|nth| section[nth].1.clone()));
    }
    let seats: usize = rows.iter().map(Range::len).sum();
    let quota = (seats * usize::from(share.percent)).div_ceil(100).min(max);
    let mut chosen = BTreeSet::new();
    for per_row in [quota.div_ceil(rows.len().max(1)).max(MIN_SEATS_PER_ROW), usize::MAX] {
        for seat in
            rows.iter().flat_map(|row| row.clone().filter(|seat| inventory.is_vacant(*seat)).take(per_row))
        {
            if chosen.len() < quota {
                chosen.insert(seat);
            }
        }
    }
    chosen.into_iter().collect()
}
