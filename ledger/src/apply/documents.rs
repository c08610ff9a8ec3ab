//! Issuing and redacting [documents](crate::documents).

use super::{CommandResult, LedgerEntry};
use crate::checkout::MAX_ANSWER_CHARS;
use crate::command::Outcome;
use crate::documents::{
    Document, DocumentCommand, DocumentKind, DocumentNumber, DocumentPayment, DocumentPaymentMethod,
    DocumentRequest, DocumentSeries, MAX_CORRECTIONS, OrderDocuments, amounts, read_document,
    read_order_documents,
};
use crate::erasure::RetentionCursor;
use crate::error::FatalError;
use crate::ids::{OfficeId, OrderId};
use crate::office::rows::OfficeRows;
use crate::order::{BANK_TRANSFER_GATEWAY, Order, OrderStatus};
use crate::refusal::Refusal;
use crate::{levels, tables};

const DAY_MS: u64 = 86_400_000;

impl LedgerEntry<'_> {
    pub(super) fn apply_document_command(&mut self, command: &DocumentCommand) -> CommandResult {
        match command {
            DocumentCommand::Issue(request) => self.issue_document(request),
            DocumentCommand::RestartSeries { venue, epoch } => {
                let (rows, office) = (&mut self.tables.offices, OfficeId::for_venue(*venue).0);
                let mut series = rows.one::<DocumentSeries>(office, 0)?.unwrap_or_default();
                series.restarted_epoch = series.restarted_epoch.max(*epoch);
                rows.put_record(office, 0, &series)?;
                Ok(Outcome::Done)
            }
        }
    }

    /// Issues a credit note if the order is worth less than its documents bill. If it is worth more, as after a late
    /// payment or a won dispute, issues another receipt or invoice.
    pub(super) fn update_documents(&mut self, order: &Order) -> Result<(), FatalError> {
        if self.level < levels::ORDER_LINES || is_plain_sale(order) {
            return Ok(());
        }
        let Some(mut known) = read_order_documents(&*self.tables.offices, order.id)? else { return Ok(()) };
        let billable = amounts::billable_lines(order, &known.tickets);
        let (billed, change) =
            (amounts::total(&known.billed), amounts::total(&billable) - amounts::total(&known.billed));
        if change == 0 {
            return Ok(());
        }
        let current = read_document(&*self.tables.offices, known.current)?;
        let amendment = Document {
            kind: if change < 0 { DocumentKind::CreditNote } else { current.kind },
            refers_to: Some(current.number),
            lines: amounts::difference(&known.billed, &billable),
            payment: self.payment_of(order)?,
            ..current
        };
        let number = self.store_document(&mut known, amendment)?;
        if billed == 0 {
            known.current = number;
        }
        known.billed = billable;
        self.save_order_documents(order.id, &known)
    }

    /// Returns whether one of the order's documents names a recipient and is within its legal period.
    pub(super) fn must_keep_recipient(
        &self,
        order: OrderId,
        invoices_before_ms: u64,
    ) -> Result<bool, FatalError> {
        let known = read_order_documents(&*self.tables.offices, order)?;
        Ok(known.is_some_and(|known| known.must_keep_recipient(invoices_before_ms)))
    }

    /// Removes the recipient from all of an order's documents, or only from those of its former buyers.
    pub(super) fn redact_documents(&mut self, order: OrderId, only_former: bool) -> Result<(), FatalError> {
        let known = read_order_documents(&*self.tables.offices, order)?;
        let Some(known) = known.filter(|known| known.named_at_ms.is_some()) else { return Ok(()) };
        let mut named_at_ms = None;
        for number in &known.numbers {
            let document = read_document(&*self.tables.offices, *number)?;
            if document.recipient.is_empty() {
                continue;
            }
            if only_former && !document.names_former_buyer {
                named_at_ms = known.named_at_ms;
            } else {
                self.save_document(&Document { recipient: String::new(), is_redacted: true, ..document })?;
            }
        }
        self.save_order_documents(order, &OrderDocuments { named_at_ms, ..known })
    }

    /// Hides the documents that name a recipient from the order's next buyer. Later amendments inherit the mark.
    pub(super) fn mark_former_buyers_documents(&mut self, order: OrderId) -> Result<(), FatalError> {
        let Some(known) = read_order_documents(&*self.tables.offices, order)? else { return Ok(()) };
        for number in known.numbers {
            let document = read_document(&*self.tables.offices, number)?;
            if !document.recipient.is_empty() {
                self.save_document(&Document { names_former_buyer: true, ..document })?;
            }
        }
        Ok(())
    }

    fn issue_document(&mut self, request: &DocumentRequest) -> CommandResult {
        let order = self.load_order(request.order)?;
        let recipient = request.billing_address.trim();
        if recipient.chars().count() > MAX_ANSWER_CHARS {
            let words = format!("a billing address has at most {MAX_ANSWER_CHARS} characters");
            return Err(Refusal::Invalid(words).into());
        }
        if request.tickets.len() != order.tickets.len() {
            return Err(Refusal::Invalid("each ticket needs one label".to_owned()).into());
        }
        if let Some(known) = read_order_documents(&*self.tables.offices, order.id)? {
            return self.correct_recipient(&order, known, request);
        }
        if !order.can_have_documents() {
            return Err(Refusal::NotBooked.into());
        }
        let supplied_at_ms = self.inventory(order.performance)?.offer.terms.starts_at_ms;
        // All checks passed; no rejection past this point.
        let payment = self.payment_of(&order)?;
        let at_checkout = order.details.as_ref().map_or("", |details| details.billing_address.as_str());
        let address = if recipient.is_empty() { at_checkout } else { recipient };
        let (kind, recipient) = if !address.is_empty() {
            (DocumentKind::Invoice, address.to_owned())
        } else if order.needs_invoice() {
            (DocumentKind::Invoice, order.buyer.name.clone())
        } else {
            (DocumentKind::Receipt, String::new())
        };
        // `store_document` assigns the real number.
        let number = DocumentNumber { venue: 0, seller: 0, year: 0, epoch: 0, sequence: 0 };
        let lines = amounts::original_lines(&order, &request.tickets);
        let mut known = OrderDocuments {
            numbers: Vec::new(),
            current: number,
            tickets: request.tickets.clone(),
            billed: lines.clone(),
            corrections: 0,
            named_at_ms: None,
        };
        let document = Document {
            number,
            kind,
            order: order.id,
            issued_at_ms: self.at.now_ms,
            refers_to: None,
            heading: request.heading.clone(),
            recipient,
            is_redacted: false,
            names_former_buyer: false,
            supplied_at_ms,
            currency: order.currency,
            is_tax_recorded: order.pricing.is_some(),
            lines,
            payment,
        };
        known.current = self.store_document(&mut known, document)?;
        self.save_order_documents(order.id, &known)?;
        self.update_documents(&order)?;
        if known.named_at_ms.is_some() {
            self.revisit_for_retention(&order)?;
        }
        Ok(Outcome::Done)
    }

    /// Credits everything that is billed, and bills it to the request's recipient. Does nothing without a new one.
    fn correct_recipient(
        &mut self,
        order: &Order,
        mut known: OrderDocuments,
        request: &DocumentRequest,
    ) -> CommandResult {
        let recipient = request.billing_address.trim();
        let current = read_document(&*self.tables.offices, known.current)?;
        if recipient.is_empty() || (recipient == current.recipient && !current.names_former_buyer) {
            return Ok(Outcome::Done);
        }
        if known.billed.is_empty() {
            return Err(Refusal::NotBooked.into());
        }
        if known.corrections >= MAX_CORRECTIONS {
            return Err(Refusal::HistoryFull.into());
        }
        // All checks passed; no rejection past this point.
        let credit_note = Document {
            kind: DocumentKind::CreditNote,
            refers_to: Some(current.number),
            lines: amounts::difference(&known.billed, &[]),
            payment: self.payment_of(order)?,
            ..current
        };
        let invoice = Document {
            kind: DocumentKind::Invoice,
            heading: request.heading.clone(),
            recipient: recipient.to_owned(),
            is_redacted: false,
            names_former_buyer: false,
            lines: known.billed.clone(),
            ..credit_note.clone()
        };
        self.store_document(&mut known, credit_note)?;
        known.current = self.store_document(&mut known, invoice)?;
        known.corrections += 1;
        self.save_order_documents(order.id, &known)?;
        self.revisit_for_retention(order)?;
        Ok(Outcome::Done)
    }

    /// Dates the document, gives it the next number of its series and stores it. The caller must save `known`.
    fn store_document(
        &mut self,
        known: &mut OrderDocuments,
        document: Document,
    ) -> Result<DocumentNumber, FatalError> {
        let (venue, organization) = (document.order.partition(), document.heading.organization);
        let (office, now_ms) = (OfficeId::for_venue(venue).0, self.at.now_ms);
        let mut series = self.tables.offices.one::<DocumentSeries>(office, 0)?.unwrap_or_default();
        let seller = match series.seller_number(organization) {
            Some(seller) => seller,
            None => {
                series.sellers.push(organization);
                self.tables.offices.put_record(office, 0, &series)?;
                series.sellers.len() as u32
            }
        };
        // Unlike the greater of the two epochs, their sum changes with every rollback, whatever the clocks said.
        let epoch = self.rollback_epoch(venue).saturating_add(series.restarted_epoch);
        let start = DocumentNumber::series_start(venue, seller, epoch, now_ms, document.heading.utc_offset_s);
        let end = DocumentNumber { sequence: u32::MAX, ..start };
        let last = self.tables.offices.items_down_from::<Document>(office, end.key(), 1)?.pop();
        let count = last.map_or(0, |key| key.saturating_sub(start.key()));
        let number = DocumentNumber { sequence: count as u32 + 1, ..start };
        known.numbers.push(number);
        if !document.recipient.is_empty() {
            known.named_at_ms = Some(now_ms);
        }
        self.save_document(&Document { number, issued_at_ms: now_ms, ..document })?;
        Ok(number)
    }

    fn save_document(&mut self, document: &Document) -> Result<(), FatalError> {
        let number = document.number;
        self.tables.offices.put_record(OfficeId::for_venue(number.venue).0, number.key(), document)
    }

    fn save_order_documents(&mut self, order: OrderId, known: &OrderDocuments) -> Result<(), FatalError> {
        self.tables.offices.put_record(OfficeId::for_venue(order.partition()).0, order.0, known)
    }

    /// Makes retention visit the order again if the cursor has passed it, because a document names a person.
    fn revisit_for_retention(&mut self, order: &Order) -> Result<(), FatalError> {
        let (rows, scope) = (&mut self.tables.offices, order.performance.0);
        if rows.one::<RetentionCursor>(scope, 0)?.is_some_and(|cursor| cursor.0 >= order.id) {
            rows.put_record(scope, 0, &RetentionCursor(OrderId(order.id.0.saturating_sub(1))))?;
        }
        Ok(())
    }

    fn payment_of(&self, order: &Order) -> Result<DocumentPayment, FatalError> {
        let amount_due = if order.awaits_transfer() { order.total } else { order.receivable() };
        let method = payment_method(order);
        let mut payment =
            DocumentPayment { method, amount_due, due_at_ms: None, bank_details: String::new() };
        if amount_due == 0 {
            return Ok(payment);
        }
        let offer: Option<tables::PerformanceRecord> =
            tables::read_record(&*self.tables.offers, order.performance.0)?;
        if let Some(pay_later) = offer.as_ref().and_then(|offer| offer.terms.rules().pay_later.as_ref()) {
            payment.bank_details.clone_from(&pay_later.instructions);
            // A till's invoice has no deadline of its own. Its period starts with the document.
            payment.due_at_ms = Some(self.at.now_ms.saturating_add(u64::from(pay_later.days) * DAY_MS));
        }
        if order.awaits_transfer() {
            let hold = tables::read_hold(&*self.tables.holds, order.hold.0)?;
            payment.due_at_ms = hold.map(|hold| hold.expires_at_ms);
        }
        Ok(payment)
    }
}

