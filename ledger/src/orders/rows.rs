//! The rows that go with an order when another history's version of it is adopted.
//!
//! Saving the order counts its sales figures again. Issued documents and a till's open card payments belong to a number
//! series or a till session that the adopting ledger lacks, so they stay behind.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::accounting::documents::{InvoiceRequest, WaitingInvoice};
use crate::accounting::donors::Donor;
use crate::box_office::till_tax::{RefundTax, TaxShares};
use crate::customers::Customer;
use crate::customers::contact::ContactDetails;
use crate::customers::identity::CustomerRows;
use crate::gift_cards::Card;
use crate::ids::{OfficeId, OrderId};
use crate::imports::records::OrderOrigin;
use crate::orders::answers::AnswerChange;
use crate::orders::order::RefundId;
use crate::orders::supplement::OrderSupplement;
use crate::payments::bank_transfer::{PaymentEvent, PaymentEvents};
use crate::pricing::promo_codes::ReturnedUses;
use crate::recovery::lost_payments::{PurchaseHistory, TaskHistories};
use crate::reports::campaigns::Campaign;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::tickets::attendees::Attendees;

/// The records that a ledger stores beside an order. A plain order has the default value.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 6)]
pub struct OrderRows {
    /// The indices of the tickets whose promo code uses were returned.
    pub(crate) returned_uses: Vec<u8>,
    pub(crate) refund_tax: Vec<(RefundId, TaxShares)>,
    pub(crate) payment_events: Vec<PaymentEvent>,
    /// A refund in flight must repeat its request exactly, or the gateway rejects its idempotency key.
    pub(crate) task_histories: Vec<(Option<RefundId>, PurchaseHistory)>,
    pub(crate) invoice_request: Option<InvoiceRequest>,
    pub(crate) waiting_invoice: Option<WaitingInvoice>,
    /// See [`ReturnedUses::budget_shares`].
    #[stored(since = 16)]
    #[serde(default)]
    pub(crate) budget_shares: Vec<i64>,
    /// Without their reasons, which the adopting history may have erased.
    #[stored(since = 17)]
    #[serde(default)]
    pub(crate) answer_changes: Vec<AnswerChange>,
    /// Without its term and content, which the adopting history may have erased.
    #[stored(since = 18)]
    #[serde(default)]
    pub(crate) campaign: Option<Campaign>,
    #[stored(since = 18)]
    #[serde(default)]
    pub(crate) origin: Option<OrderOrigin>,
    #[stored(since = 20)]
    #[serde(default)]
    #[serde(rename = "extension")]
    pub(crate) supplement: OrderSupplement,
    /// The cards that the order funded.
    #[stored(since = 20)]
    #[serde(default)]
    pub(crate) cards: Vec<Card>,
    /// Apart from `supplement`, because the adopting history may have erased or replaced the buyer.
    #[stored(since = 21)]
    #[serde(default)]
    pub(crate) contact: ContactDetails,
    /// Apart from `supplement` for the same reason.
    #[stored(since = 22)]
    #[serde(default)]
    pub(crate) attendees: Attendees,
    #[stored(since = 22)]
    #[serde(default)]
    pub(crate) customer: Option<Box<Customer>>,
    /// Apart from `supplement`, like `contact`.
    #[stored(since = 23)]
    #[serde(default)]
    pub(crate) payer_contact: ContactDetails,
    #[stored(since = 23)]
    #[serde(default)]
    pub(crate) donor: Option<Donor>,
}

impl Reader<'_> {
    /// Returns the rows that an adoption of the order needs.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn order_rows(&self, id: OrderId) -> Result<OrderRows, FatalError> {
        let office = OfficeId::for_venue(id.partition()).0;
        let returned: ReturnedUses = self.read_office_record(office, id.0)?.unwrap_or_default();
        let mut answer_changes = self.answer_changes(id)?;
        answer_changes.iter_mut().for_each(|change| change.reason.clear());
        let funded = self.order(id)?.map(|order| self.cards_of_purchase(&order, 0)).transpose()?;
        let cards = funded.into_iter().flatten().map(|state| state.card);
        let supplement = self.stored_supplement(id)?;
        Ok(OrderRows {
            cards: cards.filter(|card| card.order == Some(id)).collect(),
            answer_changes,
            customer: self.customer_to_adopt(id)?,
            donor: self.donor(id)?,
            contact: supplement.contact.clone(),
            payer_contact: supplement.payer_contact.clone(),
            attendees: supplement.attendees.clone(),
            supplement: supplement.for_adoption(),
            campaign: self.order_campaign(id)?.map(Campaign::without_details),
            returned_uses: returned.tickets,
            origin: self.read_office_record(office, id.0)?,
            budget_shares: returned.budget_shares,
            refund_tax: self.read_office_record::<RefundTax>(office, id.0)?.unwrap_or_default().0,
            payment_events: self.read_office_record::<PaymentEvents>(office, id.0)?.unwrap_or_default().0,
            task_histories: self.read_office_record::<TaskHistories>(office, id.0)?.unwrap_or_default().0,
            invoice_request: self.read_office_record(office, id.0)?,
            waiting_invoice: self.read_office_record(office, id.0)?,
        })
    }
}
