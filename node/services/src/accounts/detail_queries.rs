//! Finds the contact details that an account may export.
//!
//! Anybody can buy under another person's e-mail address, and families share one. A seller's details are therefore
//! exported only if they have the account's name, and the seller knows nobody else under its e-mail address.

use std::collections::BTreeSet;

use marquee_cluster::queries::indexed::{Gaps, IndexQuery, Selection};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_compile_once::compile_once;
use marquee_ledger::OrganizationId;
use marquee_ledger::customers::contact::ContactDetails;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::is_same_text;
use marquee_state::sales_index::SalesIndex;
use serde::{Deserialize, Serialize};

use crate::customers::queries::contacts::CustomerRecords;
use crate::customers::queries::customers::CustomerReader;
use crate::customers::queries::people::person_with_copy;

/// Fetches the details that all sellers store under an account's confirmed e-mail address.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct AccountDetailsQuery {
    email: String,
    name: String,
}

/// One group's result. A seller is `None` for an event whose seller is not recorded yet.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct AccountDetails {
    /// The details under the account's name.
    own: Vec<(Option<OrganizationId>, CustomerRecord, ContactDetails)>,
    /// The sellers who know another person under the e-mail address.
    shared_at: BTreeSet<Option<OrganizationId>>,
}

remote_query!(AccountDetails(Indexed<AccountDetailsQuery>));

impl IndexQuery for AccountDetailsQuery {
    type Answer = AccountDetails;

    fn read(
        self,
        selection: &Selection,
        index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<AccountDetails, Failure> {
        let reader = CustomerReader::new(selection, index, state)?;
        let ledger = &reader.ledger;
        let mut found = AccountDetails::default();
        for venue in &selection.venues {
            let own = ledger.customers_of_account(*venue, &self.email, &self.name)?;
            let Some(customers) = ledger.customers_sharing(*venue, &self.email)? else {
                let scopes = reader.scopes.iter().filter(|scope| scope.venue == *venue);
                found.shared_at.extend(scopes.map(|scope| Some(scope.seller)));
                continue;
            };
            for customer in customers {
                if own.contains(&customer) {
                    let record = ledger.any_customer_record(customer.id)?;
                    found.own.extend(record.map(|record| (Some(customer.seller), record, customer.contact)));
                } else if is_same_text(&customer.email, &self.email) {
                    found.shared_at.insert(Some(customer.seller));
                }
            }
        }
        for record in reader.records_with_email(selection, &self.email)? {
            let person = person_with_copy(ledger, record)?;
            let Some(person) = person.filter(|person| is_same_text(&person.buyer.email, &self.email)) else {
                continue;
            };
            if is_same_text(&person.buyer.name, &self.name) {
                found.own.push((person.seller, record, person.copy));
            } else if !person.copy.is_blank() {
                found.shared_at.insert(person.seller);
            }
        }
        Ok(found)
    }

    fn is_trusted(answer: &AccountDetails, venues: &[u32]) -> bool {
        answer.own.iter().all(|(_seller, record, _contact)| venues.contains(&record.partition()))
    }
}

/// Returns the details that an account with this name and confirmed e-mail address may export, as `entries`.
#[compile_once]
pub(crate) async fn account_details(
    replica: &Replica,
    selection: &Selection,
    email: String,
    name: String,
) -> (CustomerRecords, Gaps) {
    let mut records = CustomerRecords::default();
    let (groups, gaps) = replica.query_index(selection, AccountDetailsQuery { email, name }).await;
    for (seller, record, contact) in groups.iter().flat_map(|group| &group.own) {
        let is_selected = selection.seller.is_none() || selection.seller == *seller;
        if is_selected && !groups.iter().any(|group| group.shared_at.contains(seller)) {
            records.add_entry(*record, contact.clone());
        }
    }
    (records, gaps)
}
