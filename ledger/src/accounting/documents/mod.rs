//! Receipts, invoices and credit notes.
//!
//! An order's first document is issued on request, so a plain purchase stores none. From then on, whenever the order is
//! saved, the ledger compares what its documents bill with what the order is worth, and issues the difference in the
//! same commit. A document gets its [number](DocumentNumber) in the commit that stores it. Its content never changes,
//! except that an [erasure](crate::privacy::erasure) removes the recipient after the legal period.
//!
//! **Invariants**, which the [audit](crate::audit) checks: each number sequence is consecutive, and an order's
//! documents sum to its [charges](crate::money::OrderAccount) at each tax rate, or below feature level 15 to its
//! `Order::billable_amount`.

pub(crate) mod amounts;
mod invoices;
mod number;
mod settings;

use marquee_schema::Stored;
use serde::Deserialize;

pub use self::invoices::{DocumentDetails, InvoiceRequest, IssueMode, MissingContent, WaitingInvoice};
pub use self::number::DocumentNumber;
pub use self::settings::{BankDetails, InvoiceSettings, TaxDescription};
use crate::ids::{OfficeId, OrderId, OrganizationId};
use crate::money::currency::Currency;
use crate::orders::order::{Order, OrderStatus};
use crate::pricing::{Percent, TaxTotal};
use crate::privacy::erasure::ErasureObstacle;
use crate::recovery::rollback::office_partitions;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::OfficeRows;

/// Maximum number of times that the recipient of an order's documents can be corrected.
pub const MAX_CORRECTIONS: u8 = 10;

/// An operation on a venue's documents.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum DocumentCommand {
    /// Issues an order's first document, or corrects its recipient. Otherwise it has no effect.
    #[stored(since = 12)]
    Issue(Box<DocumentRequest>),
    /// Starts new series after the repair of a diverged replica, which is not a [rollback](crate::recovery::rollback).
    /// Idempotent.
    #[stored(since = 12, fields = 2)]
    #[serde(rename = "RestartSeries")]
    RestartSequence {
        /// The venue's number.
        venue: u32,
        /// Time of the diverged state's last entry, in Unix milliseconds.
        epoch: u64,
    },
}

/// A request for a document, with the facts that the ledger does not have.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 4)]
pub struct DocumentRequest {
    /// The order to bill.
    pub order: OrderId,
    /// The invoice's recipient as lines of text, or empty for the one that the order has.
    pub billing_address: String,
    /// The seller and the subject of the sale.
    pub heading: DocumentHeading,
    /// One label for each of the order's tickets.
    pub tickets: Vec<TicketLabel>,
}

/// The catalog's part of a document. A credit note copies it from the document that it refers to.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 9)]
pub struct DocumentHeading {
    /// The organization whose series numbers the document.
    pub organization: OrganizationId,
    /// The seller's legal name.
    pub seller: String,
    /// The seller's street address. May be empty or have several lines.
    pub street_address: String,
    /// The seller's tax number. May be empty.
    pub tax_number: String,
    /// The event's title.
    pub event: String,
    /// The venue's name and city.
    pub venue: String,
    /// The language of the PDF, as a BCP 47 tag.
    pub language: String,
    /// The venue's UTC offset in seconds. It determines the date and year of issue. From feature level 15 on, the
    /// ledger sets it for each document from the [venue's offsets](crate::SalesTotals::clock).
    pub utc_offset_s: i32,
    /// The venue's UTC offset at the start of the performance, in seconds.
    pub supply_utc_offset_s: i32,
}

/// The description of a ticket.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 4)]
pub struct TicketLabel {
    /// The key of the ticket type, such as `adult`.
    pub concession: String,
    /// The name of the section or area.
    pub section: String,
    /// The row's label; empty in an area.
    pub row: String,
    /// The seat's label; empty in an area.
    pub seat: String,
}

/// A receipt, invoice or credit note.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 14)]
pub struct Document {
    /// The number, which no other document has.
    pub number: DocumentNumber,
    /// The type of document.
    pub kind: DocumentKind,
    /// The billed order.
    pub order: OrderId,
    /// Time of issue, in Unix milliseconds.
    pub issued_at_ms: u64,
    /// The receipt or invoice that this document amends or replaces.
    pub refers_to: Option<DocumentNumber>,
    /// The seller and the subject of the sale.
    pub heading: DocumentHeading,
    /// The recipient as lines of text. Empty for a receipt and its credit notes, and after an erasure.
    pub recipient: String,
    /// Whether an erasure removed the recipient.
    pub is_redacted: bool,
    /// Whether staff changed the order's e-mail address after the recipient was entered. Only staff may read such a
    /// document through its order.
    pub names_former_buyer: bool,
    /// The start of the performance, in Unix milliseconds.
    pub supplied_at_ms: u64,
    /// Currency of all amounts.
    pub currency: Currency,
    /// `false` for an order from before feature level 12. Its lines have their whole amount as `net`.
    pub is_tax_recorded: bool,
    /// The billed items. Credits are negative.
    pub lines: Vec<DocumentLine>,
    /// The order's payment at the time of issue.
    pub payment: DocumentPayment,
}

