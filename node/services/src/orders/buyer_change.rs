//! Staff correct an order's buyer, or hand the order over to another person.

use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_ledger::command::{BuyerChange, Secret};
use marquee_ledger::customers::is_same_text;
use marquee_ledger::orders::buyer_change::BuyerChangeKind;
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::{Order, OrderId, RequestKey, levels};
use marquee_state::organizations::Permission;

use super::access::{ActingAs, authorize_order};
use super::queries::order_list::OrderFilter;
use crate::box_office::{office_level, read_ledger};
use crate::messaging::email_preferences::copy_seller_opt_outs;
use crate::sales::input::{validate_contact, validate_required_reason};
use crate::{Problem, RequestContext};

/// The number of orders with the old e-mail address among which a correction looks for the buyer's other purchases.
const SEARCHED_ORDERS_MAX: usize = 200;

/// A change of an order's buyer by staff. Fields that are `None` keep their values.
pub struct BuyerEdit {
    /// The name on the tickets.
    pub name: Option<String>,
    /// The e-mail address that receives the tickets.
    pub email: Option<String>,
    /// Whether the order goes to another person. `Some(true)` also detaches it from the buyer's account. Defaults to
    /// [`suggests_handover`](Self::suggests_handover).
    pub is_handover: Option<bool>,
    /// Whether to detach the order from the buyer's account.
    pub leaves_account: bool,
    /// The required reason, for the order's history.
    pub reason: String,
}

/// Data that a change of buyer takes from an order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum BuyerData {
    /// The answer to the checkout question with this label.
    Answer(String),
    /// The billing address from the checkout.
    BillingAddress,
    /// The new buyer's access to the invoices that were issued. Staff keep theirs.
    Invoices,
    /// The names on the tickets.
    Attendees,
    /// The customer's phone number.
    Phone,
    /// The customer's postal address.
    PostalAddress,
    /// The staff note about the customer.
    Note,
    /// The consent to marketing.
    Consent,
}

impl BuyerEdit {
    /// Returns whether changing the buyer from `former` to `buyer` looks like a change of person.
    #[must_use]
    pub fn suggests_handover(&self, former: &Buyer, buyer: &Buyer) -> bool {
        self.leaves_account
            || !(is_same_text(&former.name, &buyer.name) || is_same_text(&former.email, &buyer.email))
    }

    /// Validates the edit, and returns its command. `secret` becomes the order's token.
    ///
    /// # Errors
    /// `invalid` with a pointer to the field.
    pub fn validate(
        &self,
        context: &RequestContext,
        order: &Order,
        secret: Secret,
    ) -> Result<BuyerChange, Problem> {
        let former = &order.buyer;
        let reason = validate_required_reason(&self.reason)?;
        let name = self.name.clone().unwrap_or_else(|| former.name.clone());
        let account =
            former.account.filter(|_account| !self.leaves_account && self.is_handover != Some(true));
        // Deleting an account clears the buyer's language, so fall back to English.
        let language = if former.language.is_empty() { "en".to_owned() } else { former.language.clone() };
        let typed = validate_contact(self.email.as_ref().unwrap_or(&former.email), Some(name))?;
        let buyer = Buyer { account, language, ..typed };
        let is_handover = if has_handovers(context.replica(), order) {
            Some(self.is_handover.unwrap_or_else(|| self.suggests_handover(former, &buyer)))
        } else {
            // The group takes every new e-mail address for a handover. Any other choice gets `update-unfinished`.
            self.is_handover.filter(|is_handover| *is_handover == is_same_text(&former.email, &buyer.email))
        };
        let kind = is_handover.map(|is_handover| {
            if is_handover { BuyerChangeKind::Handover } else { BuyerChangeKind::CORRECTION }
        });
        Ok(BuyerChange { order: order.id, buyer, secret, reason, by: context.account_id(), kind })
    }
}

