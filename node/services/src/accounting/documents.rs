//! Issuing and reading receipts, invoices and credit notes. See [`marquee_ledger::accounting::documents`].

use std::time::Duration;

use jiff::Timestamp;
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::accounting::documents::{
    Document, DocumentDetails, DocumentHeading, DocumentNumber, DocumentRequest, InvoiceRequest, IssueMode,
    MissingContent, TaxDescription, TicketLabel, WaitingInvoice,
};
use marquee_ledger::box_office::till::ReceiptEvent;
use marquee_ledger::command::{PaymentChoice, PricedSeat, SeatOrArea};
use marquee_ledger::orders::history::Actor;
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::pricing::LineKind;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{
    Command, FatalError, Order, OrderId, OrganizationId, Refusal, RequestKey, TillId, VenueId,
};
use marquee_replication::DivergenceStatus;
use marquee_texts::Locale;

use crate::catalog::hall::HallMap;
use crate::sales::{PerformanceDetails, SalesError, SalesService};

/// How often, and at which interval, a read checks whether the replicas have compared their states.
const COMPARISON_POLLS: u32 = 150;
const COMPARISON_POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The ISO 3166 codes of the EU's member states.
const EU_COUNTRIES: [&str; 27] = [
    "AT", "BE", "BG", "CY", "CZ", "DE", "DK", "EE", "ES", "FI", "FR", "GR", "HR", "HU", "IE", "IT", "LT",
    "LU", "LV", "MT", "NL", "PL", "PT", "RO", "SE", "SI", "SK",
];

impl SalesService {
    /// Issues the order's receipt or invoice unless it has one, and returns the one that is in force. A billing address
    /// makes it an invoice, and replaces a document with another recipient. This node must have the order's group.
    ///
    /// # Errors
    /// If the ledger rejects the command or does not respond.
    pub async fn issue_document(
        &self,
        order: OrderId,
        billing_address: Option<String>,
    ) -> Result<Document, SalesError> {
        let found = self.order_with_receipt(order)?.ok_or(Refusal::UnknownOrder)?;
        self.request_document(None, &found.order, billing_address.unwrap_or_default(), "").await?;
        let current = self.read_confirmed(order.partition(), |ledger| ledger.current_document(order)).await?;
        current.ok_or_else(incomplete_invoice)
    }

    /// Like [`issue_document`](Self::issue_document), for a client's request. `language` applies if the order has none.
    ///
    /// # Errors
    /// See [`issue_document`](Self::issue_document).
    #[compile_once]
    pub async fn request_document(
        &self,
        key: Option<RequestKey>,
        order: &Order,
        billing_address: String,
        language: &str,
    ) -> Result<(), SalesError> {
        let missing =
            self.request_invoice(key, IssueMode::Requested, order, billing_address, language).await?;
        if missing.is_empty() { Ok(()) } else { Err(incomplete_invoice()) }
    }

    /// Issues the invoice of a new order now, or once it is paid, so that the buyer sees it at once. The order stands if
    /// that fails, and the outbox retries.
    pub(crate) async fn invoice_new_order(&self, id: OrderId) {
        let issued = match self.order_with_receipt(id) {
            Ok(Some(found)) if found.order.awaits_transfer() || found.order.total > 0 => self
                .request_invoice(None, IssueMode::Automatic, &found.order, String::new(), "")
                .await
                .map(drop),
            Ok(_free_or_unknown) => Ok(()),
            Err(failure) => Err(failure.into()),
        };
        if let Err(error) = issued
            && !matches!(error, SalesError::Refused(Refusal::NotBooked))
        {
            tracing::warn!(order = %id, %error, "failed to issue an invoice; the buyer can request it on the booking page");
        }
    }

