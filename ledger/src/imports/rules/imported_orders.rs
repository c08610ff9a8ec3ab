//! Creating, updating and undoing [imported orders](crate::imports).

use std::collections::BTreeMap;

use crate::apply::state_updates::{FREE_SEAT, booked_by, without_prices};
use crate::apply::{CommandResult, LedgerEntry};
use crate::change::SeatStatus;
use crate::checkout::rules::orders::{new_order, set_booked};
use crate::command::{Outcome, PaymentChoice, PricedSeat, SeatOrArea};
use crate::customers::marketing::MarketingChoice;
use crate::door::{GatePassage, TicketAttendance, Visitors};
use crate::holds::inventory::Inventory;
use crate::ids::{AccountId, HoldId, OfficeId, OrderId, PerformanceId, TICKETS_PER_ORDER_MAX, TicketId};
use crate::imports::records::{
    CHECK_IN_KEY, ErasedReference, OrderOrigin, ReferencedOrders, UndoableOrder, barcode_key, is_touched,
    reference_key, seller_scope,
};
use crate::imports::verdicts::{ImportTarget, PendingRows, RowDecision};
use crate::imports::{
    IMPORT_GATEWAY, ImportBatch, ImportKey, ImportRecord, ImportRefusal, ImportStatus, ImportedOrder,
    ImportedTicket, MAX_BATCH_ORDERS, MAX_BATCH_TICKETS, OldBarcode, RowVerdict, SILENT_METHOD,
    UNDONE_GATEWAY,
};
use crate::money::commit::SeatRelease;
use crate::money::{PurchaseChange, Transaction};
use crate::orders::history::{Actor, OrderAction};
use crate::orders::order::{Buyer, Order, PaymentStatus};
use crate::orders::rules::history::Cause;
use crate::pricing::Percent;
use crate::privacy::rules::erased_tables::Erased;
use crate::recovery::lost_payments::LostPurchase;
use crate::refusal::Refusal;
use crate::reports::campaigns::{Campaign, CampaignOrder};
use crate::reports::sales_totals::OrderSales;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;
use crate::store::tables;
use crate::store::tables::{PerformanceRecord, order_key};
use crate::{levels, money};