/// Changes an order's buyer and e-mails the tickets. `secret` becomes the order's token.
///
/// # Errors
/// If the caller is not authorized, the input is invalid, or the ledger rejects the change.
#[compile_once]
pub async fn change_buyer(
    context: &RequestContext,
    key: Option<RequestKey>,
    secret: Secret,
    id: OrderId,
    edit: &BuyerEdit,
) -> Result<(), Problem> {
    let (order, _role) = authorize_order(context, id, ActingAs::Seller, &[Permission::EditOrders])?;
    let mut change = edit.validate(context, &order, secret)?;
    if let Some(BuyerChangeKind::Correction { has_other_purchases }) = &mut change.kind {
        *has_other_purchases = Box::pin(has_bought_again(context, &order)).await;
        // A confined box office may not read opt-outs.
        if let Some(seller) = context.selling().performance_seller(order.performance)
            && !context.node().is_confined_box_office()
        {
            copy_seller_opt_outs(context.replica(), seller, &order.buyer.email, &change.buyer.email).await?;
        }
    }
    Ok(context.selling().change_buyer(key, change).await?)
}

/// Returns the data that `change` would take from one of the orders that it covers.
///
/// # Errors
/// If the caller is not authorized.
pub fn lost_data(
    context: &RequestContext,
    id: OrderId,
    change: &BuyerChange,
) -> Result<Vec<BuyerData>, Problem> {
    let (order, _role) = authorize_order(context, id, ActingAs::Seller, &[Permission::EditOrders])?;
    let effects = change.effects(&order.buyer);
    let supplement = read_ledger(context.replica(), |ledger| ledger.order_supplement(id))?;
    let documents = context.selling().unconfirmed_documents(id)?;
    let details = order.details.as_ref().filter(|_details| effects.deletes_details);
    let answers = details.iter().flat_map(|details| &details.answers);
    let mut lost: Vec<_> = answers.map(|answer| BuyerData::Answer(answer.label.clone())).collect();
    let has_invoice = documents.iter().any(|known| !known.recipient.is_empty() && !known.names_former_buyer);
    let has_names = supplement.attendees.named().any(|(index, _name)| {
        order.tickets.get(usize::from(index)).is_some_and(|ticket| ticket.transferred.is_none())
    });
    let has_consent = order.choice.marketing.is_some_and(|choice| choice.is_granted);
    let mut contact = supplement.contact.clone();
    contact.merge(&supplement.payer_contact);
    for (data, is_lost) in [
        (BuyerData::BillingAddress, details.is_some_and(|details| !details.billing_address.is_empty())),
        (BuyerData::Invoices, effects.deletes_details && has_invoice),
        (BuyerData::Attendees, effects.deletes_names && has_names),
        (BuyerData::Phone, effects.deletes_contact && !contact.phone.text.is_empty()),
        (BuyerData::PostalAddress, effects.deletes_contact && !contact.address.text.is_empty()),
        (BuyerData::Note, effects.deletes_contact && !contact.note.text.is_empty()),
        (BuyerData::Consent, effects.deletes_consent && has_consent),
    ] {
        lost.extend(is_lost.then_some(data));
    }
    Ok(lost)
}

/// Returns whether the order's group distinguishes a correction from a handover.
pub(super) fn has_handovers(replica: &Replica, order: &Order) -> bool {
    office_level(replica, order.performance.office()) >= levels::HANDOVERS
}

/// Returns whether the seller has another purchase with the buyer's name and e-mail address, at a venue that responds.
async fn has_bought_again(context: &RequestContext, order: &Order) -> bool {
    let selling = context.selling();
    let Buyer { name, email, .. } = &order.buyer;
    let details = selling.performance_details_or_draft(order.performance);
    let Some(details) = details.filter(|_details| !email.is_empty()) else { return false };
    let selection = selling.seller_selection(Some(details.event.stamp.owner));
    let page =
        selling.list_orders(&selection, &OrderFilter::matching(email), None, SEARCHED_ORDERS_MAX).await;
    page.orders.iter().any(|other| {
        other.purchase_id() != order.purchase_id()
            && is_same_text(&other.buyer.email, email)
            && is_same_text(&other.buyer.name, name)
    })
}