    /// Issues the automatic invoice of an order that [may need one](may_need_invoice), unless it exists or waits for
    /// content. Returns `false` if the caller must retry.
    #[compile_once]
    pub(crate) async fn ensure_invoice(&self, order: &Order) -> bool {
        let issued = match self.lacks_invoice(order) {
            Ok(true) => self.request_invoice(None, IssueMode::Automatic, order, String::new(), "").await,
            Ok(false) => return true,
            Err(failure) => Err(failure.into()),
        };
        let Err(error) = issued else { return true };
        // This node's catalog copy may not have the performance yet.
        let will_retry =
            matches!(error, SalesError::Failed(_) | SalesError::Refused(Refusal::UnknownPerformance));
        tracing::warn!(order = %order.id, %error, will_retry, "failed to issue an automatic invoice");
        !will_retry
    }

    fn lacks_invoice(&self, order: &Order) -> Result<bool, Failure> {
        let snapshot = self.0.replica.snapshot()?;
        let ledger = snapshot.ledger()?;
        if ledger.current_document(order.id)?.is_some() || ledger.waiting_invoice(order.id)?.is_some() {
            return Ok(false);
        }
        let replaced = match order.completed_replacement() {
            Some(replacement) => ledger.current_document(replacement.order)?,
            None => None,
        };
        Ok(order.needs_invoice() || replaced.is_some_and(|document| !document.recipient.is_empty()))
    }

    /// Issues the invoice for the sale on a receipt of the venue's own till. The sale stands if that fails.
    ///
    /// # Errors
    /// If the receipt cannot be read.
    #[compile_once]
    pub(crate) async fn invoice_till_sale(&self, till: TillId, number: u64) -> Result<(), Failure> {
        let receipt = self.0.replica.snapshot()?.ledger()?.till_receipt(till, number)?;
        if let Some(ReceiptEvent::Transacted { sold: Some(sold), .. }) =
            receipt.map(|(receipt, _annotations)| receipt.event)
        {
            self.invoice_new_order(sold.order).await;
        }
        Ok(())
    }

    /// Submits a request. Returns the missing content if the ledger rejects it as incomplete.
    #[compile_once]
    pub(super) async fn request_invoice(
        &self,
        key: Option<RequestKey>,
        mode: IssueMode,
        order: &Order,
        billing_address: String,
        language: &str,
    ) -> Result<Vec<MissingContent>, SalesError> {
        let details =
            self.performance_details_or_draft(order.performance).ok_or(Refusal::UnknownPerformance)?;
        let hall = self.seat_map(&details.performance)?;
        let document = DocumentRequest {
            order: order.id,
            billing_address,
            heading: self.document_heading(order, &details, language),
            tickets: order.tickets.iter().map(|ticket| label_ticket(&details, &hall, ticket.place)).collect(),
        };
        let (settings, has_legal_name) = {
            let catalog = self.0.replica.catalog_cache().read();
            let seller = document.heading.organization;
            let has_legal_name = catalog
                .organizations()
                .get(seller)
                .is_some_and(|record| !record.profile.legal_name.is_empty());
            (catalog.organizations().supplement(seller).invoicing.clone(), has_legal_name)
        };
        let mut request = InvoiceRequest::new(mode, document, settings);
        request.has_legal_name = has_legal_name;
        request.donation_note = self.donation_note(order);
        request.is_in_eu = EU_COUNTRIES.contains(&details.venue.facts.country.as_str());
        match self.0.replica.submit(key, Command::Invoice(Box::new(request))).await?.result {
            Ok(_done) => Ok(Vec::new()),
            Err(Refusal::IncompleteInvoice(missing)) => Ok(missing),
            Err(refusal) => Err(refusal.into()),
        }
    }

