//! State updates shared by several commands.

use redb::ReadableTable;

use super::office::RESERVED;
use super::{LedgerEntry, Stop};
use crate::broken::Broken;
use crate::change::{Change, Notice, Report, SeatStatus, Task, TicketNotice};
use crate::command::{Place, PricedPlace};
use crate::hold::{CustomerKey, Hold};
use crate::ids::{HoldId, OrderId, PerformanceId, pack};
use crate::inventory::{Inventory, NOBODY, Owner};
use crate::office::till::Reservation;
use crate::order::Order;
use crate::record;
use crate::refusal::Refusal;
use crate::tables::{self, Offer, customer_key, id_key};

/// Status and owner of a free seat.
pub(super) const FREE: (SeatStatus, Owner) = (SeatStatus::Free, NOBODY);

pub(super) const fn held(hold: HoldId) -> (SeatStatus, Owner) {
    (SeatStatus::Held, hold.0)
}

pub(super) const fn booked(order: OrderId) -> (SeatStatus, Owner) {
    (SeatStatus::Booked, order.0)
}

pub(super) fn places_of(priced: &[PricedPlace]) -> impl Iterator<Item = Place> + '_ {
    priced.iter().map(|priced| priced.place)
}

impl LedgerEntry<'_> {
    /// Returns a performance's inventory for reading. Rejects the command if the performance is unknown.
    pub(super) fn inventory(&mut self, performance: PerformanceId) -> Result<&mut Inventory, Stop> {
        let inventory = self.memory.inventory(&self.tables, performance, self.at.index)?;
        inventory.ok_or_else(|| Refusal::UnknownPerformance.into())
    }

    /// Returns a performance's inventory and marks it as changed, so that it is stored when the log entry
    /// finishes. A missing performance is a fatal inconsistency.
    pub(super) fn inventory_mut(&mut self, performance: PerformanceId) -> Result<&mut Inventory, Broken> {
        self.memory.touch(performance);
        let inventory = self.memory.inventory(&self.tables, performance, self.at.index)?;
        inventory.ok_or_else(|| {
            Broken::contradiction(format!("{performance} is gone, but not all of its holds are"))
        })
    }

    pub(super) fn next_id(&mut self, performance: PerformanceId) -> u128 {
        self.numbers.id += 1;
        pack(self.at.now_ms, performance.partition(), self.numbers.id, 0)
    }

    pub(super) fn order(&self, id: OrderId) -> Result<Order, Stop> {
        tables::order_of(&*self.tables.orders, id)?.ok_or_else(|| Refusal::UnknownOrder.into())
    }

    pub(super) fn save_offer(&mut self, performance: PerformanceId, offer: &Offer) -> Result<(), Broken> {
        self.tables.offers.insert(&id_key(performance.0), record::encode(offer).as_slice())?;
        self.memory.know_offer(performance, offer);
        self.changes.push(Change::Performance(performance));
        Ok(())
    }

    pub(super) fn save_order(&mut self, order: &mut Order) -> Result<(), Broken> {
        // Queries compute this field from the performance's terms, so always store 0.
        order.whole_until_ms = 0;
        order.changed_at_index = self.at.index;
        self.count_order(order)?;
        self.tables.orders.insert(&id_key(order.id.0), record::encode(order).as_slice())?;
        self.changes.push(Change::Order { order: order.id, status: order.status });
        Ok(())
    }

    pub(super) fn save_hold(&mut self, id: HoldId, hold: &Hold) -> Result<(), Broken> {
        self.tables.holds.insert(&id_key(id.0), record::encode(hold).as_slice())?;
        Ok(())
    }

    /// Deletes a hold. The caller frees or reassigns its seats.
    pub(super) fn remove_hold(&mut self, id: HoldId, hold: &Hold) -> Result<(), Broken> {
        self.memory.forget_hold(id, hold);
        if hold.holder == RESERVED {
            self.tables.offices.discard::<Reservation>(hold.performance.0, id.0)?;
        }
        self.tables.holds.remove(&id_key(id.0))?;
        Ok(())
    }

    /// Changes a hold's expiry time. The caller must save the hold.
    pub(super) fn set_expiry(&mut self, id: HoldId, hold: &mut Hold, expires_at_ms: u64) {
        self.memory.expiries.remove(&(hold.expires_at_ms, id));
        self.memory.expiries.insert((expires_at_ms, id));
        hold.expires_at_ms = expires_at_ms;
    }

    pub(super) fn add_task(&mut self, task: Task) -> Result<u64, Broken> {
        self.put_task(task, false)
    }

    /// Enqueues a task that migrated here with its venue.
    pub(super) fn adopt_task(&mut self, task: Task) -> Result<u64, Broken> {
        self.put_task(task, true)
    }

    fn put_task(&mut self, task: Task, is_begun: bool) -> Result<u64, Broken> {
        self.numbers.task += 1;
        let number = self.numbers.task;
        self.tables.outbox.insert(number, &task)?;
        self.changes.push(Change::Task { number, task, is_begun });
        Ok(number)
    }

    /// Enqueues a notification for the buyer and the seller's webhook endpoints. Does nothing if webhook
    /// events are off and the buyer has no notification language.
    pub(super) fn notify(&mut self, order: &Order, notice: Notice) -> Result<(), Broken> {
        if self.tells_programs || !order.buyer.language.is_empty() {
            self.add_task(Task::Notify { order: order.id, notice, index: self.at.index })?;
        }
        Ok(())
    }

    /// Enqueues an event for the seller's webhook endpoints.
    pub(super) fn report(&mut self, report: Report) -> Result<(), Broken> {
        if self.tells_programs {
            self.add_task(Task::Report { report, at_ms: self.at.now_ms, index: self.at.index })?;
        }
        Ok(())
    }

    /// Enqueues a notification for the recipient of a ticket transfer.
    pub(super) fn notify_holder(
        &mut self,
        order: OrderId,
        index: usize,
        what: TicketNotice,
    ) -> Result<(), Broken> {
        if self.writes_to_all {
            // The cast is safe: an order has at most 200 tickets.
            let notice = Notice::Ticket { ticket: index as u8, what };
            self.add_task(Task::Notify { order, notice, index: self.at.index })?;
        }
        Ok(())
    }

    pub(super) fn remove_task(&mut self, number: Option<u64>) -> Result<(), Broken> {
        if let Some(number) = number {
            self.tables.outbox.remove(number)?;
        }
        Ok(())
    }

    /// Returns the number of held or booked tickets counted toward a customer's limit for a performance.
    pub(super) fn live_tickets(
        &self,
        performance: PerformanceId,
        customer: CustomerKey,
    ) -> Result<u32, Broken> {
        let count = self.tables.customers.get(&customer_key(performance, customer))?;
        Ok(count.map(|bytes| record::decode(bytes.value())).transpose()?.unwrap_or(0))
    }

    pub(super) fn add_live_tickets(
        &mut self,
        performance: PerformanceId,
        customers: &[CustomerKey],
        tickets: usize,
    ) -> Result<(), Broken> {
        self.count_tickets(performance, customers, |live| live.checked_add(tickets as u32))
    }

    pub(super) fn take_live_tickets(
        &mut self,
        performance: PerformanceId,
        customers: &[CustomerKey],
        tickets: usize,
    ) -> Result<(), Broken> {
        self.count_tickets(performance, customers, |live| live.checked_sub(tickets as u32))
    }

    fn count_tickets(
        &mut self,
        performance: PerformanceId,
        customers: &[CustomerKey],
        change: impl Fn(u32) -> Option<u32>,
    ) -> Result<(), Broken> {
        for customer in customers {
            let live = self.live_tickets(performance, *customer)?;
            let live = change(live).ok_or_else(|| {
                Broken::contradiction(format!("a customer of {performance} would have less than no tickets"))
            })?;
            let key = customer_key(performance, *customer);
            if live == 0 {
                self.tables.customers.remove(&key)?;
            } else {
                self.tables.customers.insert(&key, record::encode(&live).as_slice())?;
            }
        }
        Ok(())
    }
}
