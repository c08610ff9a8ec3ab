//! Issuing [documents](crate::accounting::documents) with the seller's settings: the content check, waiting invoices
//! and reissues.

use super::documents::{DAY_MS, changes_recipient};
use crate::accounting::documents::{
    Document, DocumentDetails, DocumentHeading, DocumentKind, DocumentNumber, DocumentPayment,
    InvoiceRequest, InvoiceSettings, IssueMode, MAX_CORRECTIONS, MissingContent, NumberSequence,
    OrderDocuments, WaitingInvoice, read_document, read_order_documents,
};
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::box_office::till;
use crate::box_office::till::{Receipt, ReceiptEvent};
use crate::command::Outcome;
use crate::ids::{OfficeId, OrderId};
use crate::money;
use crate::money::{Purchase, PurchaseChange, Seller, Tender};
use crate::orders::history::{Actor, OrderAction};
use crate::orders::order::{Order, OrderStatus, PaymentStatus};
use crate::orders::rules::history::Cause;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;
use crate::store::tables;

/// The payment period of a till's invoice, if neither the seller nor the performance has one.
const DEFAULT_PAYMENT_DAYS: u16 = 14;

impl LedgerEntry<'_> {
    pub(crate) fn request_invoice(&mut self, request: &InvoiceRequest) -> CommandResult {
        let mut order = self.load_order_to_bill(&request.document)?;
        let may_wait = request.mode == IssueMode::Automatic && request.document.billing_address.is_empty();
        let missing = match read_order_documents(&*self.tables.offices, order.id)? {
            Some(known) => self.correct_invoice(&order, known, request)?,
            None if order.can_have_documents() => self.issue_or_wait(&order, request)?,
            None if may_wait && may_be_paid(&order) => {
                self.tables.offices.put_record(order.performance.office().0, order.id.0, request)?;
                Vec::new()
            }
            None => return Err(Refusal::NotBooked.into()),
        };
        if missing.is_empty() {
            self.steps.convert_billed_purchase(self, &mut order)?;
            return Ok(Outcome::Done);
        }
        Err(Refusal::IncompleteInvoice(missing).into())
    }

    /// Gives the journal the converted amounts that the order's new document has.
    pub(crate) fn convert_billed_purchase(&mut self, order: &mut Order) -> Result<(), ApplyError> {
        if !order.was_booked() {
            return Ok(());
        }
        self.change_purchase(order, PurchaseChange::Convert, &Cause::system(""))
    }

    /// Issues the invoice that waited for the order's payment, or drops an invoice that has nothing left to bill.
    pub(super) fn update_unissued_invoice(&mut self, order: &Order) -> Result<(), FatalError> {
        if may_be_paid(order) {
            return Ok(());
        }
        if order.status != OrderStatus::Booked && self.order_account(order)?.open().gross() == 0 {
            return self.forget_unissued_invoice(order.id);
        }
        if let Some(request) =
            self.tables.offices.one::<InvoiceRequest>(order.performance.office().0, order.id.0)?
        {
            self.forget_unissued_invoice(order.id)?;
            self.issue_or_wait(order, &request)?;
        }
        Ok(())
    }

    pub(super) fn forget_unissued_invoice(&mut self, order: OrderId) -> Result<(), FatalError> {
        let office = OfficeId::for_venue(order.partition()).0;
        self.tables.offices.delete_record::<InvoiceRequest>(office, order.0)?;
        self.tables.offices.delete_record::<WaitingInvoice>(office, order.0)
    }

    pub(super) fn details_of(&self, number: DocumentNumber) -> Result<Option<DocumentDetails>, FatalError> {
        self.tables.offices.one(OfficeId::for_venue(number.venue).0, number.key())
    }

    /// Returns the venue's UTC offset at `at_ms`. Until the log has the venue's offsets, the heading's applies.
    pub(crate) fn utc_offset_s(
        &mut self,
        order: &Order,
        document: &Document,
        at_ms: u64,
    ) -> Result<i32, FatalError> {
        let totals = self.memory.sales_totals_mut(&self.tables, order.performance)?;
        Ok(totals
            .as_ref()
            .and_then(|totals| totals.clock.offset_s(at_ms))
            .unwrap_or(document.heading.utc_offset_s))
    }

    pub(super) fn add_payment_details(
        &mut self,
        order: &Order,
        document: &Document,
        details: DocumentDetails,
    ) -> Result<DocumentDetails, FatalError> {
        let payer = self.payer_of(order.clone())?;
        let paid_at = match self.last_value_date_ms(&payer)?.or_else(|| paid_at_ms(order)) {
            Some(at_ms) => Some((at_ms, self.utc_offset_s(order, document, at_ms)?)),
            None => None,
        };
        let due_at_ms = document.payment.due_at_ms.unwrap_or(self.at.now_ms);
        let due_utc_offset_s = self.utc_offset_s(order, document, due_at_ms)?;
        let card_part = money::read_purchase(&*self.tables.offices, &payer)?.and_then(|purchase| {
            let paid = purchase.paid_by_cards(payer.id);
            (paid > 0).then(|| (paid, paid + purchase.amount_due(&payer)))
        });
        Ok(DocumentDetails {
            tenders: self.billed_tenders(order)?,
            paid_at,
            due_utc_offset_s,
            card_part,
            payer: self.steps.other_payer(order),
            ..details
        })
    }

    /// Issues the first document, or lists it as waiting. A request's own billing address is not stored, so such a request
    /// cannot wait: it changes nothing and returns the missing content.
    fn issue_or_wait(
        &mut self,
        order: &Order,
        request: &InvoiceRequest,
    ) -> Result<Vec<MissingContent>, FatalError> {
        let mut document =
            self.draft_first_document(order, &request.document, self.supplied_at_ms(order)?)?;
        add_payment_terms(&mut document.payment, order, &request.settings, self.at.now_ms);
        let has_own_address = !request.document.billing_address.trim().is_empty();
        if !has_own_address && let Some(recipient) = self.till_recipient(order)? {
            document.recipient = recipient;
        }
        if !has_own_address && let Some(recipient) = self.inherited_recipient(order)? {
            document.kind = DocumentKind::Invoice;
            document.recipient = recipient;
        }
        let missing = self.check_content(order, &document, request)?;
        if !missing.is_empty() {
            if has_own_address {
                return Ok(missing);
            }
            if document.payment.amount_due > 0 || document.recipient != order.buyer.name {
                let waiting =
                    WaitingInvoice { order: order.id, organization: document.heading.organization, missing };
                self.tables.offices.put_record(order.performance.office().0, order.id.0, &waiting)?;
                return Ok(Vec::new());
            }
            // The buyer has paid, and never gave a billing address.
            document.kind = DocumentKind::Receipt;
            document.recipient = String::new();
        }
        self.store_first_document(
            order,
            &request.document,
            document,
            Some(request.details(order, self.level)),
        )?;
        Ok(Vec::new())
    }

    /// Replaces the document in force if the request changes it. If content is missing, returns it and changes nothing.
    fn correct_invoice(
        &mut self,
        order: &Order,
        known: OrderDocuments,
        request: &InvoiceRequest,
    ) -> Result<Vec<MissingContent>, ApplyError> {
        let current = read_document(&*self.tables.offices, known.current)?;
        let mut document = self.draft_replacement(order, &known, current.clone(), &request.document)?;
        document.supplied_at_ms = self.supplied_at_ms(order)?;
        add_payment_terms(&mut document.payment, order, &request.settings, self.at.now_ms);
        if document.payment.amount_due > 0 && !order.awaits_transfer() {
            // A correction does not extend the payment period.
            document.payment.due_at_ms = current.payment.due_at_ms.or(document.payment.due_at_ms);
        }
        let details = request.details(order, self.level);
        let is_reissue = request.mode == IssueMode::Reissue;
        let heading =
            DocumentHeading { utc_offset_s: current.heading.utc_offset_s, ..document.heading.clone() };
        let is_outdated = heading != current.heading
            || document.supplied_at_ms != current.supplied_at_ms
            || document.payment != current.payment
            || self.details_of(current.number)?.is_none_or(|old| {
                old.taxes != details.taxes
                    || old.note != details.note
                    || old.donation_note != details.donation_note
            });
        let is_changed = if is_reissue && document.recipient == current.recipient {
            // An unchanged recipient stays hidden from the order's new buyer.
            document.names_former_buyer = current.names_former_buyer;
            is_outdated
        } else {
            changes_recipient(&request.document, &current)
        };
        if !is_changed {
            return Ok(Vec::new());
        }
        let missing = self.check_content(order, &document, request)?;
        if missing.is_empty() {
            // A buyer cannot use up the staff's corrections.
            let corrections_max = if is_reissue { 2 * MAX_CORRECTIONS } else { MAX_CORRECTIONS };
            self.replace_document(order, known, document, Some(details), corrections_max)?;
        }
        Ok(missing)
    }

    fn check_content(
        &self,
        order: &Order,
        document: &Document,
        request: &InvoiceRequest,
    ) -> Result<Vec<MissingContent>, FatalError> {
        let is_checked = document.kind == DocumentKind::Invoice
            && match request.settings.checks_content {
                Some(is_checked) => is_checked,
                None => request.is_in_eu && self.is_new_seller(document)?,
            };
        Ok(if is_checked { request.missing_content(order, document, self.level) } else { Vec::new() })
    }

    /// Returns whether the document's seller issued nothing at the venue below feature level 15.
    fn is_new_seller(&self, document: &Document) -> Result<bool, FatalError> {
        let venue = document.order.partition();
        let office = OfficeId::for_venue(venue).0;
        let series = self.tables.offices.one::<NumberSequence>(office, 0)?.unwrap_or_default();
        let Some(seller) = series.seller_number(document.heading.organization) else { return Ok(true) };
        let start = DocumentNumber { venue, seller, year: 0, epoch: 0, sequence: 0 };
        let Some((_key, first)) = self.tables.offices.some::<Document>(office, start.key(), 1)?.pop() else {
            return Ok(true);
        };
        Ok(self.details_of(first.number)?.is_some())
    }

    fn supplied_at_ms(&self, order: &Order) -> Result<u64, FatalError> {
        let offer: Option<tables::PerformanceRecord> =
            tables::read_record(&*self.tables.offers, order.performance.0)?;
        Ok(offer.and_then(|offer| offer.terms.start_ms()).unwrap_or(order.placed_at_ms))
    }

    /// Returns the recipient of the invoice for the tickets that the order replaced, if the buyer is still the same.
    fn inherited_recipient(&self, order: &Order) -> Result<Option<String>, FatalError> {
        let Some(replacement) = order.completed_replacement() else { return Ok(None) };
        let Some(known) = read_order_documents(&*self.tables.offices, replacement.order)? else {
            return Ok(None);
        };
        let invoice = read_document(&*self.tables.offices, known.current)?;
        let is_inherited = !invoice.recipient.is_empty()
            && !invoice.names_former_buyer
            && self.load_linked_order(replacement.order)?.buyer.email == order.buyer.email;
        Ok(is_inherited.then_some(invoice.recipient))
    }

    /// Returns the "Bill to" text on the receipt of a sale at the venue's own till, unless the buyer has changed since.
    fn till_recipient(&self, order: &Order) -> Result<Option<String>, FatalError> {
        let mut recipient = None;
        for (_at_ms, remark) in order.remarks() {
            if matches!(remark.action, OrderAction::BuyerChanged { .. }) {
                return Ok(None);
            }
            if let (OrderAction::Sold, Some(Actor::Clerk { receipt: Some((till_id, number)), .. })) =
                (&remark.action, &remark.actor)
                && order.is_invoice()
                && till_id.office() == order.performance.office()
                && let Some(receipt) = self.tables.offices.one::<Receipt>(till_id.0, u128::from(*number))?
                && let ReceiptEvent::Transacted {
                    sold: Some(sold), tender: till::Tender::Invoice { to }, ..
                } = receipt.event
                && sold.order == order.id
                && !to.is_empty()
            {
                recipient = Some(to);
            }
        }
        Ok(recipient)
    }

    /// Returns the tenders that brought money for the order and for the orders that it replaced.
    fn billed_tenders(&self, order: &Order) -> Result<Vec<Tender>, FatalError> {
        let mut orders = vec![order.clone()];
        while let Some(id) =
            orders.last().and_then(Order::completed_replacement).map(|replacement| replacement.order)
        {
            let Some(replaced) = tables::read_order(&*self.tables.orders, id)? else { break };
            orders.push(replaced);
        }
        let Purchase { mut payments, card_payments, .. } =
            money::read_purchase(&*self.tables.offices, order)?
                .unwrap_or_else(|| Purchase::from_orders(Seller::default(), &orders));
        // A checkout that cards paid in full still lists the tender of its rest.
        payments.retain(|payment| {
            payment.tender == Tender::StoredValue
                || (payment.held, payment.due) != (0, 0)
                || card_payments.iter().all(|part| part.order != payment.order)
        });
        // A negative sum is a refund that was paid another way.
        payments.retain(|payment| {
            payment.held >= 0 && orders.iter().any(|paid| paid.payer_id() == payment.order)
        });
        let mut tenders: Vec<Tender> = payments.iter().map(|payment| payment.tender).collect();
        tenders.sort_unstable();
        tenders.dedup();
        Ok(tenders)
    }
}

