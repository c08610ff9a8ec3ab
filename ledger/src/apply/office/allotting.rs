//! The venue's side of allotments: granting seats to branches and reclaiming them. The venue stores allotted
//! seats as killed (off sale), and rejects commands to put them back on sale.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use super::{check_venue, invalid, unknown};
use crate::apply::effects::FREE;
use crate::apply::performances::{free_seats, killed};
use crate::apply::{Decided, LedgerEntry, Stop};
use crate::broken::Broken;
use crate::command::{Outcome, Place};
use crate::ids::{AllotmentId, GROUP_PARTITIONS, OfficeId, OrderId, PerformanceId};
use crate::inventory::Inventory;
use crate::layout::{Layout, SeatIndex};
use crate::office::allotment::{
    Allotment, AllotmentStatus, BRANCHES_MAX, Block, Branch, Claim, Lot, SEATS_MAX, Share, VenueAct,
};
use crate::office::rows::{Listed, Lots, OfficeRows, Open};
use crate::office::{OfficeOutcome, OfficeRefusal};
use crate::refusal::Refusal;
use crate::tables::{self, Kill, id_key};
use crate::terms::Terms;

/// Minimum number of seats that a percentage allotment takes from each row that it uses, so that a family can
/// sit together.
const RUN_SEATS_MIN: usize = 4;

