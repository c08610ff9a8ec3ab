//! Keeps a person one customer when staff [correct](crate::orders::buyer_change::BuyerChangeKind::Correction) the buyer
//! of one purchase.

use crate::apply::LedgerEntry;
use crate::customers::contact_records::CustomerRecord;
use crate::customers::identity::{CustomerRows, Match, is_same_text};
use crate::customers::payers::paid_renewal;
use crate::ids::OrderId;
use crate::orders::order::Buyer;
use crate::store::error::FatalError;

impl LedgerEntry<'_> {
    /// Links an order to its buyer's customer, who gains the corrected e-mail address. A buyer who has no customer gets one
    /// only if they have other purchases. Call it before the order changes.
    pub(crate) fn add_corrected_email(
        &mut self,
        order: OrderId,
        email: &str,
        has_other_purchases: bool,
    ) -> Result<(), FatalError> {
        let Some(person) = self.linkable_person(CustomerRecord::Order(order))? else { return Ok(()) };
        let known = self.identify(&person, Match::Person)?;
        let name = &person.buyer.name;
        // A renewal under another name may be paid by a relative who has no e-mail address, or shares the mailbox.
        let may_be_payer = !name.is_empty() && paid_renewal(&*self, order)?.is_some();
        let has_customer = known.map_or(has_other_purchases, |customer| {
            customer.owns(&person.buyer)
                && (!may_be_payer || customer.name.is_empty() || customer.has_name(name))
        });
        let Some(seller) = person.seller.filter(|_seller| has_customer) else { return Ok(()) };
        let id = self.claim_for_own_customer(&person, seller)?;
        let mut customer = self.load_linked_customer(id)?;
        let emails = customer.emails().chain([email]).map(str::to_owned).collect();
        let is_current = customer.email.is_empty() || is_same_text(&customer.email, &person.buyer.email);
        if is_current && customer.has_name(name) && !is_same_text(&customer.email, email) {
            email.clone_into(&mut customer.email);
            customer.email_changed_at_ms = self.at.now_ms;
        }
        customer.set_other_emails(emails);
        self.save_customer(&customer)
    }

    /// Removes the name and e-mail address of `former` from a corrected order's customer, unless another of their records
    /// has them. A mistyped e-mail address may belong to a stranger.
    pub(crate) fn remove_mistyped_buyer(&mut self, order: OrderId, former: &Buyer) -> Result<(), FatalError> {
        let record = CustomerRecord::Order(order);
        let Some(mut customer) = self.linked_customer(record)? else { return Ok(()) };
        let own = self.own_records(&customer)?;
        let Some(corrected) = own.iter().find(|person| person.record == record) else { return Ok(()) };
        if !own.iter().any(|person| is_same_text(&person.buyer.email, &former.email)) {
            self.rewrite_donors(
                customer.id.partition(),
                &|donor| {
                    donor.belongs_to(&customer)
                        && donor.person.account.is_none()
                        && is_same_text(&donor.person.email, &former.email)
                },
                &|person| person.email.clone_from(&corrected.buyer.email),
            )?;
            customer.other_emails.retain(|email| !is_same_text(email, &former.email));
        }
        let is_name_used = own.iter().any(|person| customer.has_name(&person.buyer.name));
        if customer.has_name(&former.name) && !is_name_used && !corrected.buyer.name.is_empty() {
            self.rename_customer(&mut customer, &corrected.buyer.name)?;
        }
        self.save_customer(&customer)
    }
}