/// Returns whether nothing has reversed a part of the order, so that saving it needs no lookup of its documents.
fn is_plain_sale(order: &Order) -> bool {
    matches!(order.status, OrderStatus::AwaitingPayment | OrderStatus::Booked)
        && order.postings.iter().filter(|posting| posting.remark.is_none()).count() <= 1
        && order.choice.gateway != BANK_TRANSFER_GATEWAY
}

fn payment_method(order: &Order) -> DocumentPaymentMethod {
    if order.total == 0 {
        return DocumentPaymentMethod::Free;
    }
    if order.amount_due() == 0 {
        return DocumentPaymentMethod::ExchangeCredit;
    }
    if order.is_invoice() || order.choice.gateway == BANK_TRANSFER_GATEWAY {
        return DocumentPaymentMethod::BankTransfer;
    }
    if !order.is_paid_at_counter() {
        return DocumentPaymentMethod::Online;
    }
    let parts = order.purchase.as_ref().map_or(&[][..], |purchase| &purchase.till_payments);
    let is_split = parts.windows(2).any(|pair| pair[0].method != pair[1].method);
    match (order.choice.method.as_str(), is_split) {
        ("cash", false) => DocumentPaymentMethod::Cash,
        ("card", false) => DocumentPaymentMethod::Card,
        _ => DocumentPaymentMethod::BoxOffice,
    }
}
