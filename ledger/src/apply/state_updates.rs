//! State updates shared by several commands.

use redb::ReadableTable;

use super::{ApplyError, LedgerEntry};
use crate::box_office::phone_orders::PaymentLink;
use crate::box_office::rules::RESERVATION_HOLDER;
use crate::box_office::till::Reservation;
use crate::change::{Change, OrderNotice, OutboxTask, SeatStatus, SellerEvent, TicketNotice};
use crate::checkout::basket::JoinedHold;
use crate::command::{PricedSeat, SeatOrArea};
use crate::customers::contact::ContactDetails;
use crate::customers::contact_records::CustomerRecord;
use crate::holds::hold::{CustomerKey, Hold};
use crate::holds::inventory::{Inventory, NO_OWNER, SeatOwner};
use crate::ids::{HoldId, OfficeId, OrderId, PerformanceId, pack};
use crate::levels;
use crate::orders::order::Order;
use crate::orders::supplement::OrderSupplement;
use crate::privacy::rules::erased_tables::Erased;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;
use crate::store::tables::{PerformanceRecord, customer_key, id_key};
use crate::store::{record, tables};

/// Status and owner of a free seat.
pub(crate) const FREE_SEAT: (SeatStatus, SeatOwner) = (SeatStatus::Free, NO_OWNER);

pub(crate) const fn held_by(hold: HoldId) -> (SeatStatus, SeatOwner) {
    (SeatStatus::Held, hold.0)
}

pub(crate) const fn booked_by(order: OrderId) -> (SeatStatus, SeatOwner) {
    (SeatStatus::Booked, order.0)
}

pub(crate) fn without_prices(priced: &[PricedSeat]) -> impl Iterator<Item = SeatOrArea> + '_ {
    priced.iter().map(|priced| priced.place)
}

