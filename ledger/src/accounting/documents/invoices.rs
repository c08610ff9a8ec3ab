//! The content that documents have from feature level 15 on, and the check of invoices against article 226 of the VAT
//! Directive (2006/112/EC).

use marquee_schema::{Level, Stored};
use serde::Deserialize;

use super::{Document, DocumentNumber, DocumentRequest, InvoiceSettings, TaxDescription};
use crate::ids::{OfficeId, OrderId, OrganizationId};
use crate::levels;
use crate::money::Tender;
use crate::orders::order::Order;
use crate::pricing::{LineKind, Percent};
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::OfficeRows;

/// A [`DocumentRequest`] with the seller's settings. An automatic one is stored until its order is paid.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 5)]
pub struct InvoiceRequest {
    /// The reason for the request.
    pub mode: IssueMode,
    /// The order, its recipient and the catalog's facts.
    pub document: DocumentRequest,
    /// The seller's current settings.
    pub settings: InvoiceSettings,
    /// Whether the heading has the seller's legal name, and not a substitute.
    pub has_legal_name: bool,
    /// Whether the venue is in a member state of the EU.
    pub is_in_eu: bool,
    /// The seller's text for a donation at the order's performance. May be empty.
    #[stored(since = 22)]
    #[serde(default)]
    pub donation_note: String,
}

/// The reason for an [`InvoiceRequest`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum IssueMode {
    /// Issues the first document, or corrects its recipient.
    #[stored(since = 15)]
    Requested,
    /// Like `Requested`, but waits for a pending payment. It needs an empty billing address to do so.
    #[stored(since = 15)]
    Automatic,
    /// Staff replace the document if any of its content is outdated.
    #[stored(since = 15)]
    Reissue,
}

/// Required content that an invoice lacks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum MissingContent {
    /// The seller's legal name.
    #[stored(since = 15)]
    SellerName,
    /// The seller's street address.
    #[stored(since = 15)]
    SellerAddress,
    /// The seller's VAT or tax number.
    #[stored(since = 15)]
    SellerTaxNumber,
    /// The customer's name and street address.
    #[stored(since = 15)]
    BillingAddress,
    /// The reason why an amount has no tax.
    #[stored(since = 15)]
    TaxExemption,
}

/// An invoice that has no number yet, because it lacks required content.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 3)]
pub struct WaitingInvoice {
    /// The order to bill.
    pub order: OrderId,
    /// The seller.
    pub organization: OrganizationId,
    /// The result of the latest check.
    pub missing: Vec<MissingContent>,
}

/// More content of a [`Document`]. It never changes, and has no data of the buyer.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 5)]
pub struct DocumentDetails {
    /// The seller's descriptions of the order's tax rates.
    pub taxes: Vec<TaxDescription>,
    /// See [`InvoiceSettings::note`].
    pub note: String,
    /// The tenders that paid for the order, including those of the tickets that it replaced.
    pub tenders: Vec<Tender>,
    /// The time of the order's latest payment in Unix milliseconds, and the venue's UTC offset then, in seconds.
    pub paid_at: Option<(u64, i32)>,
    /// The venue's UTC offset at the due date, in seconds.
    pub due_utc_offset_s: i32,
    /// The amount that gift cards and passes paid, and the whole payment, which can include a basket's other orders.
    #[stored(since = 20)]
    #[serde(default)]
    pub card_part: Option<(i64, i64)>,
    /// The first order of the basket, if it has the debt. Its booking number is then the payment reference.
    #[stored(since = 21)]
    #[serde(default)]
    pub payer: Option<OrderId>,
    /// The [position](super::DocumentLine::position) of the order's donation.
    #[stored(since = 22)]
    #[serde(default)]
    pub donation_position: Option<u32>,
    /// The seller's text beside the donation. May be empty.
    #[stored(since = 22)]
    #[serde(default)]
    pub donation_note: String,
}

