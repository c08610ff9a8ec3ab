//! Issuing and redacting [documents](crate::accounting::documents).

use crate::accounting::documents::{
    Document, DocumentCommand, DocumentDetails, DocumentKind, DocumentLine, DocumentNumber, DocumentPayment,
    DocumentPaymentMethod, DocumentRequest, MAX_CORRECTIONS, NumberSequence, OrderDocuments, amounts,
    read_document, read_order_documents,
};
use crate::accounting::donors::read_donor;
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::checkout::input::MAX_ANSWER_CHARS;
use crate::command::Outcome;
use crate::ids::{OfficeId, OrderId};
use crate::levels;
use crate::money::read_purchase;
use crate::orders::order::{BANK_TRANSFER_GATEWAY, Order, OrderStatus};
use crate::privacy::erasure::RetentionCursor;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;
use crate::store::tables;

pub(crate) const DAY_MS: u64 = 86_400_000;

impl LedgerEntry<'_> {
    pub(crate) fn apply_document_command(&mut self, command: &DocumentCommand) -> CommandResult {
        match command {
            DocumentCommand::Issue(request) => self.issue_document(request),
            DocumentCommand::RestartSequence { venue, epoch } => {
                let rows = &mut self.tables.offices;
                let office = OfficeId::for_venue(*venue).0;
                let mut series = rows.one::<NumberSequence>(office, 0)?.unwrap_or_default();
                series.restarted_epoch = series.restarted_epoch.max(*epoch);
                rows.put_record(office, 0, &series)?;
                Ok(Outcome::Done)
            }
        }
    }

    /// Issues the difference between the order's documents and what it is worth.
    pub(crate) fn update_documents(&mut self, order: &Order) -> Result<(), FatalError> {
        if self.level < levels::TRANSACTIONS { self.bill_postings(order) } else { self.bill_charges(order) }
    }

    pub(crate) fn bill_charges(&mut self, order: &Order) -> Result<(), FatalError> {
        if order.details.is_some() || order.is_invoice() || order.is_paid_by_transfer() {
            self.update_unissued_invoice(order)?;
        }
        if is_plain_sale(order) && order.purchase.is_none() {
            return Ok(());
        }
        let Some(known) = read_order_documents(&*self.tables.offices, order.id)? else { return Ok(()) };
        let billable = amounts::charged_lines(order, &self.order_account(order)?, &known.tickets);
        if amounts::nonzero_by_rate(&billable) == amounts::nonzero_by_rate(&known.billed) {
            return Ok(());
        }
        if self.steps.awaits_conversion(self, order, &known)? {
            return Ok(());
        }
        self.amend_documents(order, OrderDocuments { follows_charges: true, ..known }, billable)
    }

    /// Returns whether no money of the order has moved since the upgrade, so that the journal still has the older amounts.
    pub(crate) fn awaits_conversion(
        &self,
        order: &Order,
        known: &OrderDocuments,
    ) -> Result<bool, FatalError> {
        Ok(!known.follows_charges
            && order.was_booked()
            && read_purchase(&*self.tables.offices, order)?.is_none())
    }

    /// Issues a credit note for the difference to `billable`. If the order is worth more than before, as after a late
    /// payment or a won dispute, issues another receipt or invoice.
    pub(crate) fn amend_documents(
        &mut self,
        order: &Order,
        mut known: OrderDocuments,
        billable: Vec<DocumentLine>,
    ) -> Result<(), FatalError> {
        let billed = amounts::total(&known.billed);
        let current = read_document(&*self.tables.offices, known.current)?;
        let details = self.details_of(current.number)?;
        let amendment = Document {
            kind: if amounts::total(&billable) <= billed { DocumentKind::CreditNote } else { current.kind },
            refers_to: Some(current.number),
            lines: amounts::difference(&known.billed, &billable),
            payment: self.payment_of(order)?,
            ..current
        };
        let number = self.store_document(order, &mut known, amendment, details)?;
        if billed == 0 {
            known.current = number;
        }
        known.billed = billable;
        self.save_order_documents(order.id, &known)
    }

    /// Returns whether one of the order's documents names a recipient and is within its legal period.
    pub(crate) fn must_keep_recipient(
        &self,
        order: OrderId,
        invoices_before_ms: u64,
    ) -> Result<bool, FatalError> {
        let known = read_order_documents(&*self.tables.offices, order)?;
        Ok(known.is_some_and(|known| known.must_keep_recipient(invoices_before_ms)))
    }

    /// Removes the recipient from all of an order's documents, or only from those of its former buyers.
    pub(crate) fn redact_documents(&mut self, order: OrderId, only_former: bool) -> Result<(), FatalError> {
        if !only_former {
            self.forget_unissued_invoice(order)?;
        }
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
    pub(crate) fn mark_former_buyers_documents(&mut self, order: OrderId) -> Result<(), FatalError> {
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
        let order = self.load_order_to_bill(request)?;
        if let Some(known) = read_order_documents(&*self.tables.offices, order.id)? {
            let current = read_document(&*self.tables.offices, known.current)?;
            if changes_recipient(request, &current) {
                let invoice = self.draft_replacement(&order, &known, current, request)?;
                self.replace_document(&order, known, invoice, None, MAX_CORRECTIONS)?;
            }
            return Ok(Outcome::Done);
        }
        if !order.can_have_documents() {
            return Err(Refusal::NotBooked.into());
        }
        let supplied_at_ms =
            self.inventory(order.performance)?.offer.terms.start_ms().unwrap_or(order.placed_at_ms);
        // All checks passed; no rejection past this point.
        let document = self.draft_first_document(&order, request, supplied_at_ms)?;
        self.store_first_document(&order, request, document, None)?;
        Ok(Outcome::Done)
    }

    /// Validates a request, and returns its order.
    pub(super) fn load_order_to_bill(&self, request: &DocumentRequest) -> Result<Order, ApplyError> {
        let order = self.load_order(request.order)?;
        self.check_sale_confirmed(&order)?;
        if request.billing_address.trim().chars().count() > MAX_ANSWER_CHARS {
            let words = format!("a billing address has at most {MAX_ANSWER_CHARS} characters");
            return Err(Refusal::Invalid(words).into());
        }
        if request.tickets.len() != order.tickets.len() {
            return Err(Refusal::Invalid("each ticket needs one label".to_owned()).into());
        }
        Ok(order)
    }

    /// Returns the document for the order as it was placed, without a number.
    pub(super) fn draft_first_document(
        &self,
        order: &Order,
        request: &DocumentRequest,
        supplied_at_ms: u64,
    ) -> Result<Document, FatalError> {
        let recipient = request.billing_address.trim();
        let at_checkout = order.details.as_ref().map_or("", |details| details.billing_address.as_str());
        let address = if recipient.is_empty() { at_checkout } else { recipient };
        let (kind, recipient) = if !address.is_empty() {
            (DocumentKind::Invoice, address.to_owned())
        } else if order.needs_invoice() {
            let donor = read_donor(&*self.tables.offices, order.id)?;
            (DocumentKind::Invoice, donor.map_or_else(|| order.buyer.name.clone(), |donor| donor.person.name))
        } else {
            (DocumentKind::Receipt, String::new())
        };
        Ok(Document {
            number: DocumentNumber { venue: 0, seller: 0, year: 0, epoch: 0, sequence: 0 },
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
            lines: amounts::original_lines(order, &request.tickets),
            payment: self.payment_of(order)?,
        })
    }

    /// Stores an order's first document, and a credit note if the order has been reduced.
    pub(super) fn store_first_document(
        &mut self,
        order: &Order,
        request: &DocumentRequest,
        document: Document,
        details: Option<DocumentDetails>,
    ) -> Result<(), FatalError> {
        self.forget_unissued_invoice(order.id)?;
        let mut known = self.steps.first_documents(request, &document);
        known.current = self.store_document(order, &mut known, document, details)?;
        self.save_order_documents(order.id, &known)?;
        self.update_documents(order)?;
        if known.named_at_ms.is_some() {
            self.revisit_for_retention(order)?;
        }
        Ok(())
    }

    /// Returns a document for everything that is billed, with the request's heading and its recipient, if it has one.
    pub(super) fn draft_replacement(
        &self,
        order: &Order,
        known: &OrderDocuments,
        current: Document,
        request: &DocumentRequest,
    ) -> Result<Document, FatalError> {
        let document = Document {
            refers_to: Some(current.number),
            heading: request.heading.clone(),
            lines: known.billed.clone(),
            payment: self.payment_of(order)?,
            ..current
        };
        Ok(match request.billing_address.trim() {
            "" => document,
            recipient => Document {
                kind: DocumentKind::Invoice,
                recipient: recipient.to_owned(),
                is_redacted: false,
                names_former_buyer: false,
                ..document
            },
        })
    }

    /// Credits everything that is billed, and issues `replacement`.
    pub(super) fn replace_document(
        &mut self,
        order: &Order,
        mut known: OrderDocuments,
        replacement: Document,
        details: Option<DocumentDetails>,
        corrections_max: u8,
    ) -> Result<(), ApplyError> {
        if known.billed.is_empty() {
            return Err(Refusal::NotBooked.into());
        }
        if known.corrections >= corrections_max {
            return Err(Refusal::HistoryFull.into());
        }
        // All checks passed; no rejection past this point.
        let credit_note = Document {
            kind: DocumentKind::CreditNote,
            refers_to: Some(known.current),
            lines: amounts::difference(&known.billed, &[]),
            payment: replacement.payment.clone(),
            ..read_document(&*self.tables.offices, known.current)?
        };
        let credited_details = self.details_of(known.current)?;
        self.store_document(order, &mut known, credit_note, credited_details)?;
        known.current = self.store_document(order, &mut known, replacement, details)?;
        known.corrections += 1;
        self.save_order_documents(order.id, &known)?;
        Ok(self.revisit_for_retention(order)?)
    }

    /// Dates the document, gives it the next number of its series and stores it. The caller must save `known`.
    fn store_document(
        &mut self,
        order: &Order,
        known: &mut OrderDocuments,
        mut document: Document,
        details: Option<DocumentDetails>,
    ) -> Result<DocumentNumber, FatalError> {
        document.heading.utc_offset_s = self.steps.utc_offset_s(self, order, &document, self.at.now_ms)?;
        let venue = document.order.partition();
        let organization = document.heading.organization;
        let office = OfficeId::for_venue(venue).0;
        let now_ms = self.at.now_ms;
        let mut series = self.tables.offices.one::<NumberSequence>(office, 0)?.unwrap_or_default();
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
        let start =
            DocumentNumber::sequence_start(venue, seller, epoch, now_ms, document.heading.utc_offset_s);
        let end = DocumentNumber { sequence: u32::MAX, ..start };
        let last = self.tables.offices.items_down_from::<Document>(office, end.key(), 1)?.pop();
        let count = last.map_or(0, |key| key.saturating_sub(start.key()));
        let number = DocumentNumber { sequence: count as u32 + 1, ..start };
        known.numbers.push(number);
        if !document.recipient.is_empty() {
            known.named_at_ms = Some(now_ms);
            // An invoice with a donation acknowledges its donor.
            document.names_former_buyer |= read_donor(&*self.tables.offices, order.id)?.is_some();
        }
        if let Some(details) = details {
            let details = self.add_payment_details(order, &document, details)?;
            self.tables.offices.put_record(office, number.key(), &details)?;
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
        let rows = &mut self.tables.offices;
        let scope = order.performance.0;
        if rows.one::<RetentionCursor>(scope, 0)?.is_some_and(|cursor| cursor.0 >= order.id) {
            rows.put_record(scope, 0, &RetentionCursor(OrderId(order.id.0.saturating_sub(1))))?;
        }
        Ok(())
    }

    fn payment_of(&self, order: &Order) -> Result<DocumentPayment, FatalError> {
        let payer = self.payer_of(order.clone())?;
        let amount_due = self.open_share(order)?;
        let method = if order.total == 0 { DocumentPaymentMethod::Free } else { payment_method(&payer) };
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
            payment.due_at_ms = self.steps.transfer_due_ms(self, &payer)?;
        }
        Ok(payment)
    }

    /// Returns the amount that the order's documents ask for. If a basket has one debt, its documents add up to that.
    fn open_share(&self, order: &Order) -> Result<i64, FatalError> {
        let is_shared = order.is_in_basket() && !order.has_own_invoice();
        let purchase = if is_shared { read_purchase(&*self.tables.offices, order)? } else { None };
        let Some(purchase) = purchase else { return Ok(order.open_amount()) };
        let mut open = purchase.accounts[0].receivable;
        for account in &purchase.accounts {
            let share = open.min(account.open().gross());
            if account.order == order.id {
                return Ok(share);
            }
            open -= share;
        }
        Ok(open)
    }

    pub(crate) fn transfer_due_ms(&self, order: &Order) -> Result<Option<u64>, FatalError> {
        Ok(order.transfer_due().map(|due| due.due_at_ms))
    }
}

impl DocumentRequest {
    /// Returns the record of an order's documents that starts with `document`.
    pub(crate) fn first_documents(&self, document: &Document) -> OrderDocuments {
        OrderDocuments {
            numbers: Vec::new(),
            current: document.number,
            tickets: self.tickets.clone(),
            billed: document.lines.clone(),
            corrections: 0,
            named_at_ms: None,
            follows_charges: true,
        }
    }
}

pub(super) fn changes_recipient(request: &DocumentRequest, current: &Document) -> bool {
    let recipient = request.billing_address.trim();
    !recipient.is_empty() && (recipient != current.recipient || current.names_former_buyer)
}

/// Returns whether nothing has reversed a part of the order, so that saving it needs no lookup of its documents.
pub(crate) fn is_plain_sale(order: &Order) -> bool {
    matches!(order.status, OrderStatus::AwaitingPayment | OrderStatus::Booked)
        && order.postings.iter().filter(|posting| posting.remark.is_none()).count() <= 1
        && order.choice.gateway != BANK_TRANSFER_GATEWAY
}

fn payment_method(order: &Order) -> DocumentPaymentMethod {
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
