//! A customer's marketing consent.
//!
//! Consent belongs to a mailbox: the latest choice on any order with that e-mail address applies, whoever made it. A
//! customer can have several e-mail addresses, and so several choices.

use futures_util::future::join_all;
use marquee_cluster::audit_notes;
use marquee_cluster::queries::indexed::Selection;
use marquee_compile_once::compile_once;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::is_same_text;
use marquee_ledger::customers::marketing::MarketingChoice;
use marquee_state::organizations::Permission;

use super::contacts::{CustomerProfile, load_customer};
use super::queries::customers::{CustomerOrdersQuery, customer_orders, customer_totals};
use super::queries::listed_details::listed_details;
use crate::{Problem, RequestContext, kinds};

/// The consent of one of a customer's e-mail addresses.
#[derive(Debug)]
pub struct EmailConsent {
    /// In lowercase.
    pub email: String,
    /// The latest choice at the venues that the caller covers.
    pub choice: Option<MarketingChoice>,
    /// The buyer who gave the consent, if that was under another name than the customer's.
    pub granted_by: Option<String>,
}

impl EmailConsent {
    /// Returns whether the organization may send marketing e-mail.
    #[must_use]
    pub fn is_granted(&self) -> bool {
        self.choice.is_some_and(|choice| choice.is_granted)
    }
}

/// Returns the consent of each of the customer's e-mail addresses, starting with the current one. The sales that it
/// misses are added to the customer's gaps.
#[compile_once]
pub async fn read_consents(context: &RequestContext, customer: &mut CustomerProfile) -> Vec<EmailConsent> {
    let replica = context.replica();
    let selection = reachable_sales(context, customer);
    let (mut mailboxes, gaps) = customer_totals(replica, &selection, emails_of(customer), u64::MAX).await;
    customer.gaps.merge(gaps);
    mailboxes.sort_by_key(|mailbox| !is_same_text(&mailbox.email, &customer.email));
    // Without a last purchase, no buyer's contact details are read.
    mailboxes.iter_mut().for_each(|mailbox| mailbox.last_purchase = None);
    let (details, gaps) = listed_details(replica, &reachable_sales(context, customer), &mailboxes).await;
    customer.gaps.merge(gaps);
    let is_other_name = |name: &String| !name.is_empty() && !is_same_text(name, &customer.name);
    let consents = mailboxes.into_iter().zip(details).map(|(mailbox, details)| EmailConsent {
        granted_by: details.consent_name(&mailbox).filter(is_other_name),
        choice: mailbox.marketing,
        email: mailbox.email,
    });
    consents.collect()
}

/// Withdraws the consent of all of a customer's e-mail addresses, at their request. It is safe to repeat.
///
/// # Errors
/// As for [`load_customer`], or if an e-mail address may still have consent because a venue did not respond. The
/// others are withdrawn all the same.
#[compile_once]
pub async fn withdraw_consents(context: &RequestContext, record: CustomerRecord) -> Result<(), Problem> {
    let customer = load_customer(context, record, Permission::EditOrders).await?;
    audit_notes::note_organization(Some(customer.grant.organization));
    let mut withdrawals = Vec::new();
    for email in emails_of(&customer) {
        withdrawals.push(withdraw_for_email(context, &customer, email));
    }
    join_all(withdrawals).await.into_iter().collect()
}

/// A withdrawal is stored on an order with the e-mail address. If the customer has none, a relative's may have consent.
async fn withdraw_for_email(
    context: &RequestContext,
    customer: &CustomerProfile,
    email: String,
) -> Result<(), Problem> {
    let mut order = customer.own_orders().find(|order| order.buyer.email.to_lowercase() == email).cloned();
    if order.is_none() {
        let query = CustomerOrdersQuery::consents(&email, None, 1);
        let (mut found, gaps) =
            customer_orders(context.replica(), &reachable_sales(context, customer), query).await;
        order = found.orders.pop();
        if order.is_none() && !(gaps.is_empty() && customer.gaps.is_empty()) {
            return Err(Problem::new(kinds::RESULT_INCOMPLETE));
        }
    }
    let Some(order) = order else { return Ok(()) };
    Ok(context.selling().withdraw_marketing_consent(&order, context.account_id()).await?)
}

/// Returns the distinct e-mail addresses of the customer and of their own orders, in lowercase.
fn emails_of(customer: &CustomerProfile) -> Vec<String> {
    let mut emails = customer.other_emails();
    emails.push(customer.email.to_lowercase());
    emails.extend(customer.own_orders().map(|order| order.buyer.email.to_lowercase()));
    emails.retain(|email| !email.is_empty());
    emails.sort();
    emails.dedup();
    emails
}

/// Leaves out the venues that have already failed to respond, so that the request waits for each only once.
fn reachable_sales(context: &RequestContext, customer: &CustomerProfile) -> Selection {
    let mut selection = context.selling().customer_selection(&customer.grant);
    selection.venues.retain(|venue| !customer.gaps.unreachable.contains(venue));
    selection
}
