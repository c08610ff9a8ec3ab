//! Applies the steps that [remove sandbox sales](crate::operations::sandbox).

use std::collections::BTreeSet;
use std::iter::repeat_n;

use redb::ReadableTable;

use crate::apply::state_updates::FREE_SEAT;
use crate::apply::{CommandResult, LedgerEntry};
use crate::change::SeatStatus;
use crate::command::{Outcome, SeatOrArea};
use crate::holds::inventory::NO_OWNER;
use crate::ids::{HoldId, OrderId, PerformanceId};
use crate::levels;
use crate::operations::sandbox::{LastSandboxCounter, RemovalStep, SoldKilledSeats};
use crate::privacy::rules::erased_tables::Erased;
use crate::refunds::rules::cancellations::OCCUPIED_SEAT_REASON;
use crate::reports::sales_totals::{ALL_ORDERS_COUNTED, SalesTotals};
use crate::store::error::FatalError;
use crate::store::rows::{AllotmentIndexEntry, OfficeRows, group_scope};
use crate::store::tables;
use crate::store::tables::{KillRecord, Tables, id_key, order_key, pair_key};
use crate::waitlist::Waitlist;

impl LedgerEntry<'_> {
    pub(crate) fn remove_sandbox_sales(&mut self, step: &RemovalStep) -> CommandResult {
        match step {
            RemovalStep::Performance(performance) => {
                // End the waitlist first, so that the freed seats are offered to nobody.
                self.inventory(*performance)?.waitlist = Waitlist::default();
                let venue = group_scope(performance.partition());
                self.tables.offices.delete_record::<Waitlist>(venue, performance.0)?;
                self.free_sandbox_seats(*performance)?;
                self.reset_sandbox_renewals(*performance)?;
                self.reset_sandbox_counters(*performance)?;
            }
            RemovalStep::OfficeRows(keys) => {
                for (scope, item) in keys {
                    self.tables.offices.remove(&pair_key(*scope, *item))?;
                }
                self.memory.journal_heads.clear();
            }
            RemovalStep::SalesRows(limit) => self.delete_sales_rows(*limit as usize)?,
            RemovalStep::Cards(ids) => ids.iter().try_for_each(|id| self.keep_imported_card(*id))?,
            RemovalStep::Customers(ids) => ids.iter().try_for_each(|id| self.remove_sandbox_links(*id))?,
            RemovalStep::Orders(ids) => ids.iter().try_for_each(|id| self.delete_or_keep_order(*id))?,
        }
        self.note_erased(Erased::Buyer);
        Ok(Outcome::Done)
    }

    fn delete_or_keep_order(&mut self, id: OrderId) -> Result<(), FatalError> {
        let Some(order) = tables::read_order(&*self.tables.orders, id)? else { return Ok(()) };
        // A kept order is deleted too, so that saving it counts it as new.
        self.tables.orders.remove(&id_key(id.0))?;
        if order.survives_going_live() {
            return self.keep_imported_order(order);
        }
        self.tables.performance_orders.remove(&order_key(order.performance, id))?;
        Ok(())
    }

    /// Frees every seat and admission, except for the numbered seats that the organizer has killed or imported.
    fn free_sandbox_seats(&mut self, performance: PerformanceId) -> Result<(), FatalError> {
        let mut kept = BTreeSet::new();
        for id in self.inventory_mut(performance)?.kills() {
            let kill = tables::read_record::<KillRecord>(&*self.tables.kills, id)?;
            if kill.is_some_and(|kill| kill.reason == OCCUPIED_SEAT_REASON)
                || self.tables.offices.one::<AllotmentIndexEntry>(performance.0, id)?.is_some()
            {
                self.tables.kills.remove(&id_key(id))?;
            } else {
                kept.insert(id);
            }
        }
        let owners: BTreeSet<_> =
            self.inventory_mut(performance)?.taken_seats().map(|(_, _, owner)| owner).collect();
        for owner in owners {
            if tables::read_order(&*self.tables.orders, OrderId(owner))?
                .is_some_and(|order| order.survives_going_live())
            {
                kept.insert(owner);
            }
        }
        let inventory = self.inventory_mut(performance)?;
        let taken: Vec<_> = inventory.taken_seats().filter(|(_, _, owner)| !kept.contains(owner)).collect();
        for (seat, status, owner) in taken {
            inventory.transition_seats([SeatOrArea::Seat(seat)], (status, owner), FREE_SEAT)?;
        }
        let areas = inventory.area_counts().to_vec();
        for (area, counts) in (0..).zip(areas) {
            for (status, count) in [(SeatStatus::Held, counts.held), (SeatStatus::Booked, counts.booked)] {
                let admissions = repeat_n(SeatOrArea::Area(area), count as usize);
                inventory.transition_seats(admissions, (status, NO_OWNER), FREE_SEAT)?;
            }
            if counts.comped > 0 {
                inventory.area_mut(area).return_comps(counts.comped);
            }
        }
        let holds: Vec<HoldId> = self.memory.performance_holds(performance).collect();
        for id in holds {
            if let Some(hold) = tables::read_hold(&*self.tables.holds, id.0)? {
                self.return_held_back(id, &hold)?;
            }
        }
        // A seat can have been canceled and killed again. Its latest kill applies.
        let sold = self.tables.offices.all::<SoldKilledSeats>(performance.0)?;
        for (_hold, SoldKilledSeats(mut kills)) in sold.into_iter().rev() {
            let inventory = self.inventory_mut(performance)?;
            kills.retain_mut(|(_id, kill)| {
                kill.seats.retain(|seat| inventory.status(*seat) == Some(SeatStatus::Free));
                !kill.seats.is_empty()
            });
            self.restore_kills(performance, kills)?;
        }
        Ok(())
    }

    fn reset_sandbox_counters(&mut self, performance: PerformanceId) -> Result<(), FatalError> {
        let mut offer = self.inventory_mut(performance)?.offer.clone();
        offer.coming = 0;
        if let Some(cancellation) = &mut offer.called_off {
            cancellation.task = None;
        }
        self.save_performance(performance, &offer)?;
        self.inventory_mut(performance)?.set_performance(offer);
        self.reset_stock(performance)?;
        let counter = self.numbers.id;
        if let Some(totals) = self.memory.sales_totals_mut(&self.tables, performance)? {
            *totals = SalesTotals::new(totals.clock.clone(), counter);
            totals.through = ALL_ORDERS_COUNTED;
        }
        self.tables.offices.put_record(performance.0, 0, &LastSandboxCounter(counter))
    }

    fn delete_sales_rows(&mut self, limit: usize) -> Result<(), FatalError> {
        // The pattern names every table, so that a new one needs a decision.
        let Tables {
            // Emptied here. `plan_sandbox_removal` counts the rows of the same tables.
            holds,
            customers,
            calls,
            outbox,
            // Emptied here only below feature level 18, which has no `RemovalStep::Orders`.
            orders,
            performance_orders,
            // Changed by the other steps.
            offers: _,
            headers: _,
            seats: _,
            kills: _,
            turnovers: _,
            offices: _,
            // Kept.
            layouts: _,
            standings: _,
            // Empty while no venue is moving.
            notes: _,
            arriving: _,
            conflicts: _,
        } = &mut self.tables;
        for key in first_keys(&**holds, limit)? {
            let id = HoldId(u128::from_be_bytes(key));
            if let Some(hold) = tables::read_hold(&**holds, id.0)? {
                self.memory.unindex_hold(id, &hold);
            }
            holds.remove(&key)?;
        }
        if self.level < levels::IMPORTED_ORDERS {
            for key in first_keys(&**orders, limit)? {
                orders.remove(&key)?;
            }
            for key in first_keys(&*performance_orders, limit)? {
                performance_orders.remove(&key)?;
            }
        }
        for key in first_keys(&**calls, limit)? {
            calls.remove(&key)?;
        }
        for key in first_keys(&**customers, limit)? {
            customers.remove(&key)?;
        }
        for (number, _task) in tables::tasks_after(outbox.flush()?, 0, limit)? {
            outbox.remove(number)?;
        }
        Ok(())
    }
}

fn first_keys<const N: usize, V: redb::Value + 'static>(
    table: &redb::Table<'_, &'static [u8; N], V>,
    limit: usize,
) -> Result<Vec<[u8; N]>, FatalError> {
    let mut keys = Vec::new();
    for row in table.iter()?.take(limit) {
        keys.push(*row?.0.value());
    }
    Ok(keys)
}
