//! Decides the target of each row: the seller's choice, or else the preselected one.

use std::collections::BTreeSet;
use std::sync::Arc;

use marquee_formats::import::patch::common_ticket_type;
use marquee_ledger::command::SeatOrArea;
use marquee_search::fold::fold;
use marquee_state::catalog::entity::Performance;
use marquee_state::quoted::QuotedText;

use super::columns::Field;
use super::mapping::{Decision, IMPORT, ImportValueKind, LEAVE_OUT, NO_CHOICES, ValueList, labeled};
use super::performances::{PERFORMANCE_FIELDS, PerformanceFinder};
use super::seats::SeatFinder;
use super::table::Row;
use super::values::Status;
use super::{CellError, ReadOptions};

/// Decides the rows of a file of sold tickets.
pub(super) struct RowDecider<'a> {
    pub(super) performances: PerformanceFinder<'a>,
    /// Folded names.
    skipped_types: BTreeSet<String>,
    pub(super) list: ValueList<'a>,
}

pub(super) struct RowTarget {
    pub(super) performance: Arc<Performance>,
    pub(super) concession: u8,
    pub(super) status: Status,
}

impl<'a> RowDecider<'a> {
    pub(super) fn new(performances: PerformanceFinder<'a>, options: &'a ReadOptions) -> Self {
        let skipped_types = options.skipped_types.iter().map(|name| fold(name));
        Self {
            performances,
            skipped_types: skipped_types.filter(|name| !name.is_empty()).collect(),
            list: ValueList::new(options),
        }
    }

    /// Lists the row's other values even if one is undecided, so that the seller can decide them together.
    pub(super) fn decide(&mut self, row: &Row<'_>) -> Decision<RowTarget> {
        let Some(performance) = self.performance(row).transpose() else { return Ok(None) };
        let status = self.list.status(row, row.stated_status());
        let concession = self.ticket_type(row, performance.as_deref().ok());
        let Some(concession) = concession? else { return Ok(None) };
        // A void row still reaches the ledger, where it cancels the ticket of an earlier import.
        let status = if row.is_blocked() { Status::Void } else { status?.unwrap_or(Status::Void) };
        if status == Status::Void && performance.is_err() {
            return Ok(None);
        }
        Ok(Some(RowTarget { performance: performance?, concession, status }))
    }

    fn performance(&mut self, row: &Row<'_>) -> Decision<Arc<Performance>> {
        let value = row.value(&PERFORMANCE_FIELDS);
        let chosen = self.list.chosen(ImportValueKind::Performance, &value);
        let decision = self.performances.find(row, chosen);
        self.list.record(ImportValueKind::Performance, &value, &decision, NO_CHOICES, |found| {
            (found.id.to_string(), self.performances.label(found))
        });
        decision
    }

    /// Without a performance, the ticket types are unknown, and the result only tells whether the row is left out.
    fn ticket_type(&mut self, row: &Row<'_>, performance: Option<&Performance>) -> Decision<u8> {
        let is_add_on = !row.get(Field::AddOnTo).is_empty();
        let kind = if is_add_on { ImportValueKind::AddOn } else { ImportValueKind::Product };
        let value = row.value(&[Field::TicketType, Field::Variation]);
        let product = row.get(Field::TicketType);
        let types: &[String] = performance.map(|found| &found.sale.concessions[..]).unwrap_or_default();
        let is_admission = !is_add_on && !self.skipped_types.contains(&fold(product));
        if types.is_empty()
            && self.list.chosen(kind, &value).map_or(is_admission, |target| target != LEAVE_OUT)
        {
            return Ok(Some(0));
        }
        let names = [row.get(Field::Variation), product];
        let named = names.into_iter().find_map(|name| find_ticket_type(types, name));
        let preselected = Ok(is_admission.then_some(named.unwrap_or(0)));
        let index = self.list.choose(kind, Field::TicketType, &value, types, preselected)?;
        Ok(index.and_then(|index| u8::try_from(index).ok()))
    }
}

/// The decisions that tickets and subscribers share.
impl ValueList<'_> {
    pub(super) fn status(&mut self, row: &Row<'_>, stated: Result<Status, CellError>) -> Decision<Status> {
        if !row.has(Field::Status) && !row.has(Field::OrderStatus) {
            return Ok(Some(Status::Paid));
        }
        let value = row.value(&[Field::Status, Field::OrderStatus]);
        let status = if stated == Ok(Status::CheckedIn) { Status::CheckedIn } else { row.accepted_status() };
        let preselected = stated.map(|status| (status != Status::Void).then_some(0));
        let target = self.choose(ImportValueKind::Status, Field::Status, &value, &[IMPORT], preselected)?;
        Ok(target.and(Some(status)))
    }

    /// Decides the standing area of a row that [needs one](SeatFinder::needs_area).
    pub(super) fn area(&mut self, row: &Row<'_>, seats: &SeatFinder) -> Decision<SeatOrArea> {
        let value = row.value(&[Field::Section, Field::Area, Field::TicketType]);
        let chosen = self.chosen(ImportValueKind::Area, &value);
        let decision = match chosen {
            Some(LEAVE_OUT) => Ok(None),
            Some(name) => seats.area_named(name).map(Some).ok_or_else(|| {
                (Field::Area, format!("{} is not a standing area of the hall", QuotedText(name)))
            }),
            None => seats.find(row).map(Some),
        };
        self.record(ImportValueKind::Area, &value, &decision, &seats.area_names, |_area| {
            labeled(chosen.unwrap_or_default())
        });
        decision
    }

    /// Returns the hall's name for a row's section.
    pub(super) fn section<'r>(&mut self, row: &'r Row<'_>, seats: &'r SeatFinder) -> Decision<&'r str> {
        if seats.has_section(row.get(Field::Section)) {
            return Ok(Some(row.get(Field::Section)));
        }
        let value = row.value(&[Field::Section]);
        let unknown = Err(row.error(Field::Section, "is not a section of the hall: choose one"));
        let index =
            self.choose(ImportValueKind::Section, Field::Section, &value, &seats.section_names, unknown)?;
        Ok(index.map(|index| seats.section_names[index].as_str()))
    }
}

/// Matches the whole name, or else a usual word in it, such as "Kids" for `child`.
pub(super) fn find_ticket_type(keys: &[String], name: &str) -> Option<usize> {
    let name = fold(name);
    position_of(keys, &name)
        .or_else(|| name.split(' ').filter_map(common_ticket_type).find_map(|key| position_of(keys, key)))
}

fn position_of(keys: &[String], folded: &str) -> Option<usize> {
    keys.iter().position(|key| fold(key) == folded)
}