impl InvoiceRequest {
    /// Creates a request for a seller with a legal name, outside the EU.
    #[must_use]
    pub const fn new(mode: IssueMode, document: DocumentRequest, settings: InvoiceSettings) -> Self {
        Self { mode, document, settings, has_legal_name: true, is_in_eu: false, donation_note: String::new() }
    }

    /// Returns the seller's wording for a document of `order`.
    pub(crate) fn details(&self, order: &Order, level: Level) -> DocumentDetails {
        let mut taxes = self.settings.taxes.clone();
        taxes.retain(|tax| tax.rate.is_none() || order.lines().iter().any(|line| line.tax_rate == tax.rate));
        let mut details =
            DocumentDetails { taxes, note: self.settings.note.clone(), ..DocumentDetails::default() };
        let donation = (0..).zip(order.lines()).find(|(_position, line)| line.kind == LineKind::Donation);
        if let Some((position, _line)) = donation.filter(|_donation| level >= levels::DONATIONS) {
            details.donation_position = Some(position);
            details.donation_note.clone_from(&self.donation_note);
        }
        details
    }

    /// Checks the content that people must enter. The ledger supplies the rest.
    pub(crate) fn missing_content(
        &self,
        order: &Order,
        invoice: &Document,
        level: Level,
    ) -> Vec<MissingContent> {
        // A card is a means of payment, and the supply is taxed when it is spent.
        let sells_cards = order.is_card_sale() && level >= levels::CARD_INVOICES;
        let lacks_exemption = invoice.lines.iter().any(|line| {
            let ordered = order.lines().get(line.position as usize);
            // A donation pays for no supply, so it needs no exemption.
            line.net > 0
                && line.tax_rate.unwrap_or_default() == Percent(0)
                && ordered.is_none_or(|ordered| ordered.kind != LineKind::Donation)
                && TaxDescription::find(&self.settings.taxes, line.tax_rate)
                    .is_none_or(|tax| tax.exemption.is_empty())
        });
        let recipient_parts = invoice.recipient.split(['\n', ',']).filter(|part| !part.trim().is_empty());
        let checks = [
            (!self.has_legal_name, MissingContent::SellerName),
            (invoice.heading.street_address.is_empty(), MissingContent::SellerAddress),
            (invoice.heading.tax_number.is_empty(), MissingContent::SellerTaxNumber),
            (recipient_parts.count() < 2, MissingContent::BillingAddress),
            (lacks_exemption && !sells_cards, MissingContent::TaxExemption),
        ];
        checks.into_iter().filter_map(|(is_missing, content)| is_missing.then_some(content)).collect()
    }
}

impl MissingContent {
    /// Returns the stable name used in the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::SellerName => "seller_name",
            Self::SellerAddress => "seller_address",
            Self::SellerTaxNumber => "seller_tax_number",
            Self::BillingAddress => "billing_address",
            Self::TaxExemption => "tax_exemption",
        }
    }
}

impl Reader<'_> {
    /// Returns `None` for a document from below feature level 15, and for its amendments.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn document_details(&self, number: DocumentNumber) -> Result<Option<DocumentDetails>, FatalError> {
        self.read_office_record(OfficeId::for_venue(number.venue).0, number.key())
    }

    /// Returns the order's invoice if it waits for required content.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn waiting_invoice(&self, order: OrderId) -> Result<Option<WaitingInvoice>, FatalError> {
        self.read_office_record(OfficeId::for_venue(order.partition()).0, order.0)
    }

    /// Returns an organization's waiting invoices at a venue, oldest order first.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn waiting_invoices(
        &self,
        venue: u32,
        organization: OrganizationId,
    ) -> Result<Vec<WaitingInvoice>, FatalError> {
        let rows = self.with_office_table(|rows| rows.all::<WaitingInvoice>(OfficeId::for_venue(venue).0))?;
        Ok(rows
            .into_iter()
            .map(|(_order, waiting)| waiting)
            .filter(|waiting| waiting.organization == organization)
            .collect())
    }
}
