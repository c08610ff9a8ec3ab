//! Decides the target of each row: the seller's choice, or else the preselected one.

use std::collections::BTreeSet;
use std::sync::Arc;

use marquee_ledger::command::SeatOrArea;
use marquee_search::fold::fold;
use marquee_state::catalog::entity::Performance;
use marquee_state::quoted::QuotedText;

use super::ReadOptions;
use super::columns::Field;
use super::mapping::{ChosenTargets, Decision, IMPORT, ImportValueKind, LEAVE_OUT, ValueList};
use super::performances::{PERFORMANCE_FIELDS, PerformanceFinder};
use super::seats::SeatFinder;
use super::table::Row;
use super::values::Status;
use crate::import::patch::common_ticket_type;

pub(super) struct RowDecider<'a> {
    pub(super) performances: PerformanceFinder<'a>,
    chosen: &'a ChosenTargets,
    /// Folded names.
    skipped_types: BTreeSet<String>,
    pub(super) list: ValueList,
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
            chosen: &options.values,
            skipped_types: skipped_types.filter(|name| !name.is_empty()).collect(),
            list: ValueList::default(),
        }
    }

    /// Lists the row's other values even if one is undecided, so that the seller can decide them together.
    pub(super) fn decide(&mut self, row: &Row<'_>) -> Decision<RowTarget> {
        let Some(performance) = self.performance(row).transpose() else { return Ok(None) };
        let status = self.status(row);
        let concession = self.ticket_type(row, performance.as_deref().ok());
        let Some(concession) = concession? else { return Ok(None) };
        // A void row still reaches the ledger, where it cancels the ticket of an earlier import.
        let status = if row.is_blocked() { Status::Void } else { status?.unwrap_or(Status::Void) };
        if status == Status::Void && performance.is_err() {
            return Ok(None);
        }
        Ok(Some(RowTarget { performance: performance?, concession, status }))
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
        self.list.record(ImportValueKind::Area, &value, &decision, &seats.area_names, |_area| {
            labeled(chosen.unwrap_or_default())
        });
        decision
    }

    fn performance(&mut self, row: &Row<'_>) -> Decision<Arc<Performance>> {
        let value = row.value(&PERFORMANCE_FIELDS);
        let chosen = self.chosen(ImportValueKind::Performance, &value);
        let decision = self.performances.find(row, chosen);
        self.list.record(ImportValueKind::Performance, &value, &decision, &[], |found| {
            (found.id.to_string(), self.performances.label(found))
        });
        decision
    }

    fn status(&mut self, row: &Row<'_>) -> Decision<Status> {
        if !row.has(Field::Status) && !row.has(Field::OrderStatus) {
            return Ok(Some(Status::Paid));
        }
        let value = row.value(&[Field::Status, Field::OrderStatus]);
        let decision = match self.chosen(ImportValueKind::Status, &value) {
            Some(LEAVE_OUT) => Ok(None),
            Some(IMPORT) => Ok(Some(row.accepted_status())),
            Some(other) => Err((
                Field::Status,
                format!("the target {} must be \"{IMPORT}\" or empty", QuotedText(other)),
            )),
            None => row.stated_status().map(|status| (status != Status::Void).then_some(status)),
        };
        self.list.record(ImportValueKind::Status, &value, &decision, &[IMPORT.to_owned()], |_status| {
            labeled(IMPORT)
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
        let decision = match self.chosen(kind, &value) {
            Some(LEAVE_OUT) => Ok(None),
            None if is_add_on || self.skipped_types.contains(&fold(product)) => Ok(None),
            _any if types.is_empty() => return Ok(Some(0)),
            Some(key) => position_of(types, &fold(key)).map(Some).ok_or_else(|| {
                (Field::TicketType, format!("{} is not a ticket type of the performance", QuotedText(key)))
            }),
            None => {
                let names = [row.get(Field::Variation), product];
                Ok(Some(names.into_iter().find_map(|name| find_ticket_type(types, name)).unwrap_or(0)))
            }
        };
        self.list.record(kind, &value, &decision, types, |index| labeled(&types[usize::from(*index)]));
        decision
    }

    fn chosen(&self, kind: ImportValueKind, value: &str) -> Option<&'a str> {
        self.chosen.get(&kind)?.get(value).map(String::as_str)
    }
}

/// Describes a target that is its own label.
fn labeled(target: &str) -> (String, String) {
    (target.to_owned(), target.to_owned())
}

/// Matches the whole name, or else a usual word in it, such as "Kids" for `child`.
pub(super) fn find_ticket_type(keys: &[String], name: &str) -> Option<u8> {
    let name = fold(name);
    position_of(keys, &name)
        .or_else(|| name.split(' ').filter_map(common_ticket_type).find_map(|key| position_of(keys, key)))
}

fn position_of(keys: &[String], folded: &str) -> Option<u8> {
    u8::try_from(keys.iter().position(|key| fold(key) == folded)?).ok()
}