impl LedgerEntry<'_> {
    /// The sale period, a pause of sales, the waiting room, the waitlist and the ticket limit do not apply.
    pub(crate) fn import_orders(&mut self, batch: &ImportBatch) -> CommandResult {
        let key = batch.import;
        let scope = seller_scope(batch.import.venue, batch.import.seller);
        if !batch.is_within_limits() {
            return Err(Refusal::Import(ImportRefusal::TooLarge).into());
        }
        if batch.orders.iter().any(|order| order.performance.partition() != key.venue) {
            return Err(Refusal::UnknownPerformance.into());
        }
        let mut record = self.tables.offices.one(scope, key.id.0)?.unwrap_or_else(|| ImportRecord {
            key,
            name: batch.name.clone(),
            by: batch.by,
            at_ms: self.at.now_ms,
            status: ImportStatus::Imported,
            orders: 0,
            tickets: 0,
            canceled_tickets: 0,
            kept_orders: 0,
            emails: 0,
        });
        if record.status != ImportStatus::Imported {
            return Err(Refusal::Import(ImportRefusal::Undone).into());
        }
        // All checks passed; no rejection past this point.
        let mut verdicts = Vec::with_capacity(batch.orders.len());
        let earlier_orders = record.orders;
        for order in &batch.orders {
            let decisions = self.decide_rows(order)?;
            let anonymous = self.without_erased_buyer(order)?;
            self.apply_rows(batch, anonymous.as_ref().unwrap_or(order), &decisions, &mut record)?;
            verdicts.push(decisions.iter().map(|decision| decision.verdict).collect());
        }
        // The cast is safe: a batch creates at most one order per ticket.
        self.pack_order_rows(key, (record.orders - earlier_orders) as usize)?;
        if record.tickets + record.canceled_tickets > 0 {
            self.tables.offices.put_record(scope, key.id.0, &record)?;
        }
        Ok(Outcome::OrdersImported(verdicts))
    }

    pub(crate) fn undo_import(&mut self, key: ImportKey, by: AccountId) -> CommandResult {
        let scope = seller_scope(key.venue, key.seller);
        let orders = key.orders_scope();
        let Some(mut record) = self.tables.offices.one::<ImportRecord>(scope, key.id.0)? else {
            return Err(Refusal::Import(ImportRefusal::UnknownImport).into());
        };
        // All checks passed; no rejection past this point.
        let mut tickets = 0;
        for (id, UndoableOrder) in self.tables.offices.some(orders, 0, MAX_BATCH_ORDERS)? {
            let order = self.load_linked_order(OrderId(id))?;
            tickets += order.tickets.len();
            if tickets > MAX_BATCH_TICKETS {
                break;
            }
            self.tables.offices.delete_record::<UndoableOrder>(orders, id)?;
            if is_touched(&*self.tables.offices, &order)? {
                record.kept_orders += 1;
            } else {
                self.undo_order(order, by)?;
            }
        }
        let is_complete = self.tables.offices.some::<UndoableOrder>(orders, 0, 1)?.is_empty();
        record.status = if is_complete { ImportStatus::Undone } else { ImportStatus::Undoing };
        self.tables.offices.put_record(scope, key.id.0, &record)?;
        Ok(Outcome::ImportUndone(Box::new(record)))
    }

    /// Stores an order's origin, and indexes its reference and barcodes. A barcode that is in use keeps its ticket,
    /// which matters only for an order from another history.
    pub(crate) fn store_origin(&mut self, order: &Order, origin: &OrderOrigin) -> Result<(), FatalError> {
        let rows = &mut self.tables.offices;
        let scope = order.performance.0;
        let mut orders: ReferencedOrders = rows.one(scope, origin.reference)?.unwrap_or_default();
        if !orders.0.contains(&order.id) {
            orders.0.push(order.id);
            rows.put_record(scope, origin.reference, &orders)?;
        }
        for (index, barcode) in (0..=u8::MAX).zip(&origin.barcodes).take(order.tickets.len()) {
            let key = barcode_key(barcode);
            if !barcode.is_empty() && rows.one::<OldBarcode>(scope, key)?.is_none() {
                rows.put_record(
                    scope,
                    key,
                    &OldBarcode { barcode: barcode.clone(), ticket: order.id.ticket(index) },
                )?;
            }
        }
        rows.put_record(order.performance.office().0, order.id.0, origin)
    }

    /// Reverses [`store_origin`](Self::store_origin), so that the order's rows can be imported again.
    pub(crate) fn delete_origin(&mut self, order: &Order) -> Result<(), FatalError> {
        let origin = OrderOrigin::read(&*self.tables.offices, order)?;
        let rows = &mut self.tables.offices;
        let scope = order.performance.0;
        let mut orders: ReferencedOrders = rows.one(scope, origin.reference)?.unwrap_or_default();
        orders.0.retain(|other| *other != order.id);
        if orders.0.is_empty() {
            rows.delete_record::<ReferencedOrders>(scope, origin.reference)?;
        } else {
            rows.put_record(scope, origin.reference, &orders)?;
        }
        for key in origin.barcodes.iter().map(|barcode| barcode_key(barcode)) {
            if rows.one::<OldBarcode>(scope, key)?.is_some_and(|old| old.ticket.order() == order.id) {
                rows.delete_record::<OldBarcode>(scope, key)?;
            }
        }
        rows.delete_record::<OrderOrigin>(order.performance.office().0, order.id.0)
    }

    /// Keeps later imports from restoring the buyer of an order, who is about to be erased.
    pub(crate) fn mark_erased_reference(&mut self, order: &Order) -> Result<(), FatalError> {
        if self.level >= levels::IMPORT_GUARDS
            && order.is_imported()
            && order.buyer.is_identified()
            && let Some(reference) = &order.intent
        {
            for (scope, item) in ErasedReference::keys(order.performance, reference, &order.buyer.email) {
                self.tables.offices.put_record(scope, item, &ErasedReference)?;
            }
        }
        Ok(())
    }

    /// Returns the tax rate that an imported order's prices are taken to include, and `None` for any other order.
    pub(crate) fn imported_rate(&self, order: &Order) -> Result<Option<Percent>, FatalError> {
        if !order.is_imported() {
            return Ok(None);
        }
        let offer = tables::read_record::<PerformanceRecord>(&*self.tables.offers, order.performance.0)?;
        Ok(offer.and_then(|offer| offer.terms.rules().tax).map(|tax| tax.rate))
    }

    /// Packs the record table's rows of the latest `orders` orders. Rows that are appended in the middle of a table
    /// leave its pages half empty, and the database caches every page that it writes.
    fn pack_order_rows(&mut self, import: ImportKey, orders: usize) -> Result<(), FatalError> {
        let rows = &mut self.tables.offices;
        let office = OfficeId::for_venue(import.venue).0;
        rows.pack_records::<Transaction>(office, orders)?;
        rows.pack_records::<money::Purchase>(office, orders)?;
        rows.pack_records::<OrderSales>(office, orders)?;
        rows.pack_records::<OrderOrigin>(office, orders)?;
        rows.pack_records::<CampaignOrder>(office, orders)?;
        rows.pack_records::<UndoableOrder>(import.orders_scope(), orders)
    }

    /// Returns the order without its buyer and attendees, if that buyer was erased.
    fn without_erased_buyer(&self, order: &ImportedOrder) -> Result<Option<ImportedOrder>, FatalError> {
        for (scope, item) in ErasedReference::keys(order.performance, &order.reference, &order.buyer.email) {
            if self.tables.offices.one::<ErasedReference>(scope, item)?.is_some() {
                let mut anonymous =
                    ImportedOrder { buyer: Buyer::default(), has_consent: false, ..order.clone() };
                anonymous.remove_attendees();
                return Ok(Some(anonymous));
            }
        }
        Ok(None)
    }

    fn decide_rows(&mut self, order: &ImportedOrder) -> Result<Vec<RowDecision>, FatalError> {
        let Some(inventory) = self.memory.inventory(&self.tables, order.performance, self.at.index)? else {
            return Ok(vec![
                RowDecision { verdict: RowVerdict::PerformanceUnavailable, ticket: None };
                order.tickets.len()
            ]);
        };
        let target = ImportTarget {
            rows: &*self.tables.offices,
            performance: &inventory.offer,
            vacancies: &|place| match place {
                SeatOrArea::Seat(seat) => {
                    inventory.status(seat).map(|status| u32::from(status == SeatStatus::Free))
                }
                SeatOrArea::Area(area) => {
                    inventory.area_counts().get(usize::from(area)).map(|count| count.free())
                }
            },
            load_order: &|id| tables::read_order(&*self.tables.orders, id),
        };
        target.decide(order, &mut PendingRows::default())
    }

    fn apply_rows(
        &mut self,
        batch: &ImportBatch,
        imported: &ImportedOrder,
        decisions: &[RowDecision],
        record: &mut ImportRecord,
    ) -> Result<(), FatalError> {
        let mut new = Vec::new();
        let mut canceled = BTreeMap::<OrderId, Vec<u8>>::new();
        for (row, decision) in imported.tickets.iter().zip(decisions) {
            match (decision.verdict, decision.ticket) {
                (RowVerdict::Imported, _) => new.push(row),
                (RowVerdict::CheckedIn, Some(ticket)) => {
                    self.import_check_in(imported.performance, ticket, row)?;
                }
                (RowVerdict::Canceled, Some(ticket)) => {
                    canceled.entry(ticket.order()).or_default().extend(ticket.index());
                }
                _unchanged => {}
            }
        }
        for (id, indices) in canceled {
            let mut order = self.load_linked_order(id)?;
            let tickets: Vec<usize> = indices.iter().copied().map(usize::from).collect();
            self.cancel_imported_tickets(&mut order, &tickets, batch.by)?;
            self.save_order(&mut order)?;
            let mut origin = OrderOrigin::read(&*self.tables.offices, &order)?;
            origin.canceled.extend(indices);
            self.store_origin(&order, &origin)?;
            record.canceled_tickets += tickets.len() as u64;
        }
        new.sort_by_key(|row| (row.place, row.concession, &row.barcode));
        for rows in new.chunks(TICKETS_PER_ORDER_MAX) {
            self.book_imported_order(batch, imported, rows)?;
            record.orders += 1;
            record.emails +=
                u64::from(self.level >= levels::IMPORT_GUARDS && !imported.buyer.email.is_empty());
            record.tickets += rows.len() as u64;
        }
        Ok(())
    }

    fn book_imported_order(
        &mut self,
        batch: &ImportBatch,
        imported: &ImportedOrder,
        rows: &[&ImportedTicket],
    ) -> Result<(), FatalError> {
        let performance = imported.performance;
        let now_ms = self.at.now_ms;
        let id = OrderId(self.next_id(performance));
        let inventory = self.inventory_mut(performance)?;
        let seats: Vec<PricedSeat> = rows.iter().map(|row| priced_seat(inventory, row)).collect();
        inventory.transition_seats(without_prices(&seats), FREE_SEAT, booked_by(id))?;
        let mut order = paid_order(id, imported, seats, inventory, now_ms);
        if !batch.notifies {
            SILENT_METHOD.clone_into(&mut order.choice.method);
        }
        self.add_remark(&mut order, OrderAction::Sold, &Cause::by(Actor::Account(batch.by)));
        self.count_order_hold(&order)?;
        // The sales report then lists imported orders as a source of their own.
        if let Some(source) = Campaign::new([IMPORT_GATEWAY, "", "", "", ""]) {
            self.record_campaign(&order, &source)?;
        }
        if order.buyer.is_identified() {
            if self.has_customers() {
                self.import_customer(batch.import, id, imported)?;
            } else {
                self.enter_copy(id, &imported.contact)?;
            }
        }
        let notice = self.book_sale(&mut order, false)?;
        if batch.notifies {
            self.notify_buyer(&order, notice)?;
        }
        self.tables.performance_orders.insert(&order_key(performance, id), ())?;
        self.save_order(&mut order)?;
        if rows.iter().any(|row| !row.attendee.is_empty()) {
            let names: Vec<String> = rows.iter().map(|row| row.attendee.clone()).collect();
            self.name_new_order(id, &names)?;
        }

        let barcodes = rows.iter().map(|row| row.barcode.clone()).collect();
        self.store_origin(
            &order,
            &OrderOrigin { reference: reference_key(&imported.reference), barcodes, canceled: Vec::new() },
        )?;
        self.tables.offices.put_record(batch.import.orders_scope(), id.0, &UndoableOrder)?;
        (0..=u8::MAX)
            .zip(rows)
            .try_for_each(|(index, row)| self.import_check_in(performance, id.ticket(index), row))
    }

    /// Records the row's check-in, if it has one, for a ticket that was never scanned.
    fn import_check_in(
        &mut self,
        performance: PerformanceId,
        ticket: TicketId,
        row: &ImportedTicket,
    ) -> Result<(), FatalError> {
        let Some(at_ms) = row.checked_in_at_ms else { return Ok(()) };
        let rows = &mut self.tables.offices;
        let now_ms = self.at.now_ms;
        let passage = GatePassage {
            key: CHECK_IN_KEY,
            at_ms: at_ms.min(now_ms),
            gate: String::new(),
            is_exit: false,
            objection: None,
            by: String::new(),
        };
        let attendance = TicketAttendance {
            entries: 1,
            passages: vec![passage],
            changed_at_ms: now_ms,
            ..TicketAttendance::default()
        };
        let mut visitors: Visitors = rows.one(performance.0, 0)?.unwrap_or_default();
        visitors.admitted += 1;
        visitors.inside += 1;
        rows.put_record(performance.0, ticket.0, &attendance)?;
        rows.put_record(performance.0, 0, &visitors)
    }

    /// Cancels valid tickets without a debt, and without notifying the buyer. The caller must save the order.
    fn cancel_imported_tickets(
        &mut self,
        order: &mut Order,
        tickets: &[usize],
        by: AccountId,
    ) -> Result<(), FatalError> {
        let cause = Cause::by(Actor::Account(by));
        let plan = self.plan_checked(order, PurchaseChange::CancelElsewhere { tickets }, &cause)?;
        let has_refund = plan.refund_of(order.id).is_some();
        self.commit(order, plan, SeatRelease::Checked { frees_used: false }, &cause)?;
        if !has_refund {
            self.add_cancellation_remark(order, tickets, &cause);
        }
        Ok(())
    }

    fn undo_order(&mut self, mut order: Order, by: AccountId) -> Result<(), FatalError> {
        let rows = &mut self.tables.offices;
        let scope = order.performance.0;
        for index in rows.used_tickets(&order)? {
            let mut visitors: Visitors = rows.one(scope, 0)?.unwrap_or_default();
            visitors.admitted -= 1;
            visitors.inside -= 1;
            rows.put_record(scope, 0, &visitors)?;
            // The cast is safe: an order has at most 200 tickets.
            rows.delete_record::<TicketAttendance>(scope, order.id.ticket(index as u8).0)?;
        }
        let tickets = order.valid_ticket_indices();
        if !tickets.is_empty() {
            self.cancel_imported_tickets(&mut order, &tickets, by)?;
        }
        UNDONE_GATEWAY.clone_into(&mut order.choice.gateway);
        // A withdrawal of consent stays with its e-mail address, so that it overrides the next import.
        if order.choice.marketing.is_some_and(|choice| choice.is_granted) {
            self.remove_marketing_choice(&mut order)?;
        }
        if order.choice.marketing.is_none() && order.buyer.account.is_none() {
            order.buyer = Buyer::default();
            self.note_erased(Erased::Buyer);
        }
        if self.has_customers() {
            self.clear_contact(order.id)?;
        }
        if self.level >= levels::IMPORTED_ATTENDEES {
            self.remove_names(&order, &|_index, _name| true)?;
        }
        self.delete_origin(&order)?;
        self.save_order(&mut order)
    }
}

