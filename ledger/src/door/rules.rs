//! Validating and recording ticket scans.

use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::box_office::rules::{check_same_venue, invalid_refusal, not_found_refusal};
use crate::box_office::till::DoorNote;
use crate::box_office::{OfficeOutcome, OfficeRefusal};
use crate::catalog::terms::PerformanceStatus;
use crate::command::Outcome;
use crate::door::{
    AdmissionRules, Denial, DoorCommand, GatePassage, MAX_ENTRIES_PER_DAY, MAX_PASSAGES_PER_TICKET,
    MAX_UNDONE_PER_TICKET, Scan, ScanProperty, ScanResult, ScanUndo, TicketAttendance, UndoneScan, Visitors,
};
use crate::ids::{OfficeId, PerformanceId, TicketId};
use crate::orders::order::Order;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::{OfficeRows, UnconfirmedSale};
use crate::store::tables;

impl LedgerEntry<'_> {
    pub(crate) fn apply_door_command(&mut self, office: OfficeId, act: &DoorCommand) -> CommandResult {
        match act {
            DoorCommand::SetRules(performance, rules) => self.set_door_rules(office, *performance, rules),
            DoorCommand::Scan(scan) => {
                check_same_venue(office, scan.performance.partition(), Refusal::UnknownPerformance)?;
                Ok(OfficeOutcome::Scanned(self.scan_ticket(scan)?).into())
            }
            DoorCommand::Undo(undo) => {
                check_same_venue(office, undo.performance.partition(), Refusal::UnknownPerformance)?;
                Ok(OfficeOutcome::Scanned(self.undo_scan(undo)?).into())
            }
        }
    }

    /// Looks up [`TicketAttendance::is_used`] for a ticket.
    pub(super) fn is_ticket_used(
        &self,
        performance: PerformanceId,
        ticket: TicketId,
    ) -> Result<bool, FatalError> {
        let attendance = self.tables.offices.one::<TicketAttendance>(performance.0, ticket.0)?;
        Ok(attendance.is_some_and(|attendance| attendance.is_used()))
    }

    /// Rejects tickets that were already used for entry. The buyer can neither cancel nor transfer them.
    pub(crate) fn check_tickets_unused(&self, order: &Order, tickets: &[usize]) -> Result<(), ApplyError> {
        for index in tickets {
            // The cast is safe: an order has at most 200 tickets.
            let ticket = order.id.ticket(*index as u8);
            if self.is_ticket_used(order.performance, ticket)? {
                return Err(OfficeRefusal::TicketUsed.into());
            }
        }
        Ok(())
    }

    fn set_door_rules(
        &mut self,
        office: OfficeId,
        performance: Option<PerformanceId>,
        rules: &AdmissionRules,
    ) -> CommandResult {
        if let Some(performance) = performance {
            check_same_venue(office, performance.partition(), Refusal::UnknownPerformance)?;
            self.inventory(performance)?;
        }
        if rules.entries == 0 {
            return Err(invalid_refusal("a ticket admits at least once"));
        }
        if rules.is_per_day && rules.entries > MAX_ENTRIES_PER_DAY {
            return Err(invalid_refusal(format!(
                "a ticket allows at most {MAX_ENTRIES_PER_DAY} entries per day"
            )));
        }
        // All checks passed; no rejection past this point.
        self.tables.offices.put_record(
            performance.map_or(office.0, |performance| performance.0),
            0,
            rules,
        )?;
        Ok(Outcome::Done)
    }

    fn scan_ticket(&mut self, scan: &Scan) -> Result<ScanResult, ApplyError> {
        let scope = scan.performance.0;
        let now_ms = self.at.now_ms;
        let mut attendance: TicketAttendance =
            self.tables.offices.one(scope, scan.ticket.0)?.unwrap_or_default();
        let mut count: Visitors = self.tables.offices.one(scope, 0)?.unwrap_or_default();
        let others = attendance.passages.iter().filter(|passage| !passage.is_exit && passage.key != scan.key);
        let first = others.min_by_key(|passage| passage.at_ms).cloned();
        // A scan that is reported again after it was undone stays undone.
        let undone = attendance.undone.iter().map(|undone| &undone.passage);
        if let Some(known) = attendance.passages.iter().chain(undone).find(|passage| passage.key == scan.key)
        {
            return Ok(ScanResult { denial: known.objection, first, count });
        }
        let at_ms = scan.passed_at_ms.map_or(now_ms, |at_ms| at_ms.min(now_ms));
        let denial = match scan.is_exit {
            true => (attendance.exits == attendance.entries).then_some(Denial::NotInside),
            false => self.entry_denial(scan, &attendance, at_ms)?,
        };
        if denial.is_some() && (scan.is_exit || scan.passed_at_ms.is_none()) {
            return Ok(ScanResult { denial, first, count });
        }
        // All checks passed; no rejection past this point.
        if scan.is_exit {
            attendance.exits += 1;
            count.inside -= 1;
        } else {
            count.admitted += u32::from(!attendance.is_used());
            count.objections += u32::from(denial.is_some());
            count.inside += 1;
            attendance.entries += 1;
        }
        attendance.changed_at_ms = now_ms;
        if attendance.passages.len() == MAX_PASSAGES_PER_TICKET {
            attendance.passages.remove(1);
        }
        attendance.passages.push(GatePassage {
            key: scan.key,
            at_ms,
            gate: scan.gate.clone(),
            is_exit: scan.is_exit,
            objection: denial,
            by: scan.by.clone(),
        });
        self.tables.offices.put_record(scope, scan.ticket.0, &attendance)?;
        self.tables.offices.put_record(scope, 0, &count)?;
        Ok(ScanResult { denial, first, count })
    }

    fn undo_scan(&mut self, undo: &ScanUndo) -> Result<ScanResult, ApplyError> {
        let scope = undo.performance.0;
        let now_ms = self.at.now_ms;
        let mut attendance: TicketAttendance =
            self.tables.offices.one(scope, undo.ticket.0)?.unwrap_or_default();
        let mut count: Visitors = self.tables.offices.one(scope, 0)?.unwrap_or_default();
        if attendance.undone.iter().any(|undone| Some(undone.passage.key) == undo.key) {
            return Ok(ScanResult { denial: None, first: attendance.first_entry().cloned(), count });
        }
        let index = attendance
            .passages
            .iter()
            .rposition(|passage| undo.key.is_none_or(|key| key == passage.key))
            .ok_or_else(|| not_found_refusal("scan"))?;
        if !attendance.passages[index].is_exit && attendance.exits == attendance.entries {
            return Err(invalid_refusal("the ticket was scanned out after this entry; undo the exit first"));
        }
        if attendance.undone.len() >= MAX_UNDONE_PER_TICKET {
            return Err(invalid_refusal(format!(
                "at most {MAX_UNDONE_PER_TICKET} scans of a ticket can be undone"
            )));
        }
        // All checks passed; no rejection past this point.
        let passage = attendance.passages.remove(index);
        if passage.is_exit {
            attendance.exits -= 1;
            count.inside += 1;
        } else {
            attendance.entries -= 1;
            count.inside -= 1;
            count.admitted -= u32::from(!attendance.is_used());
            count.objections -= u32::from(passage.objection.is_some());
        }
        attendance.changed_at_ms = now_ms;
        attendance.undone.push(UndoneScan { passage, by: undo.by.clone(), at_ms: now_ms });
        self.tables.offices.put_record(scope, undo.ticket.0, &attendance)?;
        self.tables.offices.put_record(scope, 0, &count)?;
        Ok(ScanResult { denial: None, first: attendance.first_entry().cloned(), count })
    }

    fn entry_denial(
        &mut self,
        scan: &Scan,
        attendance: &TicketAttendance,
        at_ms: u64,
    ) -> Result<Option<Denial>, ApplyError> {
        let level = self.level();
        let rules = self.tables.offices.rules(scan.performance)?.unwrap_or_else(AdmissionRules::unconfigured);
        let inventory = self.inventory(scan.performance)?;
        if inventory.offer.status == PerformanceStatus::Cancelled {
            return Ok(Some(Denial::Cancelled));
        }
        let terms = &inventory.offer.terms;
        let rules = rules.for_performance(terms.starts_at_ms, terms.default_closing_ms(level));
        let bars = rules.deny_conditions(&scan.gate, terms.starts_at_ms, &inventory.plan.category_keys);
        let id = scan.ticket.order();
        let index = scan.ticket.index().unwrap_or(u8::MAX);
        let category = match tables::read_order(&*self.tables.orders, id)? {
            Some(order) if order.performance == scan.performance => {
                let is_blocked = self
                    .tables
                    .offices
                    .one::<DoorNote>(scan.performance.0, id.0)?
                    .is_some_and(|note| note.is_blocked)
                    || self.steps.is_blocked_by_card(self, &order)?;
                if let Some(denial) =
                    order.denial_reason(index, scan.serial).or(is_blocked.then_some(Denial::Blocked))
                {
                    return Ok(Some(denial));
                }
                Some(order.tickets[usize::from(index)].place.category)
            }
            Some(_other) => return Ok(Some(Denial::Unknown)),
            None => {
                // An offline branch may have sold the ticket without reporting it yet.
                let allotments = self.tables.offices.allotments(scan.performance)?;
                if !allotments
                    .iter()
                    .any(|allotment| allotment.is_open() && allotment.id.has_order(id, allotment.seats))
                {
                    return Ok(Some(Denial::Unknown));
                }
                if self.tables.offices.one::<UnconfirmedSale>(scan.performance.office().0, id.0)?.is_some() {
                    return Ok(Some(Denial::Blocked));
                }
                None
            }
        };
        // The day was determined before the command got its time, so it may have ended in between.
        let (from_ms, until_ms) = scan.day.unwrap_or((0, u64::MAX));
        let day = attendance.on_day(from_ms, until_ms.max(at_ms.saturating_add(1)));
        let value = |fact| match fact {
            ScanProperty::Time => Some(at_ms),
            ScanProperty::Category => category.map(u64::from),
            ScanProperty::Entries => Some(attendance.entries.into()),
            ScanProperty::EntriesLessExits => Some((attendance.entries - attendance.exits).into()),
            ScanProperty::DayEntries => Some(day.entries.into()),
            ScanProperty::DayEntriesLessExits => Some(day.inside.into()),
        };
        let barring =
            bars.iter().find(|bar| value(bar.fact).is_some_and(|value| (bar.from..=bar.to).contains(&value)));
        Ok(barring.map(|bar| bar.denial))
    }
}