    /// Returns the seller's text for the cause of an order's donation, even if the performance now collects for another one.
    /// It is empty if the order has no donation.
    #[must_use]
    pub fn donation_note(&self, order: &Order) -> String {
        let donation = order.lines().iter().find(|line| line.kind == LineKind::Donation);
        let Some(donation) = donation else { return String::new() };
        let catalog = self.0.replica.catalog_cache().read();
        let supplement = catalog.performance_supplement(order.performance);
        let is_current = catalog.performance_or_draft(order.performance).is_some_and(|performance| {
            performance.sale.rules().donation.as_ref().is_some_and(|cause| cause.name == donation.name)
        });
        if is_current {
            return supplement.donation_note.clone();
        }
        let former = supplement.former_causes.iter().find(|(cause, _note)| *cause == donation.name);
        former.map(|(_cause, note)| note.clone()).unwrap_or_default()
    }

    /// Returns the descriptions that a performance's seller has given its tax rates.
    #[must_use]
    pub fn tax_descriptions(&self, details: &PerformanceDetails) -> Vec<TaxDescription> {
        let seller = OrganizationId::from_owner(details.event.stamp.owner);
        self.0.replica.catalog_cache().read().organizations().supplement(seller).invoicing.taxes.clone()
    }

    /// See [`Reader::document_details`].
    ///
    /// # Errors
    /// If storage fails or the venue is moving to another group.
    pub fn document_details(&self, number: DocumentNumber) -> Result<Option<DocumentDetails>, Failure> {
        Ok(self.venue_snapshot(number.venue)?.ledger()?.document_details(number)?)
    }

    /// See [`Reader::waiting_invoice`].
    ///
    /// # Errors
    /// If storage fails or the venue is moving to another group.
    pub fn waiting_invoice(&self, order: OrderId) -> Result<Option<WaitingInvoice>, Failure> {
        Ok(self.venue_snapshot(order.partition())?.ledger()?.waiting_invoice(order)?)
    }

    pub(super) fn waiting_invoices(
        &self,
        venue: VenueId,
        organization: OrganizationId,
    ) -> Result<Vec<WaitingInvoice>, Failure> {
        Ok(self
            .venue_snapshot(venue.partition())?
            .ledger()?
            .waiting_invoices(venue.partition(), organization)?)
    }

    /// Returns an order's documents, oldest first, without waiting for other replicas. Use it only to link to them.
    ///
    /// # Errors
    /// If storage fails or the venue is moving to another group.
    pub fn unconfirmed_documents(&self, order: OrderId) -> Result<Vec<Document>, Failure> {
        let snapshot = self.venue_snapshot(order.partition())?;
        let documents = snapshot.ledger()?.order_documents(order)?;
        Ok(documents)
    }

    /// Returns an order's documents, oldest first.
    ///
    /// # Errors
    /// If storage fails, the venue is moving to another group, or the replicas do not confirm the state.
    pub async fn order_documents(&self, order: OrderId) -> Result<Vec<Document>, Failure> {
        self.read_confirmed(order.partition(), |ledger| ledger.order_documents(order)).await
    }

    /// See [`Reader::venue_documents`].
    ///
    /// # Errors
    /// See [`order_documents`](Self::order_documents).
    pub async fn venue_documents(
        &self,
        venue: VenueId,
        organization: OrganizationId,
        year: Option<u16>,
        after: Option<DocumentNumber>,
        limit: usize,
    ) -> Result<Vec<Document>, Failure> {
        let venue = venue.partition();
        let selling = self.clone();
        let read = tokio::task::spawn_blocking(move || {
            selling.read_with_index(venue, |ledger| {
                ledger.venue_documents(venue, organization, year, after, limit)
            })
        });
        let (documents, index) = read.await.map_err(|_stopped| Failure::Stopping)??;
        self.wait_for_confirmation(venue, index).await?;
        Ok(documents)
    }