impl LedgerEntry<'_> {
    pub(super) fn allotting(&mut self, office: OfficeId, act: &VenueAct) -> Decided {
        match act {
            VenueAct::Name(group, branch) => self.name_branch(office, *group, branch),
            VenueAct::Allot { branch, performance, block, back_ms_before } => {
                let known = self.branch_of(office, *branch, *performance)?;
                let seats = match block {
                    Block::Seats(seats) => free_seats(self.scheduled(*performance)?, seats)?,
                    Block::Share(share) => self.share(*performance, share, usize::MAX)?,
                };
                let max = self.room(*branch, &known, *performance)?;
                if seats.len() > max as usize {
                    return Err(OfficeRefusal::AllotmentLimit { max }.into());
                }
                self.allot((*branch, &known), *performance, seats, *back_ms_before, false)
            }
            VenueAct::Recall(id) => self.advance(office, *id, AllotmentStatus::Recalled),
            VenueAct::Seize(id) => self.advance(office, *id, AllotmentStatus::Seized),
            VenueAct::Claim(branch, performance, claim) => {
                let known = self.branch_of(office, *branch, *performance)?;
                match claim {
                    Claim::ByRule => self.allot_by_rule(*branch, &known, *performance),
                    Claim::Report(id, first, entries) => {
                        let allotment = self.claimed(*branch, *performance, *id)?;
                        self.take_report(allotment, *first, entries)
                    }
                    Claim::Reclaim(id, entries) => {
                        let allotment = self.claimed(*branch, *performance, *id)?;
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

    /// Returns whether a branch may have unreported sales for this performance.
    pub(in crate::apply) fn is_allotted(&self, performance: PerformanceId) -> Result<bool, Broken> {
        let allotments = self.tables.offices.allotments(performance)?;
        Ok(allotments.iter().any(|allotment| allotment.status != AllotmentStatus::Reclaimed))
    }

    /// Rejects a change of layout or currency that would change the meaning of a branch's pending reports.
    pub(in crate::apply) fn check_amendable(
        &self,
        performance: PerformanceId,
        before: &Terms,
        after: &Terms,
    ) -> Result<(), Stop> {
        let is_replanned = (before.hall, before.layout_version) != (after.hall, after.layout_version);
        let is_in_the_way = (is_replanned
            && self.tables.offices.allotments(performance)?.iter().any(Allotment::is_open))
            || ((before.currency != after.currency || (is_replanned && self.guards_counter_sales))
                && self.is_allotted(performance)?);
        if is_in_the_way { Err(OfficeRefusal::Allotted.into()) } else { Ok(()) }
    }

    /// Rejects putting killed seats back on sale if they are off sale because they are allotted to a branch.
    pub(in crate::apply) fn check_revivable(
        &self,
        performance: PerformanceId,
        kill: u128,
    ) -> Result<(), Stop> {
        let listed = self.tables.offices.one::<Listed>(performance.0, kill)?;
        listed.map_or(Ok(()), |Listed| Err(OfficeRefusal::Allotted.into()))
    }

    fn name_branch(&mut self, office: OfficeId, group: u32, branch: &Branch) -> Decided {
        let branches = self.tables.offices.all::<Branch>(office.0)?;
        let id = match branches.iter().find(|(_id, known)| known.name == branch.name) {
            Some((id, _known)) if OfficeId(*id).group() == Some(group) => OfficeId(*id),
            Some(_elsewhere) => return Err(Refusal::AlreadyExists.into()),
            None if branches.len() >= BRANCHES_MAX => {
                return Err(invalid(format!("a venue has at most {BRANCHES_MAX} branches")));
            }
            None => {
                let next_ms = branches.last().map_or(1, |(id, _last)| OfficeId(*id).millis() + 1);
                OfficeId::from_parts(
                    next_ms.max(self.at.now_ms),
                    GROUP_PARTITIONS | group,
                    office.venue().into(),
                )
            }
        };
        // All checks passed; no rejection past this point.
        self.tables.offices.keep(office.0, id.0, branch)?;
        Ok(OfficeOutcome::Branch(id).into())
    }

    fn branch_of(
        &self,
        office: OfficeId,
        branch: OfficeId,
        performance: PerformanceId,
    ) -> Result<Branch, Stop> {
        check_venue(office, performance.partition(), Refusal::UnknownPerformance)?;
        self.tables.offices.one(office.0, branch.0)?.ok_or_else(|| unknown("branch"))
    }

    /// Returns the maximum number of seats of a performance that the branch's next allotment may have.
    fn room(&self, id: OfficeId, branch: &Branch, performance: PerformanceId) -> Result<u32, Broken> {
        let own = self
            .tables
            .offices
            .allotments(performance)?
            .into_iter()
            .filter(|allotment| allotment.branch == id);
        let has: u32 =
            own.map(|allotment| if allotment.is_open() { allotment.seats } else { allotment.sold }).sum();
        Ok(branch.limit.map_or(SEATS_MAX, |limit| limit.saturating_sub(has).min(SEATS_MAX)))
    }

    fn allot_by_rule(&mut self, id: OfficeId, branch: &Branch, performance: PerformanceId) -> Decided {
        let mut allotments = self.tables.offices.allotments(performance)?.into_iter();
        if let Some(known) = allotments.find(|known| known.branch == id && known.is_by_rule) {
            return Ok(OfficeOutcome::Allotted(known.id).into());
        }
        let rule = branch.rule.as_ref().ok_or_else(|| unknown("rule"))?;
        let seats = self.share(performance, &rule.share, self.room(id, branch, performance)? as usize)?;
        self.allot((id, branch), performance, seats, rule.back_ms_before, true)
    }

    fn share(
        &mut self,
        performance: PerformanceId,
        share: &Share,
        max: usize,
    ) -> Result<Vec<SeatIndex>, Stop> {
        let terms = &self.scheduled(performance)?.offer.terms;
        let (hall, version) = (terms.hall, terms.layout_version);
        let layout = self.layout(hall, version)?;
        let seats = seats_of(self.inventory(performance)?, &layout, share, max);
        if seats.is_empty() {
            Err(invalid("this hall has no such rows, or no seat of them is free"))
        } else {
            Ok(seats)
        }
    }

    /// Creates an allotment. `seats` must be free and sorted; this function never rejects.
    fn allot(
        &mut self,
        (branch, known): (OfficeId, &Branch),
        performance: PerformanceId,
        seats: Vec<SeatIndex>,
        back_ms_before: Option<u64>,
        is_by_rule: bool,
    ) -> Decided {
        let id = AllotmentId(self.next_id(performance));
        self.numbers.id += seats.len() as u64;
        let inventory = self.inventory_mut(performance)?;
        inventory.pass(seats.iter().map(|seat| Place::Seat(*seat)), FREE, killed(id.0))?;
        let plan = &inventory.plan;
        let lot = |seat: &SeatIndex| {
            let (planned, row) =
                (plan.seats[*seat as usize], plan.rows[plan.row_of[*seat as usize] as usize]);
            Lot {
                seat: *seat,
                section: row.section,
                category: planned.category,
                kind: planned.kind,
                apart: planned.apart,
            }
        };
        let mut lots: Vec<Lot> = seats.iter().map(lot).collect();
        lots.sort_by_key(|lot| plan.row_of[lot.seat as usize]);
        self.tables.offices.keep(performance.office().0, id.0, &Lots(lots))?;
        self.tables.offices.keep(performance.office().0, id.0, &Open(performance))?;
        let (count, status) = (seats.len() as u32, AllotmentStatus::Allotted);
        self.save_kill(
            id.0,
            &Kill { performance, reason: known.name.clone(), at_ms: self.at.now_ms, seats },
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
        })?;
        Ok(OfficeOutcome::Allotted(id).into())
    }

    /// Sets the status of an open allotment. A closed allotment is left unchanged.
    fn advance(&mut self, office: OfficeId, id: AllotmentId, status: AllotmentStatus) -> Decided {
        let allotment: Allotment =
            self.tables.offices.one(office.0, id.0)?.ok_or_else(|| unknown("allotment"))?;
        if allotment.is_open() {
            self.save_allotment(&Allotment { status, ..allotment })?;
        }
        Ok(Outcome::Done)
    }

    /// Returns the allotment that a branch's request refers to. If a takeover of the venue may have lost the
    /// record, returns a placeholder with the status `Seized`.
    fn claimed(
        &mut self,
        branch: OfficeId,
        performance: PerformanceId,
        id: AllotmentId,
    ) -> Result<Allotment, Stop> {
        self.inventory(performance)?;
        let may_be_lost = self.standing(branch.venue()).epoch > 0
            && id == AllotmentId::from_parts(id.millis(), branch.venue(), OrderId(id.0).counter())
            && tables::record_of::<Kill>(&*self.tables.kills, id.0)?.is_none();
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
            }),
            Some(_) | None => Err(unknown("allotment")),
        }
    }

    /// Stores an allotment. If it is closed, puts its unsold seats back on sale.
    pub(super) fn save_allotment(&mut self, allotment: &Allotment) -> Result<(), Broken> {
        let (id, performance) = (allotment.id.0, allotment.performance);
        let office = performance.office().0;
        self.tables.offices.keep(office, id, allotment)?;
        self.tables.offices.keep(performance.0, id, &Listed)?;
        if allotment.is_open() {
            return Ok(());
        }
        if let Some(kill) = tables::record_of::<Kill>(&*self.tables.kills, id)? {
            self.inventory_mut(performance)?.pass(
                kill.seats.into_iter().map(Place::Seat),
                killed(id),
                FREE,
            )?;
            self.tables.kills.remove(&id_key(id))?;
        }
        if allotment.status == AllotmentStatus::Reclaimed {
            self.tables.offices.discard::<Lots>(office, id)?;
        }
        self.tables.offices.discard::<Open>(office, id)
    }
}

/// Selects up to `max` vacant seats for a percentage allotment and returns them sorted. Seats are taken from
/// the start of each row, spread across the rows as evenly as vacancies allow.
fn seats_of(inventory: &Inventory, layout: &Layout, share: &Share, max: usize) -> Vec<SeatIndex> {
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
    for per_row in [quota.div_ceil(rows.len().max(1)).max(RUN_SEATS_MIN), usize::MAX] {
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