/// The type of a [`Document`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum DocumentKind {
    /// Proof of a paid sale. It names no customer.
    #[stored(since = 12)]
    Receipt,
    /// A bill to a named recipient, paid or not.
    #[stored(since = 12)]
    Invoice,
    /// A reduction of a receipt or invoice.
    #[stored(since = 12)]
    CreditNote,
}

/// One item of a document. Amounts are in minor units, after discounts.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 5)]
pub struct DocumentLine {
    /// With the tax rate, identifies the item across an order's documents.
    pub position: u32,
    /// The billed item.
    pub item: DocumentItem,
    /// `None` if no tax applies.
    pub tax_rate: Option<Percent>,
    /// The amount without tax.
    pub net: i64,
    /// The tax amount.
    pub tax: i64,
}

/// The item that a [`DocumentLine`] bills.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum DocumentItem {
    /// One ticket.
    #[stored(since = 12)]
    Ticket(TicketLabel),
    /// A fee, add-on or donation.
    #[stored(since = 12, fields = 2)]
    Extra {
        /// The organizer's name for it.
        name: String,
        /// Number of units.
        quantity: u16,
    },
    /// The part of canceled items that the seller keeps.
    #[stored(since = 12)]
    Retained,
    /// Refunds that canceled no ticket.
    #[stored(since = 12)]
    Goodwill,
}

/// The method and state of an order's payment.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 4)]
pub struct DocumentPayment {
    /// The way in which the buyer pays.
    pub method: DocumentPaymentMethod,
    /// The unpaid amount of the whole order, in minor units.
    pub amount_due: i64,
    /// The deadline for that amount in Unix milliseconds, if there is one.
    pub due_at_ms: Option<u64>,
    /// The seller's bank details, if an amount is due and the performance has any.
    pub bank_details: String,
}

/// The payment method that a document states.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum DocumentPaymentMethod {
    /// The order costs nothing.
    #[stored(since = 12)]
    Free,
    /// Through the payment gateway.
    #[stored(since = 12)]
    Online,
    /// By bank transfer, in advance or on invoice.
    #[stored(since = 12)]
    BankTransfer,
    /// In cash at a till.
    #[stored(since = 12)]
    Cash,
    /// By card at a till.
    #[stored(since = 12)]
    Card,
    /// Split between several methods at a till, or collected by a reseller.
    #[stored(since = 12)]
    BoxOffice,
    /// Entirely with the credit of exchanged tickets.
    #[stored(since = 12)]
    ExchangeCredit,
}

/// The state of an order that has documents.
#[derive(Stored, Deserialize)]
#[stored(since = 12, fields = 6)]
pub(crate) struct OrderDocuments {
    /// In order of issue.
    pub(crate) numbers: Vec<DocumentNumber>,
    /// The receipt or invoice that later documents refer to.
    pub(crate) current: DocumentNumber,
    pub(crate) tickets: Vec<TicketLabel>,
    /// The sum of all documents.
    pub(crate) billed: Vec<DocumentLine>,
    pub(crate) corrections: u8,
    /// Time of issue of the latest document that still names a recipient.
    pub(crate) named_at_ms: Option<u64>,
    /// Whether `billed` equals the order's charges at each tax rate. Older documents may only have the right total.
    #[stored(since = 15)]
    #[serde(default)]
    pub(crate) follows_charges: bool,
}

/// The state of a venue's series. The last number of a series is the last key among its documents.
#[derive(Default, Stored, Deserialize)]
#[stored(since = 12, fields = 2)]
pub(crate) struct NumberSequence {
    /// The organization at index `i` has the seller number `i + 1`.
    pub(crate) sellers: Vec<OrganizationId>,
    /// The highest epoch of a [`DocumentCommand::RestartSequence`], or 0.
    pub(crate) restarted_epoch: u64,
}

impl DocumentCommand {
    /// Returns the number of the venue that the command concerns.
    #[must_use]
    pub fn partition(&self) -> u32 {
        match self {
            Self::Issue(request) => request.order.partition(),
            Self::RestartSequence { venue, .. } => *venue,
        }
    }
}

impl Document {
    /// Returns the sum of the lines including tax. It is negative for a credit note.
    #[must_use]
    pub fn total(&self) -> i64 {
        amounts::total(&self.lines)
    }

    /// Sums the lines by tax rate, in ascending order of the rates.
    #[must_use]
    pub fn tax_totals(&self) -> Vec<TaxTotal> {
        amounts::by_rate(&self.lines)
    }
}

impl DocumentKind {
    /// Returns the stable name used in the API and in exports.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Receipt => "receipt",
            Self::Invoice => "invoice",
            Self::CreditNote => "credit_note",
        }
    }
}

impl DocumentPaymentMethod {
    /// Returns the stable name used in the API and in exports.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Free => "free",
            Self::Online => "online",
            Self::BankTransfer => "bank_transfer",
            Self::Cash => "cash",
            Self::Card => "card",
            Self::BoxOffice => "box_office",
            Self::ExchangeCredit => "exchange_credit",
        }
    }
}