impl LedgerEntry<'_> {
    /// Returns a performance's inventory for reading. Rejects the command if the performance is unknown.
    pub(crate) fn inventory(&mut self, performance: PerformanceId) -> Result<&mut Inventory, ApplyError> {
        let inventory = self.memory.inventory(&self.tables, performance, self.at.index)?;
        inventory.ok_or_else(|| Refusal::UnknownPerformance.into())
    }

    /// Returns a performance's inventory and marks it as changed, so that it is stored when the log entry
    /// finishes. A missing performance is a fatal inconsistency.
    pub(crate) fn inventory_mut(&mut self, performance: PerformanceId) -> Result<&mut Inventory, FatalError> {
        self.memory.mark_changed(performance);
        let inventory = self.memory.inventory(&self.tables, performance, self.at.index)?;
        if inventory.as_ref().is_some_and(|inventory| inventory.waitlist.waiting > 0) {
            self.waitlisted.insert(performance);
        }
        if inventory.as_ref().is_some_and(|inventory| !inventory.waiting_claims.is_empty()) {
            self.contested.insert(performance);
        }
        inventory.ok_or_else(|| {
            FatalError::contradiction(format!("{performance} is gone, but not all of its holds are"))
        })
    }

    pub(crate) fn next_id(&mut self, performance: PerformanceId) -> u128 {
        self.numbers.id += 1;
        pack(self.at.now_ms, performance.partition(), self.numbers.id, 0)
    }

    pub(crate) fn load_order(&self, id: OrderId) -> Result<Order, ApplyError> {
        tables::read_order(&*self.tables.orders, id)?.ok_or_else(|| Refusal::UnknownOrder.into())
    }

    pub(crate) fn save_performance(
        &mut self,
        performance: PerformanceId,
        offer: &PerformanceRecord,
    ) -> Result<(), FatalError> {
        self.tables.offers.insert(&id_key(performance.0), record::encode(offer).as_slice())?;
        self.memory.update_hall_schedule(performance, offer);
        self.changes.push(Change::Performance(performance));
        Ok(())
    }

    pub(crate) fn save_order(&mut self, order: &mut Order) -> Result<(), FatalError> {
        // Queries compute this field from the performance's terms, which do not show that an exchange inherited it.
        if !self.steps.inherits_full_refund(order) {
            order.whole_until_ms = 0;
        }
        order.changed_at_index = self.at.index;
        // The totals compare the order with its stored version, so they come before the write.
        self.update_sales_totals(order)?;
        self.update_campaign_sales(order)?;
        self.update_stock(order)?;
        self.index_open_balance(order)?;
        self.rewind_retention_cursor(order)?;
        self.update_documents(order)?;
        self.write_order(order)?;
        if order.is_package() {
            self.package_changes.orders.insert(order.id);
        }
        self.changes.push(Change::Order { order: order.id, status: order.status });
        Ok(())
    }

    fn write_order(&mut self, order: &Order) -> Result<(), FatalError> {
        if self.level < levels::TRANSACTIONS {
            return self.write_and_journal_order(order);
        }
        self.tables.orders.insert(&id_key(order.id.0), &record::encode(order))
    }

    pub(crate) fn load_supplement(&self, id: OrderId) -> Result<OrderSupplement, FatalError> {
        Ok(self.tables.offices.one(OfficeId::for_venue(id.partition()).0, id.0)?.unwrap_or_default())
    }

    pub(crate) fn save_supplement(
        &mut self,
        id: OrderId,
        supplement: &OrderSupplement,
    ) -> Result<(), FatalError> {
        let office = OfficeId::for_venue(id.partition()).0;
        let stored = self.load_supplement(id)?;
        if stored == *supplement {
            return Ok(());
        }
        self.update_links(CustomerRecord::Order(id), stored.customer, supplement.customer)?;
        if supplement.is_empty() {
            self.tables.offices.delete_record::<OrderSupplement>(office, id.0)
        } else {
            self.tables.offices.put_record(office, id.0, supplement)
        }
    }

    pub(crate) fn save_hold(&mut self, id: HoldId, hold: &Hold) -> Result<(), FatalError> {
        self.tables.holds.insert(&id_key(id.0), record::encode(hold).as_slice())?;
        Ok(())
    }

    /// Deletes a hold and releases its stock and its uses of a promo code. The caller frees or reassigns its seats.
    pub(crate) fn remove_hold(&mut self, id: HoldId, hold: &Hold) -> Result<(), FatalError> {
        self.memory.unindex_hold(id, hold);
        self.release_code(hold.performance, hold.pricing.as_deref())?;
        self.release_stock(id, hold)?;
        self.steps.unmark_declined(self, id, hold)?;
        self.forget_held_back(id, hold)?;
        if hold.is_package() {
            self.end_package_hold(id, hold)?;
        }
        self.delete_card_message(id, hold)?;
        if hold.extended {
            self.tables.offices.delete_record::<JoinedHold>(hold.performance.office().0, id.0)?;
        }
        if hold.holder == RESERVATION_HOLDER {
            self.set_link(CustomerRecord::Reservation(hold.performance, id), None)?;
            self.tables.offices.delete_record::<Reservation>(hold.performance.0, id.0)?;
            if self.level >= levels::CONTACT_DETAILS {
                self.tables.offices.delete_record::<ContactDetails>(hold.performance.0, id.0)?;
            }
            if self.load_payment_link(id, hold)?.is_some() {
                self.tables.offices.delete_record::<PaymentLink>(hold.performance.0, id.0)?;
            }
            self.note_erased(Erased::OfficeRow);
        }
        self.tables.holds.remove(&id_key(id.0))?;
        Ok(())
    }

    /// Changes a hold's expiry time. The caller must save the hold.
    pub(crate) fn set_expiry(&mut self, id: HoldId, hold: &mut Hold, expires_at_ms: u64) {
        self.memory.expiries.remove(&(hold.expires_at_ms, id));
        self.memory.expiries.insert((expires_at_ms, id));
        hold.expires_at_ms = expires_at_ms;
    }

    pub(crate) fn add_task(&mut self, task: OutboxTask) -> Result<u64, FatalError> {
        self.enqueue_task(task, false)
    }

    /// Enqueues a task that migrated here with its venue.
    pub(crate) fn add_migrated_task(&mut self, task: OutboxTask) -> Result<u64, FatalError> {
        self.enqueue_task(task, true)
    }

    fn enqueue_task(&mut self, task: OutboxTask, is_begun: bool) -> Result<u64, FatalError> {
        self.numbers.task += 1;
        let number = self.numbers.task;
        self.tables.outbox.insert(number, &task)?;
        self.changes.push(Change::Task { number, task, is_begun });
        Ok(number)
    }

    /// Enqueues a notification for the buyer and the seller's webhook endpoints. Does nothing if webhook
    /// events are off and the buyer has no notification language, or while a till waits for the order's card payment.
    pub(crate) fn notify_buyer(&mut self, order: &Order, notice: OrderNotice) -> Result<(), FatalError> {
        if (self.emits_webhook_events || !order.buyer.language.is_empty())
            && !self.is_unconfirmed_sale(order)?
        {
            self.add_task(OutboxTask::Notify {
                order: order.id,
                notice,
                index: self.notification_index(order.id.partition()),
            })?;
        }
        Ok(())
    }

    /// Enqueues an event for the seller's webhook endpoints.
    pub(crate) fn enqueue_webhook_event(&mut self, report: SellerEvent) -> Result<(), FatalError> {
        if self.emits_webhook_events {
            let index = self.notification_index(report.partition());
            self.add_task(OutboxTask::Report { report, at_ms: self.at.now_ms, index })?;
        }
        Ok(())
    }

    /// Enqueues a notification for the recipient of a ticket transfer.
    pub(crate) fn notify_holder(
        &mut self,
        order: OrderId,
        index: usize,
        what: TicketNotice,
    ) -> Result<(), FatalError> {
        if self.writes_to_all {
            // The cast is safe: an order has at most 200 tickets.
            let notice = OrderNotice::Ticket { ticket: index as u8, what };
            self.add_task(OutboxTask::Notify {
                order,
                notice,
                index: self.notification_index(order.partition()),
            })?;
        }
        Ok(())
    }

    /// Notifies the holders of those `tickets` that were transferred.
    pub(crate) fn notify_holders(
        &mut self,
        order: &Order,
        tickets: &[usize],
        notice: TicketNotice,
    ) -> Result<(), FatalError> {
        let mut transferred = tickets.iter().filter(|index| order.tickets[**index].transferred.is_some());
        transferred.try_for_each(|index| self.notify_holder(order.id, *index, notice))
    }

    pub(crate) fn remove_task(&mut self, number: Option<u64>) -> Result<(), FatalError> {
        if let Some(number) = number {
            self.tables.outbox.remove(number)?;
        }
        Ok(())
    }

    /// Returns the number of held or booked tickets counted toward a customer's limit for a performance.
    pub(crate) fn live_ticket_count(
        &self,
        performance: PerformanceId,
        customer: CustomerKey,
    ) -> Result<u32, FatalError> {
        let count = self.tables.customers.get(&customer_key(performance, customer))?;
        Ok(count.map(|bytes| record::decode(bytes.value())).transpose()?.unwrap_or(0))
    }

    pub(crate) fn add_live_tickets(
        &mut self,
        performance: PerformanceId,
        customers: &[CustomerKey],
        tickets: usize,
    ) -> Result<(), FatalError> {
        self.update_ticket_counts(performance, customers, |live| live.checked_add(tickets as u32))
    }

    pub(crate) fn subtract_live_tickets(
        &mut self,
        performance: PerformanceId,
        customers: &[CustomerKey],
        tickets: usize,
    ) -> Result<(), FatalError> {
        self.update_ticket_counts(performance, customers, |live| live.checked_sub(tickets as u32))
    }

    fn update_ticket_counts(
        &mut self,
        performance: PerformanceId,
        customers: &[CustomerKey],
        change: impl Fn(u32) -> Option<u32>,
    ) -> Result<(), FatalError> {
        for customer in customers {
            let live = self.live_ticket_count(performance, *customer)?;
            let live = change(live).ok_or_else(|| {
                FatalError::contradiction(format!(
                    "a customer of {performance} would have less than no tickets"
                ))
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