    /// Reads the ledger, and returns once a majority of the voters has the same state. A diverged replica must not hand
    /// out a document, because the others may give its number to a different one.
    async fn read_confirmed<T>(
        &self,
        venue: u32,
        read: impl FnOnce(&Reader<'_>) -> Result<T, FatalError>,
    ) -> Result<T, Failure> {
        let (found, index) = self.read_with_index(venue, read)?;
        self.wait_for_confirmation(venue, index).await?;
        Ok(found)
    }

    /// Also returns the log index of the ledger's last change.
    fn read_with_index<T>(
        &self,
        venue: u32,
        read: impl FnOnce(&Reader<'_>) -> Result<T, FatalError>,
    ) -> Result<(T, u64), Failure> {
        let snapshot = self.venue_snapshot(venue)?;
        let ledger = snapshot.ledger()?;
        Ok((read(&ledger)?, ledger.chain_head()?.map_or(0, |head| head.index)))
    }

    async fn wait_for_confirmation(&self, venue: u32, index: u64) -> Result<(), Failure> {
        for _poll in 0..COMPARISON_POLLS {
            let status = self.0.replica.group().metrics().standing;
            let DivergenceStatus::Agrees { upto } = status else { break };
            // Only a sole voter serves without having compared anything.
            if upto == 0 || upto >= index {
                return Ok(());
            }
            tokio::time::sleep(COMPARISON_POLL_INTERVAL).await;
        }
        tracing::warn!(
            venue,
            index,
            "failed to return documents: the replicas have not confirmed this state"
        );
        Err(Failure::Overloaded)
    }

    fn document_heading(
        &self,
        order: &Order,
        details: &PerformanceDetails,
        language: &str,
    ) -> DocumentHeading {
        let organization = OrganizationId::from_owner(details.event.stamp.owner);
        let seller = self.legal_seller(details, Some(order));
        let venue = &details.venue.facts;
        let offset_at = |at_ms: u64| {
            let at = i64::try_from(at_ms).ok().and_then(|at_ms| Timestamp::from_millisecond(at_ms).ok());
            at.map_or(0, |at| details.zone.to_offset(at).seconds())
        };
        let language = if order.buyer.language.is_empty() { language } else { order.buyer.language.as_str() };
        DocumentHeading {
            organization,
            // A document has the legal name on its day of issue, so that reissuing it can correct the name.
            seller: self.seller_legal_name(details.event.id).unwrap_or(seller.name),
            street_address: seller.street_address,
            tax_number: seller.tax_number,
            event: details.event.facts.title.clone(),
            venue: format!("{}, {}", venue.name, venue.city),
            // Documents exist only in the complete languages.
            language: Locale::closest(language).language().tag().to_owned(),
            utc_offset_s: offset_at(self.0.replica.now_ms()),
            supply_utc_offset_s: offset_at(details.supplied_at_ms(order)),
        }
    }
}

/// Rules out an automatic invoice without reading storage. A reseller bills its own customers.
pub(crate) fn may_need_invoice(order: &Order) -> bool {
    (order.needs_invoice() || order.completed_replacement().is_some())
        && order.total > 0
        && (order.status == OrderStatus::Booked || order.awaits_transfer())
        && !matches!(order.sold_by(), Some(Actor::Reseller(_)))
}

pub(crate) fn has_billing_address(payment: &PaymentChoice) -> bool {
    payment.checkout.as_ref().is_some_and(|checkout| !checkout.billing_address.trim().is_empty())
}

fn incomplete_invoice() -> SalesError {
    Refusal::Invalid("the invoice lacks required content".to_owned()).into()
}

fn label_ticket(details: &PerformanceDetails, hall: &HallMap, priced: PricedSeat) -> TicketLabel {
    let place = match priced.place {
        SeatOrArea::Seat(seat) => hall.seat(seat).map(|seat| [seat.section, seat.row, seat.number]),
        SeatOrArea::Area(area) => hall.area(area).map(|(area, _section)| [area.name.as_str(), "", ""]),
    };
    let [section, row, seat] = place.unwrap_or_default().map(str::to_owned);
    let concession = details.performance.sale.concessions.get(usize::from(priced.concession));
    TicketLabel { concession: concession.cloned().unwrap_or_default(), section, row, seat }
}