fn priced_seat(inventory: &Inventory, row: &ImportedTicket) -> PricedSeat {
    let category = match row.place {
        SeatOrArea::Seat(seat) => inventory.plan.seats[seat as usize].category,
        SeatOrArea::Area(area) => inventory.plan.areas[usize::from(area)].category,
    };
    PricedSeat { place: row.place, category, concession: row.concession, price: row.price }
}

/// Returns a booked order under the performance's refund policy. It has no lines, so its tax is not recorded.
fn paid_order(
    id: OrderId,
    imported: &ImportedOrder,
    seats: Vec<PricedSeat>,
    inventory: &Inventory,
    now_ms: u64,
) -> Order {
    let has_email = !imported.buyer.email.is_empty();
    let mut buyer = Buyer { account: None, ..imported.buyer.clone() };
    if !has_email {
        buyer.language.clear();
    }
    let purchase = LostPurchase {
        performance: imported.performance,
        layout_version: imported.layout_version,
        hold: HoldId(id.0),
        seats,
        buyer,
        secret: imported.secret,
        seller: String::new(),
        connected: None,
        pricing: None,
        replaces: None,
    };
    let choice = PaymentChoice {
        gateway: IMPORT_GATEWAY.to_owned(),
        method: String::new(),
        return_url: String::new(),
        seller: String::new(),
        connected: None,
        marketing: None,
        checkout: None,
    };
    let placed_at_ms = imported.placed_at_ms.map(|at_ms| at_ms.min(now_ms));
    let mut order = new_order(id, &purchase, &inventory.offer.terms, &choice, placed_at_ms.unwrap_or(now_ms));
    let consent = MarketingChoice { is_granted: true, at_ms: placed_at_ms.unwrap_or(0) };
    order.choice.marketing = (imported.has_consent && has_email).then_some(consent);
    order.intent = Some(imported.reference.clone());
    order.payment =
        if order.total == 0 { PaymentStatus::Free } else { PaymentStatus::Captured { at_ms: now_ms } };
    set_booked(&mut order);
    order
}