impl NumberSequence {
    pub(crate) fn seller_number(&self, organization: OrganizationId) -> Option<u32> {
        (1..).zip(&self.sellers).find(|(_number, known)| **known == organization).map(|found| found.0)
    }
}

impl OrderDocuments {
    /// See [`Erasure::invoices_before_ms`](crate::privacy::erasure::Erasure::invoices_before_ms).
    pub(crate) fn must_keep_recipient(&self, invoices_before_ms: u64) -> bool {
        self.named_at_ms.is_some_and(|at_ms| at_ms >= invoices_before_ms)
    }
}

impl Order {
    /// Returns whether a first document can be issued: the order was booked, or awaits a bank transfer. The other
    /// system has already billed an imported order.
    #[must_use]
    pub fn can_have_documents(&self) -> bool {
        (matches!(self.status, OrderStatus::Booked | OrderStatus::Cancelled) || self.awaits_transfer())
            && !self.is_imported()
    }

    /// Returns whether the first document is an invoice even if its request has no billing address.
    #[must_use]
    pub fn needs_invoice(&self) -> bool {
        self.details.as_ref().is_some_and(|details| !details.billing_address.is_empty())
            || self.is_invoice()
            || self.is_on_invoice()
            || self.awaits_transfer()
    }
}

pub(crate) fn read_document(rows: &impl OfficeRows, number: DocumentNumber) -> Result<Document, FatalError> {
    rows.one(OfficeId::for_venue(number.venue).0, number.key())?
        .ok_or_else(|| FatalError::contradiction(format!("document {number} is missing")))
}

pub(crate) fn read_order_documents(
    rows: &impl OfficeRows,
    order: OrderId,
) -> Result<Option<OrderDocuments>, FatalError> {
    rows.one(OfficeId::for_venue(order.partition()).0, order.0)
}

impl Reader<'_> {
    /// Returns an order's documents, oldest first.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn order_documents(&self, order: OrderId) -> Result<Vec<Document>, FatalError> {
        self.with_office_table(|rows| {
            let numbers = read_order_documents(rows, order)?.map_or_else(Vec::new, |known| known.numbers);
            numbers.into_iter().map(|number| read_document(rows, number)).collect()
        })
    }

    /// Returns the order that a document bills, or `None` if no document has this number.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn order_of_document(&self, number: DocumentNumber) -> Result<Option<OrderId>, FatalError> {
        let document =
            self.read_office_record::<Document>(OfficeId::for_venue(number.venue).0, number.key())?;
        Ok(document.filter(|document| document.number == number).map(|document| document.order))
    }

    /// Returns the receipt or invoice that an order's next credit note would refer to.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn current_document(&self, order: OrderId) -> Result<Option<Document>, FatalError> {
        self.with_office_table(|rows| {
            read_order_documents(rows, order)?.map(|known| read_document(rows, known.current)).transpose()
        })
    }

    /// Returns up to `limit` of an organization's documents at a venue, ordered by number and starting after `after`.
    /// With `year`, returns only those of that year.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn venue_documents(
        &self,
        venue: u32,
        organization: OrganizationId,
        year: Option<u16>,
        after: Option<DocumentNumber>,
        limit: usize,
    ) -> Result<Vec<Document>, FatalError> {
        let office = OfficeId::for_venue(venue).0;
        let series = self.read_office_record::<NumberSequence>(office, 0)?;
        let Some(seller) = series.and_then(|series| series.seller_number(organization)) else {
            return Ok(Vec::new());
        };
        let start = DocumentNumber { venue, seller, year: year.unwrap_or(0), epoch: 0, sequence: 0 };
        let first = start.key().max(after.map_or(0, |after| after.key().saturating_add(1)));
        let rows = self.with_office_table(|rows| rows.some::<Document>(office, first, limit))?;
        let is_wanted = |document: &Document| {
            document.number.seller == seller && year.is_none_or(|year| document.number.year == year)
        };
        Ok(rows.into_iter().map(|(_key, document)| document).take_while(is_wanted).collect())
    }

    /// Returns the venues that have documents and that this group sells.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn venues_with_documents(&self) -> Result<Vec<u32>, FatalError> {
        let mut venues = Vec::new();
        for venue in self.with_office_table(office_partitions)? {
            if self.read_office_record::<NumberSequence>(OfficeId::for_venue(venue).0, 0)?.is_some()
                && self.migration_state(venue)?.is_selling()
            {
                venues.push(venue);
            }
        }
        Ok(venues)
    }

    /// Like [`Order::erasure_obstacle`], but also considers the order's documents.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn erasure_obstacle(
        &self,
        order: &Order,
        invoices_before_ms: u64,
    ) -> Result<Option<ErasureObstacle>, FatalError> {
        let documents = self.with_office_table(|rows| read_order_documents(rows, order.id))?;
        if documents.is_some_and(|known| known.must_keep_recipient(invoices_before_ms)) {
            return Ok(Some(ErasureObstacle::Invoice));
        }
        Ok(order.erasure_obstacle(invoices_before_ms))
    }
}