const fn may_be_paid(order: &Order) -> bool {
    matches!(order.status, OrderStatus::AwaitingPayment | OrderStatus::Expired)
}

fn paid_at_ms(order: &Order) -> Option<u64> {
    if (order.is_basket_member() || (order.is_paid_by_excess() && order.invoice_payments() == 0))
        && let PaymentStatus::Captured { at_ms } = order.payment
    {
        return Some(at_ms);
    }
    if order.is_on_invoice() {
        let payments =
            order.remarks().filter(|(_at_ms, remark)| matches!(remark.action, OrderAction::InvoicePaid(_)));
        return payments.map(|(at_ms, _remark)| at_ms).max();
    }
    order.capture_posting().filter(|_sale| order.amount_due() > 0).map(|sale| sale.at_ms)
}

/// Adds the seller's bank details and payment period to an unpaid invoice.
fn add_payment_terms(payment: &mut DocumentPayment, order: &Order, settings: &InvoiceSettings, now_ms: u64) {
    if payment.amount_due == 0 {
        return;
    }
    if let Some(bank) = &settings.bank {
        payment.bank_details = format!("{}\n{}", bank.to_text(), payment.bank_details);
    }
    if !order.awaits_transfer() && (settings.payment_days.is_some() || payment.due_at_ms.is_none()) {
        let days = settings.payment_days.unwrap_or(DEFAULT_PAYMENT_DAYS);
        payment.due_at_ms = Some(now_ms.saturating_add(u64::from(days) * DAY_MS));
    }
}
