//! Booking the money of orders that come from another history. Their transactions are dated at the import.

use crate::accounting::documents::read_order_documents;
use crate::apply::LedgerEntry;
use crate::box_office::till_tax::RefundTax;
use crate::money;
use crate::money::{Initiator, Purchase, Transaction, TransactionCause};
use crate::orders::order::{Buyer, Order};
use crate::orders::rows::OrderRows;
use crate::orders::supplement::OrderSupplement;
use crate::payments::bank_transfer::PaymentEvents;
use crate::recovery::lost_payments::TaskHistories;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;
use crate::store::tables;

impl LedgerEntry<'_> {
    /// Like [`rebook_purchase`](Self::rebook_purchase), for a purchase whose till receipts stay in the other history.
    pub(crate) fn import_purchase(
        &mut self,
        record: Option<&Purchase>,
        orders: &[Order],
    ) -> Result<(), FatalError> {
        let transactions = self.rebook_purchase(record, orders)?;
        self.steps.journal_adopted_cash(self, &transactions, orders)
    }

    /// Writes and returns the transactions that turn the stored purchase, if any, into the imported one, and stores that.
    /// `orders` are all its orders, which the caller must save afterward. `record` must pass [`check_imported_record`].
    pub(crate) fn rebook_purchase(
        &mut self,
        record: Option<&Purchase>,
        orders: &[Order],
    ) -> Result<Vec<Transaction>, FatalError> {
        let mut orders = orders.to_vec();
        orders.sort_by_key(|order| (order.id != order.purchase_id(), order.id));
        let Some(first) = orders.first() else { return Ok(Vec::new()) };
        // The other history must not write to another seller's books.
        let seller = self.seller_of(first)?;
        let venue = first.performance.partition();
        let now_ms = self.at.now_ms;
        let purchase = record.map_or_else(
            || Purchase::from_orders(seller, &orders),
            |record| Purchase { seller, ..record.clone() },
        );
        let mut transactions = Vec::new();
        for order in &orders {
            let stored = tables::read_order(&*self.tables.orders, order.id)?;
            let before =
                stored.as_ref().map(|stored| self.convert_for_import(stored, &purchase)).transpose()?;
            let mut transaction = purchase.difference(order, before.as_ref().zip(stored.as_ref()), now_ms);
            transaction.reverse_imported_tax(order, self.imported_rate(order)?);
            self.append_transaction(venue, &transaction)?;
            transactions.push(transaction);
        }
        // The sale of an unpaid order would not update its row.
        if first.was_booked() || first.is_in_basket() || first.capture_posting().is_some() {
            self.update_cards(&purchase, &orders, Initiator::System)?;
            self.tables.offices.put_record(first.performance.office().0, first.id.0, &purchase)?;
        }
        Ok(transactions)
    }

    /// Stores the rows of an adopted order, whose promo code uses must be counted already. `buyer` is its buyer in the
    /// other history.
    pub(crate) fn import_order_rows(
        &mut self,
        order: &Order,
        buyer: &Buyer,
        rows: &OrderRows,
    ) -> Result<(), FatalError> {
        self.import_returned_uses(order, rows)?;
        self.adopt_cards(order, &rows.cards)?;
        self.import_answer_changes(order, &rows.answer_changes)?;
        let mut supplement = self.load_supplement(order.id)?;
        if supplement.is_empty() {
            // Only `adopt_customer` may link the order.
            supplement = OrderSupplement { customer: None, ..rows.supplement.clone() };
        }
        supplement.is_subscription_ended |= rows.supplement.is_subscription_ended;
        supplement.is_subscriber_detached =
            supplement.is_subscriber_detached.max(rows.supplement.is_subscriber_detached);
        supplement.moved_seats = rows.supplement.moved_seats.clone().or(supplement.moved_seats);
        if supplement.moved_seats != self.load_supplement(order.id)?.moved_seats {
            self.package_changes.adopted_moves.insert(order.id);
        }
        self.save_supplement(order.id, &supplement)?;
        self.adopt_contact(order, buyer, &rows.contact)?;
        self.adopt_payer_details(order, buyer, &rows.payer_contact)?;
        self.adopt_customer(order, buyer, rows.customer.as_deref())?;
        self.adopt_donor(order, rows.donor.as_ref())?;
        self.adopt_names(order, buyer, &rows.attendees)?;
        if let Some(campaign) = &rows.campaign {
            self.record_campaign(order, campaign)?;
            self.update_campaign_sales(order)?;
        }
        let office = order.performance.office().0;
        let id = order.id;
        if !rows.refund_tax.is_empty() {
            self.tables.offices.put_record(office, id.0, &RefundTax(rows.refund_tax.clone()))?;
        }
        if order.is_undone_import() {
            self.delete_origin(order)?;
        } else if let Some(origin) = rows.origin.as_ref().filter(|_origin| order.is_imported()) {
            self.store_origin(order, origin)?;
        }
        if !rows.task_histories.is_empty() {
            self.tables.offices.put_record(office, id.0, &TaskHistories(rows.task_histories.clone()))?;
        }
        if !rows.payment_events.is_empty() {
            // A stored event keeps its position, because its webhook may be pending.
            let mut events: PaymentEvents = self.tables.offices.one(office, id.0)?.unwrap_or_default();
            let mut missing = rows.payment_events.clone();
            missing.retain(|event| !events.0.contains(event));
            events.0.append(&mut missing);
            self.tables.offices.put_record(office, id.0, &events)?;
        }
        if read_order_documents(&*self.tables.offices, id)?.is_some() {
            return Ok(());
        }
        if let Some(request) = rows.invoice_request.as_ref().filter(|_request| !order.was_booked()) {
            self.tables.offices.put_record(office, id.0, request)?;
        }
        if let Some(waiting) = rows.waiting_invoice.as_ref().filter(|waiting| waiting.order == id) {
            self.tables.offices.put_record(office, id.0, waiting)?;
        }
        Ok(())
    }

    /// Returns a record with the stored order's account and payments. If it is derived, the journal is corrected to match.
    fn convert_for_import(&mut self, stored: &Order, imported: &Purchase) -> Result<Purchase, FatalError> {
        if let Some(purchase) = money::read_purchase(&*self.tables.offices, stored)? {
            return Ok(purchase);
        }
        let derived = Purchase::from_orders(imported.seller, std::slice::from_ref(stored));
        let charges = derived.accounts[0].correction(stored);
        if !charges.is_empty() {
            let blank = imported.system_transaction(stored, TransactionCause::Correction, self.at.now_ms);
            self.append_transaction(stored.performance.partition(), &Transaction { charges, ..blank })?;
        }
        Ok(derived)
    }
}

/// Rejects a record that contradicts the orders of its purchase.
pub(crate) fn check_imported_record(record: Option<&Purchase>, orders: &[Order]) -> Result<(), Refusal> {
    if record.is_some_and(|record| !record.is_consistent_with(orders)) {
        return Err(Refusal::AmountMismatch);
    }
    Ok(())
}
