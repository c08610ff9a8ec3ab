//! Scheduling and advancing waiting rooms, and checking passes.

use std::collections::BTreeSet;

use redb::ReadableTable;

use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::catalog::terms::PerformanceStatus;
use crate::command::{Outcome, Secret};
use crate::holds::hold::CustomerKey;
use crate::holds::rules::lifecycle::ValidatedHold;
use crate::ids::{HoldId, PerformanceId};
use crate::levels;
use crate::orders::order::Order;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::{OfficeRows, group_scope};
use crate::store::tables::id_key;
use crate::waiting_room::{
    ADMISSIONS_PER_MINUTE_RANGE, Admissions, DRAW_DELAY_MS, MESSAGE_CHARS_MAX, PassHolds, RoomCommand,
    RoomLink, RoomPass, RoomSettings, SHARING_PERFORMANCES_MAX, WaitingRoom, read_room,
};

/// The open holds of a pass's owner, to which a new hold must be added.
pub(crate) struct OwnerHolds {
    scope: u128,
    owner: CustomerKey,
    open: Vec<HoldId>,
}

impl LedgerEntry<'_> {
    pub(crate) fn apply_room_command(
        &mut self,
        performance: PerformanceId,
        command: &RoomCommand,
    ) -> CommandResult {
        match command {
            RoomCommand::Schedule { settings, shared_with, seed } => {
                self.schedule_room(performance, *settings, shared_with.as_deref(), *seed)?;
            }
            RoomCommand::Control { is_paused, message } => {
                let mut room = self.load_room(performance)?;
                if message.as_ref().is_some_and(|message| message.chars().count() > MESSAGE_CHARS_MAX) {
                    return Err(Refusal::Invalid("the message is too long".to_owned()).into());
                }
                // All checks passed; no rejection past this point.
                room.is_paused = is_paused.unwrap_or(room.is_paused);
                if let Some(message) = message {
                    room.message.clone_from(message);
                }
                self.save_room(performance, &room)?;
            }
            RoomCommand::Advance { room: id, threshold } => {
                let mut room = self.load_room(performance)?;
                if room.id != *id {
                    return Err(Refusal::NoWaitingRoom.into());
                }
                let opens_at_ms = self.first_sale_start_ms(&room.performances)?;
                // All checks passed; no rejection past this point.
                room.is_drawn |= self.at.now_ms >= opens_at_ms.saturating_add(DRAW_DELAY_MS);
                let threshold = if room.is_drawn && !room.is_paused { *threshold } else { 0 };
                room.admissions.advance(threshold, self.at.now_ms);
                self.save_room(performance, &room)?;
            }
            RoomCommand::Close => {
                let room = self.load_room(performance)?;
                // All checks passed; no rejection past this point.
                self.delete_room(performance, &room)?;
            }
        }
        Ok(Outcome::Done)
    }

    /// Rejects an online hold that needs a pass and has no valid one, or that exceeds a limit of the pass's owner.
    /// Adds the owner to the customers of `granted`. Pass the result to [`record_pass_hold`](Self::record_pass_hold).
    pub(crate) fn check_pass(
        &self,
        performance: PerformanceId,
        pass: Option<&RoomPass>,
        granted: &mut ValidatedHold,
    ) -> Result<Option<OwnerHolds>, ApplyError> {
        if self.level < levels::WAITING_ROOMS || self.skips_waiting_room(performance, granted) {
            return Ok(None);
        }
        let room = read_room(&*self.tables.offices, performance)?;
        if let Some(room) = &room
            && !pass.is_some_and(|pass| pass.room == room.id && room.admissions.admits(pass.place))
        {
            return Err(Refusal::PassRequired.into());
        }
        let Some(&RoomPass { owner, .. }) = pass else { return Ok(None) };
        if granted.ticket_limit > 0 && !granted.customers.contains(&owner) {
            self.check_ticket_limit(performance, granted.ticket_limit, owner, granted.places.len())?;
            granted.customers.push(owner);
        }
        let max = self.limits.holds_per_holder_max;
        if max == 0 {
            return Ok(None);
        }
        // An unscheduled room has no record, so its rows belong to the performance.
        let scope = room.map_or(performance.0, |room| room.id);
        let mut open = Vec::new();
        for hold in self.tables.offices.one::<PassHolds>(scope, owner.0)?.unwrap_or_default().0 {
            if self.tables.holds.get(&id_key(hold.0))?.is_some() {
                open.push(hold);
            }
        }
        if open.len() >= max as usize {
            return Err(Refusal::TooManyHolds { max }.into());
        }
        Ok(Some(OwnerHolds { scope, owner, open }))
    }

    pub(crate) fn record_pass_hold(
        &mut self,
        holds: Option<OwnerHolds>,
        hold: HoldId,
    ) -> Result<(), FatalError> {
        let Some(OwnerHolds { scope, owner, mut open }) = holds else { return Ok(()) };
        open.push(hold);
        self.tables.offices.put_record(scope, owner.0, &PassHolds(open))
    }

    /// Removes an order's hold from the rows of its customers, which would link them to the anonymized order.
    pub(crate) fn unlink_pass_hold(&mut self, order: &Order) -> Result<(), FatalError> {
        if self.level < levels::WAITING_ROOMS {
            return Ok(());
        }
        let room = self.tables.offices.one::<RoomLink>(order.performance.0, 0)?.map(|link| link.0);
        let owners = [order.customers.clone(), self.customer_keys(&order.buyer)].concat();
        for scope in room.into_iter().chain([order.performance.0]) {
            for owner in &owners {
                let Some(mut holds) = self.tables.offices.one::<PassHolds>(scope, owner.0)? else { continue };
                holds.0.retain(|hold| *hold != order.hold);
                if holds.0.is_empty() {
                    self.tables.offices.delete_record::<PassHolds>(scope, owner.0)?;
                } else {
                    self.tables.offices.put_record(scope, owner.0, &holds)?;
                }
            }
        }
        Ok(())
    }

    /// Removes a withdrawn performance from its room. Deletes the room if no other performance shares it.
    pub(crate) fn leave_room(&mut self, performance: PerformanceId) -> Result<(), FatalError> {
        let Some(mut room) = read_room(&*self.tables.offices, performance)? else { return Ok(()) };
        room.performances.retain(|other| *other != performance);
        if room.performances.is_empty() {
            self.delete_room(performance, &room)
        } else {
            self.save_room(performance, &room)
        }
    }

    fn schedule_room(
        &mut self,
        performance: PerformanceId,
        settings: RoomSettings,
        shared_with: Option<&[PerformanceId]>,
        seed: Secret,
    ) -> Result<(), ApplyError> {
        let invalid = |text: &str| ApplyError::from(Refusal::Invalid(text.to_owned()));
        if settings.admissions_per_minute.is_some_and(|rate| !ADMISSIONS_PER_MINUTE_RANGE.contains(&rate)) {
            return Err(invalid("the admission rate is out of range"));
        }
        if shared_with.is_some_and(|others| others.len() > SHARING_PERFORMANCES_MAX) {
            return Err(invalid("too many performances share the waiting room"));
        }
        if self.inventory(performance)?.offer.status == PerformanceStatus::Cancelled {
            return Err(Refusal::PerformanceCancelled.into());
        }
        let existing = read_room(&*self.tables.offices, performance)?;
        let before = existing.as_ref().map(|room| room.performances.clone()).unwrap_or_default();
        let others = shared_with.unwrap_or(&before).iter().copied();
        let performances: BTreeSet<_> = others.chain([performance]).collect();
        let performances: Vec<_> = performances.into_iter().collect();
        for added in performances.iter().filter(|id| !before.contains(id)) {
            if added.partition() != performance.partition() {
                return Err(invalid("the performances of a waiting room must be at the same venue"));
            }
            if self.tables.offices.one::<RoomLink>(added.0, 0)?.is_some() {
                return Err(Refusal::AlreadyExists.into());
            }
        }
        let opens_at_ms = self.first_sale_start_ms(&performances)?;
        // All checks passed; no rejection past this point.
        let room = match existing {
            Some(room) => WaitingRoom { performances, settings, ..room },
            None => WaitingRoom {
                id: self.next_id(performance),
                performances,
                settings,
                seed,
                // If the sale is already open, the draw has no entries and needs no delay.
                is_drawn: self.at.now_ms >= opens_at_ms,
                is_paused: false,
                message: String::new(),
                admissions: Admissions::default(),
            },
        };
        for removed in before.iter().filter(|id| !room.performances.contains(id)) {
            self.tables.offices.delete_record::<RoomLink>(removed.0, 0)?;
        }
        for member in &room.performances {
            self.tables.offices.put_record(member.0, 0, &RoomLink(room.id))?;
        }
        Ok(self.save_room(performance, &room)?)
    }

    /// Returns the earliest start of sales among the performances that are not canceled, or `u64::MAX`.
    fn first_sale_start_ms(&mut self, performances: &[PerformanceId]) -> Result<u64, ApplyError> {
        let mut first_ms = u64::MAX;
        for performance in performances {
            let offer = &self.inventory(*performance)?.offer;
            if offer.status == PerformanceStatus::Scheduled {
                first_ms = first_ms.min(offer.terms.on_sale_from_ms);
            }
        }
        Ok(first_ms)
    }

    fn load_room(&self, performance: PerformanceId) -> Result<WaitingRoom, ApplyError> {
        read_room(&*self.tables.offices, performance)?.ok_or_else(|| Refusal::NoWaitingRoom.into())
    }

    fn save_room(&mut self, performance: PerformanceId, room: &WaitingRoom) -> Result<(), FatalError> {
        self.tables.offices.put_record(group_scope(performance.partition()), room.id, room)
    }

    fn delete_room(&mut self, performance: PerformanceId, room: &WaitingRoom) -> Result<(), FatalError> {
        for member in &room.performances {
            self.tables.offices.delete_record::<RoomLink>(member.0, 0)?;
        }
        self.tables.offices.delete_records::<PassHolds>(room.id)?;
        self.tables.offices.delete_record::<WaitingRoom>(group_scope(performance.partition()), room.id)
    }
}
